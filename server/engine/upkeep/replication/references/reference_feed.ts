// Writes what records need into the table of references (reference_rows.ts). It compares the
// contents of a record with its roots, so only new contents are walked: a file that moves into the
// trash changes one row, and so does a rename whose two records come together. Everything here can
// be repeated after a crash.
//
// Invariants: one call runs at a time. New roots are written before old ones go. While the catalog
// is being rebuilt, a root does not go just because its record is absent.

import { toHex } from "../../../../../shared/base/hash.ts";
import type { Cid } from "../../../../../shared/base/ids.ts";
import { MiB } from "../../../../../shared/base/limits.ts";
import { registerKey } from "../../../../../shared/cluster/consensus/register_key.ts";
import type { CatalogEntry, EntryMark } from "../../../../../shared/names/catalog_entry.ts";
import {
  childrenOfRange,
  pointsOfRange,
  type TreeRange,
} from "../../../../../shared/names/fingerprint_tree.ts";
import {
  type CoveredRanges,
  leafAfter,
  leafCount,
  rangeFrom,
} from "../../../../../shared/upkeep/replication/covered_ranges.ts";
import { hashOfText } from "../../../../../shared/upkeep/replication/suspects.ts";
import type { Statement } from "../../../../platform/disk/database.ts";
import { forEachConcurrent } from "../../../../platform/work/semaphore.ts";
import type { DagBlock } from "../../../blocks/dag_blocks.ts";
import type { Catalog } from "../../../names/catalog.ts";
import {
  neededBy,
  type NeededContent,
  onlyBlockOf,
  recordsAtOnce,
  type WalkPorts,
} from "./content_walk.ts";
import {
  addUnused,
  addUse,
  dropRoot,
  dropUse,
  putRoot,
  type Root,
  saveSlot,
  stageUse,
  type Use,
} from "./reference_rows.ts";
import type { References } from "./references.ts";
import { sumContent } from "./root_sums.ts";
import { sortedBytesMin, walkInBatches, walkSorted } from "./sorted_walk.ts";
import { reportedNameOf, type WantedBlocks } from "./wanted.ts";

export interface FeedPorts extends WalkPorts {
  readonly catalog: Pick<
    Catalog,
    "checksum" | "fingerprint" | "marksIn" | "marked" | "rebuilding" | "whenCached"
  >;
  readonly references: References;
}

/** A record with its mark. */
export interface MarkedEntry {
  readonly entry: CatalogEntry;
  readonly mark: EntryMark;
}

/** A catalog record, the contents that it references, and the rows stored under its key's hash. */
interface BatchRecord extends MarkedEntry {
  readonly record: number;
  readonly contents: ReadonlyMap<number, NeededContent>;
  /** Its own roots by content, and those that it takes over. */
  readonly roots: Map<number, Root>;
}

interface EnterOptions {
  readonly signal: AbortSignal;
  /** Whether whole roots are walked again, to find uses that they lack. */
  readonly checks?: boolean;
  /** Whether that check has the checksums of root_sums.ts. */
  readonly hasSums?: boolean;
  /** Whether uses may be staged instead of judged, because all slots will be surveyed. */
  readonly mayStage?: boolean;
}

/** A content whose blocks are being entered. */
interface Target {
  readonly root: Root;
  readonly needed: NeededContent;
  readonly file: string | null;
  readonly work: Work;
}

/** The work of one call. */
interface Work extends EnterOptions {
  readonly isStaged?: boolean;
  readonly statements: Statement[];
  /** Blocks that lose a use by these statements. */
  readonly dropped: Cid[];
  /** The last commit. After a failed one, no other may follow: a root would lack uses. */
  written: Promise<void>;
}

const statementsAtOnce = 500;
/** A range with more records or roots is compared in parts. */
const rangeRecordsMax = 512;
/**
 * The size, in records, above which a mostly unchanged catalog key range is split into subranges.
 * Splitting lets the comparison with the reference table skip the unchanged subranges.
 */
const differingRecordsMax = 16;
const differingPartsMax = 3;

