// CAR answers of /ipfs: the blocks on the path, then those of the content, each with its CID. The
// client checks them, so it need not trust this node.
// Source: specs.ipfs.tech/http-gateways/trustless-gateway

import type { Parsed } from "../../../../shared/api/endpoint.ts";
import type { blockParameters, ipfsApi } from "../../../../shared/api/endpoints/ipfs_endpoints.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { encodeCarHeader, encodeCarSection } from "../../../../shared/blocks/car.ts";
import {
  exportBlocks,
  type ExportOptions,
  type ExportSource,
  smallLeafBytesMax,
} from "../../../engine/blocks/dag_export.ts";
import { isNotModified } from "../../http/conditions.ts";
import { dispositionOf } from "../../../../shared/files/media_types.ts";
import type { ResolvedPath } from "../../../../shared/blocks/ipfs_path.ts";
import { joined } from "../../../../shared/base/bytes.ts";
import { cidBytes } from "../../../../shared/blocks/cid.ts";
import { piecesResponse, responsePieceBytes } from "../../http/responses.ts";

export const carType = "application/vnd.ipld.car";
const scopes = ["block", "entity", "all"] as const;

/** The parameters of a request for a raw block or a CAR. */
export type BlockQuery = Pick<
  Parsed<typeof ipfsApi.getIpfsPath>["query"],
  keyof typeof blockParameters
>;

interface CarRequest extends Pick<ExportOptions, "scope" | "range" | "repeats" | "skippedLeaves"> {
  /** What tells this answer from other ones about the same CID. */
  readonly variant: string;
}

/** Reads the parameters of a CAR request. @throws {SkyringError} bad_request */
function carRequestOf(query: BlockQuery, headers: Headers): CarRequest {
  const accepted = parametersOf(headers.get("accept") ?? "");
  const asked = (name: "dups" | "version" | "order") => query[`car-${name}`] ?? accepted.get(name);
  const { "entity-bytes": bytes, "dag-scope": named = "all" } = query;
  const scope = bytes === undefined ? scopes.find((each) => each === named) : "entity";
  const dups = asked("dups") ?? "n";
  const isKnown = scope !== undefined && /^[yn]$/.test(dups) && (asked("version") ?? "1") === "1" &&
    /^(dfs|unk)$/.test(asked("order") ?? "dfs");
  if (!isKnown) {
    const text =
      "Cannot create that CAR: the supported options are version=1, order=dfs, dups=y|n " +
      "and dag-scope=block|entity|all";
    throw new SkyringError("bad_request", text);
  }
  const range = bytes === undefined ? {} : { range: rangeOf(bytes) };
  const { "skip-leaves": skippedLeaves } = query;
  const variant = `${scope}.${dups}.${bytes ?? ""}${skippedLeaves > 0 ? `.${skippedLeaves}` : ""}`;
  return { scope, repeats: dups === "y", skippedLeaves, ...range, variant };
}

/** Answers with a CAR. A failure on the way breaks the connection. @throws of `source` */
export async function sendCar(
  { cid, trail }: ResolvedPath,
  options: {
    readonly request: Request;
    readonly query: BlockQuery;
    readonly headers: Readonly<Record<string, string>>;
    readonly source: ExportSource;
    readonly name: string;
  },
): Promise<Response> {
  const { request, source } = options;
  const { variant, ...asked } = carRequestOf(options.query, options.request.headers);
  const tag = `${cid}.car.${variant}`;
  const headers = {
    ...options.headers,
    "content-type": `${carType}; version=1; order=dfs; dups=${asked.repeats ? "y" : "n"}`,
    "content-disposition": dispositionOf("attachment", options.name),
    "x-content-type-options": "nosniff",
    etag: `"${tag}"`,
  };
  if (isNotModified(request.headers, { etag: headers.etag })) {
    return new Response(null, { status: 304, headers });
  }
  // Without its root there is nothing to send, and the status can still say so.
  await source.block(cid);
  if (request.method === "HEAD") return new Response(null, { headers });
  const blocks = exportBlocks(cid, { ...asked, trail, source });
  return piecesResponse(carBytes(cid, blocks), { status: 200, headers });
}

/** Small blocks are joined, because each piece of a response costs a write. */
async function* carBytes(
  root: Cid,
  groups: ReturnType<typeof exportBlocks>,
): AsyncGenerator<Uint8Array, void, void> {
  let [pieces, length] = [[encodeCarHeader(root)], 0];
  for await (const blocks of groups) {
    for (const { cid, bytes } of blocks) {
      const isLarge = bytes.length > smallLeafBytesMax;
      pieces.push(encodeCarSection(cid, bytes.length), ...isLarge ? [] : [bytes]);
      length += cidBytes + bytes.length;
      if (!isLarge && length < responsePieceBytes) continue;
      yield joined(pieces);
      [pieces, length] = [[], 0];
      if (isLarge) yield bytes;
    }
  }
  if (pieces.length > 0) yield joined(pieces);
}

/** The parameters of the CAR type in an Accept header. */
function parametersOf(accept: string): ReadonlyMap<string, string> {
  const type = accept.split(",").find((each) => each.trim().toLowerCase().startsWith(carType));
  const pairs = (type ?? "").split(";").slice(1).map((pair) => pair.trim().toLowerCase());
  return new Map(pairs.map((pair) => {
    const [name = "", value = ""] = pair.split("=", 2);
    return [name.trim(), value.trim().replaceAll('"', "")];
  }));
}

/** `from:to`, both included. Negative ones count from the end, and `*` is the end. */
function rangeOf(text: string): (size: number) => { readonly start: number; readonly end: number } {
  const match = /^(-?\d{1,15}):(\*|-?\d{1,15})$/.exec(text);
  if (match === null) {
    throw new SkyringError("bad_request", "Cannot read entity-bytes: expected from:to");
  }
  const [from, to] = [Number(match[1]), match[2] === "*" ? Infinity : Number(match[2])];
  return (size) => {
    const start = Math.max(0, from < 0 ? size + from : from);
    const end = Math.min(size, (to < 0 ? size + to : to) + 1);
    return start < end ? { start, end } : { start: 0, end: 0 };
  };
}
