// Adds up what `sync` has done, for the summary that it prints with --json.

import { MiB } from "../../shared/base/limits.ts";
import { formatSize } from "../../shared/base/units.ts";
import { failureOf } from "../command/cli_failure.ts";
import type { FailedFile } from "../command/command.ts";
import { unchangedWords } from "../command/progress.ts";

interface Outcome {
  readonly failed: readonly FailedFile[];
  readonly refusal: Error | undefined;
}

/** The changes since the last summary. */
export class SyncTally {
  readonly #showsSizes: boolean;
  #sums = noSums();

  /** Scripts take the rest of a line for a file's name, so only a person is shown sizes. */
  constructor({ showsSizes }: { readonly showsSizes: boolean }) {
    this.#showsSizes = showsSizes;
  }

  get isEmpty(): boolean {
    return this.#sums.changes === 0;
  }

  /** Counts a step of any kind. */
  addChange(): void {
    this.#sums.changes++;
  }

  /** Counts a transfer. @returns what its line says about a large file, with a leading space */
  addTransfer(
    direction: "uploaded" | "downloaded",
    { bytes, keptBytes }: { readonly bytes: number; readonly keptBytes: number },
  ): string {
    const sum = this.#sums[direction];
    sum.files++;
    sum.bytes += bytes;
    sum.transferredBytes += bytes - keptBytes;
    if (bytes < MiB || !this.#showsSizes) return "";
    return ` (${keptBytes > 0 ? unchangedWords({ keptBytes, bytes }) : formatSize(bytes)})`;
  }

  /** The summary as JSON. The next one starts at zero. */
  take(folder: string, { failed, refusal }: Outcome): object {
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
