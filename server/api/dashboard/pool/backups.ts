// The Backup page and its forms. Each backup runs on one node, which is recorded in the backup's
// status report. The forms forward their requests to that node.

import type { CallInput, CallName } from "../../../../shared/upkeep/admin/node_calls.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  BackupPage,
  BackupPart,
  type BackupView,
} from "../../../../web/pages/pool/backups/backup.tsx";
import { BrowsePage, RestorePage } from "../../../../web/pages/pool/backups/backup_browse.tsx";
import {
  EditPlanPage,
  planValues,
  RecoveryKeyPage,
  SetupPage,
} from "../../../../web/pages/pool/backups/backup_forms.tsx";
import { poolNotifyUrl } from "../../../engine/upkeep/health/notify_address.ts";
import {
  dismissBackupReminder,
  listBackups,
  removeBackupReport,
} from "../../../engine/files/own/backup_reports.ts";
import { withAudit } from "../../../engine/access/people/pending_commands.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { queryTime } from "../../http/requests.ts";
import { page, refusalText, routeLive, type Ui, unlessRefused } from "../base/page_routes.ts";
import {
  backupTaskForm,
  createBackupForm,
  dismissBackupForm,
  editBackupForm,
  forgetBackupForm,
  removeBackupForm,
  restoreBackupForm,
  setupBackupForm,
} from "../../../../web/pages/pool/backups/backup_specs.ts";
import { type PlanStatus } from "../../../../web/pages/pool/backups/backup_status.tsx";
import { resultOf } from "../../../../web/pages/base/form_spec.ts";
import { atField } from "../base/form_values.ts";
import { serveForm } from "../base/serve_form.ts";

const path = "/ui/backup";

/** Adds the routes that list, set up, edit and restore backups. */
export function routeBackupPages(app: App, ui: Ui): void {
  const { services } = ui;
  const { own, callNode } = services;
  routeLive(app, ui, {
    path: "backup",
    read: () => readView(services),
    Page: BackupPage,
    Part: BackupPart,
  });
  serveForm(app, {
    ui,
    spec: forgetBackupForm,
    run: ({ subject }) => removeBackupReport(own, subject.id).then(() => ({})),
  });
  serveForm(app, {
    ui,
    spec: dismissBackupForm,
    run: () => dismissBackupReminder(own).then(() => ({})),
  });
  serveForm(app, {
    ui,
    spec: backupTaskForm,
    async run({ subject: { id }, values: { task: kind } }) {
      if (kind === "cancel") await changePlan(services, { name: "backup.cancel", input: { id } });
      else {
        await callNode((await locate(services, id)).node, "backup.start", {
          id,
          task: { kind },
        });
      }
      return {};
    },
  });
  routeSetup(app, ui);
  routeEdit(app, ui);
  routeRestore(app, ui);
}

async function readView({ own, nodes, now, callNode, notifyUrl }: Services): Promise<BackupView> {
  const items = await Promise.all((await listBackups(own)).map(async (report) => {
    const node = nodes().find(({ id }) => id === report.node);
    if (node === undefined) return report;
    const state = await callNode(node.id, "backup.status", {}).then(
      ({ plans }) => ({ plan: plans.find(({ id }) => id === report.id) }),
      (error) => ({ error: refusalText(error) }),
    );
    return { ...report, ...state, nodeName: node.name };
  }));
  const notifies = (notifyUrl ?? await unlessRefused(poolNotifyUrl(own))) !== undefined;
  return { items, notifies, now: now() };
}

function routeSetup(app: App, ui: Ui): void {
  const { services } = ui;
  const { callNode } = services;
  app.get(`${path}/new`, ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const { node = "", draft: id } = resultOf(frame, setupBackupForm) ??
        frame.forms.refused?.subject ?? {};
      const draft = id && await unlessRefused(callNode(node, "backup.draft", { draft: id }));
      if (draft) return RecoveryKeyPage({ frame, view: { ...draft, node } });
      const kind = (["friend", "disk"] as const).find((one) => one === req.query("kind")) ?? "s3";
      const nodes = await Promise.all(
        services.nodes().map(async ({ id, name }) => {
          const status = await unlessRefused(callNode(id, "backup.status", {}));
          const folder = status?.allowedFolder;
          const label = kind === "disk" ? folder && `${name}: ${folder}` : status && name;
          return label ? [[id, label] as const] : [];
        }),
      );
      return SetupPage({ frame, view: { kind, nodes: nodes.flat() } });
    }));
  serveForm(app, {
    ui,
    spec: setupBackupForm,
    async run({ subject: { kind }, values: { node, everyMs, ...values } }) {
      const form = { ...values, everyMs: Number(everyMs), isDisk: kind === "disk" };
      const { draft, notes } = await callNode(node, "backup.test", form);
      if (values.key === "") return { result: { node, draft } };
      // The key has opened the existing backup, which proves that it was saved.
      await createBackup(services, { node, draft, key: values.key });
      return { told: notes.join(" "), next: path };
    },
  });
  serveForm(app, {
    ui,
    spec: createBackupForm,
    async run({ subject: { node, draft }, values: { key } }) {
      await createBackup(services, { node, draft, key });
      return { next: path };
    },
  });
}

