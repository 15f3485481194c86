// The trash and earlier versions on the dashboard: the page, and forms that restore or give up
// files. They work without script.

import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { folderOf } from "../../../../shared/base/name.ts";
import { pageRows } from "../../../../web/pages/files/files_view.ts";
import { replicasMax } from "../../../../shared/base/limits.ts";
import { heldWords } from "../../../../shared/jobs/undo/hold.ts";
import { foreignWords } from "../../../../shared/files/purge_rights.ts";
import { allowedBelow, may } from "../../../../shared/access/people/rights.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { counted, fileHref } from "../../../../web/pages/base/words.ts";
import { trashHref, TrashPage, type TrashView } from "../../../../web/pages/files/trash.tsx";
import { assertNoFailure } from "../../../../shared/files/tally.ts";
import type { Outcome } from "../../../engine/jobs/folders/operations.ts";
import { assertNoObstacles, RestoreAccess } from "../../../engine/jobs/folders/restore_access.ts";
import { parseCid, queryInteger } from "../../http/requests.ts";
import { type App, openTo } from "../../app/routes.ts";
import { seeOther } from "../../app/page_answer.ts";
import { nameIn, readForm } from "../../app/form_fields.ts";
import { page, type Ui } from "../base/page_routes.ts";
import type { Services } from "../../app/services.ts";
import { wordsOf } from "../../rest/files/file_views.ts";
import { visitorOf } from "../views/file_views.ts";
import { picksBytesMax, stillPausedWords } from "./picked.ts";
import { askToConfirm, runOrShowJob } from "./jobs.ts";
import { trashTotals } from "../views/trash_totals.ts";
import { currentFolder } from "./file_pages.ts";
import { parseWildcards } from "../../../../shared/names/search_words.ts";
import { pickedName } from "../../../../shared/files/trash_level.ts";

interface TrashForm {
  readonly isRestore: boolean;
  readonly isSelection: boolean;
}

/** Adds the routes. @throws never */
export function routeTrashPages(app: App, ui: Ui): void {
  const { services } = ui;
  openTo(app, "member").get("/ui/trash", async ({ req }) => {
    const old = req.query("prefix") ?? "";
    const prefix = await currentFolder(ui, old);
    // Redirect to a renamed folder's trash, unless the move left copies under the old name.
    if (prefix !== old && !(await undefinedIf("forbidden", services.pool.trashSize(old)))?.files) {
      return seeOther(trashHref({ prefix, q: req.query("q") ?? "" }));
    }
    const view = await trashView(services, req.url);
    return await page(ui, req.raw, (frame) => TrashPage({ view, frame }));
  });
  const change = async (request: Request, { isRestore, isSelection }: TrashForm) => {
    const fields = await readForm(request, picksBytesMax);
    const prefix = fields.get("prefix") ?? "";
    // An empty selection must never stand for the whole trash.
    const picks = isSelection || fields.has("pick") ? fields.getAll("pick") : undefined;
    if (picks?.length === 0) {
      throw new SkyringError("bad_request", "No file is selected");
    }
    const scope = picks?.length === 1 ? pickedName(picks[0] ?? prefix) : prefix;
    const [kind, isConfirmed] = [isRestore ? "restore" : "purge", fields.has("confirm")] as const;
    const until = Number(fields.get("until")) || undefined;
    const options = { until, includesHeld: fields.has("held"), skipsOlderTrash: isRestore };
    const operation = { kind, prefix: scope, picks, isConfirmed, ...options };
    const answer = async (done: Outcome): Promise<Response> => {
      assertNoFailure(done.stayed.filter(({ code }) => code !== "exists"));
      if (!isRestore && services.caller.role === "admin") await services.nodeActions.collect();
      const older = isRestore ? await olderWords(services, { picks, taken: done.failed }) : "";
      const told = `${isRestore ? "Restored" : "Deleted"} ${counted(done.files, "file")}, ${
        formatSize(done.bytes)
      }.${takenWords(done.failed)}${keptWords(done)}${older}${stillPausedWords(done)}`;
      const here = trashHref({ prefix, q: fields.get("q") ?? "" });
      const view = { ...await trashView(services, new URL(here, request.url).href), told };
      return await page(ui, request, (frame) => TrashPage({ view, frame: { ...frame, here } }));
    };
    return await runOrShowJob(ui, operation, { folder: folderOf(prefix), answer })
      .catch((error) => askToConfirm(ui, { error, request, fields, back: trashHref({ prefix }) }));
  };
  openTo(app, "member").post("/ui/trash/:verb{restore|empty}", ({ req }) => {
    return change(req.raw, { isRestore: req.param("verb") === "restore", isSelection: false });
  });
  openTo(app, "member").post("/ui/trash-selection/:verb{restore|delete}", ({ req }) => {
    return change(req.raw, { isRestore: req.param("verb") === "restore", isSelection: true });
  });
  routeRestoreForm(app, ui);
}

