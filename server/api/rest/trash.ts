// Replaced and deleted files over HTTP: the versions of a name, and the trash. A change of many
// files handles one page per request, or runs as a job if the client offers to `wait` for one.

import {
  deletedListAnswer,
  restoreObstaclesAnswer,
  trashDoneAnswer,
  type versionsShape,
} from "../../../shared/api/file_answers.ts";
import { isOn, type Shaped, text, time } from "../../../shared/api/fields.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { assertNoFailure } from "../../../shared/files/tally.ts";
import type { Pool, TrashCursor } from "../../engine/files/pool.ts";
import {
  changeOnePage,
  parseTrashCursor,
  trashCursorText,
} from "../../engine/jobs/bulk/trash_pages.ts";
import type { Outcome } from "../../engine/jobs/folders/operations.ts";
import { RestoreAccess, WithheldFiles } from "../../engine/jobs/folders/restore_access.ts";
import { assertMay } from "../../engine/access/people/guarded_pool.ts";
import { urlOf } from "../http/plain_request.ts";
import { encodeCursor, operationIn, pageOf, queryTime } from "../http/requests.ts";
import { type JsonResponse, jsonResponse } from "../http/responses.ts";
import { staleHeader } from "./file_pull.ts";
import { runOrFollow, waitQuery } from "./operation_answers.ts";
import { type App, pageQuery, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";

/** Adds the routes of the trash. @throws never */
export function routeTrash(app: App, services: Services): void {
  const { pool, caller } = services;
  const undo = services.undoFor(caller);
  route(app, "GET /api/trash", {
    summary: "Deleted files",
    access: "member",
    query: { prefix: text, ...pageQuery },
    gives: deletedListAnswer,
    handle: async ({ req }) => {
      const query = { ...trashPage(req.raw), fresh: true };
      const { items, next, stale = false } = await pool.deleted(query);
      const files = items.map(({ sharesName: _sharesName, isSuperseded: _isSuperseded, ...file }) =>
        file
      );
      return jsonResponse({ items: files.map(undo.withPurgeState), next: wireCursor(next) }, {
        headers: staleHeader({ stale }),
      });
    },
  });
  route(app, "POST /api/trash", {
    summary: "Restores files from the trash, by page or as a job",
    access: "member",
    query: { prefix: text, confirm: isOn, operation: text, ...pageQuery, ...waitQuery },
    gives: trashDoneAnswer,
    handle: ({ req }) => changeTrash(services, req.raw),
  });
  route(app, "POST /api/trash/undo", {
    summary: "Restores the files that one `operation` deleted, by page or as a job",
    access: "member",
    query: { prefix: text, confirm: isOn, operation: text, ...pageQuery, ...waitQuery },
    gives: trashDoneAnswer,
    handle: ({ req }) => {
      if (operationIn(req.raw) !== undefined) return changeTrash(services, req.raw);
      throw new SkyringError("bad_setting", "Cannot undo a deletion: operation is required");
    },
  });
  route(app, "GET /api/trash/obstacles", {
    summary: "Links and public access that would expose a file if it were restored to a given time",
    access: "member",
    query: { name: text, at: time },
    gives: restoreObstaclesAnswer,
    handle: async ({ req }) => {
      const name = (req.query("name") ?? "").normalize("NFC");
      const at = queryTime(req.query("at") ?? "", "at");
      assertMay(caller, "read", name);
      return jsonResponse({ obstacles: await new RestoreAccess(services).obstacles(name, at) });
    },
  });
  route(app, "DELETE /api/trash", {
    summary: "Permanently deletes files from the trash, by page or as a job",
    access: "member",
    query: { prefix: text, ...pageQuery, ...waitQuery },
    gives: trashDoneAnswer,
    handle: ({ req }) => changeTrash(services, req.raw),
  });
}

/** GET /api/files/{name}?view=versions. @throws {SkyringError} not_found */
export async function versionsResponse(
  name: string,
  pool: Pool,
): Promise<JsonResponse<Shaped<typeof versionsShape>>> {
  const { stale, ...versions } = await pool.versions(name);
  return jsonResponse({ ...versions, next: null }, { headers: staleHeader({ stale }) });
}

/** `prefix`, `limit` and `cursor`. @throws {SkyringError} bad_setting, bad_request */
function trashPage({ url }: Request) {
  const { limit, after } = pageOf(url);
  const prefix = (new URL(url).searchParams.get("prefix") ?? "").normalize("NFC");
  return { prefix, limit, after: parseTrashCursor(after) };
}

/** Restores (POST) or purges (DELETE) deleted files. */
async function changeTrash(services: Services, request: Request) {
  const { url, method, signal } = request;
  const page = trashPage(request);
  const isRestore = method === "POST";
  const change = {
    kind: isRestore ? "restore" : "purge",
    prefix: page.prefix,
    operation: isRestore ? operationIn(request) : undefined,
    isConfirmed: urlOf(request).searchParams.get("confirm") === "1",
    listsSkipped: isRestore,
  } as const;
  if (await usesJob(services, request)) {
    return jsonResponse(jobFields(await runOrFollow(services, { url, operation: change, signal })));
  }
  const withheld = new WithheldFiles(services, change);
  const done = await changeOnePage(services.pool, {
    ...page,
    ...change,
    signal,
    purger: services,
    withResumedAccess: (restore) =>
      services.operations.withResumedAccess(services.caller, change, restore),
    isWithheld: withheld.check,
  });
  return jsonResponse({ ...done, ...withheld.addTo(done.taken), next: wireCursor(done.next) });
}

async function usesJob({ pool }: Services, request: Request): Promise<boolean> {
  const query = urlOf(request).searchParams;
  if (query.has("job")) return true;
  if (!query.has("wait") || query.has("cursor")) return false;
  // A single page is not worth a job's record.
  return (await pool.deleted({ ...trashPage(request), fresh: true })).next !== null;
}

/** Clients add up the counts, so only the last response has them. */
function jobFields({ isDone, job, stayed, files, bytes, held, foreign = 0, skipped }: Outcome) {
  if (!isDone) return { files: 0, bytes: 0, taken: [], next: null, job };
  assertNoFailure(stayed);
  const kept = { ...held > 0 && { held }, ...foreign > 0 && { foreign } };
  return { files, bytes, taken: [], ...skipped, ...kept, next: null };
}

function wireCursor(next: TrashCursor | null): string | null {
  return encodeCursor(trashCursorText(next));
}
