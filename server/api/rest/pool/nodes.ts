// This node, the netmap, connections, background loops and invites, as JSON.

import { nodeApi } from "../../../../shared/api/endpoints/node_endpoints.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { endsAs, lineageBeginning } from "../../../../shared/base/ids.ts";
import { jobEnded } from "../../../../shared/upkeep/admin/job.ts";
import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import type { Connection } from "../../http/http_sockets.ts";
import { encodeCursor, pageIn } from "../../http/requests.ts";
import { type JsonResponse, jsonResponse } from "../../http/responses.ts";
import {
  isGone,
  type NodeSnapshot,
  type StatusSnapshot,
} from "../../../../shared/cluster/membership/status.ts";
import { isOlderRelease } from "../../../../shared/base/version.ts";
import { httpFrom } from "../../../platform/net/addresses/http_address.ts";
import { isLoopback, isProxied } from "../../../platform/net/addresses/loopback.ts";
import type { PeerInfo } from "../../../platform/net/network.ts";
import type { Page, Services } from "../../app/services.ts";
import { createTrafficLog } from "./traffic_log.ts";
import { maySeeLineage } from "../../../../shared/access/people/rights.ts";

/** Adds the routes. */
export function routeNodes(app: App, services: Services): void {
  const { peers, workers, invite } = services;
  serve(app, nodeApi.getStatus, ({ request, connection }) => {
    const jobs = services.nodeActions.jobs().filter((job) => !jobEnded(job));
    const status = services.status();
    const [own = status] = seenFrom({ request, connection }, { here: status, nodes: [status] });
    const { lineage: whole } = status.roster;
    const lineage = maySeeLineage(services.caller) ? whole : lineageBeginning(whole);
    const oldestVersion = services.nodes().filter(({ state }) => !isGone(state)).reduce(
      (than, { version }) => isOlderRelease(version, { than }) ? version : than,
      status.version,
    );
    return jsonResponse({ ...own, oldestVersion, roster: { ...status.roster, lineage }, jobs });
  });
  serve(app, nodeApi.listNodes, ({ query, request, connection }) => {
    const rows = seenFrom(
      { request, connection },
      { here: services.status(), nodes: services.nodes() },
    );
    return listOf(rows, { query, keyOf: (node) => node.id });
  });
  serve(app, nodeApi.getNode, ({ params, request, connection }) => {
    const { id } = params;
    const rows = seenFrom(
      { request, connection },
      { here: services.status(), nodes: services.nodes() },
    );
    const node = rows.find((each) => each.id === id || each.name === id) ??
      rows.find((each) => endsAs(each.id, id));
    if (node === undefined) throw new SkyringError("not_found", "Cannot find that node");
    return jsonResponse(node);
  });
  const traffic = createTrafficLog();
  serve(app, nodeApi.listPeers, ({ query }) => {
    const open = peers();
    const { peers: rates } = traffic.sample(services.now(), { wanted: 0, peers: open });
    const rows = open.map((peer) => ({ ...peer, ...howFast(peer, rates.get(peer.id)) }));
    return listOf(rows, {
      query,
      keyOf: (peer) => `${peer.id} ${peer.address}`,
    });
  });
  routeWorkers(app, workers);
  serve(
    app,
    nodeApi.createInvite,
    async () => jsonResponse({ invite: await invite() }, { status: 201 }),
  );
}

/** A client on this machine reaches the nodes here as it reaches this one, at loopback. */
function seenFrom<Row extends Pick<NodeSnapshot, "http" | "addresses">>(
  { request, connection }: { readonly request: Request; readonly connection?: Partial<Connection> },
  { here, nodes }: { readonly here: StatusSnapshot; readonly nodes: readonly Row[] },
): readonly Row[] {
  if (!isLoopback(connection?.remoteAddress ?? "") || isProxied(request.headers.keys())) {
    return nodes;
  }
  return nodes.map((node) => {
    const { http, addresses } = node;
    return http === null ? node : { ...node, http: httpFrom(here.addresses, { http, addresses }) };
  });
}

/** How a peer is connected, and the bytes per second over all its connections; 0 at first. */
function howFast(
  { address }: PeerInfo,
  rates: { readonly taken: number; readonly given: number } | undefined,
) {
  return {
    protocol: /\/wss?(\/|$)/.test(address) ? "websocket" : "tcp",
    rates: { bytesIn: rates?.taken ?? 0, bytesOut: rates?.given ?? 0 },
  };
}

function routeWorkers(app: App, workers: Services["workers"]): void {
  serve(app, nodeApi.listWorkers, ({ query }) => {
    const items = workers.snapshot()
      .map((worker) => ({ ...worker, completedAt: workers.completedAt(worker.name) }));
    return listOf(items, { query, keyOf: (worker) => worker.name });
  });
  serve(app, nodeApi.controlWorker, ({ params }) => {
    const { name, verb } = params;
    const known = workers.setPaused(name, verb === "pause");
    const worker = workers.snapshot().find((each) => each.name === name);
    if (!known || worker === undefined) {
      throw new SkyringError("not_found", "Cannot find that worker");
    }
    return jsonResponse(worker);
  });
}

/** A page of a list in memory, in key order: a cursor survives changes. @throws as pageIn() */
export function listOf<Item>(
  items: readonly Item[],
  options: { readonly query: Parameters<typeof pageIn>[0]; readonly keyOf: (item: Item) => string },
): JsonResponse<Page<Item>> {
  const { limit, after } = pageIn(options.query);
  const keyed = items
    .map((item) => ({ item, key: options.keyOf(item) }))
    .filter(({ key }) => after === undefined || key > after)
    .sort((left, right) => left.key < right.key ? -1 : 1);
  const page = keyed.slice(0, limit);
  const next = keyed.length > limit ? page.at(-1)?.key ?? null : null;
  return jsonResponse({ items: page.map(({ item }) => item), next: encodeCursor(next) });
}
