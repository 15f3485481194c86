// The HTTP requests of a tab to its node: a ticket, the blocks with the fewest copies, a file's
// facts, a block that no connected node has, and a name for a file that the tab seeds. All answers
// are checked.

import * as v from "valibot";
import { hasCode, SkyringError, undefinedIf } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { encodeName } from "../../shared/base/name.ts";
import { parseCid } from "../../shared/blocks/cid.ts";
import type { Ticket } from "../../shared/peer/admission.ts";
import { decodeTicket } from "../../shared/peer/ticket_text.ts";
import { rareBlocksAnswer, ticketAnswer } from "../../shared/api/tab_answers.ts";
import { fieldsOf, type Shaped } from "../../shared/api/fields.ts";
import { fileAnswer } from "../../shared/api/file_answers.ts";
import { readShape } from "../client/answer_shape.ts";
import { type Ask, connect } from "../client/connection.ts";

const answerMs = 15_000;
/** The answer comes only when the nodes have copied the file. */
const storeMs = 30 * 60_000;

const cidText = v.pipe(
  v.string(),
  v.rawTransform(({ dataset, addIssue, NEVER }): Cid => {
    const parsed = parseCid(dataset.value);
    if (parsed.ok) return parsed.cid;
    addIssue({ message: parsed.code });
    return NEVER;
  }),
);
const ticketShape = v.object({
  ...fieldsOf(ticketAnswer, ["ticket", "group"]).entries,
  nodes: v.pipe(ticketAnswer.entries.nodes, v.maxLength(64)),
});
const rareBlock = v.object({
  cid: cidText,
  size: rareBlocksAnswer.entries.items.item.entries.size,
  coded: rareBlocksAnswer.entries.items.item.entries.coded,
});
const rareShape = v.object({ items: v.pipe(v.array(rareBlock), v.maxLength(1_024)) });
const infoShape = v.object({ cid: cidText, size: fileAnswer.entries.size });

/** A permit for this tab, and the nodes that accept it. */
export interface Permit {
  readonly ticket: Ticket;
  readonly group: string;
  readonly nodes: Shaped<typeof ticketAnswer>["nodes"];
}

/** The node's HTTP API. All methods throw SkyringError, or the reason of an abort. */
export interface NodeApi {
  permit(peer: string, signal: AbortSignal): Promise<Permit>;
  rare(
    ask: { readonly limit: number; readonly seed: number },
    signal: AbortSignal,
  ): Promise<readonly v.InferOutput<typeof rareBlock>[]>;
  /** Tells how many blocks the tab keeps. */
  tell(
    news: { readonly peer: string; readonly blocks: number },
    signal: AbortSignal,
  ): Promise<void>;
  /** Root and size of a file; undefined when there is none. */
  file(
    name: string,
    signal: AbortSignal,
  ): Promise<{ readonly cid: Cid; readonly size: number } | undefined>;
  /** A block from anywhere in the pool. The caller must check it. */
  block(cid: Cid, signal: AbortSignal): Promise<Uint8Array>;
  /** Stores a name for a root that this tab seeds. Resolves when the nodes have their copies. */
  store(name: string, cid: Cid, signal: AbortSignal): Promise<void>;
}

/** The API at this origin. A page needs no token, because the browser sends its cookie. */
export function createNodeApi(origin: string, token?: () => string): NodeApi {
  // The jobs of a tab wait and ask again themselves.
  const node = connect([origin], {
    get token() {
      return token?.();
    },
    patienceMs: 0,
  });
  const read = async <Shape extends v.GenericSchema>(shape: Shape, path: string, asked: Ask) =>
    readShape(shape, (await node.askJson("GET", path, { quietMs: answerMs, ...asked })).value);
  return {
    async permit(peer, signal) {
      const asked = { json: { peer }, quietMs: answerMs, signal };
      const { value } = await node.askJson("POST", "/api/tab/ticket", asked);
      const { ticket, group, nodes } = readShape(ticketShape, value);
      const decoded = decodeTicket(ticket);
      if (decoded !== undefined) return { ticket: decoded, group, nodes };
      throw new SkyringError("bad_message", "Cannot read the response: it has no valid ticket");
    },
    rare: async ({ limit, seed }, signal) =>
      (await read(rareShape, `/api/tab/rare?limit=${limit}&seed=${seed}`, { signal })).items,
    async tell(json, signal) {
      await node.askWhole("POST", "/api/tab/blocks", { json, quietMs: answerMs, signal });
    },
    file: (name, signal) =>
      undefinedIf("not_found", read(infoShape, `${filePath(name)}?view=info`, { signal })),
    async block(cid, signal) {
      const asked = { quietMs: answerMs, signal };
      return (await node.askWhole("GET", `/api/blocks/${cid}`, asked)).bytes;
    },
    async store(name, cid, signal) {
      const asked = { headers: { "if-none-match": "*" }, quietMs: storeMs, signal };
      try {
        await node.askWhole("PUT", `${filePath(name)}?from=${cid}`, asked);
      } catch (error) {
        if (!hasCode(error, "exists", "precondition_failed")) throw error;
        throw new SkyringError("conflict", "a file with this name exists: choose another name");
      }
    },
  };
}

function filePath(name: string): string {
  return `/api/files/${encodeName(name.normalize("NFC"))}`;
}
