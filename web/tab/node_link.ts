// One admitted connection to a node, in both directions. The tab's store answers the node's
// requests. The tab's own requests use one long-lived stream, which opens with the first request.

import type { Connection, Stream } from "@libp2p/interface";
import { asNodeId, type Cid, type NodeId } from "../../shared/base/ids.ts";
import { chordMessageBytesMax } from "../../shared/base/chord_limits.ts";
import { creditWindowBytes } from "../../shared/base/limits.ts";
import { tabWantsMax } from "../../shared/base/tab_limits.ts";
import { type Answer, BlockAsker } from "../../shared/peer/block_asker.ts";
import type { StartHash } from "../../shared/peer/block_hash.ts";
import { serveBlocks, type ServedBlocks } from "../../shared/peer/block_server.ts";
import type { Link } from "../../shared/peer/link.ts";
import { createMailbox } from "../../shared/peer/mailbox.ts";
import { channelProtocol } from "../../shared/peer/protocol.ts";

/** Time to open a stream: a round trip, and the delay of a busy node. */
const openMs = 10_000;
const closeMs = 1_000;

export interface NodeLinkOptions {
  readonly connection: Connection;
  readonly group: string;
  readonly store: ServedBlocks;
  readonly startHash: StartHash;
  /** Called when bytes are about to be sent to the node. */
  readonly onGiven: (bytes: number) => void;
}

/** One node to exchange blocks with, after it has admitted this tab. */
export class NodeLink {
  readonly id: NodeId;
  readonly address: string;
  readonly #options: NodeLinkOptions;
  readonly #servers = new Set<Link>();
  #asker: BlockAsker | undefined;
  #opening: Promise<BlockAsker | undefined> | undefined;

  constructor(options: NodeLinkOptions) {
    this.#options = options;
    this.id = asNodeId(options.connection.remotePeer.toString());
    this.address = options.connection.remoteAddr.toString();
  }

  get open(): boolean {
    return this.#options.connection.status === "open";
  }

  /** Requests for blocks that are not answered yet. */
  get inFlight(): number {
    return this.#asker?.inFlight ?? 0;
  }

  /** Asks for a block and checks its bytes. Never rejects. */
  async want(
    cid: Cid,
    options: { readonly timeoutMs: number; readonly signal: AbortSignal },
  ): Promise<Answer> {
    const open = this.#asker?.open === true ? this.#asker : await this.#openAsker();
    return open === undefined ? { kind: "closed" } : await open.want(cid, options);
  }

  /** Asks the node's place on the ring. @returns its answer, or undefined without one */
  async askRing(message: Uint8Array, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const { connection, group } = this.#options;
    try {
      const stream = await connection.newStream(channelProtocol(group, "chord"), { signal });
      const mail = createMailbox(stream, { messageBytesMax: chordMessageBytesMax, signal });
      mail.send(message);
      const answer = await mail.next();
      void mail.close();
      return answer;
    } catch {
      return undefined; // the connection is ending
    }
  }

  /** Serves a stream that the node opened. */
  serve(stream: Stream): void {
    const { store, startHash, onGiven } = this.#options;
    const server = serveBlocks(stream, {
      // The server treats a node like a tab: it may read, but not store or lease.
      caller: { id: this.id, role: "tab" },
      store,
      startHash,
      readsMax: tabWantsMax,
      pace(bytes) {
        onGiven(bytes);
        return Promise.resolve(() => undefined);
      },
      // The store handles its own errors; a block that it cannot read counts as missing.
      onFailure: () => undefined,
      onLie: () => undefined,
      onClosed: () => this.#servers.delete(server),
    });
    this.#servers.add(server);
  }

  /** Ends both streams and the connection. A quick node gets a proper goodbye. Never rejects. */
  async close(reason: string): Promise<void> {
    const { connection } = this.#options;
    this.#asker?.close(reason);
    for (const server of [...this.#servers]) server.close(reason);
    try {
      await connection.close({ signal: AbortSignal.timeout(closeMs) });
    } catch {
      connection.abort(new Error(`Closing connection: ${reason}`));
    }
  }

  #openAsker(): Promise<BlockAsker | undefined> {
    this.#opening ??= this.#open().finally(() => this.#opening = undefined);
    return this.#opening;
  }

  async #open(): Promise<BlockAsker | undefined> {
    const { connection, group, startHash } = this.#options;
    try {
      const signal = AbortSignal.timeout(openMs);
      const stream = await connection.newStream(channelProtocol(group, "block"), { signal });
      this.#asker = new BlockAsker(stream, {
        peer: this.id,
        windowBytes: creditWindowBytes,
        startHash,
        // Wrong bytes are dropped, and the node's other answers are still checked.
        onLie: () => undefined,
      });
      return this.#asker;
    } catch {
      return undefined; // the connection is ending; the caller asks another node
    }
  }
}
