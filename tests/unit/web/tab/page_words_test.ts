import assert from "node:assert/strict";
import type { TabFile, TabState } from "../../../../web/tab/messages.ts";
import {
  addedMarkup,
  browserMarkup,
  filesMarkup,
  leadText,
  lookupMarkup,
  noticesMarkup,
  quotaStep,
  quotaSteps,
  safetyText,
  spaceText,
  titleText,
} from "../../../../web/tab/page_words.ts";

const hostile = `"><img src=x onerror=alert(1)>`;
const file: TabFile = {
  name: "a",
  size: 10,
  blocks: 4,
  held: 2,
  cells: [["tab", 2], ["wanted", 1], ["off", 1]],
  phase: "taking",
  cut: 0,
  note: "",
  stored: false,
};
const state: TabState = {
  at: 1_000_000,
  mode: "running",
  since: 1,
  peer: "12D3KooWabc",
  tabs: 1,
  trouble: null,
  nodes: [{ id: "n", name: "attic" }],
  nodesKnown: 3,
  blocks: 4_096,
  bytes: 1.07e9,
  quota: 2e9,
  sole: { blocks: 0, uploads: 0, isConfirmed: true },
  given: 1,
  taken: 2,
  givenRate: 3,
  takenRate: 4,
  series: [[1], [2]],
  lateMs: 0,
  storage: { kept: "indexeddb", persisted: true, allowed: 38e9, refused: false },
  insecure: false,
  help: { on: true, blocks: 4_000, coming: 96, note: "" },
  files: [file],
  lookup: null,
};

Deno.test("titleText() and leadText() say how many copies go when the tab is closed", () => {
  assert.equal(
    titleText(state),
    "This tab stores 4,096 extra copies (1.07 GB) and seeds them to 1 node.",
  );
  assert.match(
    leadText(state),
    /^When you close this tab, 4,096 extra copies stay in this browser/,
  );
  const memory: TabState = { ...state, storage: { ...state.storage, kept: "memory" } };
  assert.match(leadText(memory), /permanently/);
  const alone: TabState = { ...state, nodes: [], trouble: "refused" };
  assert.match(titleText(alone), /no node is connected/);
  assert.match(leadText(alone), /Not connected: refused/);
});

Deno.test("the page says that the nodes have every block only if a node has confirmed it", () => {
  const withSole = (sole: Partial<TabState["sole"]>) => ({
    ...state,
    sole: { ...state.sole, ...sole },
  });
  assert.match(leadText(state), /The nodes have every block/);
  assert.match(leadText(withSole({ isConfirmed: false })), /No node has confirmed yet/);
  assert.match(
    leadText(withSole({ uploads: 1 })),
    /again\. 1 upload is not saved in the pool yet\.$/,
  );
  const last = withSole({ blocks: 3 });
  assert.equal(titleText(last), "This tab has 3 blocks that no online node has.");
  assert.match(leadText(last), /^Keep this tab open/);
  assert.match(leadText({ ...last, mode: "paused" }), /^Continue seeding/);
  assert.match(safetyText(last), /^This tab has the last copy of 3 blocks/);
});

Deno.test("a file's error appears once, and the used space never exceeds the shown limit", () => {
  const failures: Partial<TabFile>[] = [
    { phase: "stuck", blocks: 0 },
    { phase: "stuck" },
    { phase: "stuck", blocks: 0, cut: 5 },
    { phase: "unnamed", cut: 10 },
  ];
  for (const failure of failures) {
    const shown = { ...state, files: [{ ...file, note: "the reason", ...failure }] };
    assert.equal((filesMarkup(shown) + addedMarkup(shown)).match(/the reason/g)?.length, 1);
  }
  assert.equal(spaceText(state), "1.07 of 2.00 GB");
  assert.equal(spaceText(state, 1e9), "1.00 GB: removes 70.0 MB");
});

Deno.test("markup of the tab's page escapes names and notes wherever they show", () => {
  const bad: TabFile = { ...file, name: hostile, note: hostile, phase: "unnamed", cut: 5 };
  const shown: TabState = {
    ...state,
    files: [bad, { ...bad, phase: "stuck" }],
    nodes: [{ id: "n", name: hostile }],
    help: { ...state.help, note: hostile },
    peer: hostile,
    lookup: { key: hostile, hops: [{ node: hostile, ms: 1 }], owners: [hostile] },
  };
  for (
    const markup of [
      ...[filesMarkup(shown), addedMarkup(shown), browserMarkup(shown), lookupMarkup(shown)],
    ]
  ) {
    assert.ok(!markup.includes("<img"), markup);
    assert.ok(markup.includes("&#60;img"), markup);
  }
});

Deno.test("noticesMarkup() shows at most two, the worst first", () => {
  assert.equal(noticesMarkup(state, true), "");
  const worst: TabState = {
    ...state,
    insecure: true,
    storage: { ...state.storage, kept: "memory", refused: true },
  };
  const markup = noticesMarkup(worst, false);
  assert.equal(markup.match(/class="notice/g)?.length, 2);
  assert.match(markup, /storage is full.*cannot store data/s);
});

Deno.test("quotaStep() finds the slider's place for every step and for what lies between", () => {
  for (const [index, bytes] of quotaSteps.entries()) assert.equal(quotaStep(bytes), index);
  assert.equal(quotaStep(2 ** 30), 5);
  assert.equal(quotaStep(1), 0);
});
