// The page of the pool's settings, and its forms: the address for notifications, and a new token.

import { messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import { SettingsPage } from "../../../../web/pages/pool/settings.tsx";
import { poolNotifyUrl, setPoolNotifyUrl } from "../../../engine/health/notify_address.ts";
import { postTest } from "../../../engine/health/webhook.ts";
import { withAudit } from "../../../engine/people/pending_commands.ts";
import { randomSecret } from "../../../platform/disk/secret_file.ts";
import { visitedOrigin } from "../../app/gateway_word.ts";
import type { App } from "../../app/routes.ts";
import { sessionCookie } from "../../http/session.ts";
import { checkedToken, tokenFormPath } from "../../rest/token.ts";
import { fieldOf, formPage } from "../base/form_page.ts";
import type { Ui } from "../base/page_routes.ts";

const path = "/ui/settings";
const done = {
  saved: "The address was saved. Send a test message to check that it works.",
  removed: "The address was removed.",
  tested: "The test message was delivered.",
};

/** Adds the page. */
export function routeSettingsPage(app: App, ui: Ui): void {
  const { services } = ui;
  const { own, notifyUrl, config, now } = services;
  const page = formPage<{ newToken?: string; unconfirmed?: readonly string[] }>(app, {
    ui,
    path,
    done,
    async render({ frame, outcome, secret }) {
      const notify = { pool: hostOf(await poolNotifyUrl(own)), own: hostOf(notifyUrl) };
      const { newToken = null, unconfirmed = null } = secret ?? {};
      return SettingsPage({ view: { notify, newToken, unconfirmed, outcome }, frame });
    },
  });
  page.form(`${path}/notify`, async (asked) => {
    const url = fieldOf(asked, "url");
    const deed = { action: "notify.set", subject: URL.parse(url)?.host ?? "" };
    await withAudit(services, deed, () => setPoolNotifyUrl(own, url));
    return `${path}?done=saved`;
  });
  page.form(`${path}/notify/remove`, async () => {
    const deed = { action: "notify.remove", subject: "" };
    await withAudit(services, deed, () => setPoolNotifyUrl(own, undefined));
    return `${path}?done=removed`;
  });
  page.form(`${path}/notify/test`, async ({ request: { signal } }) => {
    const urls = new Set([await poolNotifyUrl(own), notifyUrl].filter((url) => url !== undefined));
    if (urls.size === 0) {
      throw new SkyringError("conflict", "Cannot send a notification: no address is set");
    }
    const { group, name: node } = services.status();
    for (const url of urls) {
      // With 504, a proxy would show its own page in the place of the reason.
      await postTest(url, { sender: { group, node, now: now() }, signal }).catch((cause) => {
        throw new SkyringError("bad_setting", messageOf(cause), { cause });
      });
    }
    return `${path}?done=tested`;
  });
  page.form(`${path}/token`, (asked) => page.show(asked, { newToken: randomSecret() }));
  page.form(tokenFormPath, async (asked) => {
    const token = checkedToken(fieldOf(asked, "token"), config);
    // A gateway's word about the origin is sealed with the token that is about to end.
    const secure = visitedOrigin(asked.request, config).startsWith("https:");
    const answer = await page.show(asked, { unconfirmed: await services.changeToken(token) });
    if (services.caller.kind === "token") {
      answer.headers.append("set-cookie", sessionCookie(token, { ...config, secure, now: now() }));
    }
    return answer;
  });
}

function hostOf(url: string | undefined): string | undefined {
  return url === undefined ? undefined : new URL(url).host;
}
