import assert from "node:assert/strict";
import { TaskLines } from "../../../../../server/backup/scheduled/task_lines.ts";

function linesOf(kind: "run" | "restore", warnings: number): string[] {
  const output = new TaskLines(kind);
  output.say("the result");
  for (let at = 0; at < warnings; at++) output.warn(`skipped user ${at}: the name is in use`);
  return output.lines;
}

Deno.test("TaskLines keeps the result and the last warnings of a run", () => {
  const lines = linesOf("run", 300);
  assert.deepEqual([lines.length, lines[0]], [12, "the result"]);
  assert.match(lines[11], /user 299/);
});

Deno.test("TaskLines keeps all that a restore skips, or says how much it omits", () => {
  assert.equal(linesOf("restore", 300).length, 301);
  const lines = linesOf("restore", 5_000);
  assert.equal(lines[0], "the result");
  assert.match(
    lines.at(-1) ?? "",
    new RegExp(`omitted ${(5_002 - lines.length).toLocaleString("en")} `),
  );
});
