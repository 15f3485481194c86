// Forms of the dashboard: rename, copy, copies, delete, share, pause, theme. Each does the
// same as one call of the API, works without script, and answers with the next page. auth.ts has
// refused cross-site requests before, and GET changes nothing.

import { isRefusal, SkyringError } from "../../../shared/base/errors.ts";
import { folderOf } from "../../../shared/base/name.ts";
import { newOperationId } from "../../engine/jobs/bulk/job_ids.ts";
import { type Cid } from "../../../shared/base/ids.ts";
import { parseForm } from "../../../shared/upkeep/policies/form.ts";
import { FilePage } from "../../../web/pages/files/file.tsx";
import { fileHref } from "../../../web/pages/base/words.ts";
import { ShareBox } from "../../../web/pages/files/share_box.tsx";
import { transferFile } from "../../engine/jobs/bulk/file_transfer.ts";
import { parseCid } from "../http/requests.ts";
import { type App, openTo } from "../app/routes.ts";
import { isSecure } from "../http/auth.ts";
import { seeOther } from "../app/page_answer.ts";
import { nameIn, newNameIn, readForm, requireNoSlash } from "../app/form_fields.ts";
import { linkByForm, linkChoicesIn } from "./access/links.ts";
import { page, part, type Ui } from "./base/page_routes.ts";
import { themeCookie } from "./views/pool_views.ts";

const yearSeconds = 31_536_000;

/** Adds the forms' routes. @throws never */
export function routeActions(app: App, ui: Ui): void {
  const { services } = ui;
  openTo(app, "member").post("/ui/theme", async ({ req }) => {
    const form = await readForm(req.raw);
    const theme = form.get("theme");
    const answer = seeOther(form.get("back") ?? "/");
    const chosen = theme === "light" || theme === "dark" ? theme : "auto";
    const secure = isSecure(req.raw.headers, services.config) ? "; Secure" : "";
    answer.headers.set(
      "set-cookie",
      `${themeCookie}=${chosen}; Path=/; Max-Age=${yearSeconds}; SameSite=Strict${secure}`,
    );
    return answer;
  });
  routeFileForms(app, ui);
  routeShareForm(app, ui);
}

function routeFileForms(app: App, ui: Ui): void {
  const { pool } = ui.services;
  /** Runs a form's action. When it is refused, the file's page shows the reason. */
  const deed = (path: string, run: (form: FileForm) => Promise<string>) =>
    openTo(app, "member").post(path, async ({ req }) => {
      const form = await fileForm(req.raw);
      try {
        return seeOther(await run(form));
      } catch (error) {
        if (!isRefusal(error)) throw error;
        return await refused(ui, { request: req.raw, error, name: form.name });
      }
    });
  for (const [verb, kind] of [["rename", "move"], ["copy", "copy"]] as const) {
    deed(`/ui/file/${verb}`, async ({ name: from, cid, fields, signal }) => {
      // The field `as` is a new name within the same folder. The field `to` accepts a full path.
      const as = fields.get("as");
      if (as) fields.set("to", folderOf(from) + requireNoSlash(as));
      const to = newNameIn(fields, "to");
      // A folder takes its attachments along, and has a form of its own (picked.ts).
      if (from.endsWith("/")) throw new SkyringError("bad_name", `Cannot ${verb} a folder here`);
      if (to === from) {
        throw new SkyringError("bad_name", "Cannot use that name: it is the file's current name");
      }
      const condition = { kind: "matches", cids: [cid] } as const;
      await transferFile(pool, { kind, from, to, replaces: false, condition, signal });
      return fileHref(to);
    });
  }
  deed("/ui/file/copies", async ({ name, fields, signal }) => {
    const { need, replicas } = parseForm(fields.get("replicas") ?? "");
    await pool.setReplicas(name, replicas, { need, signal });
    return fileHref(name);
  });
  deed("/ui/file/delete", async ({ name, cid, signal }) => {
    const [since, operation] = [String(ui.services.now()), newOperationId()];
    await pool.remove(name, { condition: { kind: "matches", cids: [cid] }, operation, signal });
    const query = { prefix: folderOf(name), deleted: name, since, operation };
    return `/ui/files?${new URLSearchParams(query)}`;
  });
}

interface FileForm {
  readonly name: string;
  /** The version that the page showed. The form changes no other one. */
  readonly cid: Cid;
  readonly fields: URLSearchParams;
  /** Aborts when the visitor has gone. */
  readonly signal: AbortSignal;
}

async function fileForm(request: Request): Promise<FileForm> {
  const fields = await readForm(request);
  const cid = parseCid(fields.get("cid") ?? "");
  return { name: nameIn(fields, "name"), cid, fields, signal: request.signal };
}

async function refused(
  ui: Ui,
  options: { readonly request: Request; readonly error: SkyringError; readonly name: string },
): Promise<Response> {
  const { request, error, name } = options;
  const frame = { ...ui.views.frame(request), here: fileHref(name) };
  return await page(ui, request, async () => (
    FilePage({ view: await ui.files.one(name, { from: 0, refusal: `${error.message}.` }), frame })
  ));
}

function routeShareForm(app: App, ui: Ui): void {
  openTo(app, "member").post("/ui/share", async ({ req }) => {
    const fields = await readForm(req.raw);
    const name = nameIn(fields, "name");
    // If this failed after the link was created, the user would never see that link.
    const file = await ui.services.pool.stat(name, { copies: "estimate" });
    const asked = { request: req.raw, ...linkChoicesIn(fields), names: [name] };
    const { share } = await linkByForm(ui, {
      ...asked,
      kind: "files",
      follow: fields.has("follow"),
    });
    const nodes = ui.views.members().size;
    const copiesKnown = ui.views.copiesKnown();
    if (req.header("hx-request") === "true") {
      const isMember = ui.services.caller.role !== "admin";
      return part(req.raw, ShareBox({ file, share, nodes, copiesKnown, isMember }));
    }
    const view = await ui.files.one(name, { from: 0, share });
    return page(ui, req.raw, (frame) => (
      FilePage({ view, frame: { ...frame, here: fileHref(name) } })
    ));
  });
}
