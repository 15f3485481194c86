// Counts the blocks of a file, with repeated ones counted each time, from one visit of each inner
// block. A walk would take as long as the count is large, and eight blocks can make it 2^50.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { filePiecesMax } from "../../../shared/base/request_limits.ts";
import { decodeFileNode } from "../../../shared/blocks/unixfs.ts";

interface Count {
  readonly leaves: number;
  readonly inner: number;
}

/** Note all inner blocks of a file, then ask for its leaves. */
export class PieceCount {
  readonly #nodes = new Map<Cid, { readonly leaves: number; readonly children: readonly Cid[] }>();
  readonly #counts = new Map<Cid, Count>();

  /** Notes an inner block. One that is no part of a file is left to the walk, which refuses it. */
  note(cid: Cid, bytes: Uint8Array): void {
    const decoded = decodeFileNode(bytes);
    if (!decoded.ok) return;
    const links = decoded.node.links.filter(({ size }) => size > 0);
    const children = links.flatMap((link) => link.codec === "raw" ? [] : [link.cid]);
    this.#nodes.set(cid, { leaves: links.length - children.length, children });
  }

  /** The leaves below an inner block. @throws {SkyringError} too_large */
  leavesBelow(root: Cid): number {
    const { leaves, inner } = this.#count(root);
    if (leaves + inner <= filePiecesMax) return leaves;
    const text = `Cannot use ${root}: the file has more than ${filePiecesMax} blocks`;
    throw new SkyringError("too_large", text, { data: { limit: filePiecesMax } });
  }

  #count(cid: Cid): Count {
    const known = this.#counts.get(cid);
    if (known !== undefined) return known;
    const node = this.#nodes.get(cid);
    let [leaves, inner] = [node?.leaves ?? 0, 1];
    for (const child of node?.children ?? []) {
      const below = this.#count(child);
      leaves += below.leaves;
      inner += below.inner;
    }
    this.#counts.set(cid, { leaves, inner });
    return { leaves, inner };
  }
}
