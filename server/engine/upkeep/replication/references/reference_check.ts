// Checks the table of references against everything that it follows from, one small step at a time,
// and corrects it. It finds what no event has reported.
//
//   records (walk each) -> ranges (drop roots of no record) -> slots (survey) -> held (judge each)

import * as v from "valibot";
import { asCid } from "../../../../../shared/base/ids.ts";
import { slotCount } from "../../../../../shared/base/limits.ts";
import type { VerifiableStore } from "../../../../../shared/blocks/block_store.ts";
import { markOf } from "../../../../../shared/names/catalog_entry.ts";
import { contentKinds } from "../../../../../shared/upkeep/replication/contents.ts";
import { leafCount } from "../../../../../shared/upkeep/replication/covered_ranges.ts";
import type { Catalog } from "../../../names/catalog.ts";
import type { ReferenceFeed } from "./reference_feed.ts";
import type { References } from "./references.ts";

export interface CheckPorts {
  readonly catalog: Pick<Catalog, "page" | "whenCached">;
  readonly store: Pick<VerifiableStore, "list" | "listByPlace" | "preload">;
  readonly references: References;
  readonly feed: ReferenceFeed;
}

/** Where a check goes on. A checkpoint saves it. */
export const checkPositionSchema = v.variant("phase", [
  v.object({
    phase: v.literal("records"),
    after: v.nullable(v.object({ kind: v.picklist(contentKinds), name: v.string() })),
  }),
  v.object({ phase: v.picklist(["ranges", "slots"]), from: v.number() }),
  // Only 0.8.0 uses `after`, a place on the disk.
  v.object({
    phase: v.literal("held"),
    after: v.nullable(v.string()),
    afterCid: v.optional(v.pipe(v.string(), v.transform(asCid))),
  }),
]);

export type CheckPosition = Readonly<v.InferOutput<typeof checkPositionSchema>>;

/** The beginning of a check. */
export const checkStart: CheckPosition = { phase: "records", after: null };

const pageRecords = 128;
const pageBlocks = 500;

/** One step. @returns the next position; null at the end @throws as the feed and the store */
export async function checkStep(
  ports: CheckPorts,
  { at, signal }: { readonly at: CheckPosition; readonly signal: AbortSignal },
): Promise<CheckPosition | null> {
  const { catalog, references, feed, store } = ports;
  switch (at.phase) {
    case "records": {
      const page = await catalog.whenCached(() =>
        catalog.page({ after: at.after, limit: pageRecords })
      );
      const records = page.map((entry) => ({ entry, mark: markOf(entry) }));
      await feed.enter(records, { signal, checks: true });
      const after = page[pageRecords - 1]?.key;
      return after === undefined ? { phase: "ranges", from: 0 } : { phase: "records", after };
    }
    case "ranges": {
      const from = await feed.compareFrom(at.from, { signal });
      return from < leafCount ? { phase: "ranges", from } : { phase: "slots", from: 0 };
    }
    case "slots": {
      let from = at.from;
      for (let blocks = 0; blocks < pageBlocks; from++) {
        const slot = from < slotCount ? await references.loadUsedSlotFrom(from) : undefined;
        if (slot === undefined) return { phase: "held", after: null };
        blocks += await references.survey(slot, signal);
        from = slot;
      }
      return { phase: "slots", from };
    }
    case "held": {
      // In disk order, each block would cost a seek in the reference table.
      await store.preload?.([at.afterCid], (after) => store.list(after, pageBlocks));
      const cids = store.list(at.afterCid, pageBlocks).map(({ cid }) => cid);
      await references.rejudgeHeld(cids);
      const afterCid = cids[pageBlocks - 1];
      return afterCid === undefined ? null : { phase: "held", after: null, afterCid };
    }
  }
}

/** Judges the next held blocks in the order of the disk, which ends with the newest. */
export async function judgeHeld(
  { store, references }: Pick<CheckPorts, "store" | "references">,
  after: string | null,
): Promise<{ readonly after: string | null; readonly isEnd: boolean }> {
  const list = () => store.listByPlace(after ?? undefined, pageBlocks);
  let page: ReturnType<typeof list> | undefined;
  await store.preload?.([after], () => page = list());
  page ??= list();
  await references.rejudgeHeld(page.map(({ cid }) => cid));
  return { after: page.at(-1)?.place ?? after, isEnd: page.length < pageBlocks };
}
