// Who made a change. Records name a user, or an access key as `key ID`. A change that a user made
// with one of their keys also has that key's id.

import type { Cause } from "../files/timeline.ts";

/** Stands for changes whose records name nobody. No user's name has a space. */
export const tokenAuthor = "admin token";

/** Records have room for the start of a key's id, which is unique. */
const authorLengthMax = 64;

/** How records name an access key that belongs to no user. */
export function keyAuthor(keyId: string): string {
  return `key ${keyId}`.slice(0, authorLengthMax);
}

/** Whether `author` made a change. That is a user, the id of any key, or a name from a record. */
export function isMadeBy({ by, keyId, isRoutine }: Cause, author: string): boolean {
  if (by === undefined) return author === tokenAuthor && !isRoutine;
  return by === author || keyId === author || by === keyAuthor(author);
}