async function trashView(services: Services, url: string): Promise<TrashView> {
  const query = new URL(url).searchParams;
  const prefix = (query.get("prefix") ?? "").normalize("NFC");
  const words = wordsOf(url, "q");
  const { caller, pool } = services;
  const visitor = await visitorOf(services);
  const place = {
    folder: folderOf(prefix),
    words: words.map(parseWildcards),
    home: visitor.home,
    limit: pageRows,
  };
  const asked = queryInteger(query.get("from") ?? "0", { name: "from", min: 0, max: 2 ** 31 });
  const level = await pool.trashLevel([prefix], { ...place, from: asked });
  const from = asked < level.rowCount ? asked : 0;
  const mayRestore = (name: string) =>
    may(caller, "create", name) ||
    name.endsWith("/") && allowedBelow(caller, { action: "create", prefix: name }).length > 0;
  return {
    mayRestore,
    mayPurgeHeld: caller.role === "admin",
    lastDeletedAt: (await pool.deleted({ prefix, limit: 1 })).items[0]?.deletedAt ?? 0,
    ...from === asked ? level : await pool.trashLevel([prefix], { ...place, from }),
    ...await trashTotals(services, prefix),
    now: services.now(),
    prefix,
    query: words.join(" "),
    from,
    told: null,
    ...visitor,
  };
}

function keptWords({ held, foreign = 0 }: Outcome): string {
  const kept = (files: number, why: string) =>
    files === 0 ? "" : ` Kept ${counted(files, "file")}: ${why}.`;
  return kept(held, heldWords) + kept(foreign, foreignWords);
}

/** Says how many files of the restored folders are still in the trash, beside those `taken`. */
async function olderWords(
  { pool }: Services,
  { picks = [], taken }: { readonly picks: readonly string[] | undefined; readonly taken: number },
): Promise<string> {
  let files = -taken;
  for (const folder of picks.filter((pick) => pick.endsWith("/"))) {
    files += (await pool.trashSize(folder)).files;
  }
  return files > 0 ? ` The trash keeps ${counted(files, "file")} from earlier deletions.` : "";
}

function takenWords(taken: number): string {
  if (taken === 0) return "";
  const one = taken === 1;
  return ` ${counted(taken, "file")} ${one ? "stays" : "stay"} in the trash, because ${
    one ? "its name is" : "their names are"
  } already in use. Rename the newer ${one ? "file" : "files"} first.`;
}

/** Restores a version of a file. */
function routeRestoreForm(app: App, ui: Ui): void {
  const { pool } = ui.services;
  openTo(app, "member").post("/ui/file/restore", async ({ req }) => {
    const fields = await readForm(req.raw);
    const name = nameIn(fields, "name");
    const text = fields.get("replicas") ?? "";
    const replicas = queryInteger(text, { name: "copies", min: 1, max: replicasMax });
    const cid = parseCid(fields.get("cid") ?? "");
    try {
      if (!fields.has("confirm")) await checkVersion(ui.services, { name, cid });
    } catch (error) {
      return askToConfirm(ui, { error, request: req.raw, fields, back: fileHref(name) });
    }
    await pool.restore(name, { cid }, { replicas, signal: req.raw.signal });
    return seeOther(fileHref(name));
  });
}

/** @throws {SkyringError} conflict if a newer link or public access would show that version */
async function checkVersion(
  services: Services,
  { name, cid }: { readonly name: string; readonly cid: string },
): Promise<void> {
  const versions = await undefinedIf("not_found", services.pool.versions(name));
  const version = [...versions?.items ?? [], ...versions?.deleted ?? []].find((one) =>
    one.cid === cid
  );
  if (version === undefined) return;
  assertNoObstacles(name, await new RestoreAccess(services).obstacles(name, version.replacedAt));
}
