// Removes the registers that no longer hold anything: expired tombstones (CONSENSUS.md T2) and
// empty registers (T6). A voter that missed the last write gets it by an ordinary round (T5).
// Every removal raises the slot's floor, or a late accept could bring an old value back.
//
// A pass reads the removable rows in batches, and continues past those that must stay for now.
//
//   tomb? --all voters confirm--> drop
//     ^  \--some are silent--> get --one has another ballot--> prepare, accept
//     \-------------------------------------------------------------/

import type { NodeId, Slot } from "../../base/ids.ts";
import { operationDeadlineMs, tombstonesAtOnceMax } from "../../base/limits.ts";
import { answers } from "./acceptor.ts";
import { noteKept } from "./attempt.ts";
import { type Core, rosterOf } from "./consensus_core.ts";
import { compareBallots, sameBallot } from "./ballot.ts";
import type { RegisterRow, ScanPosition } from "./consensus_port.ts";
import type { Proposer } from "./proposer.ts";
import type { RecordBody } from "./register_message.ts";
import { type Ballot, expires } from "./value.ts";

/** A voter may reject the first round for its low ballot. The second one outbids that promise. */
const deliveriesMax = 2;

/** A request to all voters to confirm that a register may be removed. */
interface Question {
  readonly ballot: Ballot;
  readonly deciders: readonly NodeId[];
  readonly yes: Set<NodeId>;
  /** How many rounds have already tried to deliver the value in this pass. */
  readonly deliveries: number;
  /** The ID of the `get` that asked the silent voters what they have accepted. */
  ask?: number;
}

export interface Tombstones {
  adopted(): void;
  message(from: NodeId, body: Extract<RecordBody, { kind: "tomb?" | "tomb" | "drop" }>): void;
  /** Observes a voter's reply to a read or a round. */
  reply(body: RecordBody): void;
  /** Reports the end of an operation. @returns whether it was a delivery, which has no client */
  finished(id: number): boolean;
  tick(): void;
}

