// One node process under supervision. Its log lines get the node's name. When it dies, it starts
// again after a growing delay; after exit code 0 (leave or stop) it does not. This process holds a
// pipe to the node's standard input, so the node ends when this process ends, for any reason.

import { backoffMs } from "../../../shared/base/backoff.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { within } from "../../platform/work/until_aborted.ts";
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

type Input = WritableStreamDefaultWriter<Uint8Array<ArrayBufferLike>>;

/** After a refused start there is no second try, because it would be refused again. */
const refusedCode = 2;

/** A node process that starts at once, and again when it dies. */
export class SupervisedNode {
  /** Resolves when it will not start again: with 0, or the code of a refused start. */
  readonly ended: Promise<number>;
  state: SupervisedState = "waiting";
  /** How many times it has started. */
  starts = 0;
  readonly #command: NodeCommand;
  readonly #stopping = new AbortController();
  #child: Deno.ChildProcess | undefined;
  #input: Input | undefined;

  constructor(command: NodeCommand) {
    this.#command = command;
    this.ended = this.#run().finally(() => this.state = "ended");
  }

  /** The process id; undefined between two runs. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** Pauses or resumes the process. @returns false if it is not in the opposite state */
  setPaused(isPaused: boolean): boolean {
    if (this.state !== (isPaused ? "running" : "paused")) return false;
    if (!tell(this.#child, isPaused ? "SIGSTOP" : "SIGCONT")) return false;
    this.state = isPaused ? "paused" : "running";
    return true;
  }

  /** Ends the process like a crash. Resolves when it has ended. */
  async kill(): Promise<void> {
    this.#stopping.abort();
    tell(this.#child, "SIGKILL");
    await this.ended;
  }

  /** Ends the process, after a while by force. Resolves when it has ended. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    if (this.#child) endInOrder(this.#child, this.#input);
    if (await within(this.ended, stopMsMax) !== undefined) return;
    this.#command.say("did not stop in time and was killed");
    await this.kill();
  }

  async #run(): Promise<number> {
    const [command, stopping] = [this.#command, this.#stopping.signal];
    for (let retries = 0;; retries++) {
      const startedAt = performance.now();
      this.#child = spawn(command);
      this.#input = this.#child.stdin.getWriter();
      this.state = "running";
      this.starts += 1;
      command.onProcess();
      const { code, signal } = await finish(this.#child, command, this.#input);
      this.#child = undefined;
      this.state = "waiting";
      command.onProcess();
      if (code === 0 || code === refusedCode || stopping.aborted) return code;
      if (performance.now() - startedAt > wellAfterMs) retries = 0;
      const delayMs = backoffMs(retries, backoff);
      const how = signal === null ? `exited with ${code}` : `was terminated by ${signal}`;
      command.say(`${how}; restarting in ${delayMs / 1_000} s`);
      await waitFor(delayMs, stopping);
      if (stopping.aborted) return code;
    }
  }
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

function tell(child: Deno.ChildProcess | undefined, signal: Deno.Signal): boolean {
  try {
    child?.kill(signal);
    return child !== undefined;
  } catch {
    return false; // it has just ended
  }
}
