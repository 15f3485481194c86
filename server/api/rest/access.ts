// /api/access: makes, lists and revokes access keys for S3.

import * as v from "valibot";
import { allowsChanges } from "../../../shared/access/people/key_grants.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { accessKeyAnswer, accessKeyListAnswer } from "../../../shared/api/access_answers.ts";
import { keyGrantsField, madeByOf, pausedInOf } from "../../../shared/api/people_answers.ts";
import { fractionalTime } from "../../../shared/api/inputs.ts";
import { encodeCursor, pageOf, readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import {
  type KeyPorts,
  type KeyWish,
  listKeys,
  makeKey,
  revokeKey,
} from "../../engine/access/auth/access_keys.ts";
import { staleHeader } from "./file_pull.ts";
import { visitedOrigin } from "../app/gateway_word.ts";
import { type App, pageQuery, route, routeAction } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { withKeyAudit } from "../../engine/access/people/access_key_audit.ts";

/**
 * A wish for a key: `expires` in ms since the epoch; without a bucket it opens all. With `id` and
 * `secret`, that key is stored.
 */
const accessBody = v.strictObject({
  id: v.optional(v.string()),
  secret: v.optional(v.string()),
  bucket: v.nullish(v.string()),
  buckets: v.optional(v.array(v.string())),
  rights: v.optional(v.picklist(["read", "write", "admin"]), "write"),
  grants: v.optional(keyGrantsField),
  label: v.optional(v.string()),
  expires: v.nullish(fractionalTime),
});

/** What access keys need of a node. @throws never */
export function keyPortsOf(services: Services): KeyPorts {
  const { accessKeys, formerKeys, accounts, own, now, rootKey } = services;
  const audited: KeyPorts["audited"] = (key, change) => withKeyAudit(services, key, change);
  return { own, accounts, poolKeys: accessKeys, formerKeys, now, rootKey, audited };
}

/** Adds the routes. */
export function routeAccess(app: App, services: Services): void {
  const ports = keyPortsOf(services);
  route(app, "GET /api/access", {
    summary: "Active access keys",
    query: pageQuery,
    gives: accessKeyListAnswer,
    handle: async ({ req }) => {
      const { items, next, stale } = await listKeys(ports, pageOf(req.url));
      const shown = await Promise.all(items.map(async (key) => {
        const { id, buckets, grants, isAdmin, label, expiresAt = null, madeAt } = key;
        const named = grants?.map(({ prefix }) => prefix.split("/")[0] || "*") ?? buckets;
        return {
          id,
          bucket: named === undefined ? null : [...new Set(named)].join(","),
          rights: (grants ? allowsChanges(grants) : key.mayWrite)
            ? "write" as const
            : "read" as const,
          ...(isAdmin && { admin: true }),
          expires: expiresAt,
          madeAt,
          label,
          grants,
          usedAt: await services.accounts.usedAt(id),
          ...pausedInOf(key),
          ...madeByOf(key.maker),
        };
      }));
      return jsonResponse({ items: shown, next: encodeCursor(next) }, {
        headers: staleHeader({ stale }),
      });
    },
  });
  route(app, "POST /api/access", {
    summary: "Creates an access key for S3 clients",
    body: accessBody,
    gives: accessKeyAnswer,
    statuses: [201],
    handle: async ({ req: { raw } }) => {
      const wish = wishOf(await readJson(raw, accessBody));
      const { expiresAt: expires, ...key } = await makeKey(ports, {
        wish,
        caller: services.caller,
      });
      return jsonResponse({ ...key, expires, endpoint: visitedOrigin(raw, services.config) }, {
        status: 201,
      });
    },
  });
  routeAction(app, "DELETE /api/access/:id", {
    summary: "Revokes an access key",
    handle: ({ req }) => revokeKey(ports, req.param("id")),
  });
}

function wishOf(body: v.InferOutput<typeof accessBody>): KeyWish {
  const { id, secret, bucket, rights, grants, label } = body;
  if ((id === undefined) !== (secret === undefined)) {
    throw new SkyringError(
      "bad_setting",
      "Cannot store the key: both 'id' and 'secret' are required",
    );
  }
  if (rights === "read" && grants !== undefined && allowsChanges(grants)) {
    throw new SkyringError(
      "bad_setting",
      "Cannot use rights=read: the grants allow more than reading",
    );
  }
  return {
    buckets: typeof bucket === "string" ? [bucket, ...body.buckets ?? []] : body.buckets,
    mayWrite: rights !== "read",
    isAdmin: rights === "admin",
    expiresAt: body.expires ?? undefined,
    chosen: id === undefined || secret === undefined ? undefined : { id, secret },
    grants,
    label,
  };
}
