// /api/cluster/nodes on a cluster's gateway lists and changes its processes, and so do the
// dashboard's forms. The node behind the gateway makes the pages; gateway_word.ts tells it the
// processes. The gateway has already checked the access.

import {
  clusterOperations as operations,
  clusterRoot as root,
  clusterVerbs as verbs,
} from "../../../shared/api/endpoints/cluster_endpoints.ts";
import { isRefusal, SkyringError } from "../../../shared/base/errors.ts";
import type { Shaped } from "../../../shared/api/fields.ts";
import type { processShape } from "../../../shared/api/cluster_answers.ts";
import type { OwnRoutes } from "../gateway/gateway.ts";
import { decodeSegments } from "../../api/http/requests.ts";
import type { RequestUrl } from "../../api/http/target.ts";
import { wrongMethod } from "../../api/http/problems.ts";
import { jsonResponse } from "../../api/http/responses.ts";
import type { ClusterWord } from "../../api/app/gateway_word.ts";
import { seeOther } from "../../api/app/page_answer.ts";
import { readForm } from "../../api/app/form_fields.ts";
import type { ClusterOrders } from "./cluster.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";

const rootSegments = 3;
type Verb = (typeof verbs)[number];

const forms = "/ui/forms/cluster/";
const pages = /^\/(ui\/(part\/)?(overview|nodes?(\/[^/]+)?|ring|cluster|(files\/)?share))?$/;
/** The dashboard shows a refusal only for this time. */
const refusalMs = 30_000;

/** Why an order from a form was refused; the next page shows it. */
interface Refusal {
  readonly page: string;
  readonly message: string;
  readonly at: number;
}

/** The latest submissions with their nodes' names, so that a double click adds only one node. */
type SentForms = RecentMap<string, Promise<string>>;

/** The routes of a cluster that may still be starting. @throws never */
export function clusterRoutes(running: () => ClusterOrders | undefined): OwnRoutes {
  let refusal: Refusal | undefined;
  const sent: SentForms = new RecentMap(100);
  const wordAt = (url: RequestUrl): ClusterWord | null => {
    const cluster = running();
    if (cluster === undefined) return null;
    const fresh = refusal !== undefined && refusal.page === url.pathname + url.search &&
      Date.now() - refusal.at < refusalMs;
    const processes = cluster.nodes().map(({ name, state, port }) => ({ name, state, port }));
    return { processes, refusal: fresh ? refusal?.message ?? null : null };
  };
  return {
    operations,
    answer: (request, url) =>
      url.pathname.startsWith(forms) && request.method === "POST"
        ? answerForm(request, { url, running, sent, refused: (told) => refusal = told })
        : answer(request, { url, running }),
    cluster: wordAt,
    clusterAt: (url) => pages.test(url.pathname) ? wordAt(url) : null,
  };
}

/** Runs the order of a form. If it is refused, the order's page shows the reason. */
async function answerForm(
  request: Request,
  { url, running, sent, refused }: {
    readonly sent: SentForms;
    readonly url: URL;
    readonly running: () => ClusterOrders | undefined;
    readonly refused: (told: Refusal | undefined) => void;
  },
): Promise<Response> {
  const order = url.pathname.slice(forms.length);
  const fields = await readForm(request);
  const [name, key] = [fields.get("node") ?? "", `${order} ${fields}`];
  refused(undefined);
  try {
    const result = sent.get(key) ?? carryOut(started(running), { order, name });
    if (fields.has("_once")) sent.set(key, result);
    const node = await result;
    return seeOther(`/ui/nodes?${new URLSearchParams({ told: order, node })}`);
  } catch (error) {
    sent.delete(key);
    if (!isRefusal(error)) throw error;
    const page = `/ui/cluster?${new URLSearchParams({ order, node: name })}`;
    refused({ page, message: `${error.message}.`, at: Date.now() });
    return seeOther(page);
  }
}

/** Runs an order. @returns the name of its node */
async function carryOut(
  cluster: ClusterOrders,
  { order, name }: { readonly order: string; readonly name: string },
): Promise<string> {
  if (order === "add") return (await cluster.add()).name;
  if (order === "remove" || isVerb(order)) return (await cluster.change(order, name)).name;
  throw new SkyringError("not_found", "Cannot find that action");
}

function started(running: () => ClusterOrders | undefined): ClusterOrders {
  const cluster = running();
  if (cluster !== undefined) return cluster;
  throw new SkyringError("not_ready", "Cannot serve the request: the cluster is starting");
}

async function answer(
  request: Request,
  { url, running }: { readonly url: URL; readonly running: () => ClusterOrders | undefined },
): Promise<Response | undefined> {
  if (url.pathname !== root && !url.pathname.startsWith(`${root}/`)) return undefined;
  const cluster = started(running);
  const [name, verb, ...rest] = decodeSegments(request.url, rootSegments);
  const { method } = request;
  if (name === undefined) return await answerList(method, cluster);
  if (verb === undefined && method === "GET") return jsonResponse(rowOf(cluster, name));
  if (verb === undefined && method === "DELETE") {
    await cluster.change("remove", name);
    return new Response(null, { status: 204 });
  }
  if (verb === undefined) throw wrongMethod(method, ["GET", "DELETE"]);
  if (isVerb(verb) && rest.length === 0) {
    if (method !== "POST") throw wrongMethod(method, ["POST"]);
    return jsonResponse(await cluster.change(verb, name));
  }
  throw new SkyringError("not_found", "Cannot find that path");
}

async function answerList(method: string, cluster: ClusterOrders): Promise<Response> {
  if (method === "GET") return jsonResponse({ items: cluster.nodes(), next: null });
  if (method !== "POST") throw wrongMethod(method, ["GET", "POST"]);
  const added = await cluster.add();
  return jsonResponse(added, { status: 201, headers: { location: `${root}/${added.name}` } });
}

function rowOf(cluster: ClusterOrders, name: string): Shaped<typeof processShape> {
  const row = cluster.nodes().find((node) => node.name === name);
  if (row !== undefined) return row;
  throw new SkyringError("not_found", `Cannot find node ${name} in this cluster`);
}

function isVerb(text: string | undefined): text is Verb {
  return verbs.some((verb) => verb === text);
}