/** Methods throw as ReferenceRows and walkContent() do. */
export class ReferenceFeed {
  readonly #ports: FeedPorts;
  #lastRoot = 0;
  #unknownFiles = 0;
  /** False if every file's list of blocks is known, so that `unknownFiles` needs no query. */
  #mayHavePartialRoots = true;
  #corrected = 0;

  constructor(ports: FeedPorts) {
    this.#ports = ports;
  }

  /** How many records have inner blocks that no node has given so far. */
  get unknownFiles(): number {
    return this.#unknownFiles;
  }

  /** How many uses a check had to add since the start. */
  get corrected(): number {
    return this.#corrected;
  }

  /** Call it when the tables were opened. */
  load(): void {
    const { rows } = this.#ports.references;
    this.#lastRoot = rows.lastRoot();
    this.#unknownFiles = rows.partialRecords();
    this.#mayHavePartialRoots = true;
  }

  /** Makes the roots of these records match them. Each key may come once. */
  async enter(records: readonly MarkedEntry[], options: EnterOptions): Promise<void> {
    const { rows } = this.#ports.references;
    // Only this class writes roots, so they cannot change during the wait.
    const roots = await rows.rootsAt(records.map(({ mark }) => mark.point));
    const { store } = this.#ports;
    const batch = records.map(({ entry, mark }): BatchRecord => {
      const contents = contentsByHash(neededBy(entry, this.#ports));
      const record = recordHashOf(entry);
      const own = (roots.get(mark.point) ?? []).filter((root) => root.record === record);
      return {
        entry,
        mark,
        record,
        contents,
        roots: new Map(own.map((root) => [root.content, root])),
      };
    });
    handOverRoots(batch, this.#ports.references.wanted);
    const isStaged = options.mayStage === true && await this.#beginStagingIfLarge(batch);
    const work = newWork({ ...options, isStaged });
    if (!isStaged && !options.hasSums) {
      const blocks = batch.values().flatMap(({ contents }) => contents.values()).map(onlyBlockOf);
      await store.preload?.(blocks, (block) => block && store.has(block.cid));
    }
    const unneeded: Root[] = [];
    await forEachConcurrent(batch, recordsAtOnce, async (record) => {
      unneeded.push(...await this.#enterRecord(record, work));
    });
    await this.#finish(unneeded, work);
  }

  /** Enters the records of these roots again. A root goes if its version is not in the catalog. */
  async renew(roots: readonly Root[], signal: AbortSignal): Promise<void> {
    const marks = new Map(roots.map((root) => [toHex(root.id), root]));
    const records = this.#recordsOf([...marks.values()]);
    await this.enter(records, { signal });
    for (const { mark } of records) marks.delete(toHex(mark.id));
    const isAbsent = ({ id }: Root): boolean => marks.has(toHex(id));
    // Read them again, since one of the entered records may have taken a root over.
    const left = roots.filter(isAbsent).flatMap(({ root }) =>
      this.#ports.references.rows.root(root) ?? []
    );
    await this.#dropAbsent(left.filter(isAbsent), signal);
  }

  /** Enters the records of a range that have no roots, and drops the roots of other versions. */
  async compare(range: TreeRange, options: EnterOptions): Promise<void> {
    const { catalog, references: { rows } } = this.#ports;
    const roots = await rows.whenCached(() => rows.rootsIn(pointsOfRange(range)));
    const inRange = await catalog.whenCached(() => catalog.marksIn(range));
    const marks = new Map(inRange.map((mark) => [toHex(mark.id), mark]));
    const isOutdated = ({ id }: Root) => !marks.has(toHex(id));
    const outdated = roots.filter(isOutdated);
    // A crash may have come between two contents of a record, or before the end of its old ones.
    const entered = new Set(roots.map(({ id }) => toHex(id)));
    const doubted = new Set(roots.filter((one) => !one.isWhole).map(({ point }) => point));
    for (const { point } of outdated) doubted.add(point);
    const lacking = [...marks].filter(([id, { point }]) => !entered.has(id) || doubted.has(point));
    await this.enter(this.#recordsOf(lacking.map(([, mark]) => mark)), options);
    const left = outdated.flatMap(({ root }) => rows.root(root) ?? []).filter(isOutdated);
    await this.#dropAbsent(left, options.signal);
  }

  /**
   * Compares the next range from a leaf of the tree on, and skips those that are `covered`.
   * @returns the leaf after it
   */
  async compareFrom(
    leaf: number,
    { covered, ...options }: EnterOptions & { readonly covered?: CoveredRanges | undefined },
  ): Promise<number> {
    const { catalog, references: { rows } } = this.#ports;
    // Checking a key range's subranges separately costs one database commit each. So split a small
    // range only if most of its subranges are unchanged and can be skipped.
    const isMostlyCovered = (range: TreeRange) =>
      covered !== undefined &&
      childrenOfRange(range).filter((part) => !covered.covers(part, catalog)).length <=
        differingPartsMax;
    const someRoots = (range: TreeRange) => rows.rootsIn(pointsOfRange(range), 2 * rangeRecordsMax);
    const isLarge = async (range: TreeRange) =>
      catalog.fingerprint(range).count >
        (isMostlyCovered(range) ? differingRecordsMax : rangeRecordsMax) ||
      (await rows.whenCached(() => someRoots(range))).length === 2 * rangeRecordsMax;
    let range = rangeFrom(leaf);
    for (;;) {
      if (covered?.covers(range, catalog)) {
        if (leafAfter(range) === leafCount) return leafCount;
        range = rangeFrom(leafAfter(range));
        continue;
      }
      const [first] = childrenOfRange(range);
      if (first === undefined || !await isLarge(range)) break;
      range = first;
    }
    await this.compare(range, options);
    return leafAfter(range);
  }

  /** @returns whether the uses of this batch must be staged */
  async #beginStagingIfLarge(batch: readonly BatchRecord[]): Promise<boolean> {
    const { references, references: { rows } } = this.#ports;
    if (rows.isStaging) return true;
    const added = batch.values().flatMap(({ contents }) => contents.values())
      .reduce((blocks, { size }) => blocks + Math.ceil(size / MiB), 0);
    if (added > 0 && references.shouldSort(rows.estimateUses() + added)) await rows.beginStaging();
    return rows.isStaging;
  }

  #recordsOf(marks: readonly EntryMark[]): MarkedEntry[] {
    const { catalog } = this.#ports;
    return marks.flatMap((mark) => catalog.marked([mark]).map((entry) => ({ entry, mark })));
  }

  /** @returns the roots that the record does not need any more */
  async #enterRecord(
    { entry, mark: { point, id }, record, contents, roots: left }: BatchRecord,
    work: Work,
  ): Promise<Iterable<Root>> {
    const walks: { readonly root: Root; readonly needed: NeededContent }[] = [];
    const file = reportedNameOf(entry.key);
    // All roots of a record are in one commit, so that a root with its mark stands for all.
    for (const [content, needed] of contents) {
      const old = left.get(content);
      left.delete(content);
      const only = onlyBlockOf(needed);
      const number = old?.root ?? ++this.#lastRoot;
      const isWhole = only === undefined ? old?.isWhole ?? 0 : 1;
      const replacedAt = needed.replacedAt ?? null;
      const root = { root: number, point, id, record, content, replacedAt, isWhole } as const;
      if (old === undefined || !isSame(old, root)) this.#putRoot(root, work);
      if (old?.isWhole === 1 && !work.checks) continue;
      if (only === undefined || old?.isWhole && work.hasSums) walks.push({ root, needed });
      else this.#use(only, { root: old ?? { ...root, isWhole: 0 }, needed, file, work });
    }
    await this.#commitWhenFull(work);
    for (const { root, needed } of walks) {
      const isWhole = await this.#walk({ root, needed, file, work });
      if (isWhole && !root.isWhole) {
        if (needed.size >= sortedBytesMin) work.statements.push(resetWalk(root));
        this.#putRoot({ ...root, isWhole: 1 }, work);
      }
      await this.#commitWhenFull(work);
    }
    return left.values();
  }

  /** Enters all blocks of a content. @returns false if an inner block is unavailable */
  async #walk(target: Target): Promise<boolean> {
    const { root, needed, work } = target;
    const { rows } = this.#ports.references;
    const walk = { ports: this.#ports, signal: work.signal };
    if (root.isWhole && work.hasSums) {
      const sum = await rows.whenCached(() => rows.sumOf(root.root));
      if (sum !== undefined && sum === await sumContent(needed, walk)) return true;
    }
    if (needed.size >= sortedBytesMin && !work.isStaged) return await this.#walkHuge(target);
    return await walkInBatches(needed, {
      ...walk,
      visit: async (blocks) => {
        if (!work.isStaged) await this.#preload(blocks, root);
        for (const block of blocks) this.#use(block, target);
        await this.#commitWhenFull(work);
      },
    });
  }

  /** Enters a content in slot order. Its first walk can take hours, so that one is resumable. */
  async #walkHuge(target: Target): Promise<boolean> {
    const { root, needed, file, work } = target;
    const { references, references: { rows } } = this.#ports;
    // An unmigrated table may have lost the uses behind a saved position.
    const isResumable = !root.isWhole && rows.isMigrated;
    const pass = `walk ${root.root}` as const;
    return await walkSorted(needed, {
      ports: this.#ports,
      signal: work.signal,
      firstSlot: isResumable ? await rows.savedSlot(pass) : 0,
      mustFetch: ({ cid }) => !root.isWhole && references.mustFetch(cid, needed.replicas),
      visit: async ({ missing, others, resumeSlot }) => {
        await this.#preload(others, root);
        for (const block of others) this.#use(block, target);
        for (const use of missing.map((block) => useOf(block, target))) {
          references.noteLater(use);
          work.statements.push(...references.takeStatements(), addUse(use));
        }
        if (isResumable) work.statements.push(saveSlot(pass, resumeSlot));
        await this.#commitWhenFull(work);
      },
      visitMissing: async (blocks) => {
        await this.#preload(blocks, root);
        for (const block of blocks) references.note(useOf(block, target), file);
      },
    }).catch((error) => {
      // A resumed walk skips the missing blocks that this one has entered but not yet listed.
      references.doubtOpenSlots();
      throw error;
    });
  }

  /** Loads the rows that #use() reads. On a hard disk, they would stall this thread for seconds. */
  async #preload(blocks: readonly DagBlock[], { isWhole }: Root): Promise<void> {
    const { references: { rows }, store } = this.#ports;
    if (isWhole) await rows.preload(blocks, ({ cid }) => rows.useOf(cid));
    else await store.preload?.(blocks, ({ cid }) => store.has(cid));
  }

