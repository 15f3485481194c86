// Replaced and deleted files over HTTP: the versions of a name, and the trash. A change of many
// files ends after a page, and the answer says where to go on.

import {
  deletedListAnswer,
  restoreObstaclesAnswer,
  trashDoneAnswer,
  type versionsShape,
} from "../../../shared/api/file_answers.ts";
import { isOn, type Shaped, text, time } from "../../../shared/api/fields.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { mtimeMax } from "../../../shared/files/file_attributes.ts";
import type { DeletedFile, Pool, TrashCursor } from "../../engine/files/pool.ts";
import {
  changeOnePage,
  parseTrashCursor,
  trashCursorText,
} from "../../engine/jobs/bulk/trash_pages.ts";
import { RestoreAccess } from "../../engine/jobs/folders/restore_access.ts";
import { assertMay } from "../../engine/access/people/guarded_pool.ts";
import { urlOf } from "../http/plain_request.ts";
import { encodeCursor, pageOf, queryInteger } from "../http/requests.ts";
import { type JsonResponse, jsonResponse } from "../http/responses.ts";
import { staleHeader } from "./file_pull.ts";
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
      return jsonResponse({ items: items.map(undo.withPurgeState), next: wireCursor(next) }, {
        headers: staleHeader({ stale }),
      });
    },
  });
  route(app, "POST /api/trash", {
    summary: "Restores files from the trash, one page of results per request",
    access: "member",
    query: { prefix: text, confirm: isOn, operation: text, ...pageQuery },
    gives: trashDoneAnswer,
    handle: ({ req }) => restorePage(services, req.raw),
  });
  // A 0.6.0 node ignores `operation` in POST /api/trash, and restores every file under the prefix.
  // It answers this path with 404, so clients can safely send it through a load balancer.
  route(app, "POST /api/trash/undo", {
    summary: "Restores the files that one `operation` deleted, one page of results per request",
    access: "member",
    query: { prefix: text, confirm: isOn, operation: text, ...pageQuery },
    gives: trashDoneAnswer,
    handle: ({ req }) => {
      if (operationIn(req.raw) !== undefined) return restorePage(services, req.raw);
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
      const at = queryInteger(req.query("at") ?? "", { name: "at", min: 0, max: mtimeMax });
      assertMay(caller, "read", name);
      return jsonResponse({ obstacles: await new RestoreAccess(services).obstacles(name, at) });
    },
  });
  route(app, "DELETE /api/trash", {
    summary: "Permanently deletes files from the trash, one page of results per request",
    access: "member",
    query: { prefix: text, ...pageQuery },
    gives: trashDoneAnswer,
    handle: async ({ req: { raw } }) => {
      const page = { ...trashPage(raw), purger: services, signal: raw.signal };
      const done = await changeOnePage(pool, { ...page, kind: "purge" });
      return jsonResponse({ ...done, next: wireCursor(done.next) });
    },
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

/**
 * Reads the `operation` query parameter: an ID that a client attaches to its deletions, so that it
 * can undo them together later. @throws {SkyringError} bad_setting
 */
export function operationIn(request: Request): string | undefined {
  const id = urlOf(request).searchParams.get("operation") ?? undefined;
  if (id === undefined || /^\w{1,32}$/.test(id)) return id;
  throw new SkyringError("bad_setting", "Cannot use operation: expected 1 to 32 letters or digits");
}

/** `prefix`, `limit` and `cursor`. @throws {SkyringError} bad_setting, bad_request */
function trashPage({ url }: Request) {
  const { limit, after } = pageOf(url);
  const prefix = (new URL(url).searchParams.get("prefix") ?? "").normalize("NFC");
  return { prefix, limit, after: parseTrashCursor(after) };
}

/** Programs that know nothing of `confirm` find the withheld files in `taken`, and report them. */
async function restorePage(services: Services, request: Request) {
  const access = new RestoreAccess(services);
  const [unconfirmed, obstacles] = [new Array<string>(), new Set<string>()];
  const isWithheld = async ({ name, deletedAt }: DeletedFile): Promise<boolean> => {
    const found = await access.obstacles(name, deletedAt);
    for (const obstacle of found) obstacles.add(obstacle);
    if (found.length > 0) unconfirmed.push(name);
    return found.length > 0;
  };
  const done = await changeOnePage(services.pool, {
    ...trashPage(request),
    kind: "restore",
    operation: operationIn(request),
    signal: request.signal,
    isWithheld: new URL(request.url).searchParams.get("confirm") === "1" ? undefined : isWithheld,
  });
  return jsonResponse({
    ...done,
    taken: [...done.taken, ...unconfirmed],
    ...unconfirmed.length > 0 && { unconfirmed, obstacles: [...obstacles] },
    next: wireCursor(done.next),
  });
}

function wireCursor(next: TrashCursor | null): string | null {
  return encodeCursor(trashCursorText(next));
}
