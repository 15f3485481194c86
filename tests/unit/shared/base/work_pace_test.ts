import assert from "node:assert/strict";
import { KiB, MiB } from "../../../../shared/base/limits.ts";
import { WorkPace } from "../../../../shared/base/work_pace.ts";

Deno.test("WorkPace predicts the time left while small and large files alternate", () => {
  // Each of eight folders has 2,500 small files, and then ten large ones.
  const sizes = Array.from({ length: 8 * 2_510 }, (_, at) => at % 2_510 < 2_500 ? KiB : 16 * MiB);
  for (const [bytesPerMs, msPerFile] of [[4_000, 50], [1_000, 10], [50_000, 10]] as const) {
    const pace = new WorkPace(0);
    const left = { bytes: sizes.reduce((sum, size) => sum + size), files: sizes.length };
    const endsAt = left.bytes / bytesPerMs + left.files * msPerFile;
    let now = 0;
    for (const size of sizes) {
      for (let sent = 0; sent < size; sent += MiB) {
        const bytes = Math.min(MiB, size - sent);
        pace.add({ bytes, files: 0 }, now += bytes / bytesPerMs);
      }
      pace.add({ bytes: 0, files: 1 }, now += msPerFile);
      [left.bytes, left.files] = [left.bytes - size, left.files - 1];
      // By then it has seen both kinds of files.
      if (now < endsAt / 7 || left.files % 50 !== 1) continue;
      const { amount, perSecond } = pace.estimate(left, now);
      const ratio = amount / perSecond * 1_000 / (endsAt - now);
      assert.ok(ratio > 2 / 3 && ratio < 1.5, `${ratio} times the real time at ${bytesPerMs} B/ms`);
    }
  }
});
