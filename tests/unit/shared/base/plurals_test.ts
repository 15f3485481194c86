import assert from "node:assert/strict";
import { agreeing, nounFor } from "../../../../shared/base/plurals.ts";
import { counted } from "../../../../shared/base/words.ts";

Deno.test("nounFor() gives the plural for every count but one", () => {
  const nouns = ["block", "extra copy", "key", "hash", "address", "batch", "box"];
  assert.deepEqual(nouns.map((noun) => nounFor(1, noun)), nouns);
  const plurals = ["blocks", "extra copies", "keys", "hashes", "addresses", "batches", "boxes"];
  for (const count of [0, 2]) assert.deepEqual(nouns.map((noun) => nounFor(count, noun)), plurals);
});

Deno.test("agreeing() gives verbs and pronouns the form of their count", () => {
  const words = ["stays", "is", "was", "has", "its", "tries", "passes", "uses", "matches"];
  assert.deepEqual(words.map((word) => agreeing(1, word)), words);
  assert.deepEqual(
    words.map((word) => agreeing(3, word)),
    ["stay", "are", "were", "have", "their", "try", "pass", "use", "match"],
  );
});

Deno.test("counted() groups digits, and follows the same rule", () => {
  assert.equal(counted(1, "extra copy", "stays"), "1 extra copy stays");
  assert.equal(counted(1200, "extra copy", "stays"), "1,200 extra copies stay");
});
