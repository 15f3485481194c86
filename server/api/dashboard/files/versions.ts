// Restores versions of files, and lists those that a bucket keeps. That page is the way to the
// versions of deleted files, which have no page of their own.

import { may } from "../../../../shared/access/people/rights.ts";
import { KeptVersionsPage } from "../../../../web/pages/files/kept_versions.tsx";
import { baseOf } from "../../../../web/pages/base/words.ts";
import { pageOf, parseCid } from "../../http/requests.ts";
import { keptPage } from "../../rest/folders/kept_versions.ts";
import { type App, openTo } from "../../app/routes.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import { allowed, checkOldName } from "../../../../shared/base/name.ts";
import { restoreKeptForm, restoreVersionForm } from "../../../../web/pages/files/file_forms.ts";
import { assertNoObstacles, RestoreAccess } from "../../../engine/jobs/folders/restore_access.ts";
import { type Services } from "../../app/services.ts";
import { serveForm } from "../base/serve_form.ts";
import { ofFile } from "./file_actions.ts";
import { askingConsent } from "./jobs.ts";

/** Adds the page, and the forms that restore a version. */
export function routeVersionPages(app: App, ui: Ui): void {
  const { pool, now } = ui.services;
  openTo(app, "member").get("/ui/versions", ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const prefix = (req.query("prefix") ?? "").normalize("NFC");
      const { items, next } = await keptPage(pool, { prefix, ...pageOf(req.url) });
      const mayRestore = (name: string) => may(ui.services.caller, "write", name);
      return KeptVersionsPage({ view: { prefix, items, next, now: now(), mayRestore }, frame });
    }));
  serveForm(app, {
    ...ofFile,
    ui,
    spec: restoreKeptForm,
    async run({ subject: { name, id }, request: { signal } }) {
      await pool.restore(allowed(checkOldName(name)), { versionId: id }, { signal });
      return { told: `The version of ${baseOf(name)} was restored.` };
    },
  });
  serveForm(app, {
    ...ofFile,
    ui,
    spec: restoreVersionForm,
    async run({ subject, values: { replicas }, force, request: { signal } }) {
      const [name, cid] = [allowed(checkOldName(subject.name)), parseCid(subject.cid)];
      if (!force) await askingConsent("restored", checkVersion(ui.services, { name, cid }));
      await pool.restore(name, { cid }, { replicas, signal });
      return { told: `The version of ${baseOf(name)} was restored.` };
    },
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
