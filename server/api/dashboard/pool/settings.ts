// The pool settings page, with forms for notifications, repair bandwidth and the admin token.

import { backupRecords } from "../../../../shared/backup/backup_report.ts";
import { listed } from "../../../../shared/base/words.ts";
import { messageOf, SkyringError } from "../../../../shared/base/errors.ts";
import {
  type FormerReceiver,
  SettingsPage,
  typedRate,
} from "../../../../web/pages/pool/settings/settings.tsx";
import {
  poolNotifyUrl,
  postsDailySummary,
  setDailySummary,
  setPoolNotifyUrl,
} from "../../../engine/upkeep/health/notify_address.ts";
import { postTest } from "../../../engine/upkeep/health/webhook.ts";
import { withAudit } from "../../../engine/access/people/pending_commands.ts";
import { readRepairLimit } from "../../../engine/upkeep/replication/repair_limit.ts";
import { randomSecret } from "../../../platform/disk/secret_file.ts";
import { visitedOrigin } from "../../app/gateway_word.ts";
import type { App } from "../../app/routes.ts";
import { sessionCookie } from "../../http/session.ts";
import { changeAddress } from "../../rest/pool/address.ts";
import { changeRepairLimit } from "../../rest/pool/repair.ts";
import { checkedToken } from "../../rest/pool/token.ts";
import { page, type Ui, unlessRefused } from "../base/page_routes.ts";
import { changeSetting } from "../../rest/pool/settings.ts";
import {
  addressForm,
  dailyNotifyForm,
  notifyForm,
  offerTokenForm,
  poolSettingForm,
  removeNotifyForm,
  repairLimitForm,
  resetSettingForm,
  testNotifyForm,
  useTokenForm,
} from "../../../../web/pages/pool/settings/setting_forms.ts";
import {
  settingValues,
  typedSetting,
} from "../../../../web/pages/pool/settings/setting_fields.tsx";
import { type Services } from "../../app/services.ts";
import { type SettingChange } from "../../../engine/upkeep/admin/setting_changes.ts";
import { atField } from "../base/form_values.ts";
import { serveForm } from "../base/serve_form.ts";
import { quotedLabel } from "../../../../shared/words/setting_words.ts";

/** Adds the page. */
export function routeSettingsPage(app: App, ui: Ui): void {
  const { services } = ui;
  const { own, notifyUrl } = services;
  app.get("/ui/settings", ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const notify = {
        pool: hostOf(await poolNotifyUrl(own)),
        own: hostOf(notifyUrl),
        isDaily: await postsDailySummary(own),
        former: await formerReceivers(services),
      };
      const repair = { pool: await readRepairLimit(own), own: services.repairRate };
      const [address, settings] = [services.address.status(), await services.poolSettings.list()];
      const lockedBy = await unlessRefused(services.poolSettings.lockingBucket());
      return SettingsPage({ view: { settings, lockedBy, address, notify, repair }, frame });
    }));
  routeNotifications(app, ui);
  routeValues(app, ui);
  serveForm(app, {
    ui,
    spec: offerTokenForm,
    run: () => Promise.resolve({ result: randomSecret(), next: "#token" }),
  });
  serveForm(app, {
    ui,
    spec: useTokenForm,
    async run({ values, request }) {
      const token = checkedToken(values.token, services.config);
      const cookies = sessionAfterChange(services, { token, request });
      return { told: changedWords(await services.changeToken(token)), cookies };
    },
  });
}

/**
 * The cookies that keep the token's holder logged in with a new token. Call it before the change,
 * because a gateway signs the origin with the old token.
 */
export function sessionAfterChange(
  { caller, config, now }: Services,
  { token, request }: { readonly token: string; readonly request: Request },
): string[] {
  if (caller.kind !== "token") return [];
  const secure = visitedOrigin(request, config).startsWith("https:");
  return [
    sessionCookie(token, { headers: request.headers, port: config.port, secure, now: now() }),
  ];
}

