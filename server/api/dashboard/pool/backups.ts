// The Backup page and its forms. Each backup runs on one node, which is recorded in the backup's
// status report. The forms forward their requests to that node.

import type {
  CallInput,
  CallName,
  CallOutput,
} from "../../../../shared/upkeep/admin/node_calls.ts";
import type { Schedule } from "../../../../shared/backup/backup_plan.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  BackupPage,
  BackupPart,
  type BackupView,
} from "../../../../web/pages/pool/backups/backup.tsx";
import { BrowsePage, RestorePage } from "../../../../web/pages/pool/backups/backup_browse.tsx";
import {
  EditPlanPage,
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
import { pastedOrUploaded } from "../../app/form_fields.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { queryTime } from "../../http/requests.ts";
import { type Asked, fieldOf, formPage } from "../base/form_page.ts";
import { page, part, refusalText, type Ui, unlessRefused } from "../base/page_routes.ts";

type Form = Pick<Asked, "fields">;

const path = "/ui/backup";
const done = {
  changed: "The backup's settings were saved.",
  removed: "The backup was turned off. Its runs are still at the target.",
};

/** Adds the routes that list, set up, edit and restore backups. */
export function routeBackupPages(app: App, ui: Ui): void {
  const { services } = ui;
  const { own, callNode } = services;
  const { form } = formPage(app, {
    ui,
    path,
    done,
    render: async ({ frame, outcome }) =>
      BackupPage({ view: await readView(services), frame, outcome }),
  });
  app.get(
    "/ui/part/backup",
    async ({ req }) => part(req.raw, BackupPart({ view: await readView(services) })),
  );
  form(`${path}/forget`, (asked) => removeBackupReport(own, fieldOf(asked, "id")).then(() => path));
  form(`${path}/dismiss`, () => dismissBackupReminder(own).then(() => "/"));
  form(`${path}/start`, async (asked) => {
    const { id, node } = await locate(services, asked);
    const kind = fieldOf(asked, "task") === "verify" ? "verify" : "run";
    await callNode(node, "backup.start", { id, task: { kind } });
    return path;
  });
  form(
    `${path}/cancel`,
    (asked) => changePlan(services, { asked, name: "backup.cancel", input: {} }),
  );
  form(
    `${path}/remove`,
    async (asked) =>
      `${await changePlan(services, { asked, name: "backup.remove", input: {} })}?done=removed`,
  );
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
  const { form, show } = formPage<CallOutput<"backup.draft">>(app, {
    ui,
    path: `${path}/new`,
    async render({ frame, outcome, fields, request, secret }) {
      // Accept field values only from a POST, so that a crafted link cannot set the backup target.
      const entered = request.method === "POST" ? Object.fromEntries(fields) : {};
      const { node = "", draft: id } = entered;
      const draft = secret ??
        (id && await unlessRefused(callNode(node, "backup.draft", { draft: id })));
      if (draft) return RecoveryKeyPage({ frame, view: { ...outcome, ...draft, node } });
      const kind = (["friend", "disk"] as const).find((one) => one === fields.get("kind")) ?? "s3";
      const nodes = await Promise.all(
        services.nodes().map(async ({ id, name }) => {
          const status = await unlessRefused(callNode(id, "backup.status", {}));
          const folder = status?.allowedFolder;
          const label = kind === "disk" ? folder && `${name}: ${folder}` : status && name;
          return label ? [[id, label] as const] : [];
        }),
      );
      return SetupPage({ frame, view: { ...outcome, kind, entered, nodes: nodes.flat() } });
    },
  });
  form(`${path}/new`, async (asked) => {
    const draft = await callNode(fieldOf(asked, "node"), "backup.test", {
      ...settingsIn(asked),
      isDisk: fieldOf(asked, "kind") === "disk",
      target: fieldOf(asked, "target"),
      region: fieldOf(asked, "region"),
      key: pastedOrUploaded(asked.fields, "key"),
    });
    return await show(asked, draft);
  });
  form(`${path}/create`, async (asked) => {
    const [node, draft] = [fieldOf(asked, "node"), fieldOf(asked, "draft")];
    const key = pastedOrUploaded(asked.fields, "key");
    const { target: subject } = await callNode(node, "backup.draft", { draft });
    await withAudit(
      services,
      { action: "backup.create", subject },
      () => callNode(node, "backup.create", { draft, key }),
    );
    return path;
  });
}

function routeEdit(app: App, ui: Ui): void {
  const { services } = ui;
  formPage(app, {
    ui,
    path: `${path}/edit`,
    async render({ frame, outcome, fields, request }) {
      const { id, node } = await locate(services, { fields });
      const plan = (await services.callNode(node, "backup.status", {})).plans.find((one) =>
        one.id === id
      );
      if (plan === undefined) throw new SkyringError("not_found", "Cannot find that backup");
      const entered = request.method === "POST" ? Object.fromEntries(fields) : {};
      return EditPlanPage({ frame, view: { ...outcome, plan, entered } });
    },
  }).form(`${path}/edit`, async (asked) => {
    await changePlan(services, { asked, name: "backup.change", input: settingsIn(asked) });
    return `${path}?done=changed`;
  });
}

function routeRestore(app: App, ui: Ui): void {
  const { services } = ui;
  const timeIn = (form: Form): number => queryTime(fieldOf(form, "at"), "at");
  app.get(`${path}/browse`, async ({ req }) => {
    const fields = new URL(req.url).searchParams;
    const { id, node, target } = await locate(services, { fields });
    const [prefix, after] = [fields.get("prefix") ?? "", fields.get("after") ?? ""];
    const at = fields.has("at") ? timeIn({ fields }) : undefined;
    const read = await services.callNode(node, "backup.browse", { id, at, prefix, after }).then(
      (listing) => ({ listing, error: null }),
      (error) => ({ listing: null, error: refusalText(error) }),
    );
    return page(
      ui,
      req.raw,
      (frame) => BrowsePage({ frame, view: { ...read, id, prefix, target } }),
    );
  });
  const placeIn = (form: Form) => ({ at: timeIn(form), name: form.fields.get("name") ?? "" });
  formPage(app, {
    ui,
    path: `${path}/restore`,
    async render({ frame, outcome, fields }) {
      const { id } = await locate(services, { fields });
      return RestorePage({ frame, view: { ...outcome, ...placeIn({ fields }), id } });
    },
  }).form(`${path}/restore`, async (asked) => {
    const { id, node, target } = await locate(services, asked);
    const task = {
      ...placeIn(asked),
      kind: "restore",
      replaces: asked.fields.has("replaces"),
    } as const;
    const deed = { action: "backup.restore", subject: target, detail: task.name };
    await withAudit(services, deed, () => services.callNode(node, "backup.start", { id, task }));
    return path;
  });
}

/** Finds the node that runs the backup named in a form. @throws {SkyringError} not_found */
async function locate(
  { own }: Services,
  form: Form,
): Promise<Record<"id" | "node" | "target", string>> {
  const report = (await listBackups(own)).find(({ id }) => id === fieldOf(form, "id"));
  if (report?.node === undefined) throw new SkyringError("not_found", "Cannot find that backup");
  return { ...report, node: report.node };
}

/** Sends an audited request to the node that runs a backup. @returns the path to redirect to */
async function changePlan<Name extends CallName>(
  services: Services,
  { asked, name, input }: { asked: Form; name: Name; input: Omit<CallInput<Name>, "id"> },
): Promise<string> {
  const { id, node, target } = await locate(services, asked);
  const call = () => services.callNode(node, name, { ...input, id } as CallInput<Name>);
  await withAudit(services, { action: name, subject: target }, call);
  return path;
}

function settingsIn(form: Form): Schedule & Record<"keyId" | "credentials", string> {
  return {
    everyMs: Number(fieldOf(form, "everyMs")),
    keep: fieldOf(form, "keep"),
    rate: fieldOf(form, "rate"),
    keyId: fieldOf(form, "keyId"),
    credentials: pastedOrUploaded(form.fields, "credentials"),
  };
}
