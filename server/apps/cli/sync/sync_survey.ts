// Reads both sides for one round of `sync`, and the content of local files whose stamp does not
// tell enough. Whatever cannot be read or named is held: it is left as it is on both sides.

import { dirname, join } from "node:path";
import { hasCode, messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import { checkMark, checkName, checkOldName } from "../../../../shared/base/name.ts";
import { kindOf, modeOf } from "../../../../shared/files/file_attributes.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { missingDisks, type Mounts } from "../../../../shared/sync/inner_disks.ts";
import { bare, foldersAround, type Hold, isFolder, topOf } from "../../../../shared/sync/sides.ts";
import { type CheckedSides, contentChecks } from "../../../../shared/sync/sync_plan.ts";
import type { KnownFile } from "../../../../web/client/file_info.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import { type Command, isFailureOfPool } from "../base/command.ts";
import { type IgnoreRules, ignoreRulesOf } from "../local/ignore_rules.ts";
import { type DiskHabits, habitsOf } from "../local/local_disk.ts";
import { isAbsence, type LocalEntry, reasonOf } from "../local/local_entry.ts";
import { leadsInside } from "../local/local_files.ts";
import { localPath } from "../local/local_name.ts";
import { type LeftOut, readTree } from "../local/local_tree.ts";
import type { UnsentList } from "../local/unsent_list.ts";
import { hasContent, type Hashes, hashOf } from "../transfer/same_content.ts";
import { forgetForeignFiles, forgetLostVersions } from "./sync_proofs.ts";
import { requireNotRenamed } from "./sync_renames.ts";
import type { SyncState } from "./sync_state.ts";
import { recoverLostWrites } from "./sync_durability.ts";
import { shellCommand } from "../../../../shared/base/shell.ts";

/** A folder on this disk, and its name in the pool. */
export interface SyncedFolder {
  readonly root: string;
  readonly folder: string;
}

/** Both sides, before any file is read. */
export type Listing = Omit<Survey, "cids" | "hashes">;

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
}

/** What a survey needs. It brings `state` up to date with disks and patterns. */
export interface SurveyOptions extends SyncedFolder {
  readonly state: SyncState;
  /** Whether a file is left for a later round, because it may still be written. */
  readonly isRestless: (entry: LocalEntry) => boolean;
  /** The habits of disks that earlier surveys found. */
  readonly habits: Map<string, DiskHabits>;
}

type Holds = Map<string, Hold>;

const comparedAtOnce = 4;

const listRetryPausesMs = [250, 1_000];

/** Lists both sides. @throws {SkyringError} no_quorum, when the pool cannot list all names */
export async function listSides(command: Command, options: SurveyOptions): Promise<Listing> {
  const { root, state } = options;
  const { common } = state;
  const rules = ignoreRulesOf(command, { hasLitter: true, synced: common });
  const { entries, left, mounts, unsent } = readTree(root, rules);
  const held: Holds = new Map(left.map((each) => [each.inner, holdOf(each)]));
  const here = localSide(entries, { ...options, held });
  const list = () => poolSide(command, { ...options, rules, held });
  const there = await retryIfIncomplete(list, command.signal).catch(async (error) => {
    // A member's right has moved with the folder.
    if (hasCode(error, "forbidden")) {
      await requireNotRenamed(command, { ...options, there: new Set() });
      await suggestOwnFolder(command, options);
    }
    throw error;
  });
  await requireNotRenamed(command, { ...options, there });
  const device = entries.at(-1)?.device ?? 0;
  const habitsAt = (name: string) => {
    const top = [...mounts.keys()].findLast((folder) => name.startsWith(folder)) ?? "";
    const key = `${top} ${mounts.get(top) ?? device}`;
    const habits = options.habits.get(key) ?? habitsOf(here.get(top)?.path ?? root);
    options.habits.set(key, habits);
    return habits;
  };
  for (const [name, entry] of here) {
    if (kindOf(entry) !== "file") continue;
    if (habitsAt(name).fakesModes) here.set(name, { ...entry, mode: undefined });
  }
  holdDataFolders({ here, held });
  for (const name of there.keys()) {
    if (here.has(name)) continue;
    const why = whyNotLocal(name, { root, system: habitsAt(name).system });
    if (why !== undefined) held.set(bare(name), { why, isFault: true });
  }
  for (const [name, base] of common) {
    if (!rules.ignores(name)) continue;
    if (topOf(name, held) === undefined) common.delete(name);
    else common.set(name, { ...base, wasIgnored: true });
  }
  const sides = { here, there, common, held };
  holdAbsentDisks(sides, { root, state, mounts });
  await forgetForeignFiles(command, { ...options, sides });
  await forgetLostVersions(command, { ...options, sides });
  recoverLostWrites(command, sides);
  const ignoresCase = (name: string) => habitsAt(name).ignoresCase;
  const special = left.filter(({ kind }) => kind === "special")
    .map(({ path }) => `${path} is skipped: it is a FIFO, socket or device`);
  const remarks = [...rules.warnings, ...special];
  return { ...sides, ignoresCase, left, rules, unsent, remarks, device, mounts };
}

interface OpenSides extends Pick<Survey, "here" | "there"> {
  readonly common: SyncState["common"];
  readonly held: Holds;
}

function holdOf({ kind, error }: LeftOut): Hold {
  if (kind === "unread") return { why: reasonOf(error), isFault: true };
  if (kind === "special") return { why: "a local FIFO, socket or device has this name" };
  return { why: "an ignored local file or folder has this name" };
}

