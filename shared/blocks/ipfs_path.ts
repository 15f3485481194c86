// Walks an /ipfs path through UnixFS folders, one block per segment, and more in large folders that
// are cut into shards.
// Source: UnixFS specification (specs.ipfs.tech/unixfs), IPFS path gateway

import { SkyringError } from "../base/errors.ts";
import type { Cid } from "../base/ids.ts";
import { folderDepthMax, ipfsPathSegmentsMax } from "../base/limits.ts";
import { codecOf } from "./cid.ts";
import {
  type FolderLink,
  type FolderNode,
  linkInShard,
  nameInShard,
  readFolderNode,
} from "./folder_node.ts";

type LoadBlock = (cid: Cid) => Promise<Uint8Array>;

/** Where a path leads. */
export interface ResolvedPath {
  readonly cid: Cid;
  /** The root, and the CID after each segment. */
  readonly roots: readonly Cid[];
  /** All blocks that lead there, without the last one. */
  readonly trail: readonly Cid[];
}

const indexName = "index.html";

/** Resolves `segments` from `root`. @throws {SkyringError} not_found, bad_request, of `block` */
export async function resolvePath(
  root: Cid,
  options: { readonly segments: readonly string[]; readonly block: LoadBlock },
): Promise<ResolvedPath> {
  if (options.segments.length > ipfsPathSegmentsMax) {
    const text = `Cannot resolve path: it has over ${ipfsPathSegmentsMax} segments`;
    throw new SkyringError("bad_request", text);
  }
  const roots = [root];
  const trail: Cid[] = [];
  let cid = root;
  for (const segment of options.segments) {
    const steps = await stepsTo(segment, { folder: cid, block: options.block });
    const next = steps?.at(-1);
    if (steps === undefined || next === undefined) {
      throw new SkyringError("not_found", "Cannot find that path under the CID");
    }
    trail.push(cid, ...steps.slice(0, -1));
    roots.push(next);
    cid = next;
  }
  return { cid, roots, trail };
}

/** The page of a folder that has one; undefined for others. @throws of `block` */
export async function indexOf(folder: Cid, block: LoadBlock): Promise<Cid | undefined> {
  return (await stepsTo(indexName, { folder, block }))?.at(-1);
}

/** What a block is, as far as folders matter. A raw block is a file. @throws of `block` */
export async function nodeAt(cid: Cid, block: LoadBlock): Promise<FolderNode | undefined> {
  return codecOf(cid) === "raw" ? rawFile : readFolderNode(await block(cid));
}

/** At most `limit` names of a folder. @throws {SkyringError} bad_request; of `block` */
export async function itemsOf(
  node: FolderNode,
  { block, limit }: { readonly block: LoadBlock; readonly limit: number },
): Promise<readonly FolderLink[]> {
  const items: FolderLink[] = [];
  // A name belongs into one shard. Repeated shards could make a few blocks into a walk without end.
  const seen = new Set<Cid>();
  const add = async ({ kind, links }: FolderNode, depth: number): Promise<void> => {
    for (const link of links) {
      if (items.length >= limit) return;
      const name = kind === "shard" ? nameInShard(link) : link.name;
      if (name !== undefined) items.push({ ...link, name });
      if (name !== undefined || link.cid === undefined) continue;
      if (seen.has(link.cid) || depth >= folderDepthMax) {
        const text = "Cannot list folder: its HAMT shards are duplicated or nested too deeply";
        throw new SkyringError("bad_request", text);
      }
      seen.add(link.cid);
      const shard = await nodeAt(link.cid, block);
      if (shard?.kind === "shard") await add(shard, depth + 1);
    }
  };
  await add(node, 0);
  return items;
}

const rawFile: FolderNode = { kind: "file", links: [], data: undefined };

/** The CIDs from a folder to one of its entries: that entry, after any shards on the way. */
async function stepsTo(
  name: string,
  { folder, block }: { readonly folder: Cid; readonly block: LoadBlock },
): Promise<readonly Cid[] | undefined> {
  let node = await nodeAt(folder, block);
  if (node?.kind === "folder") {
    const cid = node.links.find((link) => link.name === name)?.cid;
    return cid && [cid];
  }
  const steps: Cid[] = [];
  while (node?.kind === "shard") {
    const link = await linkInShard(node, { name, depth: steps.length });
    if (link?.cid === undefined) return undefined;
    steps.push(link.cid);
    if (nameInShard(link) !== undefined) return steps;
    node = await nodeAt(link.cid, block);
  }
  return undefined;
}
