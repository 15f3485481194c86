// /api/copy copies a file, or starts the job that copies a folder. /api/freeze makes a data set.

import { folderApi } from "../../../../shared/api/endpoints/folder_endpoints.ts";
import { allowed, checkOldName } from "../../../../shared/base/name.ts";
import { transferFile } from "../../../engine/jobs/bulk/file_transfer.ts";
import { assertCopyable } from "../../../engine/jobs/folders/folder_copies.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { jsonResponse } from "../../http/responses.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { counted } from "../../../../shared/base/words.ts";
import type { Outcome } from "../../../engine/jobs/folders/operations.ts";
import { checkedFolder } from "./folders.ts";
import { runOrFollow } from "./operation_answers.ts";
import type { Shaped } from "../../../../shared/api/fields.ts";
import type { dataSetShape } from "../../../../shared/api/folder_answers.ts";

/** Adds the routes. */
export function routeCopy(app: App, services: Services): void {
  serve(app, folderApi.copy, async ({ body, request }) => {
    const { from, to, replace, at } = body;
    const pair = { from: allowed(checkOldName(from)), to };
    const { operations, caller, pool } = services;
    if (pair.from.endsWith("/")) {
      const onTaken = replace ? "replace" : "refuse";
      const operation = at === undefined
        ? { kind: "copy", pairs: [pair], onTaken } as const
        : { kind: "past-copy", ...pair, at, replaces: replace } as const;
      const job = await operations.start(caller, operation);
      return jsonResponse({ job }, { status: 202 });
    }
    if (at !== undefined) {
      throw new SkyringError("bad_request", "Cannot use `at` for a file: it applies to folders");
    }
    assertCopyable(caller, pair);
    await transferFile(pool, { ...pair, kind: "copy", replaces: replace, signal: request.signal });
    return jsonResponse({ job: null });
  });
  serve(app, folderApi.freeze, async ({ body: { at, ...given }, query }) => {
    const from = allowed(checkOldName(given.from.replace(/\/?$/, "/")));
    const to = checkedFolder(given.to);
    const operation = { kind: "freeze", from, to, at } as const;
    const outcome = await runOrFollow(services, { query, operation });
    const { isDone, job } = outcome;
    return jsonResponse(isDone ? { isDone, dataSet: dataSetOf(outcome, to) } : { isDone, job });
  });
}

/** The data set that a finished freeze has made. @throws {SkyringError} if it has no CID */
export function dataSetOf(
  { frozen, bytes, stayed: [failure], failed }: Outcome,
  name: string,
): Shaped<typeof dataSetShape> {
  if (frozen !== undefined) {
    return { name, ...frozen, warnings: [...frozen.warnings], rewrittenBytes: bytes };
  }
  const others = failed > 1 ? ` (and ${counted(failed - 1, "other error")})` : "";
  const text = failure === undefined
    ? `Cannot find the data set ${name}: it was deleted or renamed in the meantime`
    : `${failure.detail}${others}. ${name} is unfinished, and has no CID. Delete it to try again`;
  const code = failure?.code === "full" ? "full" : "conflict";
  throw new SkyringError(code, text, { data: { name } });
}
