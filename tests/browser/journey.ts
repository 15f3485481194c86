// What journeys share beside the browser: files put into the pool, waiting for words on a page,
// and what axe finds wrong with it.

import assert from "node:assert/strict";
import axe from "../packages/axe_core.ts";
import type { Locator, Page } from "../packages/playwright.ts";
import { until } from "../e2e/until.ts";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import { axeFaults, neverGrey } from "./in_page.ts";

/** Stores a file at a node. */
export async function put(
  base: string,
  name: string,
  bytes: Uint8Array<ArrayBuffer>,
): Promise<void> {
  const path = name.split("/").map(encodeURIComponent).join("/");
  const answer = await fetch(`${base}/api/files/${path}`, { method: "PUT", body: bytes });
  assert.equal(answer.status, 201, await answer.text());
}

/** Clicks what leads to another page. A click alone ends before that page is whole. */
export async function follow(link: Locator): Promise<void> {
  await link.click();
  await arrived(link.page());
}

/** Waits until no page is being loaded, by the browser or by the dashboard's script. */
export async function arrived(page: Page): Promise<void> {
  await page.locator("html:not([aria-busy])").waitFor();
  await page.waitForLoadState("domcontentloaded");
}

/**
 * Waits until the text at `selector` matches, and the rest of the page and its scripts are there.
 * The policy forbids waiting by script in the page.
 */
export async function seen(
  page: Page,
  what: string,
  selector: string,
  pattern: RegExp,
): Promise<string> {
  let last = "";
  const words = await until(what, async () => {
    const place = page.locator(selector).first();
    last = await place.count() > 0 ? await place.innerText() : "nothing";
    return pattern.test(last) ? last : undefined;
  }, { detail: () => last });
  await arrived(page);
  return words;
}

/** What axe finds wrong, in a line each. A small page passes few of its rules. */
export async function faults(page: Page, passesMin = 15): Promise<string[]> {
  await arrived(page);
  await page.evaluate(neverGrey);
  if (await page.evaluate("typeof axe") === "undefined") await page.evaluate(axe.source);
  const found = await page.evaluate(axeFaults) as { passes: number; faults: string[] };
  assert.ok(found.passes > passesMin, "axe looked at the page");
  return found.faults;
}
