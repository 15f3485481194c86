// The versions that a bucket keeps, on the dashboard. It is the way to those of deleted files,
// which have no page of their own.

import { may } from "../../../../shared/access/people/rights.ts";
import { KeptVersionsPage } from "../../../../web/pages/files/kept_versions.tsx";
import { fileHref } from "../../../../web/pages/base/words.ts";
import { pageOf } from "../../http/requests.ts";
import { keptPage } from "../../rest/folders/kept_versions.ts";
import { type App, openTo } from "../../app/routes.ts";
import { seeOther } from "../../app/page_answer.ts";
import { nameIn, readForm } from "../../app/form_fields.ts";
import { page, type Ui } from "../base/page_routes.ts";

/** Adds the page, and the form that restores a version. */
export function routeVersionPages(app: App, ui: Ui): void {
  const { pool, now } = ui.services;
  openTo(app, "member").get("/ui/versions", ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const prefix = (req.query("prefix") ?? "").normalize("NFC");
      const { items, next } = await keptPage(pool, { prefix, ...pageOf(req.url) });
      const mayRestore = (name: string) => may(ui.services.caller, "write", name);
      return KeptVersionsPage({ view: { prefix, items, next, now: now(), mayRestore }, frame });
    }));
  openTo(app, "member").post("/ui/file/restore-kept", async ({ req }) => {
    const fields = await readForm(req.raw);
    const name = nameIn(fields, "name");
    await pool.restore(name, { versionId: fields.get("id") ?? "" }, { signal: req.raw.signal });
    return seeOther(fileHref(name));
  });
}
