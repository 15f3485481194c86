// Decides which requests an edge node without the admin token accepts. Its host can read all that
// passes through it, so by default no request needs or forwards the credentials of a user.

import { ownSegments } from "../../shared/files/buckets/public_access.ts";
import { isBucketName } from "../../shared/names/bucket_name.ts";
import { isRead } from "./upstream.ts";

/** The credentials that a request needs: a link's password, none, or a user's key. */
export type Audience = "link" | "public" | "api";

/** Returns undefined for the dashboard and for signed S3 requests, which cannot be forwarded. */
export function audienceOf({ method, url, headers }: Request): Audience | undefined {
  const { pathname, search } = new URL(url);
  // A signature covers the Host header, which fetch() replaces.
  const isSigned = /[?&](X-Amz-Signature|AWSAccessKeyId)=/.test(search) ||
    headers.get("authorization")?.startsWith("AWS");
  if (isSigned || headers.get("upgrade")?.toLowerCase() === "websocket") return undefined;
  if (pathname.startsWith("/s/")) return "link";
  if (/^\/(api|dav)(\/|$)/.test(pathname)) return "api";
  const isPublic = pathname === "/ready" || pathname.startsWith("/ipfs/") || isBucketPath(pathname);
  return isPublic && isRead(method) ? "public" : undefined;
}

/** Whether a path is in an S3 bucket, rather than one of the node's own routes. */
export function isBucketPath(path: string): boolean {
  const bucket = /^\/([^/]+)\//.exec(path)?.[1] ?? "";
  return isBucketName(bucket) && !ownSegments.has(bucket);
}
