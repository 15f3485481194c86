// The list of a complete set as one file: its members in order, then its index (set_index.ts). A
// member is a part of this file. So a pull reads it, and the walk over all files finds its blocks.

import type { Cid } from "../../base/ids.ts";
import { linksMaxDefault } from "../../base/limits.ts";
import { cidOfDigest } from "../../blocks/cid.ts";
import { createDagBuilder, type InnerBlock } from "../../blocks/dag_builder.ts";
import type { Sha256 } from "../merkle/tree.ts";
import type { SetMember } from "./member_page.ts";
import { IndexBuilder } from "./set_index.ts";
import type { SetList } from "./set_record.ts";

/**
 * Makes all blocks of the list but the members themselves, and returns what the set's record says
 * of it. Equal members give equal blocks on every node. `members` are all, in order.
 */
export function* listBlocks(
  members: Iterable<SetMember>,
  { count, hash }: { readonly count: number; readonly hash: Sha256 },
): Generator<InnerBlock, SetList, void> {
  const dag = createDagBuilder({ linksMax: linksMaxDefault, hash });
  const index = new IndexBuilder({ count, hash });
  const pages: { readonly cid: Cid; readonly size: number }[] = [];
  const pageBlock = (bytes: Uint8Array): InnerBlock => {
    const cid = cidOfDigest(hash(bytes), "raw");
    pages.push({ cid, size: bytes.length });
    return { cid, bytes };
  };
  for (const member of members) {
    yield* dag.add(member);
    const page = index.add(member);
    if (page !== undefined) yield pageBlock(page);
  }
  const { pages: upper, root } = index.finish();
  for (const page of upper) yield pageBlock(page);
  for (const page of pages) yield* dag.add(page);
  const built = dag.finish();
  yield* built.inner;
  return { root, cid: built.root, size: built.size };
}
