// /ipfs/{cid}[/path]: raw blocks and CARs as in the trustless gateway, files with ranges, and the
// pages of folders. Other formats are refused with 406.
// Source: specs.ipfs.tech/http-gateways (path and trustless gateway)

import type { Parsed } from "../../../../shared/api/endpoint.ts";
import { ipfsApi } from "../../../../shared/api/endpoints/ipfs_endpoints.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { encodeCarProbe } from "../../../../shared/blocks/car.ts";
import type { FolderNode } from "../../../../shared/blocks/folder_node.ts";
import { FolderPage } from "../../../../web/pages/files/ipfs_folder.tsx";

import type { App } from "../../app/routes.ts";
import { serve } from "../../app/serve.ts";
import { sendBlockList } from "../files/block_list.ts";
import { rawBlockType } from "./blocks.ts";
import { lasting } from "../../http/caching.ts";
import { sendFile, type SentFile } from "../files/file_pull.ts";
import { type BlockQuery, carType, sendCar } from "./ipfs_car.ts";
import {
  indexOf,
  itemsOf,
  nodeAt,
  type ResolvedPath,
  resolvePath,
} from "../../../../shared/blocks/ipfs_path.ts";
import { contentHeaders, dispositionOf } from "../../../../shared/files/media_types.ts";
import { problemResponse } from "../../http/problems.ts";
import { decodeSegments, parseCid, refuseServiceWorker } from "../../http/requests.ts";
import { bytesResponse, textResponse } from "../../http/responses.ts";
import type { Services } from "../../app/services.ts";
import type { ExportSource } from "../../../engine/blocks/dag_export.ts";
import { gatewayBlocks } from "./gateway_blocks.ts";

type Query = Parsed<typeof ipfsApi.getIpfsPath>["query"];
type Format = "raw" | "car" | "file" | "refused";

/** The empty identity CID. Clients ask for it to find out whether they talk to a gateway. */
export const probePath = "/ipfs/bafkqaaa";
/** Names on the page of one folder. */
const itemsMax = 2_000;

/** Adds the routes. */
export function routeIpfs(app: App, services: Services): void {
  serve(app, ipfsApi.resolveIpns, () => {
    const error = new SkyringError(
      "bad_request",
      "Cannot resolve IPNS names: only CIDs are served",
    );
    return problemResponse(error, 501);
  });
  serve(app, ipfsApi.getIpfsPath, async ({ request, query }) => {
    refuseServiceWorker(request.headers);
    const format = formatOf(request);
    if (format === "refused") return formatRefusal();
    const path = new URL(request.url).pathname;
    const open = lasting({ open: services.config.isPublic });
    if (path === probePath) return answerProbe(format, open);
    const { root, segments } = pathBelowCid(request.url);
    refuseUncached(request, { root, services });
    const readsDataSets = services.caller.kind !== "user" || services.caller.role === "admin";
    const source = gatewayBlocks(services, { signal: request.signal, readsDataSets });
    const block = (cid: Cid) => orNotFound(cid, source.block(cid));
    const resolved = await resolvePath(root, { segments, block });
    const { cid, roots } = resolved;
    refuseUncached(request, { root: cid, services });
    const headers = {
      ...open,
      "x-ipfs-path": path,
      "x-ipfs-roots": roots.join(","),
      ...locationOf(request, format),
    };
    const options = { request, query, headers, block };
    if (format !== "file") {
      return await sendBlocks(resolved, { ...options, format, source: { ...source, block } });
    }
    const node = await nodeAt(cid, block);
    const name = segments.at(-1) ?? cid;
    if (node?.kind !== "folder" && node?.kind !== "shard") {
      return await sendContent({ cid, node }, { ...options, services, name });
    }
    if (!path.endsWith("/")) return redirectTo(`${path}/`, request);
    const index = await indexOf(cid, block);
    if (index === undefined) return await sendFolder({ cid, node }, options);
    const page = { cid: index, node: await nodeAt(index, block) };
    return await sendContent(page, { ...options, services, name: "index.html" });
  });
}

/** The response to a format that no gateway serves. */
export function formatRefusal(): Response {
  const text = "Cannot serve that format: expected raw or car; omit the format to get the file";
  return problemResponse(new SkyringError("bad_request", text), 406);
}

/** Answers with the raw block or the CAR at a path. @throws as `source` */
export async function sendBlocks(
  resolved: ResolvedPath,
  options: Omit<SendOptions, "query"> & {
    readonly format: "raw" | "car";
    readonly query: BlockQuery;
    readonly source: ExportSource;
  },
): Promise<Response> {
  const { cid } = resolved;
  const { request, format, query, headers, source } = options;
  const name = fileNameOf(query) ?? `${cid}.${format === "car" ? "car" : "bin"}`;
  if (format === "car") return await sendCar(resolved, { ...options, name });
  return await sendFile(blockAsFile(cid, await source.block(cid)), {
    request,
    // A file and its root block are different answers of one address.
    tag: `${cid}.raw`,
    headers: {
      ...headers,
      "content-type": rawBlockType,
      "x-content-type-options": "nosniff",
      "content-disposition": dispositionOf("attachment", name),
    },
  });
}

/** What `reading` gives. @throws {SkyringError} not_found when no owner has the block */
async function orNotFound<T>(cid: Cid, reading: Promise<T>): Promise<T> {
  try {
    return await reading;
  } catch (error) {
    if (!hasCode(error, "unavailable")) throw error;
    const { faults } = error.data;
    const isLacking = Array.isArray(faults) && faults.every((each) => /^dont_have /.test(each));
    if (!isLacking) throw error;
    const text = `Cannot find block ${cid}: no node has it`;
    throw new SkyringError("not_found", text, { data: { cid }, cause: error });
  }
}

