import assert from "node:assert/strict";
import { createPrng } from "../../../../shared/base/prng.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { fixedNodes, sendRead, sendWrite } from "../../../../web/edge/upstream.ts";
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

Deno.test("a node moves to the end after a proxy's error, but not after its own", async () => {
  const realFetch = globalThis.fetch;
  const own = { "skyring-version": "1" };
  const outages = [502, 503, 504, 521, 530].map((status) => [status, {}, true]);
  try {
    for (const [status, headers, isOutage] of [...outages, [504, own, false], [507, {}, false]]) {
      globalThis.fetch = (url) =>
        Promise.resolve(new Response(null, url === "first/file" ? { status, headers } : {}));
      for (const [method, send] of [["GET", sendRead], ["PUT", sendWrite]]) {
        const warnings = [];
        const nodes = fixedNodes(["first", "second"], (...line) => warnings.push(line.join(": ")));
        await send({ nodes, calls: { left: 9 } }, { method, target: "/file", headers: {} });
        assert.equal(nodes.origins()[0], isOutage ? "second" : "first", `${method} ${status}`);
        const expected = `Cannot reach first: a proxy responded with ${status}`;
        assert.deepEqual(warnings, isOutage ? [expected] : []);
      }
    }
  } finally {
    globalThis.fetch = realFetch;
  }
});
