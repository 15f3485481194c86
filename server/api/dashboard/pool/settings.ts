// The pool settings page, with forms for notifications, repair bandwidth and the admin token.

import * as v from "valibot";
import { messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import { parseRate, rateDoubt } from "../../../../shared/base/units.ts";
import { SettingsPage } from "../../../../web/pages/pool/settings/settings.tsx";
import { poolNotifyUrl, setPoolNotifyUrl } from "../../../engine/upkeep/health/notify_address.ts";
import { postTest } from "../../../engine/upkeep/health/webhook.ts";
import { withAudit } from "../../../engine/access/people/pending_commands.ts";
import { readRepairLimit } from "../../../engine/upkeep/replication/repair_limit.ts";
import { randomSecret } from "../../../platform/disk/secret_file.ts";
import { visitedOrigin } from "../../app/gateway_word.ts";
import type { App } from "../../app/routes.ts";
import { sessionCookie } from "../../http/session.ts";
import { changeAddress } from "../../rest/pool/address.ts";
import { changeRepairLimit } from "../../rest/pool/repair.ts";
import { checkedToken, tokenFormPath } from "../../rest/pool/token.ts";
import { fieldOf, type FormPage, formPage, isEdited } from "../base/form_page.ts";
import type { Ui } from "../base/page_routes.ts";
import { changeSetting } from "../../rest/pool/settings.ts";
import {
  isUntouched,
  readSettingForm,
  unchangedWords,
  unconfirmedSetting,
} from "./setting_forms.ts";
import { checkForm } from "../../http/requests.ts";
import { addressBody } from "../../../../shared/api/address_answers.ts";

const path = "/ui/settings";
const notifyForm = v.object({ url: v.pipe(v.string(), v.maxLength(2_048)) });
const unchangedPath = `${path}?done=unchanged`;
const done = {
  unchanged: unchangedWords,
  reset: "The setting was reset, so each node uses its own value.",
  saved: "The address was saved. Send a test message to check that it works.",
  removed: "The address was removed.",
  set: "The setting was saved for all nodes.",
  address: "The pool's address was changed.",
  limited: "The repair limit was saved.",
  unlimited: "The repair limit was removed.",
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
    async render({ frame, outcome, secret, fields, error }) {
      const notify = { pool: hostOf(await poolNotifyUrl(own)), own: hostOf(notifyUrl) };
      const { newToken = null, unconfirmed = null } = secret ?? {};
      const address = services.address.status();
      const repair = { pool: await readRepairLimit(own), own: services.repairRate };
      const storage = {
        settings: await services.poolSettings.list(),
        toConfirm: unconfirmedSetting({ fields, error }),
      };
      return SettingsPage({
        view: { ...storage, address, notify, repair, newToken, unconfirmed, outcome },
        frame,
      });
    },
  });
  page.form(`${path}/notify`, async (asked) => {
    const { url } = checkForm(notifyForm, { url: fieldOf(asked, "url") });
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
  routeValueForms(page, ui);
  page.form(`${path}/token`, (asked) => page.show(asked, { newToken: randomSecret() }));
  page.form(tokenFormPath, async (asked) => {
    const token = checkedToken(fieldOf(asked, "token"), config);
    // A gateway's word about the origin is sealed with the token that is about to end.
    const secure = visitedOrigin(asked.request, config).startsWith("https:");
    const answer = await page.show(asked, { unconfirmed: await services.changeToken(token) });
    if (services.caller.kind === "token") {
      const options = { headers: asked.request.headers, port: config.port, secure, now: now() };
      answer.headers.append("set-cookie", sessionCookie(token, options));
    }
    return answer;
  });
}

/** The forms whose fields show the current value. */
function routeValueForms(page: Pick<FormPage<never>, "form">, { services }: Ui): void {
  page.form(`${path}/storage`, async (asked) => {
    if (isUntouched(asked)) return unchangedPath;
    const { flag, value } = readSettingForm(asked);
    await changeSetting(services, {
      flag,
      value: value || null,
      force: asked.fields.has("confirmed"),
    });
    return `${path}?done=${value === "" ? "reset" : "set"}`;
  });
  page.form(`${path}/address`, async (asked) => {
    if (isKept(asked.fields, "address")) return unchangedPath;
    const { address } = checkForm(addressBody, { address: fieldOf(asked, "address") || null });
    await changeAddress(services, address);
    return `${path}?done=address`;
  });
  page.form(`${path}/repair`, async (asked) => {
    if (isKept(asked.fields, "rate")) return unchangedPath;
    const limit = parseLimit(fieldOf(asked, "rate"));
    await changeRepairLimit(services, limit);
    return `${path}?done=${limit === null ? "unlimited" : "limited"}`;
  });
}

/** A script that omits the field removes the value. */
function isKept(fields: URLSearchParams, name: string): boolean {
  return fields.has(name) && !isEdited(fields, name);
}

/** Returns bytes per second, or null for an empty field. @throws {SkyringError} bad_setting */
function parseLimit(text: string): number | null {
  const rate = text.trim() === "" ? null : parseRate(text);
  if (rate !== undefined) return rate;
  const advice = rateDoubt(text) ?? "expected a rate such as 5Mbit/s or 10MB/s";
  throw new SkyringError("bad_setting", `Cannot use that repair limit: ${advice}`);
}

function hostOf(url: string | undefined): string | undefined {
  return url === undefined ? undefined : new URL(url).host;
}
