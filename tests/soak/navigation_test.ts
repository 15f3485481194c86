import { withBrowser } from "../browser/chromium.ts";
import { assertFlat, heldAfterPages } from "../browser/navigation_journeys.ts";
import { needing } from "../gate/needs.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";

Deno.test({
  ...needing(["chromium"], "a tab's memory stays flat over 500 pages"),
  ...inProcess,
  async fn() {
    await using pool = await LocalPool.start({ nodes: 1 });
    await withBrowser(async (browser) => {
      const held = await heldAfterPages(browser, {
        base: pool.node(0).url,
        warmUp: 50,
        count: 500,
      });
      console.log(held);
      assertFlat(held);
    });
  },
});
