// Remembers which register rows were written, so that the record sweep need not read all of them
// again after each change.
//
// Invariant: take() tells every row that was noted since the last take(), or says that it cannot.

import type {
  ConsensusWrite,
  RegisterRow,
} from "../../../../shared/cluster/consensus/consensus_port.ts";
import type { Ballot, Value } from "../../../../shared/cluster/consensus/value.ts";

/** About 15 seconds of a node that votes as fast as it can, in 10 MB. */
export const writtenRowsMax = 50_000;

/** A row's key, and the parts of its value that the catalog is compared with. */
export interface RegisterHead {
  readonly key: string;
  readonly version: Ballot | null;
  readonly stampMs: number;
  readonly deleted: boolean;
}

/** The head of a row with this value, or without one. @throws never */
export function headOf(
  key: string,
  value: Pick<Value, "version" | "stamp" | "deleted"> | null,
): RegisterHead {
  const { version = null, stamp, deleted = false } = value ?? {};
  return { key, version, stampMs: stamp?.[0] ?? 0, deleted };
}

/** The rows that one node wrote lately. No method throws. */
export class WrittenRows {
  #heads: Map<string, RegisterHead> | undefined = new Map();

  /** Notes the writes of a transaction. */
  note(writes: readonly ConsensusWrite[]): void {
    for (const write of writes) {
      if (write.kind === "row") this.#set(write.row);
      else if (write.kind === "drop row") this.#set({ key: write.key, value: null });
      else if (["install", "drop slot", "end"].includes(write.kind)) this.#heads = undefined;
    }
  }

  /**
   * The last state of each row that was noted since the last call, by key. A dropped row has no
   * version. @returns undefined if they were too many, or if whole slots have changed
   */
  take(): Map<string, RegisterHead> | undefined {
    const heads = this.#heads;
    this.#heads = new Map();
    return heads;
  }

  /** The version that was noted for a key since the last take(), if that is known. */
  versionOf(key: string): Ballot | null {
    return this.#heads?.get(key)?.version ?? null;
  }

  #set({ key, value }: Pick<RegisterRow, "key" | "value">): void {
    this.#heads?.set(key, headOf(key, value));
    if ((this.#heads?.size ?? 0) > writtenRowsMax) this.#heads = undefined;
  }
}
