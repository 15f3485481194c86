// The clock watch: a wrong clock is reported, a jump is noticed, and a node alone is never wrong.

import assert from "node:assert/strict";
import { HybridClock } from "../../../../../../shared/cluster/consensus/clock.ts";
import { ClockWatch } from "../../../../../../server/engine/cluster/consensus/clock_watch.ts";
import { asNodeId } from "../../../../../../shared/base/ids.ts";

const hour = 3_600_000;

function trustedClockOf(evidence = {}) {
  const idle = { follow() {}, observe() {}, suspect() {}, trusted: () => 0 };
  return { ...idle, hasGap: () => "timeGap" in evidence, evidence: () => evidence };
}

function watchOf(others: readonly (number | undefined)[], changes = {}) {
  const time = { wall: 1_700_000_000_000, steady: 0 };
  let woken = 0;
  const ids = others.map((_, at) => asNodeId(`node-${at}`));
  const clock = new HybridClock({ wall: () => time.wall, monotonic: () => time.steady });
  const watch = new ClockWatch({
    clock,
    askLastStamp: () => Promise.resolve(time.wall + 9_000),
    peers: () => ids,
    isElsewhere: () => true,
    members: () => ids,
    trustedClock: trustedClockOf(),
    ask: (peer) => {
      const ahead = others[ids.indexOf(peer)];
      return Promise.resolve(
        ahead === undefined ? undefined : { at: time.wall + ahead, evidence: {} },
      );
    },
    now: () => time.wall,
    monotonic: () => time.steady,
    ...changes,
  });
  const { step, onStart } = watch.worker();
  onStart?.(() => void woken++);
  const compare = () => step(new AbortController().signal);
  return { watch, clock, time, compare, woken: () => woken };
}

Deno.test("ClockWatch says nothing while most others agree", async () => {
  const { watch, compare, woken } = watchOf([20, -15, hour]);
  assert.throws(() => watch.assertRight(), { code: "not_ready", retriable: true });
  assert.equal(woken(), 1, "a refused write does not wait for the timer");
  await compare();
  assert.equal(watch.fault(), undefined);
  watch.assertRight();
});

Deno.test("ClockWatch of a large pool ignores members that it does not ask", async () => {
  const { watch, compare, woken } = watchOf(new Array(23).fill(0));
  await compare();
  watch.wake(asNodeId("node-20"));
  assert.equal(woken(), 0);
  watch.wake(asNodeId("node-2"));
  watch.wake();
  assert.equal(woken(), 2);
});

Deno.test("ClockWatch takes a confirmation only from another machine with the same time", async () => {
  const verdict = async (others: number[], changes = {}) => {
    const { watch, compare } = watchOf(others, changes);
    await compare();
    return watch.verdict();
  };
  const onlyOn = (id: string) => ({ isElsewhere: (peer) => peer === id });
  assert.equal(await verdict([]), "unknown");
  assert.equal(await verdict([0]), "confirmed");
  assert.equal(await verdict([hour]), "disputed");
  assert.equal(await verdict([0, hour], onlyOn("node-1")), "unknown");
  assert.equal(await verdict(new Array(20).fill(0), onlyOn("node-19")), "confirmed");
  const timeGap = { hours: 100, waitHours: 24 };
  const afterGap = (own: object, evidence: object) => ({
    trustedClock: trustedClockOf({ timeGap, isSuspect: false, uptimeMs: hour, ...own }),
    now: () => 0,
    ask: () => Promise.resolve({ at: 0, evidence }),
  });
  const waiting = { timeGap, isSuspect: false, sinceMs: 0, uptimeMs: 2 * hour };
  for (
    const [expected, own, other, why] of [
      ["confirmed", { isSuspect: true }, { sinceMs: 0 }, "it saw the time pass"],
      ["unknown", { isSuspect: true }, { sinceMs: 2 * hour }, "a new data folder"],
      ["unknown", { isSuspect: true }, waiting, "this clock was set"],
      ["unknown", {}, { ...waiting, isSuspect: true }, "that clock was set"],
      ["confirmed", {}, { ...waiting, uptimeMs: hour + 2_000 }, "another uptime"],
      ["confirmed", {}, { ...waiting, uptimeMs: hour - 2_000 }, "another uptime"],
      ["unknown", {}, { ...waiting, uptimeMs: hour + 1_000 }, "the same host"],
      ["unknown", {}, { ...waiting, uptimeMs: hour - 1_000 }, "the same host"],
      ["unknown", { bootId: "a" }, { ...waiting, bootId: "a" }, "the same kernel"],
      ["unknown", {}, { ...waiting, uptimeMs: undefined }, "no uptime"],
      ["unknown", { uptimeMs: undefined }, waiting, "no uptime"],
    ]
  ) assert.equal(await verdict([0], afterGap(own, other)), expected, why);
  assert.equal(await verdict(new Array(20).fill(0), afterGap({}, waiting)), "confirmed");
  const oneIsOff = { ...afterGap({}, waiting), members: () => ["node-0", "off"] };
  assert.equal(await verdict([0], oneIsOff), "unknown");
  const doubter = { now: () => 0, ask: () => Promise.resolve({ at: 0, evidence: waiting }) };
  assert.equal(await verdict([0], doubter), "unknown", "it doubts its own clock");
});

