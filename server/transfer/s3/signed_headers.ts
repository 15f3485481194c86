// Signs a request to an S3 store.
// Source: Amazon S3 API Reference, "Authenticating Requests (AWS Signature Version 4)"

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { sign, signingKey } from "../../api/s3/signature.ts";

/** Where a store is, and a key for it. */
export interface S3Login {
  readonly origin: string;
  readonly id: string;
  readonly secret: string;
  /** The session token of temporary credentials. */
  readonly token?: string | undefined;
  readonly region: string;
}

/** The headers of a request. `more` has names in lower case. Bytes are sent without a hash. */
export function signedHeaders(
  { origin, id, secret, token, region }: S3Login,
  { method, path, search, body, more, now }:
    & Record<"method" | "path" | "search", string>
    & {
      readonly now: number;
      readonly body: string | Uint8Array;
      readonly more: Readonly<Record<string, string>> | undefined;
    },
): Record<string, string> {
  const hash = (text: string) => createHash("sha256").update(text).digest("hex");
  const date = new Date(now).toISOString().replace(/[-:]|\.\d{3}/g, "");
  const scope = `${date.slice(0, 8)}/${region}/s3/aws4_request`;
  const payload = typeof body === "string" ? hash(body) : "UNSIGNED-PAYLOAD";
  const signed = {
    ...more,
    ...token && { "x-amz-security-token": token },
    host: new URL(origin).host,
    "x-amz-content-sha256": payload,
    "x-amz-date": date,
  };
  // Cloudflare and Google change Accept-Encoding before they check the signature.
  const sorted = Object.entries(signed).filter(([name]) => name !== "accept-encoding").sort((
    [one],
    [other],
  ) => one < other ? -1 : 1);
  const names = sorted.map(([name]) => name).join(";");
  const lines = sorted.map(([name, value]) => `${name}:${value}\n`).join("");
  const canonical = [method, path, search, lines, names, payload].join("\n");
  const text = ["AWS4-HMAC-SHA256", date, scope, hash(canonical)].join("\n");
  const signature = sign(signingKey(secret, scope), text);
  return {
    ...signed,
    ...(method === "PUT" && { "content-length": String(Buffer.byteLength(body)) }),
    authorization:
      `AWS4-HMAC-SHA256 Credential=${id}/${scope}, SignedHeaders=${names}, Signature=${signature}`,
  };
}
