// Tells a tab which of its blocks are last copies: files use them, and no online node has them.

import type { Cid } from "../../../../shared/base/ids.ts";
import { formsOf, type HoldersPorts, sourcesOf } from "../holders.ts";

export interface MissingPorts extends HoldersPorts {
  /** Copies that files want of a block. @throws {SkyringError} not_ready while that is unknown */
  readonly replicasOf: (cid: Cid) => number;
  /** Caches the rows that `replicasOf` reads, so that it does not block on the disk. */
  readonly preloadReplicas: (cids: readonly Cid[]) => Promise<unknown> | undefined;
}

/** Those of `cids` that files use and no online node can supply. @throws as `replicasOf` */
export async function findMissing(ports: MissingPorts, cids: readonly Cid[]): Promise<Cid[]> {
  const { ring, replicasOf, preloadReplicas } = ports;
  await preloadReplicas(cids.flatMap((cid) => formsOf(ring, cid)));
  const used = cids.filter((cid) => formsOf(ring, cid).some((id) => replicasOf(id) > 0));
  const sources = await sourcesOf(ports, used);
  return used.filter((_, index) => sources[index]?.length === 0);
}
