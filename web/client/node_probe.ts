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
 * "indirect" is a valid proof for another host, as from an alias, a mapped port or a proxy.
 * "unproven" is a gateway, which gives no proof. "foreign" is any other response, including a wrong
 * proof.
 */
export type ProbeResult = "proven" | "indirect" | "unproven" | "foreign" | "down" | "silent";

/** Checks that a server knows one secret. */
export interface ProofCheck {
  /** Tells the server which secret to use. */
  readonly id: string;
  accepts(proofs: readonly string[], claim: { nonce: string; host: string }): Promise<boolean>;
}

interface ProbeLimits {
  readonly signal: AbortSignal;
  readonly timeoutMs?: number;
}

/**
 * Checks who responds at `base`. `fallback` is tried if the proof for `pool` is wrong.
 * @throws never
 */
export async function probeNode(base: string, { pool, fallback, ...limits }: ProbeLimits & {
  readonly pool?: PoolAddresses | undefined;
  readonly fallback?: ProofCheck | undefined;
}): Promise<ProbeResult> {
  const result = await challenge(base, { ...limits, check: pool && proofCheckOf(pool) });
  if (result !== "wrong") return result;
  const second = fallback && await challenge(base, { ...limits, check: fallback });
  return second === undefined || second === "wrong" || second === "unproven" ? "foreign" : second;
}

function proofCheckOf({ id, secret }: PoolAddresses): ProofCheck {
  return {
    id,
    accepts: (proofs, claim) => Promise.resolve(proofs.includes(addressProof(secret, claim))),
  };
}

async function challenge(
  base: string,
  { check, signal, timeoutMs }: ProbeLimits & { readonly check: ProofCheck | undefined },
): Promise<ProbeResult | "wrong"> {
  const nonce = toHex(crypto.getRandomValues(new Uint8Array(16)));
  const watch = startWatch(timeoutMs, signal);
  try {
    const { ok, headers, body } = await fetch(`${base}/health`, {
      headers: check ? { [addressProofHeader]: `${check.id}.${nonce}` } : {},
      redirect: "manual",
      signal: watch.signal,
    });
    await body?.cancel();
    if (!ok) return "foreign";
    if (check === undefined) return "unproven";
    const [host, ...proofs] = headers.get(addressProofHeader)?.split(",") ?? [];
    if (!host) return headers.has("skyring-version") ? "unproven" : "foreign";
    if (!await check.accepts(proofs, { nonce, host })) return "wrong";
    return host === new URL(base).host ? "proven" : "indirect";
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
