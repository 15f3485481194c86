// A request for a link that works, and the frame of the pages that its visitors get.

import { createHash } from "node:crypto";
import type { TrustView } from "../../../web/pages/access/trust_steps.tsx";
import type { LinkPorts } from "../../engine/access/links/link_records.ts";
import type { OpenLink } from "../../engine/access/links/open_link.ts";
import { bytesResponse } from "../http/responses.ts";
import type { Services } from "../app/services.ts";
import { styleHash } from "../app/static_files.ts";
import { inlineScript } from "../app/tab_bundle.ts";
import { allowHttpsProbe, compressed } from "../app/page_answer.ts";
import { visitedOrigin } from "../app/gateway_word.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";

export interface LinkVisit {
  readonly request: Request;
  readonly services: Services;
  readonly ports: LinkPorts;
  readonly link: OpenLink;
  /** The visitor's IP address, for the log. */
  readonly address: string;
  /** The visitor's IPv4 address or IPv6 /64 prefix, to which per-client limits apply. */
  readonly client: string;
  /** The path up to the name, with its slash. */
  readonly root: string;
  /** The rest of the path, decoded. */
  readonly name: string;
}

/** Whether the visitor's browser treats the connection as insecure. Loopback counts as secure. */
export function usesPlainHttp({ request, services }: LinkVisit): boolean {
  const { protocol, hostname } = new URL(visitedOrigin(request, services.config));
  return protocol === "http:" && !isLoopback(hostname);
}

/** A page for somebody without a login. It contains its style, and its `script` if it has one. */
export function visitorPage(
  html: unknown,
  { status = 200, script, usesWasm = false, request }: {
    readonly status?: number;
    readonly script?: string;
    readonly usesWasm?: boolean;
    /** With it, a long page is compressed. */
    readonly request?: Request;
  } = {},
): Response {
  const text = String(html);
  // Times, the grid of pictures, the move to HTTPS and copying need the script of links.
  const isActive = / UTC| id="photos"| data-https=| data-copy=/.test(text);
  const common = isActive ? inlineScript("link.js") : "";
  const hashes = [script, common].filter((code) => code)
    .map((code = "") => `'sha256-${createHash("sha256").update(code).digest("base64")}'`);
  if (usesWasm) hashes.push("'wasm-unsafe-eval'");
  const bytes = new TextEncoder().encode(
    common
      ? text.replace("</body>", () => `<script>${common}</script></body>`)
      : text.replace("<body>", '<body class="lacks-scripts">'),
  );
  const answer = {
    status,
    headers: {
      "content-type": "text/html; charset=utf-8",
      "content-security-policy": `default-src 'none'; style-src '${styleHash}'; ` +
        (hashes.length > 0 ? `script-src ${hashes.join(" ")}; ` : "") +
        (hashes.length > 0 ? "connect-src 'self'; " : "") +
        "img-src 'self' data:; media-src 'self'; base-uri 'none'; form-action 'self'; " +
        "frame-ancestors 'none'; object-src 'none'",
      "x-frame-options": "DENY",
      // A form needs its Origin header, which `no-referrer` would turn into `null`.
      "referrer-policy": "same-origin",
    },
  };
  return request ? compressed(bytes, { ...answer, request }) : bytesResponse(bytes, answer);
}

/** A visitor's page with a password form. With `trust`, it moves to HTTPS if the browser can. */
export function passwordPage(
  html: unknown,
  { status, trust }: { readonly status: number; readonly trust: TrustView | undefined },
): Response {
  return allowHttpsProbe(visitorPage(html, { status }), trust);
}
