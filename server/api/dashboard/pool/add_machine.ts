// The routes of "Add a machine".

import { idEnding } from "../../../../shared/base/ids.ts";
import { decodeInvite } from "../../../../shared/peer/invite.ts";
import {
  AddMachinePage,
  Arrivals,
  machineForm,
} from "../../../../web/pages/pool/nodes/add_machine.tsx";
import { urlAddress } from "../../../platform/net/addresses/address.ts";
import { isPublicAddress } from "../../../platform/net/addresses/entry_addresses.ts";
import { isLoopback } from "../../../platform/net/addresses/loopback.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { originsFor, poolCaOf } from "../../app/shared_urls.ts";
import { packagePath } from "../access/devices.ts";
import { page, part, type Ui } from "../base/page_routes.ts";
import { serveForm } from "../base/serve_form.ts";

/** Adds the routes of the "Add a machine" page, including its live list of newly joined nodes. */
export function routeAddMachine(app: App, ui: Ui): void {
  const { services, views } = ui;
  app.get("/ui/node/add", ({ req }) => {
    const isSecond = new Set(services.nodes().map(({ zone }) => zone)).size === 1;
    return page(ui, req.raw, (frame) => AddMachinePage({ frame, view: { isSecond } }));
  });
  serveForm(app, {
    ui,
    spec: machineForm,
    async run({ values, request }) {
      const { server } = originsFor(request, services.config);
      // If the admin browses on localhost, give the new machine this node's LAN address instead.
      // Only the WebSocket addresses are those of the HTTP port, which a router may not forward.
      const host = services.status().addresses.filter((address) => /\/wss?(\/|$)/.test(address))
        .map((address) => address.split("/")[2] ?? "").find((one) => !isLoopback(one));
      const url = new URL(packagePath(services), server.url);
      if (server.reach === "machine" && host) {
        url.host = `${host.includes(":") ? `[${host}]` : host}:${services.config.port}`;
      }
      const token = await services.invite();
      const result = {
        ...values,
        token,
        hasPublicAddress: hasPublicAddress(token),
        packageUrl: url.href,
        known: knownNodes(services),
        isLocal: host === undefined && services.config.publicUrl === undefined,
        hasLanHttps:
          (server.fingerprint ?? services.config.poolCaFor?.(url.hostname)) !== undefined,
        ca: poolCaOf({ ...server, url: url.origin }),
      };
      return { result };
    },
  });
  app.get("/ui/part/node/arrivals", ({ req }) => {
    const [view, known] = [views.pool(req.raw), req.query("known")?.split(",") ?? []];
    const nodes = view.nodes.filter(({ id }) => !known.includes(idEnding(id)));
    return part(req.raw, Arrivals({ view, nodes }));
  });
}

/** The shortened IDs of the pool's nodes, by which a page recognizes new ones. */
export function knownNodes({ nodes }: Pick<Services, "nodes">): string {
  return nodes().map(({ id }) => idEnding(id)).join();
}

function hasPublicAddress(token: string): boolean {
  const read = decodeInvite(token);
  return read.ok && read.invite.addresses.some((one) => isPublicAddress(urlAddress(one) ?? one));
}
