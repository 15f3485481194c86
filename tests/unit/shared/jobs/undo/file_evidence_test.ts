import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { brotliCompressSync, gzipSync } from "node:zlib";
import { evidenceOf } from "../../../../../shared/jobs/undo/file_evidence.ts";
import { takeSample } from "../../../../../shared/jobs/undo/file_formats.ts";
import { damaged, documentOf, extensions, layouts, noise } from "./damaged_files.ts";

async function compare(before: Uint8Array, after: Uint8Array, [from, to] = ["a", "a"]) {
  const sample = async (name: string, bytes: Uint8Array) => ({
    name,
    ...await takeSample(
      bytes.length,
      ({ start, end }) => Promise.resolve(bytes.subarray(start, end)),
    ),
  });
  return evidenceOf({
    before: await sample(from, before),
    after: await sample(to, after),
    isGuess: from !== to,
  });
}

const headed = (head: string, seed: string) =>
  Buffer.concat([Buffer.from(head, "latin1"), noise(seed)]);
const prose = Buffer.from("The quick brown fox jumps over the lazy dog.\n".repeat(20));
const [jpeg, age] = ["\xff\xd8\xff\xe0", "age-encryption.org/v1\n-> X25519 "];

const cases: readonly (readonly [string, Uint8Array, Uint8Array, string])[] = [
  ["text that became random", prose, noise("a"), "encrypted"],
  ["a short text that became random", Buffer.from("good 1\n"), noise("a", 50), "encrypted"],
  ["text that became base64", prose, Buffer.from(noise("a").toString("base64url")), "encrypted"],
  ["text behind the header of openssl", prose, headed("Salted__", "a"), "encrypted"],
  ["a photo that became random", headed(jpeg, "a"), noise("b"), "encrypted"],
  ["a photo that became zeros", headed(jpeg, "a"), new Uint8Array(500), "encrypted"],
  ["a photo that became text", headed(jpeg, "a"), prose, "encrypted"],
  ["a photo exported again", headed(jpeg, "a"), headed(jpeg, "b"), "intact"],
  ["a photo in another format", headed(jpeg, "a"), headed("\x89PNG", "b"), "intact"],
  ["an edited text", prose, Buffer.from("Gr\xfc\xdfe\n", "latin1"), "intact"],
  ["text saved as UTF-16", prose, Buffer.from("\ufeffHello", "utf16le"), "intact"],
  ["text that was compressed", prose, gzipSync(prose), "intact"],
  ["text that the client now encrypts", prose, headed(age, "a"), "opaque"],
  ["a file that the client had encrypted", headed(age, "a"), noise("b"), "opaque"],
  ["random bytes before and after", noise("a"), noise("b"), "opaque"],
  ["an emptied file", prose, new Uint8Array(0), "opaque"],
];

for (const [name, before, after, expected] of cases) {
  Deno.test(`evidenceOf() is ${expected} for ${name}`, async () => {
    assert.equal(await compare(before, after), expected);
  });
}

Deno.test("evidenceOf() accuses a guessed successor only if it is random", async () => {
  const compiled = Buffer.from("\x01\x02\0\0code\0".repeat(100));
  assert.equal(await compare(prose, compiled, ["a", "b"]), "opaque");
  assert.equal(await compare(prose, noise("a"), ["a", "b"]), "encrypted");
});

for (const [family, layout] of Object.entries(layouts)) {
  Deno.test(`evidenceOf() recognizes the layout ${family}, with or without a new name`, async () => {
    for (const name of extensions.map((extension) => `a.${extension}`)) {
      for (const before of [2_000, 9_000, 200_000].map((size) => documentOf(name, size))) {
        for (const to of [name, name + layout.extension]) {
          const evidence = await compare(before, damaged(before, layout), [name, to]);
          assert.equal(evidence, to === "a.cad" ? "opaque" : "encrypted", `${to} ${before.length}`);
        }
      }
    }
  });
}

Deno.test("evidenceOf() does not accuse edits, conversions or other text encodings", async () => {
  for (const name of extensions.map((extension) => `a.${extension}`)) {
    const before = documentOf(name);
    assert.notEqual(await compare(before, documentOf(name, 6_300), [name, name]), "encrypted");
    const results = {
      "a.jxl": headed("\xff\n", "a"),
      "a.aac": noise("a", 6_500),
      "a.ts": noise("a", 9_000),
      "a.newcodec": noise("a", 3_000),
      [`${name}.gz`]: gzipSync(before),
      [`${name}.br`]: brotliCompressSync(before),
    };
    for (const [to, after] of Object.entries(results)) {
      assert.notEqual(await compare(before, after, [name, to]), "encrypted", `${name} to ${to}`);
    }
  }
  for (
    const text of ["Grüße 😀 aus Köln\n".repeat(900), "漢字一二三".repeat(2_000), "Привет, мир"]
  ) {
    const utf16 = () => Buffer.from(text, "utf16le");
    const utf32 = new Uint8Array(
      Uint32Array.from([...text], (one) => one.codePointAt(0) ?? 0).buffer,
    );
    for (const after of [utf16(), utf16().swap16(), utf32]) {
      assert.equal(await compare(Buffer.from(text), after), "intact");
      assert.equal(await compare(after, Buffer.from(text)), "intact");
    }
  }
});
