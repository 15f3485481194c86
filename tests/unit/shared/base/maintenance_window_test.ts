import assert from "node:assert/strict";
import {
  dailyMaintenanceBefore,
  formatTimeOfDay,
  MaintenanceWindow,
  parseTimeOfDay,
} from "../../../../shared/base/maintenance_window.ts";

Deno.test("MaintenanceWindow opens at the start, after disk use, and daily at 03:00 UTC", () => {
  const window = new MaintenanceWindow();
  const startedAt = Date.parse("2030-01-01T12:00Z");
  const open: string[] = [];
  for (let minute = 0; minute < 48 * 60; minute += 5) {
    const now = minute * 60_000;
    if (minute === 90) window.open(now);
    const time = new Date(startedAt + now).toISOString().slice(8, 16);
    const isAsleep = time > "03T01" && time < "03T08";
    if (!isAsleep && window.isOpen({ now, day: dailyMaintenanceBefore(startedAt + now) })) {
      open.push(time);
    }
  }
  assert.deepEqual(open, ["01T12:00", "01T13:30", "02T03:00", "03T08:00"]);
});

Deno.test("parseTimeOfDay() keeps a named zone, converts an offset, and refuses all others", () => {
  const read = (text: string) => formatTimeOfDay(parseTimeOfDay(text) ?? assert.fail(text));
  const texts = ["18:00Z", "18:00 UTC", "3:00+09:00", "23:30+05:30", "10:00-08:00"];
  assert.deepEqual(texts.map(read), texts.map(() => "18:00 UTC"));
  assert.equal(read("22:00-05:00"), "03:00 UTC");
  assert.equal(read("2:30 Europe/Berlin"), "02:30 Europe/Berlin");
  for (
    const text of ["", "03:00", "24:00Z", "03:60Z", "3Z", "03:00+15:00"]
  ) {
    assert.equal(parseTimeOfDay(text), undefined, text);
  }
});

Deno.test("MaintenanceWindow opens at the pool's time, and not at the default", () => {
  const [window, time] = [new MaintenanceWindow(), parseTimeOfDay("18:00Z")];
  const hours = Array.from({ length: 48 }, (_, hour) => hour * 3_600_000);
  const open = hours.filter((now) =>
    window.isOpen({ now, day: dailyMaintenanceBefore(now, time?.value) })
  );
  assert.deepEqual(open.map((now) => now / 3_600_000), [0, 18, 42]);
});
