// Whether the changes in a top folder are a mass change: many of its files or bytes were replaced,
// renamed or deleted in a short time. Each file counts once. Ordinary work does not count:
//
//   new files, and files that have their content back
//   a move to another folder, also as a copy or a new upload, and a delete
//   temporary files and empty ones
//   lifecycle rules and an undo
//   the work of git and restic, as long as their repository is intact

import { lastSegment } from "../../base/paths.ts";
import type { FileEntry } from "../../files/file_entry.ts";
import type { ExpiringVersion } from "../../files/file_record.ts";
import { shortCid } from "../../files/renames.ts";
import { hasFile, type NameState, noFile, unknownFile } from "../../files/timeline.ts";
import { timelineOf } from "../../files/timeline_changes.ts";
import { isOwnName } from "../../names/own_names.ts";
import type { Named } from "./past_state.ts";

/** A number of files, and their bytes. */
export interface Amount {
  readonly files: number;
  readonly bytes: number;
}

/** Who made a change. */
export interface Author {
  /** A user, or `key ID` for an access key; null if the records name nobody. */
  readonly by: string | null;
  /** The ID of the key or browser session with which the user made the change. */
  readonly keyId?: string | undefined;
}

/** What a mass change did, and who made most of it. Times in ms since the epoch. */
export interface MassChange extends Amount, Author {
  /** The first and the last change. */
  readonly since: number;
  readonly lastAt: number;
  readonly replaced: number;
  readonly renamed: number;
  readonly deleted: number;
  /** The author's other keys that made a considerable part of it. */
  readonly otherKeyIds?: string[] | undefined;
}

/** The end of one file as it was. */
export interface Loss {
  readonly kind: "replaced" | "renamed" | "deleted";
  readonly at: number;
  readonly bytes: number;
  readonly by: string | undefined;
  readonly keyId?: string | undefined;
}

/** What is needed to read a version of a file. */
export type StoredFile = Pick<ExpiringVersion, "cid" | "size" | "replicas" | "need" | "headers">;

/** A loss with its contents, as far as the record of its name has them. */
export interface Overwrite extends Loss {
  readonly name: string;
  readonly before: StoredFile | undefined;
  readonly after: StoredFile | undefined;
  readonly renamedTo: string | undefined;
}

/** Which changes count. */
export interface Counted {
  /** No earlier change counts. In ms since the epoch. */
  readonly from: number;
  /** Whether a change by this author at this time counts. */
  readonly counts: (by: string | null, at: number) => boolean;
  /** Whether a content of a name was stored in another folder, under the same last part. */
  readonly wasCopied: (name: string, content: string) => boolean;
  /** Whether hidden and temporary files count toward a mass change. */
  readonly includesTemporary?: boolean;
}

/** Changes within this time count together. */
export const massWindowMs = 3_600_000;

/** This many files are a mass change if they look encrypted, or are a large share of a folder. */
export const massFilesLeast = 100;
/** So is that share of its bytes, in this many files: one large file is replaced every day. */
export const largeFilesLeast = 10;
/** Changes that are this far apart are not one run of a program. */
export const pauseMs = 120_000;
/** No files. */
export const noAmount: Amount = { files: 0, bytes: 0 };

/** That share, and the number of files that is a mass change in any folder. */
const [shareLeast, filesAlways] = [0.2, 10_000];
/** Restic deletes within this time of storing its lock, and git of storing a pack. */
const workMs = 600_000;
const repositoriesMax = 10_000;
const [authorsMax, otherKeysMax] = [64, 8];

const temporaryName = /^(?:[.~]|.*\.(?:tmp|temp|part|partial|crdownload|swp|lock)$|.*~$)/i;
const gitFile = /^(.*\/)\.git\/(?:(HEAD)|logs\/HEAD|(objects\/(?:[0-9a-f]{2}|pack)\/.*))$/;
const resticFile =
  /^(.*\/)(?:(config)|locks\/[0-9a-f]{64}|((?:data\/..|index|snapshots)\/[0-9a-f]{64}))$/;

/** Whether so much of a folder is a mass change. Fewer bytes than `bytesLeast` are none. */
export function isMassChange(
  lost: Amount,
  { folder, bytesLeast }: { readonly folder: Amount; readonly bytesLeast: number },
): boolean {
  const filesLeast = Math.max(massFilesLeast, shareLeast * folder.files);
  return lost.files >= Math.min(filesAlways, filesLeast) ||
    lost.files >= largeFilesLeast && lost.bytes >= Math.max(bytesLeast, shareLeast * folder.bytes);
}

