// The page and the form that freeze a folder.

import { may } from "../../../../shared/access/people/rights.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { allowed, checkOldName } from "../../../../shared/base/name.ts";
import { baseOf, parentOf } from "../../../../shared/base/paths.ts";
import { isoTime } from "../../../../shared/base/times.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { capital, counted } from "../../../../web/pages/base/words.ts";
import { filesHref } from "../../../../web/pages/files/file_list.tsx";
import { freezeForm, FreezePage } from "../../../../web/pages/files/freeze.tsx";
import { assertMay } from "../../../engine/access/people/guarded_pool.ts";
import { assertNoTwin } from "../../../engine/files/twin_names.ts";
import type { Outcome } from "../../../engine/jobs/folders/operations.ts";
import { type App, openTo } from "../../app/routes.ts";
import { queryTime } from "../../http/requests.ts";
import { dataSetOf } from "../../rest/folders/copy.ts";
import { checkedFolder } from "../../rest/folders/folders.ts";
import { atField } from "../base/form_values.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { type FormInput, serveForm } from "../base/serve_form.ts";
import { visitorOf } from "../views/file_views.ts";
import { currentFolder } from "./file_pages.ts";
import { runOrShowJob } from "./jobs.ts";

/** Adds the page and its form. */
export function routeFreeze(app: App, ui: Ui): void {
  const { services, services: { caller } } = ui;
  openTo(app, "member").get("/ui/freeze", async ({ req }) => {
    const [folder, at] = [sourceOf(req.query("folder") ?? ""), timeOf(req.query("at"))];
    assertMay(caller, "read", folder);
    const { home } = await visitorOf(services);
    const name = `${baseOf(folder)}-${isoTime(at ?? services.now()).slice(0, 10)}`;
    const beside = parentOf(folder) + name;
    const suggestion = may(caller, "write", `${beside}/`) ? beside : (home ?? "") + name;
    const view = { folder, at, suggestion, home };
    return await page(ui, req.raw, (frame) => FreezePage({ view, frame }));
  });
  serveForm(app, {
    ui,
    spec: freezeForm,
    access: "member",
    run: (input) => atField("name", freeze(ui, input)),
  });
}

async function freeze(ui: Ui, { subject, values }: FormInput<typeof freezeForm>) {
  const from = sourceOf(await currentFolder(ui, subject.folder));
  const to = checkedFolder(values.name.replace(/^\/+/, ""));
  await assertNoTwin(ui.services, to);
  const answer = (outcome: Outcome) => {
    const { files, rewrittenBytes, warnings } = dataSetOf(outcome, to);
    const rewritten = `${
      formatSize(rewrittenBytes)
    } had another block layout, and was stored again`;
    const told = [
      `${counted(files, "file", "was")} frozen`,
      ...rewrittenBytes > 0 ? [rewritten] : [],
      ...warnings.map((warning) => warning.startsWith(from) ? warning : capital(warning)),
    ].map((sentence) => `${sentence}.`).join(" ");
    return { next: filesHref({ prefix: to }), told };
  };
  const operation = { kind: "freeze", from, to, at: timeOf(values.at) } as const;
  return await runOrShowJob(ui, operation, { folder: to, answer });
}

function sourceOf(text: string): string {
  if (text.endsWith("/")) return allowed(checkOldName(text));
  throw new SkyringError("bad_name", "Cannot freeze that: it is not a folder");
}

function timeOf(text: string | undefined): number | undefined {
  return text ? queryTime(text, "at") : undefined;
}
