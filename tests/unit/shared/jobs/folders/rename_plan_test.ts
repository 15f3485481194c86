import assert from "node:assert/strict";
import { settingAttachments } from "../../../../../shared/jobs/folders/folder_settings.ts";
import { planRename } from "../../../../../shared/jobs/folders/rename_plan.ts";

const expiry = (prefix: string, more = {}) =>
  settingAttachments(
    { lifecycle: [{ id: prefix, isEnabled: true, days: 7, prefix, ...more }] },
    "box",
  );

/** Whether the rule of box/a/ moves to box/b/, which has files and a rule of its own. */
function moves(source, target): boolean {
  const plan = planRename({
    from: "box/a/",
    to: "box/b/",
    caller: { role: "admin", mayWrite: true, grants: [] },
    source,
    target,
    settings: { source: {}, target: {} },
    targetHeld: "files",
    hasAllFiles: false,
    start: undefined,
  });
  assert.equal(plan.moves.length + plan.ends.length, 1);
  return plan.moves.length === 1;
}

Deno.test("planRename() moves a rule that the target has too, however it is worded", () => {
  const reworded = expiry("b/tmp").map((item) => ({ ...item, text: "other words" }));
  assert.ok(moves(expiry("a/tmp"), reworded));
});

Deno.test("planRename() ends a rule that only reads the same as the target's", () => {
  const pairs = [
    [expiry("a/tmp"), expiry("b/log")],
    [expiry("a/", { bytesOver: 1 }), expiry("b/", { bytesOver: 1e9 })],
  ];
  for (const [source, target] of pairs) {
    assert.equal(source[0].text, target[0].text);
    assert.ok(!moves(source, target));
  }
});
