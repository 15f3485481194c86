// The lists of leaves that the visitors of crowd links download. The list of a large file has
// megabytes, and a whole crowd requests it at once, so all requests for a file share one copy.

import type { LeafList } from "../../../../shared/api/crowd_answers.ts";
import { utf8Of } from "../../../../shared/base/bytes.ts";
import { hasCode } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { KiB, MiB } from "../../../../shared/base/limits.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";

/** The cache's size. It has space for the leaf lists of a few of the largest files. */
const keptBytesMax = 24 * MiB;
/** Counted for every entry, so that small lists and refusals are limited too. */
const entryBytes = 4 * KiB;

/** A list as it is sent, and the number of its leaves. */
export interface EncodedLeaves {
  readonly json: Uint8Array;
  readonly count: number;
}

/** The most recently used lists. The caller checks who may read them. */
export class LeafLists {
  readonly #lists = new RecentMap<Cid, Promise<EncodedLeaves>>(keptBytesMax);

  /**
   * A file's list. `build` runs only if it is neither cached nor being built.
   * @throws what `build` throws; only bad_request, which depends on the content alone, is cached
   */
  get(cid: Cid, build: () => Promise<LeafList>): Promise<EncodedLeaves> {
    const known = this.#lists.get(cid);
    if (known !== undefined) return known;
    const encoded = build().then((list) => (
      { json: utf8Of(JSON.stringify(list)), count: list.leaves.length }
    ));
    this.#lists.set(cid, encoded, entryBytes);
    encoded.then(
      ({ json }) => this.#lists.set(cid, encoded, entryBytes + json.length),
      (error) => hasCode(error, "bad_request") || this.#lists.delete(cid),
    );
    return encoded;
  }
}
