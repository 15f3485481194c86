// The page at which a user approves or denies a computer that runs `skyring connect`.

import {
  ApprovalPage,
  approveDeviceForm,
  denyDeviceForm,
  findDeviceForm,
} from "../../../../web/pages/access/device_approval.tsx";
import {
  decideDeviceLogin,
  findDeviceLogin,
  readRequestState,
} from "../../../engine/access/people/device_logins.ts";
import { type App, openTo } from "../../app/routes.ts";
import { atField } from "../base/form_values.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { serveForm } from "../base/serve_form.ts";

/** Adds the page and its forms. */
export function routeDeviceApproval(app: App, ui: Ui): void {
  const { services } = ui;
  openTo(app, "member").get("/ui/connect", async ({ req }) => {
    const field = (name: string) => req.query(name)?.trim().slice(0, 128) ?? "";
    const request = { computer: field("computer"), from: field("from"), id: field("id") };
    const state = await readRequestState(services, request.id);
    const view = { request, state, user: services.caller.name };
    return await page(ui, req.raw, (frame) => ApprovalPage({ frame, view }));
  });
  serveForm(app, {
    ui,
    spec: findDeviceForm,
    access: "member",
    run: async ({ values: { code } }) => ({
      query: { ...await atField("code", findDeviceLogin(services, code)) },
      result: code,
    }),
  });
  serveForm(app, {
    ui,
    spec: approveDeviceForm,
    access: "member",
    async run({ subject, values: { code } }) {
      await atField("code", decideDeviceLogin(services, { ...subject, code }));
      return { told: "Approved. Return to the terminal, where the setup continues." };
    },
  });
  serveForm(app, {
    ui,
    spec: denyDeviceForm,
    access: "member",
    async run({ subject }) {
      await decideDeviceLogin(services, { ...subject, code: undefined });
      return { told: "Denied. The computer has no access." };
    },
  });
}
