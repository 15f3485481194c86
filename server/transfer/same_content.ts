// Whether a local file has some content of the pool. Size and date can show that it has not. That
// it has, only its bytes show for sure, because programs change files and put their dates back.

import { Buffer } from "node:buffer";
import { basename } from "node:path";
import { ipfsApi } from "../../shared/api/endpoints/ipfs_endpoints.ts";
import { hasCode } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { chunkBytesDefault, MiB } from "../../shared/base/limits.ts";
import { printable } from "../../shared/base/visible.ts";
import { codecOf } from "../../shared/blocks/cid.ts";
import { assumedChunkBytesOf } from "../../shared/blocks/file_layout.ts";
import { dateOf, kindOf } from "../../shared/files/file_attributes.ts";
import { type Content, isSameStamp } from "../../shared/sync/sides.ts";
import { requestFor } from "../../web/client/api_call.ts";
import { type OldCopy, PoolVersion, readerOf } from "../../web/client/changed_leaves.ts";
import type { KnownFile } from "../../web/client/file_info.ts";
import type { ConfirmedFiles } from "./confirmed_files.ts";
import {
  changedMeanwhile,
  cidOfLocal,
  dagOfLocal,
  entryAt,
  infoAt,
  type LocalEntry,
  requireAsFound,
} from "./local/local_entry.ts";
import type { TransferContext } from "./transfer_context.ts";

/** same: content, date and permissions. dated: only the content. other: not the content. */
export type Likeness = "same" | "dated" | "other";

/** The hashes of one local file by their block size, so that it is read once for each. */
export type Hashes = Map<number, string>;

/** How far the clocks of this machine and of a node may differ. */
export const clockSlackMs = 60_000;

/** A smaller file is read in about a second, so a progress bar would only flicker. */
const progressBytesMin = 128 * MiB;

/**
 * Compares both files. `trustsDate`: the same size and date count as the same content. Encrypted
 * content cannot be hashed here, so without that trust it counts as other content.
 * @throws the system's error
 */
export async function compare(
  context: TransferContext,
  { local, known, isEncrypted, trustsDate, confirmed }: {
    readonly local: LocalEntry;
    readonly known: KnownFile;
    readonly isEncrypted: boolean;
    readonly trustsDate: boolean;
    readonly confirmed: ConfirmedFiles | undefined;
  },
): Promise<Likeness> {
  if (kindOf(local) !== kindOf(known)) return "other";
  const isDated = local.mtime === dateOf(known);
  const isFolder = kindOf(local) === "folder";
  if (isEncrypted && !isFolder) {
    return isDated && trustsDate && known.size > local.size ? "same" : "other";
  }
  const isSame = isFolder || (isDated && trustsDate && local.size === known.size) ||
    confirmed?.has(local, known.cid);
  if (!isSame) {
    if (!await hasContent(context, { local, content: known, isLikely: isDated })) return "other";
    confirmed?.add(local, known.cid);
  }
  return isDated && !hasOtherMode(local, known) ? "same" : "dated";
}

/** Windows has no permissions of files, and other programs may store files without. */
function hasOtherMode(local: LocalEntry, known: KnownFile): boolean {
  return local.mode !== undefined && known.mode !== undefined && local.mode !== known.mode;
}

/** The CID of a local file in blocks of this size. @throws the system's error */
export async function hashOf(
  { startProgress, signal }: TransferContext,
  local: LocalEntry,
  { chunkBytes, hashes }: { readonly chunkBytes: number; readonly hashes?: Hashes | undefined },
): Promise<string> {
  const known = hashes?.get(chunkBytes);
  if (known !== undefined) return known;
  const label = printable(`comparing ${basename(local.path)}`);
  const progress = local.size < progressBytesMin
    ? undefined
    : startProgress({ label, total: local.size });
  try {
    const hash = await cidOfLocal(local, chunkBytes, (bytes) => {
      signal.throwIfAborted();
      progress?.add(bytes);
    });
    hashes?.set(chunkBytes, hash);
    return hash;
  } finally {
    progress?.end();
  }
}

