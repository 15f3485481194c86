// The gate's short test in Firefox. More journeys run there in the exhaustive tier.

import assert from "node:assert/strict";
import { needing } from "../gate/needs.ts";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";
import { withPage } from "./chromium.ts";
import { withFirefox } from "./firefox.ts";
import { dropFiles } from "./in_page.ts";
import { follow, seen } from "./journey.ts";

Deno.test({
  ...needing(["firefox-esr"], "Firefox uploads a file, seeds it, and gives the node another"),
  ...inProcess,
  async fn() {
    await using pool = await LocalPool.start({ nodes: 1 });
    const { url } = pool.node(0);
    await withFirefox((browser) =>
      withPage(browser, {}, async ({ page, errors }) => {
        await page.goto(`${url}/ui/files`);
        await page.evaluate(`(${dropFiles})([{ name: "a.bin", bytes: 2e6 }])`);
        await follow(page.getByRole("link", { name: "a.bin", exact: true }).first());
        await follow(page.getByRole("link", { name: "Seed it from this tab" }));
        await seen(page, "the whole file", "#tab-files", /a\.bin\s+([1-9]\d*) of \1\b/);
        await page.evaluate(`(${dropFiles})([{ name: "b.bin", bytes: 1e6 }])`);
        await seen(page, "the upload", "#tab-added", /stored in the pool/);
        assert.equal((await (await fetch(`${url}/api/files/b.bin`)).bytes()).length, 1e6);
        assert.deepEqual(errors, []);
      })
    );
  },
});