/** The address of the same answer without an Accept header, for caches. */
function locationOf(request: Request, format: Format): Readonly<Record<string, string>> {
  const { pathname, searchParams } = new URL(request.url);
  if (format === "file" || searchParams.has("format")) return {};
  searchParams.set("format", format);
  return { "content-location": `${pathname}?${searchParams}` };
}

function answerProbe(format: Format, open: Readonly<Record<string, string>>): Response {
  const isCar = format === "car";
  const headers = { ...open, "content-type": isCar ? `${carType}; version=1` : rawBlockType };
  return bytesResponse(isCar ? encodeCarProbe() : new Uint8Array(0), { status: 200, headers });
}

/** What the path of a URL names. @throws {SkyringError} bad_request, bad_name, bad_cid */
export function pathBelowCid(
  url: string,
): { readonly root: Cid; readonly segments: readonly string[] } {
  const [text = "", ...rest] = decodeSegments(url, 1);
  if (text === "") throw new SkyringError("bad_request", "Cannot read path: no CID given");
  return { root: parseCid(text), segments: rest.filter((segment) => segment !== "") };
}

/** The format in which a client asks for a CID. @throws never */
export function formatOf(request: Request): Format {
  const format = new URL(request.url).searchParams.get("format");
  if (format !== null) return format === "raw" || format === "car" ? format : "refused";
  const accept = request.headers.get("accept") ?? "";
  if (/application\/vnd\.ipld\.raw/i.test(accept)) return "raw";
  if (/application\/vnd\.ipld\.car/i.test(accept)) return "car";
  return /application\/x-tar/i.test(accept) && !/\*\/\*|text\/html/i.test(accept)
    ? "refused"
    : "file";
}

/** With `only-if-cached`, the answer is 412 if it would need the network. */
function refuseUncached(
  request: Request,
  options: { readonly root: Cid; readonly services: Services },
): void {
  const control = request.headers.get("cache-control") ?? "";
  if (!/(^|,)\s*only-if-cached\s*(,|$)/i.test(control)) return;
  if (options.services.holds(options.root)) return;
  throw new SkyringError(
    "precondition_failed",
    "Cannot serve with only-if-cached: this node does not store the content",
  );
}

interface SendOptions {
  readonly request: Request;
  readonly query: Query;
  readonly headers: Readonly<Record<string, string>>;
}

/** A directory's page has relative links, which need the slash at the end. */
function redirectTo(path: string, request: Request): Response {
  const location = path + new URL(request.url).search;
  return new Response(null, { status: 301, headers: { location } });
}

/** The names of a folder as a page. */
async function sendFolder(
  { cid, node }: { readonly cid: Cid; readonly node: FolderNode },
  { request, headers, block }: SendOptions & { readonly block: (cid: Cid) => Promise<Uint8Array> },
): Promise<Response> {
  const items = await itemsOf(node, { block, limit: itemsMax + 1 });
  const path = decodeSegments(request.url, 0).join("/");
  const view = {
    title: path,
    items: items.slice(0, itemsMax),
    cut: items.length > itemsMax,
    hasParent: decodeSegments(request.url, 2).length > 1,
  };
  const html = String(await FolderPage(view));
  return textResponse(html, {
    type: "text/html; charset=utf-8",
    headers: {
      ...headers,
      etag: folderTag(cid),
      "cache-control": "private, no-cache",
      "content-security-policy": "sandbox allow-top-navigation-by-user-activation; " +
        "default-src 'none'; style-src 'unsafe-inline'",
      "x-content-type-options": "nosniff",
    },
  });
}

/** The entity tag of a folder's page. The page may change with the program. @throws never */
export function folderTag(cid: Cid): string {
  return `W/"folder.${cid}"`;
}

async function sendContent(
  content: { readonly cid: Cid; readonly node: FolderNode | undefined },
  options: SendOptions & { readonly services: Services; readonly name: string },
): Promise<Response> {
  const { cid, node } = content;
  const { request, query, services } = options;
  const name = fileNameOf(query) ?? options.name;
  const { download, view, page } = query;
  if (node?.kind === "symlink" && node.data !== undefined) {
    const type = "inode/symlink";
    const headers = { ...options.headers, ...contentHeaders(name, { type, download: true }) };
    return await sendFile(blockAsFile(cid, node.data), { request, headers });
  }
  if (node?.kind !== "file") {
    throw new SkyringError("not_found", "Cannot show that CID: it is not a file");
  }
  const file = await orNotFound(cid, services.pool.openCid(cid, request.signal));
  if (view !== undefined) return await sendBlockList(file, { page, pool: services.pool });
  const headers = { ...options.headers, ...contentHeaders(name, { download }) };
  return await sendFile(file, { request, headers });
}

function fileNameOf({ filename = "" }: BlockQuery): string | undefined {
  return filename === "" || filename.length > 255 ? undefined : filename;
}

/** A block in memory as an opened file, so that the same code answers its ranges. */
function blockAsFile(cid: Cid, bytes: Uint8Array): SentFile {
  const info = { name: cid, cid, size: bytes.length, stale: false };
  async function* read(range: { readonly start: number; readonly end: number }) {
    yield bytes.subarray(range.start, range.end);
  }
  return { info, load: () => Promise.resolve(), read };
}
