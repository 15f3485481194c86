// This node, the netmap, connections, background loops and invites, as JSON.

import * as v from "valibot";
import { SkyringError } from "../../../shared/base/errors.ts";
import { endsAs, lineageBeginning } from "../../../shared/base/ids.ts";
import { jobEnded } from "../../../shared/upkeep/admin/job.ts";
import { type App, pageQuery, route } from "../app/routes.ts";
import type { Connection } from "../http/http_sockets.ts";
import { decodeSegments, encodeCursor, pageOf } from "../http/requests.ts";
import { type JsonResponse, jsonResponse } from "../http/responses.ts";
import {
  isGone,
  type NodeSnapshot,
  type StatusSnapshot,
} from "../../../shared/cluster/membership/status.ts";
import { isOlderRelease } from "../../../shared/base/version.ts";
import {
  inviteAnswer,
  nodeAnswer,
  nodeListAnswer,
  peerListAnswer,
  statusAnswer,
  workerAnswer,
  workerListAnswer,
} from "../../../shared/api/node_answers.ts";
import { httpFrom } from "../../platform/net/http_address.ts";
import { isLoopback, isProxied } from "../../platform/net/loopback.ts";
import type { PeerInfo } from "../../platform/net/network.ts";
import type { Page, Services } from "../app/services.ts";
import { createTrafficLog } from "./traffic_log.ts";
import { maySeeLineage } from "../../../shared/access/people/rights.ts";

/** Adds the routes. */
export function routeNodes(app: App, services: Services): void {
  const { peers, workers, invite } = services;
  route(app, "GET /api/status", {
    summary: "This node",
    access: "member",
    gives: statusAnswer,
    handle: (context) => {
      const jobs = services.nodeActions.jobs().filter((job) => !jobEnded(job));
      const status = services.status();
      const [own = status] = seenFrom(context, { here: status, nodes: [status] });
      const { lineage: whole } = status.roster;
      const lineage = maySeeLineage(services.caller) ? whole : lineageBeginning(whole);
      const oldestVersion = services.nodes().filter(({ state }) => !isGone(state)).reduce(
        (than, { version }) => isOlderRelease(version, { than }) ? version : than,
        status.version,
      );
      return jsonResponse({ ...own, oldestVersion, roster: { ...status.roster, lineage }, jobs });
    },
  });
  route(app, "GET /api/nodes", {
    summary: "All nodes of the pool",
    query: pageQuery,
    gives: nodeListAnswer,
    handle: (context) => {
      const rows = seenFrom(context, { here: services.status(), nodes: services.nodes() });
      return listOf(rows, { url: context.req.url, keyOf: (node) => node.id });
    },
  });
  route(app, "GET /api/nodes/:id", {
    summary: "One node by id or name",
    gives: nodeAnswer,
    handle: (context) => {
      const id = decodeSegments(context.req.url, 2).join("/");
      const rows = seenFrom(context, { here: services.status(), nodes: services.nodes() });
      const node = rows.find((each) => each.id === id || each.name === id) ??
        rows.find((each) => endsAs(each.id, id));
      if (node === undefined) throw new SkyringError("not_found", "Cannot find that node");
      return jsonResponse(node);
    },
  });
  const traffic = createTrafficLog();
  route(app, "GET /api/peers", {
    summary: "Connections",
    query: pageQuery,
    gives: peerListAnswer,
    handle: (context) => {
      const open = peers();
      const { peers: rates } = traffic.sample(services.now(), { wanted: 0, peers: open });
      const rows = open.map((peer) => ({ ...peer, ...howFast(peer, rates.get(peer.id)) }));
      return listOf(rows, {
        url: context.req.url,
        keyOf: (peer) => `${peer.id} ${peer.address}`,
      });
    },
  });
  routeWorkers(app, workers);
  route(app, "POST /api/invites", {
    summary: "Creates an invitation for a new node",
    gives: inviteAnswer,
    statuses: [201],
    handle: async () => jsonResponse({ invite: await invite() }, { status: 201 }),
  });
}

/** A client on this machine reaches the nodes here as it reaches this one, at loopback. */
function seenFrom<Row extends Pick<NodeSnapshot, "http" | "addresses">>(
  { req, env }: { readonly req: { readonly raw: Request }; readonly env?: Partial<Connection> },
  { here, nodes }: { readonly here: StatusSnapshot; readonly nodes: readonly Row[] },
): readonly Row[] {
  if (!isLoopback(env?.remoteAddress ?? "") || isProxied(req.raw.headers.keys())) return nodes;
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
  route(app, "GET /api/workers", {
    summary: "Background workers",
    query: pageQuery,
    gives: workerListAnswer,
    handle: (context) => {
      const items = workers.snapshot()
        .map((worker) => ({ ...worker, completedAt: workers.completedAt(worker.name) }));
      return listOf(items, { url: context.req.url, keyOf: (worker) => worker.name });
    },
  });
  route(app, "POST /api/workers/:name/:verb{pause|resume}", {
    summary: "Pauses or resumes a background worker",
    params: { verb: v.picklist(["pause", "resume"]) },
    gives: workerAnswer,
    handle: (context) => {
      const name = context.req.param("name");
      const pausing = context.req.param("verb") === "pause";
      const known = workers.setPaused(name, pausing);
      const worker = workers.snapshot().find((each) => each.name === name);
      if (!known || worker === undefined) {
        throw new SkyringError("not_found", "Cannot find that worker");
      }
      return jsonResponse(worker);
    },
  });
}

/** A page of a list in memory, in key order: a cursor survives changes. @throws as pageOf() */
export function listOf<Item>(
  items: readonly Item[],
  options: { readonly url: string; readonly keyOf: (item: Item) => string },
): JsonResponse<Page<Item>> {
  const { limit, after } = pageOf(options.url);
  const keyed = items
    .map((item) => ({ item, key: options.keyOf(item) }))
    .filter(({ key }) => after === undefined || key > after)
    .sort((left, right) => left.key < right.key ? -1 : 1);
  const page = keyed.slice(0, limit);
  const next = keyed.length > limit ? page.at(-1)?.key ?? null : null;
  return jsonResponse({ items: page.map(({ item }) => item), next: encodeCursor(next) });
}
