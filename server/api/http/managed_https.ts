// What a server with --https or --https-lan does before routing a request: it answers ACME
// challenges, offers the pool CA, redirects to HTTPS, and sends HSTS.
//
// On --port, only browser navigations are redirected, since programs may not follow a redirect, or
// may drop their credentials when they do. With --https, those on other machines are refused.

import type { IncomingMessage, ServerResponse } from "node:http";
import { httpFilesCookie } from "../../../shared/access/people/session_rules.ts";
import type { ManagedCertificate } from "../../engine/access/https/managed_certificate.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";
import { hostName } from "./auth.ts";
import {
  allowsPlainText,
  httpsOnlyHeader,
  type PlainTextRule,
  refusePlainText,
} from "./plain_refusal.ts";
import { securedSessionCookies, trustCookie } from "./session.ts";
import { isHost } from "./target.ts";
import { challengeHeader } from "./token_proof.ts";

/** Serves the pool CA in DER format, so that the file's SHA-256 is the CA's fingerprint. */
export const poolCaPath = "/skyring-ca.crt";

/** The HTTPS setup of a server whose certificate comes from the pool. */
export interface ManagedHttps extends PlainTextRule {
  readonly certificate: ManagedCertificate;
  /** With both flags: the pool CA's certificate, for all names that `certificate` lacks. */
  readonly lanCertificate?: ManagedCertificate | undefined;
  /** The extra ports that --https opens, usually 80 and 443. They serve files only over TLS. */
  readonly publicPorts: readonly number[];
  /** Both ports of --https, even if one is also --port, or another disk's node opens them. */
  readonly configuredPorts: readonly number[];
  /** The address that `publicPorts` bind to; undefined for all addresses. */
  readonly publicHost: string | undefined;
}

interface Exchange {
  readonly incoming: IncomingMessage;
  readonly outgoing: ServerResponse;
}

const yearSeconds = 365 * 86_400;
const challengePath = /^\/\.well-known\/acme-challenge\/([\w-]{1,256})$/;

/** A server's one or two certificates; none without a managed setup. */
export function certificatesOf(https: ManagedHttps | undefined): ManagedCertificate[] {
  return [https?.certificate, https?.lanCertificate].filter((one) => one !== undefined);
}

/** The certificate that may come from the pool CA. */
export function lanCertificateOf(https: ManagedHttps | undefined): ManagedCertificate | undefined {
  return https?.lanCertificate ?? https?.certificate;
}

/**
 * Marks a request on a public port as remote, even if it comes from a loopback address. A TCP
 * tunnel such as `ssh -R` delivers remote requests from loopback, and those must not be trusted.
 */
export function markAsRemote({ headers, socket }: IncomingMessage): void {
  // A request from loopback counts as local unless it has a proxy header.
  headers["x-forwarded-proto"] = "https";
  if (isLoopback(socket.remoteAddress ?? "")) delete headers["x-forwarded-for"];
}

/**
 * Answers a request with an HTTPS redirect, an ACME challenge response or the pool CA, or returns
 * undefined to let it be routed. It also sets HTTPS headers, such as HSTS, on `outgoing`.
 */
export async function interceptForHttps(
  { incoming, outgoing }: Exchange,
  { https, encrypted }: { readonly https: ManagedHttps; readonly encrypted: boolean },
): Promise<Response | undefined> {
  const { certificate, publicUrl, publicPorts } = https;
  const { headers, method, url = "", socket } = incoming;
  const { cookie = "" } = headers;
  const isNavigation = method === "GET" && headers.accept?.includes("text/html") &&
    headers.authorization === undefined && headers["upgrade-insecure-requests"] === "1";
  const { host = "" } = headers;
  const isCovered = isHost(host) && URL.canParse(`https://${host}`) &&
    certificate.covers(hostName(host));
  const isPublicPort = publicPorts.includes(socket.localPort ?? 0);
  if (isPublicPort) markAsRemote(incoming);
  if (encrypted) {
    // Tell the routes that the request used HTTPS, with the header that a TLS proxy would set.
    headers["x-forwarded-proto"] = "https";
    // HSTS for a local name would keep a device from fetching a new pool CA over HTTP.
    const isLocalName = https.lanCertificate !== undefined && !isCovered;
    if (publicUrl && !isLocalName) {
      outgoing.setHeader("strict-transport-security", `max-age=${yearSeconds}`);
    } else if (!publicUrl && isNavigation) {
      outgoing.setHeader("set-cookie", [
        `${trustCookie}; Max-Age=${yearSeconds}; Path=/; HttpOnly`,
        ...securedSessionCookies(new Headers({ cookie }), socket.localPort ?? 0),
      ]);
    }
  }
  const resource = method === "GET" ? await serveResource(url, https) : undefined;
  if (resource !== undefined || encrypted) return resource;
  const redirect = (status: number) => {
    const origin = new URL(publicUrl ?? `https://${host}`);
    if (publicUrl === undefined) origin.port = new URL(`http://${host}`).port || "80";
    else if (isCovered) origin.hostname = hostName(host);
    const location = origin.origin + (/^\/[!-~]*$/.test(url) ? url : "/");
    return new Response(null, { status, headers: { location, "content-length": "0" } });
  };
  if (isPublicPort) return redirect(308);
  if (publicUrl !== undefined && !allowsPlainText(socket, https)) {
    if (url === "/health" || url === "/ready") {
      return void serveAnonymously({ incoming, outgoing }, publicUrl);
    }
    const isRedirected = isNavigation && certificate.pair !== undefined &&
      !url.includes("Signature=");
    return isRedirected ? redirect(307) : refusePlainText(incoming, publicUrl);
  }
  // A browser with offline files must load one more page over HTTP, whose script moves them.
  const hasMoved = cookie.includes(trustCookie) && !cookie.includes(`${httpFilesCookie}=`);
  const isTrusted = certificate.pair !== undefined && (publicUrl !== undefined || hasMoved);
  // The signature of a presigned S3 URL covers the port, so a redirect would invalidate it.
  const mustStay = headers["x-forwarded-proto"] === "https" || url.includes("Signature=");
  return isNavigation && isCovered && isTrusted && !mustStay ? redirect(307) : undefined;
}

/** It gives no proof of the token, so no gateway uses this address after learning it. */
function serveAnonymously({ incoming: { headers }, outgoing }: Exchange, publicUrl: string): void {
  for (const name of ["authorization", "cookie", challengeHeader]) delete headers[name];
  outgoing.setHeader(httpsOnlyHeader, publicUrl);
}

async function serveResource(path: string, https: ManagedHttps): Promise<Response | undefined> {
  const [{ certificate }, poolCa] = [https, lanCertificateOf(https)?.poolCa];
  const respond = (body: BodyInit, type: string) =>
    new Response(body, { headers: { "content-type": type, "cache-control": "no-store" } });
  if (path === poolCaPath && poolCa !== undefined) {
    return respond(new Uint8Array(poolCa.raw), "application/x-x509-ca-cert");
  }
  // Answer every ACME challenge token, so the CA can validate through any server of the domain.
  // This is safe: the response is valid only for the pool's account. Source: RFC 8555, 8.1 and 8.3
  const token = challengePath.exec(path)?.[1];
  const thumbprint = token && await certificate.thumbprint();
  return thumbprint ? respond(`${token}.${thumbprint}`, "text/plain") : undefined;
}