/**
 * When a second mass change of one author began: after a pause, or with another key. `samples` has
 * one in `stride` of their losses.
 */
export function secondChangeAt(
  { samples, stride }: { readonly samples: readonly Overwrite[]; readonly stride: number },
  isMass: (lost: Amount) => boolean,
): number | undefined {
  const losses = samples.toSorted((one, other) => one.at - other.at);
  const [names, keyIds] = [new Set<string>(), new Set<string | undefined>()];
  let [lost, lastAt, from]: [Amount, number, number?] = [noAmount, 0];
  for (const { name, at, bytes, keyId } of losses) {
    const isBreak = at - lastAt > pauseMs || !keyIds.has(keyId);
    if (from === undefined && isBreak && isMass(lost)) {
      [lost, from] = [noAmount, Math.min(lastAt + 1, at)];
      names.clear();
    }
    if (!names.has(name)) lost = sumOf(lost, { files: stride, bytes: stride * bytes });
    names.add(name);
    keyIds.add(keyId);
    lastAt = at;
  }
  return isMass(lost) ? from : undefined;
}

/** The sum of two amounts. */
export function sumOf(one: Amount, other: Amount): Amount {
  return { files: one.files + other.files, bytes: one.bytes + other.bytes };
}

/** The extension of a name with its dot; empty if it has none. */
export function extensionOf(name: string): string {
  return /\.[^./]*$/.exec(name)?.[0] ?? "";
}

/**
 * Whether renames have just brought several files to one name, as a wrong script does. That name
 * cannot keep them all. Editors rename temporary files, which do not count.
 */
export function isPiledUp(entry: FileEntry, now: number): boolean {
  const arrivals = timelineOf(entry).slice(0, 2).filter((state) =>
    hasFile(state) && !state.isCopy && !state.isRoutine && now - state.from < pauseMs &&
    state.other !== undefined && !temporaryName.test(lastSegment(state.other))
  );
  return new Set(arrivals.map(({ other }) => other)).size === 2;
}

/** Reads the record of another name, so that the versions of a renamed file can be found. */
type EntryReader = (name: string) => FileEntry;

/** Renames can form a cycle, so the search for a version follows only this many. */
const renamesFollowedMax = 8;

/** The counted changes that ended a file of this name, the oldest first. */
export function lossesOf(
  { name, entry }: Named,
  counted: Counted,
  entryAt?: EntryReader,
): Overwrite[] {
  const { from, counts, wasCopied } = counted;
  const isIgnored = !counted.includesTemporary && temporaryName.test(lastSegment(name));
  if (entry.changedAt < from || name.endsWith("/") || isIgnored) return [];
  const timeline = timelineOf(entry);
  const [present] = timeline;
  const losses: Overwrite[] = [];
  for (let place = timeline.length - 1; place > 0; place--) {
    const [before, next] = [timeline[place], timeline[place - 1]];
    if (!before || !next || !present || next.isRoutine) continue;
    const { from: at, by, keyId, other } = next;
    if (at < from || !counts(by ?? null, at)) continue;
    // A version that a full pool or an emptied trash has purged already is a loss all the more.
    const isPurged = before.content === unknownFile && before.from > 0 && !!entry.timeline;
    if (!hasFile(before) && !isPurged) continue;
    if ([next.content, present.content].includes(before.content)) continue;
    // A file that was renamed and then replaced counts at its old name.
    const wasRenamed = !before.isCopy && before.by === by && isRenamed(before.other, name);
    if (wasRenamed && (at - before.from < pauseMs || counts(by ?? null, before.from))) break;
    const isGone = next.content === noFile;
    const isMoved = other === undefined
      ? wasCopied(name, before.content)
      : !isRenamed(name, other) && present.content === noFile;
    const bytes = sizeOf(entry, before);
    if (isGone && isMoved || bytes === 0 && !isPurged) continue;
    const kind = hasFile(present) ? "replaced" : present.other ? "renamed" : "deleted";
    const isRename = isGone && other !== undefined;
    const find = (state: NameState): StoredFile | undefined =>
      fileOf(entry, state) ??
        (entryAt && !isRename ? movedFileOf(entry, { state, entryAt }) : undefined);
    // Some programs delete a file, and then store the new content under the same name.
    const after = find(next) ?? entry.current;
    const contents = { before: find(before), after, renamedTo: after ? undefined : other };
    losses.push({ name, kind, at, bytes, by, keyId, ...contents });
  }
  return losses;
}

