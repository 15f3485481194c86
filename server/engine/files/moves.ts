// Copies, moves and deletes files and folders, for all APIs. A name that ends with a slash is a
// folder with all below it. No byte moves: the new names get the content that the pool has.
//
// A folder is moved in two steps, first all new names and then the old ones, so that no file is
// ever without a name. If that breaks off, the marks of both folders tell it, and the same order
// goes on.

import { hasCode, isRefusal, SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { allowed, checkMark, checkName } from "../../../shared/base/name.ts";
import { isBucketName } from "../../../shared/names/bucket_name.ts";
import { conditionHolds } from "./file_info.ts";
import { filePages, openIfThere, requireCurrent, requireWhole } from "./pool_reads.ts";
import { isImplied, locksHeader, moveHeader } from "../../../shared/files/file_labels.ts";
import type { FileEntry } from "../../../shared/files/file_entry.ts";
import { wasRemovedAfterMove } from "../../../shared/files/resumed_move.ts";
import { kindOf } from "../../../shared/files/file_attributes.ts";
import {
  isOwnName,
  isOwnRecord,
  ownFolder,
  ownNameRefused,
} from "../../../shared/names/own_names.ts";
import { checkTransfer, type PlannedTransfer } from "./transfer_check.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import { keepFolder } from "./folder_marks.ts";
import type { ChangeCaller, FileInfo, KnownFile, Pool, WriteCondition } from "./pool.ts";

const changesAtOnce = 16;

/** Who orders a change, and what limits it. */
export interface Order {
  readonly caller: ChangeCaller;
  /** What a file must meet that the order names itself, and not by its folder. */
  readonly condition?: WriteCondition | undefined;
  /** The locks of WebDAV: whether a record may change. The locks of a replaced one then stay. */
  readonly unlocks?: (current: KnownFile) => boolean;
  /** Asked before each change: whether there is time for more. */
  readonly goesOn?: () => boolean;
}

/** An old and a new name. Both are files, or both are folders. */
export interface Pair {
  readonly from: string;
  readonly to: string;
}

export interface TransferOrder extends Order {
  /**
   * What happens when a new name is in use. "keep" and "replace" merge two folders, and decide for
   * each file. A replaced file becomes an earlier version. "remove" is as "replace", for a caller
   * that deletes what is there in `beforeChange`.
   */
  readonly onTaken: PlannedTransfer["onTaken"];
  /** The last of the checks. It may refuse, and gives the stages of each folder that is moved. */
  readonly prepare?: (
    folders: readonly FolderMove[],
  ) => Promise<readonly (MoveStages | undefined)[]>;
  /** Runs when all checks have passed. @returns what it could not change; that ends the order */
  readonly beforeChange?: () => Promise<Outcome["stayed"]>;
}

/** The move or copy of one folder. */
export interface FolderMove extends Pair {
  /** When an earlier order began this move, in ms; undefined if none has. */
  readonly begunAt: number | undefined;
  /** The ids of moves in the old and the new mark, as the checks found them. */
  readonly ids: readonly (string | undefined)[];
}

/** What else happens during the move of a folder. Each turn calls those that it reaches. */
export interface MoveStages {
  /** Whether no old name may go while a file cannot get its new one. */
  readonly needsAllFiles: boolean;
  /** Only the first turn calls it. */
  beforeMarks(): Promise<void>;
  beforeFiles(): Promise<void>;
  /**
   * All files have their new names, and still their old ones.
   * @returns whether to look again for files that were stored under the old name meanwhile
   */
  beforeRemoval(): Promise<boolean>;
  /** Only the mark of the old folder is left. @returns false when the time was over first */
  beforeEnd(goesOn: Order["goesOn"] | undefined): Promise<boolean>;
}

/** What became of an order. */
export interface Outcome {
  /** Without the marks of folders. */
  files: number;
  /** The names that are as they were. */
  readonly stayed: { readonly name: string; readonly error: SkyringError }[];
  /** False when the time was over first. The same order goes on where this one ended. */
  isDone: boolean;
}

/** A file as it was when it got its new name. */
type Linked = Pick<FileInfo, "name" | "cid" | "modifiedAt">;

/** An order under way. */
interface Work<Given extends Order = Order> {
  readonly pool: Pool;
  readonly order: Given;
  readonly outcome: Outcome;
}

/** A `goesOn` for so many ms. They begin with the first change, so each turn does something. */
export function timeLimit(ms: number): () => boolean {
  let endsAt: number | undefined;
  return () => performance.now() < (endsAt ??= performance.now() + ms);
}

/** The outcome of an order about one file. @throws {SkyringError} why the file stayed */
export function orRefusal(outcome: Outcome): Outcome {
  const [first] = outcome.stayed;
  if (first !== undefined) throw first.error;
  return outcome;
}

/**
 * Puts files and folders into the trash. With `startedAt` in ms, it resumes an earlier request: a
 * file that was written after that time is kept and reported, and a missing file is no failure.
 * @throws {SkyringError} forbidden, no_quorum
 */
export async function removeAll(
  pool: Pool,
  { names, startedAt, ...order }: Order & {
    readonly names: readonly string[];
    readonly startedAt?: number;
  },
): Promise<Outcome> {
  names.forEach(assertNotOwn);
  const work = workOf(pool, order);
  const remove = async (name: string, given?: WriteCondition) => {
    const asked = startedAt === undefined || isFolder(name) ? given : unchangedSince(startedAt);
    await pool.remove(name, { ...order.caller, condition: guarded(order, asked) });
    if (!isFolder(name)) work.outcome.files++;
  };
  const files = names.filter((name) => !isFolder(name)).map((name) => ({ name }));
  await changeEach(work, files, ({ name }) => {
    const removal = remove(name, order.condition);
    return startedAt === undefined ? removal : undefinedIf("not_found", removal);
  });
  for (const folder of names.filter(isFolder)) {
    const stayed = work.outcome.stayed.length;
    for await (const page of pagesOf(pool, folder)) {
      const below = page.filter(({ name }) => name !== folder);
      await changeEach(work, below, async ({ name, modifiedAt }) => {
        if (!isFolder(name) && modifiedAt > (startedAt ?? Infinity)) throw writtenLater(name);
        await undefinedIf("not_found", remove(name));
      });
      if (hasEnded(work)) return work.outcome;
    }
    // Only now: a bucket gets its mark when a file goes.
    const mark = work.outcome.stayed.length === stayed ? await pool.peek(folder) : undefined;
    if (mark === undefined) continue;
    await changeEach(work, [mark], () => undefinedIf("not_found", remove(folder)));
  }
  return work.outcome;
}

/**
 * Gives files and folders new names, with their dates and versions.
 * @throws {SkyringError} bad_name, bad_request, forbidden, no_quorum; of a folder also
 * not_found and exists
 */
export function moveAll(
  pool: Pool,
  { pairs, ...order }: TransferOrder & { readonly pairs: readonly Pair[] },
): Promise<Outcome> {
  for (const { from } of pairs) assertNotOwn(from);
  return transfer(workOf(pool, { ...order, isMove: true }), pairs);
}

/** Gives files and folders second names, with their dates. @throws as moveAll() */
export function copyAll(
  pool: Pool,
  { pairs, ...order }: TransferOrder & { readonly pairs: readonly Pair[] },
): Promise<Outcome> {
  return transfer(workOf(pool, { ...order, isMove: false }), pairs);
}

/** When a move between two folders began, in ms; undefined if none has, or if it has ended. */
export async function moveBegunAt(pool: Pool, pair: Pair): Promise<number | undefined> {
  return (await readMarks(pool, pair)).begunAt;
}

async function readMarks(pool: Pool, { from, to }: Pair): Promise<Omit<FolderMove, keyof Pair>> {
  const marks = await Promise.all([currentOf(from, pool), currentOf(to, pool)]);
  const ids = marks.map((mark) => mark?.headers?.[moveHeader]);
  const hasBegun = ids[0] !== undefined && ids[0] === ids[1];
  return { ids, begunAt: hasBegun ? marks[0]?.modifiedAt : undefined };
}

type Transfer = Work<TransferOrder & { readonly isMove: boolean }>;

async function transfer(work: Transfer, given: readonly Pair[]): Promise<Outcome> {
  const { pool, order } = work;
  const stored = await Promise.all(given.map((pair) => inStoredForm(pair, pool)));
  const pairs = stored.map(checkedPair).filter(({ from, to }) => from !== to);
  // A single file is checked by its own write.
  if (pairs.length > 1 || pairs.some(({ from }) => isFolder(from)) || order.onTaken === "remove") {
    await checkTransfer(pool, { pairs, isMove: order.isMove, onTaken: order.onTaken });
  }
  const folders: FolderMove[] = [];
  for (const pair of pairs.filter(({ from }) => isFolder(from))) {
    folders.push(await checkedFolders(work, pair));
  }
  const stages = await order.prepare?.(folders) ?? [];
  work.outcome.stayed.push(...await order.beforeChange?.() ?? []);
  if (work.outcome.stayed.length > 0) return work.outcome;
  const files = pairs.filter(({ from }) => !isFolder(from)).map(({ from, to }) => ({
    name: from,
    to,
  }));
  await changeEach(work, files, ({ name, to }) => transferFile(work, { from: name, to }));
  for (const [at, folder] of folders.entries()) {
    if (hasEnded(work)) break;
    await (order.isMove ? moveFolder(work, folder, stages[at]) : copyFolder(work, folder));
  }
  return work.outcome;
}

/** macOS writes names in NFD. Only S3 clients store them so, and all others in NFC. */
async function inStoredForm({ from, to }: Pair, pool: Pool): Promise<Pair> {
  const composed = from.normalize("NFC");
  const isAsGiven = composed === from || !isFolder(from) || await hasFolder(from, pool);
  return { from: isAsGiven ? from : composed, to };
}

function checkedPair({ from, to: text }: Pair): Pair {
  const to = newName(text, isFolder(from));
  if (isOwnName(to)) throw ownNameRefused(to);
  if (isFolder(from) && from !== to && (to.startsWith(from) || from.startsWith(to))) {
    throw new SkyringError("bad_request", `Cannot put ${from} at ${to}: one lies in the other`);
  }
  return { from, to };
}

async function transferFile(work: Transfer, { from, to }: Pair): Promise<void> {
  const { pool, order, outcome } = work;
  const { info: file } = await pool.open(from);
  requireCurrent(file);
  if (file.name === to) return; // It was asked for in another Unicode form.
  if (!conditionHolds(order.condition, file)) {
    const text = `Cannot change file ${from}: it has another version now`;
    throw new SkyringError("precondition_failed", text, { data: { name: from, cid: file.cid } });
  }
  const condition = replaces(order) ? undefined : { kind: "absent" } as const;
  try {
    await link(work, { file, to, condition });
  } catch (error) {
    const isTaken = hasCode(error, "precondition_failed") && error.data["name"] === to;
    throw condition && isTaken ? taken(to) : error;
  }
  if (order.isMove) await removeMoved(work, file, to);
  outcome.files++;
}

async function checkedFolders({ pool, order }: Transfer, pair: Pair): Promise<FolderMove> {
  const { from, to } = pair;
  const { begunAt, ids } = order.isMove
    ? await readMarks(pool, pair)
    : { begunAt: undefined, ids: [] };
  if (begunAt !== undefined) return { from, to, begunAt, ids };
  if (!await hasFolder(from, pool)) {
    const text = `Cannot find folder ${from}: it has no files`;
    throw new SkyringError("not_found", text, { data: { name: from } });
  }
  if (order.onTaken === "refuse" && await hasFolder(to, pool)) throw taken(to);
  return { from, to, begunAt, ids };
}

async function copyFolder(work: Transfer, folder: FolderMove): Promise<void> {
  const { pool, outcome } = work;
  const linked = await linkFolder(work, folder);
  if (hasEnded(work)) return;
  outcome.files += linked.filter(({ name }) => !isFolder(name)).length;
  // The copy of a bucket without files needs a mark of its own.
  if (linked.length === 1 && outcome.files === 0) await keepFolder(folder.to.slice(0, -1), pool);
}

async function moveFolder(work: Transfer, move: FolderMove, stages?: MoveStages): Promise<void> {
  const { pool, order, outcome } = work;
  const { from, to } = move;
  if (move.begunAt === undefined) {
    await stages?.beforeMarks();
    await markAsBegun(pool, move);
  }
  await stages?.beforeFiles();
  const stayed = outcome.stayed.length;
  let linked = await linkFolder(work, move);
  if (hasEnded(work)) return;
  const marks = stages?.needsAllFiles ? await readMarks(pool, move) : move;
  if (stages?.needsAllFiles) {
    // The marks stay, so the same order goes on once the cause is removed.
    if (outcome.stayed.length > stayed) return;
    if (marks.ids[0] !== undefined && marks.begunAt === undefined) throw movedByAnother(from);
  }
  if (await stages?.beforeRemoval()) {
    linked = await linkFolder(work, { ...move, ...marks });
    if (hasEnded(work)) return;
  }
  await changeEach(work, linked.filter(({ name }) => name !== from), async (file) => {
    await removeMoved(work, file, isFolder(file.name) ? undefined : newNameOf(file, move));
    if (!isFolder(file.name)) outcome.files++;
  });
  if (hasEnded(work)) return;
  // The old mark goes last, because it tells that the move has begun.
  const mark = linked.find(({ name }) => name === from);
  if (mark !== undefined && outcome.stayed.length === stayed) {
    outcome.isDone = await stages?.beforeEnd(order.goesOn) ?? true;
    if (!outcome.isDone) return;
    await removeMoved(work, mark);
  } else {
    // Another order for these folders may have taken the mark away.
    const unmarked = pool.setHeaders(from, ({ [moveHeader]: _id, ...others }) => others);
    await undefinedIf("not_found", unmarked);
    await dropImplied(from, pool);
  }
  await dropImplied(to, pool);
}

/** A new mark gets the id in its first write, or a repeated order would find the name taken. */
async function markAsBegun(pool: Pool, { from, to, ids }: FolderMove): Promise<void> {
  const begun = { [moveHeader]: crypto.randomUUID() };
  for (const [at, mark] of [from, to].entries()) {
    if (await keepFolder(mark.slice(0, -1), pool, { implied: true, headers: begun })) continue;
    // The checks do not hold any more if another move has begun since.
    let isTaken = false;
    await pool.setHeaders(mark, (headers) => {
      isTaken = ![undefined, ids[at], begun[moveHeader]].includes(headers[moveHeader]);
      return isTaken ? undefined : { ...headers, ...begun };
    }).catch((error) => {
      throw isTaken ? movedByAnother(mark) : error;
    });
  }
}

/** Gives the files of a folder their new names. @returns those that have them now */
async function linkFolder(work: Transfer, folder: FolderMove): Promise<readonly Linked[]> {
  const linked: Linked[] = [];
  for await (const page of pagesOf(work.pool, folder.from)) {
    linked.push(...await linkPage(work, { ...folder, page }));
    if (hasEnded(work)) break;
  }
  return linked;
}

async function linkPage(
  work: Transfer,
  { from, to, page, begunAt }: FolderMove & { readonly page: readonly FileInfo[] },
): Promise<readonly Linked[]> {
  const { pool, order } = work;
  const targetOf = (file: FileInfo) => newNameOf(file, { from, to });
  const found = new Map((await pool.find(page.map(targetOf))).items.map((one) => [one.name, one]));
  const isSinceBegin = (there: KnownFile) => there.modifiedAt >= (begunAt ?? Infinity);
  const needsNoLink = (file: FileInfo, there = found.get(targetOf(file))) =>
    isImplied(file) || there !== undefined &&
      (isFolder(there.name) ? !isImplied(there) : isSinceBegin(there) && there.cid === file.cid);
  const linked = page.filter((file) => needsNoLink(file));
  const linkFile = async (file: FileInfo, there: KnownFile | undefined): Promise<void> => {
    const target = newName(targetOf(file), isFolder(targetOf(file)));
    if (there !== undefined && !isFolder(target)) {
      // An earlier turn may have linked this file, and one of its two names has changed since.
      const wasLinked = isSinceBegin(there);
      const hasOldChanged = wasLinked && await hasHeld(pool, file.name, there);
      // Each name has held the other's content if an earlier version was restored.
      const isOldLater = hasOldChanged && file.modifiedAt > there.modifiedAt;
      if (wasLinked && !isOldLater && await hasHeld(pool, target, file)) {
        return void linked.push(file);
      }
      const mayReplace = hasOldChanged ||
        replaces(order) && there.modifiedAt <= (begunAt ?? Infinity);
      if (!mayReplace) throw taken(target);
    }
    let wasRemoved = false;
    const allows = (current: KnownFile | undefined, entry?: FileEntry) => {
      wasRemoved = begunAt !== undefined && entry !== undefined &&
        wasRemovedAfterMove(entry, { ...file, begunAt });
      return !wasRemoved && (current?.cid === there?.cid || isImplied(current));
    };
    try {
      await link(work, { file, to: target, condition: { kind: "judged", allows } });
    } catch (error) {
      // The file has had its new name, so only the old one is left to delete.
      if (!wasRemoved || !hasCode(error, "precondition_failed")) throw error;
    }
    linked.push(file);
  };
  await changeEach(work, page.filter((file) => !needsNoLink(file)), async (file) => {
    try {
      await linkFile(file, found.get(targetOf(file)));
    } catch (error) {
      if (begunAt === undefined || !hasCode(error, "precondition_failed")) throw error;
      // After a crash, the catalog may still lack the last names that the earlier turn gave.
      const there = await currentOf(targetOf(file), pool);
      if (there === undefined) throw error;
      if (needsNoLink(file, there)) linked.push(file);
      else await linkFile(file, there);
    }
  });
  return linked.map(({ name, cid, modifiedAt }) => ({ name, cid, modifiedAt }));
}

async function link(
  { pool, order }: Transfer,
  { file, to, condition }: {
    readonly file: FileInfo;
    readonly to: string;
    readonly condition: WriteCondition | undefined;
  },
): Promise<void> {
  const options = {
    name: to,
    ...order.caller,
    condition: guarded(order, condition),
    inherits: order.unlocks === undefined ? [moveHeader] : [moveHeader, locksHeader],
  };
  await (order.isMove ? pool.rename(file, options) : pool.copy(file, options));
}

/**
 * Deletes an old name, unless its record has changed since the file got the new one. Equal content
 * is not enough: somebody may have moved the file back.
 */
async function removeMoved(
  { pool, order }: Work,
  { name, cid, modifiedAt }: Linked,
  movedTo?: string,
): Promise<void> {
  const allows = (current: KnownFile | undefined) =>
    current?.name === name && current.cid === cid &&
    (isFolder(name) || current.modifiedAt === modifiedAt);
  const condition = guarded(order, { kind: "judged", allows });
  await undefinedIf(
    "not_found",
    pool.remove(name, { ...order.caller, condition, moved: true, movedTo }),
  );
}

/** Deletes an implied mark when other names keep its folder. A bucket always keeps its mark. */
async function dropImplied(name: string, pool: Pool): Promise<void> {
  const [mark, other] = (await pool.entries({ prefix: name, limit: 2 })).items;
  const isSpare = mark?.kind === "file" && mark.info.name === name && isImplied(mark.info);
  if (!isSpare || other === undefined || isBucketName(name.slice(0, -1))) return;
  await undefinedIf("not_found", pool.remove(name, { moved: true }));
}

function workOf<Given extends Order>(pool: Pool, order: Given): Work<Given> {
  return { pool, order, outcome: { files: 0, stayed: [], isDone: true } };
}

/** Changes several files at once, and notes those that stay. */
async function changeEach<Item extends { readonly name: string }>(
  { order, outcome }: Work,
  items: readonly Item[],
  change: (item: Item) => Promise<unknown>,
): Promise<void> {
  await forEachConcurrent(items, changesAtOnce, async (item) => {
    order.caller.signal?.throwIfAborted();
    outcome.isDone &&= order.goesOn?.() ?? true;
    try {
      if (outcome.isDone) await change(item);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      outcome.stayed.push({ name: item.name, error });
    }
  });
}

/** Whether the time is over, or the pool has a fault that would meet further files, too. */
function hasEnded({ outcome }: Work): boolean {
  return !outcome.isDone ||
    outcome.stayed.some(({ error }) =>
      !hasCode(error, "exists", "precondition_failed", "not_found", "bad_name")
    );
}

/** The condition for the change of a record: the one that was asked for, and no lock of others. */
export function guarded(
  { unlocks }: Pick<Order, "unlocks">,
  asked?: WriteCondition,
): WriteCondition | undefined {
  if (unlocks === undefined) return asked;
  const allows = (current: KnownFile | undefined, entry?: FileEntry) =>
    conditionHolds(asked, current, entry) && (current === undefined || unlocks(current));
  return { kind: "judged", allows };
}

function unchangedSince(time: number): WriteCondition {
  return { kind: "judged", allows: (current) => (current?.modifiedAt ?? 0) <= time };
}

/** All records of a folder. Earlier releases stored an empty one under its name without a slash. */
async function* pagesOf(pool: Pool, folder: string): AsyncGenerator<readonly FileInfo[]> {
  const bare = await currentOf(folder.slice(0, -1), pool);
  if (bare !== undefined && kindOf(bare) === "folder") yield [bare];
  yield* filePages(pool, { prefix: folder, fresh: true });
}

async function hasFolder(folder: string, pool: Pool): Promise<boolean> {
  const page = await pool.entries({ prefix: folder, limit: 1, fresh: true });
  requireWhole(page);
  return page.items.length > 0 ||
    kindOf(await currentOf(folder.slice(0, -1), pool) ?? {}) === "folder";
}

async function currentOf(name: string, pool: Pool): Promise<FileInfo | undefined> {
  const info = (await openIfThere(name, pool))?.info;
  if (info !== undefined) requireCurrent(info);
  return info?.name === name ? info : undefined;
}

/** Whether a name had this content before. */
async function hasHeld(pool: Pool, name: string, { cid }: KnownFile): Promise<boolean> {
  return (await pool.versions(name)).items.some((version) => version.cid === cid);
}

function newNameOf({ name }: Pick<FileInfo, "name">, { from, to }: Pair): string {
  return (to + name.slice(from.length)).normalize("NFC");
}

function replaces({ onTaken }: TransferOrder): boolean {
  return onTaken === "replace" || onTaken === "remove";
}

function isFolder(name: string): boolean {
  return name.endsWith("/");
}

function newName(text: string, isMark: boolean): string {
  return allowed(isMark ? checkMark(text) : checkName(text));
}

function assertNotOwn(name: string): void {
  if (name === ownFolder || isOwnRecord(name)) throw ownNameRefused(name);
}

function movedByAnother(name: string): SkyringError {
  const text = `Cannot move: another move of ${name} has begun meanwhile`;
  return new SkyringError("conflict", text, { data: { name } });
}

function writtenLater(name: string): SkyringError {
  const text = `Cannot delete ${name}: it was written after the deletion started`;
  return new SkyringError("precondition_failed", text, { data: { name } });
}

function taken(name: string): SkyringError {
  return new SkyringError("exists", `Cannot use ${name}: the name is taken`, { data: { name } });
}
