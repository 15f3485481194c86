// Decides who may cache a response. Every response is private unless its route declares it public,
// because a shared cache would serve it to clients that have no credentials.
//
// Cache-Control alone is not enough: many proxies are set up to ignore it for images, and in S3 it
// is the object's metadata. Those proxies still obey Vary.

const credentialHeaders = "Authorization, Cookie";
/** The content of a CID never changes. */
const ever = "max-age=29030400, immutable";
/** Paths that contain their own credential. */
const secretPath = /^\/(s|invitation|api\/package)\//;

/** Headers of content that a CID names; `open`: whether strangers may read it. @throws never */
export function lasting({ open }: { readonly open: boolean }): Record<string, string> {
  return { "cache-control": `${open ? "public" : "private"}, ${ever}` };
}

/** Headers of an answer in the format that was asked for, good for `seconds`. @throws never */
export function brief(
  seconds: number,
  { open }: { readonly open: boolean },
): Record<string, string> {
  return { "cache-control": `${open ? "public" : "private"}, max-age=${seconds}`, vary: "Accept" };
}

/**
 * Keeps any response outside S3 out of shared caches, unless it is marked public. A gateway can
 * apply it again to a node's response.
 */
export function restrictCaching(headers: Headers, path: string): void {
  const control = headers.get("cache-control");
  if (control?.startsWith("public")) return;
  if (control === null) headers.set("cache-control", defaultControl(headers));
  // No request header distinguishes a valid link from one that has since been revoked.
  addVary(headers, secretPath.test(path) ? "*" : credentialHeaders);
}

/** Keeps the response to a signed S3 request out of shared caches. */
export function restrictS3Caching(
  headers: Headers,
  { isPresigned }: { readonly isPresigned: boolean },
): void {
  // At CDNs (RFC 9213) and in nginx, these override an object's own Cache-Control.
  headers.set("cdn-cache-control", "no-store");
  headers.set("x-accel-expires", "0");
  if (isPresigned && !headers.has("cache-control")) {
    headers.set("cache-control", defaultControl(headers));
    addVary(headers, "*");
  } else {
    // S3 clients would copy a default Cache-Control as the object's metadata. Without one, the
    // request's Authorization header already forbids shared caching (RFC 9111, section 3.5).
    addVary(headers, credentialHeaders);
  }
}

/** Adds request headers to Vary. A `*` always stands alone, or nginx would not recognize it. */
export function addVary(headers: Headers, names: string): void {
  const vary = headers.get("vary");
  if (vary === null || names === "*") headers.set("vary", names);
  else if (vary !== "*" && !vary.includes(names)) headers.set("vary", `${vary}, ${names}`);
}

/** A browser may keep only what it can revalidate. */
function defaultControl(headers: Headers): string {
  return headers.has("etag") ? "private, no-cache" : "no-store";
}
