// AWS Signature Version 4: checks that whoever sent a request knows the secret of its key. The
// signature covers the request as it was on the wire, so this file never sees a parsed URL.
//
//   signing key = hmac(hmac(hmac(hmac("AWS4" + secret, day), region), service), "aws4_request")
//   signature   = hmac(signing key, hash of the canonical request, with date and scope)
//
// Source: AWS, "Signature Version 4 signing process" and "Authenticating Requests (S3)"

import { Buffer } from "node:buffer";
import { createHash, createHmac } from "node:crypto";
import type { RecentMap } from "../../../shared/base/recent_map.ts";
import { isSame } from "../http/token_seal.ts";
import { S3Error } from "./s3_error.ts";

/** A request as it came: header names in lower case, values as Latin-1. */
export interface WireRequest {
  readonly method: string;
  /** Path and query, undecoded. */
  readonly target: string;
  readonly headers: readonly (readonly [name: string, value: string])[];
}

/** What a request says of its signature. */
export interface Claim {
  readonly id: string;
  /** `20260102T030405Z`. */
  readonly date: string;
  /** `DAY/REGION/SERVICE/aws4_request`. */
  readonly scope: string;
  readonly signed: readonly string[];
  readonly signature: string;
  /** The hash of the body, or a word for how the body is signed. */
  readonly payload: string;
  /** Seconds for which a presigned URL is good; undefined when the headers are signed. */
  readonly expires: number | undefined;
}

/** A verified signature, with what later signatures of the same body continue. */
export interface Seal {
  readonly key: Uint8Array;
  readonly date: string;
  readonly scope: string;
  readonly signature: string;
}

/** Signing keys by their scope and secret. A client keeps its own for a day. */
export type SigningKeys = RecentMap<string, Uint8Array>;

const algorithm = "AWS4-HMAC-SHA256";
const skewMsMax = 15 * 60_000;
const expiresMax = 604_800;

/** All values of a header, joined as they are signed. @throws never */
export function headerOf({ headers }: WireRequest, name: string): string | undefined {
  let all: string | undefined;
  for (const pair of headers) {
    if (pair[0] !== name) continue;
    all = all === undefined ? trimmed(pair[1]) : `${all},${trimmed(pair[1])}`;
  }
  return all;
}

/** A header's value without blanks around it. trim() would also cut the last byte of `à`. */
export function trimmed(value: string): string {
  return value.replace(/^[ \t]+|(?<![ \t])[ \t]+$/g, "");
}

/** Names and values of a query, decoded, in the order in which they came. @throws never */
export function queryOf(target: string): readonly (readonly [string, string])[] {
  return pairsOf(target).map(([name, value]) => [decoded(name), decoded(value)]);
}

/** The same, still percent-encoded. */
function pairsOf(target: string): (readonly [string, string])[] {
  const start = target.indexOf("?");
  if (start === -1) return [];
  return target.slice(start + 1).split("&").filter((pair) => pair !== "").map((pair) => {
    const [name = "", ...value] = pair.replaceAll("+", " ").split("=");
    return [name, value.join("=")];
  });
}

/** Reads who claims to have signed a request. @throws {S3Error} when it is not readable */
export function readClaim(request: WireRequest): Claim {
  const query = new Map(queryOf(request.target));
  const authorization = headerOf(request, "authorization");
  if (authorization === undefined && query.has("X-Amz-Algorithm")) {
    return readPresigned(request, query);
  }
  if (authorization?.startsWith(`${algorithm} `) !== true) {
    throw new S3Error(
      "InvalidRequest",
      "Cannot check the signature: expected version 4 (AWS4-HMAC-SHA256) or 2",
    );
  }
  const fields = new Map(
    authorization.slice(algorithm.length + 1).split(",").map((field) => {
      const [name = "", ...value] = field.trim().split("=");
      return [name, value.join("=")] as const;
    }),
  );
  const payload = headerOf(request, "x-amz-content-sha256");
  if (payload === undefined) {
    throw new S3Error("InvalidRequest", "Cannot check the signature: no x-amz-content-sha256");
  }
  return {
    ...credentialOf(fields.get("Credential") ?? ""),
    date: dateOf(request),
    signed: (fields.get("SignedHeaders") ?? "").split(";"),
    signature: fields.get("Signature") ?? "",
    payload,
    expires: undefined,
  };
}

function readPresigned(request: WireRequest, query: ReadonlyMap<string, string>): Claim {
  const expires = query.get("X-Amz-Expires") ?? "";
  if (query.get("X-Amz-Algorithm") !== algorithm || !/^\d{1,6}$/.test(expires)) {
    throw new S3Error("AccessDenied", "Cannot read the presigned URL: it is not complete");
  }
  return {
    ...credentialOf(query.get("X-Amz-Credential") ?? ""),
    date: query.get("X-Amz-Date") ?? "",
    signed: (query.get("X-Amz-SignedHeaders") ?? "").split(";"),
    signature: query.get("X-Amz-Signature") ?? "",
    payload: query.get("X-Amz-Content-Sha256") ?? headerOf(request, "x-amz-content-sha256") ??
      "UNSIGNED-PAYLOAD",
    expires: Number(expires),
  };
}

/** The key and scope in a credential. @throws {S3Error} AuthorizationHeaderMalformed */
export function credentialOf(text: string): Pick<Claim, "id" | "scope"> {
  const match = /^([^/]+)\/(\d{8}\/[^/]*\/s3\/aws4_request)$/.exec(text);
  if (match === null) {
    throw new S3Error(
      "AuthorizationHeaderMalformed",
      "Cannot read the credential: expected ID/DAY/REGION/s3/aws4_request",
    );
  }
  return { id: match[1] ?? "", scope: match[2] ?? "" };
}

