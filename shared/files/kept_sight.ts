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
  { name, entry: { timeline = [] }, mayRead, nextAt = Infinity }: Sight & {
    readonly nextAt: number | undefined;
  },
): boolean {
  if (mayRead === undefined) return true;
  // Whoever sees a marker can remove it, which would bring back the version below it.
  if (version.kind === "marker") return mayRead(name, { replacedAt: version.writtenAt });
  // The version that replaced this one may have been deleted since.
  const place = timeline.findIndex(({ content }) => content === shortCid(version.cid));
  const endedAt = nextAt === Infinity ? undefined : timeline[place - 1]?.from;
  return mayRead(name, { replacedAt: Math.min(nextAt, endedAt ?? Infinity) });
}

/** The same for a version that was found by its ID. @throws what `open` throws */
export function seesFound(
  { version, history, at }: Found,
  { open, ...sight }: Sight & { readonly open: OpenPage },
): boolean {
  if (sight.mayRead === undefined) return true;
  const next: HistoryItem | undefined = history[at - 1];
  const nextAt = (next?.kind === "page" ? open(next).at(-1) : next)?.writtenAt;
  return seesKept(version, { ...sight, nextAt });
}

/** Whether a caller sees any version or marker of a name. */
export function seesHistory({ name, entry, mayRead }: Sight): boolean {
  const [top] = entry.objectVersions;
  return entry.current !== undefined || top !== undefined &&
      (top.kind === "page" || seesKept(top, { name, entry, mayRead, nextAt: undefined }));
}
