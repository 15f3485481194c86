// Tests that a dashboard upload reaches its folder, even if the folder is renamed before the upload
// starts and again during the transfer.

import assert from "node:assert/strict";
import { needing } from "../gate/needs.ts";
import { move, names, put } from "../http/past_steps.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";
import { shoot, withBrowser, withPage } from "./chromium.ts";
import { dropFiles } from "./in_page.ts";
import { seen } from "./journey.ts";

Deno.test({
  ...needing(["chromium"], "an upload follows the renames of its folder"),
  ...inProcess,
  async fn() {
    await using pool = await LocalPool.start({ nodes: 1 });
    const { url } = pool.node(0);
    const admin = asking(url, { authorization: `Bearer ${testToken}` });
    await put(admin, { "team/a/first.txt": "first" });
    await withBrowser((browser) =>
      withPage(browser, {}, async ({ page }) => {
        // Block the page's polling, so that it keeps showing the folder's original name.
        await page.route("**/ui/part/files*", () => undefined);
        await page.goto(`${url}/ui/files?prefix=team/a/`);
        await move(admin, "team/a/", "team/b/");
        await page.route("**/api/files/team/b/late.txt*", async (route) => {
          await move(admin, "team/b/", "team/c/");
          await route.continue();
        });
        await page.evaluate(`(${dropFiles})([{ name: "late.txt", text: "late" }])`);
        await seen(page, "the upload", ".up", /team\/c\/late\.txt\s+stored/);
        assert.deepEqual(await names(admin, "files"), ["team/c/first.txt", "team/c/late.txt"]);
        await page.goto(`${url}/ui/files?prefix=team/b/`);
        await seen(page, "the new name", "main", /renamed to team\/c/);
        await page.goto(url);
        assert.doesNotMatch(await seen(page, "the overview", "main", /were moved/), /deleted/);
        await page.goto(`${url}/ui/recent`);
        await shoot(page, "recent-renames");
      })
    );
  },
});
