// The state of the pool that a read asks for: the current one, the last known one, or that of an
// earlier time.

import { writtenTime } from "../../../../shared/api/parameters.ts";
import { asksStale } from "../../../../shared/api/stale_reads.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import { withStale } from "../../../engine/files/pool_reads.ts";
import type { Services } from "../../app/services.ts";
import { urlOf } from "../../http/plain_request.ts";
import { validate } from "../../http/requests.ts";

/** The time in a request's `at`; undefined without one. @throws {SkyringError} bad_setting */
function timeAsked(request: Request): number | undefined {
  const at = urlOf(request).searchParams.get("at");
  return at === null ? undefined : readAt(at);
}

/** The pool whose files a request opens: with `at`, those of that time. @throws as timeAsked() */
export function poolAsked(services: Services, request: Request): Pool {
  const at = timeAsked(request);
  const stale = asksStale(urlOf(request).searchParams, services.config.staleReads);
  if (at === undefined) return withStale(services.pool, stale);
  const cid = /^"(.+)"$/.exec(request.headers.get("if-range") ?? "")?.[1];
  const open = (name: string) =>
    services.undoFor(services.caller).at(at).open(name, { cid, stale });
  const stat = async (name: string) => (await open(name)).info;
  return { ...withStale(services.pool, stale), open, stat };
}

/** A time as people and programs write it. @throws {SkyringError} bad_setting */
export function readAt(given: string): number {
  return validate(writtenTime, { value: given, subject: "at" });
}
