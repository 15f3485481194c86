// Tells a supervised process when its supervisor is gone, or wants it to stop: its standard input
// is a pipe of the supervisor, and that pipe ends.

/**
 * Set by whoever holds a pipe to this process's standard input: "1" by a cluster, and "launcher" by
 * the command that the user typed.
 */
export const supervisedVariable = "SKYRING_SUPERVISED";

/** Whether this process has a supervisor. */
export function isSupervised(): boolean {
  return Deno.env.get(supervisedVariable) !== undefined;
}

/** Resolves when the supervisor's pipe ends, and never without a supervisor. */
export async function supervisorGone(): Promise<void> {
  if (!isSupervised()) return await new Promise(() => {});
  const buffer = new Uint8Array(256);
  try {
    while (await Deno.stdin.read(buffer) !== null);
  } catch {
    // A broken pipe ends it as well.
  }
}

/** Tells a node that the others under data/ were started with it, and wait for its pool. */
export const founderVariable = "SKYRING_FOUNDER";
