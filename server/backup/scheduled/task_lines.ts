// Keeps the output of a backup task for the dashboard: its results, and its last warnings.

import type { BackupTask } from "../../../shared/backup/backup_plan.ts";
import { counted } from "../../../shared/base/words.ts";

const lineCharactersMax = 1_000;
/** The next run repeats its warnings, whereas a restore names what it skips only once. */
const runLinesMax = 12;
/** The results of all backups of a node must fit into one message to another node. */
const charactersMax = 48_000;

/** The lines of one task. */
export class TaskLines {
  readonly #lines: string[] = [];
  readonly #results = new Set<string>();
  readonly #isRestore: boolean;
  #characters = 0;
  #omitted = 0;

  constructor(kind: BackupTask["kind"]) {
    this.#isRestore = kind === "restore";
  }

  /** The lines that were kept. A restore also says how many were not. */
  get lines(): string[] {
    if (!this.#isRestore || this.#omitted === 0) return [...this.#lines];
    const note = `omitted ${counted(this.#omitted, "earlier line")}; to see everything that is ` +
      "skipped, repeat the restore with `skyring backup --restore`";
    return [...this.#lines, note];
  }

  /** Adds a result, which outlasts all warnings. */
  readonly say = (line: string): void => {
    this.#results.add(line.slice(0, lineCharactersMax));
    this.warn(line);
  };

  /** Adds a warning, and drops the oldest ones that no longer fit. */
  readonly warn = (text: string): void => {
    const [lines, line] = [this.#lines, text.slice(0, lineCharactersMax)];
    lines.push(line);
    this.#characters += line.length;
    while (this.#isRestore ? this.#characters > charactersMax : lines.length > runLinesMax) {
      const oldest = Math.max(0, lines.findIndex((one) => !this.#results.has(one)));
      this.#characters -= lines.splice(oldest, 1).join().length;
      this.#omitted++;
    }
  };
}
