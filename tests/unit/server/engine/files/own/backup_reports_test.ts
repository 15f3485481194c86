// Tests which node a backup's status report names as responsible for running the backup.

import assert from "node:assert/strict";
import { announcePlan } from "../../../../../../server/engine/files/own/backup_reports.ts";
import type { OwnRecords } from "../../../../../../server/engine/files/own/own_records.ts";
import { backupIdOf } from "../../../../../../shared/backup/backup_report.ts";

Deno.test("announcePlan() takes over a report only once its node has left the pool", async () => {
  let value = { node: "old", everyMs: 1 };
  const own = {
    localIndex: () => ({ all: () => [{ id: backupIdOf("usb"), value }] }),
    change: (_: unknown, { edit }: { edit: <T>(before: T) => T }) => value = edit(value),
  } as unknown as OwnRecords;
  for (const members of [["old", "new"], ["new"]]) {
    const nodes = () => members.map((id) => ({ id }));
    await announcePlan(own, { name: "usb", node: "new", nodes, everyMs: 1, now: 0 });
    assert.equal(value.node, members[0]);
  }
});
