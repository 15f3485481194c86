// Offline files are removed as soon as a node reports that their owner is not logged in. The marks
// stay until another user logs in, so that the owner's next login downloads the files again.

import {
  backgroundHeader,
  idleMinutesHeader,
  sessionLeftHeader,
} from "../../shared/access/people/session_rules.ts";
import { fieldsOf } from "../../shared/api/fields.ts";
import { callerAnswer } from "../../shared/api/people_answers.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { readShape } from "../client/answer_shape.ts";
import type { OfflineStore } from "../tab/offline_store.ts";

/** The headers of every request that is made for offline files. */
export const headers = { [backgroundHeader]: "1" } as const;
const responseMs = 8_000;
const callerShape = fieldsOf(callerAnswer, ["id"]);

/** Asks who is logged in. Returns undefined if no node can tell. */
export async function fetchCaller(): Promise<Response | undefined> {
  const signal = AbortSignal.timeout(responseMs);
  const response = await fetch("/api/me", { headers, signal, cache: "no-store" }).catch(() => null);
  // A proxy or a captive portal knows nothing about the session.
  return response?.headers.has("skyring-version") && response.status < 500 ? response : undefined;
}

/** The logged-in user's ID, and the time until the session expires (Infinity if unknown). */
export interface Session {
  readonly owner: string;
  readonly leftMs: number;
  readonly idleMinutes: number | undefined;
}

/** Removes the files if their owner is not logged in. @throws unless somebody is logged in */
export async function checkSession(store: OfflineStore): Promise<Session> {
  const state = await store.state();
  const response = await fetchCaller();
  if (response?.status === 401) {
    await store.removeFiles();
    throw new SkyringError(
      "unauthorized",
      "Your session has ended. Log in to download your files again",
    );
  }
  if (!response?.ok) {
    throw new SkyringError("unreachable", "The pool is not reachable, so files may be out of date");
  }
  const { id = "" } = readShape(callerShape, await response.json());
  const session = {
    owner: id,
    leftMs: Number(response.headers.get(sessionLeftHeader) ?? Infinity),
    idleMinutes: Number(response.headers.get(idleMinutesHeader)) || undefined,
  };
  if (state === undefined) return session;
  if (state.owner !== id) await store.clear();
  else if (state.isLoggedOut) await store.change(() => ({ isLoggedOut: false }));
  return session;
}
