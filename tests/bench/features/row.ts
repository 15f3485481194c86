// A row of `bench features` is the same work done by Skyring and by a peer. Its cost is the CPU
// time of the servers and of the commands that the work runs. Where the benchmark itself is the
// client, only the servers count.

import { MiB } from "../../../shared/base/limits.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import {
  anonymousBytesOf,
  childrenCpuSeconds,
  familyCpuSecondsOf,
  familyOf,
  residentBytesOf,
} from "../process_meter.ts";
import type { RivalProcess } from "../rival_process.ts";
import { type Counts, startCounting } from "./counters.ts";

/** One program, or several that work together. */
export interface Service {
  /** The work of a row may add the processes that it starts. */
  readonly processes: readonly RivalProcess[];
  /** The file to which its Deno processes log their collections, if they do. */
  readonly gcLog?: string | undefined;
}

export interface Side {
  readonly servers: readonly Service[];
  readonly work: () => Promise<unknown>;
}

interface Heading {
  /** What `--rows GROUP.NAME` selects. */
  readonly name: string;
  /** The first two cells in the table. */
  readonly title: string;
  readonly peer: string;
}

export interface WorkRow extends Heading {
  readonly sides: readonly [skyring: Side, peer: Side];
  /** The same work by a bare Deno program (bare_store.ts). */
  readonly floor?: Side | undefined;
  /** Repeats short work after one warm-up. The cost is that of one repetition. */
  readonly times?: number;
  /** Set if the work leaves no background work to wait for. */
  readonly isRead?: boolean;
  /** Verifies the result outside the measurement, unless the work itself does. */
  readonly check?: () => Promise<unknown> | void;
}

/** Measures servers that have nothing to do. It must be the last row of its group. */
export interface IdleRow extends Heading {
  readonly idle: readonly [skyring: readonly Service[], peer: readonly Service[]];
}

export type Row = WorkRow | IdleRow;

export interface Cost extends Counts {
  readonly serverSeconds: number;
  readonly clientSeconds: number;
}

const pollMs = 500;
/** An idle server uses less than `quietSeconds` of CPU in `quietPolls` polls. */
const [quietSeconds, quietPolls] = [0.05, 4];
const pollsMax = 80;

/** Binds the servers of both sides. @returns a function that adds each side's work */
export function sidesOn(ours: readonly Service[], theirs: readonly Service[]) {
  return (skyring: Side["work"], peer: Side["work"]): WorkRow["sides"] => [
    { servers: ours, work: skyring },
    { servers: theirs, work: peer },
  ];
}

/** Runs one side of a row, and waits for the background work that it causes. */
export async function costOf({ servers, work }: Side, row: WorkRow): Promise<Cost> {
  const { times = 1, isRead = false } = row;
  if (times > 1) await work();
  const count = startCounting(() => ({
    pids: pidsOf(servers).flatMap(familyOf),
    gcLogs: servers.flatMap(({ gcLog }) => gcLog ?? []),
  }));
  const [serversBefore, clientsBefore] = [cpuSecondsOf(servers), childrenCpuSeconds()];
  for (let time = 0; time < times; time++) await work();
  const clientSeconds = (childrenCpuSeconds() - clientsBefore) / times;
  if (!isRead) await settle(servers);
  const serverSeconds = (cpuSecondsOf(servers) - serversBefore) / times;
  return { serverSeconds, clientSeconds, ...count(times) };
}

/** Waits until the servers are idle. @throws if they stay busy */
export async function settle(servers: readonly Service[]): Promise<void> {
  const count = pidsOf(servers).length;
  const marks = [cpuSecondsOf(servers)];
  while (count > 0 && !(marks[0] - marks[quietPolls] < quietSeconds * count)) {
    if (marks.length > pollsMax) throw new Error("Cannot measure a row: its servers stay busy");
    await waitFor(pollMs);
    marks.unshift(cpuSecondsOf(servers));
  }
}

/** The CPU time of the servers so far. */
export function cpuSecondsOf(servers: readonly Service[]): number {
  return pidsOf(servers).reduce((sum, pid) => sum + familyCpuSecondsOf(pid), 0);
}

/** The memory of each process. `resident` includes the pages of programs, which they may share. */
export function memoryMibOf(servers: readonly Service[]): Record<"resident" | "own", number>[] {
  return pidsOf(servers).flatMap(familyOf).map((pid) => ({
    resident: residentBytesOf(pid) / MiB,
    own: anonymousBytesOf(pid) / MiB,
  }));
}

function pidsOf(servers: readonly Service[]): number[] {
  return servers.flatMap(({ processes }) => processes.map(({ pid }) => pid));
}
