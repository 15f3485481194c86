// When the scrubber passes over all blocks, and when it need not.

import assert from "node:assert/strict";
import { Scrub } from "../../../../../../server/engine/upkeep/replication/scrub.ts";
import type { WorkerOptions } from "../../../../../../server/platform/work/workers.ts";
import { asCid } from "../../../../../../shared/base/ids.ts";
import type { VerifiableStore } from "../../../../../../shared/blocks/block_store.ts";
import { spanOf } from "../../../../shared/blocks/memory_store.ts";

const hour = 3_600_000;
const day = 24 * hour;
const startAt = 100 * day;

/** A scrubber that has just started, over blocks that were verified at these times. */
function started(times: readonly number[]) {
  const rows = times.map((verifiedAt, at) => {
    const place = String(at).padStart(5, "0");
    return { cid: asCid(place), place, bytes: 1, kind: "leaf" as const, touchedAt: 0, verifiedAt };
  });
  const page = (after = "", limit = 0) => rows.filter(({ cid }) => cid > after).slice(0, limit);
  const seen = { now: startAt, rounds: 0, read: 0 };
  const store = {
    verifiedSpan: (after: string | undefined, limit: number) => spanOf(page(after, limit)),
    listByPlace: (after: string | undefined, limit: number) => {
      if (after === undefined) seen.rounds++;
      return page(after, limit);
    },
    use: () => ({ blocks: rows.length, blockBytes: rows.length }),
    sizeOf: () => undefined,
    get: (cid: string) => {
      seen.read++;
      Object.assign(rows[Number(cid)] ?? {}, { verifiedAt: seen.now });
      return Promise.resolve(undefined);
    },
    markVerified: () => Promise.resolve(),
  };
  let step: WorkerOptions["step"] = () => Promise.reject();
  new Scrub({
    store: store as unknown as VerifiableStore,
    checkMark: { lastAt: () => null, note: () => Promise.resolve() },
    activity: { busy: false },
    clock: { now: () => seen.now, sleep: () => Promise.resolve() },
    workers: {
      start: (options) => {
        step = options.step;
        return { wake: () => undefined };
      },
    },
  }).start();
  return async (ms: number) => {
    seen.now += ms;
    while ((await step(new AbortController().signal)).more);
    return [seen.rounds, seen.read];
  };
}

const recent = Array<number>(4_500).fill(startAt - day);

Deno.test("Scrub begins no round after a start until a block is due", async () => {
  const after = started([startAt - 5 * day, ...recent]);
  assert.deepEqual([await after(0), await after(day)], [[0, 0], [0, 0]]);
  assert.deepEqual(await after(day), [1, 1]);
});

Deno.test("Scrub reads a block without a verification, or one of the future, after a start", async () => {
  for (const at of [0, startAt + day]) assert.deepEqual(await started([...recent, at])(0), [1, 1]);
});

Deno.test("Scrub begins one round a day when blocks fall due all week", async () => {
  const after = started(Array.from({ length: 168 }, (_, at) => startAt - (at + 1) * hour));
  for (let hours = 0; hours < 48; hours++) await after(hours === 0 ? 0 : hour);
  assert.deepEqual(await after(hour), [3, 49]);
});
