import assert from "node:assert/strict";
import { PacedFetch } from "../../../../../server/engine/blocks/paced_fetch.ts";
import { cidOfDigest } from "../../../../../shared/blocks/cid.ts";

Deno.test("PacedFetch fails the queued small blocks after a timeout, but not after an abort", async () => {
  const paced = new PacedFetch();
  const block = { cid: cidOfDigest(new Uint8Array(32), "raw"), bytes: 100 };
  const countRequests = async (signal?: AbortSignal): Promise<number> => {
    let requests = 0;
    await Promise.all(Array.from({ length: 128 }, () =>
      paced.fetch({ ...block, signal }, () => {
        requests++;
        return Promise.resolve({ kind: "timeout" });
      })));
    return requests;
  };
  assert.equal(await countRequests(), 8, "one initial window");
  assert.equal(await countRequests(AbortSignal.abort()), 128);
});
