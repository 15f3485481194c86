// Seeding and offline files in a Chromium whose real quota for the site is used up.

import assert from "node:assert/strict";
import type { Browser, Page } from "../packages/playwright.ts";
import { until } from "../e2e/until.ts";
import { shootBoth, withPage } from "./chromium.ts";
import { dropFiles } from "./in_page.ts";
import { seen } from "./journey.ts";
import { keepRow } from "./offline_pool.ts";

const quotaBytes = 8_000_000;

/** Returns a function that sets the quota of the page's site, or lifts it. */
export async function controlQuota(page: Page, url: string) {
  const session = await page.context().newCDPSession(page);
  const { origin } = new URL(url);
  return (quotaSize?: number) =>
    session.send("Storage.overrideQuotaForOrigin", { origin, ...quotaSize && { quotaSize } });
}

/** `name` is a file in a folder, and is larger than the quota. */
export function withFullStorage(
  browser: Browser,
  { base, name }: { readonly base: string; readonly name: string },
): Promise<void> {
  return withPage(browser, {}, async ({ page, errors }) => {
    await page.goto(`${base}/ui/files`);
    const setQuota = await controlQuota(page, base);
    await setQuota(quotaBytes);
    const peer = () => page.locator("#tab-browser code").getAttribute("title");
    await page.goto(`${base}/ui/tab`);
    await page.getByLabel("Seed a whole file").fill(name);
    await page.getByRole("button", { name: "Seed", exact: true }).click();
    await seen(page, "the notice", "#tab-notices", /storage is full/);
    await seen(page, "both jobs", "#tab-files", /storage is full.*storage is full/s);
    // The rate is an average over more time than a job waits before it retries.
    await seen(
      page,
      "the end of the downloads",
      "#tab-rates",
      /downloaded\s+[\d.]+ MB\s+connected/i,
    );
    await shootBoth(page, "tab-storage-full");
    await page.evaluate(`(${dropFiles})([{ name: "too large.bin", bytes: ${2 * quotaBytes} }])`);
    await seen(page, "the refusal", "#tab-added", /too large.bin.*this tab has only/s);

    const before = await peer();
    await setQuota(1);
    await page.reload();
    await seen(page, "the same blocks", "h1", /stores \d+ extra cop/);
    assert.equal(await peer(), before);
    await page.getByRole("button", { name: "Pause" }).click();
    await seen(page, "the pause", "h1", /^Paused/);

    const [folder, file = ""] = name.split("/");
    await page.goto(`${base}/ui/files?prefix=${folder}%2F`);
    await keepRow(page, file);
    await seen(page, "the reason", ".offline", /storage is full/);
    await shootBoth(page, "offline-storage-full");

    await setQuota();
    await page.goto(`${base}/ui/tab`);
    await page.getByLabel("Seed a whole file").fill(name);
    await page.getByRole("button", { name: "Seed", exact: true }).click();
    const isWhole = new RegExp(`${name}\\s+(\\d+) of \\1\\b`);
    await until("the file", async () => isWhole.test(await page.locator("#tab-files").innerText()));
    assert.doesNotMatch(await page.locator("main").innerText(), /storage is full|did not work/);
    assert.deepEqual(errors, []);
  });
}
