// The pool's time. A duration must count from it, because a client's own clock may be hours off.

import { isSkyringError, undefinedIf } from "../../shared/base/errors.ts";
import type { CallOptions, Connection } from "./connection.ts";

/** A `Date` header has whole seconds, and a busy server may repeat an earlier one. */
const headerLagMsMax = 2_000;

/**
 * The pool's time in ms since the epoch. This computer's clock is more precise, so it is used if it
 * agrees with the pool's, or if the pool does not tell its time. @throws the reason of an abort
 */
export async function readPoolTime(
  connection: Pick<Connection, "askWhole">,
  { signal }: CallOptions = {},
): Promise<number> {
  const askedAt = Date.now();
  // A change would first ask this route for the node's release, so it costs no further request.
  const request = connection.askWhole("GET", "/health", { signal, patienceMs: 0 });
  const answer = await undefinedIf(isSkyringError, request);
  const [date, now] = [Date.parse(answer?.response.headers.get("date") ?? ""), Date.now()];
  return date > now || date + headerLagMsMax < askedAt ? date + 500 : now;
}
