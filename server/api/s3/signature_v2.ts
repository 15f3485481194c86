// AWS Signature Version 2, in headers, presigned URLs and forms. boto3 signs the last two so.
// Source: Amazon S3 User Guide, "Signing and authenticating REST requests (signature version 2)"

import { Buffer } from "node:buffer";
import { keyedHash } from "../../engine/access/auth/s3_verifier.ts";
import { isSame } from "../../engine/access/auth/signing.ts";
import { S3Error } from "./s3_error.ts";
import { asHeaderBytes, checkSkew, headerOf, queryOf, type WireRequest } from "./signature.ts";

/**
 * The names of a query that version 2 leaves out of the resource. All others are signed, so that
 * nobody can make another operation of a URL by adding a name.
 */
// deno-fmt-ignore
const unsigned: ReadonlySet<string> = new Set([
  "AWSAccessKeyId", "Expires", "Signature", "content-md5", "content-type", "continuation-token",
  "delimiter", "encoding-type", "fetch-owner", "key-marker", "list-type", "marker", "max-keys",
  "max-parts", "max-uploads", "part-number-marker", "prefix", "start-after", "upload-id-marker",
  "version-id-marker",
]);

/** What a request says of its signature. */
export interface OldClaim {
  readonly id: string;
  readonly signature: string;
  /** Of a URL, in seconds since the epoch; undefined when the headers are signed. */
  readonly expires: string | undefined;
}

/** Who claims to have signed; undefined if not by version 2. @throws {S3Error} InvalidArgument */
export function readOldClaim(request: WireRequest): OldClaim | undefined {
  const authorization = headerOf(request, "authorization");
  if (authorization === undefined) {
    const query = new Map(queryOf(request.target));
    const id = query.get("AWSAccessKeyId");
    if (id === undefined) return undefined;
    return { id, signature: query.get("Signature") ?? "", expires: query.get("Expires") ?? "" };
  }
  if (!authorization.startsWith("AWS ")) return undefined;
  const [, id, signature = ""] = /^AWS (\S+):([^:]+)$/.exec(authorization) ?? [];
  if (id !== undefined) return { id, signature, expires: undefined };
  throw new S3Error("InvalidArgument", "Cannot read Authorization: expected AWS ID:SIGNATURE");
}

/**
 * Checks the time and the signature of a claim. `now` in ms.
 * @throws {S3Error} AccessDenied, RequestTimeTooSkewed, SignatureDoesNotMatch
 */
export function checkOldSignature(
  request: WireRequest,
  { claim: { signature, expires }, secrets, hostedBucket, now }: {
    readonly claim: OldClaim;
    readonly secrets: readonly string[];
    readonly hostedBucket: string | undefined;
    readonly now: number;
  },
): void {
  if (expires !== undefined && (!/^\d{1,12}$/.test(expires) || now > Number(expires) * 1_000)) {
    throw new S3Error("AccessDenied", "Cannot use this URL: it has expired");
  }
  const time = expires ?? checkedDate(request, now);
  const pairs = queryOf(request.target);
  // Values are signed without escapes. One that swallows the id would read another version.
  if (pairs.some(([, value]) => value.includes("&versionId="))) {
    throw new S3Error(
      "AccessDenied",
      "Cannot use this URL: versionId is embedded in the value of another parameter",
    );
  }
  const valueOf = (name: string) =>
    headerOf(request, name) ??
      pairs.filter(([one]) => one.toLowerCase() === name).map(([, one]) => asHeaderBytes(one)).join(
        ",",
      );
  const names = [...request.headers, ...pairs].map(([name]) => name.toLowerCase());
  const headers = [...new Set(names)].filter((name) => name.startsWith("x-amz-")).sort()
    .map((name) => `${name}:${valueOf(name)}`);
  const parts = pairs.filter(([name]) => !unsigned.has(name) && !/^x-/i.test(name))
    .sort(([one], [other]) => one < other ? -1 : 1)
    .map(([name, value]) => asHeaderBytes(value === "" ? name : `${name}=${value}`));
  const sent = (request.target.split("?", 1)[0] ?? "").replace(/^https?:\/\/[^/]*/i, "");
  const path = hostedBucket === undefined ? sent : `/${hostedBucket}${sent}`;
  const head = [request.method, valueOf("content-md5"), valueOf("content-type"), time];
  const texts = (/^\/[^/]+$/.test(path) ? [path, `${path}/`] : [path]).map((form) =>
    [...head, ...headers, parts.length === 0 ? form : `${form}?${parts.join("&")}`].join("\n")
  );
  if (texts.some((text) => hasOldSignature(text, { signature, secrets }))) return;
  throw new S3Error("SignatureDoesNotMatch", "The request signature does not match", {
    StringToSign: texts[0] ?? "",
  });
}

/** The line of the date in the signed text. `x-amz-date` is signed among the headers instead. */
function checkedDate(request: WireRequest, now: number): string {
  const ofAmazon = headerOf(request, "x-amz-date");
  const date = ofAmazon ?? headerOf(request, "date") ?? "";
  const at = Date.parse(date);
  if (!(at >= 0)) {
    throw new S3Error("AccessDenied", "Cannot check the signature: the request has no valid date");
  }
  checkSkew({ date, at }, now);
  return ofAmazon === undefined ? date : "";
}

/** Whether one of the secrets has signed a text, which is Latin-1 as headers are. */
export function hasOldSignature(
  text: string,
  { signature, secrets }: { readonly signature: string; readonly secrets: readonly string[] },
): boolean {
  const data = Buffer.from(text, "latin1");
  return secrets.some((secret) =>
    isSame(signature, keyedHash(secret, { version: "v2", data }).toString("base64"))
  );
}
