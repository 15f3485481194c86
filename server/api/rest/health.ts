// /health: the process answers. /ready: the node has joined and takes writes; the answer also
// proves to a gateway that the node has its token. Both are open to strangers and reveal nothing
// private. /api/health: all problems of the pool, for those with a token.

import { SkyringError } from "../../../shared/base/errors.ts";
import { okAnswer } from "../../../shared/api/node_answers.ts";
import { type App, route } from "../app/routes.ts";
import { inOtherForm, jsonResponse } from "../http/responses.ts";
import type { Services } from "../app/services.ts";
import { isLoopback, isProxied } from "../../platform/net/loopback.ts";
import { problemResponse } from "../http/problems.ts";
import { challengeHeader } from "../http/token_proof.ts";
import { healthAnswer } from "../../../shared/api/health_answers.ts";

/** Adds the routes. */
export function routeHealth(app: App, services: Services): void {
  route(app, "GET /health", {
    summary: "Whether the process is responding",
    gives: okAnswer,
    access: "public",
    handle: () => jsonResponse({ ok: true }),
  });
  route(app, "GET /ready", {
    summary: "Whether the node has joined and accepts writes",
    gives: okAnswer,
    access: "public",
    handle: async ({ req, env }) => {
      const headers = await proofOf(req.raw, { ...services, client: env?.remoteAddress ?? "" });
      const ready = services.ready();
      if (ready.ready) return jsonResponse({ ok: true }, { headers });
      const error = new SkyringError("not_ready", ready.reason, { data: { ok: false } });
      const response = problemResponse(error);
      for (const [name, value] of Object.entries(headers)) response.headers.set(name, value);
      return inOtherForm(response);
    },
  });
  const { health } = services;
  route(app, "GET /api/health", {
    summary: "The pool's problems, each with a suggested fix",
    gives: healthAnswer,
    handle: () => jsonResponse(health.report()),
  });
  const accepting = (isOn: boolean) => async () => {
    await health.accept(isOn);
    return jsonResponse(health.report());
  };
  route(app, "PUT /api/health/accepted", {
    summary: "Dismisses warnings about too few copies, a single zone or removed nodes",
    gives: healthAnswer,
    handle: accepting(true),
  });
  route(app, "DELETE /api/health/accepted", {
    summary: "Shows dismissed warnings again",
    gives: healthAnswer,
    handle: accepting(false),
  });
}

/** Only this machine gets a proof for a loopback name, which means another machine elsewhere. */
async function proofOf(
  { headers, url }: Request,
  { prove, isOwnHost, client }: Services & { readonly client: string },
): Promise<Record<string, string>> {
  const text = headers.get(challengeHeader);
  const host = headers.get("host") ?? new URL(url).host;
  if (text === null || !isOwnHost(host)) return {};
  const isNear = isLoopback(client) && !isProxied(headers.keys());
  if (isLoopback(new URL(`http://${host}`).hostname) && !isNear) return {};
  return await prove({ text, host });
}
