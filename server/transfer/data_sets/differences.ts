// Names what distinguishes a local folder from a data set. The data set's side comes from its
// verified folder blocks, so the pool can neither hide a difference nor invent one.

import { compareAsListed } from "../../../shared/access/people/rights.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { type DataSetLink, readDataSet } from "./data_set_stream.ts";

/** The CIDs of files by their relative names. A folder's name ends with a slash, and has none. */
export type Entries = Map<string, Cid | undefined>;

/** A name that the local folder lacks, has in addition, or has with other content. */
export interface Difference {
  readonly kind: "missing" | "extra" | "changed";
  readonly name: string;
}

/**
 * Compares local entries with the link's folder, and uses them up. It downloads no content.
 * @returns that folder's CID, and the differences by name @throws as readDataSet()
 */
export async function compareWithLink(
  local: Entries,
  { link, signal }: { readonly link: DataSetLink; readonly signal: AbortSignal },
): Promise<{ readonly expected: Cid; readonly differences: readonly Difference[] }> {
  const differences: Difference[] = [];
  let expected = link.root;
  for await (const step of readDataSet(link, { signal, onRoot: ({ cid }) => expected = cid })) {
    const isFile = step.kind === "leaf";
    if (isFile ? step.offset > 0 : step.path === "") continue;
    const name = isFile ? step.path : `${step.path}/`;
    if (!local.has(name)) differences.push({ kind: "missing", name });
    else if (isFile && local.get(name) !== step.file) differences.push({ kind: "changed", name });
    local.delete(name);
  }
  for (const name of local.keys()) differences.push({ kind: "extra", name });
  return { expected, differences: differences.sort((a, b) => compareAsListed(a.name, b.name)) };
}
