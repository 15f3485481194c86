// The system's Chromium, driven by playwright-core, and what journeys share: pages that note
// every error they print, and the shots that people look at.

import { join } from "node:path";
import { fileURLToPath } from "node:url";
import {
  type Browser,
  type BrowserContext,
  chromium,
  type Locator,
  type Page,
} from "../packages/playwright.ts";
import { shellCommand } from "../../shared/base/shell.ts";
import type { LabHost } from "../lab/lab_host.ts";
import { programPath } from "../gate/needs.ts";
import { untilMsMax } from "../e2e/until.ts";
import { testSession } from "../http/token_fetch.ts";

const basic = ["--headless", "--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run"];
const quiet = ["--disable-background-networking", "--disable-component-update", "--disable-sync"];
/** How Chromium is started here: without a display, and without asking its maker anything. */
export const chromiumFlags: readonly string[] = [...basic, ...quiet];
/** With these, each new context loads hidden pages of the address bar, which takes seconds. */
const hiddenPages = [
  ...["WebUIOmniboxPopup", "WebUIOmniboxAimPopup", "WebUIOmniboxFullPopup", "InitialWebUI"],
  ...["PreloadTopChromeWebUI", "SpareRendererForSitePerProcess"],
];
/** What playwright switches off itself. Only the last `--disable-features` counts. */
const offByDriver = [
  ...["AvoidUnnecessaryBeforeUnloadCheckSync", "DestroyProfileOnBrowserClose", "HttpsUpgrades"],
  ...["HttpsFirstBalancedModeAutoEnable", "LensOverlay", "MediaRouter", "PaintHolding"],
  ...["ThirdPartyStoragePartitioning", "AvoidCorsURLLoaderRestartOnRedirect", "OptimizationHints"],
  ...["NetworkTimeServiceQuerying", "AimEnabled", "PreconnectToSearch"],
];
/** The flags of a browser that the driver starts. */
export const launchFlags: readonly string[] = [
  ...chromiumFlags,
  `--disable-features=${[...offByDriver, ...hiddenPages]}`,
];
const shotsFolder = fileURLToPath(new URL("../../shots/", import.meta.url));

/** Firefox cuts the event stream and polls before it unloads a page, and htmx logs these words. */
const cutByFirefox = /^htmx: htmx:(sse:error: Error in input stream|error: NetworkError when)/;

/** Each browser's driver has its own class of locators. */
const awaitingVisits = new WeakSet<object>();

/** A page with all errors it printed or threw. */
export interface Watched {
  readonly page: Page;
  readonly context: BrowserContext;
  readonly errors: string[];
}

export interface View {
  readonly width?: number;
  readonly height?: number;
  readonly scheme?: "light" | "dark";
  readonly javaScript?: boolean;
}

/** Runs `use` with a browser and closes it in every case; `more` are flags of this one. */
export async function withBrowser(
  use: (browser: Browser) => Promise<void>,
  more: readonly string[] = [],
): Promise<void> {
  const browser = await chromium.launch({
    executablePath: chromiumPath(),
    args: [...launchFlags, ...more],
  });
  try {
    await use(browser);
  } finally {
    await browser.close();
  }
}

/** Starts a browser on a host of the lab. */
export async function launchOn(
  { home, wrapper: [program = "", ...args] }: LabHost,
): Promise<Browser> {
  const executablePath = join(home, "chromium");
  const script = `#!/bin/sh\nexec ${shellCommand(program, [], [...args, chromiumPath()])} "$@"\n`;
  await Deno.writeTextFile(executablePath, script, { mode: 0o755 });
  return await chromium.launch({ executablePath, args: [...launchFlags] });
}

/** Runs `use` with a page of its own context. */
export async function withPage(
  browser: Browser,
  view: View,
  use: (watched: Watched) => Promise<void>,
): Promise<void> {
  const context = await browser.newContext({
    viewport: { width: view.width ?? 1_280, height: view.height ?? 800 },
    colorScheme: view.scheme ?? "light",
    javaScriptEnabled: view.javaScript ?? true,
  });
  context.setDefaultTimeout(untilMsMax);
  await logIn(context);
  const page = awaitVisits(await context.newPage());
  const errors: string[] = [];
  page.on("console", (message) => {
    if (!["error", "warning"].includes(message.type())) return;
    if (!cutByFirefox.test(message.text())) errors.push(message.text());
  });
  page.on("pageerror", (error) => errors.push(error.message));
  try {
    await use({ page, context, errors });
  } finally {
    await context.close();
  }
}

/**
 * A click waits for a page that the browser loads. This makes the clicks of all pages wait for one
 * that the dashboard's script loads too, since the driver cannot know of those.
 * @returns its argument
 */
export function awaitVisits(anyPage: Page): Page {
  const locators = Object.getPrototypeOf(anyPage.locator("html"));
  if (awaitingVisits.has(locators)) return anyPage;
  awaitingVisits.add(locators);
  for (const name of ["click", "press", "tap"]) {
    const act = locators[name];
    locators[name] = async function (this: Locator, ...args: unknown[]) {
      await act.apply(this, args);
      await this.page().locator("html[aria-busy]").waitFor({ state: "detached" });
    };
  }
  return anyPage;
}

/** Gives a browser the session of every node on this machine. */
export async function logIn(context: BrowserContext): Promise<void> {
  await context.addCookies([{ ...testSession(), domain: "127.0.0.1", path: "/" }]);
}

/** Keeps a picture of the whole page under `shots/`, if SKYRING_SHOTS is set: that takes long. */
export async function shoot(page: Page, name: string): Promise<void> {
  if (!Deno.env.has("SKYRING_SHOTS")) return;
  await Deno.mkdir(shotsFolder, { recursive: true });
  await page.screenshot({ path: `${shotsFolder}${name}.png`, fullPage: true });
}

/** As shoot(), at a phone's size and at the page's own. */
export async function shootBoth(page: Page, name: string): Promise<void> {
  const size = page.viewportSize();
  if (!Deno.env.has("SKYRING_SHOTS") || size === null) return;
  await page.setViewportSize({ width: 390, height: 844 });
  await shoot(page, `${name}-390`);
  await page.setViewportSize(size);
  await shoot(page, name);
}

/** Where the system's Chromium is. @throws {Error} when it is not installed */
export function chromiumPath(): string {
  const found = programPath("chromium");
  if (found === undefined) throw new Error("Cannot find Chromium or Chrome on the PATH");
  return found;
}
