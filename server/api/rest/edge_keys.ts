// /api/edge-keys: creates, lists and revokes edge keys.

import {
  edgeKeyBody,
  edgeKeyListAnswer,
  newEdgeKeyAnswer,
} from "../../../shared/api/edge_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { addEdgeKey, listEdgeKeys, removeEdgeKey } from "../../engine/access/links/edge_keys.ts";
import { withAudit } from "../../engine/access/people/pending_commands.ts";
import { type App, route, routeAction } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";

/** Adds the routes. */
export function routeEdgeKeys(app: App, services: Services): void {
  route(app, "GET /api/edge-keys", {
    summary: "The edge keys, without their secrets",
    gives: edgeKeyListAnswer,
    handle: async () => jsonResponse({ items: await listEdgeKeys(services.own) }),
  });
  route(app, "POST /api/edge-keys", {
    summary: "Creates a key with which an edge node can report the addresses of its visitors",
    body: edgeKeyBody,
    gives: newEdgeKeyAnswer,
    statuses: [201],
    handle: async ({ req: { raw } }) => {
      const { name } = await readJson(raw, edgeKeyBody);
      return jsonResponse(await createEdgeKey(services, name), { status: 201 });
    },
  });
  routeAction(app, "DELETE /api/edge-keys/:id", {
    summary: "Revokes an edge key",
    handle: ({ req }) => revokeEdgeKey(services, req.param("id")),
  });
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
