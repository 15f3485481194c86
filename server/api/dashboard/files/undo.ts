// The past on the dashboard: a folder at an earlier time, the plan to restore it, and the forms
// that revoke a key, start the job and end a hold. They work without script.

import { sortLevel } from "../../../../shared/names/folder_level.ts";
import { isAccountName } from "../../../../shared/people/account_forms.ts";
import { may } from "../../../../shared/people/rights.ts";
import { filesHref } from "../../../../web/pages/files/file_list.tsx";
import { PastPage, type PastView } from "../../../../web/pages/files/past.tsx";
import { TimeControl, undoHref } from "../../../../web/pages/files/times.tsx";
import {
  type Cause,
  UndoJobPage,
  UndoJobPart,
  UndoPage,
  type UndoView,
} from "../../../../web/pages/files/undo.tsx";
import { listKeys, revokeKey } from "../../../engine/auth/access_keys.ts";
import { authorOf } from "../../../engine/people/guarded_pool.ts";
import { keyPortsOf } from "../../rest/access.ts";
import { readForm } from "../../app/form_fields.ts";
import { seeOther } from "../../app/page_answer.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { previewKind } from "../../http/previews.ts";
import { queryInteger } from "../../http/requests.ts";
import { acceptChange, readAt } from "../../rest/undo.ts";
import { page, part, routeLive, type Ui } from "../base/page_routes.ts";

/** Adds the pages and their forms. */
export function routeUndoPages(app: App, ui: Ui): void {
  const { services } = ui;
  const undo = services.undoFor(services.caller);
  const members = openTo(app, "member");
  members.get("/ui/past", async ({ req }) => {
    const view = await pastView(services, req.raw);
    return await page(ui, req.raw, (frame) => PastPage({ view, frame }));
  });
  members.get("/ui/part/times", async ({ req }) => {
    const prefix = folderOf(req.query("prefix"));
    const view = {
      ...await undo.marks(prefix, req.raw.signal),
      prefix,
      now: services.now(),
      at: null,
    };
    return await part(req.raw, TimeControl({ view }));
  });
  members.get("/ui/undo", async ({ req }) => {
    const view = await undoView(services, req.raw);
    return await page(ui, req.raw, (frame) => UndoPage({ view, frame }));
  });
  members.post("/ui/undo", async ({ req }) => {
    const fields = await readForm(req.raw);
    const [asked, by] = [placeOf(fields), fields.get("by") ?? undefined];
    const { id } = await undo.start({
      ...asked,
      by,
      trashesNewer: fields.has("trash-newer"),
      isConfirmed: fields.has("confirm"),
    });
    return seeOther(`/ui/undo-job?${new URLSearchParams({ folder: asked.folder, id })}`);
  });
  const read = async ({ url }: Request) => {
    const query = new URL(url).searchParams;
    return { folder: folderOf(query.get("folder")), job: await undo.job(query.get("id") ?? "") };
  };
  routeLive(app, ui, {
    path: "undo-job",
    access: "member",
    read,
    Page: UndoJobPage,
    Part: UndoJobPart,
  });
  app.post("/ui/undo/accept", async ({ req }) => {
    const fields = await readForm(req.raw);
    const folder = fields.get("folder") ?? "";
    await acceptChange(services, {
      folder,
      id: fields.get("change") ?? undefined,
      always: fields.has("always"),
    });
    return seeOther(filesHref({ prefix: folder }));
  });
  app.post("/ui/undo/revoke", async ({ req }) => {
    const fields = await readForm(req.raw);
    const { folder, at } = placeOf(fields);
    await revokeKey(keyPortsOf(services), fields.get("id") ?? "");
    return seeOther(undoHref(folder, at));
  });
}

function folderOf(prefix: string | null | undefined): string {
  return prefix?.slice(0, prefix.lastIndexOf("/") + 1) ?? "";
}

function placeOf(fields: URLSearchParams): { readonly folder: string; readonly at: number } {
  return { folder: fields.get("folder") ?? "", at: readAt(fields.get("at") ?? "") };
}

async function pastView(services: Services, { url, signal }: Request): Promise<PastView> {
  const { caller } = services;
  const [query, undo, now] = [new URL(url).searchParams, services.undoFor(caller), services.now()];
  const [prefix, utc, name] = [folderOf(query.get("prefix")), query.get("utc"), query.get("name")];
  const at = readAt(utc === null ? query.get("at") ?? String(now) : `${utc}Z`);
  const past = undo.at(at);
  const level = await past.level(prefix);
  const size = name === null ? 0 : (await past.open(name)).info.size;
  return {
    ...await undo.marks(prefix, signal),
    prefix,
    now,
    at,
    level: { ...sortLevel(level, "name"), unknown: level.unknown },
    row: queryInteger(query.get("row") ?? "0", { name: "row", min: 0, max: 1e9 }),
    mayRestore: prefix !== "" && may(caller, "write", prefix),
    file: name === null ? null : { name, preview: previewKind(name, size) },
  };
}

async function undoView(services: Services, { url, signal }: Request): Promise<UndoView> {
  const { caller } = services;
  const undo = services.undoFor(caller);
  const query = new URL(url).searchParams;
  const folder = query.get("folder") ?? "";
  const hold = undo.holds().find((one) => `${folder}/`.startsWith(one.folder)) ?? null;
  // The link of a problem has no time: it means the moment before the change.
  const at = readAt(query.get("at") ?? String(hold === null ? services.now() : hold.since - 1));
  const plan = await undo.plan({ folder, at, by: query.get("by") || undefined }, signal);
  return {
    plan,
    hold,
    cause: await causeOf(services, hold?.by ?? ""),
    mayRestore: may(caller, "write", plan.folder),
    mayAccept: caller.role === "admin",
  };
}

/** Records name a user, or an access key by `key` and the start of its id. */
async function causeOf(services: Services, by: string): Promise<Cause> {
  const { caller } = services;
  if (by === caller.name) return { kind: "user", name: by, href: "/ui/account" };
  if (caller.role !== "admin") return { kind: "other" };
  if (isAccountName(by)) return { kind: "user", name: by, href: `/ui/person?name=${by}` };
  const [, start] = /^key (.+)$/.exec(by) ?? [];
  if (start === undefined || services.rootKey?.id.startsWith(start)) return { kind: "other" };
  let after: string | undefined;
  do {
    const { items, next } = await listKeys(keyPortsOf(services), { after, limit: 1_000 });
    const key = items.find(({ id }) => authorOf({ keyId: id }) === by);
    if (key !== undefined) return { kind: "key", id: key.id, isRevoked: false };
    after = next ?? undefined;
  } while (after !== undefined);
  return { kind: "key", id: start, isRevoked: true };
}
