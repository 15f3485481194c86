// Chooses the blocks that repair fetches from a browser tab although nodes have them too.
//
// A tab can be closed or throttled at any moment. So it gets only a fraction of the leaves, and
// never one that is down to its last copy.

import { haveCidsMax } from "../../base/limits.ts";
import type { BlockKind } from "../../blocks/block_store.ts";
import type { Sourced } from "./plan.ts";
import { copiesOf } from "./shard_rule.ts";

/** Tabs get at most one of this many leaves. */
export const leavesPerTabFetch = 4;

type Job = Sourced<{ readonly kind: BlockKind }, unknown>;

/** The jobs that tabs may be asked about; at most as many as fit in one query. */
export function tabCandidates<One extends Job>(jobs: readonly One[]): One[] {
  return jobs.filter(({ block, holders, need = 1 }) =>
    block.kind === "leaf" && copiesOf({ need }, holders.length) > 1
  ).slice(0, haveCidsMax);
}

/**
 * Assigns some candidates to the tabs that have them, evenly.
 * @param options.holders the tabs that have each candidate
 * @param options.owed what the previous call returned: the leaves that nodes must supply before a
 * tab's next turn. It keeps the share when blocks are repaired a few at a time.
 */
export function assignToTabs<One, Tab>(
  candidates: readonly One[],
  { holders, owed }: { readonly holders: readonly (readonly Tab[])[]; readonly owed: number },
): { readonly assigned: Map<One, Tab>; readonly owed: number } {
  const allowed = Math.ceil((candidates.length - owed) / leavesPerTabFetch);
  const assigned = new Map<One, Tab>();
  const loads = new Map<Tab, number>();
  const loadOf = (tab: Tab) => loads.get(tab) ?? 0;
  for (const [index, job] of candidates.entries()) {
    if (assigned.size >= allowed) break;
    const [tab] = (holders[index] ?? []).toSorted((one, other) => loadOf(one) - loadOf(other));
    if (tab === undefined) continue;
    assigned.set(job, tab);
    loads.set(tab, loadOf(tab) + 1);
  }
  const due = owed + assigned.size * leavesPerTabFetch - candidates.length;
  return { assigned, owed: Math.max(0, due) };
}
