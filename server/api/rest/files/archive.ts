// Several files as one download.

import { streamOf } from "../../../../shared/peer/byte_stream.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import type { PickedFile } from "../../../engine/access/links/picked_files.ts";
import { dispositionOf } from "../../../../shared/files/media_types.ts";
import { shareOf } from "../../http/plain_request.ts";
import { zipLength, zipOf } from "./zip.ts";

/** The memory of a listed file, apart from its name. */
const listedFileBytes = 300;

/** Answers with an archive of these versions, whatever their names hold now. */
export function archiveOf(
  files: readonly PickedFile[],
  { pool, name, request }: {
    readonly pool: Pick<Pool, "openCid">;
    readonly name: string;
    readonly request: Request;
  },
): Response {
  const { signal } = request;
  const listBytes = files.reduce((sum, file) => sum + listedFileBytes + 2 * file.name.length, 0);
  shareOf(request)?.retain(listBytes);
  async function* read({ cid, size }: PickedFile) {
    const opened = await pool.openCid(cid, signal);
    yield* opened.read({ start: 0, end: size }, signal);
  }
  return new Response(streamOf(zipOf(files, read)), {
    headers: {
      "content-type": "application/zip",
      "content-length": String(zipLength(files)),
      "content-disposition": dispositionOf("attachment", `${name}.zip`),
    },
  });
}
