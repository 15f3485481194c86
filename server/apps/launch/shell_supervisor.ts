// Replaces the launcher's process with /bin/sh, which supervises one node in 1 MiB instead of 50. A
// node cannot take the launcher's place itself: its sandbox would not let it start again.
//
// The shell behaves like startDeno(). It keeps the process ID, passes stop signals on, exits with
// the node's code, and holds the pipe whose end stops the node. For a restart, it runs the launcher
// again, because the node's permissions may have changed.
//
// Deno has no execve(), so this calls the C library. Node.js loads this file, too.

import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { constants } from "node:os";
import process from "node:process";
import { shellWord } from "../../../shared/base/shell.ts";
import { denoPath, echoMs, interruptedCode } from "./deno_program.ts";
import { drillExitCode } from "./drill_mark.ts";
import { supervisedVariable } from "./supervisor.ts";

/** What the shell runs. */
export interface ShellJob {
  /** The arguments of Deno. */
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** What to write to standard error after certain exit codes. */
  readonly messages: ReadonlyMap<number, string>;
}

interface ShellSetup {
  /** The descriptors of both ends of the pipe. */
  readonly reader: number;
  readonly writer: number;
  readonly hasTerminal: boolean;
}

const shell = "/bin/sh";
/** Holds the script, so that `ps` still shows the command that the user typed. */
const scriptVariable = "SKYRING_SHELL_SCRIPT";
/** The descriptors that a POSIX shell can name, apart from the standard streams. */
const shellDescriptors = [9, 8, 7, 6, 5, 4, 3];
/** Source: fcntl.h and signal.h of Linux */
const [getFlags, closeOnExec, defaultAction, ignoreAction] = [1, 0o2000000, 0n, 1n];

const libcCalls = {
  fcntl: { parameters: ["i32", "i32"], result: "i32" },
  pipe2: { parameters: ["buffer", "i32"], result: "i32" },
  dup2: { parameters: ["i32", "i32"], result: "i32" },
  signal: { parameters: ["i32", "usize"], result: "usize" },
  execv: { parameters: ["buffer", "buffer"], result: "i32" },
} as const;

type Libc = Deno.DynamicLibrary<typeof libcCalls>["symbols"];

/**
 * Turns this process into a shell that runs the job. It returns only if the system cannot do that,
 * and has then changed nothing. Call it before listening for signals, or one could be lost.
 * @throws if the shell fails to start after all
 */
export function becomeShellSupervisor(job: ShellJob): void {
  const libc = openLibc();
  if (libc === undefined) return;
  // An inherited descriptor must stay open: it may hold a lock, as with `9>file`.
  const [reader, writer] = shellDescriptors.filter((fd) => libc.fcntl(fd, getFlags) !== 0);
  if (reader === undefined || writer === undefined) return;
  const ends = openPipe(libc);
  if (ends === undefined) return;
  const [, ...ownArguments] = readFileSync("/proc/self/cmdline", "utf8").slice(0, -1).split("\0");
  const hasTerminal = Deno.stdout.isTerminal() || Deno.stderr.isTerminal();
  process.env[scriptVariable] = scriptOf(job, { reader, writer, hasTerminal });
  const words = [shell, "-c", `eval "$${scriptVariable}"`, "skyring", denoPath(), ...ownArguments]
    .map((word) => new TextEncoder().encode(`${word}\0`));
  const addresses = words.map((word) => Deno.UnsafePointer.value(Deno.UnsafePointer.of(word)));
  // A shell cannot trap a signal that was ignored when it started.
  libc.signal(constants.signals.SIGINT, defaultAction);
  libc.signal(constants.signals.SIGTERM, defaultAction);
  libc.signal(constants.signals.SIGHUP, hasTerminal ? defaultAction : ignoreAction);
  libc.dup2(ends.reader, reader);
  libc.dup2(ends.writer, writer);
  libc.execv(words[0] ?? null, new BigUint64Array([...addresses, 0n]));
  // This use also keeps the buffers from being collected before the call.
  throw new Error(`Cannot run ${shell} with ${words.length} arguments`);
}

/** Undefined unless this system has everything that the script needs. */
function openLibc(): Libc | undefined {
  if (!("Deno" in globalThis) || process.platform !== "linux") return undefined;
  if (Deno.permissions.querySync({ name: "ffi" }).state !== "granted") return undefined;
  const trial = spawnSync(shell, ["-c", "read seconds rest </proc/uptime"], { stdio: "ignore" });
  try {
    return trial.status === 0 ? Deno.dlopen("libc.so.6", libcCalls).symbols : undefined;
  } catch {
    return undefined; // This system has another C library.
  }
}

/** Opens a pipe whose ends are not among `shellDescriptors`, and close with the program. */
function openPipe(libc: Libc): Pick<ShellSetup, "reader" | "writer"> | undefined {
  for (const ends = new Int32Array(2); libc.pipe2(ends, closeOnExec) === 0;) {
    const [reader = 0, writer = 0] = ends;
    if (reader > Math.max(...shellDescriptors)) return { reader, writer };
  }
  return undefined;
}

/** The script's arguments are the launcher's command. It starts no program but those two. */
function scriptOf(
  { args, environment, messages }: ShellJob,
  { reader, writer, hasTerminal }: ShellSetup,
): string {
  const variables = Object.entries({ ...environment, [supervisedVariable]: "launcher" })
    .map(([name, value]) => `${name}=${shellWord(value)}`);
  const command = [...variables, ...[denoPath(), ...args].map(shellWord)].join(" ");
  const cases = [...messages].map(([code, text]) =>
    `${code}) printf '%s\\n' ${shellWord(text)} >&2 ;;`
  );
  // /proc/uptime is in hundredths of a second. A trap interrupts `wait`, which must then run again;
  // it returns 127 if the first call has collected the exit code after all.
  return `unset ${scriptVariable} told woken
${command} <&${reader} ${reader}<&- ${writer}>&- &
child=$! code=127
stop() {
  woken=1
  read now rest </proc/uptime
  now=\${now%.*}\${now#*.}
  : "\${told:=$now}"
  if [ $((now - told)) -lt ${echoMs / 10} ]; then kill -TERM $child; else kill -KILL $child; fi
} 2>/dev/null
trap stop INT TERM${hasTerminal ? " HUP" : ""}
while :; do
  woken=
  wait $child 2>/dev/null
  last=$?
  [ $last = 127 ] || code=$last
  [ -n "$woken" ] || break
done
if [ -n "$told" ]; then
  [ $code = ${drillExitCode} ] && exit 0
  [ $code -gt 128 ] && exit ${interruptedCode}
  exit $code
fi
case $code in
${drillExitCode}) exec "$@" ${reader}<&- ${writer}>&- ;;
${cases.join("\n")}
esac
exit $code`;
}
