// Caches a value that is derived from a file, such as a parsed list, until the file changes.

import { isRecent, isSameStamp, type Stamp } from "../../shared/sync/sides.ts";
import { infoAt, stampOf } from "../transfer/local/local_entry.ts";

const filesMax = 64;

/** Wraps `read`. The returned function gives undefined if nothing exists at the path. */
export function cachedByStamp<Value>(
  read: (path: string) => Value,
): (path: string) => Value | undefined {
  const cache = new Map<string, { readonly stamp: Stamp; readonly value: Value }>();
  return (path) => {
    const info = infoAt(path);
    if (info === undefined) return undefined;
    const stamp = stampOf(info);
    const cached = cache.get(path);
    if (cached !== undefined && isSameStamp(stamp, cached.stamp)) return cached.value;
    // A link's target, or a file that was just written, can change without changing this stamp.
    const isStable = info.isFile && !isRecent(stamp, Date.now());
    const value = read(path);
    if (cache.size >= filesMax) cache.clear();
    if (isStable) cache.set(path, { stamp, value });
    return value;
  };
}
