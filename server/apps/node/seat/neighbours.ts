// Finds the pool of a starting node among the other nodes of its home. A node on loopback neither
// announces itself nor listens for announcements, so other homes on the machine stay apart.
//
// When two new nodes start together, the later one waits for the earlier one, so that they never
// found two pools. A new node also waits for every used one, and a used one never for a new one.
// A neighbour that is itself waiting for a pool on this machine is only dialled, and not joined: it
// may be waiting for this node.

import { hostname } from "node:os";
import { dirname } from "node:path";
import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  choosePool,
  maySharePool,
  type PoolCredentials,
} from "../../../../shared/cluster/membership/pool_choice.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import {
  type FolderHolder,
  type FolderInfo,
  foldersElsewhere,
} from "../../../platform/disk/folder_lock.ts";
import { readGeneratedSecret } from "../../../platform/disk/generated_secret.ts";
import { isOwnIp } from "../../../platform/net/discovery/lan_discovery.ts";
import { isLoopback } from "../../../platform/net/addresses/loopback.ts";
import type { Config } from "../../launch/config.ts";
import { siblingVariable } from "../../launch/disk_plan.ts";
import { hostOf } from "../../launch/machine.ts";
import { commandWithFolders, startOf } from "../../launch/start_command.ts";
import { founderVariable, supervisedVariable } from "../../launch/supervisor.ts";
import {
  hasBeenInPool,
  type HomeFolder,
  readCredentials,
  readHomeFolders,
} from "./home_folders.ts";
import { severalPoolsRefusal, sharedSecretRefusal, stoppedPoolRefusal } from "./pool_refusals.ts";

/** This wait is long, since a node that gives up waiting founds a separate pool. */
const newNodeWaitMs = 120_000;
const neighbourWaitMs = 10_000;
const neighbourPollMs = 100;

/** The nodes that a starting node turns to. */
export interface Peers {
  /** From --join, or from the home's folders. A new node with any of these never founds a pool. */
  readonly join: readonly string[];
  /** Addresses that are only dialled: of another disk's node, or of neighbours without a pool. */
  readonly sibling: readonly string[];
  /** Where the pool behind `join` is, for the other nodes of the home. */
  readonly awaits?: FolderInfo["awaits"];
  /** The neighbour whose secret and token this node takes, unless it has its own. */
  readonly source?: HomeFolder | undefined;
  /** The folder of a running pool that this new node was told not to join. */
  readonly apartFrom?: string | undefined;
}

interface Starter extends FolderHolder, PoolCredentials {
  readonly isNew: boolean;
}

/**
 * Chooses the peers of a node that has published `holder`.
 * @throws {SkyringError} bad_setting if it would start or join a pool by accident; not_ready, with
 * `needsRelaunch` in its data, if its sandbox hides a neighbour; disk_failed
 */
export async function choosePeers(config: Config, holder: FolderHolder): Promise<Peers> {
  const own = { ...holder, ...await describeStart(config, holder.folder) };
  const nearby = await waitForNeighbours(config, own);
  const peers = config.join.length > 0
    ? invitedPeers(config, { own, nearby })
    : own.isNew
    ? firstPeers(config, { own, nearby })
    : returningPeers(config, { own, nearby });
  const disks = Deno.env.get(siblingVariable)?.split(",") ?? [];
  return { ...peers, sibling: [...disks, ...peers.sibling] };
}

/** Whether a folder is new, and the credentials by which its pool is recognized. */
export async function describeStart(
  config: Pick<Config, "secrets" | "invitedSecret" | "token">,
  folder: string,
): Promise<PoolCredentials & { readonly isNew: boolean }> {
  const isNew = !await hasBeenInPool(folder);
  const stored = await readCredentials(folder);
  // A secret that an earlier start generated in a new folder belongs to no pool.
  const isLeftOver = isNew && await readGeneratedSecret(folder) !== undefined;
  const secrets = [config.secrets, config.invitedSecret, isLeftOver ? [] : stored.secrets].flat();
  const tokens = [config.token, isLeftOver ? [] : stored.tokens].flat();
  return {
    isNew,
    secrets: secrets.filter((secret) => secret !== undefined),
    tokens: tokens.filter((token) => token !== undefined),
  };
}

/** Whether a node announces itself by mDNS, and dials the nodes that do. */
export function usesDiscovery({ noMdns, host }: Pick<Config, "noMdns" | "host">): boolean {
  return !noMdns && !isLoopback(host);
}

interface Surroundings {
  readonly own: Starter;
  readonly nearby: readonly HomeFolder[];
}

/** A plain address in --join has no secret, so it admits only a node of the same home. */
function invitedPeers({ join }: Config, { own, nearby }: Surroundings): Peers {
  const candidates = nearby
    .filter((other) => other.p2p.length > 0 && maySharePool({ ...own, tokens: [] }, other));
  const source = candidates.find((other) => join.some((address) => leadsTo(address, other))) ??
    candidates.find(({ isBeside }) => isBeside) ?? candidates[0];
  const awaits = join.every(isOnThisMachine) ? "local pool" : "remote pool";
  return { join, sibling: [], awaits, source };
}

