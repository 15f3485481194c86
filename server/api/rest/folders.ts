// /api/folders and /api/attachments: a folder with what is attached to it, its deletion, and the
// removal of those attachments.

import { count, isOn, text } from "../../../shared/api/fields.ts";
import {
  changedAccessAnswer,
  deletedFolderAnswer,
  detachedAnswer,
  folderAnswer,
} from "../../../shared/api/folder_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { allowed, checkMark, checkOldName } from "../../../shared/base/name.ts";
import { isOwnName, ownNameRefused } from "../../../shared/names/own_names.ts";
import { attachmentRow, viewFolder } from "../../engine/jobs/folders/folder_view.ts";
import { jsonResponse } from "../http/responses.ts";
import { operationIn, queryTime } from "../http/requests.ts";
import { progressFields, runOrFollow, waitQuery } from "./operation_answers.ts";
import { type App, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { pauseIfAbsent, shareAsBefore } from "../../engine/jobs/folders/paused_access.ts";
import { remainingAccess } from "../../engine/team/shares/sharing.ts";
import { isKnownTo } from "../../../shared/jobs/folders/attachment.ts";

/** Adds the routes. */
export function routeFolders(app: App, services: Services): void {
  route(app, "GET /api/folders", {
    summary: "Permissions, keys, links and settings of a folder, its parents and its subfolders",
    access: "member",
    query: { name: text, user: text, group: text },
    gives: folderAnswer,
    async handle({ req }) {
      const [folder, { user, group }] = [checkedFolder(req.query("name")), req.query()];
      const view = await viewFolder(services, folder);
      if ((user ?? group) === undefined) return jsonResponse(view);
      return jsonResponse({
        ...view,
        accessOf: await remainingAccess(services, { folder, user, group }),
      });
    },
  });
  route(app, "DELETE /api/folders", {
    summary:
      "Moves a folder to the trash and pauses its access. Files written after `until` are kept",
    access: "member",
    query: {
      name: text,
      detach: isOn,
      "keep-access": isOn,
      pause: isOn,
      until: count,
      operation: text,
      ...waitQuery,
    },
    gives: deletedFolderAnswer,
    handle: async ({ req }) => {
      // S3 clients may have stored the name in another Unicode form.
      const name = allowed(checkOldName((req.query("name") ?? "").replace(/\/?$/, "/")));
      const until = req.query("until");
      const keepsAccess = req.query("keep-access") === "1";
      const other = ["detach", "pause"].find((one) => keepsAccess && req.query(one) === "1");
      if (other !== undefined) {
        throw new SkyringError("bad_request", `Cannot use keep-access together with ${other}`);
      }
      const operation = {
        kind: "delete",
        names: [name],
        detaches: req.query("detach") === "1" ? "all" : undefined,
        keepsAccess,
        seenUntil: until === undefined ? undefined : queryTime(until, "until"),
        mustExist: true,
        recordedAs: operationIn(req.raw),
      } as const;
      const outcome = await runOrFollow(services, { url: req.url, operation });
      const ended = outcome.detached?.map(attachmentRow) ?? [];
      const paused = outcome.paused?.map(attachmentRow) ?? [];
      return jsonResponse({
        ...progressFields(outcome),
        ended,
        ...paused.length > 0 && { paused },
      });
    },
  });
  route(app, "DELETE /api/attachments", {
    summary: "Removes the permissions, keys, links and settings of an empty folder",
    access: "member",
    query: { folder: text },
    gives: detachedAnswer,
    handle: async ({ req }) => {
      const names = [checkedFolder(req.query("folder"))];
      const operation = { kind: "delete", names, detaches: "all", keepsNames: true } as const;
      const { detached = [] } = await services.operations.run(services.caller, operation);
      return jsonResponse({ ended: detached.map(attachmentRow) });
    },
  });
  routePausedAccess(app, services);
}

function routePausedAccess(app: App, services: Services): void {
  route(app, "POST /api/attachments/pause", {
    summary: "Pauses all access to a deleted folder; does nothing if it exists",
    access: "member",
    query: { folder: text },
    gives: changedAccessAnswer,
    handle: async ({ req }) => {
      const paused = await pauseIfAbsent(services, checkedFolder(req.query("folder")));
      const known = paused.filter((item) => isKnownTo(services.caller, item));
      return jsonResponse({ changed: known.map(attachmentRow) });
    },
  });
  route(app, "POST /api/attachments/resume", {
    summary: "Applies a deleted folder's paused access to the folder with its name",
    access: "member",
    query: { folder: text },
    gives: changedAccessAnswer,
    handle: async ({ req }) => {
      const resumed = await shareAsBefore(services, checkedFolder(req.query("folder")));
      return jsonResponse({ changed: resumed.map(attachmentRow) });
    },
  });
}

/** A folder with its last slash, in NFC. @throws {SkyringError} bad_name, forbidden */
export function checkedFolder(name: string | null | undefined): string {
  const folder = allowed(checkMark(name ?? ""));
  if (isOwnName(folder)) throw ownNameRefused(folder);
  return folder;
}
