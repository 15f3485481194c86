// Several files as one download.

import type { Pool } from "../../../engine/files/pool.ts";
import type { PickedFile } from "../../../engine/access/links/picked_files.ts";
import { dispositionOf } from "../../../../shared/files/media_types.ts";
import { KiB } from "../../../../shared/base/limits.ts";
import { codecOf } from "../../../../shared/blocks/cid.ts";
import { foldersOf, numberedName } from "../../../../shared/base/paths.ts";
import { shareOf } from "../../http/plain_request.ts";
import { piecesResponse } from "../../http/responses.ts";
import { zipLength, zipOf } from "./zip.ts";

/** The memory of a listed file, apart from its name. */
const listedFileBytes = 300;
/** Small files are read in groups, which share round trips to the disk's thread and to peers. */
const [aheadFilesMax, aheadBytesMax] = [64, 512 * KiB];

type Read = (file: PickedFile) => AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** Answers with an archive of these versions, whatever their names hold now. */
export function archiveOf(
  picked: readonly PickedFile[],
  { pool, name, request }: {
    readonly pool: Pick<Pool, "openCid" | "smallBlocks">;
    readonly name: string;
    readonly request: Request;
  },
): Response {
  const { signal } = request;
  const files = withoutTwins(picked);
  const listBytes = files.reduce((sum, file) => sum + listedFileBytes + 2 * file.name.length, 0);
  shareOf(request)?.retain(listBytes);
  async function* read({ cid, size }: PickedFile) {
    const opened = await pool.openCid(cid, signal, { bySums: true });
    yield* opened.read({ start: 0, end: size }, signal);
  }
  return piecesResponse(zipOf(files, readingAhead(files, { pool, read })), {
    status: 200,
    headers: {
      "content-type": "application/zip",
      "content-length": String(zipLength(files)),
      "content-disposition": dispositionOf("attachment", `${name}.zip`),
    },
  });
}

/** Wraps `read` for a caller that asks for the files in their order. */
function readingAhead(
  files: readonly PickedFile[],
  { pool, read }: { readonly pool: Pick<Pool, "smallBlocks">; readonly read: Read },
): Read {
  let at = 0;
  let ready = new Map<PickedFile, Uint8Array[]>();
  async function* readGroup(first: PickedFile): AsyncGenerator<Uint8Array> {
    at = files.indexOf(first, at);
    let bytes = 0;
    const group = files.slice(at, at + aheadFilesMax)
      .filter(({ size }) => (bytes += size) <= aheadBytesMax && size > 0);
    ready = new Map();
    if (group.length <= 1) return yield* read(first);
    const leaves = group.map(({ cid }) => cid).filter((cid) => codecOf(cid) === "raw");
    const local = await pool.smallBlocks(leaves, aheadBytesMax);
    await Promise.all(group.map(async (file) => {
      const leaf = local.get(file.cid);
      ready.set(file, leaf?.length === file.size ? [leaf] : await Array.fromAsync(read(file)));
    }));
    yield* ready.get(first) ?? read(first);
  }
  return (file) => ready.get(file) ?? readGroup(file);
}

/** Numbers each file that has the name of a folder, because no disk could unpack both. */
function withoutTwins(files: readonly PickedFile[]): readonly PickedFile[] {
  const folders = new Set<string>();
  for (const { name } of files) foldersOf(name).forEach((folder) => folders.add(folder));
  if (!files.some(({ name }) => folders.has(`${name}/`))) return files;
  const used = new Set(files.map(({ name }) => name));
  return files.map((file) => {
    if (!folders.has(`${file.name}/`)) return file;
    for (let number = 2;; number++) {
      const name = numberedName(file.name, number);
      if (used.has(name) || folders.has(`${name}/`)) continue;
      used.add(name);
      return { ...file, name };
    }
  });
}
