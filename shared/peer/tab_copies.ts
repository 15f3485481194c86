// The blocks of a node's tabs, as other members may use them. These copies are extra, and never
// count as copies of a block.

import type { Cid } from "../base/ids.ts";

/** Which of some blocks one tab has, in their order. `mark` is as tabMark(). */
export interface TabBlockMap {
  readonly mark: number;
  readonly held: readonly boolean[];
}

/** The blocks of the tabs that are connected to this node. Neither method rejects. */
export interface TabCopies {
  /** Which of these blocks some tab says it has, in the order of the CIDs. */
  seek(cids: readonly Cid[]): Promise<readonly boolean[]>;
  /** A block's bytes from a tab, checked against its CID. */
  relay(cid: Cid, signal: AbortSignal): Promise<Uint8Array | undefined>;
}
