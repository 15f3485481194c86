// /api/copy: copies a file or a folder, and reports the progress of a folder's copy job.

import * as v from "valibot";
import { copyAnswer } from "../../../shared/api/copy_answers.ts";
import { jobAnswer } from "../../../shared/api/job_answers.ts";
import { allowed, checkOldName } from "../../../shared/base/name.ts";
import { orRefusal } from "../../engine/files/moves.ts";
import { findCopyJob, startCopy } from "../../engine/folders/folder_copies.ts";
import { type App, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";

const copyBody = v.strictObject({
  from: v.pipe(v.string(), v.description("A file, or a folder with a trailing slash")),
  to: v.string(),
  replace: v.pipe(
    v.optional(v.boolean(), false),
    v.description("Replaces existing files, and merges two folders"),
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
      const pairs = [{ from: allowed(checkOldName(from)), to }];
      const outcome = await startCopy(services, { pairs, replace, caller: { signal: raw.signal } });
      orRefusal(outcome);
      const { job = null } = outcome;
      return jsonResponse({ job }, { status: job === null ? 200 : 202 });
    },
  });
  route(app, "GET /api/copy/:id", {
    summary: "The job that copies a folder",
    access: "member",
    gives: jobAnswer,
    handle: async ({ req }) => jsonResponse(await findCopyJob(services, req.param("id"))),
  });
}
