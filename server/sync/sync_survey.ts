// Loads the local, remote and last synced entries for planning, and hashes local files whose
// metadata does not prove them unchanged. An unreadable file or invalid name is "held": it is left
// as it is on both sides.

import { dirname, join } from "node:path";
import { loginApi } from "../../shared/api/endpoints/login_endpoints.ts";
import { messageOf, SkyringError } from "../../shared/base/errors.ts";
import { checkMark, checkName, checkOldName } from "../../shared/base/name.ts";
import { shellCommand } from "../../shared/base/shell.ts";
import { kindOf } from "../../shared/files/file_attributes.ts";
import { missingDisks, type Mounts } from "../../shared/sync/inner_disks.ts";
import {
  bare,
  foldersAbove,
  foldersAboveAll,
  isFolder,
  outermostIn,
} from "../../shared/base/paths.ts";
import type { Direction } from "../../shared/sync/direction.ts";
import { type Hold, isSameIdentity } from "../../shared/sync/sides.ts";
import { type CheckedSides, contentChecks } from "../../shared/sync/sync_plan.ts";
import { callApi } from "../../web/client/api_call.ts";
import type { KnownFile } from "../../web/client/file_info.ts";
import { forEachConcurrent } from "../platform/work/semaphore.ts";
import { isFailureOfPool } from "../command/command.ts";
import type { IgnoreRules } from "../transfer/local/ignore_rules.ts";
import { entryAt, isAbsence, type LocalEntry, reasonOf } from "../transfer/local/local_entry.ts";
import { leadsInside } from "../transfer/local/local_files.ts";
import { localPath } from "../transfer/local/local_name.ts";
import type { LeftOut } from "../transfer/local/local_tree.ts";
import type { UnsentList } from "../transfer/local/unsent_list.ts";
import { beginsWith, hasContent, type Hashes, hashOf } from "../transfer/same_content.ts";
import { pathOfRow } from "./local_scanner.ts";
import { conditions, within } from "./state_database.ts";
import { stateOfSkipped } from "./skipped_files.ts";
import type { Pass } from "./sync_pass.ts";
import { withContext, withNamesakes } from "./sync_scope.ts";
import type { SyncState } from "./sync_state.ts";
import type { SyncContext } from "./sync_context.ts";

/** Both sides, before any file is read. */
export interface Listing extends Omit<Survey, "cids" | "beginnings" | "hashes" | "replaced"> {
  readonly common: SyncState["common"];
  readonly held: Holds;
}

/** Both sides, as they were found. */
export interface Survey extends CheckedSides {
  readonly here: ReadonlyMap<string, LocalEntry>;
  /** Each file has the name that the pool knows, which may be in another Unicode form. */
  readonly there: ReadonlyMap<string, KnownFile>;
  readonly hashes: ReadonlyMap<string, Hashes>;
  readonly left: readonly LeftOut[];
  readonly rules: IgnoreRules;
  readonly unsent: readonly UnsentList[];
  /** What is left out on purpose, and patterns that do not work. */
  readonly remarks: readonly string[];
  /** The device of the folder itself, and the disks inside it that are mounted now. */
  readonly device: number;
  readonly mounts: Mounts;
  /** The mount points inside the synced folder, saved so that a later unmount can be detected. */
  readonly expectedMounts: Mounts;
  readonly away: readonly string[];
  /** All names that were looked up in the sync database, including those that were not found. */
  readonly scope: ReadonlySet<string>;
  /** Files that were moved or replaced while they were read, and must be scanned again. */
  readonly replaced: readonly string[];
}

type Holds = Map<string, Hold>;

interface Loading extends Pick<Listing, "scope" | "held" | "common"> {
  readonly here: Map<string, LocalEntry>;
  readonly there: Map<string, KnownFile>;
  readonly left: LeftOut[];
}

const comparedAtOnce = 4;

/**
 * Loads the local, remote and last synced entries of `names`, and of related names that planning
 * needs, such as parent folders. It changes nothing.
 */
