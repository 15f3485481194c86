// /api/settings: the settings that apply to all nodes.

import { isOn } from "../../../shared/api/fields.ts";
import { settingBody, settingsAnswer } from "../../../shared/api/setting_answers.ts";
import { withAudit } from "../../engine/access/people/pending_commands.ts";
import type { SettingChange } from "../../engine/upkeep/admin/setting_changes.ts";
import { type App, route } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { readJson } from "../http/requests.ts";
import { jsonResponse } from "../http/responses.ts";
import { optionsOf } from "./node_actions.ts";

/** Adds the routes. */
export function routeSettings(app: App, services: Services): void {
  const respond = async () => jsonResponse({ items: await services.poolSettings.list() });
  route(app, "GET /api/settings", {
    summary: "The pool's retention, number of copies and timeouts",
    gives: settingsAnswer,
    handle: respond,
  });
  route(app, "PUT /api/settings/:name", {
    summary: "Changes a setting on all nodes; lowering retention or copies needs `force`",
    query: { force: isOn },
    body: settingBody,
    gives: settingsAnswer,
    handle: async ({ req }) => {
      const [{ force }, { value }] = [optionsOf(req.url), await readJson(req.raw, settingBody)];
      await changeSetting(services, { flag: req.param("name"), value, force });
      return await respond();
    },
  });
}

/** Changes a setting, and records that in the logs. @throws as PoolSettings.change() */
export async function changeSetting(services: Services, change: SettingChange): Promise<void> {
  const deed = { action: "pool.setting", subject: change.flag, detail: change.value ?? "unset" };
  await withAudit(services, deed, () => services.poolSettings.change(change));
  services.log.info("pool_setting_saved", { ...change });
}