function firstPeers(config: Config, { own, nearby }: Surroundings): Peers {
  const { kind, folders } = choosePool(own, nearby);
  const start = startOf(config);
  if (kind === "first") return { join: [], sibling: [] };
  if (!config.newPool && kind === "join") return peersAmong(folders);
  if (!config.newPool && kind === "ambiguous") throw severalPoolsRefusal(own.folder, folders);
  if (!config.newPool && kind === "stopped" && start.kind !== "cluster") {
    const commandOf = (disks: readonly string[]): string => commandWithFolders(start, disks);
    throw stoppedPoolRefusal({ ...config, folder: own.folder }, { folders, commandOf });
  }
  const running = folders.filter(({ p2p }) => p2p.length > 0);
  const twin = running.find(({ secrets }) => secrets.some((one) => own.secrets.includes(one)));
  if (twin !== undefined && usesDiscovery(config)) throw sharedSecretRefusal(twin.folder);
  return { join: [], sibling: [], apartFrom: running[0]?.folder };
}

function returningPeers({ noMdns }: Config, { own, nearby }: Surroundings): Peers {
  // Two pools outside data/ may have the same credentials, and rely on --no-mdns to stay apart.
  const kin = nearby
    .filter((other) => other.p2p.length > 0 && maySharePool(own, other))
    .filter(({ isBeside }) => isBeside || !noMdns);
  const peers = peersAmong(kin.filter(({ isBeside }) => isBeside));
  const elsewhere = kin.filter(({ isBeside }) => !isBeside).flatMap(({ p2p }) => p2p);
  const source = kin.find(({ secrets }) => secrets.length > 0);
  return { ...peers, sibling: [...peers.sibling, ...elsewhere], source };
}

function peersAmong(neighbours: readonly HomeFolder[]): Peers {
  const [addresses, source] = [neighbours.flatMap(({ p2p }) => p2p), neighbours[0]];
  const awaited = neighbours.map(({ holder }) => holder?.awaits);
  if (awaited.every((pool) => pool === "local pool")) {
    return { join: [], sibling: addresses, source };
  }
  const awaits = awaited.includes("remote pool") ? "remote pool" : "local pool";
  return { join: addresses, sibling: [], awaits, source };
}

async function waitForNeighbours(config: Config, own: Starter): Promise<readonly HomeFolder[]> {
  if (Deno.env.get(founderVariable) === "1") return [];
  const { dataRoot, group, join } = config;
  const needsNeighbour = join.length === 0 || own.secrets.length === 0;
  const waitMs = own.isNew ? newNodeWaitMs : neighbourWaitMs;
  for (const began = performance.now();; await waitFor(neighbourPollMs)) {
    if (own.isNew && needsNeighbour) await requireReadableNeighbours(dataRoot);
    const nearby = await readHomeFolders({ dataRoot, group, folder: own.folder });
    const waitedMs = performance.now() - began;
    const isWaiting = nearby.some((other) =>
      // An unnamed holder may have started earlier, or may be no node at all.
      (own.isNew || other.isBeside) &&
      (other.isUnnamed ? waitedMs < neighbourWaitMs : mustWaitFor(other, own))
    );
    const isServed = nearby.some((other) => join.some((address) => leadsTo(address, other)));
    if (!needsNeighbour || isServed || !isWaiting || waitedMs > waitMs) return nearby;
  }
}

function mustWaitFor({ holder, hasPool, folder }: HomeFolder, own: Starter): boolean {
  if (holder === undefined || holder.p2p.length > 0 || holder.isDown) return false;
  if (own.isNew === hasPool) return own.isNew;
  return holder.startedAt === own.startedAt
    ? folder < own.folder
    : holder.startedAt < own.startedAt;
}

/** The launcher lets a node read the folders that were noted at its launch, and no later ones. */
async function requireReadableNeighbours(dataRoot: string): Promise<void> {
  if (Deno.env.get(supervisedVariable) !== "launcher") return;
  for (const path of await foldersElsewhere(dataRoot)) {
    if (dirname(path) === dataRoot) continue;
    if (Deno.permissions.querySync({ name: "read", path }).state === "granted") continue;
    throw new SkyringError("not_ready", `Cannot read ${path}: its node started at the same time`, {
      data: { needsRelaunch: true },
    });
  }
}

/** Whether an address in --join is that of a neighbour's node. */
function leadsTo(address: string, { holder }: HomeFolder): boolean {
  const own = [holder?.http ?? [], holder?.p2p ?? []].flat();
  return isOnThisMachine(address) && own.some((one) => portOf(one) === portOf(address));
}

function portOf(address: string): string | undefined {
  return /\/tcp\/(\d+)/.exec(address)?.[1] ?? URL.parse(address)?.port;
}

function isOnThisMachine(address: string): boolean {
  const host = hostOf(address);
  return isLoopback(host) || isOwnIp(host) ||
    host.replace(/\.local$/, "") === hostname().toLowerCase().replace(/\.local$/, "");
}
