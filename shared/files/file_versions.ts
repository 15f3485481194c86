// Which earlier versions a file's record lists. They are decided, copied and compared with the
// record itself. A tombstone lists them too, with the deleted file first: that is the trash. Nodes
// keep the blocks of listed versions for a time (contents.ts).

import type { Cid } from "../base/ids.ts";
import { fileVersionsMax } from "../base/limits.ts";
import type { FileEntry } from "./file_entry.ts";
import { labelsOfContent } from "./file_labels.ts";
import { contentAuthorOf, type ExpiringVersion, type FileRecord } from "./file_record.ts";
import { retainedFrom } from "./linked_versions.ts";

/** When a change is made, in ms since the epoch. */
export interface ChangeTime {
  readonly now: number;
  /** Versions that were replaced until then have expired. */
  readonly since: number;
}

/**
 * The versions to list once the present file is replaced by the content `next`, or is deleted.
 * `next` itself and expired versions are left out.
 */
export function expiringAfter(
  { current, expiring, changedAt, timeline }: FileEntry,
  { next, now, since, deletedBy }: ChangeTime & {
    readonly next?: Cid | undefined;
    readonly deletedBy?: string | undefined;
  },
): readonly ExpiringVersion[] {
  // Times never go back within a name. The stamp `changedAt` is only an upper limit for the last
  // one, because the two may come from different clocks (shared/formats/README.md).
  const lastAt = Math.max(timeline?.[0]?.from ?? changedAt, expiring[0]?.replacedAt ?? 0);
  const times = {
    writtenAt: current?.writtenAt ?? changedAt,
    replacedAt: Math.max(now, Math.min(lastAt, changedAt)),
  };
  const replaced = current === undefined
    ? []
    : [{ ...withoutName(current), ...times, ...(deletedBy && { deletedBy }) }];
  return mergeVersions([...replaced, ...expiring], now)
    .filter((version) => version.cid !== next && retainedFrom(version) > since);
}

/** A file without what belongs only to its name. The timeline tells who renamed it. */
export function withoutName(file: FileRecord): FileRecord {
  const renamed = file.author !== undefined && { by: contentAuthorOf(file) };
  return { ...file, ...labelsOfContent(file), ...renamed };
}

/**
 * Picks the version that represents a deleted file in the trash, and its deletion time. `versions`
 * must contain only that file's visible, unexpired versions.
 */
export function deletedVersionOf<One extends ExpiringVersion>(
  { gone }: FileEntry,
  versions: readonly One[],
): { readonly file: One; readonly deletedAt: number } | undefined {
  const [first] = versions;
  // Prefer the version that was current when the file was deleted (`gone.cid`). It is not always
  // first in `versions`: an older version may have been deleted later, by its version ID.
  return first &&
    { file: versions.find(({ cid }) => cid === gone?.cid) ?? first, deletedAt: first.replacedAt };
}

/** The earlier versions whose end frees space: those that no object version keeps as well. */
export function spareVersions({ expiring, objectVersions }: FileEntry): readonly ExpiringVersion[] {
  if (objectVersions.length === 0) return expiring;
  const kept = new Set(objectVersions.map((item) => item.kind === "file" && item.cid));
  return expiring.filter(({ cid }) => !kept.has(cid));
}

/**
 * Versions as a record lists them: the last replaced one first, and each content once. If there are
 * too many, the content `keeps` is not among those that go.
 */
export function mergeVersions(
  versions: readonly ExpiringVersion[],
  now: number,
  keeps?: Cid,
): readonly ExpiringVersion[] {
  const all = versions.toSorted((one, other) => other.replacedAt - one.replacedAt);
  const cids = new Set<Cid>();
  return thinned(all.filter(({ cid }) => !cids.has(cid) && cids.add(cid)), { now, keeps });
}

/**
 * At most `fileVersionsMax` versions. The version goes whose neighbours are closest together,
 * compared with its age. So a file that changes every minute keeps versions of the last minutes, of
 * the last hours and of the last weeks.
 */
function thinned(
  versions: readonly ExpiringVersion[],
  { now, keeps }: { readonly now: number; readonly keeps: Cid | undefined },
): readonly ExpiringVersion[] {
  const kept = [...versions];
  const trashed = new Set(
    Map.groupBy(versions, (one) => one.displacedId).values().flatMap(([last]) =>
      last?.displacedId ? [last] : []
    ),
  );
  while (kept.length > fileVersionsMax) {
    let [least, place] = [Infinity, kept.length - 1];
    for (let at = 1; at < kept.length - 1; at++) {
      const [newer = 0, own = 0, older = 0] = kept.slice(at - 1, at + 2)
        .map(({ replacedAt }) => replacedAt);
      // Evict a version that a link points to only if every other candidate has a link too.
      const isLinked = (kept[at]?.linkedUntil ?? 0) > now;
      // Edits of a new file must not push a deleted file with its name out of the trash.
      const bonus = trashed.has(kept[at] as ExpiringVersion) ? 2 ** 42 : 0;
      const gap = isLinked ? Number.MAX_VALUE : bonus + (newer - older) / Math.max(1, now - own);
      if (gap < least && kept[at]?.cid !== keeps) [least, place] = [gap, at];
    }
    kept.splice(place, 1);
  }
  return kept;
}
