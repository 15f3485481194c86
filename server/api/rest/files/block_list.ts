// `?view=block-hashes` at the URL of a download. Each route calls this after it has opened the
// file, so exactly those who may download a file can list its blocks.

import { blockListType, blockListView, cidHeader } from "../../../../shared/api/edge_protocol.ts";
import { listBlockPage } from "../../../engine/blocks/block_page.ts";
import type { OpenFile } from "../../../engine/files/read_results.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import { textResponse } from "../../http/responses.ts";

/** Whether a request asks for the block list instead of the content. */
export function wantsBlockList(query: Pick<URLSearchParams, "get">): boolean {
  return query.get("view") === blockListView;
}

/** Responds with one page of the list. @throws {SkyringError} bad_setting, unavailable */
export async function sendBlockList(
  { info: { cid, size } }: OpenFile,
  { page, pool }: { readonly page: number; readonly pool: Pick<Pool, "block"> },
): Promise<Response> {
  const list = await listBlockPage({ cid, size, page }, (inner) => pool.block(inner));
  const headers = { "cache-control": "no-store", [cidHeader]: cid };
  return textResponse(JSON.stringify(list), { type: blockListType, headers });
}
