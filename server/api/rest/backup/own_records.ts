// /api/records: the pool's own records for a backup and a restore, and the unreadable ones.

import { backupApi } from "../../../../shared/api/endpoints/backup_endpoints.ts";
import { saveRecords, withShortLineages } from "../../../engine/files/own/own_backup.ts";
import { restoreRecord } from "../../../engine/upkeep/rescue/own_restore.ts";
import { serve } from "../../app/serve.ts";
import { encodeCursor, pageIn } from "../../http/requests.ts";
import { jsonResponse } from "../../http/responses.ts";
import { keyPortsOf } from "../people/access.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { maySeeLineage } from "../../../../shared/access/people/rights.ts";
import { listUnreadable, resetRecord } from "../../../engine/jobs/resets/record_resets.ts";

/** Adds the routes. */
export function routeOwnRecords(app: App, services: Services): void {
  const ports = keyPortsOf(services);
  serve(app, backupApi.listInternalRecords, async ({ query }) => {
    const { after: cursor, limit } = pageIn(query);
    const page = await saveRecords(ports, { cursor, limit, stale: query.stale });
    const items = maySeeLineage(services.caller) ? page.items : page.items.map(withShortLineages);
    return jsonResponse({ ...page, items, next: encodeCursor(page.next) });
  });
  serve(app, backupApi.restoreInternalRecord, async ({ body: saved }) => {
    const restored = await restoreRecord({ ...ports, retiredKeys: services.retiredKeys }, saved);
    return jsonResponse(restored, { status: restored.outcome === "added" ? 201 : 200 });
  });
  serve(
    app,
    backupApi.listUnreadableRecords,
    async () => jsonResponse({ items: await listUnreadable(services) }),
  );
  serve(
    app,
    backupApi.resetUnreadableRecord,
    async ({ params }) => jsonResponse(await resetRecord(services, params.id)),
  );
}
