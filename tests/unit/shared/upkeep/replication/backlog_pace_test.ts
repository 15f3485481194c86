// The remaining time of a background loop.

import assert from "node:assert/strict";
import { BacklogPace } from "../../../../../shared/upkeep/replication/backlog_pace.ts";

Deno.test("BacklogPace estimates only while a backlog shrinks, and ignores idle time", () => {
  const pace = new BacklogPace();
  const at = (minute, done, left) => pace.describe({ now: minute * 60_000, done, left });
  assert.deepEqual(
    [at(0, 0, 0), at(100, 0, 7_260), at(101, 60, 7_200), at(102, 60, 7_200)],
    ["", "", "; about 2 h left", ""],
  );
});
