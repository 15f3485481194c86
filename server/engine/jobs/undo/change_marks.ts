// Finds the largest bursts of changes in a folder, which the dashboard marks on the folder's
// history timeline. Finding them requires reading every file that was replaced or deleted in the
// searched period. So in a busy folder, only the last few days are searched unless the caller asks
// for more. Every page of the history shows the marks, so bursts that have ended are cached.

import { stampAheadMsMax } from "../../../../shared/base/limits.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";
import {
  changesOf,
  Losses,
  type MassChange,
  pauseMs,
} from "../../../../shared/jobs/undo/mass_change.ts";
import { PastFolder, type PastPorts } from "./past_folder.ts";
import { viewpointOf } from "./past_pool.ts";
import { earliestBelow, never } from "../../../../shared/access/people/past_rights.ts";

/** A run of many changes without a pause. */
export interface Mark extends MassChange {
  /** True for the work of an undo or of a lifecycle rule. */
  readonly isRoutine: boolean;
}

/** The bursts of changes that began at or after `markedFrom`. */
export interface MarkedPeriod {
  readonly marks: readonly Mark[];
  readonly markedFrom: number;
}

interface MarkQuery {
  readonly caller: Caller;
  /** The parts of the folder that the caller may list. */
  readonly prefixes: readonly string[];
  /** The start of the retention period. */
  readonly from: number;
  /** The search goes back at least to this time, however busy the folder is. */
  readonly backTo: number;
  readonly signal: AbortSignal;
}

/** A cache entry: the largest bursts of changes before `until`. No burst spans that time. */
interface FinishedRuns extends MarkedPeriod {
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
/** The recent periods that a timeline searches for changes first. Three days span a weekend. */
const shortPeriodsMs = [3, 10].map((days) => days * 86_400_000);
/** A timeline stops searching further back once it has found this many visible changes. */
const busyChangesMin = 500;

/** The timeline marks of one node, cached separately for each caller. */
export class ChangeMarks {
  readonly #ports: PastPorts;
  readonly #cache = new RecentMap<string, FinishedRuns>(cachedViewsMax);

  constructor(ports: PastPorts) {
    this.#ports = ports;
  }

  /** Finds the largest bursts of changes, oldest first. @throws as scanCatalog() */
  async find(query: MarkQuery): Promise<MarkedPeriod> {
    const limit = Math.ceil(markedFilesMin / markedShareMin);
    const files = query.prefixes.values()
      .flatMap((prefix) =>
        this.#ports.catalog.namesOnly("file", { prefix, after: undefined, limit })
      )
      .take(limit).toArray().length;
    const filesMin = Math.max(2, Math.min(markedFilesMin, markedShareMin * files));
    const { marks, markedFrom } = await this.#readThroughCache(query);
    const shown = largest(marks).filter((run) => run.files >= filesMin);
    return { marks: shown.sort((one, other) => one.since - other.since), markedFrom };
  }

  async #readThroughCache(query: MarkQuery): Promise<MarkedPeriod> {
    const { caller, prefixes, from, backTo } = query;
    const [lineage, now] = [await this.#ports.renames.lineage(), this.#ports.now()];
    // Include rename times in the cache key: after a rename, a path can refer to another folder.
    const folders = prefixes.map((prefix) => [prefix, lineage.lastMoveTimes(prefix)]);
    const key = JSON.stringify([caller, folders]);
    const cached = this.#cache.get(key);
    const isValid = cached !== undefined && cached.readAt <= now && now < cached.readAt + cacheMs;
    if (isValid && cached.markedFrom <= Math.max(from, backTo)) {
      const newer = await this.#readRuns({ ...query, from: Math.max(from, cached.until) });
      const marks = [...cached.marks.filter(({ since }) => since >= from), ...newer];
      return { marks, markedFrom: Math.max(from, cached.markedFrom) };
    }
    const isFresh = await this.#ports.freshCatalog();
    const period = await this.#readUntilBusy(query, now);
    if (isFresh && countChanges(period.marks) >= cachedChangesMin) {
      this.#cache.set(key, finishedRuns(period, now));
    }
    return period;
  }

  /** Reads the shortest period that has many changes, or else the whole retention period. */
  async #readUntilBusy(query: MarkQuery, now: number): Promise<MarkedPeriod> {
    for (const markedFrom of shortPeriodsMs.map((ms) => now - ms)) {
      // Reading one pause earlier reveals the bursts that began before the period. They must not
      // be marked: restoring to their apparent start would undo only a part of them.
      const from = markedFrom - pauseMs;
      if (markedFrom > query.backTo || from <= query.from) continue;
      const runs = await this.#readRuns({ ...query, from });
      const marks = runs.filter(({ since }) => since >= markedFrom);
      const splitsLargeBurst = countChanges(runs) - countChanges(marks) >= markedFilesMin;
      if (countChanges(marks) >= busyChangesMin && !splitsLargeBurst) return { marks, markedFrom };
    }
    return { marks: await this.#readRuns(query), markedFrom: query.from };
  }

  async #readRuns({ caller, prefixes, signal, ...query }: MarkQuery): Promise<Mark[]> {
    const [usual, routine] = [new Losses(), new Losses()];
    for (const prefix of prefixes) {
      // The caller cannot restore what was lost before their permission was given.
      const from = Math.max(query.from, earliestBelow(caller.permissions, prefix));
      if (from === never) continue;
      // Read the changes through PastFolder, which also finds those made before a folder rename.
      const past = await PastFolder.open(
        this.#ports,
        viewpointOf({ caller, at: from - 1 }, prefix),
      );
      for await (const named of past.names(prefix, { isChanged: true, skipsNew: true, signal })) {
        for (const change of changesOf(named, from)) {
          (change.isRoutine ? routine : usual).add(change);
        }
      }
    }
    return [usual, routine]
      .flatMap((losses) => losses.runs().map((run) => ({ ...run, isRoutine: losses === routine })));
  }
}

/** Selects the bursts of changes that are too old to grow any further, allowing for clock skew. */
function finishedRuns({ marks: runs, markedFrom }: MarkedPeriod, now: number): FinishedRuns {
  let until = now - 2 * stampAheadMsMax;
  for (const { since, lastAt } of runs.toSorted((one, other) => other.lastAt - one.lastAt)) {
    if (lastAt + pauseMs >= until) until = Math.min(until, since);
  }
  const marks = largest(runs.filter(({ lastAt }) => lastAt < until));
  return { marks, markedFrom, until, readAt: now };
}

function countChanges(runs: readonly Mark[]): number {
  return runs.reduce((sum, { files }) => sum + files, 0);
}

function largest(runs: readonly Mark[]): Mark[] {
  return runs.toSorted((one, other) => other.files - one.files).slice(0, marksMax);
}
