// The inputs of each row of the `terabytes` benchmark.

import type { ModelNode } from "./model_node.ts";

/** One size of the model. */
export interface Model {
  readonly gib: number;
  /** The size of its page cache. */
  readonly cacheBytes: number;
  /** A temporary folder. */
  readonly folder: string;
  /**
   * The node: running, idle, and with a warm cache. Rows share it, and the first call builds it.
   */
  node(): Promise<ModelNode>;
  /** Reports what `work` costs the node. The counts and the CPU time are divided by `per`. */
  measure(name: string, work: () => Promise<unknown>, per?: number): Promise<void>;
  /** Reports any other figure. */
  add(name: string, value: number, unit: string, note?: string): void;
}

/** Measurements by their names in `--rows`. Each runs once for each size. */
export type ModelRows = Readonly<Record<string, (model: Model) => Promise<void>>>;
