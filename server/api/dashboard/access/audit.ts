// The page of the audit log, and its export.

import { pageLimitMax } from "../../../../shared/api/parameters.ts";
import { allPages } from "../../../../shared/base/paging.ts";
import { streamOf } from "../../../../shared/peer/byte_stream.ts";
import { AuditPage } from "../../../../web/pages/access/audit.tsx";
import { auditPage } from "../../../engine/access/people/audit.ts";
import { dispositionOf } from "../../../../shared/files/media_types.ts";
import { isoTime } from "../../../../shared/base/times.ts";
import { csvLine } from "../../../../shared/base/well_formed.ts";
import { encodeCursor, pageOf } from "../../http/requests.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { page, type Ui } from "../base/page_routes.ts";

/** Adds the routes. */
export function routeAuditPage(app: App, ui: Ui): void {
  app.get("/ui/audit", async ({ req }) => {
    const { items, next } = await auditPage(ui.services, pageOf(req.url));
    const view = { items, next: encodeCursor(next) };
    return await page(ui, req.raw, (frame) => AuditPage({ view, frame }));
  });
  app.get("/ui/audit/export", () =>
    new Response(streamOf(csvOf(ui.services)), {
      headers: {
        "content-type": "text/csv; charset=utf-8",
        "content-disposition": dispositionOf("attachment", "audit.csv"),
      },
    }));
}

/** Source: RFC 4180 */
async function* csvOf(services: Services): AsyncGenerator<Uint8Array> {
  const encoder = new TextEncoder();
  yield encoder.encode("time,by,node,action,subject,detail\r\n");
  const read = (after: string | undefined) => auditPage(services, { after, limit: pageLimitMax });
  for await (const { items } of allPages(read)) {
    const lines = items.map(({ at, by, node, action, subject, detail }) =>
      csvLine([isoTime(at), by ?? "", node, action, subject, detail])
    );
    if (lines.length > 0) yield encoder.encode(lines.join(""));
  }
}
