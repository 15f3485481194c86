// The check that every record format must pass.

import assert from "node:assert/strict";
import { parseRecord } from "../../../../shared/names/unreadable_record.ts";

const json = (value) => JSON.parse(JSON.stringify(value));

/** Checks that `stored` is read as `value`, and is written back as `written`. */
export function assertUpgrade(format, stored, value, written = stored): void {
  const read = parseRecord(format, JSON.stringify(stored));
  assert.deepEqual(read.fields, []);
  assert.deepEqual(json(read.value), value);
  assert.deepEqual(json(format.toStored(read.value)), written);
}
