// The judge of the campaigns, against histories whose verdict is known and a judge that tries every
// order.

import assert from "node:assert/strict";
import { fc } from "../../property.ts";
import {
  type Answer,
  type Operation,
  type Question,
  type State,
  stateAfter,
} from "../../soak/name_history.ts";
import { judgeHistory } from "../../soak/order_search.ts";
import { shortestHistory } from "../../soak/shortest_history.ts";

const done: Answer = { kind: "done" };
const unknown: Answer = { kind: "unknown" };
const get: Question = { kind: "get" };
const remove: Question = { kind: "delete" };
const put = (tag: string): Question => ({ kind: "put", tag });
const create = (tag: string): Question => ({ kind: "put", tag, condition: { kind: "absent" } });
const saw = (state: State): Answer => ({ kind: "saw", state });
const refused = (because: "nothing" | "condition"): Answer => ({ kind: "refused", because });

type Row = readonly [start: number, end: number, question: Question, answer: Answer];

function historyOf(rows: readonly Row[]): Operation[] {
  return rows.map(([start, end, question, answer], id) => ({ id, question, answer, start, end }));
}

const good: Readonly<Record<string, readonly Row[]>> = {
  "nothing happened": [],
  "a read beside a write sees either": [
    [0, 10, put("a"), done],
    [1, 9, get, saw(null)],
    [2, 8, get, saw("a")],
  ],
  "an unknown write takes effect late": [
    [0, 1, put("a"), unknown],
    [2, 3, put("b"), done],
    [4, 5, get, saw("b")],
    [6, 7, get, saw("a")],
  ],
  "an unknown write never happened": [[0, 1, put("a"), unknown], [5, 6, get, saw(null)]],
  "an unknown write, never seen, explains a refusal": [
    [0, 1, put("a"), unknown],
    [2, 3, create("b"), refused("condition")],
  ],
  "a delete beside a delete finds nothing": [
    [0, 1, put("a"), done],
    [2, 9, remove, done],
    [3, 8, remove, refused("nothing")],
  ],
};

const bad: Readonly<Record<string, readonly Row[]>> = {
  "an old value is read after a new one was written": [
    [0, 1, put("a"), done],
    [2, 3, put("b"), done],
    [4, 5, get, saw("a")],
  ],
  "two reads go back in time": [
    [0, 1, put("a"), done],
    [2, 9, put("b"), done],
    [3, 4, get, saw("b")],
    [5, 6, get, saw("a")],
  ],
  "an acknowledged file is gone": [[0, 1, put("a"), done], [2, 3, get, saw(null)]],
  "a deleted file is back": [
    [0, 1, put("a"), done],
    [2, 3, remove, done],
    [4, 5, get, saw("a")],
  ],
  "two clients both create": [[0, 5, create("a"), done], [1, 6, create("b"), done]],
  "a refusal without a file": [[0, 1, create("a"), refused("condition")]],
  "a refused write shows": [
    [0, 1, put("a"), done],
    [2, 3, create("b"), refused("condition")],
    [4, 5, get, saw("b")],
  ],
  "one unknown delete cannot take two files": [
    [0, 1, put("a"), done],
    [0, 1, remove, unknown],
    [2, 3, get, saw(null)],
    [4, 5, put("b"), done],
    [6, 7, get, saw(null)],
  ],
  "bytes that nobody wrote": [[0, 1, get, saw("x")]],
};

Deno.test("judgeHistory() tells good histories from bad ones", () => {
  for (const [what, rows] of Object.entries(good)) {
    assert.equal(judgeHistory(historyOf(rows)).result, "linearizable", what);
  }
  for (const [what, rows] of Object.entries(bad)) {
    assert.equal(judgeHistory(historyOf(rows)).result, "violation", what);
  }
});

/** Tries every order of every choice of the unknown operations. */
function isExplained(left: readonly Operation[], state: State = null): boolean {
  const told = left.filter(({ answer }) => answer.kind !== "unknown");
  if (told.length === 0) return true;
  const firstEnd = Math.min(...told.map(({ end }) => end));
  return left.some((operation) => {
    if (operation.start > firstEnd) return false;
    const next = stateAfter(state, operation);
    return next !== undefined && isExplained(left.filter((other) => other !== operation), next);
  });
}

const tags = ["a", "b", "c"] as const;
const anyTag = fc.constantFrom(...tags);
const condition = fc.option(
  fc.oneof(
    fc.constant({ kind: "absent" } as const),
    anyTag.map((tag) => ({ kind: "tag", tag }) as const),
  ),
  { nil: undefined },
);
const change: fc.Arbitrary<Question> = fc.oneof(
  fc.tuple(anyTag, condition).map(([tag, condition]) => ({
    kind: "put" as const,
    tag,
    ...(condition === undefined ? {} : { condition }),
  })),
  condition.map((condition) => ({
    kind: "delete" as const,
    ...(condition === undefined ? {} : { condition }),
  })),
);
const row: fc.Arbitrary<Row> = fc.oneof(
  fc.tuple(fc.constant(get), fc.constantFrom<State>(null, ...tags).map(saw)),
  fc.tuple(
    change,
    fc.constantFrom<Answer>(done, done, unknown, refused("nothing"), refused("condition")),
  ),
).chain(([question, answer]) =>
  fc.tuple(fc.nat(12), fc.integer({ min: 1, max: 8 }))
    .map(([start, length]) => [start, start + length, question, answer] as const)
);

Deno.test("judgeHistory() agrees with a judge that tries every order", () => {
  const seen = { linearizable: 0, violation: 0, undecided: 0 };
  fc.assert(
    fc.property(fc.array(row, { maxLength: 7 }), (rows) => {
      const history = historyOf(rows);
      const { result } = judgeHistory(history);
      seen[result] += 1;
      assert.equal(result, isExplained(history) ? "linearizable" : "violation");
    }),
    { numRuns: 3_000, seed: 7 },
  );
  assert.ok(Math.min(seen.linearizable, seen.violation) > 300, JSON.stringify(seen));
});

/** A long history of a sound register under `clients`, and the same with one read made old. */
function soundHistory(clients: number, rounds: number): Operation[] {
  const operations: Operation[] = [];
  let state: State = null;
  for (let round = 0; round < rounds; round++) {
    for (let client = 0; client < clients; client++) {
      const at = round * 100 + client * 10;
      const id = operations.length;
      const span = { id, start: at - client * 7, end: at + 60 };
      if (id % 3 === 0) {
        state = `t${id}`;
        const answer = id % 5 === 0 ? unknown : done;
        operations.push({ ...span, question: put(state), answer });
      } else operations.push({ ...span, question: get, answer: saw(state) });
    }
  }
  return operations;
}

Deno.test("judgeHistory() judges long histories, and shortestHistory() shows why", () => {
  const history = soundHistory(10, 40);
  assert.equal(judgeHistory(history).result, "linearizable");
  const wrong = history.map((operation) =>
    operation.id === 350 ? { ...operation, answer: saw("t150") } : operation
  );
  assert.equal(judgeHistory(wrong).result, "violation");
  const shortest = shortestHistory(wrong);
  assert.ok(shortest.length <= 5, JSON.stringify(shortest));
  assert.ok(shortest.some(({ id }) => id === 350));
  assert.equal(judgeHistory(shortest).result, "violation");
});

Deno.test("judgeHistory() says when it gives up", () => {
  const history = soundHistory(10, 40);
  assert.equal(judgeHistory(history, { searchedMax: 10 }).result, "undecided");
});
