// The page of links, and what all forms share that create one.

import { linkKinds } from "../../../../shared/api/link_answers.ts";
import type { ShareLink } from "../../../../web/pages/base/file_view.ts";
import type { CrowdCounts } from "../../../../shared/membership/node_report.ts";
import { CrowdCountsPart } from "../../../../web/pages/access/crowd_counts.tsx";
import { LinksPage, type LinksView } from "../../../../web/pages/access/links.tsx";
import { endLink, findLink, type ListedLink, listLinks } from "../../../engine/links/link_list.ts";
import { createLink, type LinkWish } from "../../../engine/links/new_links.ts";
import { encodeCursor, pageOf, queryInteger } from "../../http/requests.ts";
import { linkMakerOf, linkPortsOf, ownerOf } from "../../links/link_ports.ts";
import { type App, openTo } from "../../app/routes.ts";
import { type Asked, formPage } from "../base/form_page.ts";
import { linkTo } from "../base/address.ts";
import { part, type Ui } from "../base/page_routes.ts";

const dayMs = 86_400_000;

/** Adds the page. */
export function routeLinkPage(app: App, ui: Ui): void {
  const { services } = ui;
  const { form } = formPage(app, {
    ui,
    path: "/ui/links",
    access: "member",
    done: { ended: "The link was revoked and no longer works." },
    render: async ({ frame, outcome, ...asked }) =>
      LinksPage({ frame, view: { ...outcome, ...await viewOf(ui, asked) } }),
  });
  openTo(app, "member").get("/ui/part/crowd", async ({ req }) => {
    const asked = { id: req.query("id") ?? "", ...ownerOf(services) };
    const { id } = await findLink(linkPortsOf(services), asked);
    return part(req.raw, CrowdCountsPart({ counts: crowdOf(ui, id) }));
  });
  form("/ui/links", async ({ fields, request }) => {
    const kind = linkKinds.find((one) => one === fields.get("kind")) ?? "files";
    const typed = (fields.get("name") ?? "").trim().replace(/^\/+/, "");
    const isFile = kind === "files" && (await services.pool.find([typed])).items.length > 0;
    const names = [isFile ? typed : typed.replace(/\/?$/, "/")];
    const size = { name: "size", min: 1, max: 1e15 };
    const bytesMax = kind === "upload" ? queryInteger(fields.get("size") ?? "", size) : undefined;
    const { id } = await linkByForm(ui, { request, fields, kind, names, bytesMax });
    return `/ui/links?id=${id}`;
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
  { request, fields, ...what }: Pick<LinkWish, "kind" | "names" | "bytesMax"> & {
    readonly request: Request;
    readonly fields: URLSearchParams;
  },
): Promise<ListedLink & { readonly share: ShareLink }> {
  const { services } = ui;
  const days = queryInteger(fields.get("days") ?? "", { name: "days", min: 1, max: 365 });
  const password = fields.get("password") || undefined;
  // The form hides the checkbox for an upload link, but still sends it.
  const crowd = fields.has("crowd") && what.kind !== "upload";
  const link = await createLink(linkPortsOf(services), {
    wish: { ...what, password, crowd, expiresAt: services.now() + days * dayMs },
    maker: linkMakerOf(services, request.signal),
  });
  return withAddress(link, { ui, request });
}

function withAddress(
  link: ListedLink,
  { ui, request }: { readonly ui: Ui; readonly request: Request },
): ListedLink & { readonly share: ShareLink } {
  const { url, kind, hasPassword, crowd, expiresAt: expires } = link;
  return { ...link, share: { ...linkTo(url, request, ui), kind, hasPassword, crowd, expires } };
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
      kind: fields.get("kind") ?? "files",
      name: fields.get("name") ?? fields.get("folder") ?? "",
    },
  };
}
