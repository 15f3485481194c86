// Keeping the header and the title up to date, on a page with nothing else.

import { inlineScript } from "../../server/api/app/tab_bundle.ts";
import { PoolState, PoolStatePart } from "../../web/pages/base/pool_state.tsx";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { withBrowser, withPage } from "./chromium.ts";

const stateOf = (word: string) =>
  ({ tone: "wanted", sign: "fetching", word, isNews: true }) as const;

Deno.test({
  ...needing(["chromium"], "the title survives a swap, and an older node is no lost connection"),
  fn: () =>
    withBrowser((browser) =>
      withPage(browser, {}, async ({ page }) => {
        const view = { node: { id: "a", name: "a" }, state: stateOf("Repairing") };
        const header = PoolState({ view, title: "Network access" });
        // As after a swap, the title lacks the header's state.
        const body = `<title>Network access · Skyring</title>${header}` +
          `<script>${inlineScript("dashboard.js")}</script>`;
        let poll = { status: 200, body: String(PoolStatePart({ state: stateOf("Healed") })) };
        await page.route("**/*", (route) =>
          route.fulfill({
            contentType: "text/html; charset=utf-8",
            ...route.request().url().endsWith("/state") ? poll : { body },
          }));
        const shows = (word: string) =>
          until(word, async () => await page.title() === `${word} · Network access · Skyring`);
        await page.goto("http://127.0.0.1/");
        await shows("Healed");
        poll = { status: 502, body: "Bad gateway" };
        await shows("No connection");
      })
    ),
});
