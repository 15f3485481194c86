// The routes of "Network access". For the internet, they change only the pool's address:
// flags and proxies are set up on the nodes' machines. open_network.ts handles the local network.

import { reachOf } from "../../../../shared/access/address/reach.ts";
import {
  type AccessWay,
  accessWays,
  flagsFor,
  isFunnelName,
} from "../../../../shared/upkeep/admin/access_recipes.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { isGone, type NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import {
  checkNameForm,
  NetworkAccessPage,
  useNameForm,
} from "../../../../web/pages/pool/network/network_access.tsx";
import { jobEnded } from "../../../../shared/upkeep/admin/job.ts";
import type { LocalNetworkView } from "../../../../web/pages/pool/network/local_network.tsx";
import type { NodeSetup } from "../../../../web/pages/pool/network/network_steps.tsx";
import { checkPublicName } from "../../../engine/access/https/address_check.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { originsFor, poolCaOf } from "../../app/shared_urls.ts";
import { changeAddress } from "../../rest/pool/address.ts";
import { page, type Ui, unlessRefused } from "../base/page_routes.ts";
import { lanUrlOf, noPlan, routeOpenNetwork } from "./open_network.ts";
import { serveForm } from "../base/serve_form.ts";

const badName = "Cannot use that name: enter a public DNS name such as files.example.org, " +
  "without a port or path";

/** Adds the page and its forms. */
export function routeNetworkAccess(app: App, ui: Ui): void {
  const { services } = ui;
  app.get("/ui/network", ({ req }) =>
    page(ui, req.raw, async (frame) => {
      const nodes = services.nodes().filter(({ state }) => !isGone(state)).sort((one, other) =>
        one.name.localeCompare(other.name)
      );
      const chosen = accessWays.filter((one) => one !== "lan")
        .find((one) => one === req.query("way"));
      const typed = req.query("name")?.trim() ?? "";
      const name = publicNameIn(typed);
      const way = chosen && isFunnelName(name ?? "") ? "tunnel" : chosen;
      const node = req.query("node") || services.status().id;
      const entry = nodes.find(({ id }) => id === node);
      const view = {
        refusal: way !== undefined && name === undefined ? `${badName}.` : undefined,
        origins: originsFor(req.raw, services.config),
        lan: await readLocalNetwork(services, req.raw),
        choice: { way, node, name: name ?? typed },
        nodes,
        setup: way && name && entry ? await readSetup(entry, { services, way, name }) : undefined,
        customUrl: services.address.status().customUrl,
      };
      return NetworkAccessPage({ frame, view });
    }));
  routeOpenNetwork(app, ui);
  serveForm(app, {
    ui,
    spec: useNameForm,
    async run({ subject }) {
      await changeAddress(services, `https://${requirePublicName(subject.name)}`);
      return { told: "Links, invitations and device setup now use this name.", next: "#check" };
    },
  });
  serveForm(app, {
    ui,
    spec: checkNameForm,
    async run({ subject }) {
      const result = await checkPublicName(requirePublicName(subject.name), services);
      return { result, next: "#check" };
    },
  });
}

function requirePublicName(text: string): string {
  const name = publicNameIn(text);
  if (name === undefined) throw new SkyringError("bad_setting", badName);
  return name;
}

async function readLocalNetwork(services: Services, request: Request): Promise<LocalNetworkView> {
  const wish = { network: true, httpsLan: true };
  const plan = await unlessRefused(services.callNode(services.status().id, "network.plan", wish)) ??
    noPlan;
  const manual = plan.nodes.filter(({ obstacle }) => obstacle !== null);
  const commands = await Promise.all(
    services.nodes().filter(({ id, state }) =>
      state === "alive" && manual.some((one) => one.id === id)
    )
      .map((node) => readSetup(node, { services, way: "lan", name: "" })),
  );
  const { server } = originsFor(request, services.config);
  const ca = poolCaOf(server);
  const userAgent = request.headers.get("user-agent") ?? "";
  return {
    plan,
    commands,
    lanUrl: lanUrlOf(services),
    runningJob: services.nodeActions.jobs().find((job) => job.kind === "restart" && !jobEnded(job))
      ?.id,
    trust: ca && { ca, userAgent, url: `${server.url}/`, path: "ui/network" },
  };
}

/** The name goes into commands and configuration files, so only a plain DNS name is accepted. */
function publicNameIn(text: string): string | undefined {
  const typed = text.replace(/^https?:\/\//i, "");
  const url = URL.parse(`https://${typed}`);
  if (url === null || url.href !== `https://${url.hostname}/`) return undefined;
  const name = url.hostname.replace(/\.$/, "");
  const isDnsName = name.length <= 253 && /^([a-z\d][a-z\d-]*\.)+[a-z][a-z\d-]*$/.test(name);
  return isDnsName && (reachOf(url.href) === "anyone" || isFunnelName(name)) ? name : undefined;
}

async function readSetup(
  node: NodeSnapshot,
  { services, way, name }: {
    readonly services: Services;
    readonly way: AccessWay;
    readonly name: string;
  },
): Promise<NodeSetup> {
  const current = node.state === "alive"
    ? await unlessRefused(services.callNode(node.id, "https.command", { way, name }))
    : undefined;
  return { node, flags: current?.restart?.flags ?? flagsFor({ way, name }).add, current };
}
