// The gateway below a link to a data set. Every request begins with the link's CID, so a path from
// that root is the proof that a block belongs to the data set. Other CIDs are never looked up.

import { dataSetPath } from "../../../shared/api/data_set_urls.ts";
import { blockParameters } from "../../../shared/api/endpoints/ipfs_endpoints.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { asCid } from "../../../shared/base/ids.ts";
import { resolvePath } from "../../../shared/blocks/ipfs_path.ts";
import { parseParameters } from "../http/parameter_values.ts";
import { urlOf } from "../http/plain_request.ts";
import { gatewayBlocks } from "../rest/ipfs/gateway_blocks.ts";
import { formatOf, formatRefusal, sendBlocks } from "../rest/ipfs/ipfs.ts";
import type { LinkVisit } from "./link_visit.ts";

/** The visit with its path counted from the data set's root. @throws {SkyringError} not_found */
export function belowCid(visit: LinkVisit, cid: string): LinkVisit {
  const { root, name } = visit;
  const top = dataSetPath(cid);
  if (`${name}/`.startsWith(top)) {
    return { ...visit, root: root + top, name: name.slice(top.length) };
  }
  throw new SkyringError("not_found", "Cannot find that path: this link serves only its data set");
}

/** Answers with a raw block or a CAR. `visit` is that of belowCid(). @throws {SkyringError} */
export async function answerBlocks(visit: LinkVisit, cid: string): Promise<Response> {
  const { request, services, name } = visit;
  const format = formatOf(request);
  if (format !== "raw" && format !== "car") return formatRefusal();
  const query = parseParameters(blockParameters, urlOf(request).searchParams);
  const source = gatewayBlocks(services, { signal: request.signal, readsDataSets: true });
  const segments = name.split("/").filter(Boolean);
  const resolved = await resolvePath(asCid(cid), { segments, block: source.block });
  // A revocation must take effect, so caches may not keep these without asking.
  const headers = { "cache-control": "private, no-cache", vary: "accept" };
  return await sendBlocks(resolved, { request, format, query, headers, source });
}
