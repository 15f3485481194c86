import assert from "node:assert/strict";
import {
  knownZone,
  lastDailyTime,
  nextDailyTime,
} from "../../../../../server/platform/work/daily_time.ts";

Deno.test("a daily time occurs once a day at its local time while the clocks change", () => {
  const time = { value: 2.5 * 3_600_000, zone: "Europe/Berlin" };
  const days = {
    "2030-03-30T12:00Z": ["30T01:30", "31T01:30", "01T00:30", "02T00:30"],
    "2030-10-26T12:00Z": ["26T00:30", "27T00:30", "28T01:30", "29T01:30"],
  };
  for (const [start, expected] of Object.entries(days)) {
    const steps = Array.from({ length: 144 }, (_, step) => Date.parse(start) + step * 1_800_000);
    const found = [...new Set(steps.map((now) => lastDailyTime(now, time)))];
    assert.deepEqual(found.map((at) => new Date(at).toISOString().slice(8, 16)), expected);
    assert.deepEqual(found.slice(0, -1).map((at) => nextDailyTime(at, time)), found.slice(1));
  }
});

Deno.test("knownZone() corrects a zone's spelling, and knows no invented one", () => {
  assert.equal(knownZone("europe/berlin"), "Europe/Berlin");
  assert.equal(knownZone("Europe/Atlantis"), undefined);
});
