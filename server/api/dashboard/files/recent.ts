// "Recent". It follows from the present files and the trash, so it needs no log of its own, and
// shows nothing that the visitor could not list.

import { newestFirst, RecentChanges } from "../../../../shared/names/recent_changes.ts";
import { RecentPage, RecentPart, type RecentView } from "../../../../web/pages/files/recent.tsx";
import { allowedBelow } from "../../../../shared/people/rights.ts";
import { markUploadsSeen } from "../../../engine/people/user_activity.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { routeLive, type Ui, unlessRefused } from "../base/page_routes.ts";
import { visitorOf } from "../views/file_views.ts";

/** Of each folder that the visitor was given. */
const deletedMax = 500;

/** Adds the page, and its live part. */
export function routeRecentPage(app: App, ui: Ui): void {
  const read = () => recentView(ui.services);
  routeLive(app, ui, {
    path: "recent",
    access: "member",
    read,
    Page: RecentPage,
    Part: RecentPart,
  });
}

async function recentView(services: Services): Promise<RecentView> {
  const { pool, caller } = services;
  const { recent, isWhole } = await pool.level("");
  await unlessRefused(markUploadsSeen(services, recent));
  const deletions = new RecentChanges();
  for (const prefix of allowedBelow(caller, { action: "list", prefix: "" })) {
    const { items } = await pool.deleted({ prefix, limit: deletedMax });
    for (const { name, deletedAt: at, deletedBy: by } of items) {
      if (!name.endsWith("/")) deletions.add({ name, at, by });
    }
  }
  const changes = newestFirst([
    ...recent.map((change) => ({ ...change, isDeletion: false })),
    ...deletions.result().map((change) => ({ ...change, isDeletion: true })),
  ]);
  return { now: services.now(), changes, isWhole, user: caller.name, ...await visitorOf(services) };
}
