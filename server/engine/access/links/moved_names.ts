// Finds where a link's file may be now, preferably without the file index, which takes minutes to
// build after an upgrade of a large pool.

import { decodeEntry } from "../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import { hasFile } from "../../../../shared/files/timeline.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import type { Catalog } from "../../names/catalog.ts";

/**
 * How long a share link request waits for the file index to be built. The index is needed only if
 * the linked file cannot be found by following its rename history.
 */
export const indexWaitMs = 5_000;

/**
 * Yields the names that a moved file may have now: first the `start` names, then every name that
 * files were moved to from those. The caller must check each name.
 */
export async function* followMoves(
  catalog: Pick<Catalog, "getAny" | "whenCached">,
  start: readonly string[],
  namesMax = 16,
): AsyncGenerator<string> {
  const names = new Set(start);
  for (const name of names.values().take(namesMax)) {
    const entry = await catalog.whenCached(() => catalog.getAny(fileKey(name)));
    yield name;
    for (const state of timelineOf(decodeEntry(entry?.value))) {
      const next = state.other ?? state.keptAt;
      if (!hasFile(state) && next !== undefined) names.add(next);
    }
  }
}
