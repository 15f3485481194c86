// Actions on the files and folders that a visitor selected in the list: move or rename, copy,
// delete, share, and download as one archive. They are plain forms, so they work without script.

import { hasCode, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { allowed, checkName, folderOf } from "../../../../shared/base/name.ts";
import { type ActionResult, FilesPage } from "../../../../web/pages/files/files.tsx";
import { filesHref } from "../../../../web/pages/files/file_list.tsx";
import { ConfirmMovePage, TransferPage } from "../../../../web/pages/files/transfer.tsx";
import { baseOf, counted } from "../../../../web/pages/base/words.ts";
import { holderLine, parentOf } from "../../../../shared/jobs/folders/attachment.ts";
import type { Outcome } from "../../../engine/jobs/folders/operations.ts";
import { checkedFolder } from "../../rest/folders/folders.ts";
import { keepFolder } from "../../../engine/files/folder_marks.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import { archiveFilesMax, filesUnder, titleOf } from "../../../engine/access/links/picked_files.ts";
import { type App, openTo } from "../../app/routes.ts";
import { archiveOf } from "../../rest/files/archive.ts";
import { linkByForm, linkChoicesIn, linksToDeleted } from "../access/links.ts";
import { formParts } from "../../http/form_parts.ts";
import { readForm, requireNoSlash } from "../../app/form_fields.ts";
import { seeOther, uiResponse } from "../../app/page_answer.ts";
import { frameFor, page, type Ui } from "../base/page_routes.ts";
import { hasFolder, isFolder } from "../../../engine/jobs/bulk/work.ts";
import { copyName } from "../../../../web/pages/files/file_sheets.tsx";
import { mayBeOutdated } from "../views/file_views.ts";
import { currentFolder } from "./file_pages.ts";
import { pickerView } from "./folder_picker.ts";
import { askToConfirm, cancelJob, runOrShowJob } from "./jobs.ts";
import { offeredFiles, revertingOperation, undoForm } from "./undo_offers.ts";
import { entryPages } from "../../../engine/files/pool_reads.ts";
import { assertNotSplit } from "../../../engine/jobs/folders/split_folders.ts";
import { revokePaused, shareAsBefore } from "../../../engine/jobs/folders/paused_access.ts";

/** The maximum number of selected items, limited because a job stores every selected name. */
const selectedMax = 50_000;

/** The names of a folder in which all is selected come back from the folder picker. */
export const picksBytesMax = 8 * 1_024 * 1_024;

/** The folder's page lists all that has moved with it. */
const linesTold = 5;

/** Adds the routes. @throws never */
export function routePicked(app: App, ui: Ui): void {
  openTo(app, "member").post("/ui/files/folder", async ({ req }) => {
    const fields = await readForm(req.raw);
    const folder = await currentFolder(ui, fields.get("folder")) +
      requireNoSlash((fields.get("name") ?? "").replace(/^\/|\/$/g, ""));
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
    const order = { fields, picks: [folder], folder: parentOf(folder), request: req.raw };
    // Revoked permissions and links cannot be restored.
    return await remove(ui, order, { offersUndo: false });
  });
  openTo(app, "member").post("/ui/files/paused", ({ req }) => changePaused(ui, req.raw));
  const selected = "/ui/files/:order{move|copy|delete|archive|share|undo}";
  openTo(app, "member").post(selected, async ({ req }) => {
    const fields = await readForm(req.raw, picksBytesMax);
    const picks = await picksOf(fields, ui.services.pool);
    const folder = fields.get("folder") ?? "";
    if (picks.some((pick) => pick === "" || pick === "/") || picks.length === 0) {
      throw new SkyringError("bad_request", "No file is selected");
    }
    const order = { fields, picks, folder, request: req.raw };
    const { pool } = ui.services;
    switch (req.param("order")) {
      case "archive": {
        for (const name of [...fields.getAll("all"), ...picks].filter(isFolder)) {
          await assertNotSplit(ui.services, name);
        }
        // The page warns on the same condition.
        const stale = mayBeOutdated(ui.services) || undefined;
        return archiveOf(await filesUnder(pool, { ...order, limit: archiveFilesMax, stale }), {
          pool,
          name: titleOf(order) ?? "files",
          request: req.raw,
        });
      }
      case "share":
        return await share(ui, order);
      case "delete":
        return await remove(ui, order);
      case "undo":
        return await revert(ui, order);
      default:
        return await transfer(ui, order, req.param("order") === "copy" ? "copy" : "move");
    }
  });
}

/** Resumes or revokes the paused links and permissions on a folder's name. */
async function changePaused(ui: Ui, request: Request): Promise<Response> {
  const fields = await readForm(request);
  const folder = checkedFolder(fields.get("folder"));
  const choice = fields.get("choice");
  if (choice !== "resume" && choice !== "revoke") {
    throw new SkyringError("bad_request", "Cannot change access: expected resume or revoke");
  }
  const items = await (choice === "resume" ? shareAsBefore : revokePaused)(ui.services, folder);
  const told = sentence(choice === "resume" ? "Resumed" : "Revoked", items.map(({ text }) => text));
  return await listAfter(ui, { request }, { folder, told });
}

/** The upload of a browser without script. It cannot ask, so it replaces no file. */
async function upload(ui: Ui, request: Request): Promise<Response> {
  const folder = await currentFolder(ui, new URL(request.url).searchParams.get("folder"));
  let files = 0;
  for await (const { filename, bytes } of formParts(request)) {
    const name = allowed(checkName(folder + (filename ?? "")));
    const options = { name, condition: { kind: "absent" }, signal: request.signal } as const;
    if (
      await undefinedIf("precondition_failed", ui.services.pool.push(bytes, options)) === undefined
    ) {
      const text = `Cannot upload ${name}: a file with that name already exists` +
        (files === 0 ? "" : `. ${counted(files, "file", "was")} uploaded before this error`);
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
  const picks: string[] = [];
  for await (const items of entryPages(pool, { prefix: all, delimiter: "/" })) {
    const names = items.map((item) => item.kind === "file" ? item.info.name : item.prefix);
    // Skip the listing's entry for the folder itself, so that only its contents are selected.
    if (picks.push(...names.filter((name) => name !== folderOf(all))) > selectedMax) {
      const text = `Cannot select more than ${counted(selectedMax, "item")}: select their folder`;
      throw new SkyringError("too_large", text);
    }
  }
  return picks;
}

interface Order {
  readonly fields: URLSearchParams;
  readonly picks: readonly string[];
  /** The folder that the list showed. */
  readonly folder: string;
  readonly request: Request;
}

function remove(ui: Ui, order: Order, { offersUndo = true } = {}): Promise<Response> {
  const { folder, picks: names } = order;
  const answer = async (change: Outcome): Promise<Response> => {
    const { attached = [], hasHidden = false, files, failed } = change;
    const isOne = names.length === 1 && files === 1 && !names[0]?.endsWith("/");
    const what = isOne ? `${baseOf(names[0] ?? "")} was` : wasWords(change);
    return listAfter(ui, order, {
      folder,
      row: names[0],
      left: { attached, hasHidden },
      links: files > 0 ? await linksToDeleted(ui, names) : [],
      told: `${what} deleted.${restWords(change, "deleted")}` +
        sentence("No access until the folder is restored", change.paused?.map(holderLine)),
      ...offersUndo && (files > 0 || failed === 0) && undoOf(change, folder),
    });
  };
  return runOrShowJob(ui, { kind: "delete", names }, { folder, answer });
}

function undoOf({ undo, files }: Outcome, folder: string): Pick<ActionResult, "undo"> {
  return undo?.isExact ? { undo: undoForm(undo, { folder, files }) } : {};
}

/** Moves or copies the selection. Without a target, it returns the folder picker. */
async function transfer(ui: Ui, order: Order, kind: "move" | "copy"): Promise<Response> {
  const { fields, picks, folder, request } = order;
  const into = fields.get("into");
  if (into === null) {
    const view = await pickerView(ui.services, { ...order, kind });
    return await page(ui, request, (frame) => (
      TransferPage({ view, frame: { ...frame, here: "/ui/files" } })
    ));
  }
  const target = into.normalize("NFC").replace(/^\/+|\/+$/g, "");
  const as = picks.length === 1 ? fields.get("as") : null;
  const pairs = picks.map((from) => {
    const to = [target, as ?? baseOf(from)].filter((part) => part !== "").join("/");
    if (kind === "move" || to !== from.replace(/\/$/, "")) return { from, to };
    return { from, to: from.endsWith("/") ? `${to} copy` : copyName(to) };
  });
  // After a rename, or a move by drag and drop, the page still shows the same folder.
  const shown = fields.has("stay") ? folder : target === "" ? "" : `${target}/`;
  const isConfirmed = fields.has("confirm");
  const verb = kind === "copy" ? "copied" : fields.has("rename") ? "renamed" : "moved";
  const name = picks[0] ?? "";
  const askAgain = (why: string, status: number) => {
    const told = `${baseOf(name)} was not renamed. ${why}.`;
    return listAfter(ui, order, { folder, told, rename: { name, as: as ?? "" }, status });
  };
  const answer = (change: Outcome): Promise<Response> => {
    const [failure] = change.stayed;
    if (verb === "renamed" && change.files === 0 && failure) return askAgain(failure.detail, 200);
    const row = (pairs[0]?.to ?? "") + (name.endsWith("/") ? "/" : "");
    const told = `${wasWords(change)} ${verb}.${restWords(change, verb)}` +
      sentence("Also moved", change.carried) + sentence("Removed", change.ended);
    return listAfter(ui, order, {
      folder: shown,
      told,
      row,
      ...change.failed === 0 && undoOf(change, folder),
    });
  };
  if (pairs.every(({ from, to }) => from.replace(/\/$/, "") === to)) {
    return await listAfter(ui, order, { folder: shown });
  }
  try {
    if (verb === "renamed") requireNoSlash(as ?? "");
    // Somebody who renames a folder does not expect it to be merged with another one.
    const onTaken = fields.has("rename") && name.endsWith("/") ? "refuse" : "keep";
    const operation = { kind, pairs, onTaken, isConfirmed } as const;
    return await runOrShowJob(ui, operation, { folder: shown, answer });
  } catch (error) {
    const obstacles = hasCode(error, "conflict") ? error.data["obstacles"] : undefined;
    if (!Array.isArray(obstacles)) {
      if (verb !== "renamed" || !hasCode(error, "exists", "conflict", "bad_name")) throw error;
      return await askAgain(error.message, 409);
    }
    const view = { picks, folder, into: target, as, obstacles };
    const frame = { ...ui.views.frame(request), here: "/ui/files" };
    return uiResponse(String(ConfirmMovePage({ view, frame })), { request, status: 409 });
  }
}

/** "Undo" after a deletion or a move. */
async function revert(ui: Ui, order: Order): Promise<Response> {
  const { fields, folder, picks } = order;
  const operation = revertingOperation(fields, ui.services.caller);
  const offered = offeredFiles(fields);
  const isMove = operation.kind !== "restore";
  const verb = isMove ? "moved back" : "restored";
  if (fields.has("job")) await cancelJob(ui, fields.get("job") ?? "");
  const answer = async (change: Outcome): Promise<Response> => {
    const missing = offered - change.files - change.failed;
    // An empty folder does not go to the trash.
    for (const pick of isMove || missing > 0 ? [] : picks) {
      if (!pick.endsWith("/") || await hasFolder(ui.services.pool, pick)) continue;
      if (change.failed === 0) await keepFolder(pick.slice(0, -1), ui.services.pool);
    }
    const isEmptyFolder = missing <= 0 && !fields.has("job") &&
      picks.some((one) => one.endsWith("/"));
    const done = change.files + change.failed === 0 && !isEmptyFolder
      ? `Nothing was ${verb}.`
      : `${wasWords(change)} ${verb}.${restWords(change, verb)}`;
    return await listAfter(ui, order, {
      folder,
      row: fields.get("to") ?? picks[0],
      told: done + missingWords(missing, { isMove }) + stillPausedWords(change) +
        (change.shortfall ? ` ${change.shortfall}.` : ""),
      isIncomplete: change.shortfall !== undefined || change.failed > 0 || missing > 0,
    });
  };
  return await runOrShowJob(ui, operation, { folder, answer }).catch((error) => {
    if (isMove && !(hasCode(error, "conflict") && error.data["hasLaterWork"])) throw error;
    return askToConfirm(ui, { ...order, error, isMove, back: filesHref({ prefix: folder }) });
  });
}

/** A sentence about the access that a restore has not resumed; "" if there is none. */
export function stillPausedWords({ paused }: Outcome): string {
  return sentence(
    "Still paused, because the folder's name was reused",
    paused?.map(holderLine),
  );
}

function missingWords(files: number, { isMove }: { readonly isMove: boolean }): string {
  if (files <= 0) return "";
  if (isMove) return ` ${counted(files, "file", "was")} moved or deleted in the meantime.`;
  return ` ${counted(files, "file", "is")} no longer in the trash, or someone else has since ` +
    `deleted ${files === 1 ? "a newer version of it" : "newer versions of them"}.`;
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
  const others = failed > 1 ? ` and ${counted(failed - 1, "other file")} were` : " was";
  return ` ${first.name}${others} not ${verb}. ${first.detail}.`;
}

/** The list of a folder, with what the order did. */
async function listAfter(
  ui: Ui,
  { request }: Pick<Order, "request">,
  { folder, status = 200, ...result }: ActionResult & {
    readonly folder: string;
    readonly status?: number;
  },
): Promise<Response> {
  const here = folder === "" ? "/ui/files" : `/ui/files?${new URLSearchParams({ prefix: folder })}`;
  const shown = new Request(new URL(here, request.url), { headers: request.headers });
  const frame = { ...await frameFor(ui, request), here };
  const html = FilesPage({ view: await ui.files.list(shown), frame, ...result });
  return uiResponse(String(await html), { request, status });
}

async function share(ui: Ui, order: Order): Promise<Response> {
  const { request, fields, picks: names, folder } = order;
  const follow = names.length === 1 && !names[0]?.endsWith("/");
  const { share, files } = await linkByForm(ui, {
    request,
    ...linkChoicesIn(fields),
    names,
    kind: "files",
    follow,
  });
  const title = `A link to ${counted(files, "file")}`;
  return await listAfter(ui, order, { folder, share: { ...share, title } });
}
