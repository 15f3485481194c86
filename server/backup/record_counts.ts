// The sums of a backup or a restore.

import { counted } from "../../shared/base/words.ts";
import type { SavedRecord } from "../engine/upkeep/rescue/saved_record.ts";
import { type ExitCode, exitCodes } from "../command/cli_failure.ts";
import type { BackupPorts } from "./backup_ports.ts";
import { isFolderMarker } from "../engine/upkeep/rescue/run_totals.ts";

/** Counts the records of a backup or a restore, and names those that failed. */
export class RecordCounts {
  /** Records of the pool itself. */
  own = 0;
  failures = 0;
  readonly #output: BackupPorts["output"];
  readonly #counts = { files: 0, deletedFiles: 0, keys: 0, sets: 0 };
  readonly #failed: string[] = [];

  constructor({ output }: Pick<BackupPorts, "output">) {
    this.#output = output;
  }

  add({ key, key: { kind }, value: { deleted } }: SavedRecord): void {
    if (isFolderMarker(key)) return;
    if (kind !== "member") this.#counts[deleted ? "deletedFiles" : `${kind}s` as const]++;
  }

  fail(name: string, reason: string): void {
    this.failures++;
    if (this.#output.json) this.#failed.push(name);
    this.#output.warn(`${name}: ${reason}`);
  }

  text(): string {
    const { files, deletedFiles, keys, sets } = this.#counts;
    const others = {
      "deleted file": deletedFiles,
      "key": keys,
      "set": sets,
      "pool record": this.own,
    };
    const some = Object.entries(others).filter(([, count]) => count > 0);
    return [["file", files] as const, ...some].map(([noun, count]) => counted(count, noun))
      .join(", ");
  }

  json(): Readonly<Record<string, unknown>> {
    return { ...this.#counts, poolRecords: this.own, failed: this.#failed };
  }

  /** Says how many failed, if any. `done` is what happened to the others. */
  exitCode(done: string): ExitCode {
    if (this.failures === 0) return exitCodes.done;
    this.#output.warn(
      `${counted(this.failures, "name")} not ${done} completely: see above`,
    );
    return exitCodes.notEnough;
  }
}
