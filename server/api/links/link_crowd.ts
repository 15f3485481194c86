// The two requests that the page of a crowd link makes at the file's address: `GET ?view=leaves`
// and `POST ?view=crowd`. Both come after the checks that a download of the file would pass.
//
// The second is a long poll, and uses POST because a gateway sends all POSTs to one node. Each
// message has the visitor's complete state, so it can be repeated, even at another node.

import { crowdReportShape, type LeafList } from "../../../shared/api/crowd_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { KiB } from "../../../shared/base/limits.ts";
import { crowdFileBytesMin, crowdLeavesMax } from "../../../shared/base/crowd_limits.ts";
import { piecesOf } from "../../engine/blocks/dag_blocks.ts";
import type { FileInfo } from "../../engine/files/read_results.ts";
import { readTabBundle } from "../app/tab_bundle.ts";
import { readJson } from "../http/requests.ts";
import { bytesResponse, jsonResponse } from "../http/responses.ts";
import type { LinkVisit } from "./link_visit.ts";

type SharedFile = Pick<FileInfo, "cid" | "size">;

/** Fits a session description for the parent and for each child. */
const reportBytesMax = 32 * KiB;

/** Whether a request is one of those two. */
export function isCrowdRequest({ method, url }: Request): boolean {
  const view = new URL(url).searchParams.get("view");
  return method === "POST" ? view === "crowd" : view === "leaves";
}

/** The script for the page of a file; undefined if its visitors download it directly. */
export function crowdScript(visit: LinkVisit, file: SharedFile): string | undefined {
  return hasCrowd(visit, file) ? readCrowdScript() : undefined;
}

/** The script itself; undefined if this node has no bundle. */
export function readCrowdScript(): string | undefined {
  const script = readTabBundle()?.get("crowd.js");
  return script && new TextDecoder().decode(script.plain);
}

/** Answers either request. @throws {SkyringError} bad_request, precondition_failed, busy */
export async function answerCrowd(visit: LinkVisit, file: SharedFile): Promise<Response> {
  const { request, services, link, client: network } = visit;
  if (!hasCrowd(visit, file)) throw noCrowd("it was not shared through a crowd link");
  const leaves = () => services.crowds.leafLists.get(file.cid, () => listLeaves(visit, file));
  if (request.method !== "POST") {
    const head = { status: 200, headers: { "content-type": "application/json" } };
    return bytesResponse((await leaves()).json, head);
  }
  const report = await readJson(request, crowdReportShape, reportBytesMax);
  if (report.cid !== file.cid) {
    throw new SkyringError(
      "precondition_failed",
      "Cannot join the crowd download: the file has changed",
    );
  }
  const orders = await services.crowds.exchange({
    link: link.id,
    network,
    report,
    fileBytes: file.size,
    countLeaves: async () => (await leaves()).count,
    signal: request.signal,
  });
  return jsonResponse(orders);
}

/** The error for a crowd request at an address that has no crowd. */
export function noCrowd(reason: string): SkyringError {
  return new SkyringError("bad_request", `Cannot use a crowd download for this item: ${reason}`);
}

function hasCrowd({ link }: LinkVisit, { size }: SharedFile): boolean {
  return link.record?.crowd === true && size >= crowdFileBytesMin;
}

/** Several requests share the result, so it ignores the signal of the one that started it. */
async function listLeaves(
  { services: { pool } }: LinkVisit,
  { cid, size }: SharedFile,
): Promise<LeafList> {
  const leaves: LeafList["leaves"][number][] = [];
  let innerBlocks = 0;
  for await (const block of piecesOf({ root: cid, size }, (inner) => pool.block(inner))) {
    if (block.kind === "leaf") leaves.push({ cid: block.cid, size: block.size });
    else innerBlocks += 1;
    if (Math.max(leaves.length, innerBlocks) > crowdLeavesMax) throw noCrowd("it is too large");
  }
  // A file that was imported from IPFS may store bytes in its inner blocks.
  if (leaves.reduce((sum, leaf) => sum + leaf.size, 0) !== size) {
    throw noCrowd("it was imported from IPFS with an unsupported block layout");
  }
  return { cid, leaves };
}
