// Which buffers are freed early, and when.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { bodyChunks } from "../../../../../../server/api/http/body_chunks.ts";
import { readSmall } from "../../../../../../server/api/http/requests.ts";
import { pushBytes } from "../../../../../../server/engine/blocks/push.ts";
import {
  adoptPiece,
  freeBehind,
} from "../../../../../../server/platform/net/sockets/socket_buffers.ts";
import {
  createTestPool,
  inVirtualTime,
  pieces,
  testBytes,
} from "../../../engine/blocks/test_pool.ts";

const bytes = 65_536;

Deno.test("freeBehind() frees an adopted buffer with its last bytes", () => {
  const piece = new Uint8Array(bytes);
  adoptPiece(piece);
  freeBehind(piece.subarray(0, bytes - 1));
  assert.equal(piece.length, bytes);
  freeBehind(piece.subarray(bytes - 1));
  assert.equal(piece.length, 0);
  freeBehind(piece);
});

Deno.test("freeBehind() leaves buffers alone that other code may use", () => {
  const [foreign, shared] = [new Uint8Array(bytes), new Uint8Array(2 * bytes)];
  adoptPiece(shared.subarray(bytes));
  freeBehind(foreign);
  freeBehind(shared.subarray(bytes));
  assert.deepEqual([foreign.length, shared.length], [bytes, 2 * bytes]);
});

Deno.test("a small body of one piece stays whole after a push, as the value of a key must", () =>
  inVirtualTime(async (clock) => {
    const piece = new Uint8Array(bytes);
    adoptPiece(piece);
    const value = await readSmall({ body: ReadableStream.from([piece]) }, bytes);
    await pushBytes(createTestPool({ nodes: 1, clock }).ports(0), ReadableStream.from([value]));
    assert.equal(value.length, bytes);
  }));

Deno.test("a push frees the buffers of an HTTP body, and stores the right bytes", () =>
  inVirtualTime(async (clock) => {
    const content = testBytes(8 * 2 ** 20 + 5);
    const ports = createTestPool({ nodes: 1, clock }).ports(0);
    const seen: Uint8Array[] = [];
    const server = createServer(async (incoming, outgoing) => {
      const noted = async function* () {
        for await (const piece of bodyChunks(incoming, {})) {
          seen.push(piece);
          yield piece;
        }
      };
      outgoing.end((await pushBytes(ports, noted())).root);
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    try {
      const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
      const root = await (await fetch(url, { method: "PUT", body: content.slice() })).text();
      assert.equal(root, (await pushBytes(ports, pieces(content))).root);
      const kept = seen.reduce((sum, { length }) => sum + length, 0);
      assert.ok(kept < content.length / 2, `${kept} bytes were left to the collector`);
    } finally {
      server.closeAllConnections();
      await once(server.close(), "close");
    }
  }));
