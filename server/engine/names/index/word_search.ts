// Finds the first names, in byte order, that contain some words. Two methods take turns, and the
// first to finish wins. The trigram index is fast for rare words, but returns names unordered and
// so must be read to the end. A scan in name order is fast for common words and small folders.

import { compareAsListed } from "../../../../shared/access/people/rights.ts";
import type { IndexCall } from "./index_build.ts";
import type { WordQuery } from "./name_queries.ts";

/** The bounds on rows per search step. The maximum delays other queries by a few milliseconds. */
const [rowsMin, rowsMax] = [250, 8_000];
/**
 * A search skips the trigram index if matches are so frequent that scanning this many names would
 * fill a page of results.
 */
const denseScanRowsMax = 16_000;

/** Up to `limit` matches. Fewer means that there are no more. @throws as `call` */
export async function searchWords(
  call: IndexCall,
  { limit, ...query }: WordQuery & { readonly limit: number },
): Promise<string[]> {
  const [scanned, matched]: [string[], string[]] = [[], []];
  let [after, afterId] = [query.after, 0];
  let match: string | undefined;
  for (let rows = rowsMin;; rows = Math.min(2 * rows, rowsMax)) {
    const scan = await call("scanNames", { ...query, after, rows });
    if (scanned.push(...scan.names) >= limit || scan.next === undefined) {
      return scanned.slice(0, limit);
    }
    after = scan.next;
    // At this rate of matches, the scan fills the page within `denseScanRowsMax` names, whereas the
    // trigram index would have to return a share of the whole pool.
    if (scan.names.length / rows >= limit / denseScanRowsMax) continue;
    match ??= await call("compileSearch", query);
    if (match === "") continue;
    const before = matched[limit - 1];
    const slice = await call("matchNames", { ...query, match, afterId, rows, before });
    matched.push(...slice.names);
    matched.sort(compareAsListed).splice(limit);
    if (slice.next === undefined) return matched;
    afterId = slice.next;
  }
}
