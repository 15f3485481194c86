// The past on the dashboard: a folder at an earlier time, the plan to restore it, and the form that
// starts the job. They work without script.

import { folderOf } from "../../../../shared/base/paths.ts";
import { changesHref } from "../../../../web/pages/base/words.ts";
import { pageRows } from "../../../../web/pages/files/files_view.ts";
import { may } from "../../../../shared/access/people/rights.ts";
import { filesHref } from "../../../../web/pages/files/file_list.tsx";
import { PastPage, type PastView } from "../../../../web/pages/files/past.tsx";
import { TimeControl } from "../../../../web/pages/files/times.tsx";
import {
  UndoJobPage,
  UndoJobPart,
  UndoPage,
  type UndoView,
} from "../../../../web/pages/files/undo.tsx";
import type { OpenFile } from "../../../engine/files/read_results.ts";
import { seeOther } from "../../app/page_answer.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { previewKind, readTextStart } from "../../http/previews.ts";
import { chosenEncoding } from "../../http/stored_text.ts";
import { queryInteger } from "../../http/requests.ts";
import { readAt } from "../../rest/files/asked_pool.ts";
import { page, part, routeLive, type Ui, unlessRefused } from "../base/page_routes.ts";
import { mayBeOutdated } from "../views/file_views.ts";
import { currentFolder } from "./file_pages.ts";
import { deviceNames, findIncident, recoveryPage, routeRecoveryForms } from "./recovery.ts";
import { planForForm } from "./restore_plan.ts";
import { recoverForm, restoreFolderForm } from "../../../../web/pages/files/past_forms.ts";
import { fieldError } from "../base/form_values.ts";
import { serveForm } from "../base/serve_form.ts";

/** Adds the pages and their forms. */
export function routeUndoPages(app: App, ui: Ui): void {
  const { services } = ui;
  const undo = services.undoFor(services.caller);
  const members = openTo(app, "member");
  members.get("/ui/past", async ({ req }) => {
    const query = new URL(req.url).searchParams;
    const old = folderOf(query.get("prefix") ?? "");
    // Permissions move with a renamed folder, so a bookmark of its old name may be forbidden now.
    // Redirect such requests to the new name.
    const prefix = may(services.caller, "read", old) ? old : await currentFolder(ui, old);
    if (prefix !== old) {
      query.set("prefix", prefix);
      const name = query.get("name");
      if (name?.startsWith(old)) query.set("name", prefix + name.slice(old.length));
      return seeOther(`/ui/past?${query}`);
    }
    const view = await pastView(services, req.raw);
    return await page(ui, req.raw, (frame) => PastPage({ view, frame }));
  });
  members.get("/ui/part/times", async ({ req }) => {
    const prefix = folderOf(req.query("prefix") ?? "");
    const view = {
      ...await undo.marks(prefix, req.raw.signal),
      prefix,
      now: services.own.clock.now(),
      at: null,
    };
    return await part(req.raw, TimeControl({ view }));
  });
  members.get("/ui/undo", async ({ req }) => {
    const query = new URL(req.url).searchParams;
    const incident = findIncident(services, query);
    if (incident !== undefined) return await recoveryPage(ui, req.raw, incident);
    // The link of a notice may be older than the release of its hold.
    if (query.has("change")) {
      return seeOther(filesHref({ prefix: folderOf(query.get("folder") ?? "") }));
    }
    const shown = await undoView(services, req.raw);
    const view = { ...shown, devices: await deviceNames(services, [shown.plan]) };
    return await page(ui, req.raw, (frame) => UndoPage({ view, frame }));
  });
  routeRestoreForms(app, ui);
  const read = async ({ url }: Request) => {
    const query = new URL(url).searchParams;
    return {
      folder: folderOf(query.get("folder") ?? ""),
      job: await undo.job(query.get("id") ?? ""),
    };
  };
  routeLive(app, ui, {
    path: "undo-job",
    access: "member",
    read,
    Page: UndoJobPage,
    Part: UndoJobPart,
  });
  routeRecoveryForms(app, ui);
}

function routeRestoreForms(app: App, ui: Ui): void {
  const undo = ui.services.undoFor(ui.services.caller);
  const choicesOf = (values: { at: string; "trash-newer": boolean; confirm: boolean }) => ({
    at: readAt(values.at),
    trashesNewer: values["trash-newer"],
    isConfirmed: values.confirm,
  });
  serveForm(app, {
    ui,
    spec: restoreFolderForm,
    access: "member",
    async run({ subject: { folder }, values }) {
      const { id } = await undo.start({ ...choicesOf(values), folder, by: values.by });
      return { next: `/ui/undo-job?${new URLSearchParams({ folder, id })}` };
    },
  });
  serveForm(app, {
    ui,
    spec: recoverForm,
    access: "member",
    async run({ subject: { by }, values }) {
      if (values.in.length === 0) throw fieldError("in", "Select at least one folder");
      const choices = choicesOf(values);
      const { id } = await undo.recover({ ...choices, by, folders: values.in });
      return { next: `${changesHref(by, choices.at)}&job=${id}` };
    },
  });
}

async function pastView(services: Services, { url, signal }: Request): Promise<PastView> {
  const { caller } = services;
  const [query, undo, now] = [
    new URL(url).searchParams,
    services.undoFor(caller),
    services.own.clock.now(),
  ];
  const [prefix, utc, name] = [
    folderOf(query.get("prefix") ?? ""),
    query.get("utc"),
    query.get("name"),
  ];
  const at = readAt(utc === null ? query.get("at") ?? String(now) : `${utc}Z`);
  const past = undo.at(at);
  const row = queryInteger(query.get("row") ?? "0", { name: "row", min: 0, max: 1e9 });
  const level = await past.level(prefix, { from: row, limit: pageRows });
  const stale = mayBeOutdated(services);
  const encoding = chosenEncoding(query.get("encoding"));
  const file = name === null
    ? null
    : await pastFile(await past.open(name, { stale }), { name, encoding });
  return {
    stale,
    ...await undo.marks(prefix, signal, query.get("marks") === "all" ? 0 : at),
    prefix,
    now,
    at,
    level,
    row,
    mayRestore: prefix !== "" && may(caller, "write", prefix),
    file,
  };
}

async function pastFile(
  file: OpenFile,
  { name, encoding }: { readonly name: string; readonly encoding: string | undefined },
): Promise<PastView["file"]> {
  const preview = previewKind(name, file.info.size);
  const text = preview === "text"
    ? await unlessRefused(readTextStart(file, { encoding }))
    : undefined;
  return { name, preview, assumedEncoding: text?.isAssumed ? text.encoding : undefined };
}

async function undoView(
  services: Services,
  { url, signal }: Request,
): Promise<Omit<UndoView, "devices">> {
  const { caller } = services;
  const undo = services.undoFor(caller);
  const query = new URL(url).searchParams;
  const folder = query.get("folder") ?? "";
  const at = readAt(query.get("at") ?? String(services.own.clock.now()));
  const plan = await planForForm(undo, { folder, at, by: query.get("by") || undefined }, signal);
  return { plan, mayRestore: may(caller, "write", plan.folder) };
}
