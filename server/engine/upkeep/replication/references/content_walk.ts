// Finds the blocks that a record needs: its contents (contents.ts), and everything below their
// roots. The contents of a file are also its earlier versions, and those of a deleted file are the
// trash. Missing inner blocks are fetched and kept.

import { SkyringError } from "../../../../../shared/base/errors.ts";
import type { Cid } from "../../../../../shared/base/ids.ts";
import type { BlockStore } from "../../../../../shared/blocks/block_store.ts";
import { codecOf } from "../../../../../shared/blocks/cid.ts";
import type { CatalogEntry } from "../../../../../shared/names/catalog_entry.ts";
import { namesBlocks } from "../../../../../shared/names/key_record.ts";
import {
  type Content,
  contentsOf,
  pastContentsOf,
} from "../../../../../shared/upkeep/replication/contents.ts";
import type { Clock } from "../../../../platform/work/clock.ts";
import { blocksOf, type DagBlock } from "../../../blocks/dag_blocks.ts";
import { getVerified } from "../../../blocks/store/verified_store.ts";
import type { CatalogChange } from "../../../names/catalog.ts";
import { storedBlock } from "./stored_forms.ts";
import type { VersionRetention } from "../../../../../shared/files/version_retention.ts";
import type { TrustedTime } from "../../../../../shared/base/trusted_time.ts";

export interface WalkPorts {
  readonly store: BlockStore;
  readonly clock: Clock;
  /** How long replaced and deleted files stay. */
  readonly retention: VersionRetention;
  readonly trustedNow: () => TrustedTime;
  /** Fetches a missing inner block from any holder and verifies it. */
  readonly fetchInner: (cid: Cid, signal: AbortSignal) => Promise<Uint8Array>;
}

/** A content; with `replacedAt`, it stays only for the keep time of versions. */
export type NeededContent = Content & { readonly replacedAt?: number };

/** Records walked at once. A node that joins fetches the inner blocks of all files. */
export const recordsAtOnce = 8;
/** After so many blocks, other work gets its turn. */
const blocksPerTurn = 256;

/** The contents that a record needs now, those without a time limit first. */
export function neededBy(entry: CatalogEntry, ports: WalkPorts): readonly NeededContent[] {
  const past = pastContentsOf(entry, ports.retention.trustedCutoff(ports.trustedNow()));
  return past.length === 0 ? contentsOf(entry) : [...contentsOf(entry), ...past];
}

/** Whether a change may concern blocks. Thousands of keys without blocks change in a second. */
export function concernsBlocks({ entry, before }: CatalogChange): boolean {
  if (entry.key.kind !== "key") return true;
  return namesBlocks(entry.value.body) || (before !== undefined && namesBlocks(before.value.body));
}

/** The block of a content that is one leaf, as a holder stores it. */
export function onlyBlockOf({ cid, size, need = 1 }: Content): DagBlock | undefined {
  return codecOf(cid) === "raw" ? storedBlock({ cid, size, kind: "leaf" }, need) : undefined;
}

/**
 * Visits the blocks of a content as holders store them. `onTurn` runs after each few hundred.
 * @returns false when an inner block cannot be fetched now. That block was visited, too
 * @throws {SkyringError} disk_failed; the signal's reason; as `visit` and `onTurn`
 */
export async function walkContent(
  { cid, size, need = 1 }: Content,
  { ports, signal, visit, onTurn }: {
    readonly ports: WalkPorts;
    readonly signal: AbortSignal;
    readonly visit: (block: DagBlock) => void;
    readonly onTurn?: () => Promise<void>;
  },
): Promise<boolean> {
  // An inner block is visited after its fetch. Otherwise repair would ask all members for it, too.
  const loaded: Cid[] = [];
  const load = (inner: Cid) => loadInner(ports, inner, signal).finally(() => loaded.push(inner));
  const blocks = blocksOf({ root: cid, size }, load);
  for (let count = 1;; count++) {
    const next = await blocks.next().catch((error) => {
      signal.throwIfAborted();
      if (!(error instanceof SkyringError) || error.code === "disk_failed") throw error;
      return undefined;
    });
    for (const inner of loaded.splice(0)) visit({ cid: inner, size: 0, kind: "inner" });
    if (next === undefined || next.done) return next !== undefined;
    if (next.value.kind === "leaf") visit(storedBlock(next.value, need));
    if (count % blocksPerTurn > 0) continue;
    await onTurn?.();
    await ports.clock.sleep(0, signal);
    signal.throwIfAborted();
  }
}

async function loadInner(ports: WalkPorts, cid: Cid, signal: AbortSignal): Promise<Uint8Array> {
  const held = await getVerified(ports.store, cid);
  if (held !== undefined) return held;
  const bytes = await ports.fetchInner(cid, signal);
  const outcome = await ports.store.put(cid, bytes, "inner");
  if (outcome.ok) return bytes;
  throw new SkyringError(outcome.code, `Cannot store block ${cid}: no space left`, {
    data: { cid, freeBytes: outcome.freeBytes },
    retriable: true,
  });
}
