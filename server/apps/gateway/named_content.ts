// Which answers of a node a gateway takes for content. Each must have the CID that the request
// names, by itself or by a path below a directory, and say what its bytes can be checked by. The
// bytes are checked on their way (checked_content.ts). An empty answer is checked here, since
// nothing of it follows that could break off.

import { nothing } from "../../../shared/base/bytes.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { checkedBytes, type ContentCheck } from "../../../shared/blocks/checked_content.ts";
import { decodeSegments, parseCid } from "../../api/http/requests.ts";
import { folderTag, formatOf, pathBelowCid, probePath } from "../../api/rest/ipfs/ipfs.ts";
import { indexOf, nodeAt, resolvePath } from "../../../shared/blocks/ipfs_path.ts";
import { wantsContent } from "../../../shared/peer/link_request.ts";
import { hashPieces } from "../../engine/blocks/block_hash.ts";
import { cidOf, isContent, type Pin, pinOf } from "./resumed_body.ts";
import type { UpstreamAnswer } from "./upstream.ts";

/**
 * Whether an answer can be the requested content; true for answers that are no content.
 * @throws {SkyringError} as `load`
 */
export async function mayBeAnswer(
  request: Request,
  answer: UpstreamAnswer,
  load: ContentCheck["load"],
): Promise<boolean> {
  const { status, headers } = answer;
  const url = new URL(request.url);
  const isGood = status >= 200 && status < 300;
  if (!isContent(url) || status < 200 || status >= 400) return true;
  // The node makes the pages of a link, its archives and the answers to its forms.
  if (url.pathname.startsWith("/s/") && !wantsContent(request)) {
    return isGood || status === 304 || headers.get("location") === url.pathname;
  }
  // The client of a CAR checks each block itself, and a probe has no block.
  if (url.pathname === probePath) return isGood;
  if (url.pathname.startsWith("/ipfs/") && formatOf(request) === "car") return isGood;
  // The address of a folder is redirected to the one with a slash. No other redirect is right.
  if (!isGood && status !== 304) {
    return headers.get("location") === `${url.pathname}/${url.search}`;
  }
  try {
    const named = await cidNamedBy(request, load);
    // The page of a folder is made by the node. It has no script, and links to checked content.
    if (named !== undefined && headers.get("etag") === folderTag(named)) {
      const node = await nodeAt(named, load);
      return node?.kind === "folder" || node?.kind === "shard";
    }
    if (named !== undefined && named !== cidOf(headers.get("etag") ?? "")) return false;
    if (!isGood || request.method !== "GET") return true;
    const pin = pinOf(request, answer);
    return pin !== undefined && (pin.start < pin.end || await isEmpty(pin, load));
  } catch (error) {
    // The CID is not valid or the path leads nowhere, so no good answer exists.
    if (error instanceof SkyringError && error.code !== "unavailable") return false;
    throw error;
  }
}

async function cidNamedBy(
  request: Request,
  load: ContentCheck["load"],
): Promise<Cid | undefined> {
  const { url } = request;
  const { pathname } = new URL(url);
  if (/^\/(api\/files\/|dav\/|s\/(folder|file|frozen)\.)/.test(pathname)) return undefined;
  if (pathname.startsWith("/api/blocks/")) return parseCid(decodeSegments(url, 2)[0] ?? "");
  if (pathname.startsWith("/s/")) {
    return parseCid((decodeSegments(url, 1)[0] ?? "").split(".")[0] ?? "");
  }
  const { root, segments } = pathBelowCid(url);
  const { cid } = await resolvePath(root, { segments, block: load });
  if (formatOf(request) === "raw" || !pathname.endsWith("/")) return cid;
  return await indexOf(cid, load) ?? cid;
}

async function isEmpty(pin: Pin, load: ContentCheck["load"]): Promise<boolean> {
  const part = pin.content && { ...pin, ...pin.content };
  if (part === undefined) return true;
  for await (const _ of checkedBytes(nothing(), part, { load, hash: hashPieces })) return false;
  return true;
}
