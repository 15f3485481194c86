// /api/copy: copies a file, or starts the job that copies a folder.

import { folderApi } from "../../../../shared/api/endpoints/folder_endpoints.ts";
import { allowed, checkOldName } from "../../../../shared/base/name.ts";
import { transferFile } from "../../../engine/jobs/bulk/file_transfer.ts";
import { assertCopyable } from "../../../engine/jobs/folders/folder_copies.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { jsonResponse } from "../../http/responses.ts";

/** Adds the routes. */
export function routeCopy(app: App, services: Services): void {
  serve(app, folderApi.copy, async ({ body, request }) => {
    const { from, to, replace } = body;
    const pair = { from: allowed(checkOldName(from)), to };
    const { operations, caller, pool } = services;
    if (pair.from.endsWith("/")) {
      const onTaken = replace ? "replace" : "refuse";
      const job = await operations.start(caller, { kind: "copy", pairs: [pair], onTaken });
      return jsonResponse({ job }, { status: 202 });
    }
    assertCopyable(caller, pair);
    await transferFile(pool, { ...pair, kind: "copy", replaces: replace, signal: request.signal });
    return jsonResponse({ job: null });
  });
}
