import assert from "node:assert/strict";
import { StallCounter, timingFindings } from "../../../../../shared/upkeep/health/overload.ts";

Deno.test("StallCounter takes only repeated, recent stalls for overload", () => {
  const stalls = new StallCounter();
  const after = (minute: number): boolean => {
    stalls.add(minute * 60_000);
    return stalls.isOverloaded(minute * 60_000);
  };
  assert.deepEqual([0, 10, 20, 21].map(after), [false, false, false, true]);
  assert.equal(stalls.isOverloaded(26 * 60_000), false);
});

Deno.test("timingFindings() blames the disk or the network, whichever is slow", () => {
  const findings = timingFindings([
    { node: "a", syncMs: 5, blockMs: null, error: null },
    { node: "b", syncMs: 2_000, blockMs: 5, error: null },
    { node: "c", syncMs: 5, blockMs: 4_000, error: null },
    { node: "d", syncMs: null, blockMs: null, error: "Cannot reach d" },
  ]);
  assert.deepEqual(
    findings.map(({ state, todo = "" }) => [state, /disk|network/.exec(todo)?.[0]]),
    [["good", undefined], ["warning", "disk"], ["warning", "network"], ["warning", undefined]],
  );
});
