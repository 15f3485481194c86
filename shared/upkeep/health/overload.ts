// Recognizes a node whose process keeps stalling, and judges the timings that `doctor` takes.

import { formatDuration } from "../../base/units.ts";
import type { Finding } from "./finding.ts";
import type { Advice } from "./problem.ts";
import { namesOf, type Survey, verbFor } from "./survey.ts";

/** One stall may be a laptop's sleep or a snapshot. So many within this time are overload. */
const overload = { stalls: 3, ms: 15 * 60_000 } as const;
/** A hard disk syncs in tens of milliseconds, and an uplink of 1 Mbit/s takes a block in 2 s. */
const slowMs = { sync: 1_000, block: 3_000 } as const;

/** One measurement of a node. With an `error`, it has no times. */
export interface NodeTiming {
  readonly node: string;
  readonly syncMs: number | null;
  readonly blockMs: number | null;
  readonly error: string | null;
}

/** The latest stalls of one node. Times are milliseconds of a steady clock. */
export class StallCounter {
  #times: readonly number[] = [];

  add(now: number): void {
    this.#times = [...this.#times, now].slice(-overload.stalls);
  }

  isOverloaded(now: number): boolean {
    return this.#times.filter((at) => now - at <= overload.ms).length >= overload.stalls;
  }
}

/** Reports the nodes that keep stalling. */
export function overloadAdvice({ present }: Survey): Advice[] {
  const nodes = present.filter(({ report }) => report?.overloaded);
  return nodes.length === 0 ? [] : [{
    code: "node_overloaded",
    message: `${namesOf(nodes)} ${
      verbFor(nodes, ["is overloaded: it keeps", "are overloaded: they keep"])
    } stalling for seconds, which slows transfers.`,
    action: "Stop other programs on each such machine, or give it more processors or memory.",
  }];
}

/** One finding for each measured node. */
export function timingFindings(timings: readonly NodeTiming[]): Finding[] {
  return timings.map(({ node, syncMs, blockMs, error }) => {
    const what = `speed ${node}`;
    if (syncMs === null) return { what, state: "warning", found: error ?? "not measured" };
    const found = `a disk sync took ${formatDuration(syncMs)}` +
      (blockMs === null ? "" : `, and sending it a block ${formatDuration(blockMs)}`);
    const todo = syncMs > slowMs.sync
      ? "check whether its disk is failing, or busy with other programs"
      : (blockMs ?? 0) > slowMs.block
      ? "check the network to it, and the load of both machines"
      : undefined;
    return todo ? { what, state: "warning", found, todo } : { what, state: "good", found };
  });
}
