// A journey through the dashboard behind the gateway of a real cluster: a node is added, paused and
// resumed from the page, and a node's own dashboard offers none of it.

import assert from "node:assert/strict";
import type { Browser, Page } from "../packages/playwright.ts";
import { withRealCluster } from "../e2e/cluster_child.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { fetchWithToken } from "../http/token_fetch.ts";
import { lookAt, type Reachable, untilSettled } from "../settled.ts";
import { shoot, shootBoth, withBrowser, withPage } from "./chromium.ts";
import { faults, follow, put, seen } from "./journey.ts";

Deno.test({
  ...needing(["chromium"], "behind its gateway the dashboard changes the processes of a cluster"),
  fn: () =>
    withRealCluster({ nodes: 2, more: 1 }, async (cluster) => {
      const base = cluster.gateway;
      const nodes = [0, 1].map((index): Reachable => ({
        request: (path, init) => fetchWithToken(cluster.node(index) + path, init),
      }));
      await untilSettled(() => Promise.all(nodes.map(lookAt)));
      await until("the gateway", async () => (await fetch(`${base}/ready`)).status === 200);
      await withBrowser((browser) => journey(browser, { base, node: cluster.node(0) }));
    }),
});

async function journey(
  browser: Browser,
  { base, node }: { readonly base: string; readonly node: string },
): Promise<void> {
  await withPage(browser, {}, async ({ page, errors }) => {
    let told = "";
    const names = page.locator(".card h2");
    await page.goto(`${base}/ui/nodes`);
    await until("two cards", async () => await names.count() === 2);
    await follow(page.getByRole("link", { name: "Add a node…" }));
    assert.equal(await page.locator(".order .cmd").count(), 0, "the page has the button");
    assert.equal(await page.locator(".then .ring-mini").count(), 2);
    assert.deepEqual(await faults(page), [], "adding");
    await shoot(page, "journey-cluster-add");
    await page.getByRole("button", { name: "Add it" }).click();
    await until("three cards", async () => await names.count() === 3);

    await page.getByRole("link", { name: "node-3", exact: true }).click();
    await follow(page.getByRole("link", { name: "Pause… node-3" }));
    // Right after its start nobody may know yet what it would take: the page says that instead.
    await until("what it would take", async () => {
      const plan = await page.locator(".plan").allInnerTexts();
      if (/Copies to recreate if it stays offline/.test(plan.join())) return true;
      assert.match(await page.locator("main").innerText(), /The plan is unavailable: /);
      told = await page.locator("main").innerText();
      await follow(page.getByRole("link", { name: "Retry" }));
      return false;
    }, { everyMs: 500, detail: () => told });
    assert.equal(await page.locator(".order .cmd").count(), 0, "the page has the button");
    assert.deepEqual(await faults(page), [], "pausing");
    await page.getByRole("button", { name: "Pause it" }).click();
    assert.match(await page.locator("main .notice").innerText(), /node-3 was paused\./);
    const card = page.locator(".card", { has: page.getByText("node-3", { exact: true }) });
    await until("the paused card", async () => /Paused/.test(await card.innerText()));
    await shoot(page, "journey-cluster-paused");
    await page.goto(base);
    await seen(page, "the pause", ".health .sign", /Paused: node-3/);
    assert.match(await page.locator(".ring").textContent() ?? "", /paused/);
    await page.goto(`${base}/ui/nodes`);
    await page.getByRole("link", { name: "Resume… node-3" }).click();
    await page.getByRole("button", { name: "Resume it" }).click();
    await until("the card again", async () => !/Paused|Offline/.test(await card.innerText()));

    await until("a safe drill", async () => {
      await page.goto(`${base}/ui/cluster?order=kill&node=node-3`);
      return await page.locator(".plan").count() === 1 &&
        await page.getByLabel("Continue anyway").count() === 0;
    });
    await page.getByRole("button", { name: "Kill it" }).click();
    await page.locator(".health").getByRole("button", { name: "Start node-3" }).click();
    await seen(page, "the start", "main .notice", /node-3 was started/);
    await until("the card", async () => /Up to date/.test(await card.innerText()));

    // A link made here leads here, not to the node that made it.
    await put(base, "shared.txt", new TextEncoder().encode("for others"));
    await page.goto(`${base}/ui/file?name=shared.txt`);
    await page.getByRole("button", { name: "Create link" }).click();
    const url = await page.getByLabel("Share link").inputValue();
    assert.ok(url.startsWith(`${base}/s/`), url);
    assert.equal(await (await fetch(url)).text(), "for others");

    await page.goto(`${node}/ui/nodes`);
    const links = page.getByRole("link", { name: /^(Pause|Remove|Add)…?/ });
    assert.deepEqual(await links.allInnerTexts(), ["Add a machine…", "Add a disk…"]);
    assert.deepEqual(errors, []);
    await stopAll(page, base);
  });
}

async function stopAll(page: Page, base: string): Promise<void> {
  for (const name of ["node-3", "node-2"]) {
    await page.goto(`${base}/ui/cluster?order=stop&node=${name}`);
    assert.doesNotMatch(await page.locator("main").innerText(), /last online node/);
    await page.getByRole("button", { name: "Stop it" }).click();
  }
  await until("the warning", async () => {
    await page.goto(`${base}/ui/cluster?order=stop&node=node-1`);
    return /node-1 is the last online node/.test(await page.locator("main").innerText());
  });
  await shootBoth(page, "journey-cluster-last");
  await page.getByRole("button", { name: "Stop it" }).click();
  await seen(page, "the gateway's page", "main", /pool is unavailable.*node-1\s+is stopped/s);
  await shootBoth(page, "journey-cluster-no-node");
  const asked = { headers: { accept: "text/html" } };
  assert.match(
    await (await fetch(`${base}/s/a`, asked)).text(),
    /pool is unavailable(?!.*node-1)/s,
  );
  assert.equal((await (await fetchWithToken(`${base}/api/nodes`)).json()).code, "not_ready");
  // The gateway last heard that this one was stopped, and no other node can correct that.
  await page.getByRole("button", { name: "Start node-2" }).click();
  // Without a majority, it cannot check the earlier session.
  await seen(page, "the node's login form", "main", /Log in with the pool's token/);
}