/**
 * Compares by the hash. A file that S3 joined from uneven parts, or that came in a CAR, may have a
 * CID that no hash gives. So if that was never ruled out and a match `isLikely`, its leaves are
 * compared until one differs.
 * @throws the system's error, SkyringError
 */
export async function hasContent(
  context: TransferContext,
  { local, content, isLikely = true, hashes = new Map() }: {
    readonly local: LocalEntry;
    readonly content: Content;
    readonly isLikely?: boolean;
    readonly hashes?: Hashes;
  },
): Promise<boolean> {
  const { client } = context;
  const { cid, size } = content;
  if (local.size !== size || kindOf(local) !== kindOf(content)) return false;
  const hash = await hashOf(context, local, {
    chunkBytes: content.chunkBytes || assumedChunkBytesOf(size),
    hashes,
  });
  if (hash === cid || hash === content.hash) return true;
  const isOneLeaf = size <= chunkBytesDefault && codecOf(cid as Cid) === "raw";
  if (!isLikely || content.hash !== undefined || isOneLeaf) return false;
  try {
    const version = new PoolVersion(content, async (inner) => {
      const block = { params: { path: inner }, query: { format: "raw" } };
      const answer = await client.request(...requestFor(ipfsApi.getIpfsPath, block));
      return new Uint8Array(await answer.arrayBuffer());
    });
    const isSame = await version.equals(readerOf(copyOf(local)));
    if (isSame !== undefined) return isSame;
    const { body } = await client.request(
      ...requestFor(ipfsApi.getIpfsPath, { params: { path: cid } }),
    );
    return body !== null && await hasBytes(local, body);
  } catch (error) {
    if (hasCode(error, "not_found", "unavailable")) return false;
    throw error;
  }
}

/** Whether a longer local file begins with this content. @throws the system's error */
export async function beginsWith(
  { signal }: TransferContext,
  { local, content: { cid, size, chunkBytes } }: { local: LocalEntry; content: Content },
): Promise<boolean> {
  const { root } = await dagOfLocal(local, {
    chunkBytes: chunkBytes || assumedChunkBytesOf(size),
    bytesMax: size,
    onRead: () => signal.throwIfAborted(),
  });
  return root === cid;
}

/** A local file as a Blob. It is open only for a read: Windows cannot replace an open file. */
export function copyOf({ path, size }: Pick<LocalEntry, "path" | "size">): OldCopy {
  const read = async (start: number, end: number) => {
    using file = await Deno.open(path);
    await file.seek(start, Deno.SeekMode.Start);
    const bytes = new Uint8Array(end - start);
    for (let at = 0; at < bytes.length;) {
      const count = await file.read(bytes.subarray(at));
      if (count === null) return bytes.buffer.slice(0, at);
      at += count;
    }
    return bytes.buffer;
  };
  return { size, slice: (start, end) => ({ arrayBuffer: () => read(start, end) }) };
}

async function hasBytes(local: LocalEntry, body: ReadableStream<Uint8Array>): Promise<boolean> {
  using file = Deno.openSync(local.path);
  let count = 0;
  for await (const piece of body) {
    const own = new Uint8Array(piece.length);
    for (let at = 0; at < own.length;) {
      const read = file.readSync(own.subarray(at));
      if (read === null) return false;
      at += read;
    }
    if (Buffer.compare(own, piece) !== 0) return false;
    count += piece.length;
  }
  return count === local.size;
}

/**
 * Requires that a local file has this content of the pool, just before it is replaced or deleted.
 * @throws {ChangedMeanwhile}; the system's error, SkyringError
 */
export async function requireContent(
  context: TransferContext,
  { path, content }: { readonly path: string; readonly content: Content },
): Promise<void> {
  const local = entryAt(path);
  const isLinked = (infoAt(path)?.nlink ?? 1) > 1;
  if (local === undefined || !await hasContent(context, { local, content })) {
    throw changedMeanwhile(path);
  }
  requireAsFound(path, local);
  const now = entryAt(path);
  if (!isLinked && now !== undefined && !isSameStamp(now, local)) throw changedMeanwhile(path);
}
