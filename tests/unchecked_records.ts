// Stores internal records without their schema's check, as release 0.9.0 did.

import type { OwnRecords } from "../server/engine/files/own/own_records.ts";
import { valueHeader } from "../shared/names/own_names.ts";

/** Replaces the value of a record, which need not exist. A string is stored as it is. */
export async function storeUnchecked<Stored = object>(
  { files }: OwnRecords,
  { kind, id, edit }: {
    readonly kind: { readonly folder: string };
    readonly id: string;
    readonly edit: (stored: Stored) => unknown;
  },
): Promise<void> {
  const name = kind.folder + id;
  const old = await files.peek(name);
  const value = edit(JSON.parse(old?.headers?.[valueHeader] ?? "{}"));
  const headers = { [valueHeader]: typeof value === "string" ? value : JSON.stringify(value) };
  if (old !== undefined) await files.setHeaders(name, () => headers);
  else await files.push(new Blob([]).stream(), { name, labels: () => ({ headers }) });
}
