// Deleting a folder's files or its marker only empties it. A shared folder then keeps a marker, so
// that it stays visible and nobody reuses its name unknowingly.

import type { Caller } from "../../../../shared/access/people/rights.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { linkKeys, linkRecords } from "./link_records.ts";

/** Where permissions and links are looked up. */
export interface SharePorts {
  readonly own: OwnRecords;
  readonly accounts: {
    directory(): Promise<{ readonly users: ReadonlyMap<string, { readonly caller: Caller }> }>;
  };
}

/** Whether a permission or a link that is not paused opens exactly this folder. */
export async function isSharedFolder(
  { own, accounts }: SharePorts,
  name: string,
): Promise<boolean> {
  const { users } = await accounts.directory();
  const links = await own.index(linkRecords, { tolerate: true });
  return !links.at(linkKeys.folder + name).next().done ||
    users.values().some(({ caller }) => caller.grants.some(({ folder }) => folder === name));
}