Deno.test("ClockWatch compares again soon while a member's machine is unknown", async () => {
  const [known, unknown] = [watchOf([0]), watchOf([0], { isElsewhere: () => undefined })];
  assert.ok((await unknown.compare()).restMs < (await known.compare()).restMs);
  assert.equal(unknown.watch.verdict(), "unknown");
});

Deno.test("ClockWatch voids a confirmation when the clock jumps", async () => {
  const { watch, time, compare } = watchOf([0]);
  await compare();
  time.wall += hour;
  assert.equal(watch.verdict(), "unknown");
});

Deno.test("ClockWatch says that the clock is off when most others differ", async () => {
  const ahead = watchOf([-hour, -hour, 3]);
  await ahead.compare();
  assert.match(ahead.watch.fault() ?? "", /clock off: it is .* ahead of/);
  assert.throws(() => ahead.watch.assertRight(), { code: "clock_off", retriable: true });
  const behind = watchOf([hour, hour + 5, hour - 5]);
  await behind.compare();
  assert.match(behind.watch.fault() ?? "", /clock off: it is .* behind/);
});

Deno.test("ClockWatch notices a jump at once, and is content after the next comparison", async () => {
  const { watch, time, compare, woken } = watchOf([0, 0]);
  await compare();
  time.steady += 60_000;
  time.wall += 60_000;
  assert.equal(watch.fault(), undefined, "time that passed is no jump");
  time.wall += hour;
  assert.match(watch.fault() ?? "", /jumped/);
  assert.equal(woken(), 1);
  await compare();
  assert.equal(watch.fault(), undefined, "the others agree with the new time");
});

Deno.test("ClockWatch keeps its judgement when nobody answers, and leaves a lone node alone", async () => {
  const silent = watchOf([undefined, undefined]);
  await silent.compare();
  assert.match(silent.watch.fault() ?? "", /being compared/);
  const alone = watchOf([]);
  await alone.compare();
  assert.equal(alone.watch.fault(), undefined);
});

Deno.test("ClockWatch follows the fastest clock that agrees with the majority", async () => {
  for (const [lead, ...others] of [[25_000, 3, 25_000], [3, 3, 45_000], [0, -9], [0, 45_000]]) {
    const { clock, time, compare } = watchOf(others);
    await compare();
    assert.equal(clock.now() - time.wall, lead);
  }
});

Deno.test("ClockWatch fetches the newest stamp of a member that has returned", async () => {
  const { watch, clock, time } = watchOf([0]);
  watch.catchUpWith(asNodeId("node-0"));
  await watch.caughtUp();
  assert.deepEqual([clock.now() - time.wall, watch.caughtUp()], [9_000, undefined]);
});
