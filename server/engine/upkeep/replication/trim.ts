// Drops surplus copies by the rule of shared/upkeep/replication/trim_rule.ts, and answers other
// nodes that want to drop theirs. For each batch it asks every owner twice, a few seconds apart. It
// checks everything again just before it removes a copy. A large backlog goes by slot: disk order
// would save each owner one seek per block for the read, but cost it two for the lookups.
//
// Invariant: a copy goes only while every owner's second answer is fresh and the epoch is
// unchanged. This node must also have promised nothing for the slot. An owner vouches only for a
// shard at its own point, so k+m different shards remain.

import { counted } from "../../../../shared/base/words.ts";
import type { Cid, NodeId } from "../../../../shared/base/ids.ts";
import {
  trimApartMs,
  trimFreshMs,
  trimLeaseMs,
  vouchBlocksMax,
} from "../../../../shared/base/limits.ts";
import type { VerifiableStore } from "../../../../shared/blocks/block_store.ts";
import { holdersWanted, needOf } from "../../../../shared/blocks/shard_id.ts";
import { BacklogPace } from "../../../../shared/upkeep/replication/backlog_pace.ts";
import { judgeBlock } from "../../../../shared/upkeep/replication/plan.ts";
import { leavesEnough } from "../../../../shared/upkeep/replication/shard_rule.ts";
import {
  type SlotHolds,
  TrimCase,
  vouch,
} from "../../../../shared/upkeep/replication/trim_rule.ts";
import { trimBatches } from "../../../../shared/upkeep/replication/upkeep_rates.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import { slotOfCid } from "../../../../shared/cluster/ring/slot.ts";
import type {
  RepairReply,
  RepairRequest,
} from "../../../../shared/upkeep/replication/repair_message.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { BufferPool } from "../../blocks/buffer_pool.ts";
import { isIntact } from "../../blocks/store/verified_store.ts";
import type { Activity } from "../../files/activity.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { RingView } from "../../blocks/place.ts";
import type { References } from "./references/references.ts";
import type { RepairTalk } from "./repair_talk.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import type { Conditions } from "../../../../shared/upkeep/worker_conditions.ts";

export interface TrimOptions {
  readonly store: VerifiableStore;
  readonly buffers?: BufferPool;
  readonly ring: RingView;
  readonly references: References;
  readonly talk: RepairTalk;
  readonly activity: Pick<Activity, "busy">;
  readonly holds: SlotHolds;
  readonly clock: Clock;
  /** A clock in milliseconds that never goes back, for promises. */
  readonly monotonic: () => number;
  readonly roster: () => Roster | undefined;
  readonly conditions: Conditions;
  /** Whether all files were walked under the present roster. */
  readonly known: () => boolean;
}

interface Candidate {
  readonly cid: Cid;
  readonly replicas: number;
  readonly trim: TrimCase<NodeId>;
  readonly owners: readonly NodeId[];
}

const needs = ["mayDelete", "keepsBlocks"] as const;
/** A promise to keep a block is timed by the monotonic clock, so the wall clock may be wrong. */
const neededToVouch = ["isWritable", "isDatabaseChecked", "keepsBlocks"] as const;
const everyMs = 5_000;
/** If an owner does not confirm a block, trim waits this long before it asks again. */
const againMs = 30_000;
const passedOverMax = 10_000;
const verifyAtOnce = 4;

/** Drops surplus copies, and answers other nodes that do the same. */
export class Trim {
  readonly #options: TrimOptions;
  readonly #passedOver = new Map<Cid, number>();
  /** When blocks were verified for a first question, oldest first. */
  readonly #verifiedAt = new Map<Cid, number>();
  readonly #pace = new BacklogPace();
  #batches = 1;
  #dropped = 0;
  #droppedBytes = 0;

  constructor(options: TrimOptions) {
    this.#options = options;
  }

