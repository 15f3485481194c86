// Fixtures for offline files: a member's folder, and a Chromium that can be restarted.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { Encrypter, generateIdentity, identityToRecipient } from "age-encryption";
import { type BrowserContext, chromium, type Page } from "../packages/playwright.ts";
import { encodeName } from "../../shared/base/name.ts";
import { untilMsMax } from "../e2e/until.ts";
import { teamAt } from "../http/team.ts";
import { fetchWithToken } from "../http/token_fetch.ts";
import { awaitVisits, chromiumPath, launchFlags } from "./chromium.ts";
import { follow } from "./journey.ts";

export const password = "a long password";
export const folder = "anna/trip/";

/** Creates the member anna and her folder in a pool of three nodes. Returns its files by name. */
export async function fillFolder(url: string): Promise<Map<string, Uint8Array>> {
  await teamAt(url).add("anna", { password });
  const encode = (text: string) => new TextEncoder().encode(text);
  const script = "<script>localStorage.ran = 1</script>";
  const encrypter = new Encrypter();
  encrypter.addRecipient(await identityToRecipient(await generateIdentity()));
  const files = new Map<string, Uint8Array>([
    ["coded.bin", new Uint8Array(randomBytes(2_500_000))],
    ["empty.txt", encode("")],
    ["secret.age", await encrypter.encrypt("secret")],
    ["page.html", encode(script)],
    ["logo.svg", encode(`<svg xmlns="http://www.w3.org/2000/svg">${script}</svg>`)],
    ["notes/<Zürich> & 100% #1.txt", encode("platform 7")],
  ]);
  for (const [name, body] of files) {
    const form = name === "coded.bin" ? "?need=2&replicas=2" : "";
    const target = `${url}/api/files/${encodeName(folder + name)}${form}`;
    const stored = await (await fetchWithToken(target, { method: "PUT", body })).json();
    assert.deepEqual(
      [stored.size, stored.need],
      [body.length, form ? 2 : undefined],
      stored.detail,
    );
  }
  return files;
}

/** Starts Chromium with a profile on disk. `plain.test` is this machine as an insecure origin. */
export async function startChromium(
  profile: string,
  width: number,
  flags: string[] = [],
): Promise<BrowserContext> {
  const context = await chromium.launchPersistentContext(profile, {
    executablePath: chromiumPath(),
    args: [...launchFlags, "--host-resolver-rules=MAP plain.test 127.0.0.1", ...flags],
    viewport: { width, height: 800 },
  });
  context.setDefaultTimeout(untilMsMax);
  return context;
}

export async function logInAs(page: Page, url: string, name = "anna"): Promise<void> {
  await awaitVisits(page).goto(`${url}/login`);
  await page.fill("[name=name]", name);
  await page.fill("[name=password]", password);
  await follow(page.locator("form:has([name=password]) button"));
}

/** Keeps a row of the open file list. */
export async function keepRow(page: Page, name: string): Promise<void> {
  await page.getByLabel(`Actions for ${name}`).click();
  await page.getByRole("button", { name: "Keep in this browser" }).click();
}

/** Clicks a link of the list, and returns the path of the downloaded file. */
export async function downloadBy(page: Page, name: string): Promise<string> {
  const started = page.waitForEvent("download");
  await page.locator(".offline").getByRole("link", { name, exact: true }).click();
  return await (await started).path();
}

export async function assertSaves(page: Page, files: Iterable<[string, Uint8Array]>) {
  for (const [name, bytes] of files) {
    assert.deepEqual(await Deno.readFile(await downloadBy(page, `Save ${name}`)), bytes, name);
  }
}
