// Finds the current name of a renamed file or folder. The caller needs read access to the new name.
// For a file, the caller also needs read access to the source folder, under that folder's old or
// current name.

import { tombstoneAgeMs } from "../../../../shared/base/limits.ts";
import { hasFile, type NameState } from "../../../../shared/files/timeline.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import { foldersOf, isFolder, parentOf } from "../../../../shared/base/paths.ts";
import { inTimeOrder, type Lineage } from "../../../../shared/files/lineage.ts";
import type { TrackedFolder } from "../../../../shared/jobs/folders/tracked_folder.ts";
import {
  joinPages,
  type RecentPage,
  type RecentQuery,
  type RecentRename,
} from "../../../../shared/names/recent_changes.ts";
import { allowedBelow, type Caller, may } from "../../../../shared/access/people/rights.ts";
import type { NamePorts } from "../bulk/work.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { allRenames, newestRenames } from "./rename_records.ts";
import { entryOf } from "../../files/file_records.ts";

interface Ports extends NamePorts {
  readonly own: OwnRecords;
}

/** How many of the latest renames of a path or its parents are followed to find its new name. */
const candidatesMax = 8;

/**
 * Returns the current name of the file or folder that was most recently called `name`. Returns
 * undefined if `name` still exists.
 */
export async function findNewName(
  ports: Ports,
  caller: Caller,
  name: string,
): Promise<string | undefined> {
  const lineage = await allRenames(ports.own);
  const times = lineage.departureTimes(name).slice(0, candidatesMax)
    .filter((at) =>
      may(caller, "read", name) || may(caller, "read", lineage.currentName(name, at))
    );
  if (times.length === 0 && !may(caller, "read", name)) return undefined;
  const found = isFolder(name)
    ? await followFolder(ports, { lineage, folder: name, times })
    : followFile(ports, lineage, name);
  return found !== undefined && found !== name && may(caller, "read", found) ? found : undefined;
}

/**
 * Returns the current name of a folder that a browser is uploading to, and a `since` timestamp to
 * pass to the next call. That call follows all renames from that time on, even if a running upload
 * has meanwhile recreated a folder under the old name.
 */
export async function trackFolder(
  ports: Ports,
  caller: Caller,
  { folder: old, since }: TrackedFolder,
): Promise<TrackedFolder> {
  const lineage = await allRenames(ports.own);
  const folder = since === undefined
    ? await findNewName(ports, caller, old) ?? old
    : lineage.currentName(old, since);
  if (!may(caller, "read", folder)) return { folder: old, since };
  return { folder, since: (lineage.departureTimes(folder)[0] ?? 0) + 1 };
}

/** A page of the renames into a folder whose targets still exist and are readable to the caller. */
export async function recentRenames(
  ports: Ports,
  { caller, folder, ...query }: RecentQuery & { readonly caller: Caller; readonly folder: string },
): Promise<RecentPage<RecentRename>> {
  const lineage = await ports.renames.lineage();
  const mayRead = (name: string) => may(caller, "read", name);
  const folders = allowedBelow(caller, { action: "read", prefix: folder }).map((prefix) =>
    foldersOf(prefix).at(-1) ?? ""
  );
  const { items, next = 0 } = joinPages(
    await Promise.all(
      [...new Set(folders)].map((one) => newestRenames(ports.own, { ...query, folder: one })),
    ),
  );
  const cutoff = ports.now() - tombstoneAgeMs;
  const moves = items.filter(({ to, movedAt }) => mayRead(to) && movedAt > cutoff);
  const renames: RecentRename[] = [];
  for (const { from, to, movedAt: at, by } of inTimeOrder(moves).toReversed()) {
    const current = lineage.currentName(to, at + 1);
    if (!mayRead(current) || !await ports.own.facts.existsLocally(current, { isSure: false })) {
      continue;
    }
    renames.push({
      from: mayRead(parentOf(from)) ? from : undefined,
      to,
      current,
      by,
      at,
      pageAt: at,
    });
  }
  return { items: renames, next: next > cutoff ? next : undefined };
}

async function followFolder(
  { own: { facts } }: Ports,
  { lineage, folder, times }: { lineage: Lineage; folder: string; times: readonly number[] },
): Promise<string | undefined> {
  if (times.length === 0 || (await facts.usageOf(folder)).exists) return undefined;
  // If files were deleted under this path after a rename, a new folder has reused the path. Ignore
  // such a rename, because redirecting to its target would hide the new folder's trash.
  const deletedAt = await facts.lastDeletedAt(folder) ?? 0;
  for (const at of times.filter((time) => time >= deletedAt)) {
    const current = lineage.currentName(folder, at);
    if (await facts.existsLocally(current, { isSure: false })) return current;
  }
  return undefined;
}

function followFile(ports: Ports, lineage: Lineage, start: string): string | undefined {
  const fileId = timelineOf(entryOf(ports, start))[1]?.fileId;
  const seen = new Set<string>();
  for (let name: string | undefined = start; name !== undefined && !seen.has(name);) {
    seen.add(name);
    const entry = entryOf(ports, name);
    const states = timelineOf(entry);
    // Several files may have used this name, so follow the rename of the one with this file ID.
    const last: number = fileId === undefined || name === start
      ? -1
      : states.findIndex((state) => state.fileId === fileId);
    const next: NameState | undefined = states[Math.max(0, last - 1)];
    if (next !== undefined && !hasFile(next)) name = next.other ?? next.keptAt;
    else if (entry.current !== undefined) {
      return last === -1 && fileId && entry.current.fileId ? undefined : name;
    } // Tombstones expire after a month, but folder renames are remembered for a year.
    else name = lineage.currentName(name, lineage.departureTimes(name)[0] ?? Infinity);
  }
  return undefined;
}
