// /api/folders and /api/attachments: a folder with what is attached to it, its deletion, and the
// removal of those attachments.

import { folderApi } from "../../../../shared/api/endpoints/folder_endpoints.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { allowed, checkMark, checkOldName } from "../../../../shared/base/name.ts";
import { isOwnName, ownNameRefused } from "../../../../shared/names/own_names.ts";
import { attachmentRow, viewFolder } from "../../../engine/jobs/folders/folder_view.ts";
import type { AccessPorts } from "../../../engine/jobs/folders/access_list.ts";
import { serve } from "../../app/serve.ts";
import { jsonResponse } from "../../http/responses.ts";
import { progressFields, runOrFollow } from "./operation_answers.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { pauseForClient, shareAsBefore } from "../../../engine/jobs/folders/paused_access.ts";
import { remainingAccess } from "../../../engine/team/shares/sharing.ts";
import { isKnownTo } from "../../../../shared/jobs/folders/attachment.ts";

/** Adds the routes. */
export function routeFolders(app: App, services: Services & AccessPorts): void {
  serve(app, folderApi.getFolder, async ({ query }) => {
    const [folder, { user, group }] = [checkedFolder(query.name), query];
    const view = await viewFolder(services, folder);
    if ((user ?? group) === undefined) return jsonResponse(view);
    return jsonResponse({
      ...view,
      accessOf: await remainingAccess(services, { folder, user, group }),
    });
  });
  serve(app, folderApi.deleteFolder, async ({ query }) => {
    // S3 clients may have stored the name in another Unicode form.
    const name = allowed(checkOldName(query.name.replace(/\/?$/, "/")));
    const keepsAccess = query["keep-access"];
    if (keepsAccess && (query.detach || query.pause)) {
      const other = query.detach ? "detach" : "pause";
      throw new SkyringError("bad_request", `Cannot use keep-access together with ${other}`);
    }
    const operation = {
      kind: "delete",
      names: [name],
      detaches: query.detach ? "all" : undefined,
      keepsAccess,
      seenUntil: query.until,
      mustExist: true,
      recordedAs: query.operation,
    } as const;
    const outcome = await runOrFollow(services, { query, operation });
    const ended = outcome.detached?.map(attachmentRow) ?? [];
    const paused = outcome.paused?.map(attachmentRow) ?? [];
    return jsonResponse({
      ...progressFields(outcome),
      ended,
      ...paused.length > 0 && { paused },
    });
  });
  serve(app, folderApi.detachFolder, async ({ query }) => {
    const names = [checkedFolder(query.folder)];
    const operation = { kind: "delete", names, detaches: "all", keepsNames: true } as const;
    const { detached = [] } = await services.operations.run(services.caller, operation);
    return jsonResponse({ ended: detached.map(attachmentRow) });
  });
  routePausedAccess(app, services);
}

function routePausedAccess(app: App, services: Services): void {
  serve(app, folderApi.pauseFolderAccess, async ({ query }) => {
    const deletion = { folder: checkedFolder(query.folder), isEarly: query.early };
    const paused = await pauseForClient(services, deletion);
    const known = paused.filter((item) => isKnownTo(services.caller, item));
    return jsonResponse({ changed: known.map(attachmentRow) });
  });
  serve(app, folderApi.resumeFolderAccess, async ({ query }) => {
    const resumed = await shareAsBefore(services, checkedFolder(query.folder));
    return jsonResponse({ changed: resumed.map(attachmentRow) });
  });
}

/** A folder with its last slash, in NFC. @throws {SkyringError} bad_name, forbidden */
export function checkedFolder(name: string | null | undefined): string {
  const folder = allowed(checkMark(name ?? ""));
  if (isOwnName(folder)) throw ownNameRefused(folder);
  return folder;
}
