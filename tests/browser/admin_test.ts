// Tests admin tasks in a phone-sized browser, against node processes with production permissions.
// tests/soak/dashboard_backup_test.ts repeats the backup with MinIO, at phone and desktop size.

import { NodePool } from "../e2e/node_pool.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";
import * as journeys from "./admin_journeys.ts";
import { testInBrowsers } from "./browsers.ts";
import { withPage } from "./chromium.ts";

testInBrowsers({
  name: "an admin adds a machine, backs up, restarts and restores in a browser",
  ...inProcess,
  async fn(_test, withBrowser) {
    const [id, secret] = ["backup", "the-secret-of-the-store"];
    await using other = await LocalPool.start({
      nodes: 1,
      flags: [`--access-key=${id}`, `--secret-key=${secret}`],
    });
    const store = { id, secret, target: `${other.node(0).url}/backups/pool` };
    await NodePool.with(
      { nodes: 2 },
      (pool) =>
        withBrowser((browser) =>
          withPage(browser, { width: 390 }, async ({ page }) => {
            await journeys.addMachine(page, pool);
            const keyPath = await journeys.setUpBackup(page, { pool, store });
            await journeys.restorePurgedFolder(page, pool);
            await journeys.restartWithSetting(page, pool);
            await journeys.useFileList(page, pool.node(0).url);
            await journeys.rescueWithoutPool(pool, { keyPath, store });
          })
        ),
    );
  },
});
