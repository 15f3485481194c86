// Knows which slots must be surveyed again. A node's duty in a slot is whether it owns blocks
// there, or stands in for an owner, at each number of holders that files ask for. A slot is stale
// when that has changed since its last survey. So a new roster reads only the slots that moved, and
// a start only those that were not in order at the last checkpoint.
//
//   duty   settled u1 | unused u7 | stands in, by width u12 | owns, by width u12

import { assert } from "../../../../../shared/base/assert.ts";
import type { Slot } from "../../../../../shared/base/ids.ts";
import { ownersMax, slotCount } from "../../../../../shared/base/limits.ts";
import { needMax } from "../../../../../shared/base/code_limits.ts";
import { allSlots } from "../../../../../shared/cluster/ring/placement.ts";
import { type Form, widthOf } from "../../../../../shared/upkeep/replication/shard_rule.ts";
import { type RingView, standsInSlot } from "../../../blocks/place.ts";

const settledBit = 2 ** 31;
/** The entry after the slots: what decides whether this node's shards count. */
const shardsAt = slotCount;

assert(2 * ownersMax < 31, "a duty fits its bits");

/** The duties of one node. It must have a roster. No method throws. */
export class SlotDuties {
  readonly #ring: RingView;
  readonly #duties = new Uint32Array(slotCount + 1);
  readonly #stale = new Set<Slot>();
  /** One bit for each number of holders that some block has had since the start. */
  #widths = 0;
  #hasShards = false;

  /** Without `saved` duties every slot is stale. `forms` are those that blocks have. */
  constructor(
    ring: RingView,
    { saved, forms }: { readonly saved: Uint8Array | undefined; readonly forms: readonly Form[] },
  ) {
    this.#ring = ring;
    if (saved?.length === this.#duties.byteLength) new Uint8Array(this.#duties.buffer).set(saved);
    for (const slot of allSlots()) if (this.#dutyAt(slot) < settledBit) this.#stale.add(slot);
    for (const form of forms) this.#widths |= bitsOf(form);
    this.#hasShards = forms.some(({ need }) => need > 1);
  }

  /** Slots that wait for a survey. Who begins one takes the slot out. */
  get stale(): Set<Slot> {
    return this.#stale;
  }

  /** Notes the form of a block that is judged now. */
  noteForm(form: Form): void {
    if (form.need > 1 && !this.#hasShards) {
      this.#hasShards = true;
      this.#duties[shardsAt] = this.#shardBasis();
    }
    const bits = bitsOf(form);
    if ((this.#widths & bits) !== 0) return;
    this.#widths |= bits;
    const dutyOf = this.#dutiesAt(bits);
    for (const slot of allSlots()) this.#duties[slot] = this.#dutyAt(slot) & ~bits | dutyOf(slot);
  }

  /** Reads the ring again, and makes the slots stale that have moved. */
  reconsider(): void {
    const basis = this.#shardBasis();
    const isAll = this.#hasShards && basis !== this.#duties[shardsAt];
    this.#duties[shardsAt] = basis;
    const dutyOf = this.#dutiesAt(this.#widths);
    for (const slot of allSlots()) {
      const duty = dutyOf(slot);
      // A stand-in reads its slots each time, since its duty depends on how many owners are away.
      const hasMoved = ((duty ^ this.#dutyAt(slot)) & this.#widths) !== 0 || duty >> ownersMax > 0;
      if (isAll || hasMoved) this.#stale.add(slot);
      this.#duties[slot] = duty;
    }
  }

  /** The duties for the constructor. Stale slots and `open` ones will be stale then. */
  toBytes(open: ReadonlySet<Slot>): Uint8Array {
    const duties = this.#duties.slice();
    for (const slot of allSlots()) {
      const isSettled = !open.has(slot) && !this.#stale.has(slot);
      duties[slot] = isSettled ? this.#dutyAt(slot) | settledBit : 0;
    }
    return new Uint8Array(duties.buffer);
  }

  #dutyAt(slot: Slot): number {
    return this.#duties[slot] as number;
  }

  #dutiesAt(bits: number): (slot: Slot) => number {
    const ring = this.#ring;
    const placed = ring.placement();
    const widths = Array.from({ length: ownersMax }, (_, at) => at + 1)
      .filter((width) => (bits & 1 << width - 1) !== 0);
    const hasStandIns = (ring.fullMembers?.().size ?? 0) + (ring.missedMembers?.().size ?? 0) > 0;
    return (slot) => {
      let duty = 0;
      for (const width of widths) {
        if (placed.isOwner(ring.self, { slot, replicas: width })) duty |= 1 << width - 1;
        else if (hasStandIns && standsInSlot(ring, slot, width)) duty |= 1 << ownersMax + width - 1;
      }
      return duty;
    };
  }

  /** A shard counts at this node's own point, in a pool that has enough members for its code. */
  #shardBasis(): number {
    const { members } = this.#ring.placement();
    const point = members.find(({ id }) => id === this.#ring.self)?.point ?? -1;
    return (point + 1) * (needMax + 1) + Math.min(members.length, needMax);
  }
}

function bitsOf(form: Form): number {
  return (1 | 1 << ownersMax) << widthOf(form) - 1;
}
