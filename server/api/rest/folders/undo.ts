// /api/holds and /api/undo: mass changes, and the restore of a folder as it was. Lists and
// downloads of a time are those of /api/files, with `at`.

import { undoApi } from "../../../../shared/api/endpoints/undo_endpoints.ts";
import { culpritOf, keyIdsOf } from "../../../../shared/jobs/undo/hold.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { jsonResponse } from "../../http/responses.ts";

/** Adds the routes. */
export function routeUndo(app: App, services: Services): void {
  const undo = services.undoFor(services.caller);
  serve(app, undoApi.listHolds, () => {
    const { role, name } = services.caller;
    const holds = undo.holds().map((held) => {
      const { keyId: _, otherKeyIds: _others, dismissedBy: _users, ...shown } = held;
      const hold = { ...shown, grade: held.grade ?? undefined };
      if (role !== "admin" && hold.by !== name) return { ...hold, keyIds: [] };
      return { ...hold, keyIds: keyIdsOf(held), undoBy: culpritOf(held) };
    });
    const items = [...Map.groupBy(holds, ({ folder }) => folder).values()].flatMap((all) => {
      const changes = all.map(({ folder: _, ...change }) => change);
      return all.slice(0, 1).map((first) => ({ ...first, changes }));
    });
    return jsonResponse({ items, next: null });
  });
  serve(app, undoApi.acceptMassChange, async ({ query }) => {
    await undo.accept(query.folder, { id: query.change, always: query.always });
  });
  serve(app, undoApi.planUndo, async ({ query, request }) => {
    const { folder, at, by, "trash-newer": trashesNewer } = query;
    const plan = await undo.plan({ folder, at, by, trashesNewer }, request.signal);
    // In the API, `obstacles` includes the warnings.
    const obstacles = plan.obstacles?.concat(plan.warnings ?? []);
    return jsonResponse({ ...plan, ...obstacles && { obstacles } });
  });
  serve(app, undoApi.startUndo, async ({ body }) => {
    const { trashNewer = false, confirm, ...asked } = body;
    const job = await undo.start({
      ...asked,

      trashesNewer: trashNewer,
      isConfirmed: confirm,
    });
    return jsonResponse(job, { status: 202 });
  });
  serve(app, undoApi.listRestores, async ({ query }) => {
    const { folder, since, author } = query;
    return jsonResponse(await undo.restores(folder, { since, author }));
  });
}
