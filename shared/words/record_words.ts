// How messages name a damaged record.

import { printable } from "../base/visible.ts";
import { folderOf } from "../base/paths.ts";
import { recordKeyOf } from "../cluster/consensus/register_key.ts";
import { isOwnName, isUnlistedName } from "../names/own_names.ts";

/** Names the record of a register key, such as "file photos/a.jpg". It hides a secret name. */
export function describeRecord(register: string): string {
  const key = recordKeyOf(register);
  if (key === undefined) return "a record without a readable name";
  const { kind, name } = key;
  if (kind !== "file" || !isOwnName(name)) return printable(`${kind} ${name}`);
  const shown = isUnlistedName(name) ? `in ${folderOf(name)}` : name;
  return printable(`internal record ${shown}`);
}
