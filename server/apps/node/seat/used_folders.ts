// Remembers which data folders this user's nodes have used, in the home folder of the program. A
// folder that is gone later may lie on a disk that is not mounted. A node that began a new pool
// there would answer "not found" for every file, and acknowledge writes to the wrong disk.
//
// Folders in the home folder itself need no note: when they are gone, their disk is still there.

import { dirname } from "node:path";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { hasDeparted } from "../../../engine/cluster/membership/departed.ts";
import { remainsIn } from "../../../engine/upkeep/rescue/renewed_start.ts";
import {
  readIfThere,
  removeIfThere,
  statIfThere,
  writeDurably,
} from "../../../platform/disk/durable_file.ts";
import { holdsDatabase } from "../../../platform/disk/renewal.ts";
import type { Config } from "../../launch/config.ts";
import { usedNotePath } from "../../../platform/disk/used_notes.ts";
import { shellWord } from "../../../../shared/base/shell.ts";

type Settings = Pick<Config, "data" | "dataRoot" | "join" | "newPool">;

const [ownDisk, sameDisk] = ["on a disk of its own", "on the disk of this note"];

/**
 * Refuses a start in a folder that was used before and holds no node now. A node that is told to
 * join may start empty, unless its disk is missing.
 * @throws {SkyringError} bad_setting
 */
export async function requireUsedFolder(config: Settings): Promise<void> {
  const { data, newPool } = config;
  if (data === undefined || newPool) return;
  const note = usedNotePath(config, data);
  // A home folder that this user cannot read holds no note of this user.
  const text = new TextDecoder().decode(await readIfThere(note).catch(() => undefined));
  if (text === "" || await holdsDatabase(data) || remainsIn(data).length > 0) return;
  // An interrupted erasure may have deleted the database, and this start must finish it.
  if (await hasDeparted(data)) return;
  const state = await statIfThere(data) === undefined ? "missing" : "empty";
  if (config.join.length > 0 && !(text.includes(ownDisk) && await isOnHomeDisk(config, data))) {
    return;
  }
  const ways = config.join.length > 0
    ? [`The folder was ${ownDisk}. To use the system disk instead, run: rm ${shellWord(note)}`]
    : [
      "If the data is lost and other nodes of the pool are running, add: --join ADDRESS",
      "To create a new, empty pool here, start once with: --new-pool",
    ];
  throw new SkyringError(
    "bad_setting",
    [
      `Cannot start: data folder ${data} is ${state}, but a node has used it before.`,
      "If its disk is not mounted, mount it and start again.",
      ...ways,
    ].join("\n  "),
    { data: { folder: data } },
  );
}

/** Whether a folder was last used on a disk of its own, which may now be missing. */
export async function mayBeUnmounted(
  home: Pick<Config, "dataRoot">,
  folder: string,
): Promise<boolean> {
  const note = await readIfThere(usedNotePath(home, folder)).catch(() => undefined);
  return new TextDecoder().decode(note).includes(ownDisk);
}

/**
 * Shows a starting node's folder to the other nodes of its home, before it counts as used.
 * @returns a function that withdraws it @throws never, since a service may have no home folder
 */
export async function noteStartingFolder(config: Settings): Promise<() => Promise<unknown>> {
  const { data, dataRoot } = config;
  if (data === undefined || dirname(data) === dataRoot) return () => Promise.resolve();
  const note = `${usedNotePath(config, data)}.starting`;
  await Deno.mkdir(dirname(note), { recursive: true, mode: 0o700 })
    .then(() => Deno.writeTextFile(note, `${data}\n`)).catch(() => undefined);
  return () => removeIfThere(note).catch(() => undefined);
}

/** Notes the folder of a node, or forgets it when the node has left. @throws system errors */
export async function noteUsedFolder(config: Settings): Promise<void> {
  const { data, dataRoot } = config;
  if (data === undefined) return;
  const note = usedNotePath(config, data);
  await Deno.mkdir(dataRoot, { recursive: true, mode: 0o700 });
  const isAtHome = await isOnHomeDisk(config, data);
  if (isAtHome && data.startsWith(`${dataRoot}/`) || await hasDeparted(data)) {
    return void await removeIfThere(note);
  }
  const text = `${data}\n${isAtHome ? sameDisk : ownDisk}\n`;
  if (new TextDecoder().decode(await readIfThere(note)) === text) return;
  await Deno.mkdir(dirname(note), { recursive: true });
  await writeDurably(note, text);
}

/** Numbers of devices change at a boot, so only two of the same moment can be compared. */
async function isOnHomeDisk({ dataRoot }: Settings, folder: string): Promise<boolean> {
  // A node may look at no folder above its own.
  const isMissing = await statIfThere(folder) === undefined;
  if (isMissing) await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
  const isSame = (await Deno.stat(folder)).dev === (await Deno.stat(dataRoot)).dev;
  if (isMissing) await Deno.remove(folder);
  return isSame;
}
