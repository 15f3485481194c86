// The files below the roots of an imported CAR. Folders may name the same folder again and again,
// so the list is measured before it is made. Measuring visits each folder once.

import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { folderDepthMax } from "../../../../shared/base/limits.ts";
import {
  carEntriesFree,
  carFoldersMax,
  carPathCharactersMax,
  carRepeatsMax,
} from "../../../../shared/base/request_limits.ts";
import type { FolderLink } from "../../../../shared/blocks/folder_node.ts";
import { itemsOf, nodeAt } from "../../../../shared/blocks/ipfs_path.ts";

type LoadBlock = (cid: Cid) => Promise<Uint8Array>;

/** The path is empty if the root itself is a file. */
export interface FoundFile {
  readonly path: string;
  readonly cid: Cid;
}

/** What lies below a folder, with repeated folders counted each time. */
interface Measure {
  readonly entries: number;
  readonly depth: number;
  /** Of the longest path. */
  readonly characters: number;
}

interface Measuring {
  readonly block: LoadBlock;
  readonly folders: Map<Cid, Measure>;
  /** Entries of all different folders so far. */
  links: number;
}

const nothing: Measure = { entries: 0, depth: 0, characters: 0 };

/**
 * The files below `roots`, without links and other things.
 * @throws {SkyringError} too_large, bad_request: before the first file; of `block`
 */
export async function filesOfCar(
  roots: readonly Cid[],
  block: LoadBlock,
): Promise<AsyncIterable<FoundFile>> {
  const measuring: Measuring = { block: orMissing(block), folders: new Map(), links: 0 };
  await measureAll(roots.map((cid) => ({ name: "", cid })), { measuring, level: 0 });
  return (async function* () {
    for (const cid of roots) yield* filesBelow({ path: "", cid }, block);
  })();
}

async function* filesBelow(
  { path, cid }: FoundFile,
  block: LoadBlock,
): AsyncGenerator<FoundFile, void, void> {
  const node = await nodeAt(cid, block);
  if (node?.kind === "file") yield { path, cid };
  if (node?.kind !== "folder" && node?.kind !== "shard") return;
  for (const { name, cid } of await itemsOf(node, { block, limit: Infinity })) {
    if (cid === undefined) continue;
    yield* filesBelow({ path: path === "" ? name : `${path}/${name}`, cid }, block);
  }
}

async function measureAll(
  items: readonly Pick<FolderLink, "name" | "cid">[],
  { measuring, level }: { readonly measuring: Measuring; readonly level: number },
): Promise<Measure> {
  measuring.links += items.length;
  let [entries, depth, characters] = [items.length, 0, 0];
  for (const { name, cid } of items) {
    const below = cid === undefined ? nothing : await measure(cid, { measuring, level });
    entries += below.entries;
    depth = Math.max(depth, below.depth);
    characters = Math.max(characters, name.length + 1 + below.characters);
    const entriesMax = carEntriesFree + carRepeatsMax * measuring.links;
    if (entries > entriesMax) {
      throw tooLarge("its repeated folders expand to", entriesMax, "entries");
    }
    if (characters > carPathCharactersMax) {
      throw tooLarge("a path has", carPathCharactersMax, "characters");
    }
  }
  if (level + depth > folderDepthMax) throw tooDeep();
  return { entries, depth: depth + 1, characters };
}

/** `level`: the folders above this block. */
async function measure(
  cid: Cid,
  { measuring, level }: { readonly measuring: Measuring; readonly level: number },
): Promise<Measure> {
  const { block, folders } = measuring;
  const known = folders.get(cid);
  if (known !== undefined) return known;
  const node = await nodeAt(cid, block);
  if (node?.kind !== "folder" && node?.kind !== "shard") return nothing;
  if (level >= folderDepthMax) throw tooDeep();
  if (folders.size >= carFoldersMax) throw tooLarge("it has", carFoldersMax, "folders");
  const items = await itemsOf(node, { block, limit: Infinity });
  const found = await measureAll(items, { measuring, level: level + 1 });
  folders.set(cid, found);
  return found;
}

/** A block that nobody has is a fault of the CAR, and no reason to try again. */
function orMissing(block: LoadBlock): LoadBlock {
  return (cid) =>
    block(cid).catch((cause) => {
      if (!hasCode(cause, "unavailable", "not_found")) throw cause;
      const text = `Cannot list CAR: block ${cid} is in neither the CAR nor the pool`;
      throw new SkyringError("bad_request", text, { cause, data: { cid } });
    });
}

function tooDeep(): SkyringError {
  const text = `Cannot list CAR: its folders are over ${folderDepthMax} levels deep`;
  return new SkyringError("bad_request", text, { data: { limit: folderDepthMax } });
}

function tooLarge(subject: string, limit: number, what: string): SkyringError {
  return new SkyringError("too_large", `Cannot list CAR: ${subject} over ${limit} ${what}`, {
    data: { limit },
  });
}
