// Who made a change. Records name a user, or an access key as `key ID`. A change that a user made
// also has the ID of their key or browser session, and a bulk change has the ID of its operation.

import type { Cause } from "../../files/timeline.ts";
import type { Caller } from "../../access/people/rights.ts";

/** Stands for changes whose records name nobody. No user's name has a space. */
export const tokenAuthor = "admin token";

/** Records have room for the start of a key's id, which is unique. */
const authorLengthMax = 64;

/** How records name an access key that belongs to no user. */
export function keyAuthor(keyId: string): string {
  return `key ${keyId}`.slice(0, authorLengthMax);
}

/** An author for display. The ID of an access key means nothing to most readers. */
export function authorName(by: string): string {
  return by.startsWith(keyAuthor("")) ? "a program" : by;
}

/** Identifies a user's key or browser session. Session IDs alone are not unique among users. */
export function credentialOf(
  { name, keyId, sessionId }: Pick<Caller, "name" | "keyId" | "sessionId">,
): string | undefined {
  return keyId ?? (sessionId && `session:${sessionId}:${name}`.slice(0, authorLengthMax));
}

/** Extracts the ID from a `session:ID:USER` credential. Returns undefined for a key's ID. */
export function sessionIdOf(credential: string): string | undefined {
  return /^session:(.+):/.exec(credential)?.[1];
}

/** Returns the `author` filter for isMadeBy() that matches only the changes of one operation. */
export function operationAuthor(operation: string): string {
  return `job:${operation}`;
}

/**
 * Whether `author` made a change. `author` is a comma-separated list of user names, key IDs,
 * sessions, operations, or author names exactly as file records store them.
 */
export function isMadeBy({ by, keyId, operation, isRoutine }: Cause, author: string): boolean {
  return [author, ...author.split(",")].some((one) => {
    if (operation !== undefined && one === operationAuthor(operation)) return true;
    if (by === undefined) return one === tokenAuthor && !isRoutine;
    return by === one || keyId === one || by === keyAuthor(one);
  });
}
