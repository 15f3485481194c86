// What the system says of a process: CPU time and memory, from /proc. Linux only, as the bench.

const ticksPerSecond = 100;
const clockCalls = {
  clock_getcpuclockid: { parameters: ["i32", "buffer"], result: "i32" },
  clock_gettime: { parameters: ["i32", "buffer"], result: "i32" },
} as const;
let libc: Deno.DynamicLibrary<typeof clockCalls> | undefined;

/** User and system seconds of all threads of a process so far. */
export function cpuSecondsOf(pid: number): number {
  return statSeconds(`/proc/${pid}/stat`, 11);
}

/** The same for the main thread alone. */
export function mainThreadSecondsOf(pid: number): number {
  return statSeconds(`/proc/${pid}/task/${pid}/stat`, 11);
}

/** The same for all children of this process that have ended, and their descendants. */
export function childrenCpuSeconds(): number {
  return statSeconds(`/proc/${Deno.pid}/stat`, 13);
}

/** The same for a process and all that it has started, whether they still run or not. */
export function familyCpuSecondsOf(pid: number): number {
  return familyOf(pid).reduce(
    (sum, member) => sum + clockSecondsOf(member) + statSeconds(`/proc/${member}/stat`, 13),
    0,
  );
}

/** Reads a process's CPU clock, which is finer than /proc. Source: clock_getcpuclockid(3) */
function clockSecondsOf(pid: number): number {
  libc ??= Deno.dlopen("libc.so.6", clockCalls);
  const [clock, time] = [new Int32Array(1), new BigInt64Array(2)];
  const failed = libc.symbols.clock_getcpuclockid(pid, clock) ||
    libc.symbols.clock_gettime(clock[0], time);
  if (failed) throw new Error(`Cannot read the CPU clock of process ${pid}`);
  return Number(time[0]) + Number(time[1]) / 1e9;
}

/** The minor and major page faults of all threads of a process so far. */
export function pageFaultsOf(pid: number): number {
  const fields = statFields(`/proc/${pid}/stat`);
  return fields[7] + fields[9];
}

/** For each running thread of a process, its ID and how often it has slept so far. */
export function wakeUpsByThreadOf(pid: number): [thread: string, count: number][] {
  return [...Deno.readDirSync(`/proc/${pid}/task`)].flatMap(({ name }) => {
    try {
      const status = Deno.readTextFileSync(`/proc/${pid}/task/${name}/status`);
      return [[name, Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(status)?.[1])]];
    } catch {
      return []; // the thread has ended
    }
  });
}

function statSeconds(path: string, userField: number): number {
  const fields = statFields(path);
  return (fields[userField] + fields[userField + 1]) / ticksPerSecond;
}

function statFields(path: string): number[] {
  const stat = Deno.readTextFileSync(path);
  // The name in parentheses may hold blanks: fields are counted behind it.
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ").map(Number);
}

/** A process and all that it has started. */
export function familyOf(pid: number): number[] {
  const children = [...Deno.readDirSync(`/proc/${pid}/task`)].flatMap(({ name }) => {
    try {
      return Deno.readTextFileSync(`/proc/${pid}/task/${name}/children`).match(/\d+/g) ?? [];
    } catch {
      return []; // the thread has ended
    }
  });
  return [pid, ...children.flatMap((child) => familyOf(Number(child)))];
}

/** Largest resident size of a process so far, in bytes. */
export function peakBytesOf(pid: number): number {
  return statusBytes(pid, "VmHWM");
}

/** Resets peakBytesOf() to the current resident size. Source: proc_pid_clear_refs(5) */
export function resetPeakOf(pid: number): void {
  Deno.writeTextFileSync(`/proc/${pid}/clear_refs`, "5");
}

/** Resident size of a process now, in bytes. */
export function residentBytesOf(pid: number): number {
  return statusBytes(pid, "VmRSS");
}

/** The resident bytes that no file backs, and that the kernel therefore cannot drop. */
export function anonymousBytesOf(pid: number): number {
  return statusBytes(pid, "RssAnon");
}

function statusBytes(pid: number, field: string): number {
  const status = Deno.readTextFileSync(`/proc/${pid}/status`);
  return Number(new RegExp(`${field}:\\s+(\\d+) kB`).exec(status)?.[1] ?? NaN) * 1024;
}

/**
 * Returns a process's CPU time in ms, measured to the nanosecond. Threads that have already exited
 * are not counted.
 */
export function preciseCpuMsOf(pid: number): number {
  let nanoseconds = 0;
  for (const { name } of Deno.readDirSync(`/proc/${pid}/task`)) {
    try {
      nanoseconds += parseInt(Deno.readTextFileSync(`/proc/${pid}/task/${name}/schedstat`));
    } catch {
      continue; // the thread has ended
    }
  }
  return nanoseconds / 1e6;
}
