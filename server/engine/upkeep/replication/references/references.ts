// Knows which blocks the files of the catalog reference, and what follows for this node. It lists
// owned blocks that are missing, blocks that the node holds for others, and blocks that nothing
// uses. Repair, trim and collector read it; reference_sweep.ts keeps it up to date.
//
// The lists in memory are limited. A block that does not fit is counted for its slot, and that slot
// is surveyed again when there is room. So the numbers are complete, and no block is forgotten.
//
// Invariants: each verdict comes from judgeBlock(), with the present roster and references. The
// lists are only hints: callers judge each block again before they act. A slot with a listed or
// counted block is open on disk, so the next start surveys it.

import { hasCode } from "../../../../../shared/base/errors.ts";
import type { Cid, Slot } from "../../../../../shared/base/ids.ts";
import { slotCount, surplusBlocksMax, wantedBlocksMax } from "../../../../../shared/base/limits.ts";
import type { BlockKind, BlockStore } from "../../../../../shared/blocks/block_store.ts";
import { codecOf } from "../../../../../shared/blocks/cid.ts";
import { holdersWanted, isShardId, needOf } from "../../../../../shared/blocks/shard_id.ts";
import { type BlockFacts, judgeBlock } from "../../../../../shared/upkeep/replication/plan.ts";
import { slotOfCid } from "../../../../../shared/cluster/ring/slot.ts";
import type { Statement } from "../../../../platform/disk/database.ts";
import type { Clock } from "../../../../platform/work/clock.ts";
import { type RingView, standsIn } from "../../../blocks/place.ts";
import type { Catalog } from "../../../names/catalog.ts";
import type { ReferenceFile } from "./reference_file.ts";
import {
  addUnused,
  closeSlots,
  openSlot,
  ReferenceRows,
  save,
  type Use,
} from "./reference_rows.ts";
import { SlotDuties } from "./slot_duties.ts";
import { holdingOf } from "./stored_forms.ts";
import { Unlisted } from "./unlisted.ts";
import { reportedNameOf, type WantedBlock, WantedBlocks } from "./wanted.ts";

export interface ReferencesPorts {
  readonly store: BlockStore;
  readonly ring: RingView;
  readonly clock: Clock;
  readonly catalog: Pick<Catalog, "marked">;
  readonly referenceFile: ReferenceFile;
  /** The length of each list in memory, where a test needs short ones. */
  readonly listedMax?: number;
  /** Overrides the threshold of shouldSort(), for tests. */
  readonly sortedBlocksMin?: number;
}

/** The tables of fewer blocks fit in any page cache, so their lookups need no seeks. */
const sortedBlocksMin = 100_000;
const surveyedAtOnce = 500;
const statementsAtOnce = 3_000;
/** Leaves room above a full wanted list for one repair window in file order. */
const overfillMax = 1.5;
const rotateMs = 60_000;
const judgedEarlyMax = 10_000;

