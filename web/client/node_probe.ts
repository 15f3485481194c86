// Finds a node that responds, without sending it a token.

import {
  addressProof,
  addressProofHeader,
  type PoolAddresses,
} from "../../shared/api/pool_addresses.ts";
import { toHex } from "../../shared/base/hash.ts";
import { waitFor, workIsOver } from "../../shared/peer/wait.ts";
import { startWatch } from "./quiet_watch.ts";

/** How long an address is tried alone before the next one joins in. Source: RFC 8305, section 5 */
const headStartMs = 250;

/**
 * "unproven" is a gateway, which gives no proof, or a proxy that relays the proof
 * of another host. "foreign" is any other response, including a wrong proof.
 */
export type ProbeResult = "proven" | "unproven" | "foreign" | "down" | "silent";

/** Checks who responds at `base`. @throws never */
export async function probeNode(base: string, { pool, signal, timeoutMs }: {
  readonly pool?: PoolAddresses | undefined;
  readonly signal: AbortSignal;
  readonly timeoutMs?: number;
}): Promise<ProbeResult> {
  const nonce = toHex(crypto.getRandomValues(new Uint8Array(16)));
  const watch = startWatch(timeoutMs, signal);
  try {
    const { ok, headers, body } = await fetch(`${base}/health`, {
      headers: pool ? { [addressProofHeader]: `${pool.id}.${nonce}` } : {},
      redirect: "manual",
      signal: watch.signal,
    });
    await body?.cancel();
    if (!ok) return "foreign";
    if (pool === undefined) return "unproven";
    const [host, ...proofs] = headers.get(addressProofHeader)?.split(",") ?? [];
    if (!host) return headers.has("skyring-version") ? "unproven" : "foreign";
    if (!proofs.includes(addressProof(pool.secret, { nonce, host }))) return "foreign";
    return host === new URL(base).host ? "proven" : "unproven";
  } catch {
    return watch.signal.aborted && !signal.aborted ? "silent" : "down";
  } finally {
    watch.end();
  }
}

/** Starts a test of each item in turn, and returns the first item that passes. @throws never */
export async function firstToPass<Item>(
  items: readonly Item[],
  test: (item: Item, signal: AbortSignal) => Promise<boolean>,
): Promise<Item | undefined> {
  const tests = items.map((item) => ({ item, stop: new AbortController() }));
  const first = await Promise.any(tests.map(async ({ item, stop: { signal } }, index) => {
    await waitFor(index * headStartMs, signal);
    if (signal.aborted || !await test(item, signal)) throw workIsOver;
    return item;
  })).catch(() => undefined);
  for (const { stop } of tests) stop.abort(workIsOver);
  return first;
}
