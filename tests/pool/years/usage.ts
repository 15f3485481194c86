// Measures what a pool stores, and what it does while nobody uses it.

import { waitFor } from "../../../shared/peer/wait.ts";
import { inspect } from "./data_folder.ts";
import type { Office } from "./office.ts";

/** Averages per node, by names such as "rows of catalog" and "idle fsyncs". */
export type Usage = Record<string, number>;

/**
 * These tables have fixed bounds that a campaign is too small to reach: 250,000 changes, 1,000
 * starts, or a few rows per ring slot.
 */
const boundedTables = [
  "change_log",
  "change_epoch",
  "change_synced",
  "register_floor",
  "slot_state",
  "tally",
];

/** Lets the pool come to rest, and measures it over the next minute. */
export async function measureUsage({ world, nodes }: Office): Promise<Usage> {
  const usage: Usage = {};
  const add = (figure: string, value: number) =>
    usage[figure] = (usage[figure] ?? 0) + value / nodes.length;
  await waitFor(120_000);
  const before = { ...world.counts };
  await waitFor(60_000);
  for (const [name, count] of Object.entries(world.counts)) {
    add(`idle ${name}`, count - before[name]);
  }
  const pagesByTable = `SELECT tbl_name AS name, count(*) AS pages
    FROM dbstat JOIN sqlite_master USING (name) GROUP BY tbl_name`;
  for (const node of nodes) {
    for (const file of ["skyring.db", "references.db", "index.db"]) {
      inspect(node, file, (all) => {
        for (const { name, pages } of all(pagesByTable)) {
          if (boundedTables.includes(name)) continue;
          add(`pages of ${file}`, pages);
          // The rows of a search index are segments, which SQLite merges at irregular intervals.
          if (name.includes("_text_")) continue;
          add(`rows of ${name}`, all(`SELECT count(*) AS count FROM ${name}`)[0].count);
        }
      });
    }
  }
  return usage;
}
