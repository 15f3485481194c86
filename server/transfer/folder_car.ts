// The CAR of a folder, for `export`. The pool has names and no folders, so this machine makes the
// UnixFS nodes of the folders, and copies the blocks of the files. Each block comes before those
// that it links to, so that readers can check every block when it arrives.

import { compareAsListed } from "../../shared/access/people/rights.ts";
import { ipfsApi } from "../../shared/api/endpoints/ipfs_endpoints.ts";
import { asCid, type Cid } from "../../shared/base/ids.ts";
import { encodeCarHeader, encodeCarSection } from "../../shared/blocks/car.ts";
import { cidOfDigest, codecOf } from "../../shared/blocks/cid.ts";
import type { TreeLink } from "../../shared/blocks/folder_blocks.ts";
import {
  encodeSymlinkNode,
  readFolderNode,
  totalBytesOf,
} from "../../shared/blocks/folder_node.ts";
import { TreeBuilder } from "../../shared/blocks/tree_builder.ts";
import { kindOf } from "../../shared/files/file_attributes.ts";
import { requestFor } from "../../web/client/api_call.ts";
import type { KnownFile } from "../../web/client/file_info.ts";
import { changesAtOnce, type Command } from "../command/command.ts";
import { hashBlock } from "../engine/blocks/block_hash.ts";
import { nextTurn } from "../platform/work/clock.ts";
import { forEachConcurrent } from "../platform/work/semaphore.ts";

interface Blocks {
  /** Requests a block or a file's CAR from the pool. */
  readonly ask: (cid: Cid, format: "car" | "raw") => Promise<Response>;
  /** The blocks of folders and symbolic links, which the pool lacks. */
  readonly made: Map<Cid, Uint8Array>;
}

/** `files` are all files below `folder`. @throws {SkyringError} conflict, and those of the pool */
export async function folderCar(
  { client, signal }: Pick<Command, "client" | "signal">,
  { folder, files }: { readonly folder: string; readonly files: readonly KnownFile[] },
): Promise<{ readonly cid: Cid; readonly bytes: AsyncIterable<Uint8Array> }> {
  const blocks: Blocks = {
    ask: (cid, format) =>
      client.request(
        ...requestFor(ipfsApi.getIpfsPath, { params: { path: cid }, query: { format }, signal }),
      ),
    made: new Map(),
  };
  const entries: { path: string; link: TreeLink | undefined }[] = [];
  await forEachConcurrent(files, changesAtOnce, async (file) => {
    const segments = file.name.slice(folder.length).split("/").filter(Boolean);
    entries.push(
      kindOf(file) === "folder"
        ? { path: segments.map((name) => `${name}/`).join(""), link: undefined }
        : { path: segments.join("/"), link: await linkOf(file, blocks) },
    );
  });
  const tree = new TreeBuilder({
    hash: hashBlock,
    pause: nextTurn,
    onBlock: ({ cid, bytes }) => void blocks.made.set(cid, bytes),
  });
  for (const { path, link } of entries.sort((a, b) => compareAsListed(a.path, b.path))) {
    await (link === undefined ? tree.addFolder(path) : tree.addFile(path, link));
  }
  const { cid } = await tree.finish();
  async function* bytes(): AsyncGenerator<Uint8Array> {
    yield encodeCarHeader(cid);
    yield* sectionsOf(cid, blocks);
  }
  return { cid, bytes: bytes() };
}

async function linkOf(file: KnownFile, { ask, made }: Blocks): Promise<TreeLink> {
  const cid = asCid(file.cid);
  const isSymlink = kindOf(file) === "link";
  if (!isSymlink && codecOf(cid) === "raw") return { cid, totalBytes: file.size };
  const root = new Uint8Array(await (await ask(cid, "raw")).arrayBuffer());
  if (!isSymlink) return { cid, totalBytes: totalBytesOf(root) };
  const bytes = encodeSymlinkNode(root);
  const link = { cid: cidOfDigest(hashBlock(bytes), "dag-pb"), totalBytes: bytes.length };
  made.set(link.cid, bytes);
  return link;
}

async function* sectionsOf(cid: Cid, blocks: Blocks): AsyncGenerator<Uint8Array> {
  const made = blocks.made.get(cid);
  if (made !== undefined) {
    yield* [encodeCarSection(cid, made.length), made];
    for (const link of readFolderNode(made)?.links ?? []) {
      if (link.cid !== undefined) yield* sectionsOf(link.cid, blocks);
    }
    return;
  }
  let headerLeft = encodeCarHeader(cid).length;
  for await (const piece of (await blocks.ask(cid, "car")).body ?? []) {
    if (piece.length > headerLeft) yield piece.subarray(headerLeft);
    headerLeft = Math.max(0, headerLeft - piece.length);
  }
}
