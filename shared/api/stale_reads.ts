// How a read by name opts in to an answer that no quorum has confirmed, and how it is refused.
//
// A node with --stale-reads sends such answers unasked, so the client library checks for them.

import { SkyringError } from "../base/errors.ts";
import { switchValue } from "./parameters.ts";

/** The method and the path with its query. */
interface Target {
  readonly method: string;
  readonly path: string;
}

/** Headers, or the parameters of a query. */
interface Fields {
  get(name: string): string | null;
}

/** Continues an error message with the opt-ins of a single read. */
export const staleHint =
  ". To read the last known version, use --stale, ?stale=1 or the library's `stale` option";

/** The same for a link, which ignores those opt-ins. */
export const staleLinkHint =
  ". To serve the last known version, an admin can start the node with --stale-reads";

/** The refusal of a read that an opt-in would allow. */
export function staleRefusal(
  name: string,
  hint = `${staleHint}. For drives, S3, links and websites, start the node with --stale-reads`,
): SkyringError {
  const text =
    `Cannot determine the current version of ${name}: too few of its voters responded${hint}`;
  return new SkyringError("no_quorum", text, {
    data: { stale: true, status: 503 },
    retriable: true,
  });
}

/** Whether a version ID names a version that cannot change. An upload can replace "null". */
export function isFixedVersionId(id: string | undefined): boolean {
  return id !== undefined && id !== "null";
}

/** False for listings, which report that they are incomplete instead of failing. */
export function isReadByName({ method, path }: Target): boolean {
  if (method === "POST") return /^\/api\/files(\?|$)/.test(path);
  if (method !== "GET" && method !== "HEAD") return false;
  return !/^\/(api|ui)\//.test(path) || /^\/api\/(files|sets|kv)\/[^?]/.test(path);
}

/** Whether a response may be outdated although its request did not accept that. */
export function isUnaskedStale(target: Target, headers: Fields): boolean {
  if (headers.get("skyring-stale") === null || !isReadByName(target)) return false;
  const given = (name: string): string | undefined =>
    new RegExp(`\\?(?:.*&)?${name}=([^&]*)`).exec(target.path)?.[1];
  const isFixed = given("version") !== undefined || isFixedVersionId(given("version-id"));
  return !isFixed && switchValue(given("stale") ?? null) !== true;
}
