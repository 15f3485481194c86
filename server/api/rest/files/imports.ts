// PUT /api/imports: stores a version from another S3 store with its date, ETag and id. No key of S3
// can set those. The command line reads the other store, so nodes call no foreign host.

import { Buffer } from "node:buffer";
import * as v from "valibot";
import { fileApi } from "../../../../shared/api/endpoints/file_endpoints.ts";
import { importedHeader, importedShape } from "../../../../shared/api/version_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { allowed, checkOldName } from "../../../../shared/base/name.ts";
import { tagsHeader } from "../../../../shared/files/buckets/tags.ts";
import { sumHeader } from "../../../../shared/files/file_labels.ts";
import { folderMode } from "../../../engine/files/folder_marks.ts";
import { serve } from "../../app/serve.ts";
import { chunksOf } from "../../http/plain_request.ts";
import { callerOf, contentLength } from "../../http/requests.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { mtimeInMetadata } from "../../../../shared/files/buckets/metadata_dates.ts";

/** Adds the route. */
export function routeImports(app: App, { pool }: Services): void {
  serve(app, fileApi.importVersion, async ({ request }) => {
    const { versionId, writtenAt, isMarker, etag, headers, retention, legalHold, ...given } =
      importedIn(request);
    const name = allowed(checkOldName(given.name));
    const foreign = Object.keys(headers ?? {}).find((one) => !isImportable(one));
    if (foreign !== undefined) {
      throw new SkyringError(
        "bad_request",
        `Cannot import the header ${foreign}: it is reserved`,
      );
    }
    const order = { ...callerOf(request), imported: { versionId, writtenAt } };
    if (isMarker) await pool.remove(name, { ...order, marksAbsent: true });
    else {
      await pool.push(chunksOf(request), {
        name,
        ...order,
        contentLength: contentLength(request.headers),
        mtime: mtimeInMetadata(headers) ?? writtenAt,
        mode: name.endsWith("/") ? folderMode : undefined,
        labels: () => ({ etag, headers }),
        lock: (retention ?? legalHold) === undefined ? undefined : { retention, legalHold },
      });
    }
  });
}

/** Other headers of the pool tell it what a file is, such as the mark of a folder. */
function isImportable(header: string): boolean {
  return header === tagsHeader || header === sumHeader || !header.startsWith("skyring-");
}

function importedIn({ headers }: Request): v.InferOutput<typeof importedShape> {
  const json = Buffer.from(headers.get(importedHeader) ?? "", "base64url").toString();
  const read = v.safeParse(v.pipe(v.string(), v.parseJson(), importedShape), json);
  if (read.success) return read.output;
  const field = v.getDotPath(read.issues[0]) ?? "its JSON";
  throw new SkyringError("bad_request", `Cannot read ${importedHeader}: ${field} is not valid`);
}
