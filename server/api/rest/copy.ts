// /api/copy: copies a file, or starts the job that copies a folder.

import * as v from "valibot";
import { copyAnswer } from "../../../shared/api/copy_answers.ts";
import { allowed, checkOldName } from "../../../shared/base/name.ts";
import { transferFile } from "../../engine/jobs/bulk/file_transfer.ts";
import { assertCopyable } from "../../engine/jobs/folders/folder_copies.ts";
import { type App, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";

const copyBody = v.strictObject({
  from: v.pipe(v.string(), v.description("A file name, or a folder name with a trailing slash")),
  to: v.string(),
  replace: v.pipe(
    v.optional(v.boolean(), false),
    v.description("Overwrites existing files, and merges into an existing folder"),
  ),
});

/** Adds the routes. */
export function routeCopy(app: App, services: Services): void {
  route(app, "POST /api/copy", {
    summary: "Copies a file, or starts the job that copies a folder",
    access: "member",
    body: copyBody,
    gives: copyAnswer,
    statuses: [200, 202],
    handle: async ({ req: { raw } }) => {
      const { from, to, replace } = await readJson(raw, copyBody);
      const pair = { from: allowed(checkOldName(from)), to };
      const { operations, caller, pool } = services;
      if (pair.from.endsWith("/")) {
        const onTaken = replace ? "replace" : "refuse";
        const job = await operations.start(caller, { kind: "copy", pairs: [pair], onTaken });
        return jsonResponse({ job }, { status: 202 });
      }
      assertCopyable(caller, pair);
      await transferFile(pool, { ...pair, kind: "copy", replaces: replace, signal: raw.signal });
      return jsonResponse({ job: null });
    },
  });
}
