// Cleans up the data folder of a node that has left its pool. The node marks the folder once its
// handover is complete, and nothing is deleted without that mark.
//
// The node deletes its credentials as it stops, and after `leave --erase` its data too. The mark
// stays: every later start finishes an interrupted deletion, and then refuses to run. A disk that
// is not mounted at `blocks/` looks like an erased one, so the mark also records whether blocks
// remain.
//
// After a plain leave, a second file says that the remaining data is outdated. If the admin deletes
// the mark, the folder is emptied before it joins a pool, so deleted files cannot come back.
//
// A node that an admin has removed with `forget` gets the same mark when it learns of that. Its
// folder may have the last copies of blocks, so nothing in it is deleted, even without the mark.
//
// Only known names are deleted, because a data folder may contain unrelated files.

import { dirname, join } from "node:path";
import * as v from "valibot";
import {
  namesIn,
  readIfThere,
  removeIfThere,
  statIfThere,
  writeDurably,
} from "../../../platform/disk/durable_file.ts";
import { isMountPoint } from "../../../platform/disk/disk_errors.ts";
import { diskFailure } from "../../../platform/disk/disk_failure.ts";
import { syncFolder } from "../../../platform/work/system.ts";
import { parseJsonAs } from "../../../platform/work/json.ts";
import type { Log } from "../../../platform/work/log.ts";
import { isSkyringError, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { parseCid } from "../../../../shared/blocks/cid.ts";
import { isBlockId } from "../../../../shared/blocks/shard_id.ts";
import { shellCommand } from "../../../../shared/base/shell.ts";
import { listed } from "../../../../shared/base/words.ts";
import { previewSides } from "../../../../shared/files/thumbnails/thumbnail_rules.ts";
import {
  type ErasureMark,
  erasureMarkFormat,
} from "../../../../shared/formats/v0_9/erasure_mark.ts";

const markFile = "left";
const outdatedFile = "outdated";
const forgottenMark = v.looseObject({ isForgotten: v.literal(true) });

const dataNames = [
  "thumbnails",
  "skyring.db",
  "skyring.db-wal",
  "skyring.db-shm",
  "references.db-wal",
  "references.db-shm",
  "references.db",
  "index.db-wal",
  "index.db",
  "blocks",
  "snapshots",
  "renewing",
  "collector.json",
  "cursor-grace.json",
  "catalog-summary",
  "sweep.json",
  "last-run.json",
];
const credentialNames = [
  "secret",
  "token",
  "pool-token.json",
  "https.json",
  "https-lan.json",
  "seen-secrets",
  "retired-secrets",
  "missed-revocation.json",
  "generated-secret.json",
  "first-secret.json",
  "identity",
];
/** In the order of erasure. Deleting terabytes of blocks takes long, so they follow all these. */
const erasedNames = [
  ...credentialNames,
  ...dataNames.filter((name) => name !== "blocks"),
  "health.json",
  "settings.json",
  "group",
  "name",
  "name-provisional",
  "killed",
  outdatedFile,
];
/** The endings of temporary files, which a crash can leave beside a file. */
const temporaryEnding = /(?:\.new|\.probe|-shm|-journal)$/;
/** These may hold the only key to a backup, or the only record of a file. */
const keptFolder = /^(?:backups|damaged(?:-\d+)?)$/;
/** The folders and files that a node creates in `blocks/`. */
const blockFolder = /^(?:segments|lists|quarantine|staging|\d{6,})$/;
const blockMark = /^(?:reserve|checked|imported)$/;
const numberedFile = /^\d+(?:\.list)?$/;
const snapshotFile = /^(?:[\dT.-]+Z\.records|unfinished)$/;

/**
 * Durably records that the folder's node `id` has left.
 * @returns sentences that tell the admin what remains on the disk @throws {SkyringError}
 */
export async function markDeparted(
  folder: string,
  id: string,
  { erase = false }: { readonly erase?: boolean } = {},
): Promise<string> {
  const outcome = erase
    ? "The node now erases its data folder: keep its machine on until it reports that " +
      `it has finished. ${describeKept(folder)}`
    : "The node deletes its credentials as it stops, and cannot rejoin. Its disk still has file " +
      "contents, file names and user records: wipe it before you give it away. The data folder " +
      `is ${folder}`;
  await writeMark(folder, { version: 1, left: id, ...erase && { erase, hasBlocks: true } });
  return outcome;
}

/** Durably records that an admin has removed the folder's node `id`. @throws {SkyringError} */
export function markForgotten(folder: string, id: string): Promise<void> {
  return writeMark(folder, { version: 1, left: id, isForgotten: true });
}

/** Whether an admin has removed the folder's node with `forget`. @throws {SkyringError} */
export async function isForgotten(folder: string): Promise<boolean> {
  return parseJsonAs(forgottenMark, await readIfThere(join(folder, markFile))) !== undefined;
}

/** Whether the folder's node left with `--erase`. @throws {SkyringError} disk_failed */
export async function isMarkedForErasure(folder: string): Promise<boolean> {
  return await readErasureMark(folder) !== undefined;
}

/**
 * Deletes what a folder's mark requests, once its node has closed its files.
 * @returns whether that was an erasure @throws {SkyringError} disk_failed
 */
export async function eraseIfMarked(folder: string, log: Log): Promise<boolean> {
  if (!await isMarkedForErasure(folder)) {
    if (await hasDeparted(folder) && !await isForgotten(folder)) await deleteCredentials(folder);
    return false;
  }
  log.warn("erasing_folder", { folder, help: "if this is interrupted, start the node to finish" });
  await eraseFolder(folder);
  log.warn("folder_erased", { folder, help: describeKept(folder) });
  return true;
}

/**
 * Finishes the deletions in a marked folder, and refuses the start. The caller holds the lock.
 * @throws {SkyringError} bad_setting, with `departedFolder` in its data; disk_failed
 */
export async function refuseDepartedFolder(folder: string): Promise<void> {
  if (!await hasDeparted(folder)) return;
  const [isErased, mark] = [await isMarkedForErasure(folder), join(folder, markFile)];
  const data = { departedFolder: folder };
  if (await isForgotten(folder)) {
    const lines = [
      `Cannot start: an admin has removed the node of ${folder} from its pool with forget.`,
      "The folder still has its files and credentials: wipe the disk before you give it away.",
      `To copy files out of it, run: ${rescueCommand(folder)}`,
      `To rejoin with its blocks, run this, and start the node again: ${
        shellCommand("rm", [mark])
      }`,
    ];
    throw new SkyringError("bad_setting", lines.join("\n  "), { data });
  }
  await (isErased ? eraseFolder(folder) : deleteCredentials(folder));
  const lines = isErased
    ? [
      `Cannot start: this node has left its pool, and its data folder ${folder} is erased.`,
      `${describeKept(folder)}.`,
      `To use the folder for a new node, delete the file ${mark}`,
    ]
    : [
      `Cannot start: the node of ${folder} has left its pool.`,
      "If a service starts it, uninstall that, or install it again without this folder.",
      `To copy files out of its folder, run: ${rescueCommand(folder)}`,
      `To empty the folder and join as a new node, delete the file ${mark}, and start with an ` +
      "invitation, or beside a running node of the pool",
    ];
  throw new SkyringError("bad_setting", lines.join("\n  "), { data });
}

/** Whether a folder is marked. @throws {SkyringError} disk_failed */
export async function hasDeparted(folder: string): Promise<boolean> {
  return await readIfThere(join(folder, markFile)) !== undefined;
}

/** Whether a folder still has the data of a node that left. @throws {SkyringError} disk_failed */
export async function hasOutdatedData(folder: string): Promise<boolean> {
  return await readIfThere(join(folder, outdatedFile)) !== undefined;
}

/**
 * Empties a folder with outdated data, whose mark an admin has deleted. The caller holds the lock,
 * and has opened nothing. `hasPool` says whether the new node has a pool to join or to found.
 * @returns whether it had such data
 * @throws {SkyringError} bad_setting without `hasPool`; disk_failed
 */
export async function emptyOutdatedFolder(
  folder: string,
  { hasPool }: { readonly hasPool: boolean },
): Promise<boolean> {
  if (!await hasOutdatedData(folder)) return false;
  if (!hasPool) {
    const lines = [
      `Cannot start: ${folder} has the data of a node that left its pool.`,
      `To copy files out of it, run: ${rescueCommand(folder)}`,
      "To empty it and join a pool, add --join with an invitation; for a new pool, add --new-pool",
    ];
    throw new SkyringError("bad_setting", lines.join("\n  "));
  }
  await refuseBrokenLink(folder);
  // That file goes last, so a crash only repeats the work.
  for (const name of [...dataNames, outdatedFile]) await removeDurably(folder, name);
  return true;
}

function rescueCommand(folder: string): string {
  return shellCommand("skyring rescue", [folder], ["--to", "saved"]);
}

/** If the mark does not say whether blocks remain, only a link can show that a disk is missing. */
async function refuseBrokenLink(folder: string): Promise<void> {
  const blocks = join(folder, "blocks");
  if (!namesIn(folder).includes("blocks") || await statIfThere(blocks)) return;
  const text = `Cannot erase ${blocks}: it links to a folder that is missing. ` +
    "Mount its disk, and start the node again, or delete the link if that disk is wiped";
  throw new SkyringError("disk_failed", text);
}

async function readErasureMark(folder: string): Promise<ErasureMark | undefined> {
  const stored = parseJsonAs(erasureMarkFormat.schema, await readIfThere(join(folder, markFile)));
  return stored && erasureMarkFormat.upgrade(stored);
}

function writeMark(folder: string, mark: object): Promise<void> {
  return writeDurably(join(folder, markFile), `${JSON.stringify(mark)}\n`);
}

async function deleteCredentials(folder: string): Promise<void> {
  const failures = await removeEach(folder, credentialNames);
  // It follows the deletions, which make room on a full disk.
  if (!await hasOutdatedData(folder)) await writeDurably(join(folder, outdatedFile), "");
  if (failures.length > 0) throw failures[0];
}

async function eraseFolder(folder: string): Promise<void> {
  const failures = await removeEach(folder, erasedNames);
  await eraseBlocks(folder).catch((error) => failures.push(error));
  if (failures.length > 0) throw failures[0];
}

/** One file that cannot be deleted must not leave all the others readable. @returns the errors */
async function removeEach(folder: string, ownNames: readonly string[]): Promise<unknown[]> {
  const present = namesIn(folder);
  const names = new Set(
    ownNames.flatMap((own) =>
      present.filter((name) => name === own || name.replace(temporaryEnding, "") === own)
    ),
  );
  // An earlier process may have crashed before it flushed the mark or its last deletion.
  await syncFolder(folder);
  const failures: unknown[] = [];
  for (const name of names) {
    await removeDurably(folder, name).catch((error) => failures.push(error));
  }
  return failures;
}

/** The emptied folders stay until the mark is updated, as proof that their disk is mounted. */
async function eraseBlocks(folder: string): Promise<void> {
  const [root, mark] = [join(folder, "blocks"), await readErasureMark(folder)];
  if (mark === undefined || mark.hasBlocks === null) await refuseBrokenLink(folder);
  if (mark?.hasBlocks) {
    try {
      const inner = blockFoldersIn(root);
      if (inner.length === 0) throw missingDisk(folder);
      for (const { path, isOwn } of inner) await removeOwnFiles(path, isOwn);
    } catch (cause) {
      throw isSkyringError(cause) ? cause : diskFailure(cause, { action: "delete", path: root });
    }
    await writeMark(folder, { ...mark, hasBlocks: false });
  }
  await removeDurably(folder, "blocks");
}

function missingDisk(folder: string): SkyringError {
  const text = `Cannot erase ${join(folder, "blocks")}: the blocks that were there are missing.\n` +
    "  Mount their disk, and start the node again.\n" +
    `  If that disk is wiped or destroyed, delete the file ${join(folder, markFile)}`;
  return new SkyringError("disk_failed", text);
}

function describeKept(folder: string): string {
  const advice =
    "If its machine has no other node, remove the service or settings, which may have secrets";
  const kept = namesIn(folder).filter((name) => keptFolder.test(name)).sort();
  if (kept.length === 0) return advice;
  return `It keeps ${listed(kept.map((name) => `${name}/`))}, which may contain file names ` +
    `and a backup's only key: save what you need, and delete the rest. ${advice}`;
}

async function removeDurably(folder: string, name: string): Promise<void> {
  const path = join(folder, name);
  try {
    if (name === "blocks") await removeBlocks(path);
    else if (name === "snapshots") await removeOwnFolder(path, (file) => snapshotFile.test(file));
    else if (name === "thumbnails") await removeThumbnails(path);
    else await removeIfThere(path, { recursive: true });
    await syncFolder(folder);
  } catch (cause) {
    throw diskFailure(cause, { action: "delete", path });
  }
}

async function removeThumbnails(folder: string): Promise<void> {
  for (const side of previewSides) await removeOwnFolder(join(folder, String(side)), isCid);
  await removeOwnFolder(folder, isCid);
}

/** Removes what a node has put there. The folder may be a disk of which the rest is not its own. */
async function removeBlocks(root: string): Promise<void> {
  for (const { path, isOwn } of blockFoldersIn(root)) await removeOwnFolder(path, isOwn);
  await removeOwnFolder(root, (file) => blockMark.test(file));
}

function blockFoldersIn(root: string): { path: string; isOwn: (name: string) => boolean }[] {
  return namesIn(root).filter((name) => blockFolder.test(name)).map((name) => {
    const isNumbered = ["segments", "lists", "staging"].includes(name);
    const isOwn = isNumbered ? (file: string) => numberedFile.test(file) : isBlockId;
    return { path: join(root, name), isOwn };
  });
}

/**
 * Keeps a folder that has other content: a disk may have had its own `snapshots/` or `202401/`. It
 * also keeps a link or a mount point, which its owner has arranged.
 */
async function removeOwnFolder(folder: string, isOwn: (name: string) => boolean): Promise<void> {
  if (!await removeOwnFiles(folder, isOwn)) return;
  if (namesIn(folder).length > 0 || await isElsewhere(folder)) return;
  // A mount of the same file system looks like a plain folder, until it cannot be removed.
  await undefinedIf(isMountPoint, removeIfThere(folder));
}

async function isElsewhere(folder: string): Promise<boolean> {
  const { isSymlink, dev } = await Deno.lstat(folder);
  return isSymlink || dev !== (await Deno.stat(dirname(folder))).dev;
}

/** @returns whether `folder` is a folder */
async function removeOwnFiles(folder: string, isOwn: (name: string) => boolean): Promise<boolean> {
  if ((await statIfThere(folder))?.isDirectory !== true) return false;
  for (const { name, isDirectory } of await Array.fromAsync(Deno.readDir(folder))) {
    if (isDirectory || !isOwn(name.replace(temporaryEnding, ""))) continue;
    await removeIfThere(join(folder, name));
  }
  await syncFolder(folder);
  return true;
}

function isCid(name: string): boolean {
  return parseCid(name).ok;
}
