// P3: what an attempt makes of the value that it found.

import assert from "node:assert/strict";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import { hasCode } from "../../../../../shared/base/errors.ts";
import {
  registerContentBytesMax,
  requestMarksMax,
  valueBytesMax,
} from "../../../../../shared/base/limits.ts";
import type { Change, Condition } from "../../../../../shared/cluster/consensus/consensus_port.ts";
import { judge } from "../../../../../shared/cluster/consensus/operation.ts";
import type { Ballot, Value } from "../../../../../shared/cluster/consensus/value.ts";

const ballot = (round: number): Ballot => [1, round, asNodeId("A"), 1];
const body = new Uint8Array([1]);
const fresh = { mine: [], least: undefined, ballot: ballot(50) };

function value(n: number, deleted = false): Value {
  const versions = Array.from({ length: n }, (_, at) => ballot(at + 1));
  const recent = versions.slice(-8);
  return { version: ballot(n), n, stamp: [n, 0], deleted, recent, body };
}

function put(condition: Condition = { kind: "any" }): Change {
  return { kind: "put", body, stamp: [99, 0], condition };
}

Deno.test("judge() makes a new value with its own ballot as version when a put holds", () => {
  const verdict = judge(put(), value(9), fresh);
  assert(verdict.kind === "accept" && verdict.made && verdict.next !== null);
  assert.deepEqual(verdict.next.version, ballot(50));
  assert.equal(verdict.next.n, 10);
  assert.equal(verdict.next.recent.length, 8);
  assert.deepEqual(verdict.next.recent[7], ballot(50));
});

Deno.test("judge() recognises its own earlier attempt and applies it only once", () => {
  const verdict = judge(put(), value(9), { mine: [ballot(5)], least: 4, ballot: ballot(50) });
  assert(verdict.kind === "accept" && verdict.outcome.kind === "ok");
  assert.equal(verdict.made, false);
  assert.deepEqual(verdict.outcome.version, ballot(5));
});

Deno.test("judge() counts a request once, also when it comes through another node", () => {
  const edit = (request: string): Change => ({
    kind: "edit",
    request,
    edit: (current) => current ? undefined : { stamp: [1, 0], deleted: false, body },
  });
  const first = judge(edit("one"), null, fresh);
  assert(first.kind === "accept" && first.made && first.next !== null);
  const again = judge(edit("one"), first.next, { ...fresh, ballot: ballot(60) });
  assert(again.kind === "accept" && again.outcome.kind === "ok");
  assert.equal(again.next, first.next);
  const other = judge(edit("two"), first.next, { ...fresh, ballot: ballot(60) });
  assert(other.kind === "accept" && other.outcome.kind === "failed");
  let later: Value | null = first.next;
  for (let round = 0; round < requestMarksMax; round++) {
    const verdict = judge(put(), later, fresh);
    later = verdict.kind === "accept" ? verdict.next : null;
  }
  assert.deepEqual(later?.requests, ["one"], "changes without a request push no mark out");
});

Deno.test("judge() is unknown when an earlier attempt may have been applied", () => {
  const tried = { mine: [ballot(40)], ballot: ballot(50) };
  assert.equal(judge(put(), value(9), { ...tried, least: 0 }).kind, "unknown");
  assert.equal(judge(put(), value(8), { ...tried, least: 0 }).kind, "accept");
  assert.equal(judge(put(), null, { ...tried, least: 1 }).kind, "unknown");
  assert.equal(judge(put(), null, { ...tried, least: 0 }).kind, "accept");
});

Deno.test("judge() treats absent and tombstone alike, and compares versions", () => {
  const outcome = (condition: Condition, found: Value | null) => {
    const verdict = judge(put(condition), found, fresh);
    return verdict.kind === "accept" ? verdict.outcome.kind : verdict.kind;
  };
  for (const gone of [null, value(3, true)]) {
    assert.equal(outcome({ kind: "absent" }, gone), "ok");
    assert.equal(outcome({ kind: "present" }, gone), "failed");
    assert.equal(outcome({ kind: "version", version: ballot(3) }, gone), "failed");
  }
  assert.equal(outcome({ kind: "absent" }, value(3)), "failed");
  assert.equal(outcome({ kind: "version", version: ballot(3) }, value(3)), "ok");
  assert.equal(outcome({ kind: "version", version: ballot(2) }, value(3)), "failed");
  assert.equal(outcome({ kind: "older", stamp: [3, 1] }, value(3)), "ok");
  assert.equal(outcome({ kind: "older", stamp: [3, 0] }, value(3, true)), "failed");
});

Deno.test("judge() keeps the value that it read when the operation is a get", () => {
  const found = value(2);
  const verdict = judge({ kind: "get" }, found, fresh);
  assert(verdict.kind === "accept");
  assert.equal(verdict.next, found);
  assert.equal(verdict.made, false);
});

Deno.test("judge() stamps a change later than what it replaces, whatever the clock says", () => {
  const stampOver = (found: Value | null) => {
    const verdict = judge(put(), found, fresh);
    return verdict.kind === "accept" ? verdict.next?.stamp : undefined;
  };
  assert.deepEqual(stampOver(null), [99, 0]);
  assert.deepEqual(stampOver({ ...value(1), stamp: [98, 7] }), [99, 0]);
  assert.deepEqual(stampOver({ ...value(1), stamp: [99, 0] }), [100, 0]);
  assert.deepEqual(stampOver({ ...value(1), stamp: [500, 7] }), [501, 0]);
});

Deno.test("judge() keeps the value and reports the error when an edit throws", () => {
  const thrown = new RangeError("too many properties");
  const edit = () => {
    throw thrown;
  };
  const found = value(3);
  assert.deepEqual(judge({ kind: "edit", edit }, found, fresh), {
    kind: "accept",
    next: found,
    made: false,
    outcome: { kind: "failed", value: found, thrown },
  });
});

Deno.test("judge() refuses a value that no node could read again", () => {
  const cases = [
    { body: new Uint8Array(valueBytesMax + 1) },
    { body, content: new Uint8Array(registerContentBytesMax + 1) },
  ];
  for (const parts of cases) {
    const edit = () => ({ stamp: [1, 0] as const, deleted: false, ...parts });
    const verdict = judge({ kind: "edit", edit }, null, fresh);
    assert(verdict.kind === "accept" && !verdict.made && verdict.outcome.kind === "failed");
    assert(hasCode(verdict.outcome.thrown, "too_large"));
  }
});
