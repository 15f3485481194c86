// Which of the versions that a bucket keeps a caller sees. They store no end time, so it follows
// from the next version.

import type { FileEntry } from "./file_entry.ts";
import type { Found } from "./file_history.ts";
import type { HistoryItem, OpenPage, Version } from "./kept_list.ts";
import type { MayRead } from "./lineage.ts";
import { shortCid } from "./renames.ts";

/** A name's record, and who looks at it. Without `mayRead`, they see all. */
interface Sight {
  readonly name: string;
  readonly entry: FileEntry;
  readonly mayRead?: MayRead | undefined;
}

/** Whether a caller sees a version. `nextAt` is when the version above it was written, if any. */
export function seesKept(
  version: Version,
  { name, entry, mayRead, nextAt }: Sight & { readonly nextAt: number | undefined },
): boolean {
  const replacedAt = endOfKept(version, entry, nextAt);
  return mayRead?.(name, { replacedAt, isKeptByBucket: true }) ?? true;
}

/** The same for a version that was found by its ID. @throws what `open` throws */
export function seesFound(
  found: Found,
  { name, entry, mayRead, open }: Sight & { readonly open: OpenPage },
): boolean {
  return mayRead?.(name, { replacedAt: endOfFound(found, entry, open), isKeptByBucket: true }) ??
    true;
}

/** When a version stopped being current; Infinity if it still is. @throws what `open` throws */
export function endOfFound(
  { version, history, at }: Found,
  entry: FileEntry,
  open: OpenPage,
): number {
  const next: HistoryItem | undefined = history[at - 1];
  return endOfKept(version, entry, (next?.kind === "page" ? open(next).at(-1) : next)?.writtenAt);
}

/** Whether removing a version would make one current that the caller does not see. */
export function uncoversHidden(
  { version, history: [, below], at }: Found,
  { open, ...sight }: Sight & { readonly open: OpenPage },
): boolean {
  if (at > 0 || sight.mayRead === undefined) return false;
  const next = below?.kind === "page" ? open(below)[0] : below;
  return next?.kind === "file" && !seesKept(next, { ...sight, nextAt: version.writtenAt });
}

/** Whether a caller sees any version or marker of a name. */
export function seesHistory({ name, entry, mayRead }: Sight): boolean {
  const [top] = entry.objectVersions;
  return entry.current !== undefined || top !== undefined &&
      (top.kind === "page" || seesKept(top, { name, entry, mayRead, nextAt: undefined }));
}

function endOfKept(version: Version, { timeline = [] }: FileEntry, nextAt = Infinity): number {
  // Whoever sees a marker can remove it, which would bring back the version below it.
  if (version.kind === "marker") return version.writtenAt;
  if (nextAt === Infinity) return nextAt;
  // The version that replaced this one may have been deleted since.
  const place = timeline.findIndex(({ content }) => content === shortCid(version.cid));
  return Math.min(nextAt, timeline[place - 1]?.from ?? Infinity);
}
