// The decider's part of a register (CONSENSUS.md A1): it promises, accepts and answers reads. A
// decider takes part only while it answers for the key's slot. The step's state is on disk before
// the reply leaves. A missing row has promised the slot's floor, which a removed row left.
// Source: Rystsov, CASPaxos: Replicated State Machines without Logs (2018).

import type { NodeId, Slot } from "../../base/ids.ts";
import { recentVersionsMax } from "../../base/limits.ts";
import type { RegisterRow } from "./consensus_port.ts";
import { noteKept } from "./attempt.ts";
import { type Core, rosterOf } from "./consensus_core.ts";
import { compareBallots, createdBallot, isCreated, keptBallot, sameBallot } from "./ballot.ts";
import { standInFor } from "./damage.ts";
import type { RecordBody } from "./register_message.ts";
import { stateOf } from "./slot_table.ts";
import type { Ballot } from "./value.ts";

/** Whether this node answers for a slot now, from rows that are on disk. @throws never */
export function answers(core: Core, slot: Slot): boolean {
  if (rosterOf(core) === undefined || core.slots.unready.has(slot)) return false;
  return stateOf(core.slots, slot).kind === "answering";
}

/** Whether this node's vote on a slot is a majority by itself. @throws never */
export function isSole(core: Core, slot: Slot): boolean {
  const state = stateOf(core.slots, slot);
  return state.kind === "answering" && state.sole;
}

/** The register at this decider. A missing row gives an empty register. */
export function rowOf(core: Core, at: { readonly slot: Slot; readonly key: string }): RegisterRow {
  return core.rows.get(at.slot, at.key) ??
    { key: at.key, promised: core.rows.floor(at.slot), accepted: null, value: null };
}

/**
 * Whether a register has a value that wins over one created under `ballot`, and does not follow
 * from it. What follows has a higher ballot, and lists that one among its last versions.
 */
function isWithout({ accepted, value }: RegisterRow, ballot: Ballot): boolean {
  if (accepted === null || isCreated(accepted)) return false;
  // A tombstone may be dropped before a late message arrives.
  if (value === null || value.deleted) return false;
  if (compareBallots(accepted, ballot) < 0) return true;
  if (value.n > recentVersionsMax) return false;
  return !value.recent.some((version) => sameBallot(version, ballot));
}

/** The kinds of messages that a proposer sends, and that decide() handles. */
export const questions: ReadonlySet<string> = new Set(["get", "prepare", "accept", "create"]);

/** Handles `get`, `prepare`, `accept` and `create`. The reply repeats the request's `epoch`. */
export function decide(
  core: Core,
  body: Extract<RecordBody, { kind: "get" | "prepare" | "accept" | "create" }>,
  { from, epoch }: { readonly from: NodeId; readonly epoch: number },
): void {
  const slot = core.placement.slotOf(body.key);
  const reply = (answer: RecordBody) => core.send(from, answer, { epoch });
  if (!answers(core, slot)) return reply({ kind: "arriving", key: body.key });
  const stored = rowOf(core, { slot, key: body.key });
  const isIntact = stored.damage === undefined;
  const row = isIntact ? stored : body.kind === "accept" ? standInFor(core, stored) : undefined;
  if (row === undefined) return reply({ kind: "arriving", key: body.key });
  if (isIntact) core.lostPromises.delete(body.key);
  const sole = isSole(core, slot);
  if (body.kind === "get") {
    const { accepted, value } = row;
    return reply({ kind: "have", ask: body.ask, key: body.key, sole, accepted, value });
  }
  const { key, ballot } = body;
  noteKept(core, ballot);
  const order = compareBallots(ballot, row.promised);
  const accepted = body.kind === "create" ? createdBallot(ballot) : ballot;
  const isDoubled = body.kind !== "prepare" && sameBallot(row.accepted, accepted);
  const isTaken = body.kind === "create" && row.accepted !== null;
  const held = isTaken && isWithout(row, ballot);
  const refused = !isDoubled && (body.kind === "accept" ? order < 0 : order <= 0 || isTaken);
  if (refused && row.promised !== null) {
    return reply({ kind: "no", key, ballot, promised: row.promised, held });
  }
  if (body.kind === "accept" && body.sole && !sole) {
    return reply({ kind: "no", key, ballot, promised: ballot, held });
  }
  if (body.kind === "prepare") {
    core.write({ kind: "row", slot, row: { ...row, promised: ballot }, isPromise: true });
    const { accepted, value } = row;
    return reply({ kind: "promise", key, ballot, sole, accepted, value });
  }
  // P9: the proposer's next change needs no prepare, unless another one has a promise by then.
  const kept = keptBallot(ballot);
  const hasKept = compareBallots(row.promised, kept) >= 0;
  const promised = hasKept ? row.promised : kept;
  if (!isDoubled || !hasKept) {
    core.lostPromises.delete(key);
    core.write({ kind: "row", slot, row: { key, promised, accepted, value: body.value } });
  }
  reply({ kind: "accepted", key, ballot });
}
