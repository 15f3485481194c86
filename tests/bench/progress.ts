// Lets a benchmark wait for a condition for as long as the nodes make progress.

import { waitFor } from "../../shared/peer/wait.ts";
import { until } from "../e2e/until.ts";

const stalledMsMax = 150_000;
const printEveryMs = 15_000;

/**
 * Polls until `probe` returns true. Otherwise it describes the current state, which is printed
 * periodically. @throws if no new state appears for a long time
 */
export async function whileProgressing(
  what: string,
  probe: () => Promise<true | string>,
  everyMs: number,
): Promise<void> {
  const seen = new Set<string | true>();
  let state: string | true = "no response";
  const timer = setInterval(() => console.log(`  waiting for ${what}: ${state}`), printEveryMs);
  const options = { everyMs, withinMs: stalledMsMax, detail: () => `${state}` };
  try {
    while (!seen.has(true)) {
      await until(what, async () => !seen.has(state = await probe()), options);
      seen.add(state);
      if (!seen.has(true)) await waitFor(everyMs);
    }
  } finally {
    clearInterval(timer);
  }
}
