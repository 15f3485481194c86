// The list of a folder, and the page of one file.

import { reaches } from "../../../../shared/access/address/reach.ts";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import { folderOf } from "../../../../shared/base/name.ts";
import { listed } from "../../../../shared/base/words.ts";
import { whyNotAccept } from "../../../../shared/jobs/undo/hold.ts";
import { FileGone, FilePage, FilePart } from "../../../../web/pages/files/file.tsx";
import { type ActionResult, FilesPage, FilesPart } from "../../../../web/pages/files/files.tsx";
import { mayBeOutdated } from "../views/file_views.ts";
import { RowMenuPage } from "../../../../web/pages/files/row_menu.tsx";
import { baseOf } from "../../../../web/pages/base/words.ts";
import { may } from "../../../../shared/access/people/rights.ts";
import { ShareGone, ShareState } from "../../../../web/pages/files/share_box.tsx";
import { seeOther } from "../../app/page_answer.ts";
import { queryInteger, queryTime } from "../../http/requests.ts";
import { type App, openTo } from "../../app/routes.ts";
import { linksToDeleted } from "../access/links.ts";
import { page, part, type Ui } from "../base/page_routes.ts";
import { undoForm } from "./undo_offers.ts";
import { findSplit } from "../../../engine/jobs/folders/split_folders.ts";
import type { SplitView } from "../../../../web/pages/files/split_notice.tsx";

/**
 * How long after an action a page still shows the action's result message. The limit keeps an old
 * message from reappearing when the page is reloaded or opened from a bookmark.
 */
const reportMsMax = 120_000;

/** Adds both pages, and their live parts. */
export function routeFilePages(app: App, ui: Ui): void {
  const { services, views, files } = ui;
  openTo(app, "member").get("/ui/files", async ({ req }) => {
    const moved = await redirectIfRenamed(ui, req.raw);
    if (moved !== undefined) return moved;
    const view = await files.list(req.raw);
    const said = {
      split: await splitOf(ui, view.prefix),
      ...await afterRename(ui, req.raw),
      ...afterRelease(ui, Number(req.query("released"))),
      ...await afterDeletion(ui, new URL(req.url).searchParams),
    };
    return await page(
      ui,
      req.raw,
      (frame) => FilesPage({ view, frame, ...said }),
    );
  });
  openTo(app, "member").get("/ui/part/files", async ({ req }) => {
    return await redirectIfRenamed(ui, req.raw) ??
      await part(req.raw, FilesPart({ view: await files.list(req.raw) }));
  });
  openTo(app, "member").get("/ui/files/location", async ({ req }) => {
    const [folder = "", text] = [req.query("folder"), req.query("since")];
    const since = text ? queryTime(text, "since") : undefined;
    const tracked = await services.undoFor(services.caller).trackFolder({ folder, since });
    return Response.json(tracked);
  });
  openTo(app, "member").get("/ui/files/menu", ({ req }) => {
    const name = nameOf(req.raw);
    const mayChange = may(services.caller, "write", name);
    const view = {
      name,
      folder: req.query("folder") ?? "",
      mayChange,
      stale: mayBeOutdated(services),
    };
    return page(ui, req.raw, (frame) => RowMenuPage({ view, frame }));
  });
  openTo(app, "member").get(
    "/ui/file",
    async ({ req }) =>
      await redirectIfRenamed(ui, req.raw) ?? page(ui, req.raw, async (frame) => (
        FilePage({ view: await files.one(nameOf(req.raw), windowOf(req.raw)), frame })
      )),
  );
  openTo(app, "member").get("/ui/part/file", async ({ req }) => {
    const moved = await redirectIfRenamed(ui, req.raw);
    if (moved !== undefined) return moved;
    const name = nameOf(req.raw);
    const view = await undefinedIf(
      "not_found",
      files.one(name, { ...windowOf(req.raw), isPart: true }),
    );
    const isMember = services.caller.role !== "admin";
    return part(req.raw, view === undefined ? FileGone({ name, isMember }) : FilePart({ view }));
  });
  openTo(app, "member").get("/ui/part/share", async ({ req }) => {
    const file = await undefinedIf(
      "not_found",
      services.pool.stat(nameOf(req.raw), { copies: "estimate", stale: true }),
    );
    if (file === undefined) return part(req.raw, ShareGone());
    const copiesKnown = views.copiesKnown();
    const isMember = services.caller.role !== "admin";
    const reach = reaches.find((one) => one === req.query("reach")) ?? "anyone";
    const nodes = views.members().size;
    return part(req.raw, ShareState({ file, nodes, copiesKnown, isMember, reach }));
  });
}

