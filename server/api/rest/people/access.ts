// /api/access: makes, lists and revokes access keys for S3.

import { allowsChanges } from "../../../../shared/access/people/key_grants.ts";
import type { Parsed } from "../../../../shared/api/endpoint.ts";
import { accessKeyApi } from "../../../../shared/api/endpoints/access_key_endpoints.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { madeByOf, pausedInOf } from "../../../../shared/api/people_answers.ts";
import { serve } from "../../app/serve.ts";
import { encodeCursor, pageIn } from "../../http/requests.ts";
import { jsonResponse, staleHeader } from "../../http/responses.ts";
import {
  type KeyPorts,
  type KeyWish,
  listKeys,
  makeKey,
  revokeKey,
} from "../../../engine/access/auth/access_keys.ts";
import { visitedOrigin } from "../../app/gateway_word.ts";
import type { App } from "../../app/routes.ts";
import { pausedByRevocationOf, type Services } from "../../app/services.ts";
import { withKeyAudit } from "../../../engine/access/people/access_key_audit.ts";
import { storedRightsOf } from "../../../../shared/formats/records/access_key.ts";

/** Selects the services that are needed to create, list and revoke access keys. */
export function keyPortsOf(services: Services): KeyPorts {
  const { accessKeys, formerKeys, accounts, own, now, rootKey } = services;
  const audited: KeyPorts["audited"] = (key, change) => withKeyAudit(services, key, change);
  const pausedByRevocation = () => pausedByRevocationOf(services);
  return {
    own,
    accounts,
    poolKeys: accessKeys,
    formerKeys,
    now,
    rootKey,
    audited,
    pausedByRevocation,
  };
}

/** Adds the routes. */
export function routeAccess(app: App, services: Services): void {
  const ports = keyPortsOf(services);
  serve(app, accessKeyApi.listAccessKeys, async ({ query }) => {
    const { items, next, stale } = await listKeys(ports, pageIn(query));
    const shown = await Promise.all(items.map(async (key) => {
      const { id, isAdmin, label, expiresAt = null, madeAt } = key;
      const { buckets, grants } = storedRightsOf(key.grants);
      const named = grants?.map(({ prefix }) => prefix.split("/")[0] || "*") ?? buckets;
      return {
        id,
        bucket: named === undefined ? null : [...new Set(named)].join(","),
        rights: key.grants.some(({ access }) => access === "write")
          ? "write" as const
          : "read" as const,
        ...(isAdmin && { admin: true }),
        expires: expiresAt,
        madeAt,
        label,
        grants,
        usedAt: await services.accounts.usedAt(id),
        ...key.isPaused && { state: "paused" as const },
        ...pausedInOf(key),
        ...madeByOf(key.maker),
      };
    }));
    return jsonResponse(
      { items: shown, next: encodeCursor(next) },
      { headers: staleHeader({ stale }) },
    );
  });
  serve(app, accessKeyApi.createAccessKey, async ({ body, request }) => {
    const wish = wishOf(body);
    const { id, secret, expiresAt: expires } = await makeKey(ports, {
      wish,
      caller: services.caller,
    });
    return jsonResponse(
      { id, secret, expires, endpoint: visitedOrigin(request, services.config) },
      { status: 201 },
    );
  });
  serve(app, accessKeyApi.revokeAccessKey, ({ params }) => revokeKey(ports, params.id));
}

function wishOf(body: Parsed<typeof accessKeyApi.createAccessKey>["body"]): KeyWish {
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
