// The system's Firefox, driven by playwright-core through WebDriver BiDi.

import type { Browser } from "../packages/playwright.ts";
import { firefox } from "../packages/playwright_firefox.ts";
import { programPath } from "../gate/needs.ts";

/** Switches off every request that Firefox makes by itself. */
export const quietFirefox = {
  "app.normandy.enabled": false,
  "app.shield.optoutstudies.enabled": false,
  "app.update.enabled": false,
  "browser.newtabpage.enabled": false,
  "browser.region.network.url": "",
  "browser.region.update.enabled": false,
  "browser.safebrowsing.blockedURIs.enabled": false,
  "browser.safebrowsing.downloads.enabled": false,
  "browser.safebrowsing.malware.enabled": false,
  "browser.safebrowsing.phishing.enabled": false,
  "browser.search.update": false,
  "browser.topsites.contile.enabled": false,
  "datareporting.healthreport.uploadEnabled": false,
  "datareporting.policy.dataSubmissionEnabled": false,
  "datareporting.usage.uploadEnabled": false,
  "dom.push.connection.enabled": false,
  "extensions.blocklist.enabled": false,
  "extensions.getAddons.cache.enabled": false,
  "extensions.systemAddon.update.enabled": false,
  "extensions.update.enabled": false,
  "media.gmp-manager.updateEnabled": false,
  "messaging-system.rsexperimentloader.enabled": false,
  "network.captive-portal-service.enabled": false,
  "network.connectivity-service.enabled": false,
  "network.dns.disablePrefetch": true,
  "network.trr.mode": 5,
  "services.settings.server": "data:,#remote-settings-dummy/v1",
  "toolkit.telemetry.enabled": false,
  "toolkit.telemetry.unified": false,
} as const;

/** Without this variable, a release of Firefox ignores `services.settings.server`. */
export const quietFirefoxEnv = { MOZ_REMOTE_SETTINGS_DEVTOOLS: "1" } as const;

/** Runs `use` with a headless Firefox, in which skyring.test is this machine, and closes it. */
export async function withFirefox(use: (browser: Browser) => Promise<void>): Promise<void> {
  const browser = await firefox.launch({
    channel: "moz-firefox",
    executablePath: programPath("firefox-esr") ?? "firefox-esr",
    env: { ...Deno.env.toObject(), ...quietFirefoxEnv },
    firefoxUserPrefs: {
      ...quietFirefox,
      "network.dns.localDomains": "skyring.test",
      // The driver switches the PDF reader off.
      "pdfjs.disabled": false,
      // As on a phone, and in the driver's Chromium, scroll bars take no width.
      "ui.useOverlayScrollbars": 1,
    },
  });
  try {
    await use(browser as unknown as Browser);
  } finally {
    await browser.close();
  }
}
