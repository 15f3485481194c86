// /api/access: makes, lists and revokes access keys for S3.

import * as v from "valibot";
import { accessKeyAnswer, accessKeyListAnswer } from "../../../shared/api/access_answers.ts";
import { encodeCursor, pageOf, readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { type KeyPorts, listKeys, makeKey, revokeKey } from "../../engine/buckets/made_keys.ts";
import { staleHeader } from "./file_pull.ts";
import { visitedOrigin } from "./gateway_word.ts";
import { type App, pageQuery, route } from "./routes.ts";
import type { Services } from "./services.ts";

/** A wish for a key: `expires` in ms since the epoch; without a bucket it opens all. */
const accessBody = v.strictObject({
  bucket: v.nullish(v.string()),
  rights: v.optional(v.picklist(["read", "write"]), "write"),
  expires: v.nullish(v.number()),
});

/** What access keys need of a node. @throws never */
export function keyPortsOf({ accessKeys, own, now }: Services): KeyPorts {
  return { own, poolKeys: accessKeys, now };
}

/** Adds the routes. */
export function routeAccess(app: App, services: Services): void {
  const ports = keyPortsOf(services);
  route(app, "GET /api/access", {
    summary: "Access keys that work",
    query: pageQuery,
    gives: accessKeyListAnswer,
    handle: async ({ req }) => {
      const { items, next, stale } = await listKeys(ports, pageOf(req.url));
      const shown = items.map(({ id, bucket = null, mayWrite, expiresAt = null, madeAt }) => ({
        id,
        bucket,
        rights: mayWrite ? "write" as const : "read" as const,
        expires: expiresAt,
        madeAt,
      }));
      return jsonResponse({ items: shown, next: encodeCursor(next) }, {
        headers: staleHeader({ stale }),
      });
    },
  });
  route(app, "POST /api/access", {
    summary: "Makes an access key for S3 clients",
    body: accessBody,
    gives: accessKeyAnswer,
    statuses: [201],
    handle: async ({ req: { raw } }) => {
      const { bucket, rights, expires } = await readJson(raw, accessBody);
      const key = await makeKey(ports, {
        bucket: bucket ?? undefined,
        mayWrite: rights === "write",
        expiresAt: expires ?? undefined,
      });
      return jsonResponse({ ...key, endpoint: visitedOrigin(raw, services.config) }, {
        status: 201,
      });
    },
  });
  route(app, "DELETE /api/access/:id", {
    summary: "Revokes an access key",
    statuses: [204],
    handle: async ({ req }) => {
      await revokeKey(ports, req.param("id"));
      return new Response(null, { status: 204 });
    },
  });
}
