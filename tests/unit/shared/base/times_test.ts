import assert from "node:assert/strict";
import { httpDate, isNever, isoTime, timeAfter, timeMax } from "../../../../shared/base/times.ts";

Deno.test("isoTime() and httpDate() write any number as a date in the years 1 to 9999", () => {
  const at = Date.UTC(2026, 11, 31, 18, 30, 5);
  assert.equal(isoTime(at), "2026-12-31T18:30:05.000Z");
  assert.equal(httpDate(at), "Thu, 31 Dec 2026 18:30:05 GMT");
  assert.equal(isoTime(-1), "1969-12-31T23:59:59.999Z");
  assert.equal(isoTime(NaN), "1970-01-01T00:00:00.000Z");
  for (const late of [timeMax, Number.MAX_SAFE_INTEGER, Infinity]) {
    assert.equal(isoTime(late), "9999-12-31T23:59:59.999Z");
    assert.equal(httpDate(late), "Fri, 31 Dec 9999 23:59:59 GMT");
    assert.equal(isoTime(-late), "0001-01-01T00:00:00.000Z");
  }
});

Deno.test("timeAfter() stops at the latest time, which means never", () => {
  assert.equal(timeAfter(1, 2), 3);
  assert.equal(timeAfter(1, Number.MAX_SAFE_INTEGER), timeMax);
  assert.ok(isNever(timeMax));
  assert.ok(!isNever(Date.UTC(9999, 11, 31)));
});