async function createBackup(
  services: Services,
  { node, draft, key }: Readonly<Record<"node" | "draft" | "key", string>>,
): Promise<void> {
  const { target: subject } = await services.callNode(node, "backup.draft", { draft });
  const create = () => services.callNode(node, "backup.create", { draft, key });
  await atField("key", withAudit(services, { action: "backup.create", subject }, create));
}

function routeEdit(app: App, ui: Ui): void {
  const { services } = ui;
  const readPlan = async (id: string): Promise<PlanStatus> => {
    const { node } = await locate(services, id);
    const { plans } = await services.callNode(node, "backup.status", {});
    const plan = plans.find((one) => one.id === id);
    if (plan === undefined) throw new SkyringError("not_found", "Cannot find that backup");
    return plan;
  };
  app.get(`${path}/edit`, async ({ req }) => {
    const view = await readPlan(req.query("id") ?? "");
    return page(ui, req.raw, (frame) => EditPlanPage({ frame, view }));
  });
  serveForm(app, {
    ui,
    spec: editBackupForm,
    stored: async ({ id }) => planValues(await readPlan(id)),
    async run({ subject: { id }, values, stored }) {
      const merged = { ...stored, ...values };
      const input = { ...merged, id, everyMs: Number(merged.everyMs) };
      await changePlan(services, { name: "backup.change", input });
      return { told: "The backup's settings were saved.", next: path };
    },
  });
  serveForm(app, {
    ui,
    spec: removeBackupForm,
    async run({ subject: input }) {
      await changePlan(services, { name: "backup.remove", input });
      return { told: "The backup was turned off. Its runs are still at the target.", next: path };
    },
  });
}

function routeRestore(app: App, ui: Ui): void {
  const { services } = ui;
  app.get(`${path}/browse`, async ({ req }) => {
    const { id = "", prefix = "", after = "", at: time } = req.query();
    const { node, target } = await locate(services, id);
    const at = time === undefined ? undefined : queryTime(time, "at");
    const read = await services.callNode(node, "backup.browse", { id, at, prefix, after }).then(
      (listing) => ({ listing, error: null }),
      (error) => ({ listing: null, error: refusalText(error) }),
    );
    const view = { ...read, id, prefix, after, target };
    return page(ui, req.raw, (frame) => BrowsePage({ frame, view }));
  });
  app.get(`${path}/restore`, async ({ req }) => {
    const { id = "", prefix = "", after = "", at = "", name = "" } = req.query();
    await locate(services, id);
    const view = { id, prefix, after, name, at: queryTime(at, "at") };
    return page(ui, req.raw, (frame) => RestorePage({ frame, view }));
  });
  serveForm(app, {
    ui,
    spec: restoreBackupForm,
    async run({ subject: { id, at, name }, values: { replaces } }) {
      const { node, target } = await locate(services, id);
      if (name === "" && !(await services.callNode(node, "backup.status", {})).restoresPool) {
        const text = "Cannot restore the whole pool: upgrade the node that runs this backup first";
        throw new SkyringError("conflict", text);
      }
      const task = { kind: "restore", at: queryTime(at, "at"), name, replaces } as const;
      const deed = { action: "backup.restore", subject: target, detail: name };
      await withAudit(services, deed, () => services.callNode(node, "backup.start", { id, task }));
      return { next: path };
    },
  });
}

/** Finds the node that runs a backup. @throws {SkyringError} not_found */
async function locate({ own }: Services, id: string): Promise<Record<"node" | "target", string>> {
  const report = (await listBackups(own)).find((one) => one.id === id);
  if (report?.node === undefined) throw new SkyringError("not_found", "Cannot find that backup");
  return { node: report.node, target: report.target };
}

/** Sends an audited request to the node that runs a backup. */
async function changePlan<Name extends CallName>(
  services: Services,
  { name, input }: { name: Name; input: CallInput<Name> & { readonly id: string } },
): Promise<void> {
  const { node, target } = await locate(services, input.id);
  const call = () => services.callNode(node, name, input);
  await withAudit(services, { action: name, subject: target }, call);
}