export function loadSides(pass: Pass, names: readonly string[]): Listing {
  const { root, scanner, scanner: { rules, unsent }, seen: { device }, state: { database } } = pass;
  const isUploadOnly = pass.state.direction === "upload-only";
  const scope = withContext(database, isUploadOnly ? withNamesakes(database, names) : names);
  const sides: Loading = {
    scope,
    here: new Map(),
    there: new Map(),
    common: new Map(),
    held: new Map(),
    left: [],
  };
  const { here, there, common, held, left } = sides;
  // Visit folders before their contents, so that an invalid folder name is reported only once.
  for (const name of [...scope].sort()) {
    const base = database.synced.get(name);
    loadLocal(pass, { name, sides });
    if (base?.isFreed && here.has(name)) common.set(name, { ...base, wasIgnored: false });
    else if (base !== undefined) common.set(name, base);
    loadRemote(pass, { name, sides });
  }
  const disks = database.local.where("disk IS NOT NULL").sort(([a], [b]) => a.length - b.length);
  const mounts = new Map(disks.map(([name, { disk = "" }]) => [name, disk]));
  const habitsAt = (name: string) => {
    const top = disks.findLast(([folder]) => name.startsWith(folder));
    return scanner.habitsAt(top ? pathOfRow(root, top) : root, top?.[1].disk ?? device);
  };
  for (const name of isUploadOnly ? [] : there.keys()) {
    if (here.has(name)) continue;
    const why = whyNotLocal(name, { root, system: habitsAt(name).system });
    if (why !== undefined) held.set(bare(name), { why, isFault: true });
  }
  const absent = holdAbsentDisks(pass, { held, mounts });
  holdLinkedFolders(sides, root);
  const ignoresCase = (name: string) => habitsAt(name).ignoresCase;
  const remarks = [
    // The sync of the home folder names the files that its shares inherit.
    ...pass.host.homeBinding ? [] : scanner.inherited.notes,
    ...rules.warnings,
    ...left.flatMap((one) => stateOfSkipped(pass, one).remark ?? []),
  ];
  const unplanned = countUnplanned(pass, sides);
  return { ...sides, ...absent, ignoresCase, rules, unsent, remarks, device, mounts, unplanned };
}

function loadLocal(
  pass: Pass,
  { name, sides: { here, held, left } }: { readonly name: string; readonly sides: Loading },
): void {
  const { root, folder, isRestless, state: { database: { local, synced } } } = pass;
  const row = local.get(name);
  if (row === undefined) return;
  const { skipped: kind, error, isDirectory = false, isRecent = false, device = 0 } = row;
  const place = { inner: name, path: pathOfRow(root, [name, row]) };
  if (kind !== undefined) {
    left.push({ ...place, kind, error, isDirectory });
    return void held.set(name, stateOfSkipped(pass, { ...place, kind, error }));
  }
  const entry = Object.assign(row, place, { isRecent, device });
  here.set(name, entry);
  if (outermostIn(name, held) !== undefined) return;
  const check = (isFolder(name) ? checkMark : checkName)(`${folder}/${name}`);
  if (!check.ok) held.set(bare(name), { why: check.message, isFault: true });
  else if (isFolder(name) && local.has(`${name}skyring.db`) && local.has(`${name}identity`)) {
    // Never sync a node's data folder: each upload would change it, and downloads would corrupt it.
    const why = "it is a node's data folder; add an ignore pattern for it";
    held.set(bare(name), { why, isFault: true });
  } else if (!isFolder(name) && isRestless(entry)) {
    held.set(name, {});
    // This file is skipped because it is still changing. If it was also renamed, skip its old name
    // too, or sync would delete the pool's copy before uploading the new one.
    for (const [old, base] of entry.inode ? synced.where("inode = ?", entry.inode) : []) {
      if (isSameIdentity(entry, base) && !local.has(old)) held.set(old, {});
    }
  }
}

function loadRemote(
  { folder, scanner, state: { database, direction } }: Pass,
  { name, sides: { there, held } }: { readonly name: string; readonly sides: Loading },
): void {
  const [file, twin] = database.remote.where("name = ? ORDER BY spelling", name).map(([, row]) =>
    Object.assign(row, { name: `${folder}/${row.spelling || name}`, blocks: 0, writer: "" })
  );
  // An upload must know every name that is taken, even if a pattern matches only the numbered one.
  if (file === undefined || direction !== "upload-only" && scanner.rules.ignores(name)) return;
  there.set(name, file);
  if (twin === undefined || isFolder(name)) return;
  const why = `the pool has both ${twin.name} and ${file.name}, whose names differ only in ` +
    "their Unicode form; rename one of them";
  held.set(name, { why, isFault: true });
}

/**
 * Counts the synced files outside the current batch, for detecting a mass deletion. The count scans
 * a whole table, so it is skipped if the batch cannot delete anything.
 */
function countUnplanned(
  { state: { database } }: Pass,
  { here, there, common }: Loading,
): Listing["unplanned"] {
  const planned = [...common].filter(([name, { wasIgnored }]) => !isFolder(name) && !wasIgnored);
  if (planned.every(([name]) => here.has(name) === there.has(name))) return undefined;
  const files = database.number(
    `SELECT count(*) FROM synced WHERE ${conditions.isTracked} AND NOT ${conditions.isFolder}`,
  );
  const newestAt = database.number("SELECT max(modifiedAt) FROM synced");
  return { files: files - planned.length, newestAt };
}

