import assert from "node:assert/strict";
import { type ListedVersion, planImport } from "../../../../../shared/files/buckets/import_plan.ts";
import type { LifecycleRule } from "../../../../../shared/files/buckets/lifecycle.ts";

/** The oldest first: `v2` is a version and `m2` a marker of that time, `n2` has the id null. */
function listOf(words: string): ListedVersion[] {
  return words.split(" ").filter(Boolean).reverse().map((word) => ({
    key: "logs/a",
    versionId: word.startsWith("n") ? "null" : word,
    writtenAt: Number(word[1]),
    isMarker: word.startsWith("m"),
    etag: word.startsWith("m") ? "" : word.slice(1),
  }));
}

const cases: readonly (readonly [string, string, Partial<LifecycleRule>, string])[] = [
  ["v1 m2 v3", "", {}, "copy copy copy"],
  ["v1 v2 v3", "v1 v2", {}, "present present copy"],
  ["v1 v2 v3", "v2", { noncurrentDays: 1 }, "expired present copy"],
  ["v1 v2 v3", "v2", { noncurrentDays: 1, prefix: "other/" }, "late present copy"],
  ["v1 v2 v3", "v2", { noncurrentDays: 30 }, "late present copy"],
  ["v1a v1b v1c", "v1c", { newerVersions: 1 }, "expired late present"],
  ["v1 v2", "v1 m9", { days: 1 }, "present copy"],
  ["v1", "v1 m9", { days: 1 }, "copy"],
  ["v1", "v1 m9", {}, "covered"],
  ["v1 m2", "v1 m2 m9", {}, "present present"],
  ["v1 v2", "v1 v9", {}, "present late"],
  // S3 dates an upload in parts by its beginning.
  ["v5 v4", "v5", {}, "present copy"],
  ["n2", "n1", {}, "copy"],
  ["n2", "n9", {}, "covered"],
  ["n2", "v1 v2", {}, "present"],
  ["v1 v2", "n2", {}, "late copy"],
];

Deno.test("planImport() brings the newest version, and covers no later file of the pool", () => {
  for (const [old, pool, rule, expected] of cases) {
    const rules = [{ id: "rule", isEnabled: true, ...rule }];
    const steps = planImport(listOf(old), { there: listOf(pool), rules, now: 9 * 86_400_000 });
    assert.equal(steps.map(({ step }) => step).join(" "), expected, `${old} into ${pool}`);
  }
});
