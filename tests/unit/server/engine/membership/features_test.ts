// Switching on a feature in the first moments of a node.

import assert from "node:assert/strict";
import { asNodeId } from "../../../../../shared/base/ids.ts";
import type { Roster } from "../../../../../shared/ring/roster.ts";
import { Features } from "../../../../../server/engine/membership/features.ts";
import { systemClock } from "../../../../../server/platform/work/clock.ts";

/** Switches a feature on at a node that has its roster at the second look, and a profile later. */
function useWith(state: "alive" | "dead"): Promise<void> {
  const id = asNodeId("a");
  let looks = 0;
  let features: Roster["features"] = [];
  const sleep = () => Promise.resolve(void looks++);
  return new Features({
    consensus: {
      roster: () =>
        looks < 1 ? undefined : { epoch: 1, members: [{ id }], features } as unknown as Roster,
      propose: () => void (features = [{ name: "versions", since: 2 }]),
    },
    members: () => [{
      id,
      name: "a",
      state,
      ...(looks < 3 ? { version: "" } : { version: "0.3.0", features: ["versions"] }),
    }],
    marked: () => [],
    clock: { ...systemClock, sleep },
  }).use("versions", new AbortController().signal);
}

Deno.test("use() waits for the profile of a live member, but not for an offline one", async () => {
  await useWith("alive");
  await assert.rejects(useWith("dead"), { code: "conflict", message: /version unknown/ });
});