function dateOf(request: WireRequest): string {
  const date = headerOf(request, "x-amz-date");
  if (date !== undefined) return date;
  const plain = Date.parse(headerOf(request, "date") ?? "");
  return Number.isNaN(plain) ? "" : new Date(plain).toISOString().replace(/[-:]|\.\d{3}/g, "");
}

/** Checks the time of a claim. `now` in ms since the epoch. @throws {S3Error} */
export function checkTime({ date, scope, expires }: Claim, now: number): void {
  const parts = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/.exec(date)?.slice(1).map(Number);
  const [year = 0, month = 0, ...rest] = parts ?? [];
  const at = Date.UTC(year, month - 1, ...rest);
  if (parts === undefined || !scope.startsWith(date.slice(0, 8))) {
    throw new S3Error("AccessDenied", "Cannot check the signature: it has no valid date");
  }
  if (expires !== undefined) {
    if (expires <= expiresMax && at - skewMsMax <= now && now <= at + expires * 1_000) return;
    throw new S3Error("AccessDenied", "Cannot use this URL: it has expired, or is not valid yet");
  }
  checkSkew({ date, at }, now);
}

/** Checks the date of signed headers. Times in ms. @throws {S3Error} RequestTimeTooSkewed */
export function checkSkew(
  { date, at }: { readonly date: string; readonly at: number },
  now: number,
): void {
  if (Math.abs(now - at) <= skewMsMax) return;
  throw new S3Error("RequestTimeTooSkewed", "Cannot accept the request: its time is not now", {
    RequestTime: date,
    ServerTime: new Date(now).toISOString(),
    MaxAllowedSkewMilliseconds: String(skewMsMax),
  });
}

/**
 * Checks a claim with the secrets that its key may have.
 * @throws {S3Error} SignatureDoesNotMatch, AccessDenied when headers are left unsigned
 */
export function checkSignature(
  request: WireRequest,
  { claim, secrets, known }: {
    readonly claim: Claim;
    readonly secrets: readonly string[];
    readonly known?: SigningKeys;
  },
): Seal {
  const { date, scope, signature } = claim;
  checkSigned(request, claim);
  const sent = request.target.split("?", 1)[0] ?? "/";
  let told: Record<string, string> | undefined;
  for (const path of new Set([sent.split("/").map(recoded).join("/"), sent])) {
    const canonical = canonicalRequest(request, { claim, path });
    const text = [algorithm, date, scope, sha256(canonical)].join("\n");
    for (const secret of secrets) {
      const name = `${scope}\n${secret}`;
      const kept = known?.get(name);
      const key = kept ?? signingKey(secret, scope);
      if (!isSame(signature, sign(key, text))) continue;
      // Only now, so that a stranger cannot push the keys of others out.
      if (kept === undefined) known?.set(name, key, name.length);
      return { key, date, scope, signature };
    }
    told ??= { StringToSign: text, CanonicalRequest: canonical };
  }
  throw new S3Error(
    "SignatureDoesNotMatch",
    "The signature is not the one that this request has with the secret of its key",
    told,
  );
}

function checkSigned({ headers }: WireRequest, { signed, expires }: Claim): void {
  const needed = new Set(["host"]);
  for (const [name] of headers) if (name.startsWith("x-amz-")) needed.add(name);
  needed.delete("x-amz-cf-id"); // CloudFront adds it on the way.
  if (expires !== undefined) needed.delete("x-amz-content-sha256");
  const missing = [...needed].filter((name) => !signed.includes(name));
  if (missing.length === 0) return;
  throw new S3Error("AccessDenied", `Cannot accept headers that are not signed: ${missing}`);
}

function canonicalRequest(
  request: WireRequest,
  { claim, path }: { readonly claim: Claim; readonly path: string },
): string {
  const query = pairsOf(request.target).map(([name, value]) =>
    [recoded(name), recoded(value)] as const
  )
    .filter(([name]) => name !== "X-Amz-Signature")
    .sort(([one, left], [other, right]) => order(one, other) || order(left, right))
    .map((pair) => pair.join("=")).join("&");
  const headers = claim.signed.map((name) =>
    `${name}:${(headerOf(request, name) ?? "").replace(/ +/g, " ")}\n`
  ).join("");
  const { method } = request;
  return [method, path, query, headers, claim.signed.join(";"), claim.payload].join("\n");
}

const order = (one: string, other: string) => one < other ? -1 : Number(one > other);

/** Percent-encoding brought to one form, byte by byte. */
function recoded(text: string): string {
  return bytesOf(text).replace(
    /[^A-Za-z0-9\-._~]/g,
    (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`,
  );
}

const bytesOf = (text: string) =>
  text.replace(/%([0-9a-f]{2})/gi, (_, hex) => String.fromCharCode(parseInt(hex, 16)));

/** A part of a query as text. Bytes that are no UTF-8 become U+FFFD. */
function decoded(text: string): string {
  return Buffer.from(bytesOf(text), "latin1").toString("utf8");
}

/** The key that a secret has for a scope. */
export function signingKey(secret: string, scope: string): Uint8Array {
  return scope.split("/").reduce<Uint8Array>(
    (key, part) => createHmac("sha256", key).update(part).digest(),
    Buffer.from(`AWS4${secret}`),
  );
}

/** HMAC-SHA256 as hex. `text` is Latin-1, as headers are. @throws never */
export function sign(key: Uint8Array, text: string): string {
  return createHmac("sha256", key).update(text, "latin1").digest("hex");
}

const sha256 = (text: string) => createHash("sha256").update(text, "latin1").digest("hex");