function localSide(
  entries: readonly LocalEntry[],
  { folder, held, isRestless }: SurveyOptions & { readonly held: Holds },
): Map<string, LocalEntry> {
  const here = new Map<string, LocalEntry>();
  // A folder comes before what lies in it, so that one bad name is one fault.
  for (const entry of entries.toReversed()) {
    const { inner } = entry;
    if (inner === "/") continue;
    here.set(inner, entry);
    const check = (isFolder(inner) ? checkMark : checkName)(`${folder}/${inner}`);
    if (topOf(inner, held) !== undefined) continue;
    if (!check.ok) held.set(bare(inner), { why: check.message, isFault: true });
    else if (!isFolder(inner) && isRestless(entry)) held.set(inner, {});
  }
  return here;
}

/** One busy node is enough for an incomplete list, and `--once` has no later pass. */
async function retryIfIncomplete<List>(
  list: () => Promise<List>,
  signal: AbortSignal,
): Promise<List> {
  for (const pauseMs of listRetryPausesMs) {
    try {
      return await list();
    } catch (error) {
      if (!hasCode(error, "no_quorum")) throw error;
      await waitFor(pauseMs, signal);
      signal.throwIfAborted();
    }
  }
  return await list();
}

async function poolSide(
  { client }: Command,
  { folder, rules, held }: SyncedFolder & { readonly rules: IgnoreRules; readonly held: Holds },
): Promise<Map<string, KnownFile>> {
  const there = new Map<string, KnownFile>();
  const onDoubts = ({ stale }: { readonly stale: boolean }) => {
    if (!stale) return;
    const text =
      "Cannot compare: some nodes are not responding, so the file list may be incomplete";
    throw new SkyringError("no_quorum", text, { retriable: true });
  };
  for await (const listed of client.files.list(`${folder}/`, { copies: false, onDoubts })) {
    const inner = listed.name.slice(folder.length + 1).normalize("NFC");
    if (inner === "" || !listed.name.startsWith(`${folder}/`)) continue;
    // Other programs make the mark of a folder without a mode.
    const isBareMark = isFolder(inner) && kindOf(listed) !== "folder";
    const file = isBareMark ? { ...listed, mode: modeOf("folder", 0o755) } : listed;
    const name = kindOf(file) === "folder" ? `${bare(inner)}/` : inner;
    if (rules.ignores(name)) continue;
    const twin = there.get(name);
    if (twin !== undefined && !isFolder(name)) {
      const why = `the pool has both ${twin.name} and ${file.name}, whose names differ only in ` +
        "their Unicode form; rename one of them";
      held.set(name, { why, isFault: true });
    }
    if (twin === undefined || file.name === `${folder}/${name}`) there.set(name, file);
  }
  return there;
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

/** Each upload changes the folder of a node, and another machine's files would destroy the node. */
function holdDataFolders({ here, held }: Pick<OpenSides, "here" | "held">): void {
  for (const name of here.keys()) {
    if (!isFolder(name) || topOf(name, held) !== undefined) continue;
    if (!here.has(`${name}skyring.db`) || !here.has(`${name}identity`)) continue;
    held.set(bare(name), {
      why: "it is a node's data folder; add an ignore pattern for it",
      isFault: true,
    });
  }
}

/** Files that are out of reach are not deleted: their disk is away, or a link leads to them. */
function holdAbsentDisks(
  sides: OpenSides,
  { root, state, mounts }: { root: string; state: SyncState; mounts: Mounts },
): void {
  const { here, there, common, held } = sides;
  const disks = missingDisks(sides, { noted: state.mounts, found: mounts });
  state.mounts = disks.mounts;
  for (const folder of disks.missing) {
    if (topOf(folder, held) !== undefined) continue;
    const why =
      `the disk that was at ${join(root, folder)} is not mounted; mount it, or start over ` +
      "with --reset, which downloads the files again";
    held.set(bare(folder), { why, isFault: true });
  }
  const links = [...here].filter(([, entry]) => kindOf(entry) === "link");
  if (links.length === 0) return;
  const known = foldersAround([...common.keys()].filter((name) => there.has(name)));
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
export async function checkContents(command: Command, listing: Listing): Promise<Survey> {
  const sides = { ...listing, held: new Map(listing.held) };
  const cids = new Map<string, string[]>();
  const all = new Map<string, Hashes>();
  await forEachConcurrent(contentChecks(sides), comparedAtOnce, async (check) => {
    const { name, contents, chunkSizes } = check;
    const [local, hashes] = [sides.here.get(name), new Map<number, string>()];
    if (local === undefined) return;
    command.signal.throwIfAborted();
    try {
      const found: string[] = [];
      for (const content of contents) {
        if (await hasContent(command, { local, content, hashes })) found.push(content.cid);
      }
      for (const chunkBytes of chunkSizes) await hashOf(local, { chunkBytes, hashes });
      cids.set(name, [...new Set([...hashes.values(), ...found])]);
      all.set(name, hashes);
    } catch (error) {
      if (isFailureOfPool(error) || command.signal.aborted) throw error;
      sides.held.set(name, isAbsence(error) ? {} : { why: reasonOf(error), isFault: true });
    }
  });
  return { ...sides, cids, hashes: all };
}

/** `sync Mine` means the top folder Mine/, which is rarely open to a member. */
async function suggestOwnFolder(
  { client, args }: Command,
  { folder }: SurveyOptions,
): Promise<void> {
  const me = await client.json("GET", "/api/me");
  const [dir = ""] = args.operands;
  if (typeof me["name"] !== "string" || me["isLimited"] || folder.includes("/")) return;
  const text = `Cannot sync ${folder}/: you have no access there. To sync to your home folder, ` +
    `run: ${shellCommand("sync", [dir, `${me["name"]}/${folder}`])}`;
  throw new SkyringError("forbidden", text, { data: { name: `${folder}/` } });
}