/** Whether lossesOf() ignores this latest state of a name: routine work, or a plain move. */
export function isNoLoss(name: string, { isRoutine, content, other }: NameState): boolean {
  return isRoutine === true || content === noFile && other !== undefined && !isRenamed(name, other);
}

/** Every change of a file since a time, whether it counts or not. */
export function changesOf(
  { name, entry }: Named,
  from: number,
): readonly (Loss & Pick<NameState, "isRoutine">)[] {
  const timeline = name.endsWith("/") || isOwnName(name) ? [] : timelineOf(entry);
  return timeline.flatMap((state, place) => {
    const before = timeline[place + 1];
    const { from: at, by, isRoutine, other } = state;
    if (before === undefined || at < from || !hasFile(before) && !isRoutine) return [];
    const kind = state.content !== noFile ? "replaced" : other ? "renamed" : "deleted";
    return [{ kind, at, by, isRoutine, bytes: sizeOf(entry, before) }];
  });
}

function isRenamed(from: string | undefined, to: string): boolean {
  return from !== undefined && lastSegment(from) !== lastSegment(to) &&
    !temporaryName.test(lastSegment(from));
}

function fileOf(entry: FileEntry, { content }: NameState): StoredFile | undefined {
  const { current, expiring, gone, objectVersions } = entry;
  return [current, ...expiring, gone, ...objectVersions.filter((one) => one.kind === "file")]
    .find((file) => file !== undefined && shortCid(file.cid) === content);
}

/** Finds a version that a later rename of its file or folder has moved to another record. */
function movedFileOf(
  entry: FileEntry,
  { state, entryAt }: { readonly state: NameState; readonly entryAt: EntryReader },
): StoredFile | undefined {
  if (!hasFile(state)) return undefined;
  let holder = entry;
  for (let renames = 0; renames < renamesFollowedMax; renames++) {
    const departure = timelineOf(holder).findLast(({ from, content, other, keptAt }) =>
      from >= state.from && content === noFile && (other ?? keptAt) !== undefined
    );
    const name = departure?.other ?? departure?.keptAt;
    if (name === undefined) return undefined;
    holder = entryAt(name);
    const file = fileOf(holder, state);
    if (file !== undefined) return file;
  }
  return undefined;
}

/** A content that went along with a rename is not in the record; the last file stands for it. */
function sizeOf(entry: FileEntry, state: NameState): number {
  return (fileOf(entry, state) ?? entry.gone)?.size ?? 0;
}

/** The repositories of git and restic in a folder, and when their program was at work. */
export class Repositories {
  /** The cutoff time: older changes are ignored when looking for git or restic activity. */
  readonly from: number;
  /** The folders whose new files, packs or locks, can explain the deletions added so far. */
  readonly pruneFolders = new Set<string>();
  readonly #work = new Map<string, { git: number[]; prune: number[] }>();
  readonly #damaged = new Set<string>();

  /** @param from the start of the counted changes, in ms since the epoch */
  constructor(from: number) {
    this.from = from - workMs;
  }

  /** Whether a name that last changed at this time can tell anything about a repository. */
  needs(name: string, changedAt: number): boolean {
    return changedAt >= this.from && (gitFile.test(name) || resticFile.test(name));
  }

