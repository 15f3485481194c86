// Which admin token is the pool's. Each member tells the others the best claim that it knows, and
// all order claims alike. So they agree without a vote, and no record ever holds the token.

import * as v from "valibot";

const whole = v.pipe(v.number(), v.safeInteger(), v.minValue(0));

/** A token for the whole pool, and what gives it its rank. Times are in ms since the epoch. */
export const claimShape = v.object({
  token: v.pipe(v.string(), v.regex(/^[!-~]{1,256}$/)),
  /** The last order to end all earlier tokens, and the epoch of the roster then; 0: none. */
  orderedAt: whole,
  orderedIn: whole,
  /** When an operator last replaced the token in the settings of a node; 0: never. */
  setAt: whole,
  /** The epoch in which the member entered that had this token first. */
  since: whole,
  /** The number of revocations before this claim; absent if there were none. */
  generation: v.optional(whole),
});

/** See `claimShape`. */
export type TokenClaim = v.InferOutput<typeof claimShape>;

/** Whether a claim beats another: by revocation, order and setting, then by the elder member. */
export function outranks(one: TokenClaim, other: TokenClaim): boolean {
  const lead = (one.generation ?? 0) - (other.generation ?? 0) || one.orderedAt - other.orderedAt ||
    one.setAt - other.setAt ||
    other.since - one.since || one.orderedIn - other.orderedIn;
  return lead === 0 ? one.token < other.token : lead > 0;
}

/** Whether `next` ends the own token of a node that entered in epoch `joinedIn`. */
export function endsOwnToken(
  next: TokenClaim,
  known: { readonly claim: TokenClaim; readonly joinedIn: number },
): boolean {
  const isLater = (next.generation ?? 0) > (known.claim.generation ?? 0) ||
    next.orderedAt > known.claim.orderedAt;
  return isLater && known.joinedIn <= next.orderedIn;
}
