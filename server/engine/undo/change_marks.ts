// Finds the largest bursts of changes in a folder, which the dashboard marks on the folder's
// history timeline. Finding them requires reading every file that was replaced or deleted in the
// retention period, and every page of the history shows them. So bursts that have ended are cached,
// and only newer changes are read.

import { RecentMap } from "../../../shared/base/recent_map.ts";
import { clockSkewMsMax } from "../../../shared/files/history_time.ts";
import type { Caller } from "../../../shared/people/rights.ts";
import { changesOf, Losses, type MassChange, pauseMs } from "../../../shared/undo/mass_change.ts";
import { PastFolder, type PastPorts } from "./past_folder.ts";
import { viewpointOf } from "./past_pool.ts";

/** A run of many changes without a pause. */
export interface Mark extends MassChange {
  /** True for the work of an undo or of a lifecycle rule. */
  readonly isRoutine: boolean;
}

interface MarkQuery {
  readonly caller: Caller;
  /** The parts of the folder that the caller may list. */
  readonly prefixes: readonly string[];
  readonly from: number;
  readonly signal: AbortSignal;
}

/** A cache entry: the largest bursts of changes before `until`. No burst spans that time. */
interface FinishedRuns {
  readonly runs: readonly Mark[];
  readonly until: number;
  readonly readAt: number;
}

const marksMax = 12;
/**
 * A burst of changes is marked on the dashboard's history timeline if it affects at least this many
 * files, or at least this fraction of the folder's files.
 */
const [markedFilesMin, markedShareMin] = [10, 0.2];
/** How long timeline marks are cached. They expire since purges and moves can alter old history. */
const cacheMs = 600_000;
/**
 * The fewest changes for which timeline marks are cached. Shorter histories are cheap to reread.
 */
const cachedChangesMin = 200;
const cachedViewsMax = 200;

/** The timeline marks of one node, cached separately for each caller. */
export class ChangeMarks {
  readonly #ports: PastPorts;
  readonly #cache = new RecentMap<string, FinishedRuns>(cachedViewsMax);

  constructor(ports: PastPorts) {
    this.#ports = ports;
  }

  /** Finds the largest bursts of changes since `from`, oldest first. @throws as scanCatalog() */
  async find(query: MarkQuery): Promise<Mark[]> {
    const limit = Math.ceil(markedFilesMin / markedShareMin);
    const files = query.prefixes.values()
      .flatMap((prefix) =>
        this.#ports.catalog.namesOnly("file", { prefix, after: undefined, limit })
      )
      .take(limit).toArray().length;
    const filesMin = Math.max(2, Math.min(markedFilesMin, markedShareMin * files));
    return largest(await this.#readThroughCache(query)).filter((run) => run.files >= filesMin)
      .sort((one, other) => one.since - other.since);
  }

  async #readThroughCache(query: MarkQuery): Promise<Mark[]> {
    const { caller, prefixes, from } = query;
    const [lineage, now] = [await this.#ports.renames.lineage(), this.#ports.now()];
    // Include rename times in the cache key: after a rename, a path can refer to another folder.
    const folders = prefixes.map((prefix) => [prefix, lineage.lastMoveTimes(prefix)]);
    const key = JSON.stringify([caller, folders]);
    const cached = this.#cache.get(key);
    if (cached !== undefined && cached.readAt <= now && now < cached.readAt + cacheMs) {
      const newer = await this.#readRuns({ ...query, from: Math.max(from, cached.until) });
      return [...cached.runs.filter(({ since }) => since >= from), ...newer];
    }
    const isFresh = await this.#ports.freshCatalog();
    const runs = await this.#readRuns(query);
    if (isFresh && runs.reduce((sum, { files }) => sum + files, 0) >= cachedChangesMin) {
      this.#cache.set(key, finishedRuns(runs, now));
    }
    return runs;
  }

  async #readRuns({ caller, prefixes, from, signal }: MarkQuery): Promise<Mark[]> {
    const [usual, routine] = [new Losses(), new Losses()];
    for (const prefix of prefixes) {
      // A past view includes the changes that were made under the folder's former names.
      const past = await PastFolder.open(
        this.#ports,
        viewpointOf({ caller, at: from - 1 }, prefix),
      );
      for await (
        const { names } of past.names(prefix, { isChanged: true, skipsNew: true, signal })
      ) {
        for (const change of names.flatMap((named) => changesOf(named, from))) {
          (change.isRoutine ? routine : usual).add(change);
        }
      }
    }
    return [usual, routine]
      .flatMap((losses) => losses.runs().map((run) => ({ ...run, isRoutine: losses === routine })));
  }
}

/** Selects the bursts of changes that are too old to grow any further, allowing for clock skew. */
function finishedRuns(runs: readonly Mark[], now: number): FinishedRuns {
  let until = now - 2 * clockSkewMsMax;
  for (const { since, lastAt } of runs.toSorted((one, other) => other.lastAt - one.lastAt)) {
    if (lastAt + pauseMs >= until) until = Math.min(until, since);
  }
  return { runs: largest(runs.filter(({ lastAt }) => lastAt < until)), until, readAt: now };
}

function largest(runs: readonly Mark[]): Mark[] {
  return runs.toSorted((one, other) => other.files - one.files).slice(0, marksMax);
}