  /** Notes such a name. */
  add({ name, entry }: Named): void {
    const git = gitFile.exec(name);
    const [, root, main, object] = git ?? resticFile.exec(name) ?? [];
    if (root === undefined || this.#work.size + this.#damaged.size >= repositoriesMax) return;
    if (entry.current === undefined && this.pruneFolders.size < repositoriesMax) {
      this.pruneFolders.add(root + (git ? ".git/objects/pack/" : "locks/"));
    }
    const timeline = timelineOf(entry);
    const changes = timeline.filter((state, at) => {
      const before = timeline[at + 1]?.content ?? noFile;
      return state.from >= this.from && !state.isRoutine && before !== noFile &&
        before !== state.content;
    });
    // Neither program ever changes an object, nor removes the file that marks its repository.
    const isDamaged = object === undefined
      ? main !== undefined && changes.length > 0 && (git === null || entry.current === undefined)
      : changes.some((state) => hasFile(state) || state.other !== undefined);
    if (isDamaged) this.#damaged.add(root);
    const isPack = object?.startsWith("objects/pack/") === true && entry.current !== undefined;
    if (isDamaged || object !== undefined && !isPack) return;
    const work = this.#work.get(root) ?? { git: [], prune: [] };
    // A checkout changes HEAD or its log. Restic stores a lock, and renews it every five minutes.
    if (git !== null && !isPack) work.git.push(...changes.map(({ from }) => from));
    else if (main === undefined) {
      work.prune.push(...timeline.map(({ from }) => from).filter((at) => at >= this.from));
    }
    if (work.git.length + work.prune.length > 0) this.#work.set(root, work);
  }

  /** Whether the program of a repository made this change. */
  explains(name: string, { at, kind }: Loss): boolean {
    const isPruned = kind === "deleted" && (resticFile.test(name) || gitFile.test(name));
    for (let end = name.indexOf("/"); end !== -1; end = name.indexOf("/", end + 1)) {
      const root = name.slice(0, end + 1);
      const work = this.#damaged.has(root) ? undefined : this.#work.get(root);
      const isNear = (ms: number) => (time: number) => Math.abs(time - at) <= ms;
      if (work?.git.some(isNear(pauseMs)) || isPruned && work?.prune.some(isNear(workMs))) {
        return true;
      }
    }
    return false;
  }
}

/** Adds up losses by the minute, so its memory does not grow with their number. */
export class Losses {
  readonly #minutes = new Map<number, Sum>();

  add({ kind, at, bytes, by = "", keyId = "" }: Loss): void {
    const minute = Math.floor(at / 60_000);
    const sum = this.#minutes.get(minute) ?? emptySum();
    const one = { ...emptySum(), [kind]: 1, files: 1, bytes, since: at, lastAt: at };
    this.#minutes.set(minute, addTo(sum, { ...one, authors: new Map([[`${by}\n${keyId}`, 1]]) }));
  }

  /** The runs of changes between pauses, the oldest first. */
  runs(): readonly MassChange[] {
    return this.#runs().map(changeOf);
  }

  /** All of them as one change; undefined without any. */
  total(): MassChange | undefined {
    const all = this.#runs().reduce(addTo, emptySum());
    return all.files === 0 ? undefined : changeOf(all);
  }

  #runs(): Sum[] {
    const runs: Sum[] = [];
    for (const [, sum] of [...this.#minutes].sort(([one], [other]) => one - other)) {
      const last = runs.at(-1);
      if (last !== undefined && sum.since - last.lastAt <= pauseMs) addTo(last, sum);
      else runs.push(addTo(emptySum(), sum));
    }
    return runs;
  }
}

type Sum = Record<Exclude<keyof MassChange, keyof Author | "otherKeyIds">, number> & {
  /** Files by author and key, which a line break separates. */
  authors: Map<string, number>;
};

function emptySum(): Sum {
  const counts = { files: 0, bytes: 0, replaced: 0, renamed: 0, deleted: 0 };
  return { ...counts, since: Infinity, lastAt: 0, authors: new Map() };
}

function addTo(sum: Sum, more: Sum): Sum {
  for (const field of ["files", "bytes", "replaced", "renamed", "deleted"] as const) {
    sum[field] += more[field];
  }
  sum.since = Math.min(sum.since, more.since);
  sum.lastAt = Math.max(sum.lastAt, more.lastAt);
  for (const [by, files] of more.authors) {
    const known = sum.authors.get(by);
    if (known !== undefined || sum.authors.size < authorsMax) {
      sum.authors.set(by, (known ?? 0) + files);
    }
  }
  return sum;
}

function changeOf({ authors, ...sum }: Sum): MassChange {
  const [[main = ""] = [], ...rest] = [...authors].sort(([, one], [, other]) => other - one);
  const [by, keyId] = main.split("\n");
  const otherKeyIds = rest.flatMap(([author, files]) => {
    const [user, id] = author.split("\n");
    return user === by && id && files >= largeFilesLeast ? [id] : [];
  }).slice(0, otherKeysMax);
  const keys = { ...keyId && { keyId }, ...otherKeyIds.length > 0 && { otherKeyIds } };
  return { ...sum, by: by || null, ...keys };
}
