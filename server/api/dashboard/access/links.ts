// The page of links, and what all forms share that create one.

import { linkKinds } from "../../../../shared/api/link_answers.ts";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import type { ShareLink } from "../../../../web/pages/base/file_view.ts";
import type { CrowdCounts } from "../../../../shared/cluster/membership/node_report.ts";
import { CrowdCountsPart } from "../../../../web/pages/access/crowd_counts.tsx";
import { LinksPage, type LinksView } from "../../../../web/pages/access/links.tsx";
import {
  changeExpiry,
  endLink,
  findLink,
  linksToFiles,
  type ListedLink,
  listLinks,
} from "../../../engine/access/links/link_list.ts";
import { createLink, type LinkWish } from "../../../engine/access/links/new_links.ts";
import { encodeCursor, pageOf, queryInteger } from "../../http/requests.ts";
import { linkMakerOf, linkPortsOf, ownerOf } from "../../links/link_ports.ts";
import { type App, openTo } from "../../app/routes.ts";
import { type Asked, formPage } from "../base/form_page.ts";
import { linkAddress } from "../../app/shared_urls.ts";
import { part, type Ui, unlessRefused } from "../base/page_routes.ts";

const dayMs = 86_400_000;

/** Adds the page. */
export function routeLinkPage(app: App, ui: Ui): void {
  const { services } = ui;
  const { form } = formPage(app, {
    ui,
    path: "/ui/links",
    access: "member",
    done: {
      ended: "The link was revoked and no longer works.",
      renewed: "The link's expiry was changed.",
    },
    async render({ frame, outcome, ...asked }) {
      const { paused } = services.revocations.status(services.caller);
      const pausedCount = paused.filter(({ kind }) => kind === "link").length;
      return LinksPage({ frame, view: { ...outcome, pausedCount, ...await viewOf(ui, asked) } });
    },
  });
  openTo(app, "member").get("/ui/part/crowd", async ({ req }) => {
    const asked = { id: req.query("id") ?? "", ...ownerOf(services) };
    const { id } = await findLink(linkPortsOf(services), asked);
    return part(req.raw, CrowdCountsPart({ counts: crowdOf(ui, id) }));
  });
  form("/ui/links", async ({ fields, request }) => {
    const kind = linkKinds.find((one) => one === fields.get("kind")) ?? "files";
    const typed = (fields.get("name") ?? "").trim().replace(/^\/+/, "");
    const isFile = kind !== "upload" && !typed.endsWith("/") &&
      (await services.pool.find([typed])).items.length > 0 &&
      // As in `share --follow`, a folder takes precedence over a file with the same name.
      (kind === "files" ||
        (await services.pool.entries({ prefix: `${typed}/`, limit: 1 })).items.length === 0);
    const names = [isFile ? typed : typed.replace(/\/?$/, "/")];
    const size = { name: "size", min: 1, max: 1e15 };
    const bytesMax = kind === "upload" ? queryInteger(fields.get("size") ?? "", size) : undefined;
    const what = isFile
      ? { kind: "files", follow: kind === "folder" } as const
      : { kind, bytesMax };
    const { id } = await linkByForm(ui, { request, fields, names, ...what });
    return `/ui/links?id=${id}`;
  });
  form("/ui/links/renew", async ({ fields, request: { signal } }) => {
    const change = { link: fields.get("link") ?? "", expiresAt: expiryIn(fields, services.now()) };
    const { id } = await changeExpiry(linkPortsOf(services), {
      ...change,
      signal,
      ...ownerOf(services),
    });
    return `/ui/links?id=${id}&done=renewed`;
  });
  form("/ui/links/end", async ({ fields, request: { signal } }) => {
    const link = (fields.get("link") ?? "").trim();
    await endLink(linkPortsOf(services), { link, signal, ...ownerOf(services) });
    return "/ui/links?done=ended";
  });
}

/** Creates a link with the `days`, `password` and `crowd` of a form. @throws as createLink() */
export async function linkByForm(
  ui: Ui,
  { request, fields, ...what }: Pick<LinkWish, "kind" | "names" | "bytesMax" | "follow"> & {
    readonly request: Request;
    readonly fields: URLSearchParams;
  },
): Promise<ListedLink & { readonly share: ShareLink }> {
  const { services } = ui;

  const password = fields.get("password") || undefined;
  // The form hides the checkbox for an upload link, but still sends it.
  const crowd = fields.has("crowd") && what.kind !== "upload";
  const create = (follow: boolean): Promise<ListedLink> =>
    createLink(linkPortsOf(services), {
      wish: { ...what, follow, password, crowd, expiresAt: expiryIn(fields, services.now()) },
      maker: linkMakerOf(services, request.signal),
    });
  // The pool cannot enable links that follow a file while a dead node's release is unknown.
  const link = what.follow && await undefinedIf("conflict", create(true)) || await create(false);
  return withAddress(link, { ui, request });
}

/** The links to files that the visitor has just deleted. A failed lookup does not fail the page. */
export async function linksToDeleted(
  { services }: Ui,
  names: readonly string[],
): Promise<ListedLink[]> {
  const { caller } = services;
  if (caller.isLimited) return [];
  const links = await unlessRefused(linksToFiles(linkPortsOf(services), { caller, names })) ?? [];
  return links.filter(({ isFileDeleted }) => isFileDeleted);
}

function expiryIn(fields: URLSearchParams, now: number): number {
  return now + queryInteger(fields.get("days") ?? "", { name: "days", min: 1, max: 365 }) * dayMs;
}

function withAddress(
  link: ListedLink,
  { ui, request }: { readonly ui: Ui; readonly request: Request },
): ListedLink & { readonly share: ShareLink } {
  const { url, kind, hasPassword, crowd, expiresAt: expires } = link;
  return {
    ...link,
    share: {
      ...linkAddress(url, request, ui.services),
      kind,
      hasPassword,
      crowd,
      expires,
      follow: link.fileId !== undefined,
    },
  };
}

function crowdOf({ services }: Ui, id: string | null): CrowdCounts | undefined {
  return services.crowds.inPool().find(({ link }) => link === id);
}

async function viewOf(ui: Ui, { request, fields }: Asked): Promise<LinksView> {
  const [ports, owner] = [linkPortsOf(ui.services), ownerOf(ui.services)];
  const { items, next, stale } = await listLinks(ports, { ...pageOf(request.url), ...owner });
  const id = fields.get("id");
  return {
    now: ports.now(),
    items,
    next: encodeCursor(next),
    stale,
    seesAll: owner.caller.role === "admin",
    shown: id === null
      ? null
      : withAddress(await findLink(ports, { id, ...owner }), { ui, request }),
    crowd: crowdOf(ui, id),
    form: {
      crowd: fields.has("crowd"),
      kind: fields.get("kind") ?? "folder",
      name: fields.get("name") ?? fields.get("folder") ?? "",
    },
  };
}
