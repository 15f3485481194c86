// Bodies in chunks, signed or not: whole, damaged, and beyond the limits.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash, createHmac } from "node:crypto";
import { fc } from "../../../../property.ts";
import { trailersMax } from "../../../../../shared/base/request_limits.ts";
import { unframed } from "../../../../../server/api/s3/chunk_frames.ts";
import { S3Error } from "../../../../../server/api/s3/s3_error.ts";
import { cuts, damaged, inPieces, seeded } from "../../../../hostile_input.ts";

const seal = { key: new Uint8Array(32), date: "20260101T000000Z", scope: "s", signature: "seed" };
const chunks = fc.array(fc.uint8Array({ minLength: 1, maxLength: 100 }), { maxLength: 4 });
const hashOf = (bytes: Uint8Array) => createHash("sha256").update(bytes).digest("hex");

function framed(parts: readonly Uint8Array[], isSigned: boolean): Uint8Array {
  const none = new Uint8Array(0);
  let last = seal.signature;
  return Buffer.concat([...parts, none].flatMap((part) => {
    const lines = [seal.date, seal.scope, last, hashOf(none), hashOf(part)];
    const text = ["AWS4-HMAC-SHA256-PAYLOAD", ...lines].join("\n");
    last = createHmac("sha256", seal.key).update(text).digest("hex");
    const head = `${part.length.toString(16)}${isSigned ? `;chunk-signature=${last}` : ""}\r\n`;
    return [Buffer.from(head), part, Buffer.from("\r\n")];
  }));
}

/** The bytes that came out, and the status of the refusal. */
async function read(body: ReadableStream<Uint8Array>, isSigned: boolean) {
  const options = { seal: isSigned ? seal : undefined, onTrailer: () => undefined };
  const pieces: Uint8Array[] = [];
  let status: number | undefined;
  try {
    for await (const piece of unframed(body, options)) pieces.push(piece);
  } catch (error) {
    if (!(error instanceof S3Error)) throw error;
    status = error.status;
  }
  return { bytes: Buffer.concat(pieces), status };
}

Deno.test("unframed() gives the bytes of all chunks, however the body is cut", () =>
  fc.assert(
    fc.asyncProperty(chunks, cuts, fc.boolean(), async (parts, lengths, isSigned) => {
      const found = await read(inPieces(framed(parts, isSigned), lengths), isSigned);
      assert.deepEqual(found, { bytes: Buffer.concat(parts), status: undefined });
    }),
    seeded(200),
  ));

Deno.test("unframed() blames the client for a damaged body, and passes no wrong signed byte", () => {
  const bodies = fc.tuple(chunks, fc.boolean()).chain(([parts, isSigned]) =>
    damaged(fc.constant(framed(parts, isSigned))).map((body) => ({ parts, isSigned, body }))
  );
  return fc.assert(
    fc.asyncProperty(bodies, cuts, async ({ parts, isSigned, body }, lengths) => {
      const { bytes, status } = await read(inPieces(body, lengths), isSigned);
      assert.ok(status === undefined || status < 500, `status ${status}`);
      if (!isSigned) return;
      const sent = Buffer.concat(parts);
      assert.deepEqual(bytes, status === undefined ? sent : sent.subarray(0, bytes.length));
    }),
    seeded(1_000),
  );
});

Deno.test("unframed() refuses a huge signed chunk, and headers without end", async () => {
  const statusOf = async (text: string, isSigned: boolean) =>
    (await read(inPieces(Buffer.from(text), [999]), isSigned)).status;
  assert.equal(await statusOf("ffffffff\r\n", true), 400);
  assert.equal(await statusOf(`0\r\n${"a:b\r\n".repeat(trailersMax)}\r\n`, false), undefined);
  assert.equal(await statusOf(`0\r\n${"a:b\r\n".repeat(trailersMax + 1)}\r\n`, false), 400);
});
