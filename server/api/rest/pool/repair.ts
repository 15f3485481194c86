// /api/repair/limit: the bandwidth that each node may use for repair.

import { settingApi } from "../../../../shared/api/endpoints/setting_endpoints.ts";
import { formatRate } from "../../../../shared/base/units.ts";
import { withAudit } from "../../../engine/access/people/pending_commands.ts";
import {
  readRepairLimit,
  writeRepairLimit,
} from "../../../engine/upkeep/replication/repair_limit.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { jsonResponse } from "../../http/responses.ts";

/** Adds the routes that read and set the repair bandwidth limit. */
export function routeRepair(app: App, services: Services): void {
  const respond = (bytesPerSecond: number | null) =>
    jsonResponse({ bytesPerSecond, nodeBytesPerSecond: services.repairRate ?? null });
  serve(app, settingApi.getRepairLimit, async () => respond(await readRepairLimit(services.own)));
  serve(app, settingApi.setRepairLimit, async ({ body }) => {
    const { bytesPerSecond } = body;
    await changeRepairLimit(services, bytesPerSecond);
    return respond(bytesPerSecond);
  });
}

/** Changes the limit, and records that in the audit log. @throws as writeRepairLimit() */
export function changeRepairLimit(
  services: Services,
  bytesPerSecond: number | null,
): Promise<void> {
  const subject = bytesPerSecond === null ? "automatic" : formatRate(bytesPerSecond);
  const change = () => writeRepairLimit(services.own, bytesPerSecond);
  return withAudit(services, { action: "repair.limit", subject }, change);
}
