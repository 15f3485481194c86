// /api/moves: renames a file or a folder, and tells where a folder went. A folder is moved by a
// job, for which the client may have to wait in several requests.

import { folderApi } from "../../../../shared/api/endpoints/folder_endpoints.ts";
import { allowed, checkOldName } from "../../../../shared/base/name.ts";
import { transferFile } from "../../../engine/jobs/bulk/file_transfer.ts";
import { findMove } from "../../../engine/jobs/folders/folder_view.ts";
import { serve } from "../../app/serve.ts";
import { jsonResponse } from "../../http/responses.ts";
import { checkedFolder } from "./folders.ts";
import { progressFields, runOrFollow } from "./operation_answers.ts";
import { renameCondition } from "../files/rename_condition.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";

/** Adds the routes. */
export function routeMoves(app: App, services: Services): void {
  serve(app, folderApi.move, async ({ query, body, request }) => {
    const { from, to, replace, confirm } = body;
    const pair = { from: allowed(checkOldName(from)), to };
    // The client may require that no parent folder was renamed since its last listing. Skip that
    // check when the request only polls a running move, which would itself count as a rename.
    if (query.job === undefined) {
      for (const name of [pair.from, to]) await renameCondition(request, services)?.(name);
    }
    if (!from.endsWith("/")) {
      const file = { ...pair, replaces: replace, signal: request.signal };
      const files = Number(await transferFile(services.pool, { ...file, kind: "move" }));
      return jsonResponse({ files, stayed: [], isDone: true });
    }
    const onTaken = replace ? "replace" : "refuse";
    const operation = { kind: "move", pairs: [pair], onTaken, isConfirmed: confirm } as const;
    const outcome = await runOrFollow(services, { query, operation });
    const { carried = [], ended = [] } = outcome;
    const attached = carried.length + ended.length > 0 && { carried, ended };
    return jsonResponse({ ...progressFields(outcome), ...attached });
  });
  serve(app, folderApi.findFolderMove, async ({ query }) => {
    const folder = checkedFolder(query.folder);

    return jsonResponse(await findMove(services, { folder, at: query.at }));
  });
}
