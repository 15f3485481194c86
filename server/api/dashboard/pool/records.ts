// The page that lists unreadable internal records, and resets them.

import { RecordsPage, resetRecordForm } from "../../../../web/pages/pool/status/records.tsx";
import { listUnreadable, resetRecord } from "../../../engine/jobs/resets/record_resets.ts";
import type { App } from "../../app/routes.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { recordsPath as path } from "../../../../web/pages/base/unreadable_notice.tsx";
import { serveForm } from "../base/serve_form.ts";

/** Adds the page. */
export function routeRecordsPage(app: App, ui: Ui): void {
  const { services } = ui;
  app.get(path, async ({ req }) => {
    const view = await listUnreadable(services);
    return page(ui, req.raw, (frame) => RecordsPage({ frame, view }));
  });
  serveForm(app, {
    ui,
    spec: resetRecordForm,
    async run({ subject }) {
      await resetRecord(services, subject.id);
      return { told: "The record was reset." };
    },
  });
}