  #putRoot(root: Root, work: Work): void {
    if (!root.isWhole) this.#mayHavePartialRoots = true;
    work.statements.push(putRoot(root));
  }

  #use(block: DagBlock, target: Target): void {
    const { root, file, work } = target;
    const { references } = this.#ports;
    const use = useOf(block, target);
    if (work.isStaged) {
      work.statements.push(stageUse(use));
      return;
    }
    if (root.isWhole) {
      if (references.rows.hasUse(use)) return;
      this.#corrected++;
    }
    references.note(use, file);
    // The slot is open on disk no later than the use is there.
    work.statements.push(...references.takeStatements(), addUse(use));
  }

  async #dropAbsent(roots: readonly Root[], signal: AbortSignal): Promise<void> {
    if (roots.length === 0 || this.#ports.catalog.rebuilding) return;
    await this.#finish(roots, newWork({ signal }));
  }

  /** Drops roots with their uses, and commits the rest of the work. */
  async #finish(unneeded: readonly Root[], work: Work): Promise<void> {
    const { references: { rows }, store, clock } = this.#ports;
    // A root that is not whole may still get uses from this work.
    if (unneeded.length > 0) await this.#commit(work);
    const pageOf = ({ root }: Root, after?: Cid) =>
      rows.blocksOfRoot(root, after, statementsAtOnce);
    await rows.preload(unneeded, pageOf);
    for (const root of unneeded) {
      const pageAfter = (cid: Cid | undefined) => rows.whenCached(() => pageOf(root, cid));
      let page = await pageAfter(undefined);
      // Without its uses, a root must not resume a walk. Nor may a later root with its number.
      if (!root.isWhole) work.statements.push(resetWalk(root));
      if (page.length === statementsAtOnce) this.#putRoot({ ...root, isWhole: 0 }, work);
      for (;;) {
        await store.preload?.(page, ({ cid }) => store.sizeOf(cid));
        work.statements.push(...page.map(dropUse));
        // In the same commit, so that no crash leaves a block that nobody knows as unused.
        const held = page.filter(({ cid }) => store.sizeOf(cid) !== undefined);
        work.statements.push(...held.map(({ cid }) => addUnused({ cid, since: clock.now() })));
        work.dropped.push(...page.map(({ cid }) => cid));
        if (page.length < statementsAtOnce) break;
        await this.#commit(work);
        page = await pageAfter(page.at(-1)?.cid);
      }
      work.statements.push(dropRoot(root));
      await this.#commitWhenFull(work);
    }
    while (work.statements.length > 0) await this.#commit(work);
    if (!this.#mayHavePartialRoots) return;
    this.#unknownFiles = await rows.whenCached(() => rows.partialRecords());
    this.#mayHavePartialRoots = this.#unknownFiles > 0;
  }

  async #commitWhenFull(work: Work): Promise<void> {
    if (work.statements.length >= statementsAtOnce) await this.#commit(work);
  }

  async #commit(work: Work): Promise<void> {
    const { references } = this.#ports;
    const [statements, dropped] = [work.statements.splice(0), work.dropped.splice(0)];
    await (work.written = work.written.then(() => references.commit(statements)));
    work.signal.throwIfAborted();
    if (dropped.length === 0) return;
    references.rejudge(dropped);
    work.statements.push(...references.takeStatements());
  }
}

