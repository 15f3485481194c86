// /api/folders and /api/attachments: a folder with what is attached to it, and the order that ends
// those attachments once the folder is deleted.

import { text } from "../../../shared/api/fields.ts";
import { detachedAnswer, folderAnswer } from "../../../shared/api/folder_answers.ts";
import { allowed, checkMark } from "../../../shared/base/name.ts";
import { isOwnName, ownNameRefused } from "../../../shared/names/own_names.ts";
import { detachFolder } from "../../engine/folders/folder_removal.ts";
import { attachmentRow, viewFolder } from "../../engine/folders/folder_view.ts";
import { jsonResponse } from "../http/responses.ts";
import { type App, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";

/** Adds the routes. */
export function routeFolders(app: App, services: Services): void {
  route(app, "GET /api/folders", {
    summary: "A folder with the permissions, keys, links and settings on it, below it and above it",
    access: "member",
    query: { name: text },
    gives: folderAnswer,
    handle: async ({ req }) =>
      jsonResponse(await viewFolder(services, checkedFolder(req.query("name")))),
  });
  route(app, "DELETE /api/attachments", {
    summary: "Removes the permissions, keys, links and settings on a folder that has no files",
    access: "member",
    query: { folder: text },
    gives: detachedAnswer,
    handle: async ({ req }) => {
      const ended = await detachFolder(services, checkedFolder(req.query("folder")));
      return jsonResponse({ ended: ended.map(attachmentRow) });
    },
  });
}

/** A folder with its last slash, in NFC. @throws {SkyringError} bad_name, forbidden */
export function checkedFolder(name: string | null | undefined): string {
  const folder = allowed(checkMark(name ?? ""));
  if (isOwnName(folder)) throw ownNameRefused(folder);
  return folder;
}
