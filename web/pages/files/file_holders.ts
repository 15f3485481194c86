// How pages count the holders of a file's blocks: copies, or the shards of its erasure code.

import { formText, nodesOfForm } from "../../../shared/upkeep/policies/form.ts";
import type { FileRow } from "../base/pool_view.ts";

/** What each block of a file should have. */
export interface Holders {
  /** Holders that give a block: 1, or k. */
  readonly need: number;
  readonly wanted: number;
  /** Those that are possible: not more than there are nodes. */
  readonly due: number;
  readonly noun: "copy" | "shard";
  readonly nouns: "copies" | "shards";
  /** Such as "4+2"; undefined for copies. */
  readonly code: string | undefined;
  /** The holders for a count in copies. Fewer than k shards count as none. */
  of(copies: number): number;
}

/** The holders of a file in a pool of so many nodes. */
export function holdersFor(
  { need = 1, replicas }: Pick<FileRow, "need" | "replicas">,
  nodes: number,
): Holders {
  const form = { need, replicas: replicas.wanted };
  const wanted = nodesOfForm(form);
  return {
    need,
    wanted,
    due: Math.min(wanted, Math.max(need, nodes)),
    ...need === 1
      ? { noun: "copy", nouns: "copies", code: undefined }
      : { noun: "shard", nouns: "shards", code: formText(form) },
    of: (copies) => copies === 0 ? 0 : copies + need - 1,
  };
}
