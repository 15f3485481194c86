// Says what can come out of found records and blocks, and under which path:
//
//   NAME                            a file, link or empty folder
//   .skyring/keys/KEY               the value of a key; KEY is escaped as in a URL
//   .skyring/sets/ID/INDEX          a member of a set
//   .skyring/versions/NAME/TIME     an earlier version, or a deleted file
//   .skyring/versions/NAME/TIME-ID  a version that its bucket kept
//   lost+found/CID                  content that no record names

import { Buffer } from "node:buffer";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { codecOf } from "../../../../shared/blocks/cid.ts";
import { fileSizeOf } from "../../../../shared/blocks/dag_reader.ts";
import { readFolderNode } from "../../../../shared/blocks/folder_node.ts";
import { decodeCurrent, decodeEntry } from "../../../../shared/files/file_entry.ts";
import type { FileAttributes } from "../../../../shared/files/file_attributes.ts";
import { idOf } from "../../../../shared/files/file_history.ts";
import type { ExpiringVersion } from "../../../../shared/files/file_record.ts";
import { shownSizeOf } from "../../../../shared/files/frozen.ts";
import {
  decodeList,
  type KeptFile,
  type Version,
  type VersionPage,
} from "../../../../shared/files/kept_list.ts";
import { decodeKeyRecord } from "../../../../shared/names/key_record.ts";
import { membersOf } from "../../../../shared/files/sets/member_page.ts";
import {
  indexBytes,
  indexLevels,
  memberRange,
  proofHashes,
} from "../../../../shared/files/sets/set_index.ts";
import {
  decodeSetRecord,
  isComplete,
  ownerOfPage,
} from "../../../../shared/files/sets/set_record.ts";
import { isoTime } from "../../../../shared/base/times.ts";
import { type BlockSource, isDamage } from "./backup_port.ts";
import type { FoundBlocks } from "./found_blocks.ts";
import type { LatestRecords } from "./latest_records.ts";
import { allContentsOf, isPoolRecord, type SavedRecord } from "./saved_record.ts";

/** Something that can be written to a folder. */
export interface RescuedItem extends FileAttributes {
  readonly kind: "file" | "key" | "member" | "version" | "unnamed";
  /** Below the target folder, with slashes. It comes from the disk, so it is not checked yet. */
  readonly path: string;
  readonly size: number;
  /** Its checked bytes. @throws {SkyringError} when some are missing */
  readonly read: () => Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
}

/** The folder for content without a name. */
export const unnamedFolder = "lost+found";

/** Everything that has a name, then all other content. */
export async function* rescuedItems(
  { records, blocks, withVersions }: {
    readonly records: LatestRecords;
    readonly blocks: FoundBlocks;
    readonly withVersions: boolean;
  },
): AsyncGenerator<RescuedItem> {
  function* claimed(): Generator<SavedRecord> {
    for (const record of records.all()) {
      for (const { cid } of allContentsOf(record)) blocks.claim(cid);
      yield record;
    }
  }
  yield* namedItems({ records: claimed(), blocks, withVersions });
  yield* unnamedItems(blocks);
}

/** What records name. A set must come before the pages of its members. */
export async function* namedItems(
  { records, blocks, withVersions }: {
    readonly records: Iterable<SavedRecord> | AsyncIterable<SavedRecord>;
    readonly blocks: BlockSource;
    readonly withVersions: boolean;
  },
): AsyncGenerator<RescuedItem> {
  const filling = new Set<string>();
  for await (const record of records) {
    if (isPoolRecord(record.key)) continue;
    if (!record.value.deleted) yield* itemsOf(record, { blocks, filling });
    if (withVersions && record.key.kind === "file") yield* versionsOf(record, blocks);
  }
}

/** The versions in a page; undefined if the blocks cannot give them. */
export async function versionsOfPage(
  page: VersionPage,
  blocks: BlockSource,
): Promise<readonly Version[] | undefined> {
  try {
    return decodeList(Buffer.concat(await Array.fromAsync(blocks.read(page.list))), page);
  } catch (error) {
    if (isDamage(error)) return undefined;
    throw error;
  }
}

