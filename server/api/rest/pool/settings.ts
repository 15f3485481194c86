// /api/settings: the settings that apply to all nodes.

import { settingApi } from "../../../../shared/api/endpoints/setting_endpoints.ts";
import { withAudit } from "../../../engine/access/people/pending_commands.ts";
import type { SettingChange } from "../../../engine/upkeep/admin/setting_changes.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Services } from "../../app/services.ts";
import { jsonResponse } from "../../http/responses.ts";

/** Adds the routes. */
export function routeSettings(app: App, services: Services): void {
  const respond = async () => jsonResponse({ items: await services.poolSettings.list() });
  serve(app, settingApi.listSettings, respond);
  serve(app, settingApi.changeSetting, async ({ params, query, body }) => {
    await changeSetting(services, { flag: params.name, value: body.value, force: query.force });
    return await respond();
  });
}

/** Changes a setting, and records that in the logs. @throws as PoolSettings.change() */
export async function changeSetting(services: Services, change: SettingChange): Promise<void> {
  const { flag, value, force } = change;
  const deed = { action: "pool.setting", subject: flag, detail: value ?? "unset" };
  await withAudit(services, deed, () => services.poolSettings.change(change));
  services.log.info("pool_setting_saved", { flag, value, force });
}
