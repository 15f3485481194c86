// The pages that maintain any node of the pool: its log, its settings, and restarts.

import { SkyringError } from "../../../../shared/base/errors.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { LogPage, LogPart, type LogView } from "../../../../web/pages/pool/nodes/node_log.tsx";
import {
  EditSettingsPage,
  nodeSettingForm,
  resetNodeSettingForm,
} from "../../../../web/pages/pool/nodes/node_settings.tsx";
import { restartForm, RestartPage } from "../../../../web/pages/pool/orders/restart.tsx";
import { isOnlyRelay } from "../../../../shared/upkeep/health/link_problems.ts";
import { withAudit } from "../../../engine/access/people/pending_commands.ts";
import { logLevels } from "../../../platform/work/log.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { wordsOf } from "../../rest/files/file_views.ts";
import { page, refusalText, routeLive, type Ui } from "../base/page_routes.ts";
import {
  settingValues,
  typedSetting,
} from "../../../../web/pages/pool/settings/setting_fields.tsx";
import { type CallInput } from "../../../../shared/upkeep/admin/node_calls.ts";
import { quotedLabel } from "../../../../shared/words/setting_words.ts";
import { atField } from "../base/form_values.ts";
import { serveForm } from "../base/serve_form.ts";

/** Adds the routes for a node's log, settings and restart. */
export function routeNodeUpkeep(app: App, ui: Ui): void {
  const { services } = ui;
  const { callNode } = services;
  const read = (request: Request): Promise<LogView> => readLog(services, request);
  routeLive(app, ui, { path: "node/log", read, Page: LogPage, Part: LogPart });
  routeNodeSettings(app, ui);
  const chosen = (id: string | undefined) => id === "all" ? undefined : nodeAt(services, id);
  app.get("/ui/node/restart", ({ req }) =>
    page(ui, req.raw, (frame) => {
      const [node, nodes] = [chosen(req.query("node")), services.nodes()];
      const health = services.health.report();
      const relay = (node ? [node] : nodes).find(({ id }) => isOnlyRelay(health, id))?.name;
      return RestartPage({ frame, view: { node, nodes, relay } });
    }));
  serveForm(app, {
    ui,
    spec: restartForm,
    async run({ subject }) {
      const node = chosen(subject.node);
      const start = () => callNode(services.status().id, "restart.job", { node: node?.id });
      const deed = { action: "node.restart", subject: node?.name ?? "all nodes" };
      await withAudit(services, deed, start);
      return { next: "/ui/jobs" };
    },
  });
}

function routeNodeSettings(app: App, ui: Ui): void {
  const { services } = ui;
  const { callNode } = services;
  app.get("/ui/node/settings", ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const node = nodeAt(services, req.query("node"));
      const settings = await callNode(node.id, "settings.read", {});
      return EditSettingsPage({ frame, view: { node, settings } });
    }));
  const save = async (node: string, change: CallInput<"settings.save">) => {
    const [{ id, name }, { flag, value }] = [nodeAt(services, node), change];
    const deed = { action: "node.setting", subject: name, detail: `${flag} ${value || "unset"}` };
    const call = () => callNode(id, "settings.save", { ...change, label: quotedLabel(flag) });
    await atField("value", withAudit(services, deed, call));
    return { told: `The setting was ${value === "" ? "reset" : "saved"}.` };
  };
  serveForm(app, {
    ui,
    spec: nodeSettingForm,
    async stored({ node, flag }) {
      const settings = await callNode(nodeAt(services, node).id, "settings.read", {});
      const value = settings.find((one) => one.flag === flag)?.configured ?? "";
      return settingValues({ flag, value });
    },
    run: ({ subject: { node, flag }, typed, force }) =>
      save(node, { flag, value: typedSetting(flag, typed), isConfirmed: force }),
  });
  serveForm(app, {
    ui,
    spec: resetNodeSettingForm,
    run: ({ subject: { node, flag }, force }) =>
      save(node, { flag, value: "", isConfirmed: force }),
  });
}

/** The node with this ID; by default the one that serves the page. */
function nodeAt({ nodes, status }: Services, id: string | null | undefined): NodeSnapshot {
  const node = id ? nodes().find((one) => one.id === id) : status();
  if (node === undefined) throw new SkyringError("not_found", "Cannot find that node");
  return node;
}

async function readLog(services: Services, { url }: Request): Promise<LogView> {
  const query = new URL(url).searchParams;
  const node = nodeAt(services, query.get("node"));
  const level = logLevels.find((one) => one === query.get("level")) ?? "info";
  const filter = { level, words: [...wordsOf(url, "q")] };
  const log = await services.callNode(node.id, "log.read", filter).catch(refusalText);
  return { ...filter, node, log, nodes: services.nodes(), isPaused: query.has("paused") };
}
