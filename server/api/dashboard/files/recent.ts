// Reads the recent changes. They are derived from the current files, the trash and the rename
// records, so they need no log of their own.

import { visitorName } from "../../../../shared/access/people/account_forms.ts";
import { homeOf } from "../../../../shared/access/people/rights.ts";
import { tokenAuthor } from "../../../../shared/jobs/undo/authors.ts";
import { joinHours, joinPages, newestFirst } from "../../../../shared/names/recent_changes.ts";
import type { RecentFilter, RecentView } from "../../../../web/pages/files/recent.tsx";
import { linkUploads, markUploadsSeen } from "../../../engine/access/people/user_activity.ts";
import { viewSharing } from "../../../engine/team/shares/sharing.ts";
import type { Services } from "../../app/services.ts";
import { queryTime } from "../../http/requests.ts";
import { checkedFolder } from "../../rest/folders/folders.ts";
import { unlessRefused } from "../base/page_routes.ts";
import { visitorOf } from "../views/file_views.ts";

/** The filter offers this many subfolders, besides those of the changes on the page. */
const folderChoicesMax = 100;

function parseFilter(query: URLSearchParams): RecentFilter {
  const folder = query.get("folder");
  const before = query.get("before");
  return {
    folder: folder ? checkedFolder(folder.endsWith("/") ? folder : `${folder}/`) : "",
    by: query.get("by") || undefined,
    before: before ? queryTime(before, "before") : undefined,
    isDetailed: query.has("details"),
    listsFiles: query.get("details") === "files",
  };
}

/** The subfolders of the selected folder. Without one, a member also gets those of their home. */
async function folderChoices({ pool, caller }: Services, folder: string): Promise<string[]> {
  const home = folder === "" ? homeOf(caller) : undefined;
  const options = { limit: folderChoicesMax };
  const level = await pool.level(folder, options);
  const own = home === undefined ? undefined : await unlessRefused(pool.level(home, options));
  return [...level.folders, ...own?.folders ?? []].map(({ prefix }) => prefix);
}

/** The changes that the filter in `fields` selects, among those that the caller may read. */
export async function recentView(services: Services, fields: URLSearchParams): Promise<RecentView> {
  const { pool, caller } = services;
  const filter = parseFilter(fields);
  const { folder, by, before } = filter;
  const query = { ...filter, by: by === tokenAuthor ? "" : by };
  const uploads = await pool.recent([folder], query);
  if (folder === "" && before === undefined && (by ?? visitorName) === visitorName) {
    await unlessRefused(markUploadsSeen(services, (await pool.recent([""], linkUploads)).items));
  }
  const deletions = await pool.recentDeletions([folder], query);
  const renames = await services.undoFor(caller).recentRenames(folder, query);
  const { items, next } = joinPages<RecentView["changes"][number]>([
    renames,
    { ...uploads, items: uploads.items.map((one) => ({ ...one, isDeletion: false })) },
    { ...deletions, items: deletions.items.map((one) => ({ ...one, isDeletion: true })) },
  ]);
  const { users } = await viewSharing(services);
  const authors = [
    ...users.map(({ name }) => name),
    ...items.map((change) => change.by ?? tokenAuthor),
    caller.name,
    by,
  ];
  const changes = filter.isDetailed ? items : [
    ...items.filter((change) => "to" in change),
    ...joinHours(items.filter((change) => "folder" in change)),
  ];
  return {
    now: services.now(),
    filter,
    changes: newestFirst(changes),
    next,
    authors: [...new Set(authors)].filter((name) => name !== undefined),
    folders: await folderChoices(services, folder),
    isWhole: uploads.isWhole,
    user: caller.name,
    ...await visitorOf(services),
  };
}
