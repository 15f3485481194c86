// When a former decider may delete its rows (CONSENSUS.md H4, R8). It asks the present deciders of
// the slot, and waits until all of them answer for it under one epoch. A majority is not enough,
// since this node's disk may be needed for a majority of an older configuration. A leaver waits for
// the same. It also waits for most of the new council, which may not know the new roster yet.
//
// In a pool of two, one member decides alone. Then the catalog of the other one must be a second
// copy of all registers, too, before anybody drops its rows.

import type { NodeId, Slot } from "../../base/ids.ts";
import { largePoolMembers } from "../../base/limits.ts";
import { majority } from "./roster_change.ts";
import { type Core, isMember, rosterOf } from "./consensus_core.ts";
import type { RecordBody } from "./register_message.ts";
import { everySlot, stateOf } from "./slot_table.ts";

/** Slots in one question: far below the message limit. */
const slotsPerQuestion = 4_096;
/** Members of a large pool ask this many times less often, which only delays deleting old rows. */
const largePoolSlowdown = 10;

export interface Settling {
  /** The roster changed. Answers count under one epoch only. */
  adopted(): void;
  /** This node's catalog is a second copy under the roster of `epoch`. */
  copied(epoch: number): void;
  /** Whether it is one of this slot under the present roster, while another member decides. */
  hasCopies(slot: Slot): boolean;
  reply(from: NodeId, body: Extract<RecordBody, { kind: "settled" }>): void;
  tick(): void;
  /** Slots that this node does not decide any more, and that are not settled. */
  unsettled(): number;
  /** Whether most of the present council has the present roster. */
  isKnown(): boolean;
}

/** Settles the slots that this node decided once and does not decide now. @throws never */
export function createSettling(core: Core): Settling {
  let open: Set<Slot> | undefined;
  const said = new Map<Slot, Set<NodeId>>();
  /** Nodes that answered under this epoch, with any answer. */
  const heard = new Set<NodeId>();
  const asks = new Set<number>();
  let askAt = 0;
  let copiedIn: number | undefined;

  function decidersOf(slot: Slot): readonly NodeId[] {
    const roster = rosterOf(core);
    return roster === undefined ? [] : core.placement.decidersOf(roster, slot);
  }

  /** All whose answers are needed: the deciders, or both members of a pool of two. */
  function copiesOf(slot: Slot): readonly NodeId[] {
    const deciders = decidersOf(slot);
    return deciders.length === 1 ? rosterOf(core)?.members.map(({ id }) => id) ?? [] : deciders;
  }

  function former(): Set<Slot> {
    open ??= new Set(
      everySlot(core.placement).filter((slot) =>
        stateOf(core.slots, slot).kind !== "none" && !decidersOf(slot).includes(core.self)
      ),
    );
    return open;
  }

  function forget(slots: readonly Slot[]): void {
    for (const slot of slots) {
      former().delete(slot);
      said.delete(slot);
      core.write({ kind: "drop slot", slot });
    }
    core.setSlots({ kind: "none" }, slots);
  }

  function enough(slot: Slot): boolean {
    const deciders = copiesOf(slot);
    const yes = deciders.filter((id) => said.get(slot)?.has(id)).length;
    if (deciders.length === 0) return false;
    return yes >= deciders.length;
  }

  function isKnown(): boolean {
    const council = rosterOf(core)?.council ?? [];
    return council.filter((id) => heard.has(id)).length >= majority(council.length);
  }

  /** A leaver asks the council too, even without a slot. */
  const asksCouncil = () => core.leaving && !isMember(core) && !isKnown();

  function intervalMs(): number {
    const isLarge = (rosterOf(core)?.members.length ?? 0) >= largePoolMembers;
    return core.settings.settleMs * (isLarge && isMember(core) ? largePoolSlowdown : 1);
  }

  function ask(): void {
    const questions = new Map<NodeId, Slot[]>();
    if (asksCouncil()) { for (const id of rosterOf(core)?.council ?? []) questions.set(id, []); }
    for (const slot of former()) {
      for (const id of copiesOf(slot)) {
        if (said.get(slot)?.has(id)) continue;
        const list = questions.get(id) ?? [];
        if (list.length < slotsPerQuestion) list.push(slot);
        questions.set(id, list);
      }
    }
    for (const [to, slots] of questions) {
      const number = core.ask();
      asks.add(number);
      core.send(to, { kind: "settled?", ask: number, slots });
    }
  }

  return {
    adopted() {
      open = undefined;
      said.clear();
      heard.clear();
      asks.clear();
      copiedIn = undefined;
      askAt = core.now + core.prng.between(0, intervalMs());
    },
    copied: (epoch) => void (copiedIn = epoch),
    hasCopies: (slot) =>
      copiedIn !== undefined && copiedIn === rosterOf(core)?.epoch &&
      !decidersOf(slot).includes(core.self),
    reply(from, body) {
      if (!asks.has(body.ask)) return;
      heard.add(from);
      const done: Slot[] = [];
      for (const slot of body.slots) {
        if (!former().has(slot)) continue;
        const yes = said.get(slot) ?? new Set();
        said.set(slot, yes.add(from));
        if (enough(slot)) done.push(slot);
      }
      forget(done);
    },
    tick() {
      if (core.now < askAt || rosterOf(core) === undefined) return;
      askAt = core.now + intervalMs();
      // Answers to older questions of this epoch still count, but their number is limited.
      if (asks.size > 256) asks.clear();
      if (former().size > 0 || asksCouncil()) ask();
    },
    isKnown,
    unsettled: () => rosterOf(core) === undefined ? 0 : former().size,
  };
}