function routeNotifications(app: App, ui: Ui): void {
  const { services } = ui;
  const { own, notifyUrl, now } = services;
  serveForm(app, {
    ui,
    spec: notifyForm,
    async run({ values: { url } }) {
      const deed = { action: "notify.set", subject: URL.parse(url)?.host ?? "" };
      await atField("url", withAudit(services, deed, () => setPoolNotifyUrl(own, url)));
      return { told: "The address was saved. Send a test message to check that it works." };
    },
  });
  serveForm(app, {
    ui,
    spec: dailyNotifyForm,
    async run({ values: { isDaily } }) {
      const deed = { action: "notify.daily", subject: isDaily ? "on" : "off" };
      await withAudit(services, deed, () => setDailySummary(own, isDaily));
      return { told: `The daily summary is ${deed.subject}.` };
    },
  });
  serveForm(app, {
    ui,
    spec: removeNotifyForm,
    async run() {
      const deed = { action: "notify.remove", subject: "" };
      await withAudit(services, deed, () => setPoolNotifyUrl(own, undefined));
      return { told: "The address was removed." };
    },
  });
  serveForm(app, {
    ui,
    spec: testNotifyForm,
    async run({ request: { signal } }) {
      const urls = new Set(
        [await poolNotifyUrl(own), notifyUrl].filter((url) => url !== undefined),
      );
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
      return { told: "The test message was delivered." };
    },
  });
}

/** The forms whose fields show the current value. */
function routeValues(app: App, ui: Ui): void {
  const { services } = ui;
  const change = async (wanted: SettingChange): Promise<{ told: string }> => {
    const label = quotedLabel(wanted.flag);
    await atField("value", changeSetting(services, { ...wanted, label }));
    const setting = `The setting ${label}`;
    return wanted.value === null
      ? { told: `${setting} was reset, so each node uses its own value or the default.` }
      : { told: `${setting} was saved for all nodes.` };
  };
  serveForm(app, {
    ui,
    spec: poolSettingForm,
    async stored({ flag }) {
      const setting = (await services.poolSettings.list()).find(({ name }) => name === flag);
      return settingValues({ flag, value: setting?.value ?? "" });
    },
    run: ({ subject: { flag }, typed, force }) =>
      change({ flag, value: typedSetting(flag, typed) || null, force }),
  });
  serveForm(app, {
    ui,
    spec: resetSettingForm,
    run: ({ subject: { flag }, force }) => change({ flag, value: null, force }),
  });
  serveForm(app, {
    ui,
    spec: addressForm,
    stored() {
      const { customUrl, lanUrl } = services.address.status();
      return { address: customUrl ?? lanUrl ?? "" };
    },
    async run({ values: { address } }) {
      await atField("address", changeAddress(services, address || null));
      return { told: "The pool's address was changed." };
    },
  });
  serveForm(app, {
    ui,
    spec: repairLimitForm,
    stored: async () => ({ rate: typedRate(await readRepairLimit(services.own)) }),
    async run({ values: { rate = null } }) {
      await atField("rate", changeRepairLimit(services, rate));
      return { told: `The repair limit was ${rate === null ? "removed" : "saved"}.` };
    },
  });
}

/** Asks the nodes that run backups. Each host is listed once. */
async function formerReceivers({ own, callNode }: Services): Promise<FormerReceiver[]> {
  const nodes = new Set(
    [...own.localIndex(backupRecords).all()].flatMap(({ value }) => value.node ?? []),
  );
  const lists = await Promise.all(
    [...nodes].map((node) => unlessRefused(callNode(node, "backup.formerReceivers", {}))),
  );
  return [...new Map(lists.flatMap((list) => list ?? []).map((one) => [one.host, one])).values()];
}

function changedWords(unconfirmed: readonly string[]): string {
  const late = unconfirmed.length === 0
    ? ""
    : ` The old token still works at ${listed(unconfirmed)}. Offline nodes get the new token ` +
      "when they return, unless they run with --control self.";
  return "The pool has the new token. Give it to your programs, and to other gateways and edge " +
    `nodes.${late}`;
}

function hostOf(url: string | undefined): string | undefined {
  return url === undefined ? undefined : new URL(url).host;
}
