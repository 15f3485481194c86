// The data that the pages of file sets show.

import type { ListView } from "../base/pool_view.ts";
import { urlComponent } from "../../../shared/base/well_formed.ts";

/** A set in the list. */
export interface SetRow {
  readonly id: string;
  readonly count: number;
  readonly present: number;
  /** Root of the Merkle tree as 0x and hex digits; null while members are missing. */
  readonly root: string | null;
  readonly modifiedAt: number;
}

export type SetsView = ListView<SetRow>;

/** A member with its proof. Hashes are 0x and hex digits. */
export interface MemberView {
  readonly index: number;
  readonly size: number;
  /** From the member's leaf hash up to the root. */
  readonly nodes: readonly string[];
  /** The partner of each node but the root. */
  readonly siblings: readonly { readonly hash: string; readonly isLeft: boolean }[];
}

export interface SetView {
  readonly now: number;
  readonly set: SetRow;
  readonly stale: boolean;
  readonly missing: readonly number[];
  /** The member that is shown, when the set is complete. */
  readonly member: MemberView | null;
  /** Why the requested member is not shown. */
  readonly refusal: string | null;
  /** The script that checks the proof; undefined when it was not made. */
  readonly script: string | undefined;
}

/** Address of a set's page. @throws never */
export function setHref(id: string): string {
  return `/ui/set?${new URLSearchParams({ id })}`;
}

/** Address of a member's bytes. @throws never */
export function memberHref(id: string, index: number): string {
  return `/api/sets/${urlComponent(id)}/files/${index}`;
}
