// /api/repair/limit: the bandwidth that each node may use for repair.

import { repairLimitAnswer, repairLimitBody } from "../../../shared/api/health_answers.ts";
import { formatRate } from "../../../shared/base/units.ts";
import { withAudit } from "../../engine/access/people/pending_commands.ts";
import { readRepairLimit, writeRepairLimit } from "../../engine/upkeep/replication/repair_limit.ts";
import { type App, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";

/** Adds the routes that read and set the repair bandwidth limit. */
export function routeRepair(app: App, services: Services): void {
  const respond = (bytesPerSecond: number | null) =>
    jsonResponse({ bytesPerSecond, nodeBytesPerSecond: services.repairRate ?? null });
  route(app, "GET /api/repair/limit", {
    summary: "The limit on each node's repair bandwidth",
    gives: repairLimitAnswer,
    handle: async () => respond(await readRepairLimit(services.own)),
  });
  route(app, "PUT /api/repair/limit", {
    summary: "Sets or removes the repair limit of all nodes, without a restart",
    body: repairLimitBody,
    gives: repairLimitAnswer,
    handle: async ({ req: { raw } }) => {
      const { bytesPerSecond } = await readJson(raw, repairLimitBody);
      await changeRepairLimit(services, bytesPerSecond);
      return respond(bytesPerSecond);
    },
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
