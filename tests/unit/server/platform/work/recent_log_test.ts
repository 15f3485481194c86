// The log lines that a node keeps for the dashboard.

import assert from "node:assert/strict";
import { createLog } from "../../../../../server/platform/work/log.ts";
import { RecentLog } from "../../../../../server/platform/work/recent_log.ts";

function open(): RecentLog {
  return new RecentLog(
    (level) => createLog({ format: "text", level, write() {}, now: Date.now }),
    "debug",
  );
}

Deno.test("RecentLog hides secrets from readers and from searches", () => {
  const log = open();
  log.secrets = () => ['a"HUSH', undefined];
  const values = [
    'it is a"HUSH',
    `sky1${"hush".repeat(5)}`,
    "https://anna:HUSH@host/",
    "/s/HUSH/a",
    "/invitation/HUSH",
    "/?token=HUSH",
    "/b?X-Amz-Signature=HUSH",
    "Bearer HUSH",
    new Error("Cannot read .skyring/records/pool-settings/HUSH: no quorum"),
    new Error("Cannot read .skyring/records/address/HUSH: no quorum"),
    { secret: "HUSH" },
  ];
  for (const value of values) log.warn("failed", { value, password: "two HUSH words", size: 5 });
  assert.deepEqual(log.read({ level: "debug", words: ["hush"] }).lines, []);
  assert.equal(log.read({ level: "warn", words: ["FAILED", "size=5"] }).matches, values.length);
});

Deno.test("RecentLog is bounded, and keeps an error among many routine lines", () => {
  const log = open();
  log.error("disk_failed");
  for (let count = 1; count <= 2_000; count++) log.debug("step", { count });
  const { lines, matches } = log.read({ level: "debug", words: [] });
  assert.deepEqual([lines.length, matches, lines[0]?.text], [200, 501, "step count=2000"]);
  assert.equal(log.read({ level: "info", words: [] }).lines[0]?.text, "disk_failed");
});
