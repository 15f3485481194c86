// The HTTP requests of a tab to its node: a ticket, the blocks with the fewest copies, a file's
// facts, a block that no connected node has, its last copies, and a name for a file that the tab
// seeds. All answers are checked.

import * as v from "valibot";
import { blockApi } from "../../shared/api/endpoints/block_endpoints.ts";
import { fileApi } from "../../shared/api/endpoints/file_endpoints.ts";
import { tabApi } from "../../shared/api/endpoints/tab_endpoints.ts";
import { hasCode, SkyringError, undefinedIf } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { isCid } from "../../shared/blocks/cid.ts";
import type { Ticket } from "../../shared/peer/admission.ts";
import { decodeTicket } from "../../shared/peer/ticket_text.ts";
import {
  missingBlocksAnswer,
  rareBlocksAnswer,
  type tabReportBody,
  ticketAnswer,
} from "../../shared/api/tab_answers.ts";
import { fieldsOf, type Shaped } from "../../shared/api/fields.ts";
import { fileAnswer } from "../../shared/api/file_answers.ts";
import { readShape } from "../client/answer_shape.ts";
import { type ApiRequest, requestFor } from "../client/api_call.ts";
import { connect } from "../client/connection.ts";

const answerMs = 15_000;
/** The answer comes only when the nodes have copied the file. */
const storeMs = 30 * 60_000;

/** A CID in a response or a saved record. */
export const cidText = v.custom<Cid>((text) => typeof text === "string" && isCid(text));
const ticketShape = v.object({
  ...fieldsOf(ticketAnswer, ["ticket", "group"]).entries,
  nodes: v.pipe(ticketAnswer.entries.nodes, v.maxLength(64)),
});
const rareBlock = v.object({
  ...v.pick(rareBlocksAnswer.entries.items.item, ["size", "coded"]).entries,
  cid: cidText,
});
const rareShape = v.object({ items: v.pipe(v.array(rareBlock), v.maxLength(1_024)) });
const missingShape = v.object({ ...missingBlocksAnswer.entries, cids: v.array(cidText) });
const infoShape = v.object({ cid: cidText, size: fileAnswer.entries.size });

/** What the dashboard shows about a tab. */
export type TabReport = v.InferInput<typeof tabReportBody>;

/** A permit for this tab, and the nodes that accept it. */
export interface Permit {
  readonly ticket: Ticket;
  readonly group: string;
  readonly nodes: Shaped<typeof ticketAnswer>["nodes"];
}

/** The node's HTTP API. All methods throw SkyringError, or the reason of an abort. */
export type NodeApi = ReturnType<typeof createNodeApi>;

/** The API at this origin. A page needs no token, because the browser sends its cookie. */
export function createNodeApi(origin: string, token?: () => string) {
  // The jobs of a tab wait and ask again themselves.
  const node = connect([origin], {
    get token() {
      return token?.();
    },
    patienceMs: 0,
  });
  const read = async <Shape extends v.GenericSchema>(
    shape: Shape,
    [method, path, ask]: ApiRequest,
  ) => readShape(shape, (await node.askJson(method, path, { quietMs: answerMs, ...ask })).value);
  return {
    async permit(peer: string, signal: AbortSignal): Promise<Permit> {
      const request = requestFor(tabApi.createTabTicket, { json: { peer }, signal });
      const { ticket, group, nodes } = await read(ticketShape, request);
      const decoded = decodeTicket(ticket);
      if (decoded !== undefined) return { ticket: decoded, group, nodes };
      throw new SkyringError("bad_message", "Cannot read the response: it has no valid ticket");
    },
    rare: async ({ limit, seed }: Record<"limit" | "seed", number>, signal: AbortSignal) =>
      (await read(rareShape, requestFor(tabApi.listRareBlocks, { query: { limit, seed }, signal })))
        .items,
    /** Those of the blocks that files need and no online node has. */
    missing: (cids: Cid[], signal: AbortSignal) =>
      read(missingShape, requestFor(tabApi.findMissingBlocks, { json: { cids }, signal })),
    async tell(json: TabReport, signal: AbortSignal): Promise<void> {
      await node.askWhole(
        ...requestFor(tabApi.reportTabBlocks, { json, quietMs: answerMs, signal }),
      );
    },
    /** Root and size of a file; undefined when there is none. */
    file: (name: string, signal: AbortSignal) =>
      undefinedIf(
        "not_found",
        read(
          infoShape,
          requestFor(fileApi.getFile, {
            params: paramsOf(name),
            query: { view: "info", copies: "estimate" },
            signal,
          }),
        ),
      ),
    /** A block from anywhere in the pool. The caller must check it. */
    async block(cid: Cid, signal: AbortSignal): Promise<Uint8Array> {
      const asked = { params: { cid }, quietMs: answerMs, signal };
      return (await node.askWhole(...requestFor(blockApi.getBlock, asked))).bytes;
    },
    /** Stores a name for a root that this tab seeds. Resolves when the nodes have their copies. */
    async store(
      { name, mtime }: { readonly name: string; readonly mtime?: number | undefined },
      cid: Cid,
      signal: AbortSignal,
    ): Promise<void> {
      const asked = { headers: { "if-none-match": "*" }, quietMs: storeMs, signal };
      const target = { params: paramsOf(name), query: { from: cid, mtime: mtime?.toString() } };
      try {
        await node.askWhole(...requestFor(fileApi.uploadFile, { ...asked, ...target }));
      } catch (error) {
        if (!hasCode(error, "exists", "precondition_failed")) throw error;
        throw new SkyringError("conflict", "a file with this name exists: choose another name");
      }
    },
  };
}

function paramsOf(name: string): { readonly name: string } {
  return { name: name.normalize("NFC") };
}
