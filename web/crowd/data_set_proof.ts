// Proves which file a URL in a data set names. It is loaded only for such a link, because reading
// folder blocks takes code that no other download needs.

import { parseDataSetUrl } from "../../shared/api/data_set_urls.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { CheckedCar } from "../../shared/blocks/checked_car.ts";
import { hashPieces } from "../client/checked_download.ts";
import { askLink, type LinkTarget } from "./link_api.ts";
import { SkyringError } from "../../shared/base/errors.ts";

/**
 * The CID at a path, according to the folder blocks between the data set's root and it.
 * @throws {SkyringError} bad_setting, bad_block, not_found; and as askLink()
 */
export async function provenCid(
  link: LinkTarget,
  signal: AbortSignal | undefined,
): Promise<Cid> {
  const url = parseDataSetUrl(link.path);
  if (url === undefined) {
    throw new SkyringError("bad_setting", "Cannot open link: it lacks the CID of its data set");
  }
  const query = "format=car&car-dups=y&dag-scope=block&skip-leaves=1";
  const reader = (await askLink(link, query, { signal })).body?.getReader();
  async function* bytes(): AsyncGenerator<Uint8Array> {
    for (let read; (read = await reader?.read())?.value;) yield read.value;
  }
  try {
    return await new CheckedCar(bytes(), hashPieces).open(url.root, url.segments);
  } finally {
    await reader?.cancel();
  }
}
