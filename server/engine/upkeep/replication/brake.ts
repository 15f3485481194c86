// Stops the collector when blocks have lost their names without a delete. While a catalog goes on,
// only deletes and replacements take blocks from a name, and both leave a record. So the brake
// looks for a break in the catalog: another node or another pool than at the last walk, or names
// that are gone without a tombstone. After a break, a large share of unreferenced blocks makes the
// collector wait, until the names are back or an operator lets it go on.
//
// The state of the last walk lies in a file of its own, since the database is what may be lost.

import { join } from "node:path";
import * as v from "valibot";
import { counted } from "../../../../shared/base/words.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import type { Database } from "../../../platform/disk/database.ts";
import { readIfThere, writeDurably } from "../../../platform/disk/durable_file.ts";
import { parseJsonAs } from "../../../platform/work/json.ts";
import type { Log } from "../../../platform/work/log.ts";
import { countKeptSince, readCatalogLineage } from "../../names/catalog_table.ts";
import { shellWord } from "../../../../shared/base/shell.ts";

const brakeFile = "collector.json";

const stateSchema = v.object({
  node: v.string(),
  lineage: v.string(),
  /** Live records, and when they were counted, in ms since the epoch. */
  records: v.number(),
  at: v.number(),
  /** Set when a pool was rebuilt from a damaged or lost database. */
  rebuilt: v.boolean(),
  /** Set when names were gone without a tombstone. */
  lost: v.optional(v.boolean()),
  /** The warning of the last walk. The first walk after a start may take long. */
  waits: v.optional(v.object({ since: v.number(), reason: v.string() })),
});

type State = v.InferOutput<typeof stateSchema>;

/** Blocks and their bytes. */
export interface Amount {
  readonly blocks: number;
  readonly bytes: number;
}

/** Why the collector waits. */
export interface Waiting {
  readonly since: number;
  readonly reason: string;
}

/** The brake of one node. */
export interface Brake {
  /** Whether the catalog had a break that no walk has found harmless. */
  doubts(): boolean;
  /** Looks whether names are gone without a tombstone. It reads the whole catalog. */
  countNames(signal?: AbortSignal): Promise<void>;
  /** Resolves when the counts that run now have ended. No block may go before. It never rejects. */
  counted(): Promise<unknown>;
  /** Judges a whole walk after a break. @returns whether the collector must wait */
  judge(found: { readonly unreferenced: Amount; readonly held: Amount }): boolean;
  /** Since when the collector waits, and a reason that follows "because"; undefined if not. */
  waits(): Waiting | undefined;
  /** Lets the next walk end the doubt: an operator has given up the unreferenced blocks. */
  release(): void;
  /** Saves the present number of live records, unless it doubts or counts. It never rejects. */
  note(records: number): Promise<void>;
}

export interface BrakeOptions {
  readonly folder: string;
  readonly database: Database;
  /** The id of this node. */
  readonly node: string;
  /** Whether this start has rebuilt names from a damaged or lost database. */
  readonly rebuilt: boolean;
  /** Whether this start has replaced the node's identity. */
  readonly renewed: boolean;
  /** Whether the database is as the last run left it. Then no name was lost in between. */
  readonly isAsLeft?: boolean;
  readonly now: () => number;
  readonly log: Pick<Log, "warn">;
}

/** From this share on, lost names or unreferenced blocks are no ordinary leftovers. */
const largeShare = 0.1;
/** Stamps come from the clocks of all nodes. */
const stampSlackMs = 300_000;

/** Opens the brake of a data folder. @throws {SkyringError} disk_failed, corrupt */
export async function openBrake(options: BrakeOptions): Promise<Brake> {
  const { database, node, now, log } = options;
  const path = join(options.folder, brakeFile);
  const lineage = () => readCatalogLineage(database) ?? "";
  let state = await stateAtStart(path, options);
  let hasLostNames = false;
  let waits: Waiting | undefined = state.waits;
  let [isReleased, isLogged] = [false, false];
  let saved = "";
  let writing = Promise.resolve();
  const counts = new Set<Promise<void>>();
  const doubts = () =>
    state.rebuilt || hasLostNames || state.node !== node ||
    state.lineage !== "" && state.lineage !== lineage();
  const trust = () => {
    state = { node, lineage: lineage(), records: 0, at: now(), rebuilt: false };
    [hasLostNames, isReleased, isLogged, waits, saved] = [false, false, false, undefined, ""];
  };
  // The collector must go on when the disk is full.
  const save = () => {
    writing = writing.then(() => write(path, state))
      .catch((error) => log.warn("brake_not_saved", { error }));
  };
  const countNames = async (signal?: AbortSignal) => {
    if (hasLostNames) return;
    const count = hasLost(database, { ...state, signal }).then((isLost) => {
      hasLostNames ||= isLost;
      if (!hasLostNames || state.lost === true) return;
      state = { ...state, lost: true };
      save();
    });
    counts.add(count);
    await count.finally(() => counts.delete(count));
  };
  if (options.isAsLeft !== true || state.lost === true) await countNames();
  if (!doubts()) [waits, state] = [undefined, { ...state, waits: undefined }];
  await writing;
  return {
    doubts,
    countNames,
    counted: () => Promise.allSettled(counts),
    waits: () => waits,
    judge({ unreferenced, held }) {
      // After a rebuild, each such block may be a file that was written after the last snapshot.
      const share = state.rebuilt ? 0 : largeShare;
      const isSmall = unreferenced.blocks <= share * held.blocks &&
        unreferenced.bytes <= share * held.bytes;
      if (isSmall || isReleased) {
        trust();
        return false;
      }
      const reason = `${unreferenced.blocks} of the node's ${counted(held.blocks, "block")} ` +
        `(${formatSize(unreferenced.bytes)}) may belong to files whose metadata was lost`;
      const help = `skyring rescue ${shellWord(options.folder)} --to DIR copies them out, ` +
        "and skyring collect --force deletes them";
      if (!isLogged) log.warn("collector_waits", { reason, help });
      isLogged = true;
      waits = { since: waits?.since ?? now(), reason };
      state = { ...state, waits };
      save();
      return true;
    },
    release() {
      isReleased = doubts();
    },
    async note(records) {
      if (doubts() || counts.size > 0 || saved === `${lineage()} ${records}`) return await writing;
      saved = `${lineage()} ${records}`;
      state = { ...state, lineage: lineage(), records, at: now() };
      save();
      await writing;
    },
  };
}

/** Whether a large share of the records of an earlier time is gone without a tombstone. */
async function hasLost(
  database: Database,
  { at, records, signal }: State & { readonly signal: AbortSignal | undefined },
): Promise<boolean> {
  const times = { fromMs: at - stampSlackMs, toMs: at + stampSlackMs };
  return records > 0 && await countKeptSince(database, times, signal) < (1 - largeShare) * records;
}

/** A break of this start is saved at once, because the next start would not know of it. */
async function stateAtStart(path: string, options: BrakeOptions): Promise<State> {
  const { node, rebuilt, renewed } = options;
  const bytes = await readIfThere(path);
  const isFirst = bytes === undefined && !renewed;
  const found = parseJsonAs(stateSchema, bytes) ??
    { node: isFirst ? node : "", lineage: "", records: 0, at: 0, rebuilt: false };
  const state = { ...found, rebuilt: found.rebuilt || rebuilt };
  if (rebuilt || renewed) await write(path, state);
  return state;
}

function write(path: string, state: State): Promise<void> {
  return writeDurably(path, `${JSON.stringify(state)}\n`);
}
