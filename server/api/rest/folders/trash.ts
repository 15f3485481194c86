// /api/trash: deleted files. A change of many files handles one page per request, or runs as a job
// if the client offers to `wait` for one.

import type { Parsed } from "../../../../shared/api/endpoint.ts";
import { trashApi } from "../../../../shared/api/endpoints/trash_endpoints.ts";
import { assertNoFailure } from "../../../../shared/files/tally.ts";
import type { TrashCursor } from "../../../engine/files/version_queries.ts";
import {
  changeOnePage,
  parseTrashCursor,
  trashCursorText,
} from "../../../engine/jobs/bulk/trash_pages.ts";
import type { Outcome } from "../../../engine/jobs/folders/operations.ts";
import { findOlderTrash } from "../../../engine/jobs/folders/last_deletion.ts";
import { RestoreAccess, WithheldFiles } from "../../../engine/jobs/folders/restore_access.ts";
import { assertMay } from "../../../engine/access/people/guarded_pool.ts";
import { serve } from "../../app/serve.ts";
import { encodeCursor, pageIn } from "../../http/requests.ts";
import { jsonResponse, staleHeader } from "../../http/responses.ts";
import { runOrFollow } from "./operation_answers.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";

type ChangeQuery =
  & Parsed<typeof trashApi.restoreTrash>["query"]
  & Partial<Parsed<typeof trashApi.purgeTrash>["query"]>;

/** Adds the routes of the trash. @throws never */
export function routeTrash(app: App, services: Services): void {
  const { pool, caller } = services;
  const undo = services.undoFor(caller);
  serve(app, trashApi.listTrash, async ({ query }) => {
    const { items, next, stale = false } = await pool.deleted({ ...trashPage(query), fresh: true });
    const files = items.map(({ sharesName: _sharesName, isSuperseded: _isSuperseded, ...file }) =>
      file
    );
    return jsonResponse(
      { items: files.map(undo.withPurgeState), next: wireCursor(next) },
      { headers: staleHeader({ stale }) },
    );
  });
  serve(app, trashApi.restoreTrash, (asked) => changeTrash(services, asked));
  serve(app, trashApi.undoDeletion, (asked) => changeTrash(services, asked));
  serve(app, trashApi.listRestoreObstacles, async ({ query }) => {
    const name = query.name.normalize("NFC");
    assertMay(caller, "read", name);
    const obstacles = await new RestoreAccess(services).obstacles(name, query.at);
    return jsonResponse({ obstacles });
  });
  serve(app, trashApi.purgeTrash, (asked) => changeTrash(services, asked));
}

/** @throws {SkyringError} bad_request */
function trashPage(query: Parsed<typeof trashApi.listTrash>["query"]) {
  const { limit, after } = pageIn(query);
  const [, since, rest = after] = /^(\d{1,15})\/(.*)$/s.exec(after ?? "") ?? [];
  const page = { prefix: query.prefix.normalize("NFC"), limit, after: parseTrashCursor(rest) };
  return { ...page, since: since === undefined ? undefined : Number(since) };
}

/** Restores (POST) or purges (DELETE) deleted files. */
async function changeTrash(
  services: Services,
  { query, request }: { readonly query: ChangeQuery; readonly request: Request },
) {
  const { method, signal } = request;
  const isRestore = method === "POST";
  const change = {
    kind: isRestore ? "restore" : "purge",
    prefix: query.prefix.normalize("NFC"),
    operation: query.operation,
    since: query.since,
    to: query.to,
    isConfirmed: query.confirm,
    listsSkipped: isRestore && query.to === undefined,
    includesHeld: query.held,
    until: query.until,
  } as const;
  if (await usesJob(services, query)) {
    const outcome = await runOrFollow(services, { query, operation: change, signal });
    return jsonResponse(jobFields(outcome));
  }
  const page = trashPage(query);
  const isOpen = isRestore && (query.since ?? query.operation ?? query.cursor) === undefined;
  const olderTrash = isOpen ? await findOlderTrash(services.pool, page.prefix) : undefined;
  const since = query.since ?? olderTrash?.since ?? page.since;
  const withheld = new WithheldFiles(services, change);
  const done = await changeOnePage(services.pool, {
    ...page,
    ...change,
    since,
    signal,
    purger: services,
    withResumedAccess: (restore) =>
      services.operations.withResumedAccess(services.caller, change, restore),
    isWithheld: withheld.check,
  });
  const next = wireCursor(done.next, since);
  return jsonResponse({ ...done, ...withheld.addTo(done.taken), ...olderTrash, next });
}

async function usesJob({ pool }: Services, query: ChangeQuery): Promise<boolean> {
  if ((query.job ?? query.to) !== undefined) return true;
  if (query.wait === undefined || query.cursor !== undefined) return false;
  // A single page is not worth a job's record.
  return (await pool.deleted({ ...trashPage(query), fresh: true })).next !== null;
}

/** Clients add up the counts, so only the last response has them. */
function jobFields(outcome: Outcome) {
  const { isDone, job, stayed, files, bytes, held, foreign = 0, skipped, olderTrash } = outcome;
  if (!isDone) return { files: 0, bytes: 0, taken: [], next: null, job };
  assertNoFailure(stayed);
  const kept = { ...held > 0 && { held }, ...foreign > 0 && { foreign } };
  return { files, bytes, taken: [], ...skipped, ...olderTrash, ...kept, next: null };
}

/** A restored folder exists after the first page, so the cursor must keep its time of deletion. */
function wireCursor(next: TrashCursor | null, since?: number): string | null {
  const text = trashCursorText(next);
  return encodeCursor(text !== null && since ? `${since}/${text}` : text);
}
