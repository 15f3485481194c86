// The purge after an undone move ignores holds and ownership, so each doubt must prevent it.

import assert from "node:assert/strict";
import { noEntry } from "../../../../shared/files/file_entry.ts";
import { leftoversOf, undoKeptMs } from "../../../../shared/files/move_leftovers.ts";
import { shortCid } from "../../../../shared/files/renames.ts";
import { noFile, statesMax, unknownFile } from "../../../../shared/files/timeline.ts";
import { testBlock } from "../../../contract/block_fixture.ts";

const { cid } = testBlock(1, 10);
const content = shortCid(cid);
const arrival = { from: 10, content, other: "home/a", by: "anna" };
const gone = { from: 20, content: noFile };

/** Anna has moved home/a to team/a, and back. @returns what her undo purges at team/a */
function purged({ earlier = [arrival], entry = {}, origin = {}, renames = [], now = 30 } = {}) {
  const left = { ...noEntry, changedAt: 20, expiring: [{ cid }], timeline: [gone, ...earlier] };
  const entries = {
    "team/a": { ...left, ...entry },
    "home/a": { ...noEntry, current: { cid }, ...origin },
    "old/a": { ...noEntry, changedAt: 1 },
  };
  const lineage = { touching: () => renames };
  const undo = { origin: "home/a", user: "anna", since: 10, now, lineage };
  return leftoversOf("team/a", { ...undo, entryOf: (name) => entries[name] })?.cids ?? [];
}

Deno.test("an undone move purges only a copy that it left, and whose file is back", () => {
  assert.deepEqual(purged(), [cid]);
  const written = (state) => ({ earlier: [arrival, { from: 5, content: "other", ...state }] });
  const doubts = {
    "the name is in use again": {
      entry: { current: { cid: "other" }, timeline: [{ from: 20, content: "other" }, arrival] },
    },
    "the history may be cut": { earlier: Array(statesMax).fill(arrival) },
    "someone else moved it": { earlier: [{ ...arrival, by: "ben" }] },
    "it came from elsewhere": { earlier: [{ ...arrival, other: "elsewhere" }] },
    "the move is too old": { now: 10 + undoKeptMs },
    "the history shows no move": { earlier: [] },
    "another file was moved there too": written({ other: "elsewhere" }),
    "the history has a hole": written({ content: unknownFile }),
    "the same content was uploaded there": written({ content }),
    "another folder was renamed onto it": { renames: [{ from: "old/", to: "team/" }] },
    "the content is not back": { origin: { current: undefined } },
  };
  for (const [doubt, scene] of Object.entries(doubts)) assert.deepEqual(purged(scene), [], doubt);
});

Deno.test("an undone move keeps a bucket's version from before the move", () => {
  const kept = (writtenAt: number) =>
    purged({ entry: { expiring: [], objectVersions: [{ kind: "file", cid, writtenAt }] } });
  assert.deepEqual([kept(10), kept(9)], [[cid], []]);
});
