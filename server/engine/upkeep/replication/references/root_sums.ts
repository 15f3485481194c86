// Lets the check of a large reference table avoid a seek for each block. The check first reads the
// table in slot order, and adds up a checksum of each root's uses. It then looks up only the
// blocks of contents whose tree gives a different checksum.
//
// Invariant: `root_sums` covers exactly the slots before its saved position, since both are written
// in one transaction. A root that changes meanwhile gets a wrong checksum, which costs lookups.

import { slotCount } from "../../../../../shared/base/limits.ts";
import { slotOfCid } from "../../../../../shared/cluster/ring/slot.ts";
import {
  addHash,
  checksumModulus,
  checksumOf,
} from "../../../../../shared/upkeep/replication/block_checksum.ts";
import type { Content } from "../../../../../shared/upkeep/replication/contents.ts";
import { hashOfText } from "../../../../../shared/upkeep/replication/suspects.ts";
import { walkContent, type WalkPorts } from "./content_walk.ts";
import { type ReferenceRows, saveSlot, type Use } from "./reference_rows.ts";

/** A step may rewrite every page of `root_sums`, so smaller steps would write much more. */
const usesPerStep = 16_384;

const creation = "CREATE TABLE IF NOT EXISTS root_sums (root INTEGER PRIMARY KEY, sum INTEGER)";
const addition = `INSERT INTO root_sums SELECT value ->> 0, value ->> 1 FROM json_each(?) WHERE true
  ON CONFLICT DO UPDATE SET sum = (sum + excluded.sum) % ${checksumModulus}`;

/** Discards the checksums of the previous check. */
export function resetSums(rows: ReferenceRows): Promise<void> {
  return rows.write([
    { sql: creation, params: [] },
    { sql: "DELETE FROM root_sums", params: [] },
    saveSlot("sums", undefined),
  ]);
}

/** Adds the uses of the next slots to the checksums. @returns the first slot that is left */
export async function sumNextSlots(rows: ReferenceRows): Promise<number> {
  const sums = new Map<number, number>();
  let slot = await rows.savedSlot("sums");
  let next = slotCount;
  let count = 0;
  pages: for await (const page of rows.usePages(slot)) {
    for (const use of page) {
      const previous = slot;
      slot = slotOfCid(use.cid);
      if (count++ >= usesPerStep && slot > previous) {
        next = slot;
        break pages;
      }
      sums.set(use.root, addHash(sums.get(use.root) ?? 0, hashOfUse(use)));
    }
  }
  const byRoot = [...sums].sort(([one], [other]) => one - other);
  await rows.write([{ sql: addition, params: [JSON.stringify(byRoot)] }, saveSlot("sums", next)]);
  return next;
}

/** The checksum that a content's root should have; undefined if an inner block is unavailable. */
export async function sumContent(
  content: Content,
  walk: { readonly ports: WalkPorts; readonly signal: AbortSignal },
): Promise<number | undefined> {
  const hashes: number[] = [];
  const isWhole = await walkContent(content, {
    ...walk,
    visit: ({ cid }) => hashes.push(hashOfUse({ cid, replicas: content.replicas })),
  });
  return isWhole ? checksumOf(hashes) : undefined;
}

function hashOfUse({ cid, replicas }: Pick<Use, "cid" | "replicas">): number {
  return hashOfText(`${replicas} ${cid}`);
}
