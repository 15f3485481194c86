// Joins files into one without moving their bytes. If the cuts between them are also cuts between
// blocks, the new inner blocks are those of the whole file, and so is its CID. Else the files'
// roots become parts of a new tree.

import type { Cid } from "../../../shared/base/ids.ts";
import { chunkBytesLarge } from "../../../shared/base/limits.ts";
import { createDagBuilder, type InnerBlock } from "../../../shared/blocks/dag_builder.ts";
import { linksMaxOf } from "../../../shared/blocks/file_layout.ts";
import { orAborted } from "../../../shared/peer/wait.ts";
import { reportProgress } from "../../platform/work/work_progress.ts";
import { BlockFetcher } from "./block_fetcher.ts";
import { hashBlock } from "./block_hash.ts";
import { piecesOf } from "./dag_blocks.ts";
import type { PullPorts } from "./pull.ts";
import { SentCopies } from "./send_copies.ts";

/** A file by its root. */
export interface JoinedPart {
  readonly cid: Cid;
  readonly size: number;
}

/**
 * Stores the inner blocks of all parts in a row. @returns the root of the whole
 * @throws {SkyringError} unavailable, too_few_copies, full, corrupt; the signal's reason
 */
export async function joinContent(
  ports: PullPorts,
  { parts, replicas, signal, keepsRoots = false, chunkBytes = chunkBytesLarge }: {
    readonly parts: readonly [JoinedPart, ...JoinedPart[]];
    readonly replicas: number;
    /** The size of the blocks into which the parts were cut. */
    readonly chunkBytes?: number | undefined;
    /** Whether all blocks of the parts must be blocks of the whole. */
    readonly keepsRoots?: boolean;
    readonly signal?: AbortSignal | undefined;
  },
): Promise<Cid> {
  const filled = parts.filter(({ size }) => size > 0);
  if (filled.length < 2) return (filled[0] ?? parts[0]).cid;
  const isEven = !keepsRoots &&
    filled.slice(0, -1).every(({ size }) => size % chunkBytes === 0);
  const fetcher = new BlockFetcher(ports);
  const fetch = (cid: Cid) => orAborted(fetcher.get(cid), signal);
  const copies = new SentCopies(ports, { replicas, signal, fetch });
  const store = async (made: readonly InnerBlock[]) => {
    for (const { cid, bytes } of made) await copies.send(copies.add(cid), bytes);
  };
  const dag = createDagBuilder({ linksMax: linksMaxOf(chunkBytes), hash: hashBlock });
  try {
    for (const part of filled) {
      reportProgress(signal);
      if (!isEven) {
        await store(dag.add(part));
        continue;
      }
      for await (const piece of piecesOf({ root: part.cid, size: part.size }, fetch)) {
        if (piece.kind === "leaf") await store(dag.add(piece));
      }
    }
    const { root, inner } = dag.finish();
    await store(inner);
    await orAborted(copies.settle(), signal);
    return root;
  } finally {
    await Promise.all([copies.stop(), fetcher.stop()]);
  }
}
