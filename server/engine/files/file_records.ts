// The way of the pool to the records of files. All reads and changes by name pass here, so no
// method of the pool can forget to keep public routes from the pool's own records.

import { notFound } from "../../../shared/files/entry_changes.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import {
  isOwnName,
  isOwnRecord,
  isSecretName,
  ownNameRefused,
} from "../../../shared/names/own_names.ts";
import type { ChangeOptions, RecordEdit, RecordRead, RecordWrite } from "../names/records.ts";
import type { PoolPorts } from "./pool_ports.ts";
import { decodeEntry, type FileEntry } from "../../../shared/files/file_entry.ts";
import type { Catalog } from "../names/catalog.ts";

interface RecordChange extends ChangeOptions {
  readonly name: string;
  readonly edit: RecordEdit;
  /** True at the end of an upload, which only the voters of its name may still refuse. */
  readonly wasChecked?: boolean | undefined;
}

/** Reads the record of a name through a quorum. @throws {SkyringError} as Records.read() */
export async function readRecord(ports: PoolPorts, name: string): Promise<RecordRead> {
  if (!ports.isOwn && isSecretName(name)) throw notFound(name);
  await ports.assertReadable();
  return await ports.records.read(fileKey(name));
}

/** Changes the record of a name. @throws {SkyringError} forbidden, and as Records.change() */
export async function changeRecord(ports: PoolPorts, change: RecordChange): Promise<RecordWrite> {
  const { name } = change;
  if (!ports.isOwn && isOwnRecord(name)) throw ownNameRefused(name);
  if (!change.wasChecked) {
    await ports.assertReadable();
    ports.assertWritable();
  }
  // Without an await, this call need not stay in memory until the voters have responded.
  return ports.records.change(fileKey(name), change.edit, change);
}

/** Refuses new content under a name before any of it is stored. @throws {SkyringError} forbidden */
export function assertFreeToUse({ isOwn }: Pick<PoolPorts, "isOwn">, name: string): void {
  if (!isOwn && isOwnName(name)) throw ownNameRefused(name);
}

/** The entry of a name in the local catalog, even if it is deleted or internal. */
export function entryOf(
  ports: { readonly catalog: Pick<Catalog, "getAny"> },
  name: string,
): FileEntry {
  return decodeEntry(ports.catalog.getAny(fileKey(name))?.value);
}
