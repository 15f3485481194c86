// The page that lists unreadable internal records, and resets them.

import { RecordsPage } from "../../../../web/pages/pool/status/records.tsx";
import { listUnreadable, resetRecord } from "../../../engine/jobs/resets/record_resets.ts";
import type { App } from "../../app/routes.ts";
import { fieldOf, formPage } from "../base/form_page.ts";
import type { Ui } from "../base/page_routes.ts";
import { recordsPath as path } from "../../../../web/pages/base/unreadable_notice.tsx";

/** Adds the page. */
export function routeRecordsPage(app: App, ui: Ui): void {
  const { services } = ui;
  const page = formPage(app, {
    ui,
    path,
    done: { reset: "The record was reset." },
    render: async ({ frame, outcome }) =>
      RecordsPage({ frame, view: { records: await listUnreadable(services), outcome } }),
  });
  page.form(`${path}/reset`, async (asked) => {
    await resetRecord(services, fieldOf(asked, "id"));
    return `${path}?done=reset`;
  });
}
