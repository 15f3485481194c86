// What the line protocol needs from the pool, asked over HTTP. A node's own app answers in the same
// process, without a socket. A gateway asks any node, so a push can reach another node and a
// download survives the death of its node.

import { blockApi } from "../../../shared/api/endpoints/block_endpoints.ts";
import { fileApi } from "../../../shared/api/endpoints/file_endpoints.ts";
import { healthApi } from "../../../shared/api/endpoints/health_endpoints.ts";
import { jobApi } from "../../../shared/api/endpoints/job_endpoints.ts";
import { nodeApi } from "../../../shared/api/endpoints/node_endpoints.ts";
import { streamOf } from "../../../shared/peer/byte_stream.ts";
import { pathFor } from "../../../web/client/api_call.ts";
import { parseJsonAs } from "../../platform/work/json.ts";
import * as v from "valibot";
import { type ErrorCode, SkyringError } from "../../../shared/base/errors.ts";
import { asCid, type Cid } from "../../../shared/base/ids.ts";
import { gatewayAnswerBytesMax, linePageFiles } from "../../../shared/base/limits.ts";
import { slotOfCid } from "../../../shared/cluster/ring/slot.ts";
import { inRingOrder } from "../../../shared/cluster/ring/token.ts";
import { ringShape, walkShape } from "../../../shared/api/ring_answers.ts";
import { nodeAnswer, statusAnswer } from "../../../shared/api/node_answers.ts";
import { fieldsOf, listOf } from "../../../shared/api/fields.ts";
import { healReportShape } from "../../../shared/api/job_answers.ts";
import { fileAnswer } from "../../../shared/api/file_answers.ts";
import { piecesOf } from "../../engine/blocks/dag_blocks.ts";

export interface LineServiceOptions {
  /** Answers a request as a node does over HTTP. */
  readonly fetch: (request: Request) => Promise<Response> | Response;
  readonly token: string;
  readonly otherTokens?: readonly string[];
  /** Probes every node again, without waiting for the answers. */
  readonly discover: () => Promise<void> | void;
}

const memberSchema = fieldsOf(nodeAnswer, ["id", "line", "state"]);
const ringSchema = fieldsOf(ringShape, ["slots"]);
const fileSchema = v.object({
  ...fieldsOf(fileAnswer, ["name", "size", "blocks", "replicas"]).entries,
  cid: v.pipe(fileAnswer.entries.cid, v.transform(asCid)),
});
const pageSchema = listOf(fileSchema);
const reportSchema = fieldsOf(healReportShape, ["kind", "blocksLost"]);
const problemSchema = v.object({
  code: v.string(),
  detail: v.string(),
  limit: v.exactOptional(v.number()),
  freeBytes: v.exactOptional(v.number()),
});

/** A member of the netmap as the line protocol shows it. */
export type LineMember = v.InferOutput<typeof memberSchema>;
/** A file's facts. */
export type LineStat = v.InferOutput<typeof fileSchema>;

const walkSchema = v.object({
  steps: v.array(fieldsOf(walkShape.entries.steps.item, ["node"])),
  broken: v.nullable(fieldsOf(walkShape.entries.broken.wrapped, ["at", "reason"])),
});
/** A walk along the ring, from the node that answers. */
export type LineWalk = v.InferOutput<typeof walkSchema>;

/** The pool as one node sees it. */
export interface LineView {
  /** Id of the node that gives this view. */
  readonly self: string;
  /** In the order of the ring. */
  readonly members: readonly LineMember[];
}

/** One row of `FILE LIST`. */
export interface LineFile {
  readonly name: string;
  readonly size: number;
  /** Id of the first owner of the first block, when it is known. */
  readonly firstOwner: string | null;
}

/** A request; a body that is a stream needs `duplex`. */
type Sent = RequestInit & { readonly duplex?: "half" };

export type LineService = ReturnType<typeof createLineService>;

