// Downloads the missing blocks of offline files over HTTP, with the user's session.

import { blockApi } from "../../shared/api/endpoints/block_endpoints.ts";
import { hasCode, messageOf, SkyringError, undefinedIf } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { KiB } from "../../shared/base/limits.ts";
import { requestFor } from "../client/api_call.ts";
import { isStorageFull } from "../tab/key_values.ts";
import { partsOf } from "../tab/file_parts.ts";
import { matchesCid, type OfflineFile } from "../tab/offline_store.ts";
import type { SyncPorts } from "./listing.ts";
import { headers } from "./session.ts";

/** Browsers open six connections to a host. The feed and the page need the others. */
const lanes = 3;
/** Such a file is a single block, so several files share the lanes. */
const smallBytesMax = 256 * KiB;

/**
 * Completes all files that fit, smallest first. One file's failure does not stop the others.
 * @throws at the end, if some file should be tried again
 */
export async function downloadMissing(
  ports: SyncPorts,
  onProgress: (done: number, total: number) => void,
): Promise<void> {
  const { store, node } = ports;
  let refusedBytes = (await store.state())?.refusedBytes ?? Infinity;
  const files = (await store.sweep(refusedBytes)).filter(({ size }) => size < refusedBytes)
    .sort((one, other) => one.size - other.size);
  if (files.length === 0) return;
  const total = files.reduce((sum, { size }) => sum + size, 0);
  let done = 0;
  let failure: string | undefined;
  const attempt = async (file: OfflineFile): Promise<void> => {
    if (file.size >= refusedBytes) return;
    try {
      await download(file, { ...ports, onBytes: (bytes) => onProgress(done += bytes, total) });
    } catch (error) {
      if (node.signal?.aborted || hasCode(error, "unreachable", "unauthorized")) throw error;
      if (isStorageFull(error)) refusedBytes = Math.min(refusedBytes, file.size);
      else failure = `Cannot download ${file.name}. ${messageOf(error)}`;
    }
  };
  await inLanes(files.filter(({ size }) => size <= smallBytesMax).values(), attempt);
  for (const file of files.filter(({ size }) => size > smallBytesMax)) await attempt(file);
  await store.sweep(refusedBytes);
  if (refusedBytes < Infinity) await store.change(() => ({ refusedBytes }));
  if (failure !== undefined) throw new Error(failure);
}

async function download(
  file: OfflineFile,
  { node, store, onBytes }: SyncPorts & { readonly onBytes: (bytes: number) => void },
): Promise<void> {
  const blocks = new Map<Cid, number>();
  const fetchBlock = async (cid: Cid): Promise<Uint8Array> => {
    const request = requestFor(blockApi.getBlock, { params: { cid }, headers });
    const { bytes } = await node.askWhole(...request);
    if (!await matchesCid(cid, bytes)) {
      throw new SkyringError("bad_block", "The node sent corrupt data");
    }
    node.signal?.throwIfAborted();
    await store.putBlock(cid, bytes);
    blocks.set(cid, bytes.length);
    return bytes;
  };
  await inLanes(partsOf(file, fetchBlock), async (part) => {
    if (part.kind === "data") return;
    const { cid, size, offset } = part;
    if (await store.hasBlocks([cid])) blocks.set(cid, size);
    else if (await undefinedIf("not_found", fetchBlock(cid)) === undefined) {
      // A node serves a leaf to a member only if it has recently served the leaf's parent.
      await partsOf({ ...file, start: offset }, fetchBlock).next();
      await fetchBlock(cid);
    }
    onBytes(size);
  });
  node.signal?.throwIfAborted();
  await store.save([{ ...file, stored: { cid: file.cid, size: file.size, blocks } }]);
}

/** Processes several items at a time. Even after a failure, it waits until no work is running. */
async function inLanes<Item>(
  items: IterableIterator<Item> | AsyncGenerator<Item>,
  work: (item: Item) => Promise<void>,
): Promise<void> {
  const results = await Promise.allSettled(Array.from({ length: lanes }, async () => {
    for await (const item of items) await work(item);
  }));
  for (const result of results) if (result.status === "rejected") throw result.reason;
}