/** The current name of a form's folder, which may have been renamed while its page was open. */
export async function currentFolder({ services }: Ui, folder: string | null): Promise<string> {
  return folder?.endsWith("/") && await services.undoFor(services.caller).findNewName(folder) ||
    (folder ?? "");
}

/**
 * Redirects a request for a renamed file or folder to its new name, so that bookmarks and open
 * pages keep working. Returns undefined if no new name is found.
 */
async function redirectIfRenamed(
  { services }: Ui,
  request: Request,
): Promise<Response | undefined> {
  const { pathname, searchParams: query } = new URL(request.url);
  const field = pathname.endsWith("/files") ? "prefix" : "name";
  const old = query.get(field) ?? "";
  if (old.endsWith("/") !== (field === "prefix")) return undefined;
  // An unreadable rename record must not hide a newer file of that name.
  const name = await undefinedIf("corrupt", services.undoFor(services.caller).findNewName(old));
  if (name === undefined) return undefined;
  query.set(field, name);
  query.delete("cursor");
  if (field === "prefix") query.set("formerly", old);
  const address = `${pathname.replace("/part/", "/")}?${query}`;
  if (!pathname.includes("/part/")) return seeOther(address);
  return new Response(null, {
    status: 204,
    headers: { "hx-redirect": address },
  });
}

/**
 * Builds the "has been renamed" notice after a redirect. Anyone can put an old name in the URL, so
 * the notice appears only if that rename really happened.
 */
async function afterRename({ services }: Ui, request: Request): Promise<ActionResult> {
  const query = new URL(request.url).searchParams;
  const old = query.get("formerly");
  const name = old === null ? undefined : await services.undoFor(services.caller).findNewName(old);
  return name === query.get("prefix") ? { told: `${old} has been renamed to ${name}.` } : {};
}

async function splitOf({ services }: Ui, prefix: string): Promise<SplitView | undefined> {
  const { own, caller, operations } = services;
  const split = await findSplit(own, prefix);
  if (split === undefined || split.hasAllMoved || !may(caller, "list", prefix)) return undefined;
  const { other, job } = split;
  const mayUndo = job !== undefined && await operations.undoOf(caller, job) !== undefined;
  return { other: may(caller, "read", other) ? other : undefined, job: mayUndo ? job : undefined };
}

/** A file's page leads to the list after it has deleted the file. */
async function afterDeletion(ui: Ui, query: URLSearchParams): Promise<ActionResult> {
  const [name, since] = [query.get("deleted"), Number(query.get("since"))];
  if (name === null || !(ui.services.now() - since < reportMsMax)) return {};
  const operation = query.get("operation") ?? "";
  const undo = undoForm({ operation, since, deleted: [name], isExact: true }, {
    folder: folderOf(name),
    files: 1,
  });
  return { told: `${baseOf(name)} was deleted.`, undo, links: await linksToDeleted(ui, [name]) };
}

/**
 * Builds the message shown after a hold (protection of a folder's earlier versions) is released.
 * The message lists the folders that are still on hold.
 */
function afterRelease({ services }: Ui, releasedAt: number): ActionResult {
  if (!(services.now() - releasedAt < reportMsMax)) return {};
  const holds = services.undoFor(services.caller).holds();
  if (holds.length === 0) return { told: "The hold was released." };
  const folders = listed([...new Set(holds.map(({ folder }) => folder))]);
  const needsAdmin = holds.every((hold) => whyNotAccept(services.caller, hold) !== undefined);
  const advice = needsAdmin ? " Only an admin can release the rest early." : "";
  return { told: `The hold was released. Still on hold: ${folders}.${advice}` };
}

function nameOf(request: Request): string {
  return new URL(request.url).searchParams.get("name") ?? "";
}

function windowOf(request: Request): { readonly from: number } {
  const text = new URL(request.url).searchParams.get("from") ?? "0";
  return { from: queryInteger(text, { name: "from", min: 0, max: 1e9 }) };
}
