// Actions on the files and folders that a visitor selected in the list: move or rename, copy,
// delete, share, and download as one archive. They are plain forms, so they work without script.

import { hasCode, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { allowed, checkName } from "../../../../shared/base/name.ts";
import { FilesPage } from "../../../../web/pages/files/files.tsx";
import type { ShareLink } from "../../../../web/pages/base/file_view.ts";
import { filesHref } from "../../../../web/pages/files/file_list.tsx";
import { TransferPage } from "../../../../web/pages/files/transfer.tsx";
import { baseOf, counted } from "../../../../web/pages/base/words.ts";
import type { AttachedView } from "../../../../web/pages/files/files_view.ts";
import { parentOf } from "../../../../shared/folders/attachment.ts";
import type { Outcome } from "../../../engine/folders/operations.ts";
import { checkedFolder } from "../../rest/folders.ts";
import { keepFolder } from "../../../engine/files/folder_marks.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import { archiveFilesMax, filesUnder, titleOf } from "../../../engine/links/picked_files.ts";
import { type App, openTo } from "../../app/routes.ts";
import { archiveOf } from "../../rest/archive.ts";
import { linkByForm } from "../access/links.ts";
import { formParts } from "../../http/form_parts.ts";
import { readForm } from "../../app/form_fields.ts";
import { seeOther, uiResponse } from "../../app/page_answer.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { runOrShowJob } from "./jobs.ts";

/** The names of a folder in which all is selected come back from the page "Move". */
const picksBytesMax = 8 * 1_024 * 1_024;

/** The folder's page lists all that has moved with it. */
const linesTold = 5;

/** Adds the routes. @throws never */
export function routePicked(app: App, ui: Ui): void {
  openTo(app, "member").post("/ui/files/folder", async ({ req }) => {
    const fields = await readForm(req.raw);
    const folder = (fields.get("folder") ?? "") +
      (fields.get("name") ?? "").replace(/^\/|\/$/g, "");
    const made = allowed(checkName(folder));
    await keepFolder(made, ui.services.pool);
    return seeOther(filesHref({ prefix: `${made}/` }));
  });
  openTo(app, "member").post("/ui/files/upload", ({ req }) => upload(ui, req.raw));
  openTo(app, "member").post("/ui/files/detach", async ({ req }) => {
    const fields = await readForm(req.raw);
    const folder = checkedFolder(fields.get("folder"));
    const { operations, caller } = ui.services;
    const detachment = { names: [folder], detaches: "all", keepsNames: true } as const;
    await operations.run(caller, { kind: "delete", ...detachment });
    return await remove(ui, {
      fields,
      picks: [folder],
      folder: parentOf(folder),
      request: req.raw,
    });
  });
  const selected = "/ui/files/:order{move|copy|delete|archive|share}";
  openTo(app, "member").post(selected, async ({ req }) => {
    const fields = await readForm(req.raw, picksBytesMax);
    const picks = await picksOf(fields, ui.services.pool);
    const folder = fields.get("folder") ?? "";
    if (picks.some((pick) => pick === "" || pick === "/") || picks.length === 0) {
      throw new SkyringError("bad_request", "Cannot do this: no file is selected");
    }
    const order = { fields, picks, folder, request: req.raw };
    const { pool } = ui.services;
    switch (req.param("order")) {
      case "archive":
        return archiveOf(await filesUnder(pool, { ...order, limit: archiveFilesMax }), {
          pool,
          name: titleOf(order) ?? "files",
          signal: req.raw.signal,
        });
      case "share":
        return await share(ui, order);
      case "delete":
        return await remove(ui, order);
      default:
        return await transfer(ui, order, req.param("order") === "copy" ? "copy" : "move");
    }
  });
}

/** The upload of a browser without script. It cannot ask, so it replaces no file. */
async function upload(ui: Ui, request: Request): Promise<Response> {
  const folder = new URL(request.url).searchParams.get("folder") ?? "";
  let files = 0;
  for await (const { filename, bytes } of formParts(request)) {
    const name = allowed(checkName(folder + (filename ?? "")));
    const options = { name, condition: { kind: "absent" }, signal: request.signal } as const;
    if (
      await undefinedIf("precondition_failed", ui.services.pool.push(bytes, options)) === undefined
    ) {
      const text = `Cannot upload ${name}: there is a file of that name. ` +
        `${counted(files, "file", "was")} uploaded before it`;
      throw new SkyringError("conflict", text);
    }
    files++;
  }
  return await listAfter(ui, { request }, {
    folder,
    told: `${counted(files, "file", "was")} uploaded.`,
  });
}

/** The selected names. `all` stands for everything directly below a prefix, on all pages. */
async function picksOf(fields: URLSearchParams, pool: Pool): Promise<string[]> {
  const all = fields.get("all");
  if (all === null) return [...new Set(fields.getAll("pick"))];
  const { folders, files, isWhole } = await pool.level(all);
  if (!isWhole) throw new SkyringError("too_large", "Cannot select all: there are too many files");
  return [...folders.map(({ prefix }) => prefix), ...files.map(({ name }) => name)];
}

interface Order {
  readonly fields: URLSearchParams;
  readonly picks: readonly string[];
  /** The folder that the list showed. */
  readonly folder: string;
  readonly request: Request;
}

function remove(ui: Ui, order: Order): Promise<Response> {
  const { folder, picks: names } = order;
  const answer = (change: Outcome): Promise<Response> => {
    const { attached = [], hasHidden = false } = change;
    const rest = restWords(change, "deleted");
    return listAfter(ui, order, {
      folder,
      left: { attached, hasHidden },
      // The list itself reports the deletion of a single file.
      ...(change.files === 1 && rest === "" ? {} : {
        told: `${wasWords(change)} deleted.${rest} The trash keeps deleted files for a while.`,
      }),
    });
  };
  return runOrShowJob(ui, { kind: "delete", names }, { folder, answer });
}

/** Moves or copies the selection. Without a target, it returns the page that asks for one. */
async function transfer(ui: Ui, order: Order, kind: "move" | "copy"): Promise<Response> {
  const { fields, picks, folder, request } = order;
  const into = fields.get("into");
  if (into === null) {
    return await page(ui, request, (frame) => (
      TransferPage({ kind, picks, folder, frame: { ...frame, here: "/ui/files" } })
    ));
  }
  const target = into.normalize("NFC").replace(/^\/+|\/+$/g, "");
  const as = picks.length === 1 ? fields.get("as") : null;
  const pairs = picks.map((from) => ({
    from,
    to: [target, as ?? baseOf(from)].filter((part) => part !== "").join("/"),
  }));
  // After a move by drag and drop, the page still shows the folder that the files came from.
  const shown = fields.has("stay") ? folder : target === "" ? "" : `${target}/`;
  const answer = (change: Outcome): Promise<Response> => {
    const told = `${wasWords(change)} ${kind === "move" ? "moved" : "copied"}.` +
      restWords(change, kind === "move" ? "moved" : "copied") +
      sentence("Moved along", change.carried) + sentence("Removed", change.ended);
    return listAfter(ui, order, { folder: shown, told });
  };
  const operation = { kind, pairs, onTaken: "keep", isConfirmed: fields.has("confirm") } as const;
  try {
    return await runOrShowJob(ui, operation, { folder: shown, answer });
  } catch (error) {
    const obstacles = hasCode(error, "conflict") ? error.data["obstacles"] : undefined;
    if (!Array.isArray(obstacles)) throw error;
    const asked = { into: target, as, obstacles };
    const frame = { ...ui.views.frame(request), here: "/ui/files" };
    const html = String(TransferPage({ kind, picks, folder, asked, frame }));
    return uiResponse(html, { request, status: 409 });
  }
}

function sentence(label: string, lines: readonly string[] = []): string {
  const more = lines.length > linesTold ? ` and ${lines.length - linesTold} more` : "";
  return lines.length === 0 ? "" : ` ${label}: ${lines.slice(0, linesTold).join(", ")}${more}.`;
}

function wasWords({ files, stayed }: Outcome): string {
  if (files === 0 && stayed.length === 0) return "The empty folder was";
  return `${counted(files, "file")} ${files === 1 ? "was" : "were"}`;
}

function restWords({ stayed: [first], failed }: Outcome, verb: string): string {
  if (first === undefined) return "";
  const others = failed > 1 ? ` and ${counted(failed - 1, "other")} were` : " was";
  return ` ${first.name}${others} not ${verb}. ${first.detail}.`;
}

/** The list of a folder, with what the order did. */
async function listAfter(
  ui: Ui,
  { request }: Pick<Order, "request">,
  { folder, ...said }: {
    readonly folder: string;
    readonly told?: string;
    readonly left?: AttachedView;
    readonly share?: ShareLink & { readonly title: string };
  },
): Promise<Response> {
  const here = folder === "" ? "/ui/files" : `/ui/files?${new URLSearchParams({ prefix: folder })}`;
  const shown = new Request(new URL(here, request.url), { headers: request.headers });
  return await page(ui, request, async (frame) => (
    FilesPage({ view: await ui.files.list(shown), frame: { ...frame, here }, ...said })
  ));
}

async function share(ui: Ui, order: Order): Promise<Response> {
  const { request, fields, picks: names, folder } = order;
  const { share, files } = await linkByForm(ui, { request, fields, names, kind: "files" });
  const title = `A link to ${counted(files, "file")}`;
  return await listAfter(ui, order, { folder, share: { ...share, title } });
}
