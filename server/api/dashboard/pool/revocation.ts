// The dialogue that revokes a lost machine, and the page of what remains to be replaced afterwards.

import { decisionBody } from "../../../../shared/api/revocation_answers.ts";
import {
  decisionForm,
  RevocationPage,
  revokeForm,
  RevokePage,
  type RevokeView,
} from "../../../../web/pages/pool/orders/revocation.tsx";
import { randomSecret } from "../../../platform/disk/secret_file.ts";
import { type App, openTo } from "../../app/routes.ts";
import { checkForm } from "../../http/requests.ts";
import { applyDecision, readRevocation, revokeMachines } from "../../rest/pool/revocation.ts";
import { page, refusalText, type Ui } from "../base/page_routes.ts";
import { describeUnconfirmed } from "../../../../shared/words/revocation_words.ts";
import { type Services } from "../../app/services.ts";
import { serveForm } from "../base/serve_form.ts";
import { sessionAfterChange } from "./settings.ts";
import { permanentLinks } from "../../../engine/access/links/data_set_links.ts";

const remainingPath = "/ui/revocation";
const decided = {
  keep: "It works again, even for whoever has the lost disk.",
  discard: "Done. Copy a link's new URL from the Links page, or create a new key.",
  done: "The step was marked as done.",
};

/** Adds both pages. */
export function routeRevocationPages(app: App, ui: Ui): void {
  const { services } = ui;
  app.get("/ui/revoke", async ({ req }) => {
    const plan = await planOf(services, new URL(req.url).searchParams);
    const view = { ...plan, published: await permanentLinks(services.own) };
    return page(ui, req.raw, (frame) => RevokePage({ frame, view }));
  });
  serveForm(app, {
    ui,
    spec: revokeForm,
    async run({ values, force: isAccepted, request }) {
      const cookies = sessionAfterChange(services, { token: values.token, request });
      // The plan has listed the machine's other nodes, so no further ones may be added.
      const force = values.force || isAccepted;
      const exact = { ...values, force, diskOnly: values.nodes.length > 0, dryRun: false };
      const { unconfirmed } = await revokeMachines(services, exact);
      const late = unconfirmed?.length ? ` ${describeUnconfirmed(unconfirmed)}` : "";
      const told = `The pool has a new secret and admin token.${late}`;
      return { told, cookies, next: remainingPath };
    },
  });
  openTo(app, "member").get(remainingPath, async ({ req }) => {
    const view = await readRevocation(services);
    return page(ui, req.raw, (frame) => RevocationPage({ frame, view }));
  });
  serveForm(app, {
    ui,
    spec: decisionForm,
    access: "member",
    async run({ subject: { id }, values: { decision } }) {
      await applyDecision(services, checkForm(decisionBody, { id, action: decision }));
      return { told: decided[decision] };
    },
  });
}

async function planOf(services: Services, query: URLSearchParams): Promise<RevokeView> {
  const request = {
    nodes: query.getAll("node"),
    dryRun: true,
    force: false,
    diskOnly: query.has("disk-only"),
    keepAccess: query.has("keep-access"),
  };
  const token = randomSecret();
  try {
    const plan = await revokeMachines(services, request);
    return { request, names: plan.revoked.map(({ name }) => name), token, plan, refusal: null };
  } catch (error) {
    const nodes = [...services.nodes(), ...services.revocations.formerNodes()];
    const names = request.nodes.map((one) => nodes.find(({ id }) => id === one)?.name ?? one);
    return { request, names, token, plan: null, refusal: refusalText(error) };
  }
}
