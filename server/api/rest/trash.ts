// Replaced and deleted files over HTTP: the versions of a name, and the trash. A change of many
// files ends after a page, and the answer says where to go on.

import {
  deletedListAnswer,
  trashDoneAnswer,
  type versionsShape,
} from "../../../shared/api/file_answers.ts";
import { type Shaped, text } from "../../../shared/api/fields.ts";
import type { Pool, TrashCursor } from "../../engine/files/pool.ts";
import { changeOnePage, parseTrashCursor, trashCursorText } from "../../engine/bulk/trash_pages.ts";
import { encodeCursor, pageOf } from "../http/requests.ts";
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
      const { items, next } = await pool.deleted({ ...trashPage(req.raw), fresh: true });
      return jsonResponse({ items: items.map(undo.withPurgeState), next: wireCursor(next) });
    },
  });
  route(app, "POST /api/trash", {
    summary: "Restores a page of deleted files",
    access: "member",
    query: { prefix: text, ...pageQuery },
    gives: trashDoneAnswer,
    handle: ({ req }) => changePage(services, { kind: "restore", request: req.raw }),
  });
  route(app, "DELETE /api/trash", {
    summary: "Deletes a page of the trash permanently",
    access: "member",
    query: { prefix: text, ...pageQuery },
    gives: trashDoneAnswer,
    handle: ({ req }) => changePage(services, { kind: "purge", request: req.raw }),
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

async function changePage(
  services: Services,
  { kind, request }: { readonly kind: "restore" | "purge"; readonly request: Request },
) {
  const page = { ...trashPage(request), kind, purger: services, signal: request.signal };
  const done = await changeOnePage(services.pool, page);
  return jsonResponse({ ...done, next: wireCursor(done.next) });
}

function wireCursor(next: TrashCursor | null): string | null {
  return encodeCursor(trashCursorText(next));
}
