// Switching on a feature in the first moments of a node.

import assert from "node:assert/strict";
import { asNodeId } from "../../../../../../shared/base/ids.ts";
import type { Roster } from "../../../../../../shared/cluster/ring/roster.ts";
import { Features } from "../../../../../../server/engine/cluster/membership/features.ts";
import { systemClock } from "../../../../../../server/platform/work/clock.ts";

/**
 * Switches a feature on at a node that has its roster at the second look, and a profile later. It
 * places blocks by the new roster from the ninth look on. @returns how often it has looked
 */
async function useWith(state: "alive" | "dead", name = "new"): Promise<number> {
  const id = asNodeId("a");
  let looks = 0;
  let features: Roster["features"] = [];
  const sleep = () => Promise.resolve(void looks++);
  await new Features({
    consensus: {
      roster: () =>
        looks < 1 ? undefined : { epoch: 1, members: [{ id }], features } as unknown as Roster,
      propose: () => void (features = [{ name, since: 2 }]),
    },
    placing: () => looks < 9 ? undefined : { features } as unknown as Roster,
    members: () => [{
      id,
      name: "a",
      state,
      ...(looks < 3 ? { version: "" } : { version: "0.3.0", features: [name] }),
    }],
    marked: () => [],
    clock: { ...systemClock, sleep },
  }).use(name, new AbortController().signal);
  return looks;
}

Deno.test("use() waits for the profile of a live member, but not for an offline one", async () => {
  await useWith("alive");
  await assert.rejects(useWith("dead"), { code: "conflict", message: /version unknown/ });
});

Deno.test("use() does not need an offline member for a feature that every peer has", async () => {
  assert.equal(await useWith("dead", "private-past"), 9);
});

Deno.test("use() returns only when blocks are placed by the roster with the feature", async () => {
  assert.equal(await useWith("alive"), 9);
});
