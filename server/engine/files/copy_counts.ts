// Remembers how many copies files have, so that a list does not ask all members about every block
// again. All counts end when another set of members answers. A list that is asked for often gets
// its counts renewed behind it; a file with too few copies is soon counted again.

import { isSkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { countedFilesMax } from "../../../shared/base/limits.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";
import type { FileRecord } from "../../../shared/files/file_record.ts";
import type { FetchPorts } from "../blocks/block_fetcher.ts";
import type { HoldersPorts } from "../blocks/holders.ts";
import { countFiles, type FileCopies } from "./file_copies.ts";

/** Counts older than this are renewed after the answer, and before it when they are too old. */
const renewMs = 10_000;
const tooOldMs = 30_000;
/** The same for a file with too few copies, because people watch its repair. */
const thinTooOldMs = 1_000;
/** Files that are counted again behind one list. */
const renewedAtOnce = 128;

/** The copies of each file, in order; undefined for files with too many blocks to count. */
export type CopyCounts = (
  files: readonly FileRecord[],
) => Promise<readonly (FileCopies | undefined)[]>;

interface Counted {
  readonly copies: FileCopies;
  readonly at: number;
}

/** Counts that are at most 30 seconds old. @throws {SkyringError} when this node stops meanwhile */
export function createCopyCounts(ports: HoldersPorts & FetchPorts): CopyCounts {
  const { ring, clock } = ports;
  const known = new RecentMap<string, Counted>(countedFilesMax);
  let answering = "";
  let renewing = false;

  const usable = () =>
    ring.placement().members.flatMap(({ id }) => ring.isUsable(id) ? [id] : []).join();

  const count = async (files: readonly FileRecord[]) => {
    const found = new Map<string, FileCopies>();
    const [at, asked] = [clock.now(), answering];
    const counted = files.length === 0 ? [] : await countFiles(ports, files);
    for (const [index, copies] of (counted ?? []).entries()) {
      const key = keyOf(files[index] as FileRecord);
      found.set(key, copies);
      if (asked !== answering) continue; // other members answer now
      known.set(key, { copies, at });
    }
    return found;
  };

  const renew = (files: readonly FileRecord[]) => {
    if (renewing || files.length === 0) return;
    renewing = true;
    // If this fails, the next listing counts again.
    undefinedIf(isSkyringError, count(files.slice(0, renewedAtOnce))).finally(() =>
      renewing = false
    );
  };

  return async (files) => {
    const present = usable();
    if (present !== answering) known.clear();
    answering = present;
    const members = ring.placement().members.length;
    const now = clock.now();
    const remembered = files.map((file) => {
      const count = known.get(keyOf(file));
      const thin =
        (count?.copies.least ?? 0) < Math.min(file.replicas, members + 1 - (file.need ?? 1));
      const tooOld = now - (count?.at ?? -Infinity) >= (thin ? thinTooOldMs : tooOldMs);
      return tooOld ? undefined : count;
    });
    const found = await count(files.filter((_, index) => remembered[index] === undefined));
    renew(files.filter((_, index) => now - (remembered[index]?.at ?? now) >= renewMs));
    return files.map((file, index) => remembered[index]?.copies ?? found.get(keyOf(file)));
  };
}

/** The same content may be stored in two forms. */
function keyOf({ cid, need }: FileRecord): string {
  return need === undefined ? cid : `${cid} ${need}`;
}
