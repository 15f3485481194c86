import assert from "node:assert/strict";
import { conflictName } from "../../../../shared/sync/conflict_name.ts";

const place = { machine: "desk.example.org", day: "2026-12-26", number: 1 };

Deno.test("conflictName() names the machine and the day, and keeps the extension", () => {
  const mark = " (conflict on desk 2026-12-26)";
  assert.equal(conflictName("a.b/notes.txt", place), `a.b/notes${mark}.txt`);
  assert.equal(conflictName(".bashrc", place), `.bashrc${mark}`);
  assert.equal(conflictName("v1.2/", place), `v1.2${mark}`);
  assert.equal(conflictName("app/.git/index", place), `app/git${mark}/index`);
  assert.equal(
    conflictName("a", { ...place, machine: "Ann's/PC", number: 2 }),
    "a (conflict on Ann-s-PC 2026-12-26 2)",
  );
  assert.equal(conflictName("a", { ...place, machine: "" }), "a (conflict 2026-12-26)");
});

Deno.test("conflictName() shortens a name that would be too long for a disk", () => {
  const name = conflictName(`${"旅".repeat(83)}.txt`, place);
  assert.equal(name, `${"旅".repeat(73)} (conflict on desk 2026-12-26).txt`);
});
