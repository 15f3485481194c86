// Traverses a file's DAG in a browser, for seeding it, keeping it or reading it offline.

import { SkyringError } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { type DagStep, DagWalk } from "../../shared/blocks/dag_reader.ts";

/** A file's content, or the bytes [start, end) of it. */
export interface Content {
  readonly cid: Cid;
  readonly size: number;
  readonly start?: number;
  readonly end?: number;
}

/** Yields leaves and inline data in order, each with its offset in the file. */
export async function* partsOf(
  { cid: root, size, start = 0, end = size }: Content,
  loadInner: (cid: Cid) => Promise<Uint8Array>,
): AsyncGenerator<Extract<DagStep, { kind: "leaf" | "data" }> & { readonly offset: number }> {
  const walk = new DagWalk({ root, size, start, end });
  for (let offset = start, step = walk.next(); step.kind !== "end"; step = walk.next()) {
    if (step.kind === "refused") {
      throw new SkyringError("corrupt", `Cannot read file: ${step.code}`);
    }
    if (step.kind === "inner") walk.supply(step.cid, await loadInner(step.cid));
    else {
      yield { ...step, offset };
      offset += step.kind === "leaf" ? step.to - step.from : step.bytes.length;
    }
  }
}
