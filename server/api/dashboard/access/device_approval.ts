// The page at which a user approves or denies a computer that runs `skyring connect`.

import type { DeviceRequest } from "../../../../shared/api/login_answers.ts";
import { ApprovalPage } from "../../../../web/pages/access/device_approval.tsx";
import {
  decideDeviceLogin,
  readRequestState,
} from "../../../engine/access/people/device_logins.ts";
import type { App } from "../../app/routes.ts";
import { type Asked, fieldOf, formPage } from "../base/form_page.ts";
import type { Ui } from "../base/page_routes.ts";

/** Adds the page and its form. */
export function routeDeviceApproval(app: App, ui: Ui): void {
  const { services } = ui;
  const { form } = formPage(app, {
    ui,
    path: "/ui/connect",
    access: "member",
    done: {
      approved: "Approved. Return to the terminal, where the setup continues.",
      denied: "Denied. The computer has no access.",
    },
    async render({ frame, outcome, ...asked }) {
      const request = requestIn(asked);
      const state = await readRequestState(services, request.id);
      const view = { ...outcome, request, state, user: services.caller.name };
      return ApprovalPage({ frame, view });
    },
  });
  form("/ui/connect", async (asked) => {
    const code = asked.fields.has("deny") ? undefined : fieldOf(asked, "code");
    await decideDeviceLogin(services, { ...requestIn(asked), code });
    return `/ui/connect?done=${code === undefined ? "denied" : "approved"}`;
  });
}

function requestIn(asked: Asked): DeviceRequest {
  const field = (name: string) => fieldOf(asked, name).slice(0, 128);
  return { computer: field("computer"), from: field("from"), id: field("id") };
}
