// /api/voters: how many nodes vote on each name. ?dry-run=1 answers the plan and changes nothing.

import { settingApi } from "../../../../shared/api/endpoints/setting_endpoints.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { jsonResponse } from "../../http/responses.ts";

/** Adds the routes. */
export function routeVoters(app: App, { voters }: Services): void {
  serve(app, settingApi.getVoters, () => jsonResponse(voters.state()));
  serve(app, settingApi.setVoters, async ({ query, body, request }) => {
    const { count } = body;
    const order = { dryRun: query["dry-run"], signal: request.signal };
    return jsonResponse({ plan: await voters.change(count, order) });
  });
}
