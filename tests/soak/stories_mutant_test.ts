// Injects a bug into the nodes, to show that the stories' check "Reports" can fail.

import assert from "node:assert/strict";
import { loadBroken } from "../sim/broken_copy.ts";
import { simulate } from "../sim/world/simulate.ts";

const steps = ["write", "delete", "empty the trash"];

Deno.test('the check "Reports" fails if a purge only claims to delete files', async () => {
  const [{ Storyteller }, { plotOf }] = await loadBroken({
    name: "stories",
    folders: ["server", "tests/pool"],
    patched: "server",
    patches: [{
      file: "engine/files/past_files.ts",
      from: "const isKept = held === due.length && !overridesHold;",
      to: "const isKept = true;",
    }],
    files: ["tests/pool/stories/story.ts", "tests/pool/stories/plot.ts"],
  });
  await simulate(0, async () => {
    await using teller = await Storyteller.open(1);
    const plot = (model, seed) => plotOf(steps)(model, seed).take(steps.length);
    let failure: string | undefined;
    for (let seed = 1; seed <= 10 && failure === undefined; seed++) {
      failure = await teller.tell(seed, { shrinkMs: 0, plot });
    }
    assert.match(failure ?? "", /breaks: 12\. .*was left out silently/s);
  });
});
