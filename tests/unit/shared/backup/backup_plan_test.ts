// Tests the recovery key file, and the delay before a shortened backup retention takes effect.

import assert from "node:assert/strict";
import {
  changeRetention,
  retentionAt,
  retentionDelayMs as week,
} from "../../../../shared/backup/backup_plan.ts";
import { keyDigitsIn, recoveryFile } from "../../../../shared/backup/recovery_key.ts";

Deno.test("changeRetention() lengthens at once, and shortens after a week", () => {
  const mixed = changeRetention({ keep: "7d,12mo" }, { wanted: "30d", now: 0, trusted: 0 });
  assert.equal(retentionAt(mixed, week - 1).keep, "30d,12mo");
  assert.deepEqual(retentionAt(mixed, week), { keep: "30d", pending: undefined });
  assert.deepEqual(changeRetention(mixed, { wanted: "30d", now: 5, trusted: 5 }), mixed);
  assert.deepEqual(changeRetention(mixed, { wanted: "all", now: 5, trusted: 5 }), {
    keep: "all",
    pending: undefined,
  });
  const shorter = changeRetention(mixed, { wanted: "1d", now: week - 1, trusted: week - 1 });
  assert.equal(retentionAt(shorter, 2 * week - 2).keep, "30d,12mo", "the delay starts again");
});

Deno.test("keyDigitsIn() reads a recovery file, even after a password manager has reflowed it", () => {
  const key = "0123456789abcdef".repeat(4);
  const text = recoveryFile({ key, target: "/mnt/a\nb", region: undefined });
  for (const saved of [text, text.replaceAll("\n", " "), `My backup key\n${text}`]) {
    assert.equal(keyDigitsIn(saved), key);
  }
  assert.equal(keyDigitsIn(text.slice(1)), undefined);
});