/** Creates the part of the consensus machine that removes registers. @throws never */
export function createTombstones(core: Core, proposer: Pick<Proposer, "submit">): Tombstones {
  const asked = new Map<string, Question>();
  /** The running deliveries, by operation ID. The IDs are negative, unlike those of clients. */
  const delivering = new Map<number, { readonly key: string; readonly deliveries: number }>();
  let lastId = 0;
  /** Where the current pass continues; undefined between passes. */
  let position: ScanPosition | undefined;
  let scanAt = 0;
  let stepAt = 0;
  let deliverAt = 0;
  let restUntil: number | undefined;
  let lastWallMs: number | null = null;

  /** This node's row for a key, if it is empty or a tombstone that can expire. */
  function removableRow(key: string): RegisterRow | undefined {
    const slot = core.placement.slotOf(key);
    const row = answers(core, slot) ? core.rows.get(slot, key) : undefined;
    if (row === undefined || row.damage !== undefined) return undefined;
    return row.value === null || expires(row.value) ? row : undefined;
  }

  /** After a start, a new roster or a long suspension, catalogs may lack tombstones (T4). */
  function isResting(): boolean {
    const { wallMs, settings: { tombstoneAgeMs, tombstoneRestMs } } = core;
    const gapMs = wallMs === null || lastWallMs === null ? 0 : wallMs - lastWallMs;
    if (restUntil === undefined || gapMs > tombstoneAgeMs / 2) {
      restUntil = core.now + tombstoneRestMs;
    }
    lastWallMs = wallMs ?? lastWallMs;
    return core.now < restUntil;
  }

  /** Stamps before this time are old enough. There are none while this node's clock is in doubt. */
  function oldBefore(): number {
    return core.wallMs === null ? -Infinity : core.strictMs - core.settings.tombstoneAgeMs;
  }

  function isOld({ value }: RegisterRow): boolean {
    return value === null || value.stamp[0] < oldBefore();
  }

  function scanBatch(): void {
    asked.clear();
    const limit = tombstonesAtOnceMax;
    const batch = core.rows.removable({ beforeMs: oldBefore(), after: position, limit });
    if (batch === undefined) return;
    scanAt = core.now + core.settings.tombstoneScanMs;
    position = batch.length < limit ? undefined : batch.at(-1)?.position;
    for (const { key } of batch) beginRemoval(key, 0);
  }

  function beginRemoval(key: string, deliveries: number): void {
    const roster = rosterOf(core);
    const row = removableRow(key);
    if (roster === undefined || row === undefined) return;
    const slot = core.placement.slotOf(key);
    if (row.accepted === null) return drop(slot, row);
    const deciders = core.placement.decidersOf(roster, slot);
    asked.set(key, { ballot: row.accepted, deciders, yes: new Set(), deliveries });
    for (const to of deciders) core.send(to, { kind: "tomb?", key, ballot: row.accepted });
  }

  /** A voter is also silent while it rests or its clock lags, and then a round would not help. */
  function querySilentVoters(): void {
    for (const [key, question] of asked) {
      if (question.ask !== undefined || !question.yes.has(core.self)) continue;
      const silent = question.deciders.filter((id) => !question.yes.has(id));
      question.ask = core.ask();
      for (const to of silent) core.send(to, { kind: "get", ask: question.ask, key });
    }
  }

  function deliver(key: string, { deliveries }: Question): void {
    asked.delete(key);
    // A voter with a full disk answers reads but accepts nothing. Do not keep writing for it.
    if (deliveries >= deliveriesMax) deliverAt = core.now + core.settings.tombstoneRestMs;
    if (deliveries >= deliveriesMax || core.now < deliverAt) return;
    const id = --lastId;
    delivering.set(id, { key, deliveries: deliveries + 1 });
    const deadlineAt = core.now + Math.min(operationDeadlineMs, core.settings.attemptMsMax);
    proposer.submit({ id, key, change: { kind: "get", settle: true }, deadlineAt });
  }

  function drop(slot: Slot, row: RegisterRow): void {
    const floor = row.promised ?? row.accepted;
    if (floor !== null && compareBallots(floor, core.rows.floor(slot)) > 0) {
      core.write({ kind: "floor", slot, floor });
    }
    core.write({ kind: "drop row", slot, key: row.key });
  }

  function onConfirmed(from: NodeId, { key, ballot }: { key: string; ballot: Ballot }): void {
    const question = asked.get(key);
    if (question === undefined || !sameBallot(question.ballot, ballot)) return;
    if (!question.deciders.includes(from)) return;
    question.yes.add(from);
    if (question.yes.size < question.deciders.length) return;
    asked.delete(key);
    for (const to of question.deciders) core.send(to, { kind: "drop", key, ballot });
  }

  return {
    adopted() {
      asked.clear();
      restUntil = core.now + core.settings.tombstoneRestMs;
    },
    message(from, body) {
      const { kind, key, ballot } = body;
      if (kind === "tomb") return onConfirmed(from, body);
      const row = removableRow(key);
      if (row === undefined || !sameBallot(row.accepted, ballot)) return;
      if (kind === "drop") {
        asked.delete(key);
        drop(core.placement.slotOf(key), row);
      } else if (!isResting() && isOld(row)) core.send(from, { kind: "tomb", key, ballot });
    },
    reply(body) {
      // A round ends once a majority accepts, so the proposer never outbids a single rejection.
      if (body.kind === "no" && (delivering.size > 0 || asked.has(body.key))) {
        noteKept(core, body.promised);
      }
      if (body.kind !== "have") return;
      const question = asked.get(body.key);
      if (question?.ask !== body.ask) return;
      if (!sameBallot(body.accepted, question.ballot)) deliver(body.key, question);
    },
    finished(id) {
      const delivery = delivering.get(id);
      if (delivery === undefined) return false;
      delivering.delete(id);
      if (!core.stopped) beginRemoval(delivery.key, delivery.deliveries);
      return true;
    },
    tick() {
      if (isResting() || core.now < stepAt || rosterOf(core) === undefined) return;
      stepAt = core.now + core.settings.tombstoneStepMs;
      const isDue = core.now >= scanAt || (position !== undefined && asked.size === 0);
      if (isDue && delivering.size === 0) scanBatch();
      else querySilentVoters();
    },
  };
}
