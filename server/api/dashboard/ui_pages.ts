// The pages of the dashboard, and the parts that open pages ask for again.

import { foldName } from "../../../shared/base/name.ts";
import { asCid } from "../../../shared/base/ids.ts";
import { hasCode, SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { FailurePage } from "../../../web/pages/failure.tsx";
import { FileGone, FilePage, FilePart } from "../../../web/pages/file.tsx";
import { FilesPage, FilesPart } from "../../../web/pages/files.tsx";
import { FoundPart, type FoundView } from "../../../web/pages/find.tsx";
import { type PageProps, placesOf } from "../../../web/pages/frame.tsx";
import { createSteadyHeadline, headlineOf } from "../../../web/pages/health.ts";
import { lastMinute } from "../../../web/pages/last_hour.tsx";
import { nodeHref } from "../../../web/pages/node_sign.ts";
import { OverviewPage, OverviewPart } from "../../../web/pages/overview.tsx";
import { PeersPage, PeersPart } from "../../../web/pages/peers.tsx";
import { RingPage, type RingPageView, RingPart } from "../../../web/pages/ring_page.tsx";
import { ShareGone, ShareState } from "../../../web/pages/share_box.tsx";
import { WorkersPage, WorkersPart } from "../../../web/pages/workers.tsx";
import { statusOf } from "../http/problems.ts";
import { queryInteger } from "../http/requests.ts";
import { type App, route } from "../rest/routes.ts";
import { wordsOf } from "../rest/file_views.ts";
import type { Services } from "../rest/services.ts";
import type { FileViews } from "./ui_files.ts";
import { uiResponse } from "./ui_answer.ts";
import type { Views } from "./ui_views.ts";
import { text } from "../../../shared/api/fields.ts";

export interface Ui {
  readonly services: Services;
  readonly views: Views;
  readonly files: FileViews;
}

/** The result of JSX: text, now or later. */
type Markup = { toString(): string } | Promise<{ toString(): string }>;

const foundFilesMax = 12;

/** Adds the pages. */
export function routePages(app: App, ui: Ui): void {
  const { services, views, files } = ui;
  const steady = createSteadyHeadline();
  const overview = (request: Request) => {
    const view = views.pool(request);
    const asked = new URL(request.url).searchParams.get("minute") ?? String(lastMinute);
    const ago = lastMinute - queryInteger(asked, { name: "minute", min: 0, max: lastMinute });
    const ring = ago === 0 ? undefined : views.ringAt(ago);
    const gain = services.policies.known().suggestion;
    const past = ring === undefined ? null : { ago, ring };
    return { view, headline: steady(headlineOf(view), view.now), past, gain };
  };
  route(app, "GET /", {
    summary: "The dashboard",
    query: { token: text },
    answers: "text/html",
    statuses: [200, 303],
    handle: ({ req: { raw } }) => (
      page(ui, raw, (frame) => OverviewPage({ ...overview(raw), frame }))
    ),
  });
  app.get("/ui/part/overview", ({ req }) => part(req.raw, OverviewPart(overview(req.raw))));
  routeLive(app, ui, { path: "files", read: files.list, Page: FilesPage, Part: FilesPart });
  app.get("/ui/file", ({ req }) =>
    page(ui, req.raw, async (frame) => (
      FilePage({ view: await files.one(nameOf(req.raw), windowOf(req.raw)), frame })
    )));
  app.get("/ui/part/file", async ({ req }) => {
    const name = nameOf(req.raw);
    const view = await undefinedIf(
      "not_found",
      files.one(name, { ...windowOf(req.raw), isPart: true }),
    );
    return part(req.raw, view === undefined ? FileGone({ name }) : FilePart({ view }));
  });
  app.get("/ui/part/share", async ({ req }) => {
    const file = await undefinedIf("not_found", services.pool.stat(nameOf(req.raw)));
    if (file === undefined) return part(req.raw, ShareGone());
    const copiesKnown = views.copiesKnown();
    return part(req.raw, ShareState({ file, nodes: views.members().size, copiesKnown }));
  });
  app.get("/ui/part/find", async ({ req }) => part(req.raw, FoundPart(await found(ui, req.raw))));
  const read = (request: Request) => ringView(ui, request);
  routeLive(app, ui, { path: "ring", read, Page: RingPage, Part: RingPart });
  routeListPages(app, ui);
}

/** Pages, nodes and files whose names have all words of the question. */
async function found({ services, views }: Ui, request: Request): Promise<FoundView> {
  const words = wordsOf(request.url, "q");
  const query = words.join(" ");
  if (query === "") return { query, places: [], files: [] };
  const members = services.caller.role === "admin" ? services.nodes() : [];
  const nodes = members.map((node) => [nodeHref(node, members), node.name] as const);
  const pages = placesOf(views.frame(request)).map(({ href, name }) => [href, name] as const);
  const places = [...pages, ...nodes].filter(([, name]) =>
    words.every((word) => foldName(name).includes(foldName(word)))
  );
  const files = await services.pool.list({
    prefix: "",
    words,
    after: undefined,
    limit: foundFilesMax,
    counted: false,
  });
  const found = files.items.filter(({ name }) => !name.endsWith("/")); // the others mark folders
  return { query, places: places.slice(0, foundFilesMax), files: found };
}

function routeListPages(app: App, ui: Ui): void {
  const { services, views } = ui;
  const { peers, workers, now, status } = services;
  routeLive(app, ui, {
    path: "peers",
    read: () => ({ pool: views.pool(), peers: peers() }),
    Page: PeersPage,
    Part: PeersPart,
  });
  routeLive(app, ui, {
    path: "workers",
    read: () => ({ now: now(), node: status().name, workers: workers.list() }),
    Page: WorkersPage,
    Part: WorkersPart,
  });
}

/** Adds a page and its part, for which open pages ask again. */
export function routeLive<View>(app: App, ui: Ui, { path, read, Page, Part }: {
  readonly path: string;
  readonly read: (request: Request) => View | Promise<View>;
  readonly Page: (props: PageProps<View>) => Markup;
  readonly Part: (props: { readonly view: View }) => Markup;
}): void {
  app.get(`/ui/${path}`, async ({ req }) => {
    const view = await read(req.raw);
    return page(ui, req.raw, (frame) => Page({ view, frame }));
  });
  app.get(`/ui/part/${path}`, async ({ req }) => {
    return part(req.raw, Part({ view: await read(req.raw) }));
  });
}

/** A whole page. */
export async function page(
  ui: Ui,
  request: Request,
  make: (frame: ReturnType<Views["frame"]>) => Markup,
): Promise<Response> {
  return uiResponse(String(await make(ui.views.frame(request))), { request });
}

/** The page that explains an error, with the error's own status. */
export function failure(ui: Ui, request: Request, error: SkyringError): Response {
  const status = statusOf(error.code);
  const isNode = new URL(request.url).pathname.startsWith("/ui/node");
  const advice = status === 404
    ? isNode
      ? "It may have left the pool. The page of nodes shows who is there now."
      : "It may have been renamed or deleted. The list of files shows what exists now."
    : status === 403 && ui.services.caller.role !== "admin"
    ? "An admin can give you more rights."
    : error.retriable || status === 429 || status >= 503
    ? "Try again in a few seconds. The pool may be busy with repairs, or full."
    : "Go back, change your input, and try again.";
  const html = FailurePage({ frame: ui.views.frame(request), message: error.message, advice });
  return uiResponse(String(html), { request, status });
}

/** A part of a page. */
export async function part(request: Request, markup: Markup): Promise<Response> {
  return uiResponse(String(await markup), { request });
}

function nameOf(request: Request): string {
  return new URL(request.url).searchParams.get("name") ?? "";
}

function windowOf(request: Request): { readonly from: number } {
  const text = new URL(request.url).searchParams.get("from") ?? "0";
  return { from: queryInteger(text, { name: "from", min: 0, max: 1e9 }) };
}

async function ringView(ui: Ui, request: Request): Promise<RingPageView> {
  const { services, views } = ui;
  const pool = views.pool(request);
  if (pool.ring === null) {
    throw new SkyringError("not_ready", "Cannot show the ring: the node has not joined a pool yet");
  }
  const query = new URL(request.url).searchParams;
  const key = (query.get("key") ?? "").trim().normalize("NFC");
  const answer = key === "" ? undefined : views.ring.lookup(key);
  const node = pool.nodes.find(({ id }) => id === query.get("node"))?.id;
  const fingers = node === undefined ? null : await services.fingers(node);
  const cid = answer?.what === "block" ? asCid(key) : undefined;
  const found = answer === undefined ? undefined : await services.lookup(key, cid);
  const base = {
    pool,
    ring: pool.ring,
    rows: views.ring.rows(),
    key,
    path: found?.path ?? [],
    selected: node === undefined ? null : { node, fingers },
  };
  if (answer === undefined) return { ...base, lookup: null };
  if (answer.what === "block") {
    return { ...base, lookup: { key, answer, first: null, missing: false } };
  }
  try {
    const { items: [block] } = await services.pool.blocks(key, { after: -1, limit: 1 });
    const lies = block === undefined ? undefined : views.ring.lookup(block.cid);
    const first = block === undefined || lies === undefined
      ? null
      : { answer: { ...lies, owners: block.owners }, holders: block.holders };
    return { ...base, lookup: { key, answer, first, missing: false } };
  } catch (error) {
    if (!hasCode(error, "not_found")) throw error;
    return { ...base, lookup: { key, answer, first: null, missing: true } };
  }
}