/** The references on this node. Methods throw as the store and ReferenceRows do. */
export class References {
  readonly rows: ReferenceRows;
  readonly wanted: WantedBlocks;
  /** Blocks that full owners may lack. They are fetched only while there are too few copies. */
  readonly stoodFor: WantedBlocks;
  readonly #ports: ReferencesPorts;
  readonly #surplus = new Set<Cid>();
  readonly #unlisted = {
    wanted: new Unlisted(),
    stoodFor: new Unlisted(),
    surplus: new Unlisted(),
  };
  readonly #wakers: (() => void)[] = [];
  /** undefined until the tables were opened. */
  #duties: SlotDuties | undefined;
  #openOnDisk = new Set<Slot>();
  readonly #lostEarly = new Set<Slot>();
  /** Blocks that were judged beside uses that wait for their commit; undefined if none wait. */
  #judgedEarly: Set<Cid> | undefined;
  readonly #statements: Statement[] = [];
  #surveying: Slot | undefined;
  #commits = 0;
  #rotatedAt = 0;

  constructor(ports: ReferencesPorts) {
    this.#ports = ports;
    this.rows = new ReferenceRows(ports.referenceFile);
    this.wanted = new WantedBlocks(ports.listedMax ?? wantedBlocksMax);
    this.stoodFor = new WantedBlocks(ports.listedMax ?? wantedBlocksMax);
  }

  /** How many owned blocks this node lacks, including those that do not fit the list. */
  get missing(): number {
    return this.wanted.size + this.#unlisted.wanted.total;
  }

  /** How many held blocks belong to others, including those that do not fit the list. */
  get surplus(): number {
    return this.#surplus.size + this.#unlisted.surplus.total;
  }

  /** Changes whenever the tables may have changed. */
  get commits(): number {
    return this.#commits;
  }

  /** How many slots wait for a survey. */
  get staleSlots(): number {
    return this.#duties?.stale.size ?? slotCount;
  }

  /** The slots in which this node lacks blocks, or has yet to find that out. */
  incompleteSlots(): Slot[] {
    const slots = new Set([...this.#unlisted.wanted.slots(), ...this.#duties?.stale ?? []]);
    if (this.#surveying !== undefined) slots.add(this.#surveying);
    for (const { cid } of this.wanted.all()) slots.add(slotOfCid(cid));
    return [...slots];
  }

  /** Sets a function that is called whenever a block becomes wanted. */
  onWanted(wake: () => void): void {
    this.#wakers.push(wake);
  }

  /** The most copies that any file with this block wants; 0 when none is known. */
  replicasOf(cid: Cid): number {
    return this.rows.isOpen ? this.rows.useOf(cid)?.replicas ?? 0 : 0;
  }

  /** Caches the rows that replicasOf() reads, so that it does not block on the disk. */
  preloadReplicas(cids: readonly Cid[]): Promise<unknown> | undefined {
    return this.rows.isOpen ? this.rows.preload(cids, (cid) => this.rows.useOf(cid)) : undefined;
  }

  /** Caches the rows that factsOf() reads. */
  async preloadFacts(cids: readonly Cid[]): Promise<void> {
    const { store } = this.#ports;
    await this.preloadReplicas(cids);
    await store.preload?.(cids, (cid) => store.has(cid));
  }

  /** Whether a pass over so many blocks should go by slot, which needs the migrated tables. */
  shouldSort(blocks: number): boolean {
    return this.rows.isMigrated && blocks >= (this.#ports.sortedBlocksMin ?? sortedBlocksMin);
  }

  /** The present facts of a block. `owned` depends on the copies that its files want. */
  factsOf(cid: Cid): BlockFacts {
    return this.#factsAt(cid, this.replicasOf(cid));
  }

  /** Whether this node lacks a block that it owns at this number of copies. */
  mustFetch(cid: Cid, replicas: number): boolean {
    return judgeBlock(this.#factsAt(cid, replicas)) === "fetch";
  }

  /** Begins with tables that were just opened. Their last checkpoint counts if it `isTrusted`. */
  load({ isTrusted }: { readonly isTrusted: boolean }): void {
    const { rows } = this;
    const saved = isTrusted ? rows.saved("duties") : undefined;
    const duties = new SlotDuties(this.#ports.ring, { saved, forms: rows.forms() });
    for (const slot of [...rows.openSlots(), ...this.#lostEarly]) duties.stale.add(slot);
    this.#duties = duties;
    this.#openOnDisk = new Set();
    this.#statements.length = 0;
    for (const list of [this.wanted, this.stoodFor]) list.retain(() => false);
    for (const one of [this.#surplus, this.#lostEarly, ...Object.values(this.#unlisted)]) {
      one.clear();
    }
    duties.reconsider();
  }

  /** Judges a block that a file has, before that use is written. */
  note(use: Use, file: string | null): void {
    const { cid, replicas } = use;
    this.#judgedEarly ??= new Set();
    this.#duties?.noteForm({ need: needOf(cid), replicas });
    const facts = this.#factsAt(cid, replicas);
    // Another file may want more copies. That alone can make a held block this node's own.
    const isSurplus = judgeBlock(facts) === "surplus";
    const most = isSurplus ? Math.max(replicas, this.replicasOf(cid)) : replicas;
    this.#enter(most === replicas ? facts : this.#factsAt(cid, most), use, () => ({ file }));
  }

  /** Opens the slot of a block whose use is written before note(), in case of a crash between. */
  noteLater({ cid, replicas }: Use): void {
    this.#duties?.noteForm({ need: needOf(cid), replicas });
    this.#open(cid);
  }

  /** Runs one step of merging staged uses. Their slots must be stale. @returns the share done */
  async mergeStaged(): Promise<number> {
    const { rows } = this;
    const share = await rows.mergeStaged();
    this.#commits++;
    if (rows.isStaging) return share;
    for (const form of await rows.whenCached(() => rows.forms())) this.#duties?.noteForm(form);
    return share;
  }

  /** All noted uses are in the table now, so verdicts that came before them are made again. */
  entered(): void {
    if (this.#judgedEarly?.size) this.rejudge([...this.#judgedEarly]);
    this.#judgedEarly = undefined;
  }

  /** Judges blocks again that have lost a use. Other loops than the sweep call recheck(). */
  rejudge(cids: readonly Cid[]): void {
    const uses = this.rows.together(() => cids.map((cid) => this.rows.useOf(cid)));
    cids.forEach((cid, at) => this.#judge(cid, uses[at]));
  }

  /** Judges blocks that the store has just listed. Most of them need no second look there. */
  async rejudgeHeld(cids: readonly Cid[]): Promise<void> {
    const wantedCopies = await this.rows.wantedCopies(cids.filter((cid) => !isShardId(cid)));
    const open = cids.filter((cid) => {
      const replicas = wantedCopies.get(cid);
      return replicas === undefined || !this.#owns(cid, replicas) || this.wanted.has(cid);
    });
    if (open.length === 0) return;
    await this.preloadReplicas(open);
    this.rejudge(open);
  }

  /** Whether a leaf may be missing here although `wanted` does not list it. Needs no lookup. */
  mayBeUnlisted({ cid, replicas }: Pick<Use, "cid" | "replicas">): boolean {
    const slot = slotOfCid(cid);
    const isOpen = this.#unlisted.wanted.at(slot) > 0 || this.#duties?.stale.has(slot) === true;
    return isOpen && slot !== this.#surveying && !this.wanted.has(cid) && this.#owns(cid, replicas);
  }

  /** Lists a missing leaf of a whole root before its slot's turn, even if `wanted` is full. */
  listEarly(block: WantedBlock): void {
    const { cid, replicas } = block;
    if (this.wanted.size >= overfillMax * this.wanted.max || !this.mayBeUnlisted(block)) return;
    if (!this.mustFetch(cid, replicas)) return;
    this.wanted.add(block);
    const slot = slotOfCid(cid);
    const counts = this.#unlisted.wanted;
    counts.take(slot, Math.min(1, counts.at(slot)));
    // The count does not say which blocks it stands for, so only a survey may close the slot.
    if (counts.at(slot) === 0) this.#duties?.stale.add(slot);
  }

  /** Notes that a wanted block has arrived, by repair or by a push. */
  stored(cid: Cid): void {
    this.wanted.delete(cid);
    this.stoodFor.delete(cid);
  }

  /** The list that asks for this block; undefined when it is not to be fetched. */
  soughtIn(cid: Cid): WantedBlocks | undefined {
    if (this.wanted.has(cid)) return this.wanted;
    return this.stoodFor.has(cid) ? this.stoodFor : undefined;
  }

  /** Judges a block now, and again if the table does not have all noted uses yet. */
  recheck(cid: Cid): void {
    if ((this.#judgedEarly?.size ?? 0) < judgedEarlyMax) this.#judgedEarly?.add(cid);
    else this.#duties?.stale.add(slotOfCid(cid));
    try {
      this.rejudge([cid]);
    } catch (error) {
      if (!hasCode(error, "unavailable")) throw error;
      this.#lostEarly.add(slotOfCid(cid));
    }
  }

  /** At most `limit` surplus blocks without those in `skip`, in the order they were found. */
  surplusBlocks(limit: number, skip: Pick<ReadonlySet<Cid>, "has">): Cid[] {
    const some: Cid[] = [];
    for (const cid of this.#surplus) {
      if (skip.has(cid)) continue;
      if (some.push(cid) === limit) break;
    }
    return some;
  }

  /** Owners or stand-ins have changed: the slots that moved become stale. */
  ringChanged(): void {
    this.wanted.retain(({ cid, kind, replicas }) => kind === "inner" || this.#owns(cid, replicas));
    this.stoodFor.retain(({ cid, replicas }) => standsIn(this.#ports.ring, cid, replicas));
    this.#duties?.reconsider();
  }

  /** Makes the slots stale that a restart after a crash would survey. */
  doubtOpenSlots(): void {
    for (const slot of this.#openOnDisk) this.#duties?.stale.add(slot);
  }

  /** Makes every slot stale. */
  doubtAll(): void {
    for (let slot = 0; slot < slotCount; slot++) this.#duties?.stale.add(slot as Slot);
  }

  /** Surveys stale slots, until it has read some hundred blocks. */
  async surveyStale(signal: AbortSignal): Promise<void> {
    const stale = this.#duties?.stale ?? new Set<Slot>();
    const unlisted = Object.values(this.#unlisted);
    let [work, empty] = [0, { from: 0, to: 0 }];
    for (const slot of stale) {
      // Skip to the next slot that has blocks with one query, since a small pool uses few slots.
      if (slot < empty.from || slot > empty.to) {
        empty = { from: slot, to: await this.loadUsedSlotFrom(slot) ?? slotCount };
        work++;
      }
      stale.delete(slot);
      if (slot === empty.to) work += await this.survey(slot, signal);
      else for (const counts of unlisted) counts.take(slot, counts.at(slot));
      if (work >= surveyedAtOnce) return;
    }
  }

  /** Finds the next ring slot that has blocks, and preloads the database rows of those blocks. */
  async loadUsedSlotFrom(from: number): Promise<Slot | undefined> {
    const { rows } = this;
    const slot = await rows.whenCached(() => rows.usedSlotFrom(from));
    if (slot !== undefined) await this.#preloadPage(slot, undefined);
    return slot;
  }

  async #preloadPage(slot: Slot, after: Cid | undefined): Promise<void> {
    const { rows } = this;
    const { store } = this.#ports;
    const uses = await rows.whenCached(() => rows.usesIn(slot, after, surveyedAtOnce));
    await store.preload?.(uses, ({ cid }) => store.has(cid));
  }

  /** Surveys a slot whose blocks did not fit a list, if there is room. @returns whether it did */
  async refill(signal: AbortSignal): Promise<boolean> {
    const { wanted, stoodFor, surplus } = this.#unlisted;
    const now = this.#ports.clock.now();
    if (wanted.total > 0 && Math.abs(now - this.#rotatedAt) >= rotateMs) {
      // Blocks that nobody has must not keep those out of the list that can be fetched.
      this.#rotatedAt = now;
      for (const cid of this.wanted.lost().slice(this.wanted.max / 4)) {
        this.wanted.delete(cid);
        wanted.add(slotOfCid(cid));
      }
    }
    const slot = wanted.next(this.wanted) ?? stoodFor.next(this.stoodFor) ??
      surplus.next({ size: this.#surplus.size, max: this.#surplusMax });
    if (slot === undefined) return false;
    await this.#preloadPage(slot, undefined);
    await this.survey(slot, signal);
    return true;
  }

  /** Judges all referenced blocks of a slot. @returns how many it has */
  async survey(slot: Slot, signal: AbortSignal): Promise<number> {
    const before = Object.values(this.#unlisted).map((counts) =>
      [counts, counts.at(slot)] as const
    );
    let [blocks, page] = [0, this.rows.usesIn(slot, undefined, surveyedAtOnce)];
    this.#surveying = slot;
    try {
      for (;;) {
        for (const use of page) this.#judge(use.cid, use);
        blocks += page.length;
        if (page.length < surveyedAtOnce) break;
        await this.#ports.clock.sleep(0, signal);
        await this.#preloadPage(slot, page.at(-1)?.cid);
        signal.throwIfAborted();
        page = this.rows.usesIn(slot, page.at(-1)?.cid, surveyedAtOnce);
      }
    } catch (error) {
      this.#duties?.stale.add(slot);
      throw error;
    } finally {
      this.#surveying = undefined;
    }
    // The old counts go last, so that the node never says for a moment that it lacks nothing.
    for (const [counts, count] of before) counts.take(slot, count);
    return blocks;
  }

  /** What the verdicts so far need written. The caller commits it. */
  takeStatements(): Statement[] {
    return this.#statements.splice(0);
  }

  /** Writes statements in order; a few thousand are one transaction. */
  async commit(
    statements: readonly Statement[],
    how?: { readonly synced: boolean },
  ): Promise<void> {
    for (let at = 0; at < statements.length; at += statementsAtOnce) {
      await this.rows.write(statements.slice(at, at + statementsAtOnce), how);
      this.#commits++;
    }
  }

  /** This part of a checkpoint. Slots that are in order again are closed by it. */
  checkpoint(): Statement[] {
    const open = new Set<Slot>(this.#lostEarly);
    for (const list of [this.wanted, this.stoodFor]) {
      for (const { cid } of list.all()) open.add(slotOfCid(cid));
    }
    for (const cid of this.#surplus) open.add(slotOfCid(cid));
    for (const counts of Object.values(this.#unlisted)) counts.slots().forEach((s) => open.add(s));
    this.#openOnDisk = open;
    return [...this.takeStatements(), save("duties", this.#duties?.toBytes(open)), closeSlots];
  }

  get #surplusMax(): number {
    return this.#ports.listedMax ?? surplusBlocksMax;
  }

  #factsAt(cid: Cid, replicas: number): BlockFacts {
    const { held, uncounted } = holdingOf(this.#ports, cid);
    const owned = replicas > 0 && this.#owns(cid, replicas);
    return { kind: kindOf(cid), held, uncounted, replicas, owned };
  }

  /** `use` is the one that wants the most copies, so the block leaves all other lists. */
  #judge(cid: Cid, use: Use | undefined): void {
    const facts = this.#factsAt(cid, use?.replicas ?? 0);
    const listed = use &&
      this.#enter(facts, use, () => ({ file: this.fileOf(use), root: use.root }));
    for (const list of [this.wanted, this.stoodFor, this.#surplus]) {
      if (list !== listed) list.delete(cid);
    }
    if (listed instanceof WantedBlocks) listed.lower(cid, facts.replicas);
    if (judgeBlock(facts) !== "unreferenced") return;
    this.#statements.push(addUnused({ cid, since: this.#ports.clock.now() }));
  }

  /** @returns the list to which the block belongs */
  #enter(facts: BlockFacts, use: Use, originOf: () => Pick<WantedBlock, "file" | "root">) {
    const { cid, bytes, replicas } = use;
    const seek = (list: WantedBlocks, unlisted: Unlisted) => {
      const isNew = !list.has(cid);
      this.#open(cid);
      if (isNew && list.size >= list.max) unlisted.add(slotOfCid(cid));
      else list.add({ cid, kind: facts.kind, replicas, bytes, ...originOf() });
      if (isNew) { for (const wake of this.#wakers) wake(); }
      return list;
    };
    switch (judgeBlock(facts)) {
      case "fetch":
        return seek(this.wanted, this.#unlisted.wanted);
      case "surplus":
        this.#open(cid);
        if (this.#surplus.size < this.#surplusMax) this.#surplus.add(cid);
        else if (!this.#surplus.has(cid)) this.#unlisted.surplus.add(slotOfCid(cid));
        return this.#surplus;
      case "keep":
        this.#surplus.delete(cid);
        this.wanted.delete(cid);
        return undefined;
      case "none":
        if (!standsIn(this.#ports.ring, cid, replicas)) return undefined;
        return seek(this.stoodFor, this.#unlisted.stoodFor);
      case "unreferenced":
        return undefined;
    }
  }

  #open(cid: Cid): void {
    const slot = slotOfCid(cid);
    if (this.#openOnDisk.has(slot)) return;
    this.#openOnDisk.add(slot);
    this.#statements.push(openSlot(slot));
  }

  /** The name of the file that has this use; null for other records. */
  fileOf({ root }: Use): string | null {
    const mark = this.rows.root(root);
    const [entry] = mark === undefined ? [] : this.#ports.catalog.marked([mark]);
    return entry === undefined ? null : reportedNameOf(entry.key);
  }

  #owns(cid: Cid, replicas: number): boolean {
    const { ring } = this.#ports;
    const place = { slot: slotOfCid(cid), replicas: holdersWanted(cid, replicas) };
    return ring.placement().isOwner(ring.self, place);
  }
}

function kindOf(cid: Cid): BlockKind {
  return codecOf(cid) === "raw" ? "leaf" : "inner";
}