  worker(): WorkerOptions {
    const step = (signal: AbortSignal) => this.#step(signal);
    return { name: "trim", needs, everyMs, step };
  }

  /** Tells which of these blocks this node owns and holds, after verifying them. */
  async vouch(asked: Extract<RepairRequest, { kind: "vouch" }>): Promise<RepairReply> {
    const { references, holds, monotonic, ring, conditions } = this.#options;
    const mine: boolean[] = asked.blocks.map(() => false);
    // A single block may be one whose copy another node doubts, so it is always read.
    const isBatch = asked.blocks.length > 1;
    if (isBatch && !conditions.hold(neededToVouch)) return { kind: "vouched", mine };
    await references.preloadFacts(asked.blocks.map(({ cid }) => cid));
    const blocks = asked.blocks.entries();
    await forEachConcurrent(blocks, verifyAtOnce, async ([index, { cid, replicas }]) => {
      const verified = await (isBatch ? this.#verifiedOnce(cid) : this.#verified(cid));
      // These checks come after the read, and the promise follows without any await between them.
      const sameEpoch = this.#isEpoch(asked) && conditions.hold(neededToVouch);
      const slot = slotOfCid(cid);
      const place = { slot, replicas: holdersWanted(cid, replicas) };
      const ownedAsAsked = sameEpoch && ring.placement().isOwner(ring.self, place);
      if (!vouch({ ...references.factsOf(cid), verified, sameEpoch: ownedAsAsked })) return;
      holds.hold(slot, monotonic());
      mine[index] = true;
    });
    return { kind: "vouched", mine };
  }

  /** Reads a block only once for the two questions about it. */
  async #verifiedOnce(cid: Cid): Promise<boolean> {
    const { monotonic } = this.#options;
    for (const [old, at] of this.#verifiedAt) {
      if (monotonic() - at < trimFreshMs) break;
      this.#verifiedAt.delete(old);
    }
    if (this.#verifiedAt.delete(cid)) return true;
    const isGood = await this.#verified(cid);
    if (isGood) this.#verifiedAt.set(cid, monotonic());
    return isGood;
  }

  async #verified(cid: Cid): Promise<boolean> {
    try {
      return await isIntact(this.#options, cid);
    } catch (error) {
      if (error instanceof SkyringError) return false; // in quarantine, or the store failed
      throw error;
    }
  }

  #isEpoch({ lineage, epoch }: { readonly lineage: string; readonly epoch: number }): boolean {
    const roster = this.#options.roster();
    return roster !== undefined && roster.lineage === lineage && roster.epoch === epoch;
  }

