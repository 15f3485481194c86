// When a database counts as too large for its hard disk.

import assert from "node:assert/strict";
import { SeekWaits } from "../../../../../server/platform/disk/seek_waits.ts";

Deno.test("SeekWaits reports only dense misses of a large database, and for a day", () => {
  let now = 0;
  const waits = new SeekWaits(() => now);
  const miss = ({ count = 30_000, apartMs = 20, tookMs = 8, fileBytes = 2e9 }) => {
    for (let done = 0; done < count; done++, now += apartMs) waits.record({ tookMs, fileBytes });
    return waits.areLong;
  };
  assert.equal(miss({ fileBytes: 1e8 }), false);
  assert.equal(miss({ count: 20, tookMs: 10_000 }), false, "the disk spins up");
  assert.equal(miss({ apartMs: 1_000 }), false);
  assert.equal(miss({}), true);
  assert.equal(miss({ count: 12, apartMs: 3_600_000 }), true);
  assert.equal(miss({ count: 13, apartMs: 3_600_000 }), false);
});
