import assert from "node:assert/strict";
import { fc } from "../../../property.ts";
import {
  csvLine,
  jsonText,
  repairedJson,
  urlComponent,
  xmlCharacters,
} from "../../../../shared/base/well_formed.ts";

Deno.test("jsonText() replaces unpaired surrogates, and changes nothing else", () => {
  const unit = fc.constantFrom("\\", "ud800", "\ud83d", "\ude00", "\udfff", '"', "\0", "\ud7ff");
  fc.assert(fc.property(fc.string({ unit }), (text) => {
    const repaired = text.toWellFormed();
    assert.equal(jsonText({ [text]: [text] }), JSON.stringify({ [repaired]: [repaired] }));
  }));
});

Deno.test("repairedJson() keeps the layout and the escaped pairs of a document", () => {
  const kept = String.raw`[ "\uD83D\uDE00", "\\ud800", `;
  assert.equal(repairedJson(String.raw`${kept}"\uD800" ]`), `${kept}"\ufffd" ]`);
});

Deno.test("xmlCharacters() replaces only the characters that XML forbids", () => {
  assert.equal(xmlCharacters("\0\x1f\ud800\ufffe\uffff"), "\ufffd".repeat(5));
  const allowed = "\t\r\n <\x7f\ud7ff\ue000\u{10000}\u{10ffff}";
  assert.equal(xmlCharacters(allowed), allowed);
});

Deno.test("csvLine() quotes each cell, and disarms formulas", () => {
  assert.equal(csvLine(['a,"b"\n', "=1", "", "\0"]), `"a,""b""\n","'=1","","\ufffd"\r\n`);
});

Deno.test("urlComponent() accepts an unpaired surrogate", () => {
  assert.equal(urlComponent("a/\ud800"), "a%2F%EF%BF%BD");
});
