// The cache of the lists of leaves that crowds download.

import assert from "node:assert/strict";
import { LeafLists } from "../../../../../../server/engine/access/links/leaf_lists.ts";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { crowdLeavesMax } from "../../../../../../shared/base/crowd_limits.ts";
import { MiB } from "../../../../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../../../../shared/blocks/cid.ts";

const cidOf = (seed: number) => cidOfDigest(new Uint8Array(32).fill(seed), "raw");

Deno.test("LeafLists builds one list for all requests, and evicts by size", async () => {
  const lists = new LeafLists();
  let builds = 0;
  const get = (seed: number) =>
    lists.get(cidOf(seed), () => {
      builds += 1;
      const cid = cidOf(seed);
      return Promise.resolve({ cid, leaves: Array(crowdLeavesMax).fill({ cid, size: MiB }) });
    });
  const all = [...await Promise.all([get(0), get(0)]), await get(0)];
  assert.deepEqual([builds, new Set(all).size, all[0]?.count], [1, 1, crowdLeavesMax]);
  for (const seed of [1, 2, 3, 4, 0]) await get(seed);
  assert.equal(builds, 6);
});

Deno.test("LeafLists retries after an outage, but not after a refusal", async () => {
  const lists = new LeafLists();
  const fail = (code: "unavailable" | "bad_request") =>
    lists.get(cidOf(0), () => Promise.reject(new SkyringError(code, "Cannot list the leaves")));
  await assert.rejects(fail("unavailable"), { code: "unavailable" });
  await assert.rejects(fail("bad_request"), { code: "bad_request" });
  await assert.rejects(fail("unavailable"), { code: "bad_request" });
});
