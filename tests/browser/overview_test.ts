// The overview's layout and focus in a browser, over made-up pools.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { Page } from "../packages/playwright.ts";
import { needing } from "../gate/needs.ts";
import { fixturePort } from "../http/app_fixture.ts";
import { modelPool, type PoolModel } from "../http/model_pool.ts";
import { withBrowser, withPage } from "./chromium.ts";
import { overflow } from "./in_page.ts";
import { faults, seen } from "./journey.ts";

const screen = { width: 1_366, height: 800 };
const origin = `http://127.0.0.1:${fixturePort}`;

/** Whether the header shows only a part of the link's words. */
const cutsTabLink = `{
  const words = document.createRange();
  words.selectNodeContents(document.querySelector("#seeding span"));
  const [text, link] = [words, document.querySelector("#seeding")]
    .map((each) => each.getBoundingClientRect());
  text.top < link.bottom && text.right > link.right + 1;
}`;

/** Lets a model answer the page's requests. @returns a function that replaces the model */
async function serve(page: Page): Promise<(model: PoolModel) => void> {
  let fixture: ReturnType<typeof modelPool>;
  await page.route(`${origin}/**`, async (route) => {
    const request = route.request();
    // The stream of events stays pending, so only polls change the page.
    if (request.url().endsWith("/ui/events")) return;
    const answer = await fixture.ask(request.url(), { headers: await request.allHeaders() });
    const [headers, body] = [Object.fromEntries(answer.headers), await answer.arrayBuffer()];
    await route.fulfill({ status: answer.status, headers, body: Buffer.from(body) });
  });
  return (model) => void (fixture = modelPool(model));
}

Deno.test({
  ...needing(["chromium"], "the overview fits one screen, and polls keep the focus"),
  fn: () =>
    withBrowser((browser) =>
      withPage(browser, screen, async ({ page }) => {
        const show = await serve(page);
        for (const stage of ["healthy", "waiting"] as const) {
          show({ nodes: 5, blocks: 20_000_000, stage, hasTab: true });
          await page.goto(origin);
          const { y = 0, height = Infinity } = await page.locator("main").boundingBox() ?? {};
          assert.ok(y + height <= screen.height, `${stage}: it ends at ${y + height} px`);
        }
        show({ nodes: 24, blocks: 8_000, stage: "healthy", hasTab: true });
        await page.goto(origin);
        await page.getByText("Replay the last hour").click();
        await page.getByRole("link", { name: "Kill… node-2" }).focus();
        show({ nodes: 24, blocks: 8_000, stage: "waiting", hasTab: true });
        await seen(page, "the offline node first", ".lanes li", /node-24/);
        assert.equal(await page.locator(":focus").getAttribute("aria-label"), "Kill… node-2");
        assert.equal(await page.locator("#hour[open]").count(), 1);
        await page.setViewportSize({ width: 390, height: 800 });
        assert.ok(Number(await page.evaluate(overflow)) <= 0);
        assert.deepEqual(await faults(page), []);
        assert.match(await page.locator("h1 .nowrap").last().innerText(), /^\d+ (s|min)$/);
        for (let width = 320; width < 480; width += 10) {
          await page.setViewportSize({ width, height: 800 });
          assert.equal(await page.evaluate(cutsTabLink), false, `at ${width} px`);
        }
      })
    ),
});
