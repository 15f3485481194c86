import assert from "node:assert/strict";
import { MaintenanceWindow } from "../../../../shared/base/maintenance_window.ts";

Deno.test("MaintenanceWindow opens at the start, after disk use, and daily at 03:00 UTC", () => {
  const window = new MaintenanceWindow();
  const startedAt = Date.parse("2030-01-01T12:00Z");
  const open: string[] = [];
  for (let minute = 0; minute < 48 * 60; minute += 5) {
    const now = minute * 60_000;
    if (minute === 90) window.open(now);
    const time = new Date(startedAt + now).toISOString().slice(8, 16);
    const isAsleep = time > "03T01" && time < "03T08";
    if (!isAsleep && window.isOpen({ now, wallMs: startedAt + now })) open.push(time);
  }
  assert.deepEqual(open, ["01T12:00", "01T13:30", "02T03:00", "03T08:00"]);
});
