import assert from "node:assert/strict";
import { withVerbs } from "./verb_bench.ts";

Deno.test("kill says what happens to the node, and what to do next", () =>
  withVerbs(async ({ run }) => {
    const { said, complaints } = await run("kill", "node-1");
    assert.equal(said, "node-1 is being killed, as if it had crashed");
    assert.match(complaints, /Watch the repair.*start the node again/);
  }));
