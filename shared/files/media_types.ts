// How browsers get stored bytes: the type by the name's ending, the disposition, and headers that
// keep stored content from running as part of the dashboard.
// Source: RFC 6266 and RFC 8187 (file names in headers), Fetch (nosniff), CSP 3 (sandbox)

import mime from "mime";
import { urlComponent } from "../base/well_formed.ts";
import { lastSegment } from "../base/paths.ts";

/** Where `mime` has no type, or not the registered one; and `ts`, which it takes for a video. */
const ownTypes: ReadonlyMap<string, string> = new Map([
  ["car", "application/vnd.ipld.car"],
  ["flac", "audio/flac"],
  ["ico", "image/x-icon"],
  ["m4v", "video/mp4"],
  ["rs", "text/plain"],
  ["tgz", "application/gzip"],
  ["ts", "text/plain"],
  ["yaml", "application/yaml"],
  ["yml", "application/yaml"],
  ["zst", "application/zstd"],
]);

const sources = "default-src 'none'; style-src 'unsafe-inline'; " +
  "img-src 'self' data:; media-src 'self'";
const policies = { still: `sandbox; ${sources}`, played: `sandbox allow-same-origin; ${sources}` };

/** The Content-Type of a file: the stored one, or else that of its name. @throws never */
export function typeOfFile({ name, type }: {
  readonly name: string;
  readonly type?: string | undefined;
}): string {
  return type === undefined ? typeOfName(name) : withCharset(type);
}

/** Content-Type by the ending of a name, else application/octet-stream. @throws never */
export function typeOfName(name: string): string {
  const base = lastSegment(name);
  const dot = base.lastIndexOf(".");
  const ending = dot < 0 ? "" : base.slice(dot + 1).toLowerCase();
  return withCharset(ownTypes.get(ending) ?? mime.getType(ending) ?? "application/octet-stream");
}

function withCharset(type: string): string {
  return type.startsWith("text/") && !type.includes(";") ? `${type}; charset=utf-8` : type;
}

/** Types that may run a script when opened: the browser must download them. @throws never */
export function isActiveType(type: string): boolean {
  const essence = (type.split(";", 1)[0] ?? "").trim().toLowerCase();
  return /^(text\/html|text\/xml|text\/javascript|application\/pdf|application\/wasm)$/
    .test(essence) || /(\/|\+)xml$|^(message|multipart)\/|ecmascript|shockwave/.test(essence);
}

/** Whether it is a type of sound or film that browsers play. */
export function isPlayedType(type: string): boolean {
  return /^(audio\/(mpeg|mp4|aac|ogg|flac|wav|webm)|video\/(mp4|webm|ogg|x-matroska|quicktime))$/
    .test(type);
}

/** Content-Disposition of a file: its last segment, in both forms. @throws never */
export function dispositionOf(kind: "inline" | "attachment", name: string): string {
  const base = lastSegment(name);
  const plain = base.replace(/[^\x20-\x7e]|["\\%]/g, "_");
  const simple = `${kind}; filename="${plain}"`;
  if (plain === base) return simple;
  const encoded = urlComponent(base).replace(
    /['()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
  );
  return `${simple}; filename*=UTF-8''${encoded}`;
}

/** Headers under which stored content is shown. @throws never */
export function contentHeaders(
  name: string,
  options: { readonly download?: boolean; readonly type?: string } = {},
): Record<string, string> {
  const type = options.type ?? typeOfName(name);
  const attach = options.download === true || isActiveType(type);
  const isPlayed = !attach && isPlayedType(type);
  return {
    "content-type": type,
    "content-disposition": dispositionOf(attach ? "attachment" : "inline", name),
    // In a tab of its own, the browser's player asks for the file again. That request needs the
    // login, which counts only with our origin and, over plain HTTP, with a Referer.
    "content-security-policy": isPlayed ? policies.played : policies.still,
    ...isPlayed && { "referrer-policy": "same-origin" },
    "x-content-type-options": "nosniff",
    "cross-origin-resource-policy": "same-origin",
  };
}
