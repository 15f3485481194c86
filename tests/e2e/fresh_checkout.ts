// A copy of the sources in which nothing has been built, and the tasks that run in it.

import { cpSync } from "node:fs";
import { join } from "node:path";
import { familyOf } from "../bench/process_meter.ts";
import { testToken } from "../http/token_fetch.ts";

/** A running `deno task`. Disposing of it stops it as a service manager would. */
export interface RunningTask extends AsyncDisposable {
  readonly ended: Promise<Deno.CommandStatus>;
  /** Its standard output and standard error so far. */
  output(): string;
  /** Kills the task and all of its descendants, as a power failure would. */
  kill(): Promise<void>;
}

export interface TaskOptions {
  readonly checkout: string;
  readonly env: Readonly<Record<string, string>>;
  /** A command that runs Deno, such as setpriv. */
  readonly wrapper?: readonly string[];
}

const programPaths = ["deno.json", "deno.lock", "package.json", "server", "shared", "web"];

/** Copies the program's sources. @returns `to` */
export function copySources({ from, to }: Record<"from" | "to", string>): string {
  for (const name of programPaths) cpSync(join(from, name), join(to, name), { recursive: true });
  return to;
}

/** Starts `deno task ARGS`, with the tests' admin token. */
export function startTask(
  args: readonly string[],
  { checkout, env, wrapper = [] }: TaskOptions,
): RunningTask {
  const [program = "", ...words] = [...wrapper, Deno.execPath(), "task", ...args];
  const child = new Deno.Command(program, {
    args: words,
    cwd: checkout,
    env: { INIT_CWD: checkout, NO_COLOR: "1", SKYRING_TOKEN: testToken, ...env },
    stdin: "null",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  let output = "";
  let isRunning = true;
  const reading = [child.stdout, child.stderr].map(async (stream) => {
    for await (const text of stream.pipeThrough(new TextDecoderStream())) output += text;
  });
  // The pipes close only when every descendant has ended.
  const ended = child.status.finally(() => isRunning = false)
    .finally(() => Promise.all(reading));
  return {
    ended,
    output: () => output,
    async kill() {
      for (const pid of familyOf(child.pid)) killIfRunning(pid);
      await ended;
    },
    async [Symbol.asyncDispose]() {
      if (isRunning) child.kill("SIGTERM");
      await ended;
    },
  };
}

function killIfRunning(pid: number): void {
  try {
    Deno.kill(pid, "SIGKILL");
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}