function whyNotLocal(
  name: string,
  { root, system }: { readonly root: string; readonly system: typeof Deno.build.os },
): string | undefined {
  const check = checkOldName(name);
  if (!check.ok) return check.message;
  try {
    return void localPath(root, bare(name), system);
  } catch (error) {
    return messageOf(error);
  }
}

/** Skips the folders whose disk is unmounted, so that their files are not deleted in the pool. */
function holdAbsentDisks(
  { root, state, state: { database } }: Pass,
  { held, mounts }: Pick<Listing, "held" | "mounts">,
): Pick<Listing, "expectedMounts" | "away"> {
  const noted = new Map(state.mounts);
  const changed = [...new Set([...noted.keys(), ...mounts.keys()])]
    .filter((name) => noted.get(name) !== mounts.get(name)).map(within);
  const disks = missingDisks(
    {
      here: new Map(changed.flatMap((range) => database.local.where(...range))),
      there: new Map(changed.flatMap((range) => database.remote.where(...range))),
      common: new Map(changed.flatMap((range) => database.synced.where(...range))),
    },
    { noted, found: mounts },
  );
  for (const folder of disks.missing) {
    const isSkipped = foldersAbove(`${folder}.`).some((name) =>
      database.local.get(bare(name))?.skipped
    );
    if (isSkipped || outermostIn(folder, held) !== undefined) continue;
    const why =
      `the disk that was at ${join(root, folder)} is not mounted; mount it, or start over ` +
      "with --reset, which downloads the files again";
    held.set(bare(folder), { why, isFault: true });
  }
  return { expectedMounts: disks.mounts, away: disks.missing };
}

/**
 * Skips each synced folder that was replaced by a symbolic link pointing outside the sync root.
 * Otherwise its files would look deleted, and sync would delete them in the pool.
 */
function holdLinkedFolders({ here, there, common, held }: Loading, root: string): void {
  const links = [...here].filter(([, entry]) => kindOf(entry) === "link");
  if (links.length === 0) return;
  const known = foldersAboveAll([...common.keys()].filter((name) => there.has(name)));
  for (const [name, { path }] of links) {
    if (!known.has(`${name}/`)) continue;
    if (leadsInside(Deno.readLinkSync(path), { folder: dirname(path), root })) continue;
    const why =
      "this folder has become a symbolic link, and links are not followed; add an ignore " +
      "pattern for it, or delete the folder in the pool";
    held.set(name, { why, isFault: true });
  }
}

/** Reads the local files whose stamp does not show what they contain. */
export async function checkContents(
  context: SyncContext,
  listing: Listing,
  direction: Direction,
): Promise<Survey> {
  const sides = { ...listing, held: new Map(listing.held) };
  const [cids, beginnings] = [new Map<string, string[]>(), new Map<string, string[]>()];
  const all = new Map<string, Hashes>();
  const replaced: string[] = [];
  await forEachConcurrent(contentChecks(sides, direction), comparedAtOnce, async (check) => {
    const { name, contents, chunkSizes = [] } = check;
    const [local, hashes] = [sides.here.get(name), new Map<number, string>()];
    if (local === undefined) return;
    context.signal.throwIfAborted();
    try {
      const found: string[] = [];
      for (const content of contents) {
        if (await hasContent(context, { local, content, hashes })) found.push(content.cid);
      }
      for (const chunkBytes of chunkSizes) await hashOf(context, local, { chunkBytes, hashes });
      for (const content of check.beginnings ?? []) {
        if (await beginsWith(context, { local, content })) beginnings.set(name, [content.cid]);
      }
      if (local.born && local.inode && !isSameIdentity(local, entryAt(local.path))) {
        throw new Deno.errors.NotFound();
      }
      cids.set(name, [...new Set([...hashes.values(), ...found])]);
      all.set(name, hashes);
    } catch (error) {
      if (isFailureOfPool(error) || context.signal.aborted) throw error;
      if (isAbsence(error)) replaced.push(name);
      sides.held.set(name, isAbsence(error) ? {} : { why: reasonOf(error), isFault: true });
    }
  });
  return { ...sides, cids, beginnings, hashes: all, replaced };
}

/** `sync Mine` means the top folder Mine/, which is rarely open to a member. */
export async function suggestOwnFolder(
  { context: { client, options }, folder }: Pass,
): Promise<void> {
  const me = await callApi(client, loginApi.getCaller);
  if (typeof me.name !== "string" || me.isLimited || folder.includes("/")) return;
  const text = `Cannot sync ${folder}/: you have no access there. To sync to your home folder, ` +
    `run: ${shellCommand("sync", [options.typedRoot, `${me["name"]}/${folder}`])}`;
  throw new SkyringError("forbidden", text, { data: { name: `${folder}/` } });
}
