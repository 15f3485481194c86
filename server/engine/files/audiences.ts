// Records who saw a file's earlier versions before a move (shared/access/people/past_rights.ts).

import type { ExpiringVersion } from "../../../shared/files/file_record.ts";
import type { PoolPorts, ReaderMove } from "./pool_ports.ts";

/** Gives versions the audiences with which they keep their readers under a new name. */
export async function withAudiences(
  ports: PoolPorts,
  versions: readonly ExpiringVersion[],
  move: Omit<ReaderMove, "now">,
): Promise<readonly ExpiringVersion[]> {
  if (versions.length === 0 || ports.compareReaders === undefined) return versions;
  const { audienceOf } = await ports.compareReaders({ ...move, now: ports.now() });
  return versions.map((version) => ({ ...version, audience: audienceOf(version) }));
}
