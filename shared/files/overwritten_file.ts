// Finds and keeps a file that was overwritten by a write that never saw it, as after a rollback.

import type { Value, Written } from "../cluster/consensus/value.ts";
import type { CatalogEntry } from "../names/catalog_entry.ts";
import { isFarBehind, isUserData, judgeFork, lateMs, mayBeRecreated } from "../names/forks.ts";
import { decodeEntry, encodeEntry, historyOf, pinDates } from "./file_entry.ts";
import { expiringAfter, mergeVersions } from "./file_versions.ts";
import { withHistoryOf } from "./history_join.ts";
import { shortCid } from "./renames.ts";
import { emptyCid, hasFile, placeAt, unknownFile } from "./timeline.ts";
import { timelineOf } from "./timeline_changes.ts";
import { recordFates } from "./version_fates.ts";

/**
 * Whether a catalog must save the entry that it replaces by `winner`. In a "doubt", nothing shows
 * whether the winner has dropped a file in the usual way, or has never seen it.
 */
export function judgeReplacement(
  { key, value: loser }: CatalogEntry,
  { winner, now }: { readonly winner: Value; readonly now: number },
): "fork" | "doubt" | undefined {
  if (judgeFork(loser, winner) !== undefined) return "fork";
  if (!isFarBehind(loser, winner) || key.kind !== "file" || !isUserData(key)) return undefined;
  const trace = traceFiles(loser, winner);
  if (trace === "unseen" && !mayBeRecreated(loser, winner)) return "fork";
  // A busy file is often far ahead of a catalog, but only for a moment.
  return trace !== "kept" && loser.stamp[0] < now - lateMs ? "doubt" : undefined;
}

/**
 * Compares the histories of two records of one file name.
 * @returns "kept" if `later` lists all files of `earlier`; "unseen" if it shows that the name had
 * something else at the time of one; "unknown" if its history has holes there
 */
function traceFiles(earlier: Written, later: Written): "kept" | "unseen" | "unknown" {
  const entry = decodeEntry(later);
  const states = timelineOf(entry);
  const listed = new Set([shortCid(emptyCid), ...states.map(({ content }) => content)]);
  const missing = timelineOf(decodeEntry(earlier))
    .filter((state) => hasFile(state) && !listed.has(state.content));
  if (missing.length === 0) return "kept";
  // A history that is inferred from the versions does not show all its holes.
  if (entry.timeline?.[0]?.content !== states[0]?.content) return "unknown";
  const isUnseen = missing.some(({ from }) => {
    const state = states[placeAt(states, from)];
    return state?.content !== unknownFile && state?.from !== from;
  });
  return isUnseen ? "unseen" : "unknown";
}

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
