// Which requests are for S3. Nodes, gateways and edge nodes all decide it here, before any route:
//
//   signed                                    always
//   a host below --s3-domain or --site-domain always, so such a host never reaches the dashboard
//   all others                                if the path begins with the name of a bucket

import type { IncomingMessage } from "node:http";
import { ownSegments } from "../../../shared/files/buckets/public_access.ts";
import { isBucketName } from "../../../shared/names/bucket_name.ts";
import type { PageRequest } from "../../../shared/peer/cross_origin.ts";
import { acceptsHost, hostName, type HttpConfig } from "./auth.ts";
import { plainHeaders } from "./plain_headers.ts";
import type { RawRequest } from "./raw_request.ts";
import { ownPathOf } from "./target.ts";
import { sealOf } from "./token_seal.ts";

/** The domains below which a host names a bucket, in lower case. */
export interface S3Domains {
  readonly s3Domains?: readonly string[];
  readonly siteDomains?: readonly string[];
}

/** The settings that decide which hosts get answers without a signature. */
export type S3Hosts =
  & S3Domains
  & Pick<HttpConfig, "loopback" | "allowHosts" | "token" | "otherTokens" | "publicUrl">;

/** A bucket that the host names. `local` is `BUCKET.localhost`. */
export interface HostedBucket {
  readonly kind: "s3" | "site" | "local";
  readonly bucket: string;
}

type Head = Pick<IncomingMessage, "method" | "url" | "headers">;

/** A gateway says with it that it has checked Host. Its nodes may listen on loopback. */
export const hostCheckedHeader = "skyring-host-checked";

const signedQuery = /[?&](X-Amz-Algorithm|X-Amz-Signature|AWSAccessKeyId)=/;

/**
 * The dashboard shares `/static` with the bucket of that name. Its pages ask with the hash of a
 * file, or for one of two fixed names. So they never get a script of the bucket.
 */
const ownAsset = /^\/static\/([^/?]+\?v=[0-9a-f]{16}|icon\.svg|tab-worker\.js)(\?|$)/;

/** Whether a request claims to be signed. */
export function isSigned(target: string, authorization: string | undefined): boolean {
  return signedQuery.test(target) || authorization?.startsWith("AWS") === true;
}

/** How a request comes to S3; undefined when it is for the other routes. */
export function s3RouteOf(
  { method, url = "", headers }: Head,
  domains: S3Domains,
): "signed" | "unsigned" | undefined {
  const kind = hostedBucket(headers.host, domains)?.kind;
  if (kind === "site") return "unsigned";
  if (isSigned(url, headers.authorization)) return "signed";
  if (kind === "s3" || asksToSign({ method, url, headers })) return "unsigned";
  if (/^(bearer|basic) /i.test(headers.authorization ?? "")) return undefined;
  const [, path = "", first = ""] = /^(?:https?:\/\/[^/]*)?(\/([^/?]*).*)/i.exec(ownPathOf(url)) ??
    [];
  if (ownSegments.has(first) || ownAsset.test(path)) return undefined;
  const isKey = kind === "local" && (first !== "" || method === "POST");
  return isKey || isBucketName(first) ? "unsigned" : undefined;
}

/** Whether a page asks if it may send a signed request. */
function asksToSign({ method, url, headers }: Head): boolean {
  if (method !== "OPTIONS" || headers.origin === undefined) return false;
  const asked = String(headers["access-control-request-headers"] ?? "");
  if (/\bx-amz-/i.test(asked)) return true;
  // On Skyring's own paths, Authorization alone announces a token or a key.
  const [, first = ""] = pageRequestIn({ method, url, headers }).path.split("/");
  return /\bauthorization\b/i.test(asked) && !ownSegments.has(first);
}

/** The parts of a request that decide whether other origins may send it. */
export function pageRequestIn({ method = "GET", url = "", headers }: Head): PageRequest {
  const path = url.replace(/^https?:\/\/[^/]*|\?.*/gi, "");
  return { method, path, headers: plainHeaders(headers) };
}

/** The bucket in a Host header, if it has one. */
export function hostedBucket(
  host: string | undefined,
  { s3Domains = [], siteDomains = [] }: S3Domains,
): HostedBucket | undefined {
  const name = hostName(host ?? "");
  if (s3Domains.length + siteDomains.length === 0 && !name.endsWith(".localhost")) return undefined;
  if (s3Domains.includes(name)) return undefined;
  if (siteDomains.includes(name)) return { kind: "site", bucket: name };
  const below = (kind: HostedBucket["kind"], domains: readonly string[]) =>
    domains.filter((domain) => name.endsWith(`.${domain}`))
      .map((domain) => ({ kind, bucket: name.slice(0, -domain.length - 1) }));
  // The longest domain wins.
  const [found] = [...below("s3", s3Domains), ...below("site", siteDomains)]
    .sort((one, other) => one.bucket.length - other.bucket.length);
  return found ?? below("local", ["localhost"]).find(({ bucket }) => isBucketName(bucket));
}

/** Whether a request without a signature may have this Host (DNS rebinding). */
export function isServedHost(host: string | undefined, hosts: S3Hosts): boolean {
  const name = hostName(host ?? "");
  return !hosts.loopback || acceptsHost(name, hosts) || hosts.s3Domains?.includes(name) === true ||
    hostedBucket(host, hosts) !== undefined;
}

/** The address of a request as its client wrote it, without the query. */
export function visitedUrl(
  { target, headers, isEncrypted }: RawRequest,
  { publicUrl }: Pick<S3Hosts, "publicUrl">,
): string {
  const header = (name: string) => headers.find(([given]) => given === name)?.[1].toLowerCase();
  const host = header("host") ?? "";
  const advertised = URL.parse(publicUrl ?? "");
  // Some proxies do not tell the scheme.
  const told = advertised !== null && `.${host}`.endsWith(`.${advertised.host}`)
    ? advertised.protocol
    : header("x-forwarded-proto");
  const isTls = isEncrypted || told?.startsWith("https");
  return `${isTls ? "https" : "http"}://${host}${target.replace(/^https?:\/\/[^/]*|\?.*/gi, "")}`;
}

/** The value of `hostCheckedHeader`. */
export function hostCheckedSeal({ token }: Pick<S3Hosts, "token">): string {
  return sealOf("", { purpose: "host", token });
}
