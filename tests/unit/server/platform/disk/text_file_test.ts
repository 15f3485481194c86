// Small text files, as editors and shells save them.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { readTextFile } from "../../../../../server/platform/disk/text_file.ts";

const text = "Küche/\n*.日本\n";
const windows = text.replaceAll("\n", "\r\n");

function read(content: string | Uint8Array): string | undefined {
  const path = Deno.makeTempFileSync();
  try {
    Deno.writeFileSync(path, typeof content === "string" ? Buffer.from(content) : content);
    return readTextFile(path);
  } finally {
    Deno.removeSync(path);
  }
}

Deno.test("readTextFile() gives one text for all encodings and line ends", () => {
  for (const form of [text, windows, `\uFEFF${windows}`, text.replaceAll("\n", "\r")]) {
    assert.equal(read(form), text);
    assert.equal(read(Buffer.from(`\uFEFF${form}`, "utf16le")), text);
    assert.equal(read(Buffer.from(`\uFEFF${form}`, "utf16le").swap16()), text);
  }
  assert.equal(read(""), "");
  assert.equal(read(`\uFEFFa\n\uFEFFb\n`), "a\nb\n");
  assert.equal(read("Icon\r\r\nIcon[\r]\n"), "Icon\r\nIcon[\r]\n");
});

Deno.test("readTextFile() names the line that it would have to guess", () => {
  const refusal = { code: "bad_setting", message: /line 2 is not UTF-8/ };
  // Ключ in Windows-1251, hasło in Windows-1250, "mê" or "mę", appended UTF-16, and no text.
  for (const hex of ["caebfef7", "686173b36f", "6dea", "62000d00", "61620000"]) {
    assert.throws(() => read(Buffer.from(`610a${hex}0a`, "hex")), refusal);
  }
  assert.match(read(Buffer.from("2320caebfef70a6b65790a", "hex")) ?? "", /\nkey\n$/);
});

Deno.test("readTextFile() tells a missing file from one that it cannot use", () => {
  assert.equal(readTextFile(`${import.meta.dirname}/none`), undefined);
  assert.throws(() => readTextFile(`${import.meta.dirname}`), /it is a folder/);
  assert.throws(() => read("a".repeat(5 * 2 ** 20)), /larger than 4 MiB/);
});
