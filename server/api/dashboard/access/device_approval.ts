// The page at which a user approves or denies a computer that runs `skyring connect`.

import type { DeviceRequest } from "../../../../shared/api/login_answers.ts";
import { ApprovalPage } from "../../../../web/pages/access/device_approval.tsx";
import {
  decideDeviceLogin,
  findDeviceLogin,
  readRequestState,
} from "../../../engine/access/people/device_logins.ts";
import type { App } from "../../app/routes.ts";
import { type Asked, fieldOf, formPage } from "../base/form_page.ts";
import type { Ui } from "../base/page_routes.ts";

/** Adds the page and its form. */
export function routeDeviceApproval(app: App, ui: Ui): void {
  const { services } = ui;
  const { form, show } = formPage<DeviceRequest>(app, {
    ui,
    path: "/ui/connect",
    access: "member",
    done: {
      approved: "Approved. Return to the terminal, where the setup continues.",
      denied: "Denied. The computer has no access.",
    },
    async render({ frame, outcome, secret: found, ...asked }) {
      const request = found ?? requestIn(asked);
      // Only a code that the user has just typed is filled in, never one from a link.
      const code = found === null ? "" : fieldOf(asked, "code");
      const state = await readRequestState(services, request.id);
      const view = { ...outcome, request, code, state, user: services.caller.name };
      return ApprovalPage({ frame, view });
    },
  });
  form("/ui/connect", async (asked) => {
    if (!asked.fields.has("id")) {
      return await show(
        asked,
        await findDeviceLogin(services, fieldOf(asked, "code").slice(0, 32)),
      );
    }
    const code = asked.fields.has("deny") ? undefined : fieldOf(asked, "code");
    await decideDeviceLogin(services, { ...requestIn(asked), code });
    return `/ui/connect?done=${code === undefined ? "denied" : "approved"}`;
  });
}

function requestIn(asked: Asked): DeviceRequest {
  const field = (name: string) => fieldOf(asked, name).slice(0, 128);
  return { computer: field("computer"), from: field("from"), id: field("id") };
}
