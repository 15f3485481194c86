import assert from "node:assert/strict";
import { creditWindowBytes, KiB, MiB } from "../../../../shared/base/limits.ts";
import { LineWindow, type Transfer } from "../../../../shared/peer/line_window.ts";

interface Line {
  readonly mbit: number;
  readonly roundTripMs: number;
  readonly blockBytes?: number;
}

/**
 * Sends blocks over a line with an endless queue, within the peer's credit.
 * @returns how long it took, and the longest time that a vote would have waited in the queue
 */
function upload(window: LineWindow | undefined, line: Line, startAt = 0) {
  const { mbit, roundTripMs, blockBytes: bytes = MiB } = line;
  const block = { peer: "a", bytes };
  const flying: { readonly transfer: Transfer | undefined; readonly answerAt: number }[] = [];
  let [now, freeAt, queuedMs] = [startAt, startAt, 0];
  for (let left = 200 * MiB / bytes; left > 0 || flying.length > 0;) {
    const mayTry = left > 0 && (flying.length + 1) * bytes <= creditWindowBytes;
    const waitMs = mayTry ? window?.waitMs(block, now) ?? 0 : Infinity;
    const [oldest] = flying;
    if (waitMs === 0) {
      freeAt = Math.max(freeAt, now) + bytes * 8 / (mbit * 1_000);
      queuedMs = Math.max(queuedMs, freeAt - now);
      flying.push({ transfer: window?.start(block, now), answerAt: freeAt + roundTripMs });
      left -= 1;
    } else if (oldest !== undefined && oldest.answerAt <= now + waitMs) {
      now = Math.max(now, oldest.answerAt);
      flying.shift();
      if (oldest.transfer) window?.end(oldest.transfer, { bytes, now });
    } else now += Math.ceil(waitMs);
  }
  return { tookMs: now - startAt, queuedMs };
}

Deno.test("LineWindow fills a slow line, and keeps its queue short", () => {
  for (const mbit of [20, 50, 100]) {
    for (const roundTripMs of [2, 30, 100]) {
      for (const blockBytes of [256 * KiB, MiB]) {
        const line = { mbit, roundTripMs, blockBytes };
        const { tookMs, queuedMs } = upload(new LineWindow(), line);
        const seen = JSON.stringify({ ...line, tookMs, queuedMs });
        assert.ok(upload(undefined, line).tookMs / tookMs > 0.9 && queuedMs < 750, seen);
      }
    }
  }
});

Deno.test("LineWindow costs a fast line at most three round trips", () => {
  for (const mbit of [1_000, 10_000]) {
    for (const roundTripMs of [1, 20, 150]) {
      const line = { mbit, roundTripMs };
      const lostMs = upload(new LineWindow(), line).tookMs - upload(undefined, line).tookMs;
      assert.ok(lostMs <= 3 * roundTripMs, JSON.stringify({ ...line, lostMs }));
    }
  }
});

Deno.test("LineWindow follows a line that becomes slow, and fast again", () => {
  const window = new LineWindow();
  const [fast, slow] = [{ mbit: 1_000, roundTripMs: 5 }, { mbit: 20, roundTripMs: 5 }];
  upload(window, fast);
  upload(window, slow, 1e6);
  assert.ok(upload(window, slow, 2e6).queuedMs < 750);
  assert.ok(upload(window, fast, 3e6).tookMs < 1.05 * upload(undefined, fast).tookMs);
});

Deno.test("LineWindow lets a silent peer hold up another one only for a while", () => {
  const window = new LineWindow();
  window.start({ peer: "silent", bytes: MiB }, 0);
  assert.equal(window.waitMs({ peer: "silent", bytes: MiB }, 60_000), Infinity);
  const waitMs = window.waitMs({ peer: "other", bytes: MiB }, 0);
  assert.ok(waitMs > 0 && waitMs <= 2_000);
  assert.equal(window.waitMs({ peer: "other", bytes: MiB }, waitMs), 0);
});

Deno.test("LineWindow does not take slow answers for a slow line", () => {
  for (const roundTripMs of [300, 600, 1_000]) {
    const line = { mbit: 1_000, roundTripMs };
    const wasQuick = new LineWindow();
    upload(wasQuick, { ...line, roundTripMs: 5 });
    for (const window of [new LineWindow(), wasQuick]) {
      upload(window, line, 1e6);
      const share = upload(undefined, line).tookMs / upload(window, line, 2e6).tookMs;
      assert.ok(share > 0.85, JSON.stringify({ ...line, share }));
    }
  }
});

Deno.test("LineWindow does not take a quick small block for a fast line", () => {
  const window = new LineWindow();
  const bytes = 20 * KiB;
  window.end(window.start({ peer: "a", bytes }, 0), { bytes, now: 1 });
  assert.ok(upload(window, { mbit: 20, roundTripMs: 2 }, 10).queuedMs < 750);
});
