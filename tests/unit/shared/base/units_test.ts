import assert from "node:assert/strict";
import { fc } from "../../../property.ts";
import {
  durationAdvice,
  formatBinarySize,
  formatDuration,
  formatRate,
  formatSize,
  formatTimeLeft,
  parseDuration,
  parseRate,
  parseSize,
  sizeAdvice,
  sizeSlip,
} from "../../../../shared/base/units.ts";
import { spellDuration, splitDuration } from "../../../../shared/base/duration_words.ts";

Deno.test("parseSize() reads decimal and binary units in any case", () => {
  assert.equal(parseSize("0"), 0);
  assert.equal(parseSize("1048576"), 1_048_576);
  assert.equal(parseSize("512MiB"), 512 * 2 ** 20);
  assert.equal(parseSize("2GB"), 2e9);
  assert.equal(parseSize(" 1.5 gib "), 1.5 * 2 ** 30);
  assert.equal(parseSize("10 kB"), 10_000);
});

Deno.test("parseSize() refuses a small number without a unit", () => {
  for (const text of ["1", " 50 ", "0.5", "99999"]) {
    assert.equal(parseSize(text), undefined, text);
    assert.match(sizeAdvice(text), /unit is missing/);
  }
  assert.deepEqual(["50B", "100000"].map(parseSize), [50, 100_000]);
});

Deno.test("parseSize() refuses other texts", () => {
  for (const text of ["", "GB", "-1", "1e9", "1,5GB", "5 apples", "0x10", "9PiB9", "99999PB"]) {
    assert.equal(parseSize(text), undefined, text);
  }
});

Deno.test("parseDuration() reads units and demands one", () => {
  assert.equal(parseDuration("30s"), 30_000);
  assert.equal(parseDuration("24h"), 86_400_000);
  assert.equal(parseDuration("1.5m"), 90_000);
  assert.equal(parseDuration("0"), 0);
  for (const text of ["30", "", "h", "-1s", "1 age"]) assert.equal(parseDuration(text), undefined);
});

Deno.test("parseSize() reads a lone letter as Docker does", () => {
  for (const text of ["10g", "10G", "10Gi", "10\u00a0GiB"]) {
    assert.equal(parseSize(text), 10 * 2 ** 30);
  }
  assert.equal(parseSize(".5 terabytes"), 5e11);
  assert.equal(parseSize("1constructor"), undefined);
});

Deno.test("parseRate() tells bits from bytes", () => {
  for (const text of ["10MB", "10 MB/s", "10mb/s", "10MBps", "80Mbit/s", "80 Mbps"]) {
    assert.equal(parseRate(text), 1e7, text);
  }
  assert.equal(parseRate("80Mb/s"), undefined);
});

Deno.test("parseDuration() reads words and sums, and what formatDuration() writes", () => {
  const minutes = {
    "30 min": 30,
    "1h30m": 90,
    "1H30M": 90,
    "1 hour 30 minutes": 90,
    "30 Days": 43_200,
    "2w": 20_160,
    "6mo": 259_200,
    "1y": 525_600,
    "60000MS": 1,
    [formatDuration(187_200_000)]: 3_120,
  };
  for (const [text, count] of Object.entries(minutes)) {
    assert.equal(parseDuration(text), count * 60_000, text);
  }
  for (
    const text of ["6M", "1y6M", "1h30", "1m1h", "1h1h", "1,5h", "1h!", "1.2.3h", "2026-12-31"]
  ) {
    assert.equal(parseDuration(text), undefined, text);
  }
  assert.equal(durationAdvice("6M"), "M could be minutes or months; write 6min or 6mo");
  assert.match(durationAdvice("30"), /the unit is missing/);
});

Deno.test("formatSize() and formatBinarySize() keep their units apart", () => {
  assert.equal(formatSize(0), "0 B");
  assert.equal(formatSize(999), "999 B");
  assert.equal(formatSize(1_500_000_000), "1.50 GB");
  assert.equal(formatSize(999_999), "1.00 MB");
  assert.equal(formatBinarySize(1.5 * 2 ** 30), "1.50 GiB");
  assert.equal(formatBinarySize(1_023), "1023 B");
  assert.equal(formatRate(12_340_000), "12.3 MB/s");
});

Deno.test("formatDuration() gives two units at most", () => {
  assert.equal(formatDuration(250), "250 ms");
  assert.equal(formatDuration(12_000), "12 s");
  assert.equal(formatDuration(200_000), "3 m 20 s");
  assert.equal(formatDuration(187_200_000), "2 d 4 h");
  assert.equal(formatDuration(86_400_000), "1 d");
});

Deno.test("formatTimeLeft() says unknown while nothing moves", () => {
  assert.equal(formatTimeLeft(100, 0), "time left unknown");
  assert.equal(formatTimeLeft(2_000_000, 10_000), "3 m 20 s left");
  assert.equal(formatTimeLeft(0, 10_000), "0 s left");
});

Deno.test("formatSize() is read back by parseSize() within its digits", () => {
  fc.assert(fc.property(fc.integer({ min: 0, max: 1e15 }), (bytes) => {
    for (const text of [formatSize(bytes), formatBinarySize(bytes)]) {
      const back = parseSize(text);
      assert.ok(back !== undefined && Math.abs(back - bytes) <= Math.max(1, bytes * 0.006), text);
    }
  }));
});

Deno.test("parseDuration() reads back spelled and split durations exactly", () => {
  fc.assert(fc.property(fc.nat(), fc.constantFrom(1, 1_000, 3_600_000), (times, unitMs) => {
    const ms = times * unitMs;
    const { count, unit } = splitDuration(ms);
    assert.equal(parseDuration(spellDuration(ms)), ms);
    assert.equal(parseDuration(`${count} ${unit}`), ms);
  }));
});

Deno.test("sizeSlip() finds a missing unit and an ambiguous separator", () => {
  for (const text of ["50", " 0.4 ", "2000000/s"]) {
    assert.match(`${sizeSlip(text)}`, /unit is miss/);
  }
  assert.match(`${sizeSlip("1.500 GB")}`, /write 1\.5 GB or 1500 GB$/);
  assert.match(`${sizeSlip("12.345Mbit/s")}`, /write 12\.3450Mbit\/s or 12345Mbit\/s$/);
  assert.match(`${sizeSlip("1,500 GB")}`, /a comma is ambiguous/);
  for (const text of ["", "0", "none", "50 B", "1.5GB", "0.125 TB", "1.2340GB", "1234.500 MB"]) {
    assert.equal(sizeSlip(text), undefined, text);
  }
  // Forms show sizes like this, and send them back.
  fc.assert(fc.property(fc.maxSafeNat(), (bytes) => sizeSlip(formatSize(bytes)) === undefined));
});

// A quadratic expression would need hours for these.
Deno.test("durations and rates of millions of characters are refused", () => {
  for (const filler of ["1", " ", "1 "]) {
    const text = `1${filler.repeat(2_000_000)}x`;
    assert.equal(parseDuration(text) ?? parseRate(text), undefined);
  }
});

Deno.test("splitDuration() returns a duration in the unit in which it was typed", () => {
  for (const text of ["1.5 year", "1.1 year", "10 year", "400 day", "10.5 day", "36 hour"]) {
    const { count, unit } = splitDuration(parseDuration(text) ?? 0);
    assert.equal(`${count} ${unit}`, text);
  }
});
