// The one rule of a hold (shared/jobs/undo/hold.ts): no change of a record gives up a version that
// was replaced or deleted since the hold's time. Where a record cannot list them all, the one from
// before that time stays.

import type { Cid } from "../base/ids.ts";
import type { FileEntry } from "./file_entry.ts";
import type { ExpiringVersion } from "./file_record.ts";
import { mergeVersions } from "./file_versions.ts";
import { shortCid } from "./renames.ts";
import { placeAt } from "./timeline.ts";
import { timelineOf } from "./timeline_changes.ts";

/** Whether a hold with this time keeps a version. Without a time, there is no hold. */
export function isHeld(
  { replacedAt }: Pick<ExpiringVersion, "replacedAt">,
  heldSince: number | undefined,
): boolean {
  return heldSince !== undefined && replacedAt >= heldSince;
}

/** `after` with the held versions that the change from `before` would end. */
export function keepHeld(
  before: FileEntry,
  after: FileEntry,
  { heldSince, now }: { readonly heldSince: number | undefined; readonly now: number },
): FileEntry {
  if (heldSince === undefined) return after;
  const held = before.expiring.filter((version) => isHeld(version, heldSince));
  const stay = new Set([after.current, ...after.expiring].map((file) => file?.cid));
  const ended = held.filter(({ cid }) => !stay.has(cid));
  if (ended.length === 0) return after;
  const timeline = timelineOf(before);
  const content = timeline[placeAt(timeline, heldSince - 1)]?.content;
  // A renamed file has no state from before under its new name. Its oldest held version is that.
  const original = held.find(({ cid }) => shortCid(cid) === content) ?? held.at(-1);
  const keeps: Cid | undefined = original?.cid;
  return { ...after, expiring: mergeVersions([...after.expiring, ...ended], now, keeps) };
}
