// Reading through a link: one file, a list of fixed versions, a folder as it is now, or a data set.

import { blockListView } from "../../../shared/api/edge_protocol.ts";
import { bytesType, type Parsed } from "../../../shared/api/endpoint.ts";
import { visitApi } from "../../../shared/api/endpoints/visit_endpoints.ts";
import type { Shaped } from "../../../shared/api/fields.ts";
import type { linkFileAnswer, linkListingAnswer } from "../../../shared/api/link_answers.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { encodeName } from "../../../shared/base/name.ts";
import { compareNames } from "../../../shared/names/folder_level.ts";
import { isAlbum, isFinderFile } from "../../../shared/files/file_kind.ts";
import { lookOf } from "../../../web/pages/files/file_list.tsx";
import { SharedListPage, type SharedRow, SharePage } from "../../../web/pages/files/share_page.tsx";
import { findInnerBlock } from "../../engine/blocks/block_page.ts";
import type { OpenFile } from "../../engine/files/read_results.ts";
import { linkPath } from "../../engine/access/links/link_grant.ts";
import { fileOfLink, filesOfLink } from "../../engine/access/links/open_link.ts";
import {
  allLinkedFiles,
  type LinkedPage,
  type LinkedPath,
  listLinkedFolder,
  openLinkedFile,
} from "../../engine/access/links/linked_folder.ts";
import { baseOf } from "../../../shared/base/paths.ts";
import type { PickedFile } from "../../engine/access/links/picked_files.ts";
import { contentHeaders, typeOfFile } from "../../../shared/files/media_types.ts";
import { parseParameters } from "../http/parameter_values.ts";
import { urlOf } from "../http/plain_request.ts";
import { previewKind } from "../http/previews.ts";
import { encodeCursor, pageIn } from "../http/requests.ts";
import { bytesResponse, jsonResponse } from "../http/responses.ts";
import { hasTokenSession } from "../app/login.ts";
import { answerCrowd, crowdScript, isCrowdRequest, noCrowd } from "./link_crowd.ts";
import { isLinkVisit, wantsBlocks } from "../../../shared/peer/link_request.ts";
import { archiveOf } from "../rest/files/archive.ts";
import { sendBlockList } from "../rest/files/block_list.ts";
import { sendFile } from "../rest/files/file_pull.ts";
import { isThumbnailView, thumbnailResponse } from "../rest/files/thumbnail.ts";
import { type LinkVisit, usesPlainHttp, visitorPage } from "./link_visit.ts";
import { canSeed } from "../app/tab_bundle.ts";
import { requireDataSet } from "../../engine/access/links/data_set_links.ts";
import { dataSetView } from "./data_set_view.ts";
import { answerBlocks, belowCid } from "./link_data_set.ts";
import { allPages } from "../../../shared/base/paging.ts";

/** Rows on each page of a large folder. */
const sortedRows = 250;
const dataSetRows = 100;

/** The page, the bytes or the archive. @throws {SkyringError} not_found, and others of the pool */
export async function answerRead(visit: LinkVisit): Promise<Response> {
  const { ports, link: { record, maker } } = visit;
  if (record?.dataSet === undefined) return await answerNames(visit, undefined);
  const below = belowCid(visit, record.dataSet);
  const { id } = await requireDataSet({ ports, maker, top: record.folder }, record.dataSet);
  return await (wantsBlocks(visit.request)
    ? answerBlocks(below, record.dataSet)
    : answerNames(below, id));
}

async function answerNames(visit: LinkVisit, frozenId: string | undefined): Promise<Response> {
  const { request: { signal }, ports, link, name } = visit;
  const { record, maker } = link;
  const isFile = name !== "" && !name.endsWith("/") && record?.kind !== "upload";
  if (!isFile && isCrowdRequest(visit.request)) throw noCrowd("it is not a single file");
  if (!isFile && queryOf(visit.request).view === "info") {
    throw new SkyringError("bad_request", "Cannot describe this item: it is not a single file");
  }
  if (isFile && !isCrowdRequest(visit.request) && queryOf(visit.request).view === "list") {
    throw new SkyringError(
      "bad_request",
      "Cannot list this item: a folder's URL ends with a slash",
    );
  }
  if (record?.kind !== "folder") {
    if (name.endsWith("/")) return await answerList(visit);
    return await answerFile(visit, await fileOfLink(ports, { link, signal }));
  }
  const path = { ports, maker, top: record.folder, name, frozenId };
  if (name === "" || name.endsWith("/")) return await answerFolder(visit, path);
  const file = await openLinkedFile(path);
  if (file === undefined) throw missing(name);
  return await answerFile(visit, file);
}

