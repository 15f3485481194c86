// The routes through which `sync` reports its state and receives the user's instructions.

import { syncApi } from "../../../../shared/api/endpoints/sync_endpoints.ts";
import { pollUpdate, receiveReport } from "../../../engine/team/computers/computer_requests.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { jsonResponse } from "../../http/responses.ts";
import { waitedHeader } from "./changes.ts";

/** Adds the routes through which `sync` sends reports and polls for instructions. */
export function routeSyncReports(app: App, services: Services): void {
  serve(app, syncApi.reportSync, async ({ body: report }) => {
    await receiveReport(services, report);
    for (const { id, folder, suspicious: files } of report.details?.questions ?? []) {
      if (!files || folder === "" || !services.caller.mayWrite) continue;
      await services.undoFor(services.caller).reportWithheld({ id, folder, files });
    }
  });
  serve(app, syncApi.pollSync, async ({ params, query, request }) => {
    const { tag, all, cursor, wait } = query;
    const update = await pollUpdate(services, {
      computerId: params.id,
      tag,
      cursor,
      watchesFolders: all,
      waitMs: wait * 1_000,
      signal: request.signal,
    });
    return jsonResponse(update, { headers: wait === 0 ? {} : { [waitedHeader]: "1" } });
  });
}
