// The facts from which a run's invariants are checked. Every text is written only once, so a text
// identifies one edit wherever it ends up.

import { Buffer } from "node:buffer";
import { crc32 } from "node:zlib";
import { Judgments } from "../../judgments.ts";
import type { World } from "../world/world.ts";

/** The pool folder that all computers sync. */
export const poolFolder = "home/";
export const allFaults = [
  "lost event",
  "lost request",
  "lost lookup",
  "delayed request",
  "slow transfer",
  "kill",
  "power failure",
  "expired cursor",
  "node failure",
  "suspension",
  "purge",
] as const;
export type Fault = typeof allFaults[number];
/** office.ts describes them. */
export const invariants = [
  "convergence",
  "loss",
  "deletion",
  "audience",
  "history",
  "ignored",
  "share",
  "error",
  "transfer",
  "sole writer",
  "state",
  "delay",
  "cost",
  "choice",
  "identity",
  "upload only",
  "download only",
] as const;
export type Invariant = typeof invariants[number];

/** Such a file takes over two seconds at 10 Mbit/s. */
const largeBytes = 3_000_000;
/** The content of files that a power failure has damaged, so that users can copy them. */
const tornFiles = new Map<string, Uint8Array>();

export class Ledger {
  readonly counts: Record<string, number> = {};
  readonly judgments = new Judgments(invariants);
  /** The texts that no user has overwritten or deleted, which sync must not lose. */
  readonly wanted = new Set<string>();
  /** The texts that have ever been in the pool. */
  readonly stored = new Set<string>();
  /** Resolves with the first violation, which ends the run. */
  readonly violation = Promise.withResolvers<string>();
  /** The kinds of faults that can happen now. */
  faults: readonly Fault[] = [];
  /** Enables every kind of fault, and makes each much more likely until it has happened. */
  isHarsh = false;
  /** Until when sync may report that the pool is unavailable, in virtual time. */
  outageUntil = -Infinity;
  allowsTransfers = true;
  allowsLargeFiles = true;
  /** The path last touched by a user or a transfer. Users favor it, to provoke races. */
  hotName = "";
  /** The virtual time of the last line in the trace. */
  activeAt = 0;
  #texts = 0;

  constructor(readonly world: World, readonly print?: (line: string) => void) {}

  trace(line: string): void {
    this.activeAt = this.world.now;
    this.world.note(line);
    this.print?.(`${(this.world.now / 1_000).toFixed(3)} ${line}`);
  }

  count(event: string): void {
    this.counts[event] = (this.counts[event] ?? 0) + 1;
  }

  /** Counts a judgment of an invariant, and ends the run unless it holds. */
  check(invariant: Invariant, holds: boolean, details: string): void {
    this.judgments.count(invariant);
    if (!holds) this.violate(invariant, details);
  }

  violate(invariant: Invariant, details: string): void {
    this.violation.resolve(`${invariant}: ${details}`);
  }

  /** Decides whether a fault of this kind happens now. */
  fault(kind: Fault, probability: number): boolean {
    if (this.isHarsh && !this.counts[kind]) probability = Math.min(1, 10 * probability);
    const happens = this.faults.includes(kind) && this.world.prng.chance(probability);
    if (happens) this.count(kind);
    return happens;
  }

  /** Stops causing faults, and waits until every node runs again. */
  async endFaults(): Promise<void> {
    this.faults = [];
    while (this.outageUntil === Infinity) await this.world.root.sleep(1_000);
  }

  /** A secret text must not reach the share, and an ignored one must not reach the pool. */
  newText(kind: "public" | "secret" | "ignored", { isLarge = false } = {}): string {
    const text = `${kind} ${++this.#texts}${isLarge ? " large" : ""}`;
    this.count(`${isLarge ? "large" : kind} file`);
    this.wanted.add(text);
    return text;
  }
}

/** The content of a file with this text. */
export function bytesOf(text: string): Uint8Array {
  if (!text.endsWith("large")) return tornFiles.get(text)?.slice() ?? Buffer.from(text);
  // Deno's Buffer.fill() repeats a pattern byte by byte, which is much slower.
  const bytes = Buffer.allocUnsafe(largeBytes);
  for (let end = bytes.write(`${text}\n`); end < largeBytes; end *= 2) {
    bytes.copyWithin(end, 0, end);
  }
  return bytes;
}

/** The inverse of bytesOf(). Damaged content gives a text that nobody wrote. */
export function textOf(bytes: Uint8Array): string {
  const [text = ""] = new TextDecoder().decode(bytes.subarray(0, 100)).split("\n");
  if (Buffer.compare(bytesOf(text), bytes) === 0) return text;
  const torn = `${text}, torn at ${bytes.length} (${crc32(bytes)})`;
  tornFiles.set(torn, new Uint8Array(bytes));
  return torn;
}
