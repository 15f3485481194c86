// Builds the balanced DAG of a file while its leaves stream by. Each level has a list of children
// without a parent. A full list becomes an inner block at once, which goes up as one child. So
// memory is width x depth for any size. At the end the remaining lists are joined, lowest first.
//
//   level 2            [ n ]                 width 3, leaves a..g: levels hold [g], [n n]
//   level 1        [ n   n ]                 at the end g -> n', [n n n'] -> root
//   level 0     [a b c][d e f] g
//
// Invariant: layout and bytes equal the balanced layout of kubo and Helia with raw leaves. A file
// of one chunk is that raw leaf. Leaves must come in order.

import { assert } from "../base/assert.ts";
import type { Cid } from "../base/ids.ts";
import { dagDepthMax } from "../base/limits.ts";
import { cidOfDigest } from "./cid.ts";
import { type EncodableLink, encodeFileNode } from "./unixfs.ts";

/** An inner block to be stored; its bytes match its CID. */
export interface InnerBlock {
  readonly cid: Cid;
  readonly bytes: Uint8Array;
}

/** The finished DAG. `size` is in file bytes. `leaves` counts repetitions and is at least 1. */
export interface BuiltDag {
  readonly root: Cid;
  readonly size: number;
  readonly leaves: number;
  /** The bytes of all its blocks, with repetitions. A folder states them in its link. */
  readonly totalBytes: number;
  /** The inner blocks that finish() made, the root last. Empty for a single leaf. */
  readonly inner: readonly InnerBlock[];
}

export type DagBuilder = ReturnType<typeof createDagBuilder>;

export interface DagBuilderOptions {
  /** Maximum number of children of an inner node: 174, or 1024 in profile unixfs-v1-2025. */
  readonly linksMax: number;
  /** SHA-256 of inner blocks: 32 bytes. */
  readonly hash: (bytes: Uint8Array) => Uint8Array;
}

/**
 * A builder for one file. @throws {AssertionError} on a width below 2.
 * Source: boxo, ipld/unixfs/importer/balanced
 */
export function createDagBuilder(options: DagBuilderOptions) {
  const { linksMax, hash } = options;
  assert(linksMax >= 2, "an inner node joins at least two children");
  const levels: EncodableLink[][] = [[]];
  let size = 0;
  let leaves = 0;

  /** Joins the children of a level into one block, which becomes a child of the next level. */
  const join = (level: number, made: InnerBlock[]) => {
    const links = levels[level] as EncodableLink[];
    levels[level] = [];
    const bytes = encodeFileNode(links);
    const cid = cidOfDigest(hash(bytes), "dag-pb");
    made.push({ cid, bytes });
    const size = links.reduce((sum, link) => sum + link.size, 0);
    const totalBytes = links.reduce((sum, link) => sum + link.totalBytes, bytes.length);
    rise(level + 1, { cid, size, totalBytes }, made);
  };
  const rise = (level: number, link: EncodableLink, made: InnerBlock[]) => {
    assert(level <= dagDepthMax, "a file fits the deepest DAG");
    const links = levels[level] ??= [];
    links.push(link);
    if (links.length === linksMax) join(level, made);
  };

  return {
    /** Adds the next leaf. @returns the inner blocks that this leaf completed */
    add(leaf: { readonly cid: Cid; readonly size: number }): readonly InnerBlock[] {
      const made: InnerBlock[] = [];
      size += leaf.size;
      leaves++;
      rise(0, { cid: leaf.cid, size: leaf.size, totalBytes: leaf.size }, made);
      return made;
    },
    /** Ends the file. @throws {AssertionError} without any leaf */
    finish(): BuiltDag {
      assert(leaves > 0, "a file has at least one leaf, an empty one if need be");
      const inner: InnerBlock[] = [];
      for (let level = 0; level < levels.length; level++) {
        const links = levels[level] as EncodableLink[];
        const top = level === levels.length - 1;
        const [root] = links;
        if (top && links.length === 1 && root !== undefined) {
          return { root: root.cid, size, leaves, totalBytes: root.totalBytes, inner };
        }
        if (links.length > 0) join(level, inner);
      }
      throw new Error("unreachable: the top level always ends with one child");
    },
  };
}
