import assert from "node:assert/strict";
import { createPrng } from "../../../../shared/base/prng.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { fixedNodes, sendRead } from "../../../../web/edge/upstream.ts";
import { inVirtualTime } from "../../../sim/erasure/virtual_time.ts";

/** Returns the node that serves a read, if the first one needs ten minutes for these paths. */
async function servingNode(slowPaths: string[], options = {}): Promise<string> {
  const realFetch = globalThis.fetch;
  globalThis.fetch = async (url, { signal }) => {
    if (slowPaths.some((path) => url === `first${path}`)) await waitFor(600_000, signal);
    signal.throwIfAborted();
    return new Response(null);
  };
  try {
    const upstream = { nodes: fixedNodes(["first", "second"]), calls: { left: Infinity } };
    const request = { method: "GET", target: "/file", headers: new Headers(), ...options };
    return (await inVirtualTime(createPrng(1), () => sendRead(upstream, request))).origin;
  } finally {
    globalThis.fetch = realFetch;
  }
}

Deno.test("sendRead() waits for a slow node, but not for a frozen or stalled one", async () => {
  assert.equal(await servingNode(["/file"]), "first");
  assert.equal(await servingNode(["/file", "/health"]), "second");
  assert.equal(await servingNode(["/file"], { stallMsMax: 60_000 }), "second");
});
