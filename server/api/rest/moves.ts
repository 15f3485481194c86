// /api/moves: renames a file or a folder, and tells where a folder went. A folder is moved by a
// job, for which the client may have to wait in several requests.

import * as v from "valibot";
import { movedAnswer } from "../../../shared/api/file_answers.ts";
import { text, time } from "../../../shared/api/fields.ts";
import { folderMoveAnswer } from "../../../shared/api/folder_answers.ts";
import { allowed, checkOldName } from "../../../shared/base/name.ts";
import { transferFile } from "../../engine/jobs/bulk/file_transfer.ts";
import { findMove } from "../../engine/jobs/folders/folder_view.ts";
import { queryTime, readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { checkedFolder } from "./folders.ts";
import { progressFields, runOrFollow, waitQuery } from "./operation_answers.ts";
import { renameCondition } from "./rename_condition.ts";
import { type App, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";

const moveBody = v.strictObject({
  from: v.pipe(v.string(), v.description("A file name, or a folder name with a trailing slash")),
  to: v.string(),
  replace: v.pipe(
    v.optional(v.boolean(), false),
    v.description("Overwrites an existing file, or merges into an existing folder"),
  ),
  confirm: v.pipe(
    v.optional(v.boolean(), false),
    v.description(
      "Proceeds despite the warnings in a 409 response, and revokes access that cannot be moved",
    ),
  ),
});

/** Adds the routes. */
export function routeMoves(app: App, services: Services): void {
  route(app, "POST /api/moves", {
    summary: "Renames a file or a folder, with its dates, versions, permissions and settings",
    access: "member",
    query: waitQuery,
    body: moveBody,
    gives: movedAnswer,
    handle: async ({ req: { raw } }) => {
      const { from, to, replace, confirm } = await readJson(raw, moveBody);
      const pair = { from: allowed(checkOldName(from)), to };
      // The client may require that no parent folder was renamed since its last listing. Skip that
      // check when the request only polls a running move, which would itself count as a rename.
      if (!new URL(raw.url).searchParams.has("job")) {
        for (const name of [pair.from, to]) await renameCondition(raw, services)?.(name);
      }
      if (!from.endsWith("/")) {
        const file = { ...pair, replaces: replace, signal: raw.signal };
        const files = Number(await transferFile(services.pool, { ...file, kind: "move" }));
        return jsonResponse({ files, stayed: [], isDone: true });
      }
      const onTaken = replace ? "replace" : "refuse";
      const operation = { kind: "move", pairs: [pair], onTaken, isConfirmed: confirm } as const;
      const outcome = await runOrFollow(services, { url: raw.url, operation });
      const { carried = [], ended = [] } = outcome;
      const attached = carried.length + ended.length > 0 && { carried, ended };
      return jsonResponse({ ...progressFields(outcome), ...attached });
    },
  });
  route(app, "GET /api/moves", {
    summary: "Whether a folder has been moved since a given time, and where to",
    access: "member",
    query: { folder: text, at: time },
    gives: folderMoveAnswer,
    handle: async ({ req }) => {
      const folder = checkedFolder(req.query("folder"));
      const at = queryTime(req.query("at") ?? "0", "at");
      return jsonResponse(await findMove(services, { folder, at }));
    },
  });
}