/** `filling` has the sets that are not complete, whose members lie in pages. */
async function* itemsOf(
  { key: { kind, name }, value }: SavedRecord,
  { blocks, filling }: { readonly blocks: BlockSource; readonly filling: Set<string> },
): AsyncGenerator<RescuedItem> {
  const file = kind === "file" ? decodeCurrent(value.body) : undefined;
  if (file !== undefined) {
    const [{ mode, mtime = value.stamp[0] }, size] = [file, shownSizeOf(file)];
    // A data set's directory blocks follow from its files, so its marker is just a folder.
    const read = () => size < file.size ? [] : blocks.read(file);
    yield { kind: "file", path: name, size, mode, mtime, read };
  }
  const key = kind === "key" ? decodeKeyRecord(value.body) : undefined;
  if (key !== undefined) {
    const read = () => {
      if (key.blocks !== undefined) return blocks.read({ cid: key.blocks.root, size: key.size });
      if (value.content !== undefined || key.size === 0) return [value.content ?? Buffer.alloc(0)];
      throw new SkyringError("unavailable", "its value is stored in the database of another node");
    };
    yield { kind: "key", path: `.skyring/keys/${encodeURIComponent(name)}`, size: key.size, read };
  }
  const set = kind === "set" ? decodeSetRecord(value.body) : undefined;
  if (set !== undefined && isComplete(set)) yield* membersOfList({ ...set, id: name }, blocks);
  else if (set !== undefined) filling.add(`${name}/${set.life}`);
  const owner = kind === "member" ? ownerOfPage(name) : undefined;
  if (owner === undefined || !filling.has(`${owner.id}/${owner.life}`)) return;
  for (const member of membersOf(value.body, Number(name.split("/").at(-1)))) {
    const path = `.skyring/sets/${owner.id}/${member.index}`;
    yield { kind: "member", path, size: member.size, read: () => blocks.read(member) };
  }
}

async function* membersOfList(
  { id, count, list }: {
    readonly id: string;
    readonly count: number;
    readonly list: { readonly cid: Cid; readonly size: number };
  },
  blocks: BlockSource,
): AsyncGenerator<RescuedItem> {
  const indexStart = list.size - indexBytes(indexLevels(count));
  let page: { readonly start: number; readonly bytes: Uint8Array } | undefined;
  for (let index = 0; index < count; index++) {
    const { leaf } = proofHashes(index, count);
    const [start, path] = [indexStart + leaf.page, `.skyring/sets/${id}/${index}`];
    const readPage = () => blocks.read({ ...list, start, end: start + leaf.pageBytes });
    try {
      if (page?.start !== start) {
        page = { start, bytes: Buffer.concat(await Array.fromAsync(readPage())) };
      }
    } catch (error) {
      if (!isDamage(error)) throw error;
      yield { kind: "member", path, size: 0, read: readPage };
      continue;
    }
    const range = memberRange(page.bytes, { index, count });
    const read = () => blocks.read({ ...list, ...range });
    yield { kind: "member", path, size: range.end - range.start, read };
  }
}

async function* versionsOf(
  { key, value }: SavedRecord,
  blocks: BlockSource,
): AsyncGenerator<RescuedItem> {
  const folder = `.skyring/versions/${key.name.replace(/\/$/, "")}`;
  const itemOf = (version: ExpiringVersion | KeptFile, id = ""): RescuedItem => {
    const path = `${folder}/${isoTime(version.writtenAt).replaceAll(":", "")}${id}`;
    const { size, mtime = version.writtenAt } = version;
    return { kind: "version", path, size, mtime, read: () => blocks.read(version) };
  };
  const kept = new Set<Cid>();
  const { objectVersions, expiring } = decodeEntry(value);
  for (const item of objectVersions) {
    const versions = item.kind === "page" ? await versionsOfPage(item, blocks) : [item];
    if (versions === undefined && item.kind === "page") {
      // Without its list, a page still gives the contents of its versions in a row.
      const read = () => blocks.read({ ...item, end: item.size - item.list.size });
      const size = item.size - item.list.size;
      yield { kind: "version", path: `${folder}/${item.cid}`, size, read };
    }
    for (const version of versions?.filter((one) => one.kind === "file") ?? []) {
      kept.add(version.cid);
      yield itemOf(version, `-${idOf(version)}`);
    }
  }
  for (const version of expiring) if (!kept.has(version.cid)) yield itemOf(version);
}

/** A block that neither a record nor an inner block of a file names is the root of a file. */
function* unnamedItems(blocks: FoundBlocks): Generator<RescuedItem> {
  for (const cid of blocks.cids({ unclaimed: false })) {
    const bytes = codecOf(cid) === "raw" ? undefined : blocks.get(cid);
    const node = bytes && readFolderNode(bytes);
    if (node?.kind !== "file") continue;
    for (const link of node.links) if (link.cid !== undefined) blocks.claim(link.cid);
  }
  for (const cid of blocks.cids({ unclaimed: true })) {
    const root = blocks.get(cid);
    const sized = root && fileSizeOf(cid, root);
    if (!sized?.ok || sized.size === 0) continue;
    const { size } = sized;
    const read = () => blocks.read({ cid, size });
    yield { kind: "unnamed", path: `${unnamedFolder}/${cid}`, size, read };
  }
}
