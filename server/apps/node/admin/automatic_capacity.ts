// The capacity of a node for which nobody has chosen one. In a real pool, that is a share of its
// disk, which follows the number of nodes on that disk. It is saved, so that neither a restart nor
// other programs' files move any blocks.

import { resolve } from "node:path";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import {
  diskBudgetOf,
  diskShareOf,
  mayChangeShare,
  nextShareOf,
} from "../../../../shared/upkeep/admin/disk_share.ts";
import { blocksFolder, freeBytes } from "../../../platform/disk/disk_space.ts";
import { isLoopback } from "../../../platform/net/addresses/loopback.ts";
import type { Config } from "../../launch/config.ts";
import { machineBootId, machineZone } from "../../launch/machine.ts";
import { startOf } from "../../launch/start_command.ts";
import { hasBeenInPool, readHomeFolders } from "../seat/home_folders.ts";
import type { SavedSettings } from "./saved_settings.ts";
import type { Seat } from "../seat/seat.ts";

interface CapacityParts {
  readonly config: Config;
  readonly seat: Seat;
  readonly settings: SavedSettings;
}

/** Whether a flag, a variable or skyring.json gives this node's capacity. */
export function isCapacitySet({ config, seat }: Omit<CapacityParts, "settings">): boolean {
  return config.diskCapacities.has(resolve(seat.lock.folder)) ||
    config.settings.some(({ flag, origin }) => flag === "capacity" && origin !== null);
}

/** The node's share of its disk; undefined if it has none, or its settings give a capacity. */
export function automaticCapacity(parts: CapacityParts): number | undefined {
  return isCapacitySet(parts) ? undefined : parts.settings.diskShare()?.bytes;
}

/** Gives a share to a new node that is no trial. Call it before the node's disk is opened. */
export async function shareDiskIfNew(parts: CapacityParts): Promise<void> {
  const { config, seat: { awaits, lock: { folder } } } = parts;
  const isReal = (!isLoopback(config.host) || awaits === "remote pool") &&
    startOf(config).kind !== "cluster";
  if (!isReal || isCapacitySet(parts) || await hasBeenInPool(folder)) return;
  await shareDisk(parts, { budgetBytes: diskBudgetOf(freeBytes(folder)), among: "all" });
}

/** Divides a budget among the nodes on the disk. @throws {SkyringError} disk_failed */
export async function shareDisk(
  parts: CapacityParts,
  { budgetBytes, among }: { readonly budgetBytes: number; readonly among: "running" | "all" },
): Promise<void> {
  const bytes = diskShareOf(budgetBytes, (await countNodesOnDisk(parts))[among]);
  await parts.settings.saveDiskShare({ budgetBytes, bytes });
}

/** Adjusts the share when a node joins or leaves the disk. @throws {SkyringError} disk_failed */
export async function reviewShare(parts: CapacityParts, usedBytes: number): Promise<void> {
  const share = parts.settings.diskShare();
  if (share === undefined) return;
  const bytes = nextShareOf(share, await countNodesOnDisk(parts));
  if (!mayChangeShare({ from: share.bytes, to: bytes, usedBytes })) return;
  await parts.settings.saveDiskShare({ ...share, bytes });
}

/** Identifies a folder's file system on this machine; undefined if it cannot be read. */
export function deviceOf(folder: string): Promise<number | undefined> {
  return Deno.stat(folder).then(({ dev }) => dev, () => undefined);
}

/** Identifies the file system of a node's blocks in the pool; undefined if it cannot be read. */
export async function diskMarkOf(
  { config, seat }: Omit<CapacityParts, "settings">,
): Promise<string | undefined> {
  const device = await deviceOf(blocksFolder(seat.lock.folder));
  if (device === undefined) return undefined;
  // Device numbers belong to one kernel. Containers share it, and clones share only a host name.
  const machine = machineBootId() ?? machineZone(config.advertise);
  return toHex(sha256Text(`${machine} ${device}`)).slice(0, 8);
}

async function countNodesOnDisk(
  { config, seat }: CapacityParts,
): Promise<Record<"running" | "all", number>> {
  const { folder } = seat.lock;
  const others = (await readHomeFolders({ ...config, folder }))
    .filter(({ hasPool, isMissing }) => hasPool && !isMissing);
  const own = await deviceOf(folder);
  const devices = await Promise.all(others.map((other) => deviceOf(other.folder)));
  const onDisk = others.filter((_, index) => devices[index] === own);
  const running = onDisk.filter(({ holder, isUnnamed }) => holder !== undefined || isUnnamed);
  return { running: 1 + running.length, all: 1 + onDisk.length };
}
