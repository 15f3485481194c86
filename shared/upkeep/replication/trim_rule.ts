// Decides when a node may drop a surplus copy. TrimCase is the side of the node that asks (the
// asker); vouch() and SlotHolds are the owner's side. The proof needs both:
// - Every owner under the asker's epoch must answer "mine" twice. The last question must be at most
//   `trimFreshMs` old.
// - An owner that answered "mine" drops nothing of that slot for `trimHoldMs` after the answer. So
//   every owner still has its copy when the asker drops the surplus one.
// - A later epoch may make such an owner's copy surplus. That owner must then ask the new owners,
//   and one that has dropped its copy answers "not held".
// - A crash loses the promises, so a node drops nothing for `trimHoldMs` after its start.
//
// Pure: times are ms of a clock that does not go back.

import type { Slot } from "../../base/ids.ts";
import { slotCount, trimApartMs, trimFreshMs, trimHoldMs } from "../../base/limits.ts";
import { type BlockFacts, judgeBlock } from "./plan.ts";

/** The slots from which this node must not drop blocks now. No method throws. */
export class SlotHolds {
  readonly #until = new Float64Array(slotCount);
  readonly #startedAt: number;

  /** @param now time of this start: promises from before it are unknown */
  constructor(now: number) {
    this.#startedAt = now;
  }

  /** Notes that this node answered "mine" for a block of the slot. */
  hold(slot: Slot, now: number): void {
    this.#until[slot] = Math.max(this.#until[slot] as number, now + trimHoldMs);
  }

  /** Whether this node must not drop blocks of the slot now. */
  isHeld(slot: Slot, now: number): boolean {
    return this.holdsAll(now) || now < (this.#until[slot] as number);
  }

  /** Whether this node has started so recently that it must not drop any block. */
  holdsAll(now: number): boolean {
    return now < this.#startedAt + trimHoldMs;
  }
}

/** The owner's answer: held, verified and owned under the asker's epoch. @throws never */
export function vouch(
  facts: BlockFacts & { readonly verified: boolean; readonly sameEpoch: boolean },
): boolean {
  return facts.sameEpoch && facts.verified && facts.held && judgeBlock(facts) === "keep";
}

/** What an asker may do now: ask (again), wait for answers, drop, or give up. */
export type TrimVerdict = "ask" | "wait" | "drop" | "void";

interface Vouches {
  /** When the first and the last question with the answer "mine" were sent. */
  first: number | undefined;
  last: number | undefined;
}

/** One surplus block, from the first question to the end. No method throws. */
export class TrimCase<Peer> {
  readonly epoch: string;
  readonly #owners: ReadonlyMap<Peer, Vouches>;
  #refused = false;

  /** `epoch` names roster and lineage; `owners` are all owners of the block under it. */
  constructor(epoch: string, owners: readonly Peer[]) {
    this.epoch = epoch;
    this.#owners = new Map(owners.map((id) => [id, { first: undefined, last: undefined }]));
  }

  /**
   * Notes an owner's answer to a question sent at `askedAt`. Any answer but "mine" ends the case.
   */
  answered(peer: Peer, { mine, askedAt }: { readonly mine: boolean; readonly askedAt: number }) {
    const vouches = this.#owners.get(peer);
    if (vouches === undefined) return;
    if (!mine) {
      this.#refused = true;
      return;
    }
    vouches.first ??= askedAt;
    vouches.last = Math.max(vouches.last ?? askedAt, askedAt);
  }

  /** What the asker may do under its present epoch. */
  verdict({ epoch, now }: { readonly epoch: string; readonly now: number }): TrimVerdict {
    if (this.#refused || epoch !== this.epoch || this.#owners.size === 0) return "void";
    let oldest = Infinity;
    let apart = Infinity;
    for (const { first, last } of this.#owners.values()) {
      if (first === undefined || last === undefined) return "ask";
      oldest = Math.min(oldest, last);
      apart = Math.min(apart, last - first);
    }
    if (now - oldest > trimFreshMs) return "void";
    if (apart >= trimApartMs) return "drop";
    return now - oldest >= trimApartMs ? "ask" : "wait";
  }
}
