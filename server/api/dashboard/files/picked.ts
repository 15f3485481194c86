// Orders about the files and folders that a visitor selected in the list: move or rename, delete,
// download as one archive. They are plain forms, so they work without script.

import { hasCode, isRefusal, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { allowed, checkName } from "../../../../shared/base/name.ts";
import { FilesPage } from "../../../../web/pages/files/files.tsx";
import type { ShareLink } from "../../../../web/pages/base/file_view.ts";
import { filesHref } from "../../../../web/pages/files/file_list.tsx";
import { MovePage } from "../../../../web/pages/files/move.tsx";
import { baseOf, counted } from "../../../../web/pages/base/words.ts";
import type { AttachedView } from "../../../../web/pages/files/files_view.ts";
import { parentOf } from "../../../../shared/folders/attachment.ts";
import { moveBegunAt, type Outcome, type Pair, timeLimit } from "../../../engine/files/moves.ts";
import { deleteAll, detachFolder } from "../../../engine/folders/folder_removal.ts";
import { type FolderJob, startFolderJob } from "../../../engine/folders/folder_jobs.ts";
import { renameAll } from "../../../engine/folders/folder_renames.ts";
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

/** The page must answer before the browser gives up. A job does what is left after this time. */
const orderMs = 20_000;
/** The names of a folder in which all is selected come back from the page "Move". */
const picksBytesMax = 8 * 1_024 * 1_024;

/** A job's record has room for a selection of so many names. */
const jobNamesMax = 32;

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
    await detachFolder(ui.services, folder);
    return await remove(ui, {
      fields,
      picks: [folder],
      folder: parentOf(folder),
      request: req.raw,
    });
  });
  openTo(app, "member").post("/ui/files/:order{move|delete|archive|share}", async ({ req }) => {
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
        return await move(ui, order);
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

/** The caller has no signal, because closing the browser must not leave a folder half changed. */
function untilLate() {
  return { caller: {}, goesOn: timeLimit(orderMs) };
}

/** Hands an unfinished operation to a job, if it can. @returns what to tell the user */
async function continueAsJob(ui: Ui, job: FolderJob | undefined, files: number): Promise<string> {
  const isMove = job?.kind !== "delete";
  const progress = files === 0 ? "" : ` ${counted(files, "file", "was")} done so far.`;
  const fits = job !== undefined && (job.kind === "move" || job.names.length <= jobNamesMax);
  if (!fits || !await tryToStart(ui, job)) {
    return `The ${isMove ? "move" : "deletion"} is not finished.${progress} ` +
      "Select the remaining items and repeat it.";
  }
  return `The ${isMove ? "move" : "deletion"} continues in the background.${progress} ` +
    "You can close this page.";
}

/** A refusal is no error here, because the page must still say how far the operation came. */
async function tryToStart(ui: Ui, job: FolderJob): Promise<boolean> {
  try {
    await startFolderJob(ui.services, job);
    return true;
  } catch (error) {
    if (isRefusal(error)) return false;
    throw error;
  }
}

async function remove(ui: Ui, order: Order): Promise<Response> {
  const job: FolderJob = { kind: "delete", names: [...order.picks], startedAt: ui.services.now() };
  const change = await deleteAll(ui.services, { names: order.picks, ...untilLate() });
  if (!change.isDone) {
    const told = await continueAsJob(ui, job, change.files);
    return await listAfter(ui, order, { folder: order.folder, told });
  }
  const rest = restWords(change);
  return await listAfter(ui, order, {
    folder: order.folder,
    left: change,
    // The list says it itself of a single file.
    ...(change.files === 1 && rest === "" ? {} : {
      told: `${wasWords(change)} deleted.${rest} The trash keeps deleted files for a while.`,
    }),
  });
}

/** Without a target, the answer is the page that asks for it. */
async function move(ui: Ui, order: Order): Promise<Response> {
  const { fields, picks, folder, request } = order;
  const into = fields.get("into");
  if (into === null) {
    return await page(ui, request, (frame) => (
      MovePage({ picks, folder, frame: { ...frame, here: "/ui/files" } })
    ));
  }
  const target = into.normalize("NFC").replace(/^\/+|\/+$/g, "");
  const as = picks.length === 1 ? fields.get("as") : null;
  const pairs = picks.map((from) => ({
    from,
    to: [target, as ?? baseOf(from)].filter((part) => part !== "").join("/"),
  }));
  const wish = { pairs, onTaken: "keep", isConfirmed: fields.has("confirm") } as const;
  try {
    const change = await renameAll(ui.services, { ...wish, ...untilLate() });
    const progress = change.isDone
      ? `${wasWords(change)} moved.${restWords(change)}`
      : await continueAsJob(ui, await moveJobOf(ui, wish), change.files);
    const told = progress +
      sentence("Moved along", change.carried) + sentence("Ended", change.ended);
    // After a move by drag and drop, the page still shows the folder that the files came from.
    const shown = fields.has("stay") ? folder : target === "" ? "" : `${target}/`;
    return await listAfter(ui, order, { folder: shown, told });
  } catch (error) {
    const obstacles = hasCode(error, "conflict") ? error.data["obstacles"] : undefined;
    if (!Array.isArray(obstacles)) throw error;
    const asked = { into: target, as, obstacles };
    const frame = { ...ui.views.frame(request), here: "/ui/files" };
    return uiResponse(String(MovePage({ picks, folder, asked, frame })), { request, status: 409 });
  }
}

/** Only the move of a single folder can resume, since its markers say that it has begun. */
async function moveJobOf(
  { services: { pool } }: Ui,
  { pairs: [pair, ...others], isConfirmed }: {
    readonly pairs: readonly Pair[];
    readonly isConfirmed: boolean;
  },
): Promise<FolderJob | undefined> {
  if (pair === undefined || others.length > 0 || !pair.from.endsWith("/")) return undefined;
  const folders = { from: pair.from, to: `${pair.to.replace(/\/+$/, "").normalize("NFC")}/` };
  if (await moveBegunAt(pool, folders) === undefined) return undefined;
  return { kind: "move", ...folders, onTaken: "keep", isConfirmed };
}

function sentence(label: string, lines: readonly string[]): string {
  const more = lines.length > linesTold ? ` and ${lines.length - linesTold} more` : "";
  return lines.length === 0 ? "" : ` ${label}: ${lines.slice(0, linesTold).join(", ")}${more}.`;
}

function wasWords({ files, stayed }: Outcome): string {
  if (files === 0 && stayed.length === 0) return "The empty folder was";
  return `${counted(files, "file")} ${files === 1 ? "was" : "were"}`;
}

function restWords({ stayed }: Outcome): string {
  const [first] = stayed;
  const others = stayed.length > 1 ? ` and ${counted(stayed.length - 1, "other")} stay` : " stays";
  const why = ["exists", "precondition_failed"].includes(first?.error.code ?? "")
    ? ": the name is taken, or the file has changed"
    : `. ${first?.error.message}`;
  return first === undefined ? "" : ` ${first.name}${others}${why}.`;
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
