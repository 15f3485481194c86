// With --https, no credential is accepted in plain text from another machine. This file decides
// which connections may still use plain text, and words the refusal for the others.

import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { SkyringError } from "../../../shared/base/errors.ts";
import { isInRanges } from "../../platform/net/addresses/address_ranges.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";
import { problemResponse } from "./problems.ts";
import { bytesResponse } from "./responses.ts";
import { documentOf, text } from "./xml.ts";

/** Set on /health and /ready for a client whose other plain requests would be refused. */
export const httpsOnlyHeader = "skyring-https-only";

/** The part of a server's HTTPS setup that decides about plain text. */
export interface PlainTextRule {
  /** The HTTPS origin of the server's first public domain; undefined with --https-lan alone. */
  readonly publicUrl: string | undefined;
  /** The addresses and ranges of --trusted-proxy. */
  readonly trustedProxies?: readonly string[];
}

/** Whether a connection without TLS may carry credentials. */
export function allowsPlainText(
  { remoteAddress = "", localAddress }: Pick<Socket, "remoteAddress" | "localAddress">,
  rule: PlainTextRule | undefined,
): boolean {
  return rule?.publicUrl === undefined || isLoopback(remoteAddress) ||
    remoteAddress === localAddress || isInRanges(remoteAddress, rule.trustedProxies ?? []);
}

/** Why a server with --https refuses plain HTTP, and what to do instead. */
export function plainTextReason(publicUrl: string): string {
  return `this server has --https, so use ${publicUrl}. Its admin can add --https-lan for HTTPS ` +
    "on this address, or name a gateway or monitor in --trusted-proxy";
}

/** The 403 for a plain request, in the format that its client reads. */
export function refusePlainText(
  { headers, url = "" }: IncomingMessage,
  publicUrl: string,
): Response {
  const message = `Cannot use plain HTTP from another machine: ${plainTextReason(publicUrl)}`;
  if (!headers.authorization?.startsWith("AWS") && !url.includes("Signature=")) {
    return problemResponse(new SkyringError("forbidden", message));
  }
  const document = documentOf("Error", text("Code", "AccessDenied") + text("Message", message));
  return bytesResponse(document, { status: 403, headers: { "content-type": "application/xml" } });
}
