// /api/records: the pool's own records for a backup and a restore, and the unreadable ones.

import { isOn } from "../../../shared/api/fields.ts";
import { restoredRecordAnswer, savedRecordListAnswer } from "../../../shared/api/access_answers.ts";
import { MiB } from "../../../shared/base/limits.ts";
import { saveRecords, withShortLineages } from "../../engine/files/own/own_backup.ts";
import { givenRecordShape, restoreRecord } from "../../engine/upkeep/rescue/own_restore.ts";
import { encodeCursor, pageOf, readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { keyPortsOf } from "./access.ts";
import { type App, pageQuery, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { maySeeLineage } from "../../../shared/access/people/rights.ts";
import { unreadableAnswer, unreadableListAnswer } from "../../../shared/api/record_answers.ts";
import { listUnreadable, resetRecord } from "../../engine/jobs/resets/record_resets.ts";

/** The longest list of a share link fits. */
const recordBytesMax = 8 * MiB;

/** Adds the routes. */
export function routeOwnRecords(app: App, services: Services): void {
  const ports = keyPortsOf(services);
  route(app, "GET /api/records", {
    summary: "The pool's internal records, for a backup; those with secrets are encrypted",
    query: { ...pageQuery, stale: isOn },
    gives: savedRecordListAnswer,
    handle: async ({ req }) => {
      const { after: cursor, limit } = pageOf(req.url);
      const page = await saveRecords(ports, { cursor, limit, stale: req.query("stale") === "1" });
      const items = maySeeLineage(services.caller) ? page.items : page.items.map(withShortLineages);
      return jsonResponse({ ...page, items, next: encodeCursor(page.next) });
    },
  });
  route(app, "POST /api/records", {
    summary: "Restores one internal record from a backup, unless it exists or was later deleted",
    body: givenRecordShape,
    gives: restoredRecordAnswer,
    statuses: [200, 201],
    handle: async ({ req }) => {
      const saved = await readJson(req.raw, givenRecordShape, recordBytesMax);
      const restored = await restoreRecord({ ...ports, retiredKeys: services.retiredKeys }, saved);
      return jsonResponse(restored, { status: restored.outcome === "added" ? 201 : 200 });
    },
  });
  route(app, "GET /api/records/unreadable", {
    summary: "The internal records that this node cannot read, and what a reset would do",
    gives: unreadableListAnswer,
    handle: async () => jsonResponse({ items: await listUnreadable(services) }),
  });
  route(app, "POST /api/records/unreadable/:id/reset", {
    summary: "Resets the unreadable fields of an internal record",
    gives: unreadableAnswer,
    handle: async ({ req }) => jsonResponse(await resetRecord(services, req.param("id"))),
  });
}
