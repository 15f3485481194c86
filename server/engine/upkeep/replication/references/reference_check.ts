// Checks the table of references against everything that it follows from, one small step at a time,
// and corrects it. It finds what no event has reported.
//
//   records (walk each) -> ranges (drop roots of no record) -> slots (survey) -> held (judge each)
//
// The check of a large table begins with a further phase, checksums (root_sums.ts).

import * as v from "valibot";
import { asCid, type Cid } from "../../../../../shared/base/ids.ts";
import { slotCount } from "../../../../../shared/base/limits.ts";
import type { VerifiableStore } from "../../../../../shared/blocks/block_store.ts";
import { markOf } from "../../../../../shared/names/catalog_entry.ts";
import { contentKinds } from "../../../../../shared/upkeep/replication/contents.ts";
import { leafCount } from "../../../../../shared/upkeep/replication/covered_ranges.ts";
import type { Catalog } from "../../../names/catalog.ts";
import type { ReferenceFeed } from "./reference_feed.ts";
import type { References } from "./references.ts";
import { resetSums, sumNextSlots } from "./root_sums.ts";

export interface CheckPorts {
  readonly catalog: Pick<Catalog, "page" | "whenCached">;
  readonly store: Pick<VerifiableStore, "list" | "listByPlace" | "preload" | "use">;
  readonly references: References;
  readonly feed: ReferenceFeed;
}

const cidSchema = v.pipe(v.string(), v.transform(asCid));

/** The saved position of the pass that looks for unused and surplus blocks on this node. */
export const arrivalsSchema = v.object({
  /** Held blocks up to this place on the disk were judged, or are part of the `backlog`. */
  judgedTo: v.nullable(v.string()),
  /** Set while all blocks that a new table found on a large node are judged in hash order. */
  backlog: v.optional(v.object({ hasFoundEnd: v.boolean(), afterCid: v.optional(cidSchema) })),
});

/** Where a check goes on. A checkpoint saves it. */
export const checkPositionSchema = v.variant("phase", [
  v.object({
    phase: v.literal("records"),
    after: v.nullable(v.object({ kind: v.picklist(contentKinds), name: v.string() })),
    hasSums: v.optional(v.boolean()),
  }),
  v.object({ phase: v.picklist(["checksums", "ranges", "slots"]), from: v.number() }),
  v.object({ phase: v.literal("held"), afterCid: v.optional(cidSchema) }),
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
  const { catalog, references, feed } = ports;
  switch (at.phase) {
    case "checksums": {
      const from = await sumNextSlots(references.rows);
      if (from < slotCount) return { phase: "checksums", from };
      return { phase: "records", after: null, hasSums: true };
    }
    case "records": {
      const { hasSums = false } = at;
      if (at.after === null && !hasSums && references.shouldSort(references.rows.estimateUses())) {
        await resetSums(references.rows);
        return { phase: "checksums", from: 0 };
      }
      const page = await catalog.whenCached(() =>
        catalog.page({ after: at.after, limit: pageRecords })
      );
      const records = page.map((entry) => ({ entry, mark: markOf(entry) }));
      await feed.enter(records, { signal, checks: true, hasSums });
      const after = page[pageRecords - 1]?.key;
      return after === undefined ? { phase: "ranges", from: 0 } : { ...at, after };
    }
    case "ranges": {
      const from = await feed.compareFrom(at.from, { signal });
      return from < leafCount ? { phase: "ranges", from } : { phase: "slots", from: 0 };
    }
    case "slots": {
      let from = at.from;
      for (let blocks = 0; blocks < pageBlocks; from++) {
        const slot = from < slotCount ? await references.loadUsedSlotFrom(from) : undefined;
        if (slot === undefined) return { phase: "held" };
        blocks += await references.survey(slot, signal);
        from = slot;
      }
      return { phase: "slots", from };
    }
    case "held": {
      const afterCid = await judgeInHashOrder(ports, at.afterCid);
      return afterCid === undefined ? null : { phase: "held", afterCid };
    }
  }
}

/**
 * Judges the next held blocks that are new to the table, and advances `state`. It follows the order
 * of the disk, which ends with the newest. @returns whether more are left
 */
export async function judgeArrivals(
  ports: Pick<CheckPorts, "store" | "references">,
  state: v.InferOutput<typeof arrivalsSchema>,
): Promise<boolean> {
  const { store, references } = ports;
  if (state.backlog?.hasFoundEnd) {
    const afterCid = await judgeInHashOrder(ports, state.backlog.afterCid);
    state.backlog = afterCid && { hasFoundEnd: true, afterCid };
    return true;
  }
  const list = () => store.listByPlace(state.judgedTo ?? undefined, pageBlocks);
  let page: ReturnType<typeof list> | undefined;
  await store.preload?.([state.judgedTo], () => page = list());
  page ??= list();
  const isFirstPage = state.judgedTo === null && page.length > 0;
  if (state.backlog || isFirstPage && references.shouldSort(store.use().blocks)) {
    // Find the last place first, so that blocks that arrive during the backlog come after it.
    state.backlog = { hasFoundEnd: page.length < pageBlocks };
  } else await references.rejudgeHeld(page.map(({ cid }) => cid));
  state.judgedTo = page.at(-1)?.place ?? state.judgedTo;
  return page.length === pageBlocks || state.backlog !== undefined;
}

/**
 * Judges a page of held blocks. In disk order, each would cost a seek in the reference table.
 * @returns the position of the next page; undefined at the end
 */
async function judgeInHashOrder(
  { store, references }: Pick<CheckPorts, "store" | "references">,
  after: Cid | undefined,
): Promise<Cid | undefined> {
  await store.preload?.([after], () => store.list(after, pageBlocks));
  const cids = store.list(after, pageBlocks).map(({ cid }) => cid);
  await references.rejudgeHeld(cids);
  return cids[pageBlocks - 1];
}
