// Checks the request target and Host before any other code reads them. The URL parser resolves `..`
// and `%2e%2e` silently, so a PUT to `a/../b` would write `b`. Dot segments are therefore refused
// here, in the raw text. An absolute target must agree with Host, so that the host that is checked
// is the host that is used.
// Source: RFC 9112, 3.2

/** The parts of a URL that code reads of each request. Its path and query stay as they came. */
export type RequestUrl = Pick<
  URL,
  "href" | "protocol" | "host" | "pathname" | "search" | "searchParams"
>;

/** A checked target, or the reason for its refusal. */
export type Target =
  | { readonly ok: true; readonly url: RequestUrl }
  | { readonly ok: false; readonly code: "bad_request" | "bad_name"; readonly detail: string };

/** Reads `raw` (origin or absolute form) with its Host header. @throws never */
export type TargetReader = (raw: string, host: string | undefined) => Target;

/** A reader for many requests, most of which name the same host. @throws never */
export function targetReader({ encrypted }: { readonly encrypted: boolean }): TargetReader {
  /** The last Host that was right, and what the URL parser makes of it. */
  let known: { readonly host: string; readonly url: URL } | undefined;
  return (raw, host) => {
    if (host === undefined || !isHost(host)) {
      return refused("Cannot read Host: expected a single host name");
    }
    if (known?.host !== host) {
      const url = URL.parse(`${encrypted ? "https" : "http"}://${host}`);
      if (url === null) return refused("Cannot read Host: not a host name");
      known = { host, url };
    }
    return targetAt(known.url, { raw, host });
  };
}

function targetAt(
  site: URL,
  { raw, host }: { readonly raw: string; readonly host: string },
): Target {
  const split = splitForm(raw);
  if (split === undefined) return refused("Cannot read request target: not a path or URL");
  // A proxy may have terminated TLS, so the target's own scheme decides the default port.
  const normalize = (authority: string) =>
    authority.toLowerCase().replace(/^https:/i.test(raw) ? /:443$/ : /:80$/, "");
  if (split.authority !== undefined && normalize(split.authority) !== normalize(host)) {
    return refused("Cannot accept request target: its host differs from the Host header");
  }
  // Printable ASCII without the backslash. All other characters must be percent-encoded.
  if (/[^\x21-\x5b\x5d-\x7e]/.test(split.path)) {
    return refused("Cannot read request target: it contains characters that must be encoded");
  }
  // The URL parser would drop a fragment, and a DELETE of `a/#b` would hit all of `a`.
  if (split.path.includes("#")) {
    return refused("Cannot read request target: it has a fragment, or a # that must be encoded");
  }
  const url = new PlainUrl(site, ownPathOf(split.path));
  return hasDots(url.pathname) ? dotRefused(url.pathname) : { ok: true, url };
}

/** Our path for a health check of MinIO, which compose files and `mc ready` ask. Others stay. */
export function ownPathOf(path: string): string {
  const [, check] = /^\/minio\/health\/(live|ready|cluster|cluster\/read)(\?|$)/.exec(path) ?? [];
  return check === undefined ? path : check === "live" ? "/health" : "/ready";
}

/** A URL without the parser, which took as long as finding the answer. */
class PlainUrl implements RequestUrl {
  readonly href: string;
  readonly protocol: string;
  readonly host: string;
  readonly pathname: string;
  readonly search: string;

  constructor({ origin, protocol, host }: URL, path: string) {
    const query = path.indexOf("?");
    this.href = origin + path;
    this.protocol = protocol;
    this.host = host;
    this.pathname = query < 0 ? path : path.slice(0, query);
    this.search = query < 0 ? "" : path.slice(query);
  }

  get searchParams(): URLSearchParams {
    return new URLSearchParams(this.search);
  }
}

/** One host name or bracketed address with an optional port; no list, user or path. */
export function isHost(text: string): boolean {
  return /^(\[[0-9a-f:.]+\]|[a-z0-9._-]+)(:[0-9]{1,5})?$/i.test(text);
}

function splitForm(raw: string): { authority: string | undefined; path: string } | undefined {
  if (raw.startsWith("/")) return { authority: undefined, path: raw };
  const absolute = /^https?:\/\/([^/?#]*)(.*)$/i.exec(raw);
  if (absolute === null) return undefined;
  const rest = absolute[2] ?? "";
  return { authority: absolute[1] ?? "", path: rest.startsWith("/") ? rest : `/${rest}` };
}

/** Whether a segment is `.` or `..`, also in its encoded form. */
function hasDots(path: string): boolean {
  return /\/(\.|%2e){1,2}(\/|$)/i.test(path);
}

function dotRefused(path: string): Target {
  const detail = "Cannot accept path: it contains a `.` or `..` segment";
  const named = path.startsWith("/api/files/") || path.startsWith("/api/kv/");
  return { ok: false, code: named ? "bad_name" : "bad_request", detail };
}

function refused(detail: string): Target {
  return { ok: false, code: "bad_request", detail };
}
