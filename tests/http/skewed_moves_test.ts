// Tests folder renames on a node whose clock is slow. To that node, changes made just before the
// rename appear to be later than the rename's start. The node must not mistake them for changes
// made during the rename.

import assert from "node:assert/strict";
import { MovedClock } from "../pool/stories/moved_clock.ts";
import { withOffice } from "./office.ts";
import { move, put } from "./past_steps.ts";
import type { Ask } from "./team.ts";

const cases: Record<string, { prepare(bob: Ask): Promise<unknown>; expected: string }> = {
  "moves a file to a name that it has just left": {
    async prepare(bob) {
      await move(bob, "bob/b/x", "bob/c/x");
      await move(bob, "bob/c/x", "bob/a/x");
    },
    expected: "first",
  },
  "keeps a moved file whose old name was reused and deleted": {
    async prepare(bob) {
      await put(bob, { "bob/a/x": "second" });
      await bob("DELETE /api/files/bob/a/x");
    },
    expected: "first",
  },
  "replaces a moved file whose old name was reused": {
    prepare: (bob) => put(bob, { "bob/a/x": "second" }),
    expected: "second",
  },
};

for (const [title, { prepare, expected }] of Object.entries(cases)) {
  Deno.test(`a merge on a node with a slow clock ${title}`, async () => {
    using clock = new MovedClock();
    await withOffice(async ({ bob }) => {
      await put(bob, { "bob/a/other": "other" });
      clock.aheadMs = 25_000;
      await put(bob, { "bob/a/x": "first" });
      clock.aheadMs = 0;
      await move(bob, "bob/a/x", "bob/b/x");
      await prepare(bob);
      const body = { from: "bob/a/", to: "bob/b/", replace: true };
      assert.deepEqual((await bob("POST /api/moves", { body })).json.stayed, []);
      assert.equal((await bob("GET /api/files/bob/b/x")).text, expected);
    });
  });
}

Deno.test("a link to a fixed version survives a rename on a node with a slow clock", async () => {
  using clock = new MovedClock();
  await withOffice(async ({ bob, link }) => {
    await put(bob, { "bob/a/x": "first" });
    clock.aheadMs = 50_000;
    const { id, url } = await link(bob, { kind: "files", names: ["bob/a/x"] });
    clock.aheadMs = 0;
    await move(bob, "bob/a/x", "bob/b/x");
    assert.equal((await bob(`GET ${url}`)).text, "first");
    assert.deepEqual((await bob("GET /api/links")).json.items.map((one) => one.id), [id]);
  });
});