async function answerFile(visit: LinkVisit, file: OpenFile): Promise<Response> {
  const { request, link } = visit;
  if (isCrowdRequest(request)) return await answerCrowd(visit, file.info);
  const { pathname } = urlOf(request);
  const query = queryOf(request);
  const name = baseOf(link.record?.fileId === undefined ? visit.name : file.info.name);
  if (isThumbnailView(query.view)) {
    return await thumbnailResponse(file, { request, query, thumbnails: visit.services.thumbnails });
  }
  if (query.view === blockListView) {
    return await sendBlockList(file, { page: query.page, pool: visit.services.pool });
  }
  const { size, cid } = file.info;
  if (query.view === "inner-block") {
    const place = { cid, size, offset: query.offset, wanted: query.block };
    const block = await findInnerBlock(place, (inner) => visit.services.pool.block(inner));
    if (block === undefined) {
      throw new SkyringError("precondition_failed", "Cannot find that block: the file has changed");
    }
    return bytesResponse(block, { status: 200, headers: contentHeaders("", { type: bytesType }) });
  }
  if (!isLinkVisit(request)) {
    const type = typeOfFile({ name, type: file.info.type });
    if (query.view === "info") {
      const crowd = link.record?.crowd === true;
      return jsonResponse({ name, size, type, cid, crowd } satisfies Shaped<typeof linkFileAnswer>);
    }
    const headers = contentHeaders(name, { download: query.download, type });
    return await sendFile({ ...file, info: { ...file.info, name } }, { request, headers });
  }
  const view = {
    name,
    size,
    cid,
    expiresAt: link.expiresAt,
    above: link.record?.kind === "folder" ? foldersAbove(visit) : [],
    preview: previewKind(name, size),
    bytes: `${pathname}?raw=1`,
    download: `${pathname}?download=1`,
    seeds: await nameToSeed(visit, cid),
  };
  const script = crowdScript(visit, file.info);
  const isPlainHttp = usesPlainHttp(visit);
  const html = SharePage({ view, crowdScript: script, isPlainHttp });
  return visitorPage(html, { request, ...(script && { script, usesWasm: true }) });
}

async function answerList(visit: LinkVisit): Promise<Response> {
  const { request, ports, link, name } = visit;
  const { signal } = request;
  const files = await filesOfLink(ports, { link, signal });
  const title = name.slice(0, -1);
  if (queryOf(request).view === "list") {
    return jsonResponse({ items: filesAmong(files), next: null });
  }
  if (!isLinkVisit(request)) {
    return answerArchive(visit, { files, title });
  }
  const key = await ports.keyOf(link.id);
  const links = files.map(({ cid, name, size }) => (
    { name, size, href: linkPath({ subject: cid, id: link.id, name }, key) }
  ));
  return listPage(visit, { title, links, above: [], next: null, isWhole: true });
}

async function answerFolder(visit: LinkVisit, path: LinkedPath): Promise<Response> {
  const [{ request, root }, { maker: { pool }, top, name }] = [visit, path];
  const folder = top + name;
  const title = baseOf(folder);
  const { from, ...query } = queryOf(request);
  if (query.view === "list") return await answerListing(path, pageIn(query));
  // The files of a data set share their page with its README.
  const isShort = path.frozenId !== undefined;
  const { after, limit } = pageIn({ ...query, ...isShort && { limit: dataSetRows } });
  const { rows, next, isSplit } = await listLinkedFolder(path, { after, limit });
  if (rows.length === 0 && name !== "" && after === undefined) throw missing(name);
  if (!isLinkVisit(request)) {
    const files = await allLinkedFiles(path);
    // These CIDs came from the maker's own list.
    return answerArchive(visit, { files, title });
  }
  const rowOf = (whole: string, size: number | null): SharedRow => (
    { name: whole.slice(folder.length), size, href: root + encodeName(whole.slice(top.length)) }
  );
  const isWhole = next === null && after === undefined;
  const dataSet = after === undefined ? await dataSetView(visit, path) : undefined;
  const view = { title, above: foldersAbove(visit), isWhole, dataSet };
  // Entries come in the order of bytes, so a folder of several pages is sorted as a whole.
  if (!isWhole && after === undefined && !isSplit && !isShort) {
    const [level, to] = [await pool.level(folder, { from, limit: sortedRows }), from + sortedRows];
    const links = [...level.folders, ...level.files]
      .map((one) => "prefix" in one ? rowOf(one.prefix, null) : rowOf(one.name, one.size));
    const next = to < level.folderCount + level.fileCount ? `?from=${to}` : null;
    if (level.isWhole) return listPage(visit, { ...view, links, next });
  }
  const links = rows.filter(({ name }) => name !== "").map(({ name, size }) =>
    rowOf(folder + name, size)
  );
  const cursor = encodeCursor(next);
  return listPage(visit, { ...view, links, next: cursor && `?cursor=${cursor}` });
}

