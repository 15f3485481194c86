// Whether a node can serve files yet, and whether the pool has room for another one.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { StoreUse } from "../../../shared/blocks/block_store.ts";
import { isGone } from "../../../shared/cluster/membership/status.ts";
import { within } from "../../platform/work/until_aborted.ts";
import type { Netmap } from "../cluster/membership/netmap.ts";
import { othersVote } from "../cluster/membership/opinions.ts";

/**
 * A new node finds or founds a pool within seconds. Requests wait for that until a time of
 * performance.now(). @throws {SkyringError} not_ready
 */
export async function assertRoster(netmap: Netmap, until: number): Promise<void> {
  const { self } = netmap;
  if (netmap.roster() !== undefined) return;
  const { promise: joined, resolve } = Promise.withResolvers<void>();
  const unlisten = netmap.onEvent((event) => {
    if (event.kind === "roster" && event.roster.members.some(({ id }) => id === self)) resolve();
  });
  await within(joined, Math.max(0, until - performance.now()));
  unlisten();
  if (netmap.roster() !== undefined) return;
  throw new SkyringError("not_ready", "Cannot serve files: this node has not joined a pool yet", {
    retriable: true,
  });
}

/**
 * Refuses a new file when this node's metadata or the pool's capacity has no space for it.
 * A full disk takes no metadata anyway, so its node passes files on while the others can vote.
 * @throws {SkyringError} metadata_full, full
 */
export function assertRoom(
  contentLength: number,
  { use, isDiskFull, netmap }: {
    readonly use: StoreUse;
    readonly isDiskFull: boolean;
    readonly netmap: Netmap;
  },
): void {
  if (use.metadataBytes >= use.metadataBytesMax && !(isDiskFull && othersVote(netmap))) {
    throw new SkyringError(
      "metadata_full",
      "Cannot store file: this node has no space for its metadata. Free space on its disk, " +
        "or move its data folder to a larger one.",
      {
        data: { usedBytes: use.metadataBytes, limit: use.metadataBytesMax },
      },
    );
  }
  let freeBytes = 0;
  for (const { id, capacity } of netmap.roster()?.members ?? []) {
    if (isGone(netmap.stateOf(id))) continue;
    const used = id === netmap.self ? use.blockBytes : netmap.profileOf(id)?.used ?? 0;
    freeBytes += Math.max(0, capacity - used);
  }
  if (contentLength > freeBytes) {
    throw new SkyringError("full", "Cannot store file: the pool has too little free space", {
      data: { freeBytes, needed: contentLength },
    });
  }
}
