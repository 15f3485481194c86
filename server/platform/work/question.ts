// Asks a person at the terminal of this process. Scripts have none, so nobody asks them.

import { orAborted } from "../../../shared/peer/wait.ts";

const lineBytesMax = 4_096;

/** What the person typed; undefined without a terminal. @throws the signal's reason */
export async function askLine(question: string, signal: AbortSignal): Promise<string | undefined> {
  if (!Deno.stderr.isTerminal() || !Deno.stdin.isTerminal()) return undefined;
  Deno.stderr.writeSync(new TextEncoder().encode(question));
  return await orAborted(readLine(), signal);
}

/** Whether an answer agrees: only `y` or `yes` does. @throws never */
export function isYes(answer: string): boolean {
  return /^\s*y(es)?\s*$/i.test(answer);
}

/** A terminal gives whole lines. */
async function readLine(): Promise<string> {
  const buffer = new Uint8Array(lineBytesMax);
  const count = await Deno.stdin.read(buffer);
  return new TextDecoder().decode(buffer.subarray(0, count ?? 0));
}
