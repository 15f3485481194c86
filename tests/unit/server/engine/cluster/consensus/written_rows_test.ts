// WrittenRows tells every written row, or says that it cannot.

import assert from "node:assert/strict";
import {
  WrittenRows,
  writtenRowsMax,
} from "../../../../../../server/engine/cluster/consensus/written_rows.ts";
import { asNodeId, asSlot } from "../../../../../../shared/base/ids.ts";
import type { ConsensusWrite } from "../../../../../../shared/cluster/consensus/consensus_port.ts";

const slot = asSlot(0);
const ballot = (round: number) => [1, round, asNodeId("n"), 1] as const;

function rowOf(key: string, round: number): ConsensusWrite {
  const version = ballot(round);
  const body = new Uint8Array(0);
  const value = { version, n: 1, stamp: [round, 0] as const, deleted: false, recent: [], body };
  return { kind: "row", slot, row: { key, promised: null, accepted: version, value } };
}

Deno.test("WrittenRows.take() gives the last state of each row, once", () => {
  const written = new WrittenRows();
  written.note([rowOf("a", 1), rowOf("b", 2), { kind: "floor", slot, floor: ballot(1) }]);
  written.note([rowOf("a", 3), { kind: "drop row", slot, key: "b" }]);
  assert.deepEqual(
    [...written.take()?.values() ?? []],
    [
      { key: "a", version: ballot(3), stampMs: 3, deleted: false },
      { key: "b", version: null, stampMs: 0, deleted: false },
    ],
  );
  assert.equal(written.take()?.size, 0);
});

Deno.test("WrittenRows.take() knows no rows after whole slots have changed, or too many", () => {
  const changes: ConsensusWrite[][] = [
    [{ kind: "install", slot }],
    [{ kind: "drop slot", slot }],
    [{ kind: "end", last: null, late: false }],
    Array.from({ length: writtenRowsMax }, (_, at) => rowOf(`k${at}`, 1)),
  ];
  const written = new WrittenRows();
  for (const writes of changes) {
    written.note([rowOf("before", 1), ...writes, rowOf("after", 1)]);
    assert.equal(written.take(), undefined);
    written.note([rowOf("next", 1)]);
    assert.deepEqual([...written.take()?.keys() ?? []], ["next"]);
  }
});
