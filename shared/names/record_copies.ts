// Which copy of a record to believe: when a damaged register may be restored from a catalog
// (CONSENSUS.md D3), and whether a row without checksums agrees with the other copies.

import { createdBallot, sameBallot } from "../cluster/consensus/ballot.ts";
import type { Ballot } from "../cluster/consensus/value.ts";
import type { ValueStart } from "../cluster/consensus/value_codec.ts";

/** A short description of one copy of a record. */
export interface CopyDigest {
  /** Two independent identities of the change: its version, and its number with its stamp. */
  readonly version: string;
  readonly moment: string;
  /** The checksums of what every copy has, and of the content if this copy has it. */
  readonly head: number;
  readonly content: number | null;
}

/**
 * Whether a decided value is the one that a damaged row held. `accepted` is its intact ballot.
 * `start` comes from its damaged bytes, where one flipped bit can turn a version into the previous
 * one, so a second field must match too.
 */
export function isLostValue(
  copy: ValueStart,
  { accepted, start }: { readonly accepted: Ballot | null; readonly start: ValueStart | undefined },
): boolean {
  const { version } = copy;
  if (sameBallot(accepted, version) || sameBallot(accepted, createdBallot(version))) return true;
  if (start === undefined || !sameBallot(start.version, version)) return false;
  return start.n === copy.n || `${start.stamp}` === `${copy.stamp}`;
}

/** Compares a copy with the other copies of the same change. Other changes prove nothing. */
export function judgeCopy(
  own: CopyDigest,
  others: readonly CopyDigest[],
): "confirmed" | "disputed" | "outvoted" {
  const same = others.filter((one) => one.version === own.version || one.moment === own.moment);
  const lead = Math.min(leadIn("head"), leadIn("content"));
  return lead > 0 ? "confirmed" : lead === 0 ? "disputed" : "outvoted";

  function leadIn(part: "head" | "content"): number {
    if (own[part] === null) return 1;
    const votes = Map.groupBy([own, ...same], (one) => one[part]);
    const rivals = [...votes].filter(([sum]) => sum !== null && sum !== own[part]);
    return (votes.get(own[part])?.length ?? 0) -
      Math.max(0, ...rivals.map(([, all]) => all.length));
  }
}

/** Every byte string that differs from `bytes` in one bit. */
export function* flipsOf(bytes: Uint8Array): Generator<Uint8Array> {
  for (const [at, byte] of bytes.entries()) {
    for (let bit = 1; bit < 256; bit *= 2) yield bytes.with(at, byte ^ bit);
  }
}
