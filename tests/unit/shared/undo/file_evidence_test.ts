import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { gzipSync } from "node:zlib";
import { evidenceOf } from "../../../../shared/undo/file_evidence.ts";

const noise = (seed: string, outputLength = 2_000) =>
  createHash("shake256", { outputLength }).update(seed).digest();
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
  Deno.test(`evidenceOf() is ${expected} for ${name}`, () => {
    assert.equal(evidenceOf({ before, after, isGuess: false }), expected);
  });
}

Deno.test("evidenceOf() accuses a guessed successor only if it is random", () => {
  const compiled = Buffer.from("\x01\x02\0\0code\0".repeat(100));
  assert.equal(evidenceOf({ before: prose, after: compiled, isGuess: true }), "opaque");
  assert.equal(evidenceOf({ before: prose, after: noise("a"), isGuess: true }), "encrypted");
});
