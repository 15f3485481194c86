// Counts how many copies blocks have, for the pages and for health checks. This node counts the
// slots on whose way it is the first that answers. The table of references has all their
// blocks, also those of which every owner is away. An owner that says that it lacks nothing has a
// copy of each, as has one that lacks blocks only in other slots. It asks the other owners, and all
// members about the rest. So a calm pool needs no questions.
// A member whose shard has a foreign point says that it lacks it.
//
// Invariant: a count is published only if every member that was asked has answered, and the roster
// and the dead members stayed the same. Until then, the old count with its old basis stays.

import { counted } from "../../../../shared/base/words.ts";
import type { Cid, NodeId, Slot } from "../../../../shared/base/ids.ts";
import { haveCidsMax, replicasDefault, slotCount } from "../../../../shared/base/limits.ts";
import { needOf } from "../../../../shared/blocks/shard_id.ts";
import type { Liveness } from "../../../../shared/cluster/membership/status.ts";
import {
  copyBasis,
  type CopyCount,
  CopyTally,
  fullMark,
} from "../../../../shared/upkeep/replication/copy_count.ts";
import { type Form, widthOf } from "../../../../shared/upkeep/replication/shard_rule.ts";
import { placeTicks } from "../../../../shared/cluster/ring/ring_ticks.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import { inRingOrder } from "../../../../shared/cluster/ring/token.ts";
import { heldBy, type HoldersPorts, type HoldersQuery } from "../../blocks/holders.ts";
import type { SlotTally, Use } from "./references/reference_rows.ts";
import type { References } from "./references/references.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";
import { ZoneTally } from "./zone_tally.ts";
import type { RepairTalk } from "./repair_talk.ts";
import type { RepairReply } from "../../../../shared/upkeep/replication/repair_message.ts";

export interface CopyCounterOptions extends HoldersPorts {
  readonly references: References;
  /** Whether all files were walked under the present roster. */
  readonly known: () => boolean;
  readonly roster: () => Roster | undefined;
  readonly stateOf: (id: NodeId) => Liveness | undefined;
  /** Whether a member says that it holds all blocks that it owns under the present roster. */
  readonly lacksNothing: (id: NodeId) => boolean;
  readonly talk: Pick<RepairTalk, "ask">;
}

interface Counted extends Form {
  readonly cid: Cid;
  readonly use: Use;
  readonly slot: Slot;
  readonly owners: readonly NodeId[];
  readonly holders: NodeId[];
}

const everyMs = 1_000;
const peersAtOnce = 2;
/** So many blocks are read in a few milliseconds. */
const listedAtOnce = 128;
/** Blocks without a copy whose files are named. */
const bareMax = 64;
/** Counting takes one part of so many of the time: during a repair, people look. */
const partOf = { calm: 20, short: 4 } as const;
/**
 * Work that may be done before its rest. A push changes the blocks first and the files then, and
 * the second count must not wait for the rest after the first.
 */
const aheadMs = 1_000;
/** While blocks come or go, every count is old at once. So the next one may wait this long. */
const movingMs = 10_000;
/** A member that has just started usually knows its gaps by then, saving a lookup per block. */
const gapsWaitMs = 10_000;
/**
 * While copies are missing, other members may get some without a change of the facts. So counts go
 * on. Their rest grows to a share of the time without a change, up to a multiple of their own time.
 */
const unchangedRest = { share: 1 / 4, timesMax: 200, msMax: 600_000 } as const;

/** The loop that counts. */
export class CopyCounter {
  readonly #options: CopyCounterOptions;
  #count: CopyCount | undefined;
  #unused = 0;
  /** Some blocks without a copy: those of the last count, and of the one under way. */
  #bare: readonly Use[] = [];
  #finding: Use[] = [];
  /** The most owners that a block needs: in the last count, and in the one under way. */
  readonly #widest = { counted: 0, counting: 0 };
  #seen = "";
  /** The facts at the last step. */
  #last = "";
  #countedAt = 0;
  /** Work at the last count for which the loop had not rested. */
  #owedMs = 0;
  /** When the facts or the result last changed, and the rest for as long as the facts stay. */
  #changedAt = 0;
  #restMs = 0;
  /** The members that were repairing when the last count began, and that count's duration. */
  #previous = { repairing: "", tookMs: 0 };
  /** Since when some online member has not reported its gaps. */
  #gapsUnknownSince: number | undefined;

