import assert from "node:assert/strict";
import { RepairWindow } from "../../../../../shared/upkeep/replication/repair_window.ts";

/**
 * Simulates repair over a connection with an unlimited queue. `otherMs` is the queueing delay that
 * other traffic adds at a given time.
 * @returns repair's share of the bandwidth, and the longest queueing delay that repair caused, both
 * over the last 30 seconds
 */
function simulate(
  { mbit, roundTripMs, seconds }: Readonly<Record<"mbit" | "roundTripMs" | "seconds", number>>,
  otherMs: (now: number) => number = () => 0,
): { share: number; queueMs: number } {
  const window = new RepairWindow();
  const parts: { bytes: number; startedAt: number; now: number }[] = [];
  let [now, freeAt, inFlight, busyMs, queueMs] = [0, 0, 0, 0, 0];
  while (now < seconds * 1_000) {
    for (const bytes = window.partBytes; inFlight + bytes <= window.bytes; inFlight += bytes) {
      const sendMs = bytes / (mbit * 125);
      if (now > (seconds - 30) * 1_000) {
        [busyMs, queueMs] = [busyMs + sendMs, Math.max(queueMs, freeAt - now)];
      }
      freeAt = Math.max(freeAt, now) + sendMs;
      parts.push({ bytes, startedAt: now, now: freeAt + roundTripMs + otherMs(now) });
    }
    const part = parts.shift() ?? assert.fail("the window holds at least one part");
    now = Math.max(now, part.now);
    inFlight -= part.bytes;
    window.received({ ...part, now, isWindowFull: true });
  }
  return { share: busyMs / 30_000, queueMs };
}

Deno.test("RepairWindow fills an idle connection and keeps its queue short, even after an hour", () => {
  for (const mbit of [1, 10, 100]) {
    for (const roundTripMs of [10, 100, 300]) {
      for (const seconds of [40, 3_500]) {
        const { share, queueMs } = simulate({ mbit, roundTripMs, seconds });
        const seen = JSON.stringify({ mbit, roundTripMs, seconds, share, queueMs });
        assert.ok(share > 0.93 && queueMs < (mbit === 1 ? 300 : 100), seen);
      }
    }
  }
});

Deno.test("RepairWindow yields to other traffic without stopping, and recovers afterwards", () => {
  const otherMs = (now: number) => now > 10_000 && now < 60_000 ? 90 : 0;
  const { share } = simulate({ mbit: 20, roundTripMs: 100, seconds: 60 }, otherMs);
  assert.ok(share > 0.01 && share < 0.1, `${share}`);
  assert.ok(simulate({ mbit: 20, roundTripMs: 100, seconds: 95 }, otherMs).share > 0.93);
});
