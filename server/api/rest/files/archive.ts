// Several files as one download.

import type { Pool } from "../../../engine/files/pool.ts";
import type { PickedFile } from "../../../engine/access/links/picked_files.ts";
import { dispositionOf } from "../../../../shared/files/media_types.ts";
import { KiB } from "../../../../shared/base/limits.ts";
import { numberedName } from "../../../../shared/base/name.ts";
import { foldersOf } from "../../../../shared/files/lineage.ts";
import { shareOf } from "../../http/plain_request.ts";
import { piecesResponse } from "../../http/responses.ts";
import { zipLength, zipOf } from "./zip.ts";

/** The memory of a listed file, apart from its name. */
const listedFileBytes = 300;
/** Small files are read in groups, which share round trips to the disk's thread and to peers. */
const [aheadFilesMax, aheadBytesMax] = [32, 512 * KiB];

type Read = (file: PickedFile) => AsyncIterable<Uint8Array>;

/** Answers with an archive of these versions, whatever their names hold now. */
export function archiveOf(
  picked: readonly PickedFile[],
  { pool, name, request }: {
    readonly pool: Pick<Pool, "openCid">;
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
  return piecesResponse(zipOf(files, readingAhead(files, read)), {
    status: 200,
    headers: {
      "content-type": "application/zip",
      "content-length": String(zipLength(files)),
      "content-disposition": dispositionOf("attachment", `${name}.zip`),
    },
  });
}

/** Wraps `read` for a caller that asks for the files in their order. */
function readingAhead(files: readonly PickedFile[], read: Read): Read {
  let at = 0;
  let ready = new Map<PickedFile, Uint8Array[]>();
  return async function* (file) {
    if (!ready.has(file)) {
      at = files.indexOf(file, at);
      let bytes = 0;
      const group = files.slice(at, at + aheadFilesMax)
        .filter(({ size }) => (bytes += size) <= aheadBytesMax && size > 0);
      const load = async (one: PickedFile) => [one, await Array.fromAsync(read(one))] as const;
      ready = new Map(group.length > 1 ? await Promise.all(group.map(load)) : []);
    }
    yield* ready.get(file) ?? read(file);
  };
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
