// The route of the change feed, with which a client keeps a listing up to date.

import { changeApi } from "../../../../shared/api/endpoints/change_endpoints.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { jsonResponse, staleHeader } from "../../http/responses.ts";

/**
 * The header that marks a long poll's response. The server authenticates the caller again before
 * sending such a response, since their key may have been revoked during the wait.
 */
export const waitedHeader = "skyring-waited";

/** Adds the route. */
export function routeChanges(app: App, { changes, caller }: Services): void {
  serve(app, changeApi.listChanges, async ({ query, request }) => {
    const { prefix, cursor, limit, wait, checkpoint, replay } = query;
    const { stale, ...page } = await changes.read(caller, {
      prefix,
      cursor,
      wantsCheckpoint: checkpoint,
      replay,
      limit,
      waitMs: wait * 1_000,
      signal: request.signal,
    });
    const headers = { ...staleHeader({ stale }), ...wait > 0 && { [waitedHeader]: "1" } };
    return jsonResponse(page, { headers });
  });
}