  constructor(options: CopyCounterOptions) {
    this.#options = options;
  }

  /** The last count; undefined before the first. */
  get count(): CopyCount | undefined {
    return this.#count;
  }

  /** The blocks that this node held at the last count, but that no file needed. */
  get unused(): number {
    return this.#unused;
  }

  /** The `widest` of this node's report. A count expects no more copies than there are members. */
  widest(): number | undefined {
    const usual = Math.min(replicasDefault, this.#options.roster()?.members.length ?? 0);
    return this.#widest.counted > usual ? this.#widest.counted : undefined;
  }

  /** Some files that the last count has found unreadable. */
  unreadableFiles(): string[] {
    const { references } = this.#options;
    return references.rows.isOpen ? this.#bare.flatMap((use) => references.fileOf(use) ?? []) : [];
  }

  /** Tells a counting member in which slots this node may lack blocks. */
  gaps({ lineage, epoch }: Pick<Roster, "lineage" | "epoch">): RepairReply {
    const { references, known, roster } = this.#options;
    const isCurrent = known() && roster()?.lineage === lineage && roster()?.epoch === epoch;
    // A larger backlog affects most slots anyway.
    const isUseful = isCurrent && references.missing < slotCount;
    return { kind: "gaps", slots: isUseful ? references.incompleteSlots() : null };
  }

  worker(): WorkerOptions {
    const step = (signal: AbortSignal) => this.#step(signal);
    return { name: "copies", needs: [], everyMs, step };
  }

  async #step(signal: AbortSignal): Promise<StepReport> {
    const { clock, known, roster, stateOf } = this.#options;
    const members = roster()?.members ?? [];
    if (this.#count?.full !== undefined && !this.#isEveryoneOnline()) {
      const { full: _, ...count } = this.#count;
      [this.#count, this.#seen] = [count, ""];
    }
    if (members.length === 0 || !known()) return waiting("all files are scanned");
    // A silent member soon answers, or is declared dead. Until then nobody knows what it holds.
    if (members.some(({ id }) => stateOf(id) === "suspect")) {
      return waiting("another node responds");
    }
    if (!this.#isDue()) return { more: false, progress: this.#progress() };
    const [basis, seen, startedAt] = [this.#basis(), this.#facts(), clock.now()];
    const [repairing, full] = [this.#repairing(), this.#fullField()];
    this.#finding = [];
    this.#widest.counting = 0;
    const tally = await (this.#isCalm() ? this.#countCalm(basis) : this.#countAll(basis, signal));
    const count = tally && { ...tally, ...full };
    const { rows } = this.#options.references;
    this.#unused = await rows.whenCached(() => rows.unusedCount());
    this.#owedMs = this.#owed() + clock.now() - startedAt;
    this.#countedAt = clock.now();
    this.#previous = { repairing, tookMs: this.#countedAt - startedAt };
    if (count === undefined || this.#basis() !== basis) return waiting("every node responds");
    const isSame = seen === this.#seen && JSON.stringify(count) === JSON.stringify(this.#count);
    if (!isSame) this.#changedAt = this.#countedAt;
    this.#restMs = Math.min(
      unchangedRest.share * (this.#countedAt - this.#changedAt),
      unchangedRest.timesMax * (this.#countedAt - startedAt),
      unchangedRest.msMax,
    );
    this.#seen = seen;
    this.#count = count;
    this.#widest.counted = this.#widest.counting;
    this.#bare = count.blocks[0] > 0 ? this.#finding : [];
    return { more: false, progress: this.#progress() };
  }

  #isDue(): boolean {
    if (this.#count?.basis !== this.#basis()) return true;
    const facts = this.#facts();
    const { short, confined, zoneBacklog } = this.#count;
    if (short > 0 || confined || zoneBacklog) return this.#isDueWhileShort(facts);
    const isMoving = facts !== this.#last;
    this.#last = facts;
    if (isMoving && this.#options.clock.now() - this.#countedAt < movingMs) return false;
    return this.#owed() <= aheadMs && this.#seen !== facts;
  }

  #isDueWhileShort(facts: string): boolean {
    const [repairing, previous] = [this.#repairing(), this.#previous];
    // Recount as soon as repair ends, even if a member is offline, so that health is current.
    if (this.#isCalm() || repairing === "" && previous.repairing !== "") this.#owedMs = 0;
    const restedMs = Math.abs(this.#options.clock.now() - this.#countedAt);
    // Counting competes with a running repair, whose backlog already shows the progress.
    const isSameRepair = repairing !== "" && repairing === previous.repairing;
    if (isSameRepair && restedMs < Math.min(movingMs, partOf.calm * previous.tookMs)) return false;
    return this.#owed() <= aheadMs && (restedMs >= this.#restMs || this.#seen !== facts);
  }

  /** The IDs of the online members that may still lack blocks, as one string. */
  #repairing(): string {
    const { roster, lacksNothing } = this.#options;
    return (roster()?.members ?? []).map(({ id }) => id)
      .filter((id) => this.#answers(id) && !lacksNothing(id)).join();
  }

  #owed(): number {
    const restedMs = this.#options.clock.now() - this.#countedAt;
    const parts = this.#count !== undefined && this.#count.short > 0 ? partOf.short : partOf.calm;
    return Math.max(0, this.#owedMs - restedMs / parts);
  }

  #basis(): string {
    const { roster, stateOf } = this.#options;
    const { lineage = "", epoch = 0, members = [] } = roster() ?? {};
    const gone = members.map(({ id }) => id)
      .filter((id) => ["dead", "left"].includes(stateOf(id) ?? "alive"));
    return copyBasis({ lineage, epoch, gone });
  }

  /** What changes whenever this node's own blocks change, or another member loses or gets some. */
  #facts(): string {
    const { store, references: { missing, commits } } = this.#options;
    return [store.use().blocks, missing, commits, ...this.#whole(), "full", ...this.#full()].join(
      " ",
    );
  }

  /** The members that take no more blocks, including this node. */
  #full(): Set<NodeId> {
    const { ring, store } = this.#options;
    return new Set([...ring.fullMembers?.() ?? [], ...store.use().full ? [ring.self] : []]);
  }

  /** The field `full` of a count that begins now. */
  #fullField(): Pick<CopyCount, "full"> {
    const full = this.#full();
    if (full.size === 0 || !this.#isEveryoneOnline()) return {};
    full.delete(this.#options.ring.self);
    return { full: fullMark(full) };
  }

  #isEveryoneOnline(): boolean {
    const { roster, stateOf } = this.#options;
    return (roster()?.members ?? []).every(({ id }) => stateOf(id) === "alive");
  }

  /** Members that answer and lack nothing. */
  #whole(): NodeId[] {
    const { roster, lacksNothing } = this.#options;
    return (roster()?.members ?? []).map(({ id }) => id)
      .filter((id) => this.#answers(id) && lacksNothing(id));
  }

  /** A member that answers only others still has its copies, and counts its own slots. */
  #answers(id: NodeId): boolean {
    const { ring, stateOf } = this.#options;
    return ring.isUsable(id) || stateOf(id) === "alive";
  }

  #progress(): string {
    const [none = 0, one = 0, two = 0, more = 0] = this.#count?.blocks ?? [];
    const short = this.#count?.short ?? 0;
    return `${counted(none + one + two + more, "block")} in this node's part of the ring, ` +
      `${short} with too few copies`;
  }

  #isCalm(): boolean {
    const { roster, references } = this.#options;
    return this.#whole().length === roster()?.members.length && references.missing === 0;
  }

  /** Each block has a copy at each of its owners. */
  async #countCalm(basis: string): Promise<CopyCount> {
    this.#gapsUnknownSince = undefined;
    const { ring } = this.#options;
    const placed = ring.placement();
    const members = placed.members.length;
    const tally = new CopyTally();
    for await (const sum of this.#sums((slot) => placed.ownersOf(slot, 1)[0] === ring.self)) {
      const holders = Math.min(widthOf(sum), members);
      tally.addHeld(sum, { tick: 0, holders, members, blocks: sum.blocks });
    }
    return tally.result(basis);
  }

  /** How many blocks of each form some slots have. */
  async *#sums(isCounted: (slot: Slot) => boolean): AsyncGenerator<SlotTally> {
    const { references: { rows }, clock } = this.#options;
    let pages = 0;
    for await (const page of rows.tallyPages()) {
      if (pages++ > 0) await clock.sleep(0);
      for (const sum of page.filter(({ slot }) => isCounted(slot))) {
        this.#widest.counting = Math.max(this.#widest.counting, widthOf(sum));
        yield sum;
      }
    }
  }

  async #countAll(basis: string, signal: AbortSignal): Promise<CopyCount | undefined> {
    const { ring, clock, roster } = this.#options;
    const members = roster()?.members ?? [];
    const placed = ring.placement();
    const ticks = placeTicks(
      inRingOrder(members).map(({ id }) => id),
      (slot) => placed.ownersOf(slot as Slot, 1)[0],
    );
    const isWhole = await this.#findGaps(signal);
    if (isWhole === undefined) return undefined;
    const counted = (use: Use, slot: Slot): Counted => {
      const form = { cid: use.cid, use, need: needOf(use.cid), replicas: use.replicas };
      const owners = placed.ownersOf(slot, widthOf(form));
      return { ...form, slot, owners, holders: owners.filter((id) => isWhole(id, slot)) };
    };
    const tally = new CopyTally();
    const answering = members.filter(({ id }) => this.#answers(id)).length;
    const sure: (SlotTally & { readonly holders: number })[] = [];
    const listed = new Set<Slot>();
    for await (const sum of this.#sums((slot) => this.#counts(slot))) {
      const owners = placed.ownersOf(sum.slot, widthOf(sum));
      const holders = owners.filter((id) => isWhole(id, sum.slot)).length;
      // This node asks nobody if all owners, or all members that answer, have these blocks.
      if (holders === owners.length || holders === answering) sure.push({ ...sum, holders });
      else listed.add(sum.slot);
    }
    for (const { slot, holders, blocks, ...form } of sure) {
      const tick = ticks.tickOf[slot] ?? 0;
      if (!listed.has(slot)) {
        tally.addHeld(form, { tick, holders, blocks, members: members.length });
      }
    }
    const zones = new ZoneTally(members, this.#full());
    for await (const page of this.#pages(listed, counted)) {
      signal.throwIfAborted();
      // A member that has just started says a moment later that it lacks nothing.
      if (this.#isCalm()) return await this.#countCalm(basis);
      const unsure = ({ owners, slot }: Counted) => owners.filter((id) => !isWhole(id, slot));
      if (!await this.#ask(page, unsure, { signal })) return undefined;
      const few = page.filter(({ holders, owners }) => holders.length < owners.length);
      const others = ({ owners }: Counted) =>
        members.map(({ id }) => id).filter((id) => !owners.includes(id));
      if (!await this.#ask(few, others, { signal })) return undefined;
      for (const block of few) zones.add(block);
      tally.noteForeign(await this.#foreignIn(page, signal));
      for (const block of page) {
        const tick = ticks.tickOf[block.slot] ?? 0;
        tally.addHeld(block, { tick, holders: block.holders.length, members: members.length });
        const isBare = block.holders.length < block.need && this.#finding.length < bareMax;
        if (isBare) this.#finding.push(block.use);
      }
      await clock.sleep(0, signal);
    }
    if (!ring.isUsable(ring.self)) return undefined;
    const { confined, backlogBytes: zoneBacklog } = zones;
    const count = { ...tally.result(basis), ...confined && { confined } };
    // `zoneBacklog` is the number of bytes that still need a copy in a second zone. Report it only
    // if all members responded, since an offline member may already have such copies.
    const hasBacklog = count.short + zoneBacklog > 0 && answering === members.length;
    return hasBacklog ? { ...count, zoneBacklog } : count;
  }

  /**
   * Returns a test of whether a member reports that it has all its blocks of a slot, or undefined
   * if a missing report is still worth waiting for.
   */
  async #findGaps(signal: AbortSignal): Promise<((id: NodeId, slot: Slot) => boolean) | undefined> {
    const { ring, store, talk, clock } = this.#options;
    const roster = this.#options.roster();
    const gaps = new Map(this.#whole().map((id) => [id, new Set<number>()]));
    // With few blocks, a direct lookup is as fast as asking members for their gaps, and fresher.
    if (roster !== undefined && store.use().blocks > haveCidsMax) {
      const request = { kind: "gaps", lineage: roster.lineage, epoch: roster.epoch } as const;
      await Promise.all(roster.members.map(async ({ id }) => {
        if (gaps.has(id) || !ring.isUsable(id)) return;
        const reply = id === ring.self ? this.gaps(request) : await talk.ask(id, request, signal);
        if (reply?.kind === "gaps" && reply.slots !== null) gaps.set(id, new Set(reply.slots));
      }));
      const isKnown = roster.members.every(({ id }) => gaps.has(id) || !this.#answers(id));
      this.#gapsUnknownSince = isKnown ? undefined : this.#gapsUnknownSince ?? clock.now();
      const waitedMs = Math.abs(clock.now() - (this.#gapsUnknownSince ?? -Infinity));
      if (waitedMs < gapsWaitMs) return undefined;
    }
    return (id, slot) => gaps.get(id)?.has(slot) === false;
  }

  /** The blocks of these slots. An empty page only gives other work its turn. */
  async *#pages(
    slots: ReadonlySet<Slot>,
    counted: (use: Use, slot: Slot) => Counted,
  ): AsyncGenerator<Counted[]> {
    const { rows } = this.#options.references;
    let [page, work] = [[] as Counted[], 0];
    for (const slot of slots) {
      let uses: readonly Use[] = [];
      do {
        uses = await rows.whenCached(() => rows.usesIn(slot, uses.at(-1)?.cid, listedAtOnce));
        page.push(...uses.map((use) => counted(use, slot)));
        work += uses.length + 1;
        if (work < listedAtOnce) continue;
        work = 0;
        const isFull = page.length + 2 * listedAtOnce > haveCidsMax;
        yield isFull ? page : [];
        if (isFull) page = [];
      } while (uses.length === listedAtOnce);
    }
    yield page;
  }

  /** Whether this node is the first one on the slot's way around the ring that answers. */
  #counts(slot: Slot): boolean {
    const { ring } = this.#options;
    const [first] = ring.placement().ownersOf(slot, 1);
    if (first !== undefined && this.#answers(first)) return first === ring.self;
    for (const id of ring.placement().walk(slot)) if (this.#answers(id)) return id === ring.self;
    return false;
  }

  /**
   * How many of these leaves have k shards only with those at foreign points, as after a renewal.
   * They count no copy, since two such shards may be the same. Repair finds out if they are.
   */
  async #foreignIn(page: readonly Counted[], signal: AbortSignal): Promise<number> {
    const { ring, references: { wanted } } = this.#options;
    const bare = page.filter(({ cid, need, holders }) => {
      return need > 1 && holders.length < need && !wanted.isLost(cid);
    }).map((leaf): Counted => ({ ...leaf, holders: [] }));
    const members = ring.placement().members.map(({ id }) => id);
    await this.#ask(bare, () => members, { anyPoint: true, signal });
    return bare.filter(({ need, holders }) => holders.length >= need).length;
  }

  /** Adds the copies of the peers of each block. @returns false if one did not answer */
  async #ask(
    blocks: readonly Counted[],
    peersOf: (block: Counted) => readonly NodeId[],
    query: Pick<HoldersQuery, "anyPoint" | "signal">,
  ): Promise<boolean> {
    const { ring } = this.#options;
    const asked = new Map<NodeId, Counted[]>();
    for (const block of blocks) {
      for (const id of peersOf(block)) {
        if (!this.#answers(id)) continue;
        if (!ring.isUsable(id)) return false;
        const some = asked.get(id) ?? [];
        some.push(block);
        asked.set(id, some);
      }
    }
    let isWhole = true;
    await forEachConcurrent(asked, peersAtOnce, async ([peer, some]) => {
      if (!isWhole) return;
      const cids = some.map(({ cid }) => cid);
      const held = await heldBy(this.#options, { ...query, peer, cids, lease: false });
      isWhole &&= held !== undefined;
      some.forEach((block, index) => held?.[index] && block.holders.push(peer));
    });
    return isWhole;
  }
}

function waiting(until: string): StepReport {
  return { more: false, progress: `waiting until ${until}` };
}
