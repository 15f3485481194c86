// Saving an edited text keeps the bytes of its other lines, and reads back as it was typed.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { decodeStored, encodeStored, typedOf } from "../../../../../server/api/http/stored_text.ts";

/** The bytes after an edit of the text. */
async function saved(bytes: Uint8Array, edit: (text: string) => string) {
  const stored = await decodeStored(bytes);
  assert.ok(stored);
  const text = typedOf(edit(typedOf(stored.text)));
  return Buffer.from(await encodeStored({ ...stored, text }));
}

Deno.test("an empty line after a lone CR is saved", async () => {
  const bytes = await saved(Buffer.from("50%\r100%\n"), (text) => text.replace("100%", ""));
  assert.equal(typedOf(bytes.toString()), "50%\n\n");
});

Deno.test("a text keeps both of two byte order marks", async () => {
  const bytes = await saved(Buffer.from("\ufeff\ufeffa\nb"), (text) => text.replace("b", "c"));
  assert.equal(bytes.toString(), "\ufeff\ufeffa\nc");
});

Deno.test("flawed UTF-16 keeps its flaws, and never garbles what is added", async () => {
  const wide = (text: string) => Buffer.from(`\ufeff${text}`, "utf16le");
  const save = async (bytes: Uint8Array, text: string) =>
    Buffer.from(await encodeStored({ text, encoding: "UTF-16-LE", isAssumed: true, bytes }));
  assert.deepEqual(await save(wide("a\ud83d\nb"), "a\ufffd\nbc"), wide("a\ud83d\nbc"));
  const cut = wide("abc").subarray(0, -1);
  await assert.rejects(save(cut, "ab\ufffd\nmore"), /would garble/);
  assert.deepEqual(await save(cut, "abc\nmore"), wide("abc\nmore"));
});
