// The page of the trash, and its forms that restore or purge files.

import { SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { folderOf, parentOf } from "../../../../shared/base/paths.ts";
import { pageRows } from "../../../../web/pages/files/files_view.ts";
import { foreignWords } from "../../../../shared/files/purge_rights.ts";
import { allowedBelow, may } from "../../../../shared/access/people/rights.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { counted } from "../../../../web/pages/base/words.ts";
import { TrashPage, type TrashView } from "../../../../web/pages/files/trash.tsx";
import { assertNoFailure } from "../../../../shared/files/tally.ts";
import type { Outcome } from "../../../engine/jobs/folders/operations.ts";
import { queryInteger } from "../../http/requests.ts";
import { type App, openTo } from "../../app/routes.ts";
import { seeOther } from "../../app/page_answer.ts";
import { page, type Ui } from "../base/page_routes.ts";
import type { Services } from "../../app/services.ts";
import { wordsOf } from "../../rest/files/file_views.ts";
import { visitorOf } from "../views/file_views.ts";
import { restWords, stillPausedWords } from "./outcome_words.ts";
import { askingConsent, runOrShowJob } from "./jobs.ts";
import { trashTotals } from "../views/trash_totals.ts";
import { currentFolder } from "./file_pages.ts";
import { parseWildcards } from "../../../../shared/names/search_words.ts";
import { pickedName } from "../../../../shared/files/trash_level.ts";
import {
  emptyTrashForm,
  purgePickedForm,
  restoreAllForm,
  restoreAsForm,
  restorePickedForm,
} from "../../../../web/pages/files/past_forms.ts";
import { holdsBelow, releaseRestored, releaseTicked } from "./holds.ts";
import { serveForm } from "../base/serve_form.ts";
import { type OrderDone } from "./selections.ts";

/** What a form of the trash asks for. Without `pick`, it covers the whole prefix. */
interface TrashOrder {
  readonly subject: { readonly prefix: string };
  readonly values: {
    readonly pick?: readonly string[];
    readonly until?: number | undefined;
    readonly held?: boolean;
    readonly release?: readonly string[];
    /** The new name of a restored folder, within the same parent. */
    readonly as?: string;
  };
  readonly force: boolean;
}

/** Adds the routes. @throws never */
export function routeTrashPages(app: App, ui: Ui): void {
  const { services } = ui;
  openTo(app, "member").get("/ui/trash", async ({ req }) => {
    const old = req.query("prefix") ?? "";
    const prefix = await currentFolder(ui, old);
    // Redirect to a renamed folder's trash, unless the move left copies under the old name.
    if (prefix !== old && !(await undefinedIf("forbidden", services.pool.trashSize(old)))?.files) {
      const query = new URL(req.url).searchParams;
      query.set("prefix", prefix);
      return seeOther(`/ui/trash?${query}`);
    }
    const view = await trashView(services, req.url);
    return await page(ui, req.raw, (frame) => TrashPage({ view, frame }));
  });
  for (const spec of [restoreAllForm, restoreAsForm, restorePickedForm]) {
    serveForm(app, { ui, spec, access: "member", run: (input) => change(ui, input, "restore") });
  }
  for (const spec of [emptyTrashForm, purgePickedForm]) {
    serveForm(app, { ui, spec, access: "member", run: (input) => change(ui, input, "purge") });
  }
}

async function change(
  ui: Ui,
  { subject: { prefix }, values: { pick: picks, until, held = false, release = [], as }, force }:
    TrashOrder,
  kind: "restore" | "purge",
): Promise<OrderDone> {
  const { services } = ui;
  // An empty selection must never stand for the whole trash.
  if (picks?.length === 0) throw new SkyringError("bad_request", "No file is selected");
  const scope = picks?.length === 1 ? pickedName(picks[0] ?? prefix) : prefix;
  const isRestore = kind === "restore";
  const to = as === undefined ? undefined : `${parentOf(prefix)}${as}/`;
  const options = { until: until || undefined, includesHeld: held, to };
  const operation = { kind, prefix: scope, picks, isConfirmed: force, ...options };
  await releaseTicked(services, release);
  const answer = async (done: Outcome): Promise<OrderDone> => {
    const stayed = done.stayed.filter(({ code }) => code !== "exists");
    if (done.files === 0) assertNoFailure(stayed);
    if (!isRestore && services.caller.role === "admin") await services.nodeActions.collect();
    const rest = stayed.length === 0
      ? takenWords(done.failed)
      : restWords({ ...done, stayed }, isRestore ? "restored" : "deleted");
    const told = `${isRestore ? "Restored" : "Deleted"} ${counted(done.files, "file")}, ${
      formatSize(done.bytes)
    }${to === undefined ? "" : `, to ${to}`}.${rest}${keptWords(done)}${olderWords(done)}${
      stillPausedWords(done)
    }`;
    const released = isRestore ? await releaseRestored(services, prefix) : "";
    return { result: { told: told + released, isIncomplete: done.failed > 0 || done.files === 0 } };
  };
  const work = runOrShowJob(ui, operation, { folder: folderOf(prefix), answer });
  return await askingConsent("restored", work);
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
    mayRestoreAs: level.rowCount > 0 && prefix.endsWith("/") &&
      may(caller, "create", parentOf(prefix)),
    mayPurgeHeld: caller.role === "admin",
    lastDeletedAt: (await pool.deleted({ prefix, limit: 1 })).items[0]?.deletedAt ?? 0,
    ...from === asked ? level : await pool.trashLevel([prefix], { ...place, from }),
    ...await trashTotals(services, prefix),
    holds: holdsBelow(services, prefix),
    now: services.now(),
    prefix,
    query: words.join(" "),
    from,
    ...visitor,
  };
}

function keptWords({ held, foreign = 0 }: Outcome): string {
  const kept = (files: number, why: string) =>
    files === 0 ? "" : ` Kept ${counted(files, "file")}: ${why}.`;
  return kept(held, "the hold has not been released") + kept(foreign, foreignWords);
}

function olderWords({ olderTrash }: Outcome): string {
  if (olderTrash === undefined) return "";
  return ` The trash keeps ${counted(olderTrash.older, "file")} from earlier deletions.`;
}

function takenWords(taken: number): string {
  if (taken === 0) return "";
  const one = taken === 1;
  return ` ${counted(taken, "file")} ${one ? "stays" : "stay"} in the trash, because ${
    one ? "its name is" : "their names are"
  } already in use. Rename the newer ${one ? "file" : "files"} first.`;
}
