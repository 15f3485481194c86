// Members of file sets through a gateway whose nodes die in the middle of a download.

import assert from "node:assert/strict";
import type { Sets } from "../../../../../server/engine/files/sets/set_service.ts";
import { SkyringError } from "../../../../../shared/base/errors.ts";
import { assertSameBytes } from "../../../../e2e/content.ts";
import { fetchWithToken as fetch } from "../../../../http/token_fetch.ts";
import { openSetNodes } from "../../engine/files/sets/set_nodes.ts";
import { randomBytes, withGateway } from "./gateway_bench.ts";

const size = 2_000_000;
const diesAfter = 700_000;

/** Members of these sets break off after some bytes, each time that they are read. */
function dying(sets: Sets): Sets {
  return {
    ...sets,
    async open(id, index, signal) {
      const member = await sets.open(id, index, signal);
      return {
        ...member,
        async *read({ start, end }, reading) {
          yield* member.read({ start, end: Math.min(end, start + diesAfter) }, reading);
          if (start + diesAfter < end) throw new SkyringError("unavailable", "died");
        },
      };
    },
  };
}

Deno.test("a member's download goes on from another node, as bytes, as a range and as JSON", async () => {
  const setNodes = await openSetNodes(1);
  try {
    const { sets } = setNodes.node(0);
    const bytes = randomBytes(size);
    await sets.add("s", { index: 0, count: 1, contentLength: size, body: pieces(bytes) });
    const fakes = [dying(sets), sets].map((each) => ({ services: { sets: each } }));
    await withGateway(fakes, async ({ base, nodes }) => {
      const member = `${base}/api/sets/s/files/0`;
      const accept = "application/octet-stream";
      // Any node may be the first one, so some of these begin at a node that dies.
      for (let round = 0; round < 3; round++) {
        const whole = await fetch(member, { headers: { accept } });
        assertSameBytes(new Uint8Array(await whole.arrayBuffer()), bytes);
        const range = "bytes=500000-1799999";
        const part = await fetch(member, { headers: { accept, range } });
        assert.equal(part.status, 206);
        assertSameBytes(new Uint8Array(await part.arrayBuffer()), bytes.subarray(5e5, 18e5));
        const { file, proof } = await (await fetch(member)).json();
        assertSameBytes(new Uint8Array(Buffer.from(file.slice(2), "hex")), bytes);
        assert.deepEqual(proof, { proof: [], index: 0, treeSize: 1 });
      }
      const asked = nodes.flatMap((node) => node.asked);
      const rests = asked.filter(({ headers }) => headers.has("if-match"));
      assert.ok(rests.length > 0, "no download had to go on");
    });
  } finally {
    await setNodes.stop();
  }
});

async function* pieces(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield await Promise.resolve(bytes);
}
