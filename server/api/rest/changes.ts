// The route of the change feed, with which a client keeps a listing up to date.

import { changesAnswer, changeWaitSecondsMax } from "../../../shared/api/change_answers.ts";
import { isOn, text, whole } from "../../../shared/api/fields.ts";
import { pageLimitMax } from "../../../shared/api/parameters.ts";
import { type App, pageQuery, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { queryInteger } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { staleHeader } from "./file_pull.ts";

/**
 * The header that marks a long poll's response. The server authenticates the caller again before
 * sending such a response, since their key may have been revoked during the wait.
 */
export const waitedHeader = "skyring-waited";

/** Adds the route. */
export function routeChanges(app: App, { changes, caller }: Services): void {
  route(app, "GET /api/changes", {
    summary: "Files that have changed since a cursor; status 410 means that you must list again",
    access: "member",
    query: {
      prefix: text,
      ...pageQuery,
      wait: whole(0, changeWaitSecondsMax),
      checkpoint: isOn,
      replay: text,
    },
    gives: changesAnswer,
    handle: async ({ req }) => {
      const { prefix = "", cursor, limit = String(pageLimitMax), wait = "0" } = req.query();
      const { stale, ...page } = await changes.read(caller, {
        prefix,
        cursor,
        wantsCheckpoint: req.query("checkpoint") === "1",
        replay: req.query("replay"),
        limit: queryInteger(limit, { name: "limit", min: 1, max: pageLimitMax }),
        waitMs: queryInteger(wait, { name: "wait", min: 0, max: changeWaitSecondsMax }) * 1_000,
        signal: req.raw.signal,
      });
      const headers = { ...staleHeader({ stale }), ...wait !== "0" && { [waitedHeader]: "1" } };
      return jsonResponse(page, { headers });
    },
  });
}
