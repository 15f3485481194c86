// The used and free bytes that a drive shows for a folder: those of its quota, if it has one. A
// member never sees the bytes of the whole pool. Source: RFC 4331

import { topFolderOf } from "../../../shared/base/paths.ts";
import { may } from "../../../shared/access/people/rights.ts";
import type { Services } from "../app/services.ts";
import { freeSpaceIn } from "../app/free_space.ts";

/** In bytes. */
export interface DriveRoom {
  readonly free: number;
  readonly used: number;
}

/** The room for a resource; its name is "" for the top of the drive. @throws as the catalog */
export async function driveRoom(
  { buckets, caller, health }: Pick<Services, "buckets" | "caller" | "health">,
  name: string,
): Promise<DriveRoom> {
  const pool = health.room();
  const seesAll = may(caller, "read", "");
  const roomIn = async (top: string): Promise<DriveRoom> => {
    const { bytes, quota } = await freeSpaceIn({ buckets, health }, `${top}/`);
    if (quota !== undefined) return { free: bytes, used: quota.used };
    if (seesAll) return pool;
    return {
      free: pool.free,
      used: may(caller, "read", `${top}/`) ? await buckets.usedBy(top) : 0,
    };
  };
  const top = topFolderOf(`${name}/`);
  if (top !== undefined) return await roomIn(top);
  if (seesAll) return pool;
  // Computers ask only the top, and refuse larger files. So it shows the most room of any folder.
  const writable = caller.grants.filter(({ access }) => access === "write");
  const tops = new Set(writable.flatMap(({ folder }) => topFolderOf(folder) ?? []));
  const rooms = await Promise.all([...tops].map(roomIn));
  return {
    free: Math.max(0, ...rooms.map(({ free }) => free)),
    used: rooms.reduce((sum, { used }) => sum + used, 0),
  };
}
