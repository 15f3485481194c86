// The types of file sets for all APIs. A set has a fixed number of members. They may come in
// any order and through any node. When all are there, the set is complete, and each member can be
// read with a proof that it belongs to the set. set_service.ts has the operations.

import type { InclusionProof } from "../../../../shared/files/merkle/proof.ts";

/** Where a member belongs. Checked by the service. */
export interface MemberPlace {
  /** 0 <= index < count. */
  readonly index: number;
  /** The number of members of the whole set; all uploads must name the same. */
  readonly count: number;
}

/** A member of any size. */
export interface StreamedMember extends MemberPlace {
  readonly body: AsyncIterable<Uint8Array>;
  readonly contentLength?: number | undefined;
}

/** A small member of a batch. */
export interface WholeMember extends MemberPlace {
  readonly bytes: Uint8Array;
}

export interface SetInfo {
  readonly id: string;
  readonly count: number;
  /** How many members are there. */
  readonly present: number;
  /** Root of the Merkle tree, 32 bytes; undefined while members are missing. */
  readonly root: Uint8Array | undefined;
  /** Milliseconds since the epoch of the last change of the set's record. */
  readonly modifiedAt: number;
  /** True when the answer came without a quorum. */
  readonly stale: boolean;
}

/** The indexes without a member: the first `missingMax` of them. */
export interface SetState extends SetInfo {
  readonly missing: readonly number[];
}

/** One page of sets. */
export interface SetList {
  readonly items: readonly SetInfo[];
  readonly next: string | null;
  /** Not every node answered, so sets may be missing. */
  readonly stale: boolean;
}

/** A member of a complete set. */
export interface OpenMember {
  readonly size: number;
  /** Its leaf hash in the tree, 32 bytes. */
  readonly leaf: Uint8Array;
  readonly root: Uint8Array;
  readonly proof: InclusionProof;
  readonly stale: boolean;
  /** Verified bytes [start, end) in order. Throws rather than end early. */
  read(
    range: { readonly start: number; readonly end: number },
    signal?: AbortSignal,
  ): AsyncIterable<Uint8Array>;
}