  #epochName(): string {
    const roster = this.#options.roster();
    return roster === undefined ? "" : `${roster.lineage}/${roster.epoch}`;
  }

  async #step(signal: AbortSignal): Promise<StepReport> {
    const { references, known, monotonic, activity } = this.#options;
    if (!known()) return { more: false, progress: "waiting until all files are scanned" };
    const batch = await this.#candidates();
    const before = this.#dropped;
    if (batch.length > 0) {
      const began = monotonic();
      await this.#askAll(batch, signal);
      const askedMs = monotonic() - began;
      await this.#options.clock.sleep(trimApartMs + 100, signal);
      await this.#askAll(batch, signal);
      // Removals that begin together share a commit.
      if (!signal.aborted) await Promise.all(batch.map((one) => this.#drop(one)));
      const last = { batches: this.#batches, askedMs, isBusy: activity.busy };
      this.#batches = references.surplus > 0 ? trimBatches(last) : 1;
    }
    const progress = `${references.surplus} surplus, ${counted(this.#dropped, "block")} (` +
      `${formatSize(this.#droppedBytes)}) dropped` +
      this.#pace.describe({ now: monotonic(), done: this.#dropped, left: references.surplus });
    return { more: this.#dropped > before, progress };
  }

  /** The next surplus blocks whose owners are all usable. */
  async #candidates(): Promise<Candidate[]> {
    const { references, ring, clock } = this.#options;
    const now = clock.now();
    for (const [cid, at] of this.#passedOver) {
      if (now - at >= againMs || this.#passedOver.size > passedOverMax) {
        this.#passedOver.delete(cid);
      }
    }
    const cids = references.surplusBlocks(this.#batches * vouchBlocksMax, this.#passedOver);
    await references.preloadFacts(cids);
    if (!this.#options.known()) return [];
    // A leaving owner confirms nothing, so the other owners would read their copies in vain.
    const leaver = this.#options.roster()?.members.find(({ leaving }) => leaving)?.id;
    const mayVouch = (id: NodeId): boolean => ring.isUsable(id) && id !== leaver;
    const batch: Candidate[] = [];
    for (const cid of cids) {
      const facts = references.factsOf(cid);
      if (judgeBlock(facts) !== "surplus") {
        references.recheck(cid);
        continue;
      }
      const { replicas } = facts;
      const owners = ring.placement().ownersOf(slotOfCid(cid), holdersWanted(cid, replicas));
      const isEnough = leavesEnough({ need: needOf(cid), replicas }, owners.length);
      if (!isEnough || !this.#mayDrop(cid) || !owners.every(mayVouch)) {
        this.#passedOver.set(cid, now);
        continue;
      }
      batch.push({ cid, replicas, owners, trim: new TrimCase(this.#epochName(), owners) });
    }
    return batch;
  }

  #mayDrop(cid: Cid): boolean {
    return !this.#options.holds.isHeld(slotOfCid(cid), this.#options.monotonic());
  }

  async #askAll(batch: readonly Candidate[], signal: AbortSignal): Promise<void> {
    const perOwner = new Map<NodeId, Candidate[]>();
    for (const one of batch) {
      if (this.#verdict(one) === "void") continue;
      for (const owner of one.owners) {
        if (perOwner.get(owner)?.push(one) === undefined) perOwner.set(owner, [one]);
      }
    }
    await Promise.all([...perOwner].map(async ([owner, all]) => {
      for (let at = 0; at < all.length && !signal.aborted; at += vouchBlocksMax) {
        await this.#ask(owner, all.slice(at, at + vouchBlocksMax), signal);
      }
    }));
  }

  async #ask(owner: NodeId, some: readonly Candidate[], signal: AbortSignal): Promise<void> {
    const { roster, talk, monotonic } = this.#options;
    const now = roster();
    if (now === undefined) return;
    const askedAt = monotonic();
    const reply = await talk.ask(owner, {
      kind: "vouch",
      lineage: now.lineage,
      epoch: now.epoch,
      blocks: some.map(({ cid, replicas }) => ({ cid, replicas })),
    }, signal);
    some.forEach(({ trim }, index) => {
      const mine = reply?.kind === "vouched" && reply.mine[index] === true;
      trim.answered(owner, { mine, askedAt });
    });
  }

  #verdict({ trim }: Candidate) {
    return trim.verdict({ epoch: this.#epochName(), now: this.#options.monotonic() });
  }

  /** Does the last check and removes the copy, with no await between them. */
  async #drop(one: Candidate): Promise<void> {
    const { references, store, clock, conditions } = this.#options;
    const { cid } = one;
    const facts = references.factsOf(cid);
    const bytes = store.sizeOf(cid) ?? 0;
    const may = conditions.hold(needs) && this.#verdict(one) === "drop" && this.#mayDrop(cid) &&
      judgeBlock(facts) === "surplus" && facts.replicas <= one.replicas;
    if (may && await store.removeUntouched(cid, clock.now() - trimLeaseMs)) {
      references.recheck(cid); // a roster that came during the commit may want it again
      this.#dropped++;
      this.#droppedBytes += bytes;
    } else {
      this.#passedOver.set(cid, clock.now());
    }
  }
}
