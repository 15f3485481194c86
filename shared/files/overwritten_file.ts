// Keeps a file that was overwritten by a write that never saw it, as happens after a rollback.

import type { Written } from "../cluster/consensus/value.ts";
import { decodeEntry, encodeEntry, historyOf, pinDates } from "./file_entry.ts";
import { expiringAfter, mergeVersions } from "./file_versions.ts";
import { withHistoryOf } from "./history_join.ts";
import { recordFates } from "./version_fates.ts";

/**
 * Adds the file and the versions of `loser` to the versions of `winner`. That file counts as
 * replaced at `now`, so it is kept for the whole retention period.
 * @returns `winner` itself if it has them all
 */
export function withOverwritten(
  winner: Written,
  { loser, now }: { readonly loser: Written; readonly now: number },
): Written {
  const joined = withHistoryOf(winner, loser);
  const entry = pinDates(decodeEntry(joined));
  const files = [...entry.expiring, ...historyOf(entry).filter((item) => item.kind === "file")];
  const added = expiringAfter(decodeEntry(loser), { now, since: 0 })
    .filter(({ cid }) => !files.some((file) => file.cid === cid));
  if (added.length === 0) return joined;
  const end = joined.deleted ? { fate: "deleted", at: now } as const : undefined;
  const versions = [...recordFates(added, { end, hadFile: true }), ...entry.expiring];
  const expiring = mergeVersions(versions, now, added[0]?.cid);
  return { ...encodeEntry({ ...entry, expiring }), stamp: winner.stamp };
}
