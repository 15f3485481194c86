// Ties offline files to their owner's session, at each contact with a node:
//
//   another user is logged in   everything is removed
//   the session was revoked     the files are removed, and downloaded again if the owner logs in
//   the session has expired     the files are locked until the owner logs in; this happens weekly

import { backgroundHeader, expiryOfSession } from "../../shared/access/people/session_rules.ts";
import { fieldsOf } from "../../shared/api/fields.ts";
import { callerAnswer } from "../../shared/api/people_answers.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { readShape } from "../client/answer_shape.ts";
import type { OfflineStore } from "../tab/offline_store.ts";

/** The headers of every request that is made for offline files. */
export const headers = { [backgroundHeader]: "1" } as const;
const responseMs = 8_000;
/** How far the browser's clock may be behind the node's. */
const clockSkewMs = 10 * 60_000;
const callerShape = fieldsOf(callerAnswer, ["id", "sessionId"]);

/** Asks who is logged in. Returns undefined if no node can tell. */
export async function fetchCaller(): Promise<Response | undefined> {
  const signal = AbortSignal.timeout(responseMs);
  const response = await fetch("/api/me", { headers, signal, cache: "no-store" }).catch(() => null);
  // A proxy or a captive portal knows nothing about the session.
  return response?.headers.has("skyring-version") && response.status < 500 ? response : undefined;
}

/** Applies the rules above, and returns the user's ID. @throws unless somebody is logged in */
export async function checkSession(store: OfflineStore): Promise<string> {
  const state = await store.state();
  const response = await fetchCaller();
  if (response?.status === 401) {
    const current = await store.state(); // Another tab may have logged out meanwhile.
    if (Date.now() + clockSkewMs < (current?.sessionExpiresAt ?? Infinity)) await store.clear();
    await store.change(() => ({ isLocked: true, cursor: undefined }), current);
    throw new SkyringError("unauthorized", "Your session has ended. Log in to use your files");
  }
  if (!response?.ok) {
    throw new SkyringError("unreachable", "The pool is not reachable, so files may be out of date");
  }
  const { id = "", sessionId } = readShape(callerShape, await response.json());
  const sessionExpiresAt = sessionId === undefined ? undefined : expiryOfSession(sessionId);
  if (state === undefined) return id;
  if (state.owner !== id) await store.clear();
  else if (state.isLocked || state.sessionExpiresAt !== sessionExpiresAt) {
    await store.change(() => ({ isLocked: false, sessionExpiresAt }));
  }
  return id;
}
