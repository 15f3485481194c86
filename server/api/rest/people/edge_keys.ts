// /api/edge-keys: creates, lists and revokes edge keys.

import { accessKeyApi } from "../../../../shared/api/endpoints/access_key_endpoints.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { addEdgeKey, listEdgeKeys, removeEdgeKey } from "../../../engine/access/links/edge_keys.ts";
import { withAudit } from "../../../engine/access/people/pending_commands.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { jsonResponse } from "../../http/responses.ts";

/** Adds the routes. */
export function routeEdgeKeys(app: App, services: Services): void {
  serve(
    app,
    accessKeyApi.listEdgeKeys,
    async () => jsonResponse({ items: await listEdgeKeys(services.own) }),
  );
  serve(app, accessKeyApi.createEdgeKey, async ({ body }) => {
    const { name } = body;
    return jsonResponse(await createEdgeKey(services, name), { status: 201 });
  });
  serve(app, accessKeyApi.revokeEdgeKey, ({ params }) => revokeEdgeKey(services, params.id));
}

/** Creates a key, and records that in the audit log. */
export function createEdgeKey(services: Services, name: string): ReturnType<typeof addEdgeKey> {
  const entry = { action: "edge-key.create", subject: name };
  return withAudit(services, entry, () => addEdgeKey(services.own, name));
}

/** Revokes a key, and records that in the audit log. @throws {SkyringError} not_found */
export async function revokeEdgeKey(services: Services, id: string): Promise<void> {
  const key = (await listEdgeKeys(services.own)).find((one) => one.id === id);
  if (key === undefined) throw new SkyringError("not_found", "Cannot find that edge key");
  const entry = { action: "edge-key.revoke", subject: key.name };
  await withAudit(services, entry, () => removeEdgeKey(services.own, id));
}