/** Moves each root that one record gives up to another that needs it, so that its uses stay. */
function handOverRoots(batch: readonly BatchRecord[], wanted: WantedBlocks): void {
  const donors = new Map<number, BatchRecord>();
  for (const one of batch) {
    for (const content of one.roots.keys()) {
      if (!one.contents.has(content)) donors.set(content, one);
    }
  }
  if (donors.size === 0) return;
  const newNames = new Map<string | null, string | null>();
  for (const { entry, contents, roots } of batch) {
    for (const content of contents.keys()) {
      const donor = donors.get(content);
      const root = donor?.roots.get(content);
      if (!donor || !root?.isWhole || roots.has(content)) continue;
      donor.roots.delete(content);
      roots.set(content, root);
      if (donor.contents.size === 0) newNames.set(donor.entry.key.name, reportedNameOf(entry.key));
    }
  }
  if (newNames.size > 0) wanted.renameFiles(newNames);
}

/** Deletes the position at which the walk of a huge content would resume. */
function resetWalk({ root }: Root): Statement {
  return saveSlot(`walk ${root}`, undefined);
}

function useOf({ cid, size }: DagBlock, { root, needed }: Target): Use {
  return { cid, bytes: size, replicas: needed.replicas, root: root.root };
}

function newWork(how: EnterOptions & Pick<Work, "isStaged">): Work {
  return { ...how, statements: [], dropped: [], written: Promise.resolve() };
}

/** Hashes a catalog entry's key, to identify the entry in the reference table (`Root.record`). */
export function recordHashOf({ key }: CatalogEntry): number {
  return hashOfText(registerKey(key)) % 2 ** 31;
}

/** Contents by their hashes. Of equal ones, the one that stays longest counts. */
export function contentsByHash(contents: readonly NeededContent[]): Map<number, NeededContent> {
  const found = new Map<number, NeededContent>();
  for (const content of contents) {
    const { cid, size, replicas, need = 1, replacedAt = Infinity } = content;
    const hash = hashOfText(`${cid} ${size} ${replicas} ${need}`);
    const known = found.get(hash);
    if (known === undefined || (known.replacedAt ?? Infinity) < replacedAt) {
      found.set(hash, content);
    }
  }
  return found;
}

function isSame(one: Root, other: Root): boolean {
  return one.replacedAt === other.replacedAt && one.isWhole === other.isWhole &&
    one.id.every((byte, at) => byte === other.id[at]);
}
