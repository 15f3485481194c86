import assert from "node:assert/strict";
import { PollDeadline } from "../../../../../server/apps/gateway/poll_deadline.ts";

Deno.test("PollDeadline gives a LAN node no extra time, even after a slow response", () => {
  const deadline = new PollDeadline(2_000);
  deadline.noteResponse({ sentAt: 0, now: 2 });
  deadline.noteResponse({ sentAt: 1_000, now: 2_900 });
  deadline.noteTimeout();
  assert.equal(deadline.allowanceMs, 0);
});

Deno.test("PollDeadline backs off for a distant node, up to a limit", () => {
  const deadline = new PollDeadline(2_000);
  deadline.noteResponse({ sentAt: 0, now: 100 });
  const allowances = Array.from({ length: 6 }, () => {
    const { allowanceMs } = deadline;
    deadline.noteTimeout();
    return allowanceMs;
  });
  const [first = 0, second = 0] = allowances;
  assert.ok(first >= 400 && first < 2_000);
  assert.equal(2_000 + second, 2 * (2_000 + first));
  assert.equal(2_000 + deadline.allowanceMs, 30_000);
  deadline.noteResponse({ sentAt: 1_000, now: 1_100 });
  assert.ok(deadline.allowanceMs <= first);
});