/** Only the last page can be empty, although the pool's pages also count folder markers. */
async function answerListing(
  path: LinkedPath,
  page: { readonly after: string | undefined; readonly limit: number },
): Promise<Response> {
  const read = (after = page.after): Promise<LinkedPage> =>
    listLinkedFolder(path, { ...page, after, isRecursive: true });
  let exists = path.name === "" || page.after !== undefined;
  for await (const { rows, next } of allPages(read)) {
    const items = filesAmong(rows);
    if (items.length > 0) return jsonResponse({ items, next: encodeCursor(next) });
    exists ||= rows.length > 0;
  }
  if (!exists) throw missing(path.name);
  return jsonResponse({ items: [], next: null });
}

/** Folders are not listed, since most have no record. */
function filesAmong(rows: LinkedPage["rows"]): Shaped<typeof linkListingAnswer>["items"] {
  return rows.flatMap(({ name, size, cid }) =>
    size === null || cid === undefined || /(^|\/)$/.test(name) ? [] : { name, size, cid }
  );
}

function answerArchive(
  { ports, request }: LinkVisit,
  { files, title }: { readonly files: readonly PickedFile[]; readonly title: string },
): Response {
  const pool = { openCid: ports.openContent, smallBlocks: ports.readSmallContent };
  return archiveOf(files, { pool, name: title, request });
}

function listPage(
  visit: LinkVisit,
  view: Pick<
    Parameters<typeof SharedListPage>[0],
    "title" | "links" | "above" | "next" | "isWhole" | "dataSet"
  >,
): Response {
  const { request, link } = visit;
  const isFile = ({ size }: SharedRow) => Number(size !== null);
  const links = view.links.filter((row) => !isFinderFile(row));
  const files = links.filter(isFile);
  const look = lookOf(queryOf(request).look ?? null);
  const isGrid = look === "" ? isAlbum(files, links.length - files.length) : look === "grid";
  const html = SharedListPage({
    isPlainHttp: usesPlainHttp(visit),
    ...view,
    // The next page continues this one, whatever it holds.
    next: view.next && `${view.next}&look=${isGrid ? "grid" : "list"}`,
    isGrid,
    links: links.toSorted((one, other) =>
      isFile(one) - isFile(other) || compareNames(one.name, other.name)
    ),
    expiresAt: link.expiresAt,
    download: `${new URL(request.url).pathname}?download=1`,
  });
  return visitorPage(html, { request });
}

/** The way from the link's folder to what the visitor sees. */
function foldersAbove({ link, root, name }: LinkVisit): { name: string; href: string }[] {
  if (name === "") return [];
  const parts = name.replace(/\/$/, "").split("/").slice(0, -1);
  return [baseOf(link.record?.folder ?? ""), ...parts].map((name, depth) => (
    { name, href: root + parts.slice(0, depth).map((one) => `${encodeName(one)}/`).join("") }
  ));
}

function queryOf(request: Request): Parsed<typeof visitApi.visitLink>["query"] {
  return parseParameters(visitApi.visitLink.query, urlOf(request).searchParams);
}

function missing(name: string): SkyringError {
  return new SkyringError("not_found", `Cannot find ${name} in the shared folder`);
}

/** The file's full name for visitors who may seed it; null for strangers, and if it has changed. */
async function nameToSeed(
  { services, request, link, name }: LinkVisit,
  cid: Cid,
): Promise<string | null> {
  if (!canSeed() || !await hasTokenSession(request.headers, services)) return null;
  const { items } = await services.pool.find([(link.record?.folder ?? "") + name]);
  return items.find((file) => file.cid === cid)?.name ?? null;
}
