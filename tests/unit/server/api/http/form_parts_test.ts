// Forms that are whole, damaged, cut short, and with very many parts.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { setImmediate as turn } from "node:timers/promises";
import { fc } from "../../../../property.ts";
import { hasCode } from "../../../../../shared/base/errors.ts";
import { formParts } from "../../../../../server/api/http/form_parts.ts";
import { cuts, damaged, inPieces, seeded } from "../../../../hostile_input.ts";

const boundary = "b0undary";
const contents = fc.array(fc.uint8Array({ maxLength: 200 }), { minLength: 1, maxLength: 5 });

function partOf(bytes: Uint8Array, index: number): Buffer {
  const head = `--${boundary}\r\nContent-Disposition: form-data; name="${index}"\r\n\r\n`;
  return Buffer.concat([Buffer.from(head), bytes, Buffer.from("\r\n")]);
}

function formOf(parts: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat([...parts.map(partOf), Buffer.from(`--${boundary}--\r\n`)]);
}

function requestOf(body: ReadableStream<Uint8Array>): Request {
  const headers = { "content-type": `multipart/form-data; boundary=${boundary}` };
  return new Request("http://localhost/", { method: "POST", headers, body });
}

/** The parts that ended without an error, in hex, and the error. */
async function read(body: ReadableStream<Uint8Array>, { isSlow = false } = {}) {
  const whole: string[] = [];
  try {
    for await (const { bytes } of formParts(requestOf(body))) {
      if (isSlow) await turn();
      whole.push(Buffer.concat(await Array.fromAsync(bytes)).toString("hex"));
    }
    return { whole, error: undefined };
  } catch (error) {
    return { whole, error };
  }
}

const inHex = (parts: readonly Uint8Array[]) =>
  parts.map((one) => Buffer.from(one).toString("hex"));

Deno.test("formParts() gives every part, however the body is cut", () =>
  fc.assert(
    fc.asyncProperty(contents, cuts, fc.boolean(), async (parts, lengths, isSlow) => {
      const found = await read(inPieces(formOf(parts), lengths), { isSlow });
      assert.deepEqual(found, { whole: inHex(parts), error: undefined });
    }),
    seeded(200),
  ));

Deno.test("formParts() refuses a form that ends early, and gives no half part as a whole one", () =>
  fc.assert(
    fc.asyncProperty(contents, cuts, fc.nat(), fc.boolean(), async (parts, lengths, at, isSlow) => {
      const form = formOf(parts);
      const short = form.subarray(0, at % (form.length - "--\r\n".length));
      const { whole, error } = await read(inPieces(short, lengths), { isSlow });
      assert.ok(hasCode(error, "bad_request"), String(error));
      assert.deepEqual(whole, inHex(parts).slice(0, whole.length));
    }),
    seeded(300),
  ));

Deno.test("formParts() ends for any damaged form, with no other error than a refusal", () =>
  fc.assert(
    fc.asyncProperty(
      damaged(contents.map(formOf)),
      cuts,
      fc.boolean(),
      async (form, lengths, isSlow) => {
        const { error } = await read(inPieces(form, lengths), { isSlow });
        assert.ok(error === undefined || hasCode(error, "bad_request"), String(error));
      },
    ),
    seeded(600),
  ));

Deno.test("formParts() passes the error of a body on to the reader of its part", async () => {
  const broken = new Error("the client left");
  const body = ReadableStream.from((async function* () {
    yield partOf(new Uint8Array(1_000), 0);
    await turn();
    throw broken;
  })());
  assert.deepEqual(await read(body), { whole: [], error: broken });
});

Deno.test("formParts() stops reading a body while its small parts have no reader", async () => {
  let sent = 0;
  const body = ReadableStream.from((function* () {
    while (sent < 20_000) yield partOf(Uint8Array.of(1), sent++);
  })());
  const parts = formParts(requestOf(body));
  await parts.next();
  for (let before = -1; before !== sent; await turn()) before = sent;
  assert.ok(sent < 200, `${sent} parts were read`);
  await parts.return();
});
