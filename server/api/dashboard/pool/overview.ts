// The first page of the dashboard, its search, and the lists of peers and workers.

import { foldName } from "../../../../shared/base/name.ts";
import { FoundPart, type FoundView } from "../../../../web/pages/base/find.tsx";
import { placesOf } from "../../../../web/pages/base/frame.tsx";
import { createSteadyHeadline, headlineOf } from "../../../../web/pages/pool/health.ts";
import { lastMinute } from "../../../../web/pages/pool/last_hour.tsx";
import { nodeHref } from "../../../../web/pages/pool/node_sign.ts";
import { OverviewPage, OverviewPart } from "../../../../web/pages/pool/overview.tsx";
import { PeersPart } from "../../../../web/pages/pool/peers.tsx";
import { WorkersPart } from "../../../../web/pages/pool/workers.tsx";
import { originsFor } from "../../app/shared_urls.ts";
import { queryInteger } from "../../http/requests.ts";
import { type App, openTo, route } from "../../app/routes.ts";
import { wordsOf } from "../../rest/file_views.ts";
import { text } from "../../../../shared/api/fields.ts";
import { page, part, routeLivePart, type Ui } from "../base/page_routes.ts";
import { filesHref } from "../../../../web/pages/files/file_list.tsx";
import { needsBackupReminder } from "../../../engine/files/own/backup_reports.ts";
import { watchSpareSpace } from "./spare_space.ts";
import { parseWildcards } from "../../../../shared/names/search_words.ts";

const foundFilesMax = 12;
const foundFoldersMax = 5;

/** Adds the pages and their live parts. */
export function routeOverview(app: App, ui: Ui): void {
  const { services, views } = ui;
  const steady = createSteadyHeadline();
  const spareSpaceOf = watchSpareSpace(services);
  const overview = (request: Request) => {
    const view = views.pool(request);
    const asked = new URL(request.url).searchParams.get("minute") ?? String(lastMinute);
    const ago = lastMinute - queryInteger(asked, { name: "minute", min: 0, max: lastMinute });
    const ring = ago === 0 ? undefined : views.ringAt(ago);
    const gain = services.policies.known().suggestion;
    const past = ring === undefined ? null : { ago, ring };
    const namedTabs = services.tabs.named();
    const crowds = services.crowds.inPool().map(({ visitors }) => visitors).filter(Boolean);
    const lacksBackup = (view.files ?? 0) > 0 && needsBackupReminder(services.own);
    return {
      view,
      origins: originsFor(request, services.config),
      lacksBackup,
      // The nodes of a cluster share one disk, so none of them can have all of its space.
      spareSpace: view.cluster === null ? spareSpaceOf(view.nodes) : [],
      headline: steady(headlineOf(view), view.now),
      past,
      gain,
      namedTabs,
      crowds,
    };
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
  openTo(app, "member").get(
    "/ui/part/find",
    async ({ req }) => part(req.raw, FoundPart(await found(ui, req.raw))),
  );
  routeListPages(app, ui);
}

/** Pages, nodes, folders and files whose names contain every word of the query. */
async function found({ services, views }: Ui, request: Request): Promise<FoundView> {
  const typed = wordsOf(request.url, "q");
  const words = typed.map(parseWildcards);
  const query = typed.join(" ");
  if (query === "") return { query, places: [], files: [] };
  const members = services.caller.role === "admin" ? services.nodes() : [];
  const nodes = members.map((node) => [nodeHref(node, members), node.name] as const);
  const pages = placesOf(views.frame(request)).map(({ href, name }) => [href, name] as const);
  const places = [...pages, ...nodes].filter(([, name]) =>
    typed.every((word) => foldName(name).includes(foldName(word)))
  );
  const files = await services.pool.list({
    prefix: "",
    words,
    after: undefined,
    limit: foundFilesMax,
    counted: false,
  });
  const found = files.items.filter(({ name }) => !name.endsWith("/")); // the others mark folders
  const folders = await services.pool.findFolders([""], { words, limit: foundFoldersMax });
  const opened = folders.items.map(({ prefix }) => [filesHref({ prefix }), prefix] as const);
  return {
    query,
    places: [...places.slice(0, foundFilesMax), ...opened],
    files: found,
    isIndexing: !folders.isWhole,
    allHref: files.next !== null || opened.length === foundFoldersMax
      ? filesHref({ q: query })
      : undefined,
  };
}

function routeListPages(app: App, ui: Ui): void {
  const { services, views } = ui;
  const { peers, workers, now, status } = services;
  routeLivePart(app, ui, {
    path: "peers",
    title: "Peers",
    read: () => ({ pool: views.pool(), peers: peers() }),
    Part: PeersPart,
  });
  routeLivePart(app, ui, {
    path: "workers",
    title: "Workers",
    read: () => ({ now: now(), node: status().name, workers: workers.snapshot() }),
    Part: WorkersPart,
  });
}
