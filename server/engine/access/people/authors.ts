// Finds the user or key behind the author that a file's record names (authorOf()).

import { allPages } from "../../../../shared/base/paging.ts";
import { limitedBy } from "../../../../shared/access/people/key_grants.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";
import type { Author } from "../../../../shared/jobs/undo/mass_change.ts";
import { type KeyPorts, listKeys, liveKey } from "../auth/access_keys.ts";
import type { Accounts } from "./accounts.ts";
import { authorOf } from "./guarded_pool.ts";

/** An author with their current permissions. */
export interface KnownAuthor {
  readonly caller: Caller;
  /** The key that made the change, unless it has been revoked or a browser was used. */
  readonly key?: { readonly id: string; readonly label?: string | undefined } | undefined;
}

/** undefined for a token, a visitor, a removed user or a revoked key. @throws as listKeys() */
export async function findAuthor(
  ports: KeyPorts & { readonly accounts: Pick<Accounts, "directory"> },
  { by, keyId }: Author,
): Promise<KnownAuthor | undefined> {
  if (by === null) return undefined;
  if (!by.startsWith("key ")) {
    const user = (await ports.accounts.directory()).users.get(by);
    const key = user?.stored.keys.find(({ id }) => id === keyId);
    return user && { caller: key ? limitedBy(user.caller, key) : user.caller, key };
  }
  const read = (after: string | undefined) => listKeys(ports, { after, limit: 1_000 });
  for await (const { items } of allPages(read)) {
    const key = items.find(({ id }) => authorOf({ keyId: id }) === by);
    const live = key && await liveKey(ports, key.id);
    if (live !== undefined) return { caller: live.caller, key };
  }
  return undefined;
}
