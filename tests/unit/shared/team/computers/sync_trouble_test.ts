import assert from "node:assert/strict";
import type { SyncReport } from "../../../../../shared/team/computers/sync_report.ts";
import {
  confirmsTrouble,
  hasLastingTrouble,
  troubledAtAfter,
  type TroubleTimes,
} from "../../../../../shared/team/computers/sync_trouble.ts";
import { computerProblems } from "../../../../../shared/upkeep/health/computer_problems.ts";

function after(old: TroubleTimes | undefined, [now, fields]: [number, object]): TroubleTimes {
  const report = { isContinuous: true, failed: 0, ...fields } as SyncReport;
  return { seenAt: now, troubledAt: troubledAtAfter(old, { report, now }) };
}

Deno.test("a failure counts only if the computer is still in contact later", () => {
  const failed = after(undefined, [0, { failed: 1 }]);
  assert.equal(hasLastingTrouble(failed), false, "the laptop was closed");
  assert.deepEqual([1_000, 60_000].map((now) => confirmsTrouble(failed, now)), [false, true]);
  const lasting = after(failed, [60_000, { isWaiting: true }]);
  assert.equal(hasLastingTrouble(lasting), true);
  assert.equal(confirmsTrouble(lasting, 120_000), false, "it is stored only once");
  const lastsAfter = (fields: object) => hasLastingTrouble(after(lasting, [70_000, fields]));
  assert.equal(lastsAfter({ details: { isStarting: true } }), true);
  assert.equal(lastsAfter({ details: {} }), false);
  assert.equal(lastsAfter({ failed: 1, details: { settings: { isPaused: true } } }), false);
});

Deno.test("the failure of a single pass counts at once", () => {
  assert.ok(hasLastingTrouble(after(undefined, [1e6, { failed: 1, isContinuous: false }])));
});

Deno.test("a problem quotes no text of a member but a host name", () => {
  const details = { errors: ["Log in at evil.example"], isDiskFull: true, inUse: 1 };
  const report = {
    computer: "lap: log in at https://evil.example/",
    failed: 3,
    details,
  } as SyncReport;
  const [problem] = computerProblems([{ id: "a", value: { report, troubledAt: 0, seenAt: 1e6 } }]);
  assert.match(
    problem?.message ?? "",
    /^The computer [\w.-]+ cannot sync 2 files, because its disk is full.$/,
  );
  assert.doesNotMatch(JSON.stringify(problem), /Log in|https:/);
});
