// AWS Signature Version 4: checks that whoever sent a request knows the secret of its key. The
// signature covers the request as it was on the wire, so this file never sees a parsed URL.
//
//   signing key = hmac(hmac(hmac(hmac("AWS4" + secret, day), region), service), "aws4_request")
//   signature   = hmac(signing key, hash of the canonical request, with date and scope)
//
// Source: AWS, "Signature Version 4 signing process" and "Authenticating Requests (S3)"

import { Buffer } from "node:buffer";
import { createHmac, hash } from "node:crypto";
import type { RecentMap } from "../../../shared/base/recent_map.ts";
import { isoTime } from "../../../shared/base/times.ts";
import { keyedHash } from "../../engine/access/auth/s3_verifier.ts";
import { isSame } from "../../engine/access/auth/signing.ts";
import type { RawRequest } from "../http/raw_request.ts";
import { S3Error } from "./s3_error.ts";

/** A request as it came: header names in lower case, values as Latin-1. */
export type WireRequest = Pick<RawRequest, "method" | "target" | "headers">;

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
/** A path that has only one form. */
const plainPath = /^[\w\-.~/]*$/;
const plainPart = /^[\w\-.~]*$/;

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
  if (value.charCodeAt(0) > 32 && value.charCodeAt(value.length - 1) > 32) return value;
  return value.replace(/^[ \t]+|(?<![ \t])[ \t]+$/g, "");
}

/** The UTF-8 bytes of a text as Latin-1 characters, the form that header values have. */
export function asHeaderBytes(text: string): string {
  return Buffer.from(text).toString("latin1");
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
  const authorization = headerOf(request, "authorization");
  const query = authorization === undefined ? new Map(queryOf(request.target)) : undefined;
  if (query?.has("X-Amz-Algorithm")) return readPresigned(request, query);
  if (authorization?.startsWith(`${algorithm} `) !== true) {
    throw new S3Error(
      "InvalidRequest",
      "Cannot check the signature: expected version 4 (AWS4-HMAC-SHA256) or 2",
    );
  }
  const fields = new Map<string, string>();
  for (const field of authorization.slice(algorithm.length + 1).split(",")) {
    const at = field.indexOf("=");
    if (at >= 0) fields.set(field.slice(0, at).trimStart(), field.slice(at + 1).trimEnd());
  }
  const payload = headerOf(request, "x-amz-content-sha256");
  if (payload === undefined) {
    throw new S3Error(
      "InvalidRequest",
      "Cannot check the signature: x-amz-content-sha256 is missing",
    );
  }
  const { id, scope } = credentialOf(fields.get("Credential") ?? "");
  return {
    id,
    scope,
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
    throw new S3Error("AccessDenied", "Cannot read the presigned URL: it is incomplete");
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
  return Number.isNaN(plain) ? "" : isoTime(plain).replace(/[-:]|\.\d{3}/g, "");
}

/** Checks the time of a claim. `now` in ms since the epoch. @throws {S3Error} */
export function checkTime({ date, scope, expires }: Claim, now: number): void {
  const two = (from: number) => Number(date.slice(from, from + 2));
  const at = Date.UTC(two(0) * 100 + two(2), two(4) - 1, two(6), two(9), two(11), two(13));
  if (!/^\d{8}T\d{6}Z$/.test(date) || !scope.startsWith(date.slice(0, 8))) {
    throw new S3Error("AccessDenied", "Cannot check the signature: the request has no valid date");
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
  throw new S3Error(
    "RequestTimeTooSkewed",
    "Cannot accept the request: its timestamp differs too much from the server's clock",
    {
      RequestTime: date,
      ServerTime: isoTime(now),
      MaxAllowedSkewMilliseconds: String(skewMsMax),
    },
  );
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
  const recodedPath = plainPath.test(sent) ? sent : sent.split("/").map(recoded).join("/");
  for (const path of recodedPath === sent ? [sent] : [recodedPath, sent]) {
    const canonical = canonicalRequest(request, { claim, path });
    const text = `${algorithm}\n${date}\n${scope}\n${sha256(canonical)}`;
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
  const cause = causeOfMismatch(request, claim);
  throw new S3Error(
    "SignatureDoesNotMatch",
    `The request signature does not match: ${cause}`,
    told,
  );
}

function causeOfMismatch(request: WireRequest, { signed }: Claim): string {
  const absent = signed.filter((name) => headerOf(request, name) === undefined);
  if (absent.length === 0) return "check the secret key";
  const advice = absent.some((name) => /[_.]/.test(name))
    ? "A proxy such as Caddy or nginx may drop headers with _ or . in their names"
    : "Check that the client sends them, and that no proxy drops them";
  return `these signed headers are missing: ${absent.join(", ")}. ${advice}`;
}

function checkSigned({ headers }: WireRequest, { signed, expires }: Claim): void {
  const missing = signed.includes("host") ? [] : ["host"];
  for (const { 0: name } of headers) {
    if (!name.startsWith("x-amz-") || signed.includes(name) || missing.includes(name)) continue;
    if (name === "x-amz-cf-id") continue; // CloudFront adds it on the way.
    if (name !== "x-amz-content-sha256" || expires === undefined) missing.push(name);
  }
  if (missing.length === 0) return;
  throw new S3Error(
    "AccessDenied",
    `Cannot accept headers that are not signed: ${missing.join(", ")}`,
  );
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
  let text = `${request.method}\n${path}\n${query}\n`;
  for (const name of claim.signed) {
    const value = headerOf(request, name) ?? "";
    text += `${name}:${value.includes("  ") ? value.replace(/ +/g, " ") : value}\n`;
  }
  return `${text}\n${claim.signed.join(";")}\n${claim.payload}`;
}

const order = (one: string, other: string) => one < other ? -1 : Number(one > other);

/** Percent-encoding brought to one form, byte by byte. */
function recoded(text: string): string {
  if (plainPart.test(text)) return text;
  return bytesOf(text).replace(
    /[^A-Za-z0-9\-._~]/g,
    (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, "0")}`,
  );
}

const bytesOf = (text: string) =>
  text.replace(/%([0-9a-f]{2})/gi, (_, hex) => String.fromCharCode(parseInt(hex, 16)));

/** A part of a query as text. Bytes that are no UTF-8 become U+FFFD. */
function decoded(text: string): string {
  if (plainPart.test(text)) return text;
  return Buffer.from(bytesOf(text), "latin1").toString("utf8");
}

/** The key that a secret has for a scope. */
export function signingKey(secret: string, scope: string): Uint8Array {
  const [day = "", ...rest] = scope.split("/");
  return rest.reduce<Uint8Array>(
    (key, part) => createHmac("sha256", key).update(part).digest(),
    keyedHash(secret, { version: "v4", data: Buffer.from(day) }),
  );
}

/** HMAC-SHA256 as hex, with a signing key. `text` is Latin-1, as headers are. */
export function sign(key: Uint8Array, text: string): string {
  return createHmac("sha256", key).update(latin1(text)).digest("hex");
}

/** A hash reads a string as UTF-8, in a third of the time that making a buffer takes. */
const latin1 = (text: string) => /[\u0080-\uffff]/.test(text) ? Buffer.from(text, "latin1") : text;

const sha256 = (text: string) => hash("sha256", latin1(text));
