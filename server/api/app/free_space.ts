// The free space of a folder, for the file list, the Space page, upload links and drives alike.

import { topFolderOf } from "../../../shared/base/paths.ts";
import type { FreeSpace } from "../../../shared/files/space_usage.ts";
import type { Services } from "./services.ts";

/** What the pool and the folder's quota both allow. @throws as the catalog */
export async function freeSpaceIn(
  { buckets, health }: Pick<Services, "buckets" | "health">,
  folder: string,
): Promise<FreeSpace> {
  const top = topFolderOf(folder);
  const quota = top === undefined ? undefined : await buckets.quotaOf(top);
  const { free } = health.room();
  return { bytes: Math.min(free, quota?.left ?? Infinity), ...quota && { quota } };
}
