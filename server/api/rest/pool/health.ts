// /health: the process answers, and proves to a client that it belongs to the client's pool.
// /ready: the node has joined and takes writes; the answer also proves to a gateway that the node
// has its token. Both are open to strangers and reveal nothing private. /api/health: all problems
// of the pool, for those with a token. /api/transfers and /api/timings: why it is slow.

import { healthApi } from "../../../../shared/api/endpoints/health_endpoints.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { timeNodes } from "../../../engine/upkeep/health/pool_load.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import { inOtherForm, jsonResponse } from "../../http/responses.ts";
import type { Services } from "../../app/services.ts";
import { isLoopback, isProxied } from "../../../platform/net/addresses/loopback.ts";
import { problemResponse } from "../../http/problems.ts";
import { addressProofHeader, unknownHost } from "../../../../shared/api/pool_addresses.ts";
import { proveAddress, proveLogin } from "../../app/pool_addresses.ts";
import { type Challenge, challengeHeader } from "../../http/token_proof.ts";

/** Adds the routes. */
export function routeHealth(app: App, services: Services): void {
  serve(app, healthApi.checkAlive, async ({ request, connection }) => {
    const challenge = addressChallengeIn(request, {
      services,
      client: connection?.remoteAddress ?? "",
    });
    const proofs = challenge &&
      (proveAddress(challenge, services.addressKeys()) || await proveLogin(challenge, services));
    return jsonResponse({ ok: true }, { headers: proofs ? { [addressProofHeader]: proofs } : {} });
  });
  serve(app, healthApi.checkReady, async ({ request, connection }) => {
    const client = connection?.remoteAddress ?? "";
    const challenge = challengeIn(request, { header: challengeHeader, services, client });
    const headers = challenge ? await services.prove(challenge) : {};
    const ready = services.ready();
    if (ready.ready) return jsonResponse({ ok: true }, { headers });
    const error = new SkyringError("not_ready", ready.reason, { data: { ok: false } });
    const response = problemResponse(error);
    for (const [name, value] of Object.entries(headers)) response.headers.set(name, value);
    return inOtherForm(response);
  });
  const { health } = services;
  serve(app, healthApi.getHealth, () => jsonResponse(health.report()));
  const accepting = (isOn: boolean) => async () => {
    await health.accept(isOn);
    return jsonResponse(health.report());
  };
  serve(app, healthApi.dismissWarnings, accepting(true));
  serve(app, healthApi.showWarnings, accepting(false));
  serve(
    app,
    healthApi.listTransfers,
    async () => jsonResponse(await services.transfers(services.caller)),
  );
  serve(
    app,
    healthApi.timeNodes,
    async () => jsonResponse({ items: await timeNodes(services, services.status().id) }),
  );
}

/**
 * Returns a client's challenge. It covers no host if the client uses an alias, such as the pool's
 * mDNS name. A proxy gets no such proof, since it may also lead to a gateway, which has none.
 */
function addressChallengeIn(
  request: Request,
  ports: { readonly services: Services; readonly client: string },
): Challenge | undefined {
  const text = request.headers.get(addressProofHeader);
  if (text === null) return undefined;
  return challengeIn(request, { ...ports, header: addressProofHeader }) ??
    (isProxied(request.headers.keys()) ? undefined : { text, host: unknownHost });
}

/**
 * Returns the request's challenge if it is for this node's own host, so that nobody can relay one.
 * Only this machine gets a proof for a loopback name, which means another machine elsewhere.
 */
function challengeIn(
  { headers, url }: Request,
  { header, services: { isOwnHost }, client }: {
    readonly header: string;
    readonly services: Services;
    readonly client: string;
  },
): Challenge | undefined {
  const text = headers.get(header);
  const host = headers.get("host") ?? new URL(url).host;
  if (text === null || !isOwnHost(host)) return undefined;
  const isNear = isLoopback(client) && !isProxied(headers.keys());
  if (isLoopback(new URL(`http://${host}`).hostname) && !isNear) return undefined;
  return { text, host };
}
