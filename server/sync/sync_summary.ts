// Adds up what `sync` has done, for the summary that it prints with --json.

import { failureOf } from "../command/cli_failure.ts";
import type { FailedFile } from "../command/command.ts";

interface Outcome {
  readonly failed: readonly FailedFile[];
  readonly refusal: Error | undefined;
}

/** A file's size, and how many of its bytes needed no transfer. */
export interface Transfer {
  readonly bytes: number;
  readonly keptBytes: number;
}

/** What one or more passes have done, and what is left. */
export interface SyncSummary extends ReturnType<typeof noSums> {
  readonly folder: string;
  readonly failed: readonly { readonly name: string; readonly error: string }[];
  readonly waiting: string | null;
}

/** The changes since the last summary. */
export class SyncTally {
  #sums = noSums();

  get isEmpty(): boolean {
    return this.#sums.changes === 0;
  }

  /** Counts a step of any kind. */
  addChange(): void {
    this.#sums.changes++;
  }

  addTransfer(direction: "uploaded" | "downloaded", { bytes, keptBytes }: Transfer): void {
    const sum = this.#sums[direction];
    sum.files++;
    sum.bytes += bytes;
    sum.transferredBytes += bytes - keptBytes;
  }

  /** The summary as JSON. The next one starts at zero. */
  take(folder: string, { failed, refusal }: Outcome): SyncSummary {
    const sums = this.#sums;
    this.#sums = noSums();
    return {
      folder,
      ...sums,
      failed: failed.map(({ name, error }) => ({ name, error: failureOf(error).message })),
      waiting: refusal?.message ?? null,
    };
  }
}

function noSums() {
  const none = { files: 0, bytes: 0, transferredBytes: 0 };
  return { changes: 0, uploaded: { ...none }, downloaded: { ...none } };
}
