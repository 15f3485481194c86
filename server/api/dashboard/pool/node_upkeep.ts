// The pages that maintain any node of the pool: its log, its settings, and restarts.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { LogPage, LogPart, type LogView } from "../../../../web/pages/pool/nodes/node_log.tsx";
import { EditSettingsPage } from "../../../../web/pages/pool/nodes/node_settings.tsx";
import { RestartPage } from "../../../../web/pages/pool/orders/restart.tsx";
import { isOnlyRelay } from "../../../../shared/upkeep/health/link_problems.ts";
import { withAudit } from "../../../engine/access/people/pending_commands.ts";
import { logLevels } from "../../../platform/work/log.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { wordsOf } from "../../rest/files/file_views.ts";
import { formPage } from "../base/form_page.ts";
import { refusalText, routeLive, type Ui } from "../base/page_routes.ts";
import {
  isUntouched,
  readSettingForm,
  unchangedWords,
  unconfirmedSetting,
} from "./setting_forms.ts";

/** Adds the routes for a node's log, settings and restart. */
export function routeNodeUpkeep(app: App, ui: Ui): void {
  const { services } = ui;
  const { callNode } = services;
  const read = (request: Request): Promise<LogView> => readLog(services, request);
  routeLive(app, ui, { path: "node/log", read, Page: LogPage, Part: LogPart });
  formPage(app, {
    ui,
    path: "/ui/node/settings",
    done: { saved: "The setting was saved.", unchanged: unchangedWords },
    async render({ frame, outcome, fields, error }) {
      const node = nodeIn(services, fields);
      const settings = await callNode(node.id, "settings.read", {});
      const unconfirmed = unconfirmedSetting({ fields, error });
      return EditSettingsPage({ frame, view: { ...outcome, node, settings, unconfirmed } });
    },
  }).form("/ui/node/settings", async (asked) => {
    const { id, name } = nodeIn(services, asked.fields);
    if (isUntouched(asked)) return `/ui/node/settings?node=${id}&done=unchanged`;
    const { flag, value } = readSettingForm(asked);
    const change = { flag, value, isConfirmed: asked.fields.has("confirmed") };
    const deed = { action: "node.setting", subject: name, detail: `${flag} ${value || "unset"}` };
    await withAudit(services, deed, () => callNode(id, "settings.save", change));
    return `/ui/node/settings?node=${id}&done=saved`;
  });
  const chosenIn = (fields: URLSearchParams): NodeSnapshot | undefined =>
    fields.get("node") === "all" ? undefined : nodeIn(services, fields);
  formPage(app, {
    ui,
    path: "/ui/node/restart",
    render({ frame, outcome, fields }) {
      const [node, nodes, health] = [chosenIn(fields), services.nodes(), services.health.report()];
      const relay = (node ? [node] : nodes).find(({ id }) => isOnlyRelay(health, id))?.name;
      return RestartPage({ frame, view: { ...outcome, node, nodes, relay } });
    },
  }).form("/ui/node/restart", async ({ fields }) => {
    const node = chosenIn(fields);
    const start = () => callNode(services.status().id, "restart.job", { node: node?.id });
    await withAudit(
      services,
      { action: "node.restart", subject: node?.name ?? "all nodes" },
      start,
    );
    return "/ui/jobs";
  });
}

/** The node that a form or query names; by default the one that serves the page. */
function nodeIn({ nodes, status }: Services, fields: URLSearchParams): NodeSnapshot {
  const node = fields.has("node") ? nodes().find(({ id }) => id === fields.get("node")) : status();
  if (node === undefined) throw new SkyringError("not_found", "Cannot find that node");
  return node;
}

async function readLog(services: Services, { url }: Request): Promise<LogView> {
  const query = new URL(url).searchParams;
  const node = nodeIn(services, query);
  const level = logLevels.find((one) => one === query.get("level")) ?? "info";
  const filter = { level, words: [...wordsOf(url, "q")] };
  const log = await services.callNode(node.id, "log.read", filter).catch(refusalText);
  return { ...filter, node, log, nodes: services.nodes(), isPaused: query.has("paused") };
}
