import assert from "node:assert/strict";
import { fc } from "../../../property.ts";
import { ByteReader } from "../../../../shared/base/byte_reader.ts";
import { ByteWriter } from "../../../../shared/base/byte_writer.ts";

Deno.test("ByteReader.text() gives what was written, whatever similar texts came before", () => {
  const text = fc.array(fc.constantFrom("a", "b", "é", "€", "\0"), { maxLength: 4 })
    .map((characters) => characters.join(""));
  fc.assert(fc.property(fc.array(text), (texts) => {
    const out = new ByteWriter(1);
    for (const each of texts) out.text(each);
    const from = new ByteReader(out.done());
    assert.deepEqual(texts.map(() => from.text(100)), texts);
    assert.equal(from.atEnd, true);
  }));
});
