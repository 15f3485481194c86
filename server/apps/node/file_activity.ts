// Decides which changes of the catalog are published as events, and which of them also appear in
// the dashboard's activity history.

import { isConversion } from "../../../shared/upkeep/policies/conversion.ts";
import { isUnlistedName } from "../../../shared/names/own_names.ts";
import type { Value } from "../../../shared/cluster/consensus/value.ts";
import { decodeEntry, type FileEntry, lastAuthor } from "../../../shared/files/file_entry.ts";
import { arrivalOf, wasMovedAway } from "../../../shared/files/file_moves.ts";
import { isImpliedRecord } from "../../engine/files/folder_marks.ts";
import type { PoolHistory } from "../../../shared/cluster/membership/pool_history.ts";
import type { EventHub } from "../../api/app/event_hub.ts";
import type { CatalogChange } from "../../engine/names/catalog.ts";

interface ActivityPorts {
  readonly events: EventHub;
  readonly history: PoolHistory;
}

/** Older changes are left out of the activity history. */
const newsMs = 60_000;

/** Publishes a change of the catalog, if users can see it. */
export function publishFileChange(
  { entry: { key, value }, before }: CatalogChange,
  { events, history }: ActivityPorts,
): void {
  if (key.kind !== "file" || isUnlistedName(key.name)) return;
  if (isConversion(before?.value, value)) return;
  if (isImpliedRecord({ name: key.name, body: value.body })) return;
  const entry = decodeEntry(value);
  const change = { name: key.name, deleted: value.deleted, by: lastAuthor(entry) };
  events.publish("file", change);
  // A joining node also receives old records as changes.
  const [now] = value.stamp;
  if (Date.now() - now >= newsMs) return;
  // Leave two kinds of deletion out of the activity history: the old name of a renamed file,
  // and the name of an already deleted file, which changes when a file in the trash is moved.
  if (value.deleted && (wasMovedAway(entry) || before?.value.deleted !== false)) return;
  if (entry.current?.isRenamed && now === before?.value.stamp[0]) return;
  // Purging a file's versions rewrites its record, but stores nothing.
  if (before && keepsCurrent(before.value, entry)) return;
  history.file(key.name, { ...change, now, arrival: arrivalOf(key.name, entry) });
}

/** Whether a changed record still has the same upload as its current version. */
function keepsCurrent(before: Value, { current }: FileEntry): boolean {
  if (current?.writtenAt === undefined) return false;
  const old = decodeEntry(before).current;
  return old?.cid === current.cid && (old.writtenAt ?? before.stamp[0]) === current.writtenAt;
}
