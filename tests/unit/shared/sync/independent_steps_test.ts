import assert from "node:assert/strict";
import { independentSteps } from "../../../../shared/sync/independent_steps.ts";
import type { Step } from "../../../../shared/sync/sides.ts";

Deno.test("independentSteps() omits transfers that depend on a waiting step", () => {
  const free: Step[] = [
    { deed: "push", name: "private/" },
    { deed: "push", name: "private/f" },
    { deed: "keep both", name: "both" },
  ];
  const steps: Step[] = [
    ...free,
    { deed: "delete there", name: "a.txt" },
    { deed: "push", name: "a.txt.locked" },
    { deed: "move here", name: "new", from: "old" },
    { deed: "pull", name: "old" },
    { deed: "set mode here", name: "closed/" },
    { deed: "pull", name: "closed/f" },
    { deed: "push", name: "unrequested" },
  ];
  const names = ["private/f", "both", "a.txt", "a.txt.locked", "new", "old", "closed/f"];
  assert.deepEqual(independentSteps(steps, { names, common: new Map() }), free);
});
