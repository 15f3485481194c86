// One node process under supervision. Its log lines get the node's name. When it dies, it starts
// again after a growing delay; after exit code 0 (leave or stop) it does not. This process holds a
// pipe to the node's standard input, so the node ends when this process ends, for any reason.

import { backoffMs } from "../../../shared/base/backoff.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { createLineStream } from "./line_stream.ts";
import { askToStop } from "../../platform/work/system.ts";

const backoff = { firstMs: 1_000, maxMs: 30_000 };
/** After this time, a run counts as good, and the next delay is short again. */
const wellAfterMs = 60_000;
const stopMsMax = 12_000;

/** How to run one node. */
export interface NodeCommand {
  /** Arguments of `deno`, computed at each start. */
  readonly args: () => readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** Called with each log line. */
  readonly say: (line: string) => void;
  /** Called when its process id has changed. */
  readonly onProcess: () => void;
  /**
   * Exchanges messages with each new process. `send` writes a line to its standard input, and the
   * returned function gets the lines of its standard output. Without `talk`, those are log lines.
   */
  readonly talk?: (send: (line: string) => void) => (line: string) => void;
}

/** State of a supervised node; "waiting" is between two runs. */
export type SupervisedState = "running" | "paused" | "waiting" | "ended";

/** A node process that starts again when it dies. */
export interface SupervisedNode {
  /** The process id; undefined between two runs. */
  pid(): number | undefined;
  state(): SupervisedState;
  /** How many times it has started. */
  starts(): number;
  /** Pauses the process (SIGSTOP). @returns false when none runs */
  pause(): boolean;
  /** Resumes the process (SIGCONT). @returns false when none is paused */
  resume(): boolean;
  /** Resolves when it will not start again: with 0, or the code of a refused start. */
  readonly ended: Promise<number>;
  /** Ends the process like a crash. Resolves when it has ended. */
  kill(): Promise<void>;
  /** Ends the process, after a while by force. Resolves when it has ended. */
  stop(): Promise<void>;
}

type Input = WritableStreamDefaultWriter<Uint8Array<ArrayBufferLike>>;

/** After a refused start there is no second try, because it would be refused again. */
const refusedCode = 2;

/** Starts a node and restarts it when it dies. @throws never */
export function superviseNode(command: NodeCommand): SupervisedNode {
  const stopping = new AbortController();
  let child: Deno.ChildProcess | undefined;
  let input: Input | undefined;
  let paused = false;
  let over = false;
  let starts = 0;
  const run = async (): Promise<number> => {
    for (let retries = 0;; retries++) {
      const startedAt = performance.now();
      child = spawn(command);
      input = child.stdin.getWriter();
      starts += 1;
      command.onProcess();
      const { code, signal } = await finish(child, command, input);
      child = undefined;
      paused = false;
      command.onProcess();
      if (code === 0 || code === refusedCode || stopping.signal.aborted) return code;
      const ranMs = performance.now() - startedAt;
      if (ranMs > wellAfterMs) retries = 0;
      const delayMs = backoffMs(retries, backoff);
      const how = signal === null ? `exited with ${code}` : `was terminated by ${signal}`;
      command.say(`${how}; restarting in ${delayMs / 1_000} s`);
      await waitFor(delayMs, stopping.signal);
      if (stopping.signal.aborted) return code;
    }
  };
  const ended = run().finally(() => {
    over = true;
  });
  const state = (): SupervisedState => {
    if (over) return "ended";
    if (child === undefined) return "waiting";
    return paused ? "paused" : "running";
  };
  return {
    pid: () => child?.pid,
    state,
    starts: () => starts,
    pause: () => {
      if (child === undefined || !tell(child, "SIGSTOP")) return false;
      paused = true;
      return true;
    },
    resume: () => {
      if (child === undefined || !paused || !tell(child, "SIGCONT")) return false;
      paused = false;
      return true;
    },
    ended,
    kill: async () => {
      stopping.abort();
      if (child) tell(child, "SIGKILL");
      await ended;
    },
    stop: async () => {
      stopping.abort();
      const asked = child;
      if (asked) endInOrder(asked, input);
      const timer = setTimeout(() => {
        command.say("did not stop in time and was killed");
        if (child) tell(child, "SIGKILL");
      }, stopMsMax);
      await ended;
      clearTimeout(timer);
    },
  };
}

function spawn(command: NodeCommand): Deno.ChildProcess {
  return new Deno.Command(Deno.execPath(), {
    args: [...command.args()],
    env: { ...command.environment, SKYRING_SUPERVISED: "1" },
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
}

async function finish(
  child: Deno.ChildProcess,
  command: NodeCommand,
  input: Input,
): Promise<Deno.CommandStatus> {
  const encoder = new TextEncoder();
  const send = (line: string) => {
    input.write(encoder.encode(`${line}\n`)).catch(() => undefined); // its exit status tells why
  };
  const listen = command.talk?.(send) ?? command.say;
  const outputs = [[child.stdout, listen], [child.stderr, command.say]] as const;
  const reading = outputs.map(async ([stream, take]) => {
    for await (const line of stream.pipeThrough(createLineStream())) take(line);
  });
  const status = await child.status;
  await Promise.all(reading);
  await closeInput(input);
  return status;
}

/** The pipe may break when the process ends, or be closed already. */
function closeInput(input: Input | undefined): Promise<void> | undefined {
  return input?.close().catch(() => undefined);
}

function endInOrder(child: Deno.ChildProcess, input: Input | undefined): void {
  try {
    askToStop({ pid: child.pid, closeInput: () => void closeInput(input) });
  } catch {
    return; // it has just ended
  }
  // A paused process receives SIGTERM only after SIGCONT.
  tell(child, "SIGCONT");
}

function tell(child: Deno.ChildProcess, signal: Deno.Signal): boolean {
  try {
    child.kill(signal);
    return true;
  } catch {
    return false; // it has just ended
  }
}
