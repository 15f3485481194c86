// A node's trusted clock: what it notices, saves and reports.

import assert from "node:assert/strict";
import { TrustedClock } from "../../../../../../server/engine/cluster/consensus/trusted_clock.ts";
import { firstEvidence } from "../../../../../../shared/base/trusted_time.ts";

const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];

function machine() {
  const wall = Date.UTC(2030, 0, 1, 4);
  const state = { wall, running: 0, bootTime: 0, saved: firstEvidence(wall), saves: 0 };
  const start = (ports = {}) =>
    new TrustedClock({
      saved: state.saved,
      followsCrash: false,
      save: (saved) => Promise.resolve(void Object.assign(state, { saved }).saves++),
      wall: () => state.wall,
      running: () => state.running,
      uptime: () => state.wall - state.bootTime,
      shared: () => undefined,
      ...ports,
    });
  const run = async (clock: TrustedClock, ms: number) => {
    for (let ran = 0; ran < ms; ran += minute) {
      state.wall += minute;
      state.running += minute;
      await clock.review();
    }
  };
  return { state, start, run };
}

Deno.test("TrustedClock notices a jump in the first call after it", () => {
  const { state, start } = machine();
  const [clock, before] = [start(), state.wall];
  state.wall += 45 * day;
  assert.equal(clock.trusted(), before);
  assert.deepEqual(clock.report().timeGap, { hours: 45 * 24, waitHours: 24, at: state.wall });
  state.wall -= 46 * day;
  assert.equal(clock.trusted(), state.wall);
});

Deno.test("TrustedClock keeps its wait across a stop, and loses ten minutes in a crash", async () => {
  const { state, start, run } = machine();
  state.wall += 45 * day;
  const first = start();
  await run(first, 12 * hour + 5 * minute);
  await first.save();
  await run(start(), 6 * hour + 9 * minute);
  const third = start({ followsCrash: true });
  await run(third, 5 * hour + 45 * minute);
  assert.equal(state.wall - third.trusted(), 45 * day);
  await run(third, 11 * minute);
  assert.equal(third.trusted(), state.wall);
  assert.deepEqual(state.saved.gaps, []);
});

Deno.test("TrustedClock adopts a member's gap only if it is older than its evidence", async () => {
  const { state, start, run } = machine();
  const clock = start();
  clock.follow(() => "confirmed");
  const timeGap = { hours: 10 * 24, waitHours: 2, at: state.wall };
  clock.observe({ timeGap: { ...timeGap, at: state.wall + 10 * day } });
  assert.equal(clock.trusted(), state.wall, "that member's clock differs from this one");

  clock.observe({ timeGap });
  await run(clock, hour);
  assert.deepEqual([state.wall - start().trusted(), clock.strict()], [10 * day, 0]);
  await run(clock, hour);
  clock.observe({ timeGap });
  assert.equal(clock.trusted(), state.wall, "two new nodes cannot renew each other's wait");

  const old = start({ saved: { ...firstEvidence(state.wall), sinceMs: state.wall - 11 * day } });
  old.observe({ timeGap });
  assert.equal(old.trusted(), state.wall, "it saw those days pass");
});

Deno.test("TrustedClock saves only once a day while nothing waits", async () => {
  const { state, start, run } = machine();
  await run(start(), 2 * day - 2 * hour);
  assert.equal(state.saves, 2);
});

Deno.test("TrustedClock tells a clock that was set from a machine that slept", () => {
  const { state, start } = machine();
  const clock = start();
  state.wall += 45 * day;
  assert.equal(clock.evidence().isSuspect, false);
  state.wall += 45 * day;
  state.bootTime += 45 * day;
  assert.equal(clock.evidence().isSuspect, true);
});

Deno.test("TrustedClock notices a step that follows the correction of another", () => {
  const { state, start } = machine();
  const clock = start();
  const seen = [45, -45, 45, -2, -2, -41, 4].map((days) => {
    state.wall += days * day;
    state.bootTime += days * day;
    return clock.evidence().isSuspect;
  });
  assert.deepEqual(seen, [true, false, true, true, true, false, true]);
});

Deno.test("TrustedClock shares its strict time only with nodes on its machine", async () => {
  const { state, start, run } = machine();
  const [alone, old] = [start(), start({ shared: () => [] })];
  for (let days = 0; days < 9; days++) {
    state.wall += day;
    await Promise.all([alone.review(), old.review()]);
  }
  assert.deepEqual([alone.report().strictTime, old.report().strictTime], [undefined, old.strict()]);
  const young = start({ saved: firstEvidence(state.wall), shared: () => [old.strict()] });
  await run(young, minute);
  assert.ok(young.strict() > 0 && young.strict() === old.strict());
  assert.equal(young.report().strictTime, undefined, "it does not repeat the other's time");
});

Deno.test("TrustedClock saves each new day at the pool's maintenance time", async () => {
  const [startedAt, saves] = [Date.parse("2030-01-01T10:00Z"), [] as number[]];
  let ms = 0;
  const clock = new TrustedClock({
    saved: firstEvidence(startedAt),
    followsCrash: false,
    save: ({ wallMs }) => Promise.resolve(void saves.push(new Date(wallMs).getUTCHours())),
    wall: () => startedAt + ms,
    running: () => ms,
    uptime: () => ms,
    bootId: undefined,
    shared: () => undefined,
    maintenanceTime: () => ({ value: 18 * 3_600_000 }),
  });
  for (; ms < 3 * 86_400_000; ms += 3_600_000) await clock.review();
  assert.deepEqual(saves, [10, 18, 18]);
});
