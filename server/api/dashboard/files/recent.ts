// The "Recent" page. It is derived from the current files, the trash and the rename records, so it
// needs no log of its own.

import { newestFirst } from "../../../../shared/names/recent_changes.ts";
import { RecentPart, type RecentView } from "../../../../web/pages/files/recent.tsx";
import { markUploadsSeen } from "../../../engine/access/people/user_activity.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { routeLivePart, type Ui, unlessRefused } from "../base/page_routes.ts";
import { visitorOf } from "../views/file_views.ts";

/** Adds the page, and its live part. */
export function routeRecentPage(app: App, ui: Ui): void {
  const read = () => recentView(ui.services);
  routeLivePart(app, ui, {
    path: "recent",
    title: "Recent",
    seconds: 30,
    access: "member",
    read,
    Part: RecentPart,
  });
}

async function recentView(services: Services): Promise<RecentView> {
  const { pool, caller } = services;
  const { items: recent, isWhole } = await pool.recent([""], "uploads");
  await unlessRefused(markUploadsSeen(services, recent));
  const deletions = await pool.recentDeletions([""]);
  const changes = newestFirst<RecentView["changes"][number]>([
    ...await services.undoFor(caller).recentRenames(),
    ...recent.map((change) => ({ ...change, isDeletion: false })),
    ...deletions.map((change) => ({ ...change, isDeletion: true })),
  ]);
  return { now: services.now(), changes, isWhole, user: caller.name, ...await visitorOf(services) };
}
