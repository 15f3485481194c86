import assert from "node:assert/strict";
import {
  bitsRange,
  Lesson,
  successorsRange,
} from "../../../../../server/apps/playground/lesson.ts";
import { PlaygroundPage } from "../../../../../web/pages/pool/ring/playground_page.tsx";

Deno.test("a lesson lets nodes join and fail, and rounds make the ring right again", async () => {
  const lesson = new Lesson();
  lesson.act({ kind: "new", bits: 5, successors: 2 });
  lesson.act({ kind: "join", at: 9 });
  lesson.act({ kind: "join", at: 22 });
  assert.equal(lesson.view(null).isRight, false);
  for (let round = 0; round < 4; round++) lesson.act({ kind: "round" });
  assert.equal(lesson.view(null).isRight, true);
  lesson.act({ kind: "fail", at: 12 });
  lesson.act({ kind: "next" });
  for (let round = 0; round < 4; round++) lesson.act({ kind: "round" });
  const view = lesson.view(4);
  assert.deepEqual([view.isRight, view.nodes.map(({ at }) => at)], [true, [4, 9, 20, 22, 28]]);
  const [first] = view.nodes;
  assert.deepEqual(first?.fingers.map(({ at }) => at), [9, 9, 9, 20, 20]);
  lesson.act({ kind: "lookup", at: 4, key: 21 });
  assert.equal(lesson.view(4).lookup?.owner, 22);
  const page = String(await PlaygroundPage({ view: lesson.view(4) }));
  assert.match(page, /<h2>Node 4<\/h2>/);
  assert.match(page, /The lookup of 21 asks 4, .*22 owns the key\./);
});

Deno.test("every new ring is stable, names the right owners, and ends at its last position", () => {
  const lesson = new Lesson();
  for (let bits = bitsRange[0]; bits <= bitsRange[1]; bits++) {
    for (let successors = successorsRange[0]; successors <= successorsRange[1]; successors++) {
      lesson.act({ kind: "new", bits, successors });
      const { isRight, nodes, selected } = lesson.view(2 ** bits);
      assert.deepEqual([isRight, selected], [true, null], `${bits} bits, ${successors} successors`);
      for (let key = 0; key < 2 ** bits; key++) {
        lesson.act({ kind: "lookup", at: nodes[0].at, key });
        const owner = nodes.find(({ at }) => at >= key) ?? nodes[0];
        assert.equal(lesson.view(null).lookup?.owner, owner.at);
      }
    }
  }
});

Deno.test("a lesson lists no successor that never existed", () => {
  const lesson = new Lesson();
  lesson.act({ kind: "new", bits: 6, successors: 3 });
  const positions = lesson.view(null).nodes.map(({ at }) => at);
  lesson.act({ kind: "fail", at: positions[1] });
  lesson.act({ kind: "stabilise", at: positions[0] });
  const { successors } = lesson.view(null).nodes[0];
  assert.deepEqual(successors.map(({ at }) => at), positions.slice(2, 4));
});