/** The service of one line listener. Its methods throw SkyringError. @throws never */
export function createLineService(options: LineServiceOptions) {
  const { fetch, discover } = options;
  const ask = async (path: string, init: Sent = {}) => {
    const request = new Request(`http://localhost${path}`, init);
    // The line protocol has already checked the token, or this client needs none.
    request.headers.set("authorization", `Bearer ${options.token}`);
    const answer = await fetch(request);
    if (answer.ok) return answer;
    const problem = v.safeParse(problemSchema, await jsonOf(answer));
    if (!problem.success) {
      throw new SkyringError("internal", `the node answered ${answer.status}`);
    }
    const { code, detail, ...data } = problem.output;
    throw new SkyringError(code as ErrorCode, detail, { data });
  };
  const read = async <Schema extends v.GenericSchema>(
    schema: Schema,
    path: string,
    init?: Sent,
  ) => v.parse(schema, await jsonOf(await ask(path, init)));

  async function* list(signal: AbortSignal): AsyncGenerator<LineFile> {
    const { slots } = await read(ringSchema, pathFor(healthApi.getRing), { signal });
    const firstOwners = slots.flatMap(({ from, to, owners: [first = null] }) =>
      Array<string | null>(to - from + 1).fill(first)
    );
    const loadInner = async (cid: Cid) =>
      new Uint8Array(
        await (await ask(pathFor(blockApi.getBlock, { params: { cid } }), { signal }))
          .arrayBuffer(),
      );
    for (let cursor: string | undefined | null = undefined; cursor !== null;) {
      const path: string = pathFor(fileApi.listFiles, { query: { limit: linePageFiles, cursor } });
      const { items, next } = await read(pageSchema, path, { signal });
      for (const { name, size, cid } of items) {
        const leaf = await firstLeafOf({ cid, size }, loadInner);
        const firstOwner = leaf === undefined ? null : firstOwners[slotOfCid(leaf)] ?? null;
        yield { name, size, firstOwner };
      }
      cursor = next;
    }
  }

  return {
    discover,
    list,
    view: async (): Promise<LineView> => {
      const [{ id }, { items }] = await Promise.all([
        read(fieldsOf(statusAnswer, ["id"]), pathFor(nodeApi.getStatus)),
        read(listOf(memberSchema), pathFor(nodeApi.listNodes, { query: { limit: 1_000 } })),
      ]);
      // /api/ring has this order too, but megabytes of slots with it.
      return { self: id, members: inRingOrder(items) };
    },
    walk: (): Promise<LineWalk> =>
      read(walkSchema, pathFor(healthApi.getRing, { query: { walk: true } })),
    /** Heals the network and resolves at the end. */
    heal: async (signal: AbortSignal) => {
      const answer = await ask(pathFor(jobApi.heal), { method: "POST", signal });
      const report = v.safeParse(reportSchema, await jsonOf(answer));
      if (!report.success) throw new SkyringError("unavailable", "Cannot heal network: no report");
      const lost = report.output.blocksLost;
      if (lost === 0) return;
      const what = lost === 1 ? "1 block is" : `${lost} blocks are`;
      throw new SkyringError("unavailable", `Cannot heal network: ${what} lost`);
    },
    push: (body: AsyncIterable<Uint8Array>, of: { readonly name: string; readonly size: number }) =>
      read(fileSchema, fileUrl(of.name), {
        method: "PUT",
        headers: { "content-length": String(of.size) },
        body: streamOf(body),
        duplex: "half",
      }),
    /** An opened file; reading it throws when it cannot deliver all bytes. */
    pull: async (name: string, signal: AbortSignal) => {
      const { headers, body } = await ask(fileUrl(name), { signal });
      return { size: Number(headers.get("content-length")), bytes: body ?? [] };
    },
    remove: (name: string) => ask(fileUrl(name), { method: "DELETE" }),
    stat: (name: string): Promise<LineStat> =>
      read(fileSchema, pathFor(fileApi.getFile, { params: { name }, query: { view: "info" } })),
  };
}

function fileUrl(name: string): string {
  return pathFor(fileApi.getFile, { params: { name } });
}

/** The last line of an answer as JSON, undefined if it is none. Of a long job it is the report. */
async function jsonOf(answer: Response): Promise<unknown> {
  const decoder = new TextDecoder();
  let tail = "";
  for await (const bytes of answer.body ?? []) {
    tail += decoder.decode(bytes, { stream: true });
    tail = tail.slice(tail.trimEnd().lastIndexOf("\n") + 1);
    if (tail.length > gatewayAnswerBytesMax) {
      throw new SkyringError("too_large", "Cannot read the response: it is too long");
    }
  }
  return parseJsonAs(v.unknown(), tail);
}

/** The first block of a file's bytes, unless they lie in an inner block or nobody sends that. */
async function firstLeafOf(
  file: { readonly cid: Cid; readonly size: number },
  loadInner: (cid: Cid) => Promise<Uint8Array>,
): Promise<Cid | undefined> {
  const part = { root: file.cid, size: file.size, start: 0, end: Math.min(1, file.size) };
  try {
    for await (const { kind, cid } of piecesOf(part, loadInner)) if (kind === "leaf") return cid;
  } catch (error) {
    if (!(error instanceof SkyringError)) throw error;
  }
  return undefined;
}
