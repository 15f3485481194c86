// A process of another product in the bench. It ends with the bench, also when the bench is killed:
// the kernel kills it when its parent ends (`setpriv` of util-linux asks for that).

const stopMsMax = 10_000;
const readyMsMax = 120_000;
const pollMs = 50;

/** A running process. */
export interface RivalProcess {
  readonly pid: number;
  stop(): Promise<void>;
}

/** Whether all these programs can be started. */
export async function areInstalled(...programs: readonly string[]): Promise<boolean> {
  const args = ["-c", 'for name; do command -v "$name" || exit 1; done', "sh", ...programs];
  const found = await new Deno.Command("sh", { args, stdout: "null", stderr: "null" }).output();
  return found.success;
}

/** Starts a program without output. `within`: a program that starts the other, with its options. */
export function startRival(
  command: readonly string[],
  { within = [], env = {}, stderr = "null" }: {
    readonly within?: readonly string[];
    readonly env?: Record<string, string>;
    readonly stderr?: "null" | "inherit";
  } = {},
): RivalProcess {
  const [program = "", ...args] = [...within, "setpriv", "--pdeathsig", "KILL", ...command];
  const child = new Deno.Command(program, {
    args,
    env,
    stdin: "null",
    stdout: "null",
    stderr,
  }).spawn();
  let ended = false;
  void child.status.then(() => ended = true);
  return {
    pid: child.pid,
    stop: async () => {
      if (ended) return;
      child.kill("SIGTERM");
      const timer = setTimeout(() => child.kill("SIGKILL"), stopMsMax);
      await child.status;
      clearTimeout(timer);
    },
  };
}

/** Asks again and again until the answer is yes. @throws Error after two minutes */
export async function untilReady(name: string, isReady: () => Promise<boolean>): Promise<void> {
  const deadline = performance.now() + readyMsMax;
  while (!await isReady()) {
    if (performance.now() > deadline) throw new Error(`Cannot measure ${name}: it is not ready`);
    await new Promise((resolve) => setTimeout(resolve, pollMs));
  }
}
