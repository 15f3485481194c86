// /api/holds and /api/undo: mass changes, and the restore of a folder as it was. Lists and
// downloads of a time are those of /api/files, with `at`.

import { isOn, text, time } from "../../../shared/api/fields.ts";
import { jobAnswer } from "../../../shared/api/job_answers.ts";
import {
  holdListAnswer,
  restoreListAnswer,
  undoOrderShape,
  undoPlanAnswer,
} from "../../../shared/api/undo_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { culpritOf, keyIdsOf } from "../../../shared/jobs/undo/hold.ts";
import { timeMax } from "../../../shared/base/times.ts";
import type { Pool } from "../../engine/files/pool.ts";
import { withStale } from "../../engine/files/pool_reads.ts";
import { asksStale } from "../../../shared/api/stale_reads.ts";
import { type App, route, routeAction } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { urlOf } from "../http/plain_request.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";

/** Adds the routes. */
export function routeUndo(app: App, services: Services): void {
  const undo = services.undoFor(services.caller);
  route(app, "GET /api/holds", {
    summary: "Top-level folders whose earlier versions are held after a mass change",
    access: "member",
    gives: holdListAnswer,
    handle() {
      const { role, name } = services.caller;
      const holds = undo.holds().map((held) => {
        const { keyId: _, otherKeyIds: _others, dismissedBy: _users, ...hold } = held;
        if (role !== "admin" && hold.by !== name) return { ...hold, keyIds: [] };
        return { ...hold, keyIds: keyIdsOf(held), undoBy: culpritOf(held) };
      });
      const items = [...Map.groupBy(holds, ({ folder }) => folder).values()].flatMap((all) => {
        const changes = all.map(({ folder: _, ...change }) => change);
        return all.slice(0, 1).map((first) => ({ ...first, changes }));
      });
      return jsonResponse({ items, next: null });
    },
  });
  routeAction(app, "DELETE /api/holds", {
    summary: "Accepts mass changes in a top-level folder; `always` also accepts future ones",
    access: "member",
    query: { folder: text, change: text, always: isOn },
    handle: async ({ req }) => {
      const always = req.query("always") === "1";
      const [folder, id] = [req.query("folder") ?? "", req.query("change")];
      await undo.accept(folder, { id, always });
    },
  });
  route(app, "GET /api/undo", {
    summary: "The plan for restoring a folder to an earlier time",
    access: "member",
    query: { folder: text, at: time, by: text, "trash-newer": isOn },
    gives: undoPlanAnswer,
    handle: async ({ req }) => {
      const asked = { folder: req.query("folder") ?? "", at: readAt(req.query("at") ?? "") };
      const [by, trashesNewer] = [req.query("by"), req.query("trash-newer") === "1"];
      const plan = await undo.plan({ ...asked, by, trashesNewer }, req.raw.signal);
      // In the API, `obstacles` includes the warnings.
      const obstacles = plan.obstacles?.concat(plan.warnings ?? []);
      return jsonResponse({ ...plan, ...obstacles && { obstacles } });
    },
  });
  route(app, "POST /api/undo", {
    summary: "Starts the job that restores a folder to an earlier time",
    access: "member",
    body: undoOrderShape,
    gives: jobAnswer,
    statuses: [202],
    handle: async ({ req }) => {
      const { at, trashNewer = false, confirm, ...asked } = await readJson(req.raw, undoOrderShape);
      const job = await undo.start({
        ...asked,
        at: readAt(String(at)),
        trashesNewer: trashNewer,
        isConfirmed: confirm,
      });
      return jsonResponse(job, { status: 202 });
    },
  });
  route(app, "GET /api/restores", {
    summary: "Recent restores of a folder, and whether they reverted the caller's changes",
    access: "member",
    query: { folder: text, since: time, author: text },
    gives: restoreListAnswer,
    handle: async ({ req }) => {
      const { folder = "", since, author } = req.query();
      const asked = { since: since === undefined ? undefined : readAt(since), author };
      return jsonResponse(await undo.restores(folder, asked));
    },
  });
}

/** The time in a request's `at`; undefined without one. @throws {SkyringError} bad_setting */
export function timeAsked(request: Request): number | undefined {
  const at = urlOf(request).searchParams.get("at");
  return at === null ? undefined : readAt(at);
}

/** The pool whose files a request opens: with `at`, those of that time. @throws as timeAsked() */
export function poolAsked(services: Services, request: Request): Pool {
  const at = timeAsked(request);
  const stale = asksStale(urlOf(request).searchParams, services.config.staleReads);
  if (at === undefined) return withStale(services.pool, stale);
  const cid = /^"(.+)"$/.exec(request.headers.get("if-range") ?? "")?.[1];
  const open = (name: string) =>
    services.undoFor(services.caller).at(at).open(name, { cid, stale });
  const stat = async (name: string) => (await open(name)).info;
  return { ...withStale(services.pool, stale), open, stat };
}

/** A time as people and programs write it. @throws {SkyringError} bad_setting */
export function readAt(given: string): number {
  const isIso = /^\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)$/.test(given);
  const at = /^\d{1,16}$/.test(given) ? Number(given) : isIso ? Date.parse(given) : NaN;
  if (at >= 0 && at <= timeMax) return at;
  const expected = "milliseconds since the epoch, or a time such as 2026-12-31T18:30:00Z";
  throw new SkyringError("bad_setting", `Cannot use 'at': expected ${expected}`);
}
