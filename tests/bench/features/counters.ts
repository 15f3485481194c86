// Counts what the measured servers do during a benchmark row, besides using CPU time. These counts
// depend less on the machine's load than the time does.

import { MiB } from "../../../shared/base/limits.ts";
import { pageFaultsOf, peakBytesOf, resetPeakOf, wakeUpsByThreadOf } from "../process_meter.ts";

export interface Counts {
  readonly pageFaults: number;
  /** Threads that end during the row are not counted. */
  readonly wakeUps: number;
  /** The peak resident memory of each process. */
  readonly peaksMib: readonly number[];
  /** On V8's heaps, up to the last collection. Large buffers are outside them. */
  readonly heap: { readonly allocatedMib: number; readonly fullCollections: number } | undefined;
}

/** The processes of some servers, and the files to which V8 logs their collections. */
export interface Counted {
  readonly pids: readonly number[];
  readonly gcLogs: readonly string[];
}

/** A prefix for a command whose Deno processes must log their collections to `path`. */
export function loggingCollections(path: string): string[] {
  return ["env", "DENO_V8_FLAGS=--trace-gc-nvp", "sh", "-c", 'exec "$@" >>"$0"', path];
}

/** Starts counting. @returns a function that gives the counts per repetition so far */
export function startCounting(list: () => Counted): (times: number) => Counts {
  const { pids, gcLogs } = list();
  pids.forEach(resetPeakOf);
  const faults = new Map(pids.map((pid) => [pid, pageFaultsOf(pid)]));
  const wakeUps = new Map(pids.flatMap(wakeUpsByThreadOf));
  const logBytes = new Map(gcLogs.map((path) => [path, Deno.statSync(path).size]));
  return (times) => {
    const { pids, gcLogs } = list();
    const mean = (values: number[]) => values.reduce((sum, value) => sum + value, 0) / times;
    const log = gcLogs
      .map((path) => new TextDecoder().decode(Deno.readFileSync(path).subarray(logBytes.get(path))))
      .join("");
    const allocated = [...log.matchAll(/"allocated":(\d+)/g)].map(([, bytes]) => Number(bytes));
    const fullCollections = (log.match(/"gc":"mc"/g)?.length ?? 0) / times;
    const threads = pids.flatMap(wakeUpsByThreadOf);
    return {
      pageFaults: mean(pids.map((pid) => pageFaultsOf(pid) - (faults.get(pid) ?? 0))),
      wakeUps: mean(threads.map(([thread, count]) => count - (wakeUps.get(thread) ?? 0))),
      peaksMib: pids.map((pid) => peakBytesOf(pid) / MiB),
      heap: gcLogs.length > 0
        ? { allocatedMib: mean(allocated) / MiB, fullCollections }
        : undefined,
    };
  };
}
