// Sums on other threads are those of this thread, whatever the pieces and the other bodies are.

import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { checkedBody } from "../../../../../server/api/s3/checked_body.ts";
import { sumsHere, SumThreads } from "../../../../../server/api/s3/sum_threads.ts";

const bytes = randomBytes(2 * 2 ** 20 + 5);
const hexOf = (digests: readonly Uint8Array[]) => digests.map((one) => one.toHex());

Deno.test("SumThreads sums many bodies at once, and fails those that run when it stops", async () => {
  const threads = new SumThreads();
  const kinds = ["md5", "crc32", "xxhash3"] as const;
  await Promise.all(Array.from({ length: 18 }, async (_, at) => {
    const body = bytes.subarray(0, at === 0 ? bytes.length : (at - 1) * 2 ** 17);
    const [there, here] = [threads.begin(kinds, undefined), sumsHere(kinds)];
    const step = 700_001 - at * 30_000;
    for (let from = 0; from < body.length; from += step) {
      const piece = new Uint8Array(body.subarray(from, from + step));
      await there.update(piece);
      piece.fill(0);
    }
    await here.update(body);
    assert.deepEqual(hexOf(await there.end()), hexOf(await here.end()));
  }));
  const running = threads.begin(kinds, undefined);
  await running.update(bytes);
  threads.stop();
  await assert.rejects(async () => await running.end(), /the node is stopping/);
});

Deno.test("checkedBody() checks the signed hash of a large body on another thread", async () => {
  const threads = new SumThreads();
  const read = async (sent: Uint8Array) => {
    const headers = [
      ["x-amz-content-sha256", createHash("sha256").update(bytes).digest("hex")],
      ["content-length", String(bytes.length)],
    ] as const;
    const request = { method: "PUT", target: "/a/b", headers, body: ReadableStream.from([sent]) };
    const body = checkedBody(request, { threads });
    await Array.fromAsync(body.bytes);
    return body.md5();
  };
  try {
    assert.equal(await read(bytes), createHash("md5").update(bytes).digest("hex"));
    await assert.rejects(read(bytes.toReversed()), { code: "XAmzContentSHA256Mismatch" });
  } finally {
    threads.stop();
  }
});

Deno.test("SumThreads reports why a thread stopped while it had all buffers of a body", async () => {
  const threads = new SumThreads();
  const sums = threads.begin(["md5"], undefined);
  const updated = sums.update(bytes);
  threads.stop();
  await assert.rejects(updated, /the node is stopping/);
  await assert.rejects(sums.end(), /the node is stopping/);
});
