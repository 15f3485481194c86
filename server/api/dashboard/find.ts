// The results of Ctrl-K: pages, actions, nodes, folders and files that match every typed word.

import { parseWildcards } from "../../../shared/names/search_words.ts";
import { findDestinations } from "../../../web/pages/base/destinations.ts";
import { FoundPart, type FoundView } from "../../../web/pages/base/find.tsx";
import { filesHref } from "../../../web/pages/files/file_list.tsx";
import { nodeHref } from "../../../web/pages/pool/status/node_sign.ts";
import { type App, openTo } from "../app/routes.ts";
import { wordsOf } from "../rest/files/file_views.ts";
import { part, type Ui } from "./base/page_routes.ts";

const destinationsMax = 12;
const filesMax = 12;
const foldersMax = 5;

/** Adds the route. */
export function routeFind(app: App, ui: Ui): void {
  openTo(app, "member").get(
    "/ui/part/find",
    async ({ req }) => part(req.raw, FoundPart(await find(ui, req.raw))),
  );
}

async function find({ services, views }: Ui, request: Request): Promise<FoundView> {
  const typed = wordsOf(request.url, "q");
  const words = typed.map(parseWildcards);
  const query = typed.join(" ");
  if (query === "") return { query, places: [], files: [] };
  const members = services.nodes();
  const nodes = members.map(({ id, name }) => ({
    id,
    name,
    href: nodeHref({ id, name }, members),
  }));
  const former = services.revocations.formerNodes();
  const places = findDestinations(typed, { visitor: views.frame(request), nodes, former });
  const files = await services.pool.list({
    prefix: "",
    words,
    after: undefined,
    limit: filesMax,
    counted: false,
  });
  const found = files.items.filter(({ name }) => !name.endsWith("/")); // the others mark folders
  const folders = await services.pool.findFolders([""], { words, limit: foldersMax });
  const opened = folders.items.map(({ prefix }) => [filesHref({ prefix }), prefix] as const);
  return {
    query,
    places: [...places.slice(0, destinationsMax), ...opened],
    files: found,
    isIndexing: !folders.isWhole,
    allHref: files.next !== null || opened.length === foldersMax
      ? filesHref({ q: query })
      : undefined,
  };
}
