// Turns what went wrong with a request into a SkyringError: the node's problem document (RFC 9457),
// another server's error page, or a connection that broke.

import { type ErrorCode, type ErrorData, SkyringError } from "../../shared/base/errors.ts";

/** Statuses of a problem of one node: another one may do better, or the same one later. */
const passing: ReadonlySet<number> = new Set([429, 500, 502, 503, 504]);

/** Codes for answers that have none, as those of a proxy. */
const codes: Readonly<Record<number, ErrorCode>> = {
  400: "bad_request",
  401: "unauthorized",
  403: "forbidden",
  404: "not_found",
  408: "timeout",
  409: "conflict",
  412: "precondition_failed",
  413: "too_large",
  416: "range_unsatisfiable",
  429: "busy",
  499: "timeout",
  502: "unavailable",
  503: "unavailable",
  504: "timeout",
  507: "full",
  524: "timeout",
};

/**
 * Whether a status reports a temporary failure of a proxy: a request that took too long (408, and
 * Traefik's 499), or Cloudflare's failure to reach the node (520 to 530).
 */
export function isProxyFailure(status: number): boolean {
  return status === 408 || status === 499 || (status >= 520 && status <= 530);
}

/**
 * The error that an answer describes. `code` is the node's own, which may be newer than this
 * library. `data` has the other members of the problem: `status`, and limits or free bytes.
 */
export function errorOfAnswer(status: number, body: string): SkyringError {
  const problem = parseProblem(body);
  const { detail, code, ...rest } = problem ?? {};
  const other = codes[status] ?? (isProxyFailure(status) ? "unreachable" : "internal");
  const known = typeof code === "string" ? code as ErrorCode : other;
  const text = typeof detail === "string" && detail !== ""
    ? detail
    : `The request failed: the server responded with ${status}`;
  const data = { ...dataOf(rest), status };
  const retriable = passing.has(status) || isProxyFailure(status);
  return new SkyringError(known, text, { data, retriable });
}

function parseProblem(body: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const parsed: unknown = JSON.parse(body);
    return typeof parsed === "object" && parsed !== null && !Array.isArray(parsed)
      ? parsed as Readonly<Record<string, unknown>>
      : undefined;
  } catch {
    return undefined; // the page of another server
  }
}

function dataOf(members: Readonly<Record<string, unknown>>): ErrorData {
  const data: Record<string, string | number | boolean | readonly string[]> = {};
  for (const [name, value] of Object.entries(members)) {
    if (["string", "number", "boolean"].includes(typeof value)) {
      data[name] = value as string | number | boolean;
    } else if (Array.isArray(value) && value.every((item) => typeof item === "string")) {
      data[name] = value;
    }
  }
  return data;
}

/** What helps when Deno or Node.js refuses a certificate or a redirect. */
const cures: readonly (readonly [RegExp, string])[] = [
  [
    /UnknownIssuer|unable to (verify|get)|self-signed/,
    "its certificate has an unknown issuer; set NODE_EXTRA_CA_CERTS to the issuer's PEM file, " +
    "or, for a pool CA, run skyring connect URL --ca FINGERPRINT --no-sync",
  ],
  [
    /CaUsedAsEndEntity/,
    "its certificate is a CA certificate; create one with basicConstraints=CA:FALSE",
  ],
  [/(encountered|unexpected) redirect/i, "it redirects; use the final URL, usually with https://"],
];

/** The end of an error's message in a page of another origin, which cannot see why it failed. */
export function blockingHint(url: string): string {
  const { isSecureContext, location } = globalThis as {
    readonly isSecureContext?: boolean;
    readonly location?: { readonly origin: string };
  };
  if (location === undefined || `${url}/`.startsWith(`${location.origin}/`)) return "";
  return "; if this is a private address, the browser may block it unless the page " +
    `${isSecureContext ? "" : "uses HTTPS and "}is allowed to access the local network`;
}

/** The error of a request that got no answer from `base`. @throws never */
export function unreachable(base: string, cause: unknown): SkyringError {
  const texts: string[] = [];
  for (let error = cause; error instanceof Error; error = error.cause) texts.push(error.message);
  const isRefused = texts.some((text) => /refused/i.test(text));
  // A request that found no route was not sent either, so it is as safe to repeat as a refused one.
  const isUnsent = texts.some((text) =>
    /tcp connect error|dns error|^connect E|^getaddr/.test(text)
  );
  const cure = cures.find(([pattern]) => texts.some((text) => pattern.test(text)))?.[1];
  const why = isRefused ? "no node is listening there" : cure ?? texts.at(-1) ?? String(cause);
  return new SkyringError("unreachable", `Cannot reach ${base}: ${why}${blockingHint(base)}`, {
    cause,
    data: { base, refused: isRefused || isUnsent },
    retriable: true,
  });
}
