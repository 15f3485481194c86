// An operation takes its node's catalog value along (H5). A register that shows less gets this
// value. One that shows as much or more stays as it is.

import assert from "node:assert/strict";
import { asNodeId, asSlot } from "../../../../../shared/base/ids.ts";
import { createPrng } from "../../../../../shared/base/prng.ts";
import {
  consensusSettings,
  createConsensus,
} from "../../../../../shared/cluster/consensus/consensus.ts";
import type {
  Change,
  ConsensusInput,
  Outcome,
  RegisterRow,
} from "../../../../../shared/cluster/consensus/consensus_port.ts";
import type { Value } from "../../../../../shared/cluster/consensus/value.ts";

const self = asNodeId("a");
const read: Change = { kind: "get" };

function valueOf(round: number, text: string, deleted = false): Value {
  const version = [1, round, self, 1] as const;
  const body = new TextEncoder().encode(text);
  return { version, n: 3, stamp: [round, 0], deleted, recent: [version], body };
}

/** One founder alone. @returns the outcome of an operation on its one register */
function lone(): (change: Change, known?: Value) => Outcome | undefined {
  const rows = new Map<string, RegisterRow>();
  const saved = { leaving: false, council: null, rosters: [], slots: [], ended: [] };
  const machine = createConsensus({
    self,
    boot: 1,
    prng: createPrng(1),
    settings: consensusSettings,
    placement: {
      slotCount: 1,
      slotOf: () => asSlot(0),
      decidersOf: ({ members }) => members.map(({ id }) => id),
    },
    disk: {
      saved,
      rows: {
        occupied: (slots) => new Set(slots),
        get: (_slot, key) => rows.get(key),
        scan: () => [...rows.values()],
        empty: () => rows.size === 0,
        offers: () => false,
        floor: () => null,
        removable: () => [],
      },
    },
  });
  let found: Outcome | undefined;
  const feed = (input: ConsensusInput): void => {
    for (const output of machine.step(input, 1_000)) {
      if (output.kind === "persist") {
        for (const write of output.writes) {
          if (write.kind === "row") rows.set(write.row.key, write.row);
        }
      } else if (output.kind === "send" && output.to === self) {
        feed({ kind: "message", from: self, message: output.message });
      } else if (output.kind === "result") found = output.outcome;
    }
  };
  const salt = "0".repeat(32);
  feed({ kind: "begin", capacity: 1, zone: "z", salt, wallMs: 1, founds: "at once" });
  feed({ kind: "tick", wallMs: 1, strictMs: 1 });
  let id = 0;
  return (change, known) => {
    found = undefined;
    feed({ kind: "operation", id: ++id, key: "k", change, known, deadlineAt: 9_000 });
    return found;
  };
}

function textOf(outcome: Outcome | undefined): string | undefined {
  assert.equal(outcome?.kind, "ok");
  return outcome.value && new TextDecoder().decode(outcome.value.body);
}

Deno.test("a read writes the catalog's value and version to an empty register", () => {
  const operate = lone();
  assert.equal(textOf(operate(read)), undefined);
  const known = valueOf(1, "seen");
  assert.equal(textOf(operate(read, known)), "seen");
  const again = operate(read);
  assert.deepEqual(again?.kind === "ok" && again.version, known.version, "it is there now");
});

Deno.test("a condition is checked against the catalog's value", () => {
  const operate = lone();
  const body = new TextEncoder().encode("new");
  const create: Change = { kind: "put", body, stamp: [9, 0], condition: { kind: "absent" } };
  assert.equal(operate(create, valueOf(1, "seen"))?.kind, "failed");
  assert.equal(textOf(operate(read)), "seen");
});

Deno.test("an older catalog value, or an old deletion, changes nothing", () => {
  const operate = lone();
  assert.equal(textOf(operate(read, valueOf(1, "", true))), undefined);
  assert.equal(textOf(operate(read, valueOf(2, "later"))), "later");
  assert.equal(textOf(operate(read, valueOf(1, "earlier"))), "later");
});

Deno.test("a catalog value of a later epoch makes the operation wait for that roster (B6)", () => {
  const operate = lone();
  const known = { ...valueOf(1, "ahead"), version: [2, 1, self, 1] as const };
  assert.equal(operate(read, known), undefined);
});
