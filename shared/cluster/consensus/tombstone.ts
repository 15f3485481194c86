// When a deleted key may be dropped (CONSENSUS.md T2). All deciders must show exactly this
// tombstone under one epoch, and each must find it old enough by its own clock. The slot keeps a
// floor: keys without a row promise nothing below it. Otherwise a late accept could bring the old
// value back.

import type { NodeId, Slot } from "../../base/ids.ts";
import { tombstonesAtOnceMax } from "../../base/limits.ts";
import { answers } from "./acceptor.ts";
import { type Core, rosterOf } from "./consensus_core.ts";
import { compareBallots, sameBallot } from "./ballot.ts";
import type { RecordBody } from "./register_message.ts";
import { type Ballot, expires } from "./value.ts";

interface Asked {
  readonly slot: Slot;
  readonly ballot: Ballot;
  readonly deciders: readonly NodeId[];
  readonly yes: Set<NodeId>;
}

export interface Tombstones {
  adopted(): void;
  message(
    from: NodeId,
    body: Extract<RecordBody, { kind: "tomb?" | "tomb" | "drop" }>,
  ): void;
  tick(): void;
}

/** Drops old tombstones. @throws never */
export function createTombstones(core: Core): Tombstones {
  const asked = new Map<string, Asked>();
  let scanAt = 0;
  let restUntil: number | undefined;

  function accepted(key: string): { slot: Slot; ballot: Ballot; promised: Ballot } | undefined {
    const slot = core.placement.slotOf(key);
    if (!answers(core, slot)) return undefined;
    const row = core.rows.get(slot, key);
    if (row === undefined || row.accepted === null || row.value === null) return undefined;
    if (!expires(row.value)) return undefined;
    return { slot, ballot: row.accepted, promised: row.promised ?? row.accepted };
  }

  /** After a start or a new roster, members that were away may not know the tombstones yet (T4). */
  function isResting(): boolean {
    restUntil ??= core.now + core.settings.tombstoneRestMs;
    return core.now < restUntil;
  }

  /** Stamps before this time are old enough. There are none while this node's clock is in doubt. */
  function oldBefore(): number {
    return core.wallMs === null ? -Infinity : core.wallMs - core.settings.tombstoneAgeMs;
  }

  function isOld(at: { readonly slot: Slot; readonly key: string }): boolean {
    const stamp = core.rows.get(at.slot, at.key)?.value?.stamp;
    return stamp !== undefined && stamp[0] < oldBefore();
  }

  function scan(): void {
    const roster = rosterOf(core);
    if (roster === undefined) return;
    asked.clear();
    const beforeMs = oldBefore();
    const found = core.rows.tombstones({ beforeMs, limit: tombstonesAtOnceMax });
    for (const { slot, key } of found) {
      const row = accepted(key);
      if (row === undefined) continue;
      const deciders = core.placement.decidersOf(roster, slot);
      asked.set(key, { slot, ballot: row.ballot, deciders, yes: new Set() });
      for (const to of deciders) core.send(to, { kind: "tomb?", key, ballot: row.ballot });
    }
  }

  function drop(key: string, ballot: Ballot): void {
    const row = accepted(key);
    if (row === undefined || !sameBallot(row.ballot, ballot)) return;
    const { slot, promised } = row;
    const floor = core.rows.floor(slot);
    if (compareBallots(promised, floor) > 0) core.write({ kind: "floor", slot, floor: promised });
    core.write({ kind: "drop row", slot, key });
  }

  return {
    adopted() {
      asked.clear();
      restUntil = core.now + core.settings.tombstoneRestMs;
    },
    message(from, body) {
      const { key, ballot } = body;
      if (body.kind === "drop") return drop(key, ballot);
      if (body.kind === "tomb?") {
        const row = isResting() ? undefined : accepted(key);
        const same = row !== undefined && sameBallot(row.ballot, ballot);
        if (same && isOld({ slot: row.slot, key })) {
          core.send(from, { kind: "tomb", key, ballot });
        }
        return;
      }
      const question = asked.get(key);
      if (question === undefined || !sameBallot(question.ballot, ballot)) return;
      if (!question.deciders.includes(from)) return;
      question.yes.add(from);
      if (question.yes.size < question.deciders.length) return;
      asked.delete(key);
      for (const to of question.deciders) core.send(to, { kind: "drop", key, ballot });
    },
    tick() {
      if (isResting() || core.now < scanAt) return;
      scanAt = core.now + core.settings.tombstoneScanMs;
      scan();
    },
  };
}
