// The page of links, and what all forms share that create one.

import { undefinedIf } from "../../../../shared/base/errors.ts";
import type { ShareLink } from "../../../../web/pages/base/file_view.ts";
import type { CrowdCounts } from "../../../../shared/cluster/membership/node_report.ts";
import { CrowdCountsPart } from "../../../../web/pages/access/crowd_counts.tsx";
import {
  newLinkForm,
  renewLinkForm,
  revokeAddressForm,
} from "../../../../web/pages/access/link_forms.tsx";
import { type LinkToDeleted, revokeLinkForm } from "../../../../web/pages/files/share_box.tsx";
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
import { encodeCursor, pageOf } from "../../http/requests.ts";
import { linkMakerOf, linkPortsOf, ownerOf } from "../../links/link_ports.ts";
import { type App, openTo } from "../../app/routes.ts";
import { atField } from "../base/form_values.ts";
import { type FormContext, type FormDone, type FormInput, serveForm } from "../base/serve_form.ts";
import { folderSuggestions, fullNameOf, typedFolder } from "../base/typed_folders.ts";
import { linkAddress } from "../../app/shared_urls.ts";
import { page, part, type Ui, unlessRefused } from "../base/page_routes.ts";
import { publishForm } from "../../../../web/pages/files/publish_box.tsx";

const dayMs = 86_400_000;

/** Adds the page. */
export function routeLinkPage(app: App, ui: Ui): void {
  const { services } = ui;
  openTo(app, "member").get("/ui/links", async ({ req: { raw } }) => {
    const view = await viewOf(ui, raw);
    return await page(ui, raw, (frame) => LinksPage({ frame, view }));
  });
  openTo(app, "member").get("/ui/part/crowd", async ({ req }) => {
    const asked = { id: req.query("id") ?? "", ...ownerOf(services) };
    const { id } = await findLink(linkPortsOf(services), asked);
    return part(req.raw, CrowdCountsPart({ counts: crowdOf(ui, id) }));
  });
  serveForm(app, { ui, spec: newLinkForm, access: "member", run: (input) => addLink(ui, input) });
  serveForm(app, {
    ui,
    spec: publishForm,
    access: "member",
    async run({ subject: { folder }, values: { crowd }, request }) {
      const wish = { kind: "folder", names: [folder], days: "never", crowd } as const;
      const { id } = await linkByForm(ui, { request, ...wish });
      return { next: `/ui/links?id=${id}` };
    },
  });
  serveForm(app, {
    ui,
    spec: renewLinkForm,
    access: "member",
    async run({ subject: { link }, values: { days }, request: { signal } }) {
      const change = { link, expiresAt: services.now() + days * dayMs, signal };
      await changeExpiry(linkPortsOf(services), { ...change, ...ownerOf(services) });
      return { told: "The link's expiry was changed." };
    },
  });
  const revoke = async (link: string, { request: { signal }, page }: FormContext) => {
    await endLink(linkPortsOf(services), { link, signal, ...ownerOf(services) });
    const query = page.pathname === "/ui/links" ? { id: null } : {};
    return { told: "The link was revoked and no longer works.", query };
  };
  serveForm(app, {
    ui,
    spec: revokeLinkForm,
    access: "member",
    run: (input) => revoke(input.subject.link, input),
  });
  serveForm(app, {
    ui,
    spec: revokeAddressForm,
    access: "member",
    run: (input) => atField("link", revoke(input.values.link, input)),
  });
}

async function addLink(
  ui: Ui,
  { values: { name, kind, size, ...choices }, confirm, request }: FormInput<typeof newLinkForm>,
): Promise<FormDone<typeof newLinkForm>> {
  const { pool } = ui.services;
  const typed = kind === "upload"
    ? await typedFolder(ui.services, { field: "name", typed: name, confirm })
    : await fullNameOf(ui.services, name);
  const create = async () => {
    const isFile = !typed.endsWith("/") && (await pool.find([typed])).items.length > 0 &&
      // As in `share --follow`, a folder takes precedence over a file with the same name.
      (kind === "files" ||
        (await pool.entries({ prefix: `${typed}/`, limit: 1 })).items.length === 0);
    const what = isFile ? { kind: "files", follow: kind === "folder", names: [typed] } as const : {
      kind,
      bytesMax: kind === "upload" ? size : undefined,
      names: [typed.replace(/\/?$/, "/")],
    };
    return await linkByForm(ui, { request, ...choices, ...what });
  };
  const { id } = await atField("name", create());
  return { query: { id, name: null, folder: null, kind: null } };
}

/** Creates a link with the choices of a form. @throws as createLink() */
export async function linkByForm(
  ui: Ui,
  { request, days, password, crowd, ...what }:
    & Pick<LinkWish, "kind" | "names" | "bytesMax" | "follow" | "password" | "crowd">
    & { readonly request: Request; readonly days: number | "never" },
): Promise<ListedLink & { readonly share: ShareLink }> {
  const { services } = ui;
  const wish = {
    ...what,
    password: password || undefined,
    // The form hides the checkbox for an upload link, but still sends it.
    crowd: crowd && what.kind !== "upload",
    expiresAt: days === "never" ? days : services.now() + days * dayMs,
  } as const;
  const maker = linkMakerOf(services, request.signal);
  const create = (follow: boolean): Promise<ListedLink> =>
    createLink(linkPortsOf(services), { wish: { ...wish, follow }, maker });
  // The pool cannot enable links that follow a file while a dead node's release is unknown.
  const link = what.follow && await undefinedIf("conflict", create(true)) || await create(false);
  return withAddress(link, { ui, request });
}

/** The links to files that the visitor has just deleted. A failed lookup does not fail the page. */
export async function linksToDeleted(
  { services }: Ui,
  names: readonly string[],
): Promise<LinkToDeleted[]> {
  const { caller } = services;
  if (caller.isLimited) return [];
  const links = await unlessRefused(linksToFiles(linkPortsOf(services), { caller, names })) ?? [];
  return links.filter(({ pausedBy }) => pausedBy === "file-deleted")
    .map(({ id, names }) => ({ id, names }));
}

function withAddress(
  link: ListedLink,
  { ui, request }: { readonly ui: Ui; readonly request: Request },
): ListedLink & { readonly share: ShareLink } {
  const { url, kind, hasPassword, crowd, dataSet, expiresAt: expires } = link;
  return {
    ...link,
    share: {
      ...linkAddress(url, request, ui.services),
      kind,
      hasPassword,
      crowd,
      dataSet,
      expires,
      follow: link.fileId !== undefined,
    },
  };
}

function crowdOf({ services }: Ui, id: string | null): CrowdCounts | undefined {
  return services.crowds.inPool().find(({ link }) => link === id);
}

async function viewOf(ui: Ui, request: Request): Promise<LinksView> {
  const fields = new URL(request.url).searchParams;
  const { paused } = ui.services.revocations.status(ui.services.caller);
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
    pausedCount: paused.filter(({ kind }) => kind === "link").length,
    form: {
      folders: await folderSuggestions(ui.services),
      kind: fields.get("kind") ?? "folder",
      name: fields.get("name") ?? fields.get("folder") ?? "",
    },
  };
}
