// The address of the "S3 buckets" page at which its access keys matter most.

import { BucketsPage } from "../../../../web/pages/data/buckets.tsx";
import { within } from "../../../platform/work/until_aborted.ts";
import type { App } from "../../app/routes.ts";
import { serveKeyForms } from "../access/key_forms.ts";
import { page, type Ui, unlessRefused } from "../base/page_routes.ts";
import { readAccessKeys, readBucketList } from "./bucket_overview.ts";

/** Listing the buckets needs a quorum, and must not hold up the keys. */
const bucketsMsMax = 2_000;

/** Adds the page, and the forms for all kinds of keys. @throws never */
export function routeAccessPage(app: App, ui: Ui): void {
  const { services } = ui;
  app.get("/ui/access", async ({ req: { raw } }) => {
    const [keys, list] = await Promise.all([
      readAccessKeys(services, raw.url),
      within(unlessRefused(readBucketList(services, raw.signal)), bucketsMsMax),
    ]);
    return await page(ui, raw, (frame) => BucketsPage({ view: { list, keys }, frame }));
  });
  serveKeyForms(app, ui);
}
