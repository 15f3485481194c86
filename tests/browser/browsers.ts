// Runs a test in Chromium, and in the exhaustive tier in Firefox too.

import type { Browser } from "../packages/playwright.ts";
import { needing } from "../gate/needs.ts";
import { repetitions } from "../repetitions.ts";
import { withBrowser } from "./chromium.ts";
import { withFirefox } from "./firefox.ts";

/** Runs `use` with a browser and closes it. */
export type WithBrowser = typeof withBrowser;

type BrowserTest = Omit<Deno.TestDefinition, "fn"> & {
  fn(test: Deno.TestContext, withBrowser: WithBrowser): Promise<void>;
};

/** Registers the test once for each browser. `--filter firefox` selects Firefox's. */
export function testInBrowsers({ name, fn, ...options }: BrowserTest): void {
  const chromium = ["chromium", withBrowser] as const;
  const firefox = ["firefox-esr", withFirefox] as const;
  const browsers = repetitions({ gate: [chromium], exhaustive: [chromium, firefox] });
  for (const [program, launch] of browsers) {
    Deno.test({ ...options, ...needing([program], name), fn: (test) => fn(test, launch) });
  }
}

/** Whether the DevTools protocol is available, for quotas, heap sizes and permissions. */
export function isChromium(browser: Browser): boolean {
  return browser.browserType().name() === "chromium";
}
