// The routes of "Open to my network": its confirmation, its progress and its result.

import { reachOf } from "../../../../shared/access/address/reach.ts";
import type { JobSnapshot } from "../../../../shared/upkeep/admin/job.ts";
import type { NetworkSwitches } from "../../../../shared/upkeep/admin/node_calls.ts";
import { noSetup, trialSetupOf } from "../../../../shared/upkeep/admin/trial_setup.ts";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import {
  NetworkChangePage,
  networkForm,
  NetworkJobPage,
  NetworkOpenedPage,
  type NetworkPlan,
  NetworkProgress,
  openedForm,
} from "../../../../web/pages/pool/network/open_network.tsx";
import { withAudit } from "../../../engine/access/people/pending_commands.ts";
import { bucketViews } from "../../../engine/files/buckets/bucket_changes.ts";
import { visitedOrigin } from "../../app/gateway_word.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { page, part, refusalText, type Ui, unlessRefused } from "../base/page_routes.ts";
import { knownNodes } from "./add_machine.ts";
import { resultOf } from "../../../../web/pages/base/form_spec.ts";
import { serveForm } from "../base/serve_form.ts";

const path = "/ui/network";
/** The plan of a node that cannot answer yet. */
export const noPlan: NetworkPlan = {
  nodes: [],
  killed: [],
  refusal: "this node has not joined a pool yet",
};

/** Adds the pages and their forms. */
export function routeOpenNetwork(app: App, ui: Ui): void {
  const { services } = ui;
  app.get(`${path}/change`, ({ req: { raw: request } }) =>
    page(ui, request, async (frame) => {
      const wish = wishIn(new URL(request.url).searchParams);
      const plan = await unlessRefused(
        services.callNode(services.status().id, "network.plan", wish),
      ) ?? noPlan;
      const buckets = wish.network ? await bucketViews(services, request.signal) : [];
      const publicBuckets = buckets.filter((bucket) => bucket.public !== "none");
      const own = plan.nodes.find(({ id }) => id === services.status().id);
      const view = {
        wish,
        plan,
        publicBuckets,
        setup: wish.network ? trialSetupOf(plan, services.status().id) : noSetup,
        nextUrl: own?.takesPart && own.state?.needsRestart
          ? urlAfterChange(visitedOrigin(request, services.config), {
            wish,
            inEffect: own.state.inEffect,
            nodeUrl: services.status().http,
          })
          : undefined,
      };
      return NetworkChangePage({ frame, view });
    }));
  serveForm(app, {
    ui,
    spec: networkForm,
    async run({ values: { network, httpsLan, retire, sharesDisks } }) {
      const wish = { network, httpsLan: network && httpsLan };
      const subject = network ? `this network${httpsLan ? ", with HTTPS" : ""}` : "this machine";
      const { id } = await withAudit(
        services,
        { action: "network.set", subject },
        () =>
          services.callNode(services.status().id, "network.job", { ...wish, retire, sharesDisks }),
      );
      return { next: `${path}/job?job=${id}` };
    },
  });
  routeJob(app, ui);
}

function routeJob(app: App, ui: Ui): void {
  const { services } = ui;
  app.get(`${path}/job`, ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const opened = resultOf(frame, openedForm);
      if (opened !== undefined) return NetworkOpenedPage({ frame, view: opened });
      const id = req.query("job") ?? "";
      return NetworkJobPage({ frame, view: { id, ...await progressOf(services, id) } });
    }));
  app.get(
    "/ui/part/network",
    async ({ req }) =>
      await part(req.raw, NetworkProgress(await progressOf(services, req.query("job") ?? ""))),
  );
  serveForm(app, {
    ui,
    spec: openedForm,
    async run() {
      const url = lanUrlOf(services);
      if (url === undefined) return { next: path };
      const invitation = await services.invite()
        .then((token) => ({ token }), (error) => ({ refusal: refusalText(error) }));
      const hasHttps = services.config.hasLanHttps === true;
      const wish = { network: true, httpsLan: hasHttps };
      const { setup } = await services.callNode(services.status().id, "network.read", wish);
      const serviceCommand = setup?.serviceCommand ?? null;
      return { result: { url, hasHttps, invitation, serviceCommand, known: knownNodes(services) } };
    },
  });
}

/** The serving node's address for other devices; undefined if it listens on loopback. */
export function lanUrlOf(services: Services): string | undefined {
  return services.config.loopback ? undefined : services.status().http ?? undefined;
}

/** Where the dashboard will be, if the change closes the origin that the admin is using. */
function urlAfterChange(visited: string, { wish, inEffect, nodeUrl }: {
  readonly wish: NetworkSwitches;
  readonly inEffect: NetworkSwitches;
  readonly nodeUrl: string | null;
}): string | undefined {
  const url = new URL(visited);
  // A proxy or a gateway has another port, and keeps its address.
  if (nodeUrl === null || url.port !== new URL(nodeUrl).port) return undefined;
  if (inEffect.httpsLan && !wish.httpsLan) url.protocol = "http:";
  if (inEffect.network && !wish.network && reachOf(visited) !== "machine") {
    url.hostname = "127.0.0.1";
  }
  return url.origin === visited ? undefined : url.origin;
}

function wishIn(fields: URLSearchParams): NetworkSwitches {
  const network = fields.has("network");
  return { network, httpsLan: network && fields.has("https") };
}

async function progressOf(
  services: Services,
  id: string,
): Promise<{ readonly job: JobSnapshot | undefined; readonly isOpen: boolean }> {
  const job = await undefinedIf("unavailable", services.nodeActions.job(id));
  return { job, isOpen: lanUrlOf(services) !== undefined };
}
