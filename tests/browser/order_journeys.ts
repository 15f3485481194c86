// Journeys of orders to nodes: resized, healed, sent away to the end, stopped, forgotten.

import assert from "node:assert/strict";
import type { Browser } from "../packages/playwright.ts";
import { until } from "../e2e/until.ts";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import { shoot, withPage } from "./chromium.ts";
import { faults, follow, seen } from "./journey.ts";

export async function orders(browser: Browser, base: string): Promise<void> {
  await withPage(browser, {}, async ({ page, errors }) => {
    await page.goto(`${base}/ui/nodes/n1`);
    await page.getByText(/Show \d+ workers/).click();
    await page.route("**/ui/part/nodes/n1", async (route) => {
      const html = await (await fetch(route.request().url())).text();
      await route.fulfill({ contentType: "text/html", body: html.replace("<h1>", "<h1>Polled: ") });
    });
    await seen(page, "a poll", "h1", /^Polled/);
    assert.equal(await page.locator("details[open]").count(), 1, "a poll keeps details open");
    await page.unrouteAll({ behavior: "wait" });
    await page.goto(`${base}/ui/nodes`);
    await follow(page.getByRole("link", { name: "Resize… n1" }));
    assert.ok(await page.getByRole("button", { name: "Resize", exact: true }).isDisabled());
    await page.getByLabel("Possible sizes").press("ArrowLeft");
    const slid = await page.getByLabel("New size").inputValue();
    await seen(page, "the plan of the slider", ".plan", new RegExp(`uses .* of ${slid}`));
    await page.getByLabel("New size").fill("3GiB");
    await seen(page, "the plan", ".plan", /What moves.* of 3\.22 GB/s);
    await seen(page, "the effect", "#plan .notice", /^n1 (grows|shrinks) to 3\.22 GB, and /);
    assert.deepEqual(await faults(page), []);
    await shoot(page, "journey-resize");
    // The plan still shows the earlier size when the button is pressed.
    await page.getByLabel("New size").fill("2.5GiB");
    await page.getByRole("button", { name: "Resize", exact: true }).click();
    await seen(page, "the job", ".jobs", /n1/);
    await seen(page, "its end", ".jobs", /done/);
    await shoot(page, "journey-jobs");
    const capacity = async () => {
      const { items } = await (await fetch(`${base}/api/nodes`)).json();
      return items.find(({ name }: { name: string }) => name === "n1")?.capacity;
    };
    await until("the new size", async () => await capacity() === 2.5 * 2 ** 30);
    await page.goto(`${base}/ui/nodes`);
    await page.getByRole("link", { name: "Stop or remove… n1" }).click();
    await page.getByRole("link", { name: "is being retired" }).click();
    await seen(page, "the preview", ".plan", /At risk/);
    assert.equal(await page.locator(".order .cmd").count(), 0, "the page has the button");
    assert.equal(await page.locator(".then .ring-mini").count(), 2);
    await shoot(page, "journey-leave");
    await follow(page.getByRole("link", { name: "Cancel" }));
    assert.equal(await page.locator(".card").count(), 3);
    await page.getByText("Heal…").click();
    await page.getByRole("button", { name: "Heal now" }).click();
    await seen(page, "the report", "[data-heal-says]", /Done: 3 nodes checked.*none lost/);
    assert.deepEqual(errors, []);
  });
}

/** n1 hands everything off and goes; the page of jobs follows it to the end. */
export async function leave(browser: Browser, base: string): Promise<void> {
  await withPage(browser, {}, async ({ page, errors }) => {
    await page.goto(`${base}/ui/nodes`);
    await page.getByRole("link", { name: "Stop or remove… n1" }).click();
    await page.getByRole("link", { name: "is being retired" }).click();
    await seen(page, "the preview", ".plan", /2 nodes, 2 of 3 copies/);
    assert.deepEqual(await faults(page), []);
    await page.getByRole("button", { name: "Leave the pool" }).click();
    await seen(page, "the job", ".jobs", /[Rr]emove n1 from the pool/);
    await seen(page, "its end", ".jobs", /[Rr]emove n1 from the pool[^]*done/);
    await follow(page.getByRole("link", { name: "Nodes", exact: true }).first());
    await seen(page, "the rest", "h1", /^All 2 nodes are (up to date|online)/);
    assert.equal(await page.locator(".card").count(), 2);
    assert.deepEqual(errors, []);
  });
  // What it held is elsewhere, and whole; a count misses who answers late.
  let thin = "";
  await until("two copies of all", async () => {
    const { items } = await (await fetch(`${base}/api/files`)).json();
    if (items === undefined) return false;
    thin = items.filter(({ replicas }: { replicas: { least: number } }) => replicas.least < 2)
      .map(({ name }: { name: string }) => name).join();
    return items.length > 5 && thin === "";
  }, { everyMs: 500, detail: () => thin });
}

/** n2 is stopped after a preview, then forgotten without waiting for its grace. */
export async function stopAndForget(browser: Browser, base: string): Promise<void> {
  await withPage(browser, {}, async ({ page }) => {
    await page.goto(`${base}/ui/nodes`);
    await page.getByRole("link", { name: "Stop or remove… n2" }).click();
    await page.getByRole("link", { name: "It will be back" }).click();
    await seen(page, "the preview", ".plan", /Copies to recreate/);
    await shoot(page, "journey-stop");
    await page.getByRole("button", { name: "Stop it" }).click();
    await page.goto(base);
    await seen(page, "the pool waits for n2", ".health", /^Waiting\s+n2 is stopped|n2 is offline/);
    await shoot(page, "journey-node-away");
    await page.goto(`${base}/ui/nodes`);
    await page.getByRole("link", { name: "n2", exact: true }).click();
    await seen(page, "the page of n2", "h1", /^n2 (is not responding|is stopped)\.$/);
    assert.deepEqual(await faults(page), [], "the page of a silent node");
    await follow(page.getByRole("link", { name: /^Start…/ }));
    await seen(page, "how to start it", "#ways", /^Start n2 on its machine/);
    await follow(page.getByRole("link", { name: "Back to Nodes" }));
    await page.getByRole("link", { name: "Stop or remove… n2" }).click();
    await page.getByRole("link", { name: "It is broken" }).click();
    await seen(page, "what it would cost", "main .notice", /No block is lost/);
    assert.equal(await page.locator(".order .cmd").count(), 0, "the page has the button");
    await shoot(page, "journey-forget");
    await page.getByRole("button", { name: "Forget it" }).click();
    await seen(page, "the rest", "h1", /^The only node is/);
    assert.equal(await page.locator(".card").count(), 1);
  });
}
