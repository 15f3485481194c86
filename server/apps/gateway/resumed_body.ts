// Continues a download when its node dies: another node sends the rest of the same content. The CID
// in the first answer's ETag identifies the content. The rest is never requested by name, so two
// versions cannot mix. checked_content.ts checks all bytes.
//
// A named file continues at /ipfs/{cid}, a block at the same path with format=raw, and a signed
// link at its own path. The answer must be 206 with the same tag, the same total and exactly the
// missing range.
//
// A member of a file set continues at its own path, and its tag is its leaf hash. Its client checks
// it by the proof. As JSON it has no ranges: another node sends all, and the beginning is skipped.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import {
  checkedBytes,
  type CheckedPart,
  type ContentCheck,
} from "../../../shared/blocks/checked_content.ts";
import { parseCid } from "../../../shared/blocks/cid.ts";
import { formatOf } from "../../api/rest/ipfs/ipfs.ts";
import { hashPieces } from "../../engine/blocks/block_hash.ts";
import type { UpstreamAnswer } from "./upstream.ts";
import { wantsBlockList } from "../../api/rest/files/block_list.ts";
import { wantsBlocks } from "../../../shared/peer/link_request.ts";

/** Bytes [start, end) of a content of `total` bytes. */
export interface Pin extends Omit<CheckedPart, "cid" | "shows"> {
  readonly tag: string;
  readonly path: string;
  /** What the bytes are checked by; undefined for members of file sets. */
  readonly content?: Pick<CheckedPart, "cid" | "shows">;
  /** The Accept header that another node must get. */
  readonly accept?: string;
}

/** Whether a URL leads to content, and not to facts about it. @throws never */
export function isContent({ pathname, searchParams }: URL): boolean {
  if (pathname.startsWith("/api/files/")) return !searchParams.has("view");
  if (pathname.startsWith("/dav/")) return !pathname.endsWith("/");
  if (pathname.startsWith("/s/")) return !searchParams.has("view");
  if (pathname.startsWith("/ipfs/")) return !wantsBlockList(searchParams);
  return pathname.startsWith("/api/blocks/");
}

/** How to check an answer and continue it elsewhere; undefined when impossible. @throws never */
export function pinOf(request: Request, answer: UpstreamAnswer): Pin | undefined {
  const { headers, status } = answer;
  const url = new URL(request.url);
  const tag = headers.get("etag") ?? "";
  const length = Number(headers.get("content-length") ?? NaN);
  // The client will decode these bytes, so the CID does not match them.
  if (!Number.isSafeInteger(length) || headers.has("content-encoding")) return undefined;
  const content = isMember(url) && tag !== ""
    ? { tag, path: url.pathname, accept: request.headers.get("accept") ?? "*/*" }
    : namedBy(request, tag);
  if (content === undefined) return undefined;
  if (status === 200) return { ...content, start: 0, end: length, total: length };
  const range = status === 206 ? rangeOf(headers) : undefined;
  if (range === undefined || range.end - range.start !== length) return undefined;
  return { ...content, ...range };
}

function isMember({ pathname }: URL): boolean {
  return /^\/api\/sets\/[^/]+\/files\/[^/]+$/.test(pathname);
}

/** What a CID names, and where other nodes have it. */
function namedBy(request: Request, tag: string): Pick<Pin, "tag" | "path" | "content"> | undefined {
  const url = new URL(request.url);
  const cid = cidOf(tag);
  if (cid === undefined || !isContent(url) || wantsBlocks(request)) return undefined;
  const isBlock = url.pathname.startsWith("/api/blocks/") ||
    (url.pathname.startsWith("/ipfs/") && formatOf(request) === "raw");
  const path = url.pathname.startsWith("/s/")
    ? url.pathname + url.search
    : `/ipfs/${cid}${isBlock ? "?format=raw" : ""}`;
  return {
    tag: isBlock ? `"${cid}.raw"` : tag,
    path,
    content: { cid, shows: isBlock ? "block" : "file" },
  };
}

/** The CID in the ETag of a file or block. @throws never */
export function cidOf(tag: string): Cid | undefined {
  const parsed = parseCid(/^"(\w+)(?:\.raw)?"$/.exec(tag)?.[1] ?? "");
  return parsed.ok ? parsed.cid : undefined;
}

/** Headers that ask for exactly the rest. @throws never */
export function restHeaders(pin: Pin, at: number): Record<string, string> {
  const { accept, end, tag } = pin;
  const range = { range: `bytes=${at}-${end - 1}`, "if-match": tag };
  return accept === undefined ? range : { ...range, accept };
}

/** Whether an answer has the rest of the pinned content from `at`. @throws never */
export function isRest({ status, headers }: UpstreamAnswer, pin: Pin, at: number): boolean {
  if (headers.get("etag") !== pin.tag) return false;
  if (status === 200) return pin.content === undefined && isWhole(headers, pin);
  const range = status === 206 ? rangeOf(headers) : undefined;
  return range?.start === at && range.end === pin.end && range.total === pin.total;
}

function isWhole(headers: Headers, { start, end, total }: Pin): boolean {
  return start === 0 && end === total && headers.get("content-length") === String(total);
}

function rangeOf(headers: Headers): { start: number; end: number; total: number } | undefined {
  const match = /^bytes (\d+)-(\d+)\/(\d+)$/.exec(headers.get("content-range") ?? "");
  if (match === null) return undefined;
  return { start: Number(match[1]), end: Number(match[2]) + 1, total: Number(match[3]) };
}

/**
 * The content's bytes, from one node after another. `reopen` returns another node's answer for the
 * rest, or undefined to give up. @throws {SkyringError} unavailable: no node sent the rest
 */
export async function* resumedBytes(
  first: UpstreamAnswer,
  options: {
    readonly pin: Pin;
    readonly signal: AbortSignal;
    readonly load: ContentCheck["load"];
    readonly reopen: (at: number) => Promise<UpstreamAnswer | undefined>;
    /** Called before another node continues; `error` is the reason why the last one ended. */
    readonly onResume: (at: number, error: unknown) => void;
  },
): AsyncGenerator<Uint8Array> {
  const { pin, signal } = options;
  const checking = { load: options.load, hash: hashPieces };
  let source: UpstreamAnswer | undefined = first;
  let at = pin.start;
  while (source !== undefined) {
    let failure: unknown = "it stopped sending";
    try {
      const sent = restIn(source, at);
      const part = pin.content && { ...pin, ...pin.content, start: at };
      for await (const bytes of part ? checkedBytes(sent, part, checking) : sent) {
        at += bytes.length;
        yield bytes;
      }
    } catch (error) {
      source.body.drop();
      if (signal.aborted) throw error;
      failure = error;
    }
    if (at === pin.end) return;
    if (signal.aborted) break;
    options.onResume(at, failure);
    source = await options.reopen(at);
  }
  const message = `Cannot resume the download at byte ${at}: no node sent the rest`;
  throw new SkyringError("unavailable", message, { data: { at, total: pin.total } });
}

/** The bytes from `at` on. An answer with the whole content begins before. */
async function* restIn(answer: UpstreamAnswer, at: number): AsyncGenerator<Uint8Array> {
  let skipped = answer.status === 200 ? at : 0;
  for await (const bytes of answer.body) {
    const rest = bytes.subarray(skipped);
    skipped -= bytes.length - rest.length;
    if (rest.length > 0) yield rest;
  }
}
