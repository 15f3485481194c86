import assert from "node:assert/strict";
import { createMatcher, parseWildcards } from "../../../../shared/names/search_words.ts";

Deno.test("a pattern matches the whole last segment, and a plain word any part of the path", () => {
  const names = ["tax/Été.PDF", "tax/a.pdf.bak", "old.pdf/a", "syntax/aba.pdf"];
  const find = (...words: string[]) => names.filter(createMatcher(words.map(parseWildcards)));
  assert.deepEqual(find("*.pdf"), ["tax/Été.PDF", "syntax/aba.pdf"]);
  assert.deepEqual(find("*.pdf", "syn"), ["syntax/aba.pdf"]);
  assert.deepEqual(find("tax/*.pdf"), ["tax/Été.PDF"]);
  assert.deepEqual(find("ete*"), ["tax/Été.PDF"]);
  assert.deepEqual(find('"syntax', 'aba"', "“*.pdf”"), ["syntax/aba.pdf"]);
  assert.deepEqual(find("«syntax", "aba»", "‚*.pdf‘"), ["syntax/aba.pdf"]);
  assert.deepEqual(find('"'), []);
  assert.deepEqual(find("a*a"), []);
  assert.deepEqual(find("*"), names);
  assert.ok(!createMatcher([parseWildcards(`${"*a".repeat(100)}*b`)])(`b${"a".repeat(900)}`));
});

Deno.test("repeated hyphens in a name can match on both sides of a wildcard", () => {
  const names = ["a-b", "a--b", "a---b", "a-x-b", "x--a--b"];
  const find = (word: string) => names.filter(createMatcher([parseWildcards(word)]));
  assert.deepEqual(find("a-*-b"), ["a--b", "a---b", "a-x-b"]);
  assert.deepEqual(find("a-*-*-b"), ["a---b"]);
  assert.deepEqual(find("x--a-*-b"), ["x--a--b"]);
  assert.deepEqual(find("a—b*"), ["a-b", "a--b", "a---b"]);
});
