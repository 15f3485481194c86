// Keeps links and keys working between a node's switch to the pool's first secret and their
// carry-over (key_changes.ts), which needs a quorum. Meanwhile, each gets the secret that the
// carry-over will store for it. A former key is thus accepted only for a recorded credential that
// was created with it, and whoever knows that key cannot create another.

import type { CredentialKeys } from "../../../platform/net/admission/group_keys.ts";
import type { FormerKeys } from "../../cluster/membership/keyring.ts";
import { hasMarkOf } from "./stored_keys.ts";

/** A node's keys at one moment. */
export interface KeysInUse {
  /** The current access keys, newest first. */
  readonly current: readonly Uint8Array[];
  readonly former: FormerKeys | undefined;
}

/** The fingerprint in a link's or derived key's record, as a list. It is empty if unknown. */
export function marksOf({ keyMark }: { readonly keyMark: string | null }): string[] {
  return keyMark === null ? [] : [keyMark];
}

/** The former keys on which a recorded credential depends, if any. */
export function formerKeysOf(
  { marks, madeAt }: { readonly marks: readonly string[]; readonly madeAt: number },
  former: FormerKeys | undefined,
): CredentialKeys | undefined {
  if (former === undefined) return undefined;
  if (marks.length === 0) return madeAt < former.unmarkedBefore ? former.all[0] : undefined;
  return former.all.find(({ access }) => hasMarkOf(marks, [access]));
}

/** The keys with which a stored secret may be sealed. Never derive or seal a secret with them. */
export function openingKeys({ current, former }: KeysInUse): readonly Uint8Array[] {
  return former === undefined ? current : [...current, ...former.all.map(({ access }) => access)];
}
