// The tally of contents in a pool with more files than it compares.

import assert from "node:assert/strict";
import { ContentTally } from "../../../../shared/files/content_tally.ts";
import { noEntry } from "../../../../shared/files/file_entry.ts";

Deno.test("ContentTally counts large and renamed contents once among many small files", () => {
  const tally = new ContentTally({ cutoff: 0, bytesOf: ({ size }) => size });
  const deleted = (cid, size) => ({ ...noEntry, expiring: [{ cid, size, replacedAt: 1 }] });
  const renamed = { ...deleted("draft", 1), current: { cid: "empty", size: 0, isRenamed: true } };
  tally.add("a/video", deleted("video", 1_000));
  tally.add("a/renamed", renamed);
  for (let at = 0; at < 120_000; at++) tally.add(`b/${at}`, deleted(`small${at}`, 2));
  tally.add("c/video", { ...noEntry, current: { cid: "video", size: 1_000 } });
  tally.add("c/renamed", renamed);
  const spareBytes = new Map([["a", 1], ["b", 240_000]]);
  assert.deepEqual(tally.totals(), { permanentBytes: 1_000, spareBytes });
});
