// The routes of "Add a machine".

import { SkyringError } from "../../../../shared/base/errors.ts";
import { idEnding } from "../../../../shared/base/ids.ts";
import { parseSize, sizeAdvice } from "../../../../shared/base/units.ts";
import { decodeInvite } from "../../../../shared/peer/invite.ts";
import {
  AddMachinePage,
  Arrivals,
  type Invitation,
} from "../../../../web/pages/pool/nodes/add_machine.tsx";
import { urlAddress } from "../../../platform/net/address.ts";
import { isPublicAddress } from "../../../platform/net/entry_addresses.ts";
import { isLoopback } from "../../../platform/net/loopback.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { originsFor, poolCaOf } from "../../app/shared_urls.ts";
import { packagePath } from "../access/devices.ts";
import { fieldOf, formPage } from "../base/form_page.ts";
import { part, type Ui } from "../base/page_routes.ts";

const fieldNames = ["system", "name", "data", "capacity", "site"];

/** Adds the routes of the "Add a machine" page, including its live list of newly joined nodes. */
export function routeAddMachine(app: App, ui: Ui): void {
  const { services, views } = ui;
  const { form, show } = formPage<Invitation>(app, {
    ui,
    path: "/ui/node/add",
    render({ frame, outcome, fields, secret: invitation }) {
      const [system = "", name = "", data = "", capacity = "", site = ""] = fieldNames
        .map((field) => fieldOf({ fields }, field));
      const isSecond = new Set(services.nodes().map(({ zone }) => zone)).size === 1;
      const staleReads = isSecond ? fieldOf({ fields }, "stale-reads") !== "" : null;
      const view = { ...outcome, system, name, data, capacity, site, staleReads, invitation };
      return AddMachinePage({ frame, view });
    },
  });
  form("/ui/invite", async (asked) => {
    const capacity = fieldOf(asked, "capacity");
    // Reject capacities below 1 MiB, which usually mean that the admin forgot the unit.
    if (capacity !== "" && (parseSize(capacity) ?? 0) < 2 ** 20) {
      throw new SkyringError(
        "bad_setting",
        `Cannot use the size ${capacity}: ${sizeAdvice(capacity)}, at least 1MiB`,
      );
    }
    const { server } = originsFor(asked.request, services.config);
    // If the admin is browsing on localhost, give the new machine this node's LAN address instead.
    // Only the WebSocket addresses are those of the HTTP port, which a router may not forward.
    const host = services.status().addresses.filter((address) => /\/wss?(\/|$)/.test(address))
      .map((address) => address.split("/")[2] ?? "").find((one) => !isLoopback(one));
    const url = new URL(packagePath(services), server.url);
    if (server.reach === "machine" && host) {
      url.host = `${host.includes(":") ? `[${host}]` : host}:${services.config.port}`;
    }
    const token = await services.invite();
    return await show(asked, {
      token,
      hasPublicAddress: hasPublicAddress(token),
      packageUrl: url.href,
      known: knownNodes(services),
      isLocal: host === undefined && services.config.publicUrl === undefined,
      hasLanHttps: (server.fingerprint ?? services.config.poolCaFor?.(url.hostname)) !== undefined,
      ca: poolCaOf({ ...server, url: url.origin }),
    });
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
