// The dialogue that revokes a lost machine, and the page of what remains to be replaced afterwards.

import { decisionBody, type RevokeRequest } from "../../../../shared/api/revocation_answers.ts";
import { isRefusal } from "../../../../shared/base/errors.ts";
import { RevocationPage, RevokePage } from "../../../../web/pages/pool/orders/revocation.tsx";
import { randomSecret } from "../../../platform/disk/secret_file.ts";
import { visitedOrigin } from "../../app/gateway_word.ts";
import type { App } from "../../app/routes.ts";
import { checkForm } from "../../http/requests.ts";
import { sessionCookie } from "../../http/session.ts";
import { applyDecision, readRevocation, revokeMachines } from "../../rest/pool/revocation.ts";
import { type Asked, fieldOf, type FormPage, formPage } from "../base/form_page.ts";
import type { Ui } from "../base/page_routes.ts";

/** Adds both pages. */
export function routeRevocationPages(app: App, ui: Ui): void {
  const { services } = ui;
  const { config, now } = services;
  const remaining = routeRemaining(app, ui);
  const dialogue = formPage(app, {
    ui,
    path: "/ui/revoke",
    async render({ frame, outcome, ...asked }) {
      const request = { ...requestOf(asked), dryRun: true };
      // After a refusal, the admin has already saved a token. A link must never supply one.
      const token = asked.error && fieldOf(asked, "token") || randomSecret();
      try {
        const plan = await revokeMachines(services, request);
        const names = plan.revoked.map(({ name }) => name);
        return RevokePage({
          frame,
          view: { request, names, token, plan, refusal: outcome.refusal },
        });
      } catch (error) {
        if (!isRefusal(error)) throw error;
        const nodes = [...services.nodes(), ...services.revocations.formerNodes()];
        const names = request.nodes.map((one) => nodes.find(({ id }) => id === one)?.name ?? one);
        return RevokePage({
          frame,
          view: { request, names, token, plan: null, refusal: `${error.message}.` },
        });
      }
    },
  });
  dialogue.form("/ui/revoke", async (asked) => {
    const token = fieldOf(asked, "token");
    // A gateway signs the origin with the token that is about to be revoked.
    const secure = visitedOrigin(asked.request, config).startsWith("https:");
    const nodes = asked.fields.getAll("confirmed");
    const request = {
      ...requestOf(asked),
      token,
      ...nodes.length > 0 && { nodes, diskOnly: true },
    };
    const { unconfirmed } = await revokeMachines(services, request);
    const answer = await remaining.show(asked, unconfirmed);
    if (services.caller.kind === "token") {
      const options = { headers: asked.request.headers, port: config.port, secure, now: now() };
      answer.headers.append("set-cookie", sessionCookie(token, options));
    }
    return answer;
  });
}

function routeRemaining(app: App, ui: Ui): FormPage<readonly string[]> {
  const { services } = ui;
  const path = "/ui/revocation";
  const page = formPage<readonly string[]>(app, {
    ui,
    path,
    access: "member",
    done: {
      keep: "It works again, even for whoever has the lost disk.",
      discard: "Done. Copy a link's new URL from the Links page, or create a new key.",
      done: "The step was marked as done.",
    },
    async render({ frame, outcome, secret: unconfirmed }) {
      const status = await readRevocation(services);
      return RevocationPage({ frame, view: { status, outcome, unconfirmed } });
    },
  });
  page.form(path, async (asked) => {
    const decision = checkForm(decisionBody, {
      id: fieldOf(asked, "id"),
      action: fieldOf(asked, "decision"),
    });
    await applyDecision(services, decision);
    return `${path}?done=${decision.action}`;
  });
  return page;
}

function requestOf({ fields }: Asked): RevokeRequest {
  return {
    nodes: fields.getAll("node"),
    dryRun: false,
    force: fields.has("force"),
    diskOnly: fields.has("disk-only"),
    keepAccess: fields.has("keep-access"),
  };
}
