// A backup to a real MinIO is set up, restored and rescued, at desktop and phone size.

import { join } from "node:path";
import * as journeys from "../browser/admin_journeys.ts";
import { withBrowser, withPage } from "../browser/chromium.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { needing } from "../gate/needs.ts";
import { assertRecovers } from "../pool/dashboard_recovery.ts";
import { inProcess } from "../pool/local_pool.ts";
import { root, withMinio } from "./minio_server.ts";

for (const width of [1_280, 390]) {
  Deno.test({
    ...needing(["chromium", "minio"], `the dashboard backs up to MinIO at ${width} px`),
    ...inProcess,
    fn: () =>
      withMinio(({ endpoint }) =>
        NodePool.with(
          { nodes: 2 },
          (pool) =>
            withBrowser((browser) =>
              withPage(browser, { width }, async ({ page }) => {
                const store = { ...root, target: `${endpoint}/backups/pool` };
                const keyPath = await journeys.setUpBackup(page, { pool, store });
                await journeys.restorePurgedFolder(page, pool);
                // Run these two workflows only at desktop width; tests/browser covers them at phone
                // width.
                if (width > 390) {
                  await journeys.addMachine(page, pool);
                  await journeys.restartWithSetting(page, pool);
                }
                await journeys.useFileList(page, pool.node(0).url);
                await journeys.rescueWithoutPool(pool, { keyPath, store });
              })
            ),
        )
      ),
  });
}

Deno.test({
  ...needing(["minio"], "the dashboard recovers a lost pool from MinIO as the command does"),
  ...inProcess,
  fn: () =>
    withMinio(async ({ endpoint, folder }) => {
      const [url, secretPath] = [`${endpoint}/backups/pool`, join(folder, "secret")];
      await assertRecovers({
        form: { kind: "s3", target: url, keyId: root.id, credentials: root.secret },
        flags: [],
        target: `--id ${root.id} --secret-file ${secretPath} ${url}`,
      });
    }),
});
