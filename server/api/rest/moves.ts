// POST /api/moves: renames a file or a folder. A large folder takes several requests.

import * as v from "valibot";
import { movedAnswer } from "../../../shared/api/file_answers.ts";
import { allowed, checkOldName } from "../../../shared/base/name.ts";
import { moveAll, orRefusal, timeLimit } from "../../engine/files/moves.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { type App, route } from "./routes.ts";
import type { Services } from "./services.ts";

/** Proxies and clients give up on a silent node after 30 to 60 seconds. */
const turnMs = 15_000;

const moveBody = v.strictObject({
  from: v.pipe(v.string(), v.description("A file, or a folder with a slash at its end")),
  to: v.string(),
  replace: v.pipe(
    v.optional(v.boolean(), false),
    v.description("Replaces a file that has the new name, and merges two folders"),
  ),
});

/** Adds the route. */
export function routeMoves(app: App, { pool }: Services): void {
  route(app, "POST /api/moves", {
    summary: "Renames a file or a folder, with dates and versions",
    body: moveBody,
    gives: movedAnswer,
    handle: async ({ req: { raw } }) => {
      const { from, to, replace } = await readJson(raw, moveBody);
      const outcome = await moveAll(pool, {
        pairs: [{ from: allowed(checkOldName(from)), to }],
        onTaken: replace ? "replace" : "refuse",
        caller: { signal: raw.signal },
        goesOn: timeLimit(turnMs),
      });
      const { files, stayed, isDone } = from.endsWith("/") ? outcome : orRefusal(outcome);
      const told = stayed.map(({ name, error }) => ({
        name,
        code: error.code,
        detail: error.message,
      }));
      return jsonResponse({ files, stayed: told, isDone });
    },
  });
}
