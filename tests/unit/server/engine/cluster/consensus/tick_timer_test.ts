// How often the consensus machine gets its clock: often while something goes on, else seldom.

import assert from "node:assert/strict";
import { asLineage, asNodeId, asSlot, type Slot } from "../../../../../../shared/base/ids.ts";
import type { ConsensusMessage } from "../../../../../../shared/cluster/consensus/consensus_port.ts";
import {
  isRoutine,
  TickTimer,
} from "../../../../../../server/engine/cluster/consensus/tick_timer.ts";

/** A timer over a clock that jumps to the next tick. */
function timed({ isLarge = false } = {}) {
  let [now, awaited, moving] = [0, false, false];
  let next: { readonly at: number; readonly action: () => void } | undefined;
  const ticks: number[] = [];
  const timer = new TickTimer({
    tick: () => void ticks.push(now),
    isAwaited: () => awaited,
    isMoving: () => moving,
    isLarge: () => isLarge,
    now: () => now,
    later: (ms, action) => {
      assert.equal(next, undefined, "one timer at a time");
      next = { at: now + ms, action };
      return () => void (next = undefined);
    },
  });
  return {
    timer,
    await: (is: boolean) => void (awaited = is),
    move: (is: boolean) => void (moving = is),
    /** The ticks of some time. */
    run(ms: number): number {
      const [end, before] = [now + ms, ticks.length];
      while (next !== undefined && next.at <= end) {
        const { at, action } = next;
        [now, next] = [at, undefined];
        action();
      }
      now = end;
      return ticks.length - before;
    },
  };
}

Deno.test("TickTimer ticks seldom while nothing happens, and often for a while after stir()", () => {
  const { timer, run } = timed();
  timer.start();
  assert.equal(run(1_000), 4);
  run(100);
  timer.stir();
  assert.equal(run(25), 1, "at once, not after the rest");
  assert.ok(run(475) >= 18);
  assert.ok(run(1_000) <= 5);
  timer.stop();
  assert.equal(run(1_000), 0);
  timer.stir();
  assert.equal(run(1_000), 0, "stopped");
});

Deno.test("TickTimer ticks often while a caller waits", () => {
  const { timer, run, await: wait } = timed();
  wait(true);
  timer.start();
  assert.equal(run(2_000), 80);
  wait(false);
  run(250);
  assert.equal(run(1_000), 4);
  timer.stop();
});

Deno.test("TickTimer ticks often while registers move, but waits a minute at most", () => {
  const { timer, run, move } = timed();
  move(true);
  timer.start();
  timer.moved();
  run(25);
  assert.equal(run(2_000), 80);
  move(false);
  run(250);
  assert.equal(run(1_000), 4);
  move(true);
  timer.moved();
  run(60_250);
  assert.equal(run(1_000), 4, "a member is away");
  timer.stop();
});

Deno.test("TickTimer of a large pool ticks often only while a caller waits", () => {
  const { timer, run, move, await: wait } = timed({ isLarge: true });
  move(true);
  timer.start();
  run(200);
  timer.moved();
  assert.equal(run(50), 1, "an event does not postpone the tick");
  assert.equal(run(1_000), 4);
  wait(true);
  timer.stir();
  assert.equal(run(1_000), 40);
  timer.stop();
});

Deno.test("isRoutine() tells greetings from messages that begin something", () => {
  const peer = asNodeId("peer");
  const say = (body: ConsensusMessage["body"]) => {
    const message: ConsensusMessage = { lineage: asLineage("a".repeat(64)), epoch: 1, body };
    return {
      heard: { kind: "message" as const, from: peer, message },
      sent: { kind: "send" as const, to: peer, message },
    };
  };
  const [hello, get] = [say({ kind: "hello" }), say({ kind: "get", ask: 1, key: "k" })];
  const tick = { kind: "tick" as const, wallMs: 0 };
  assert.ok(isRoutine(tick, []));
  assert.ok(isRoutine(tick, [hello.sent]));
  assert.ok(isRoutine(hello.heard, []));
  assert.ok(!isRoutine(hello.heard, [get.sent]));
  const ask = (slots: readonly Slot[]) => say({ kind: "settled?", ask: 1, slots }).sent;
  assert.ok(!isRoutine(tick, [ask([asSlot(1)])]));
  const have = say({ kind: "have", ask: 1, key: "k", sole: false, accepted: null, value: null });
  assert.ok(isRoutine(get.heard, [have.sent]));
  assert.ok(!isRoutine(have.heard, []));
});
