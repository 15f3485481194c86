// What this node is doing, in one word. The most important fact for an operator comes first. So a
// leaving node is `leaving` whatever else it does, and a node without a council is `read-only` even
// while it fetches blocks. `since` changes only with the phase, `because` at any time.

import type { Phase, PhaseNow } from "../../../../shared/cluster/membership/phase.ts";

/** The facts that decide the phase. */
export interface PhaseFacts {
  /** Connected members. */
  readonly peers: number;
  /** Members of the present roster, 0 before the first; and whether this node is one. */
  readonly members: number;
  readonly isMember: boolean;
  /** It has no roster, and founds one soon unless it finds one. */
  readonly founds: boolean;
  readonly leaving: boolean;
  /** Council members that answer, with this node, and the size of the council. */
  readonly council: { readonly answering: number; readonly size: number };
  /** After a pause, until the first full exchange. */
  readonly paused: boolean;
  /** Whether the catalog was compared with others since the start, and its number of records. */
  readonly catalog: { readonly complete: boolean; readonly records: number };
  /** Whether this node has computed which blocks it should hold under the present roster. */
  readonly wantedKnown: boolean;
  readonly wanted: number;
  readonly held: number;
  readonly full: boolean;
}

/** The phase and its reason, in plain words. @throws never */
export function phaseOf(facts: PhaseFacts): { readonly phase: Phase; readonly because: string } {
  if (facts.leaving) {
    return {
      phase: "leaving",
      because: "it is transferring its blocks and metadata to other nodes",
    };
  }
  if (!facts.isMember) return phaseOutside(facts);
  if (facts.members > 1 && facts.peers === 0) {
    return { phase: "looking for peers", because: "no other node is connected" };
  }
  const { answering, size } = facts.council;
  if (answering * 2 <= size) {
    return { phase: "read-only", because: "it cannot reach enough nodes for a quorum" };
  }
  if (facts.paused) {
    return { phase: "read-only", because: "it was paused, and is catching up with the others" };
  }
  if (!facts.catalog.complete && facts.members > 1) {
    const because = `${count(facts.catalog.records, "record")} so far`;
    return { phase: "fetching metadata", because };
  }
  return phaseOfBlocks(facts);
}

/** Keeps the present phase with its start. */
export interface PhaseHolder {
  now(): PhaseNow;
  /** Takes new facts. @returns the phase if its word changed, else undefined */
  update(facts: PhaseFacts, now: number): PhaseNow | undefined;
}

/** A holder whose first phase is "looking for peers". `now` is ms since the epoch. @throws never */
export function createPhaseHolder(now: number): PhaseHolder {
  let held: PhaseNow = { phase: "looking for peers", since: now, because: "just started" };
  return {
    now: () => held,
    update: (facts, at) => {
      const { phase, because } = phaseOf(facts);
      const changed = phase !== held.phase;
      held = { phase, because, since: changed ? at : held.since };
      return changed ? held : undefined;
    },
  };
}

function phaseOutside(facts: PhaseFacts): { readonly phase: Phase; readonly because: string } {
  if (facts.founds) {
    const because = "it is looking for a pool, and will create one if there is none";
    return { phase: "looking for peers", because };
  }
  if (facts.peers === 0) {
    return { phase: "looking for peers", because: "no member of the pool is connected" };
  }
  const because = `it has sent a join request to ${count(facts.peers, "member")}`;
  return { phase: "joining", because };
}

function phaseOfBlocks(facts: PhaseFacts): { readonly phase: Phase; readonly because: string } {
  if (facts.full) {
    return { phase: "full", because: "it is full, so new copies go to other nodes" };
  }
  if (!facts.wantedKnown) {
    return { phase: "picking blocks", because: "it is computing which blocks it should store" };
  }
  if (facts.wanted > 0) {
    return { phase: "fetching blocks", because: `${count(facts.wanted, "block")} wanted` };
  }
  const alone = facts.members <= 1 ? "; it is the only node" : "";
  const because = `${count(facts.held, "block")} stored, none left to fetch${alone}`;
  return { phase: "seeding", because };
}

function count(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
}
