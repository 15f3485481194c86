// The state of the pool that a read asks for: the current one, the last known one, or that of an
// earlier time.

import { writtenTime } from "../../../../shared/api/parameters.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import { withStale } from "../../../engine/files/pool_reads.ts";
import type { Services } from "../../app/services.ts";
import { validate } from "../../http/requests.ts";

/** The pool whose files a request opens: with `at`, those of that time. */
export function poolAsked(
  services: Services,
  { request, query }: {
    readonly request: Request;
    readonly query: { readonly at?: number | undefined; readonly stale?: boolean | undefined };
  },
): Pool {
  const { at, stale = services.config.staleReads ?? false } = query;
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
