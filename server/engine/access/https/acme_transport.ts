// The HTTP transport of the ACME library. Its own cannot read a sandboxed node's proxy settings,
// retries outside the pool's backoff, and loses the cause of a network error.

import acme from "acme-client";
import { parseRetryAfter } from "../../../../shared/access/https/renewal.ts";
import { messageOf } from "../../../../shared/base/errors.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";

/** What the CA's error responses said. The library reduces them to a message. */
export interface Refusals {
  /** The body of the latest error response. */
  problem: string;
  /** The delay that an error response asked for. No further request is sent once it is set. */
  retryAfterMs?: number | undefined;
}

/** The longest pause between two polls, so that an order can finish within its timeout. */
const pollMsMax = 30_000;

/** Installs the transport for one order. `now` is needed for a `Retry-After` with a date. */
export function useFetch(now: number): Readonly<Refusals> {
  const refusals: Refusals = { problem: "" };
  const pauses = new Map<string, number | undefined>();
  acme.axios.defaults.adapter = async (config) => {
    const { url = "", method = "GET", data: body } = config;
    const pauseMs = pauses.get(url);
    if (refusals.retryAfterMs) throw new Error(`the CA asks to retry later: ${refusals.problem}`);
    if (pauseMs) await waitFor(Math.min(pauseMs, pollMsMax), new AbortController().signal);
    const headers = config.headers.toJSON(true) as Record<string, string>;
    const response = await fetch(url, { method, headers, body }).catch((error) => {
      throw new Error(`cannot reach ${new URL(url).host}: ${messageOf(error.cause ?? error)}`);
    });
    const { status, statusText } = response;
    const data = await response.text();
    const delayMs = parseRetryAfter(response.headers.get("retry-after"), now);
    if (response.ok) pauses.set(url, delayMs);
    else refusals.problem = data;
    if (status === 429 || status >= 500) refusals.retryAfterMs ||= delayMs;
    return { config, status, statusText, data, headers: Object.fromEntries(response.headers) };
  };
  return refusals;
}
