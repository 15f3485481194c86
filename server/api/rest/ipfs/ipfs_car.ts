// CAR answers of /ipfs: the blocks on the path, then those of the content, each with its CID. The
// client checks them, so it need not trust this node.
// Source: specs.ipfs.tech/http-gateways/trustless-gateway

import type { Parsed } from "../../../../shared/api/endpoint.ts";
import type { ipfsApi } from "../../../../shared/api/endpoints/ipfs_endpoints.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Cid } from "../../../../shared/base/ids.ts";
import { encodeCarHeader, encodeCarSection } from "../../../../shared/blocks/car.ts";
import { streamOf } from "../../../../shared/peer/byte_stream.ts";
import { exportBlocks, type ExportOptions } from "../../../engine/blocks/dag_export.ts";
import { isNotModified } from "../../http/conditions.ts";
import { dispositionOf } from "../../../../shared/files/media_types.ts";
import type { ResolvedPath } from "./ipfs_path.ts";

export const carType = "application/vnd.ipld.car";
const scopes = ["block", "entity", "all"] as const;

type Query = Parsed<typeof ipfsApi.getIpfsPath>["query"];

interface CarRequest extends Pick<ExportOptions, "scope" | "range" | "repeats"> {
  /** What tells this answer from other ones about the same CID. */
  readonly variant: string;
}

/** Reads the parameters of a CAR request. @throws {SkyringError} bad_request */
function carRequestOf(query: Query, headers: Headers): CarRequest {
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
  return { scope, repeats: dups === "y", ...range, variant: `${scope}.${dups}.${bytes ?? ""}` };
}

/** Answers with a CAR. A failure on the way breaks the connection. @throws of `block` */
export async function sendCar(
  { cid, trail }: ResolvedPath,
  options: {
    readonly request: Request;
    readonly query: Query;
    readonly headers: Readonly<Record<string, string>>;
    readonly block: (cid: Cid) => Promise<Uint8Array>;
    readonly name: string;
  },
): Promise<Response> {
  const { request, block } = options;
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
  await block(cid);
  if (request.method === "HEAD") return new Response(null, { headers });
  const blocks = exportBlocks(cid, { ...asked, trail, fetch: block });
  return new Response(streamOf(carBytes(cid, blocks)), { headers });
}

async function* carBytes(
  root: Cid,
  blocks: ReturnType<typeof exportBlocks>,
): AsyncGenerator<Uint8Array, void, void> {
  yield encodeCarHeader(root);
  for await (const { cid, bytes } of blocks) {
    yield encodeCarSection(cid, bytes.length);
    yield bytes;
  }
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
