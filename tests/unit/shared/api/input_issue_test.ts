import assert from "node:assert/strict";
import * as v from "valibot";
import { explainIssue } from "../../../../shared/api/input_issue.ts";

const names = v.pipe(v.array(v.pipe(v.string(), v.maxLength(3))), v.minLength(1), v.maxLength(2));
const shape = v.strictObject({
  pick: v.union([v.strictObject({ name: v.string() }), v.strictObject({ names })]),
  size: v.optional(v.union([v.string(), v.pipe(v.number(), v.integer(), v.maxValue(9))])),
  mode: v.optional(v.pipe(v.number(), v.maxValue(7, "expected a file mode"))),
});
const pick = { name: "a" };

Deno.test("explainIssue() names the field and the limit, even inside a union", () => {
  for (
    const [input, text, limit] of [
      [{ pick: { names: ["a", "b", "c"] } }, "pick.names: it has 3 items; the limit is 2", 2],
      [{ pick: { names: [] } }, "pick.names: it has 0 items; the minimum is 1", 1],
      [{ pick: { names: ["a", "long"] } }, "pick.names.1: it has 4 characters; the limit is 3", 3],
      [{ pick, size: 10 }, "size: it is 10; the limit is 9", 9],
      [{ pick, size: 1.5 }, "size: 1.5 is not a whole number"],
      [{ pick, size: true }, "size: expected (string | number), but got true"],
      [{ pick, mode: 8 }, "mode: expected a file mode", 7],
      [{ pick, other: 1 }, "other: it is not a known field"],
      [{}, "pick: it is required"],
      [7, "expected Object, but got 7"],
    ]
  ) {
    const fault = explainIssue(v.safeParse(shape, input, { abortEarly: true }).issues[0]);
    assert.deepEqual([fault.text, fault.limit], [text, limit]);
  }
});
