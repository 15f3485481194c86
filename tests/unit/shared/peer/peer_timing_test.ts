import assert from "node:assert/strict";
import { asNodeId } from "../../../../shared/base/ids.ts";
import { KiB, MiB } from "../../../../shared/base/limits.ts";
import { createPrng } from "../../../../shared/base/prng.ts";
import { PeerTimingMachine, timingTickMs } from "../../../../shared/peer/peer_timing.ts";
import { createEventQueue } from "../../../sim/event_queue.ts";

const peer = asNodeId("peer");
const packetBytes = 1_400;

/** Two machines in virtual time, joined by an ordered connection that retransmits as TCP does. */
function simulate({ mbits = 1_000, roundTripMs = 0.4, loss = 0, seed = 1 } = {}) {
  const [events, prng] = [createEventQueue(0), createPrng(seed)];
  const state = { queueMs: 0, isFrozen: false, probes: 0 };
  const end = () => ({ timing: new PeerTimingMachine(() => {}), freeAt: 0, deliveredAt: 0 });
  const [near, far] = [end(), end()];
  const otherThan = (one: typeof near) => one === near ? far : near;

  function send(from: typeof near, bytes: number, onArrival = () => {}): void {
    if (from === far && state.isFrozen) return;
    for (let left = bytes; left > 0; left -= packetBytes) {
      const size = Math.min(left, packetBytes);
      from.freeAt = Math.max(from.freeAt, events.now) + size / (mbits * 125);
      let at = from.freeAt + roundTripMs / 2 + (from === near ? state.queueMs : 0);
      for (let lost = 0; lost < 2 && prng.chance(loss); lost++) {
        at += (roundTripMs + state.queueMs + 200) * 2 ** lost;
      }
      from.deliveredAt = Math.max(from.deliveredAt, at);
      events.put(from.deliveredAt, () => {
        otherThan(from).timing.received(peer, size);
        if (left === size) onArrival();
      });
    }
  }
  function tick(side: typeof near): void {
    for (const probe of side.timing.tick({ now: events.now, elapsedMs: timingTickMs })) {
      state.probes += 1;
      const echo = () => send(otherThan(side), 30, () => side.timing.answered(probe, events.now));
      send(side, 30, echo);
    }
    events.put(events.now + timingTickMs, () => tick(side));
  }
  function run(ms: number): void {
    for (const until = events.now + ms; events.runNext(until););
  }
  for (const side of [near, far]) {
    side.timing.reset(peer, { isConnected: true });
    tick(side);
  }
  run(10_000);
  return {
    timing: near.timing,
    state,
    run,
    request: (bytes: number, onReply: () => void) =>
      send(near, bytes, () => send(far, 50, onReply)),
  };
}

Deno.test("no deadline expires on a slow, distant, lossy or suddenly congested connection", () => {
  for (let seed = 1; seed <= 200; seed++) {
    const prng = createPrng(seed);
    const isLossy = seed % 2 === 0;
    const line = { mbits: 10 ** prng.int(3), roundTripMs: prng.between(12, 300), seed };
    const { timing, state, run, request } = simulate({ ...line, loss: isLossy ? 0.02 : 0 });
    const fail = () => assert.fail(`expired on ${JSON.stringify(line)}`);
    state.queueMs = isLossy ? 0 : 2_000;
    request(2 * MiB, timing.onStall(peer, 1_000, fail));
    for (let count = 0; count < 20; count++) {
      request(100, timing.onOverdue(peer, { workMs: 1_000 }, fail));
      run(1_000);
    }
    run(70_000);
  }
});

Deno.test("a frozen peer on a LAN stalls after the base time, even after earlier congestion", () => {
  const { timing, state, run } = simulate();
  let stalls = 0;
  timing.onStall(peer, 1_000, () => stalls += 1);
  state.queueMs = 800;
  run(10_000);
  const { smoothedMs, minMs } = timing.roundTrip(peer) ?? assert.fail("no estimate");
  assert.ok(smoothedMs - minMs > 700);
  assert.equal(timing.roundTrip(peer)?.isDistant, false);
  state.queueMs = 0;
  run(20_000);
  state.isFrozen = true;
  run(950);
  assert.deepEqual([stalls, timing.isStalled(peer, 1_000)], [0, false]);
  run(400);
  assert.deepEqual([stalls, timing.isStalled(peer, 1_000)], [1, true]);
});

Deno.test("an unanswered request expires alone, although the peer responds to probes", () => {
  const { timing, run } = simulate();
  const expired: string[] = [];
  timing.onOverdue(peer, { workMs: 500 }, () => expired.push("small"));
  timing.onOverdue(peer, { workMs: 500, sentBytes: 64 * KiB }, () => expired.push("large"));
  timing.onOverdue(peer, { workMs: 500, isProgressing: () => true }, () => expired.push("moving"));
  timing.onStall(peer, 500, () => expired.push("stall"));
  run(600);
  assert.deepEqual(expired, ["small"]);
  run(60_000);
  assert.deepEqual(expired, ["small", "large"]);
});

Deno.test("a pause of this process does not count against a peer", () => {
  const { timing } = simulate();
  let hasExpired = false;
  timing.onOverdue(peer, { workMs: 500 }, () => hasExpired = true);
  timing.tick({ now: 70_000, elapsedMs: 60_000 });
  assert.equal(hasExpired, false);
});

Deno.test("an idle peer is not probed, and a disconnected one is forgotten", () => {
  const { timing, state, run } = simulate({ roundTripMs: 100 });
  const { probes } = state;
  run(60_000);
  assert.deepEqual([state.probes, timing.isIdle], [probes, true]);
  assert.equal(Math.round(timing.roundTrip(peer)?.minMs ?? 0), 100);
  timing.reset(peer, { isConnected: false });
  assert.equal(timing.roundTrip(peer), undefined);
});

Deno.test("a transfer on a LAN is probed less often, and its stall is still noticed", () => {
  const probesOf = (roundTripMs: number): number => {
    const { timing, state, run, request } = simulate({ roundTripMs });
    let stalls = 0;
    timing.onStall(peer, 1_000, () => stalls += 1);
    state.probes = 0;
    for (let ms = 0; ms < 10_000; ms += 100) {
      request(16 * KiB, () => {});
      run(100);
    }
    const { probes } = state;
    state.isFrozen = true;
    run(1_350);
    assert.equal(stalls, roundTripMs < 1 ? 1 : 0);
    return probes;
  };
  const [near, distant] = [probesOf(0.4), probesOf(30)];
  assert.ok(near <= 22 && distant >= 70, `${near} and ${distant} probes in both directions`);
});
