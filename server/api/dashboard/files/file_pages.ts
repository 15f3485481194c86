// The list of a folder, and the page of one file.

import { reaches } from "../../../../shared/access/address/reach.ts";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import { FileGone, FilePage, FilePart } from "../../../../web/pages/files/file.tsx";
import { FilesPage, FilesUpdate } from "../../../../web/pages/files/files.tsx";
import { mayBeOutdated } from "../views/file_views.ts";
import { RowMenuPage } from "../../../../web/pages/files/row_menu.tsx";
import { may } from "../../../../shared/access/people/rights.ts";
import { ShareGone, ShareState } from "../../../../web/pages/files/share_box.tsx";
import { seeOther } from "../../app/page_answer.ts";
import { queryInteger, queryTime } from "../../http/requests.ts";
import { chosenEncoding } from "../../http/stored_text.ts";
import { type App, openTo } from "../../app/routes.ts";
import { page, part, type Ui } from "../base/page_routes.ts";
import { findSplit } from "../../../engine/jobs/folders/split_folders.ts";
import type { SplitView } from "../../../../web/pages/files/split_notice.tsx";
import { parentOf } from "../../../../shared/base/paths.ts";
import { frozenPlaceOf } from "../../../engine/files/frozen_folders.ts";

/** Adds both pages, and their live parts. */
export function routeFilePages(app: App, ui: Ui): void {
  const { services, files } = ui;
  openTo(app, "member").get("/ui/files", async ({ req }) => {
    const moved = await redirectIfRenamed(ui, req.raw);
    if (moved !== undefined) return moved;
    const view = await files.list(req.raw);
    const said = {
      split: await splitOf(ui, view.prefix),
      renamed: await afterRename(ui, req.raw),
    };
    return await page(
      ui,
      req.raw,
      (frame) => FilesPage({ view, frame, ...said }),
    );
  });
  openTo(app, "member").get("/ui/part/files", async ({ req }) => {
    return await redirectIfRenamed(ui, req.raw) ??
      await part(req.raw, FilesUpdate({ view: await files.list(req.raw) }));
  });
  openTo(app, "member").get("/ui/files/location", async ({ req }) => {
    const [folder = "", text] = [req.query("folder"), req.query("since")];
    const since = text ? queryTime(text, "since") : undefined;
    const tracked = await services.undoFor(services.caller).trackFolder({ folder, since });
    return Response.json(tracked);
  });
  openTo(app, "member").get("/ui/files/menu", async ({ req }) => {
    const name = nameOf(req.raw);
    const mayChange = may(services.caller, "write", name) &&
      await frozenPlaceOf(services.pool, parentOf(name)) === undefined;
    const view = {
      name,
      folder: req.query("folder") ?? "",
      list: req.query("list") ?? "",
      mayChange,
      stale: mayBeOutdated(services),
    };
    return page(ui, req.raw, (frame) => RowMenuPage({ view, frame }));
  });
  routeOneFile(app, ui);
}

function routeOneFile(app: App, ui: Ui): void {
  const { services, views, files } = ui;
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
    return part(
      req.raw,
      view === undefined
        ? FileGone({ name, isMember })
        : FilePart({ view, shown: req.query("shown") }),
    );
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
export async function redirectIfRenamed(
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
async function afterRename({ services }: Ui, request: Request): Promise<string | undefined> {
  const query = new URL(request.url).searchParams;
  const old = query.get("formerly");
  const name = old === null ? undefined : await services.undoFor(services.caller).findNewName(old);
  return name === query.get("prefix") ? `${old} has been renamed to ${name}.` : undefined;
}

async function splitOf({ services }: Ui, prefix: string): Promise<SplitView | undefined> {
  const { own, caller, operations } = services;
  const split = await findSplit(own, prefix);
  if (split === undefined || split.hasAllMoved || !may(caller, "list", prefix)) return undefined;
  const { other, job } = split;
  const mayUndo = job !== null && await operations.undoOf(caller, job) !== undefined;
  return { other: may(caller, "read", other) ? other : undefined, job: mayUndo ? job : undefined };
}

function nameOf(request: Request): string {
  return new URL(request.url).searchParams.get("name") ?? "";
}

function windowOf(
  request: Request,
): { readonly from: number; readonly encoding: string | undefined } {
  const query = new URL(request.url).searchParams;
  const from = queryInteger(query.get("from") ?? "0", { name: "from", min: 0, max: 1e9 });
  return { from, encoding: chosenEncoding(query.get("encoding")) };
}
