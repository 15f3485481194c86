// The asking side of the block protocol on one stream. Answers are matched by id, and block bytes
// are hashed as they arrive. Every request gets exactly one result, at the latest when the stream
// ends or stops making progress. Requests share the stream, so the progress of one counts for all.
//
// Credit goes both ways. This side grants credit for blocks that it can take, and renews it as they
// arrive. It sends put bytes only within the peer's credit.

import { BusyMap } from "../base/busy_map.ts";
import { joined } from "../base/bytes.ts";
import type { Cid, NodeId } from "../base/ids.ts";
import { blockBytesMax, exchangePendingMax } from "../base/limits.ts";
import type { NewBlock } from "../blocks/block_store.ts";
import { cidToBytes } from "../blocks/cid.ts";
import type { CheckShard, StartHash } from "./block_hash.ts";
import {
  blockFrame,
  type BlockPart,
  blockPayloadBytesMax,
  decodeCredit,
  decodeHeld,
  decodeStored,
  encodeCredit,
  encodeHave,
  encodePart,
  encodePutHeader,
  type Have,
  progressId,
  putHeaderBytes,
} from "./block_message.ts";
import { type BlockDeadline, tabDeadline } from "./block_deadline.ts";
import { encodeFrame, encodeFrameHeader, type FrameHeader } from "./frame.ts";
import { createIncomingBlock, type IncomingBlock, type MakeRoom } from "./incoming_block.ts";
import { type ByteStream, Link } from "./link.ts";
import { widenWindow } from "./stream_window.ts";

/** The result of one request. The engine's result types consist of these. */
export type Answer =
  | { readonly kind: "block"; readonly bytes: Uint8Array }
  | { readonly kind: "held"; readonly held: readonly boolean[] }
  | { readonly kind: "stored"; readonly outcome: "ok" | "full" | "busy" | "refused" }
  | { readonly kind: "absent" | "busy" | "bad_block" | "closed" | "timeout" };

/** What a request asks for, which determines the valid answers. */
interface Subject {
  /** The CID of a want, relay or part. */
  readonly want?: Cid | undefined;
  readonly partBytes?: number | undefined;
  readonly haveCount?: number | undefined;
  readonly put?: NewBlock | undefined;
}

/** One pending request. */
interface Ask extends Subject {
  readonly id: number;
  readonly options: BlockAskOptions;
  cancelDeadline: (() => void) | undefined;
  /** Where this block ends among all block bytes sent on the stream; Infinity until it is sent. */
  sentUpTo: number;
  readonly settle: (answer: Answer) => void;
}

interface AskerOptions {
  readonly startHash: StartHash;
  readonly checkShard?: CheckShard;
  readonly peer: NodeId;
  readonly windowBytes: number;
  /** Decides when a request times out. Defaults to the policy for browser tabs. */
  readonly deadline?: BlockDeadline | undefined;
  /** Returns memory for blocks; new memory if undefined. */
  readonly makeRoom?: MakeRoom | undefined;
  readonly onLie: (peer: NodeId) => void;
  readonly onFault?: (reason: string) => void;
}

export interface BlockAskOptions {
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  /** Called when the first byte arrives, for the caller's ratings. */
  readonly onFirstByte?: () => void;
  /** Called if the peer is known to have received a put that it has not stored yet. */
  readonly onReceived?: (() => void) | undefined;
}

interface Arriving {
  readonly header: FrameHeader;
  readonly ask: Ask | undefined;
  readonly small: Uint8Array | undefined;
  readonly block: IncomingBlock | undefined;
  held: number;
}

const smallPayloadBytesMax = 1_024;
const idCount = 2 ** 32;
/** Too many unanswered requests: the peer does not work, or wants to fill our memory. */
const givenUpMax = 4 * exchangePendingMax;
/** The delay before requests get a deadline. Most finish sooner, and so avoid that overhead. */
const watchAfterMs = 100;
/** How many later transfers may finish before a pending request counts as stuck. */
const overtakenMax = 64;
/**
 * Block writes wait while this many requests are pending. The remaining slots are reserved for
 * queries, which writes to a slow disk could otherwise starve.
 */
const pendingBeforePutMax = exchangePendingMax - 32;

/** The requests of one stream. It closes with the stream and cannot be used again. */
export class BlockAsker {
  readonly #link: Link;
  readonly #asks = new BusyMap<number, Ask>();
  readonly #puts: Ask[] = [];
  /** Requests that the caller gave up. The peer still answers each of them once. */
  readonly #givenUp = new Set<number>();
  readonly #options: AskerOptions;
  #nextId = 1;
  #putCredit = 0;
  #putBytesSent = 0;
  /** The block bytes that the peer confirmed by renewing credit; undefined before any credit. */
  #putBytesReceived: number | undefined;
  /** Block bytes that the peer may still send, and bytes taken since the last grant. */
  #granted: number;
  #taken = 0;
  #arriving: Arriving | undefined;
  #retired = false;
  #getsParts = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** When block data was last sent or received on this stream. */
  #progressAt = 0;
  #transfers = 0;
  /** When the stream last went from no pending requests to one. */
  #busySince = 0;

  constructor(stream: ByteStream, options: AskerOptions) {
    this.#options = options;
    this.#granted = options.windowBytes;
    this.#link = new Link(stream, {
      sink: {
        begin: (header) => this.#begin(header),
        piece: (bytes) => this.#piece(bytes),
        end: () => this.#end(),
      },
      payloadBytesMax: blockPayloadBytesMax,
      queueMax: 4 * exchangePendingMax,
      onClosed: () => this.#endAll(),
      onFault: options.onFault,
    });
    widenWindow(stream, options.windowBytes);
    this.#say(blockFrame.credit, 0, encodeCredit(options.windowBytes));
  }

  get open(): boolean {
    return this.#link.open;
  }

  /** Requests without an answer yet. */
  get inFlight(): number {
    return this.#asks.size;
  }

  /** How long requests have been pending without progress. */
  get stalledMs(): number {
    if (this.#asks.size === 0) return 0;
    return performance.now() - Math.max(this.#busySince, this.#progressAt);
  }

  close(reason: string): void {
    this.#link.close(reason);
  }

  /** Closes after the last running request. */
  retire(): void {
    this.#retired = true;
    if (this.#asks.size === 0) this.close("another link took its place");
  }

  /** Asks for a block; with `relay` the peer also asks its tabs. Never rejects. */
  want(cid: Cid, options: BlockAskOptions & { readonly relay?: boolean }): Promise<Answer> {
    const bytes = cidToBytes(cid);
    const kind = options.relay ? blockFrame.relay : blockFrame.want;
    return this.#ask({ want: cid }, options, (ask) => this.#say(kind, ask.id, bytes));
  }

  /** Asks for unchecked bytes of a block. "absent" if the peer serves no parts. Never rejects. */
  wantPart(part: BlockPart, options: BlockAskOptions): Promise<Answer> {
    if (!this.#getsParts) return Promise.resolve({ kind: "absent" });
    const what = { want: part.cid, partBytes: part.to - part.from };
    return this.#ask(what, options, (ask) => this.#say(blockFrame.part, ask.id, encodePart(part)));
  }

  /** Asks which blocks the peer has; with `seek`, which ones its tabs have. Never rejects. */
  have(
    have: Have,
    options: BlockAskOptions & { readonly seek?: boolean },
  ): Promise<Answer> {
    const kind = options.seek ? blockFrame.seek : blockFrame.have;
    return this.#ask({ haveCount: have.cids.length }, options, (ask) => {
      this.#say(kind, ask.id, encodeHave(have));
    });
  }

  /** Sends a block to be stored, if the peer's credit allows it. Never rejects. */
  put(put: NewBlock, options: BlockAskOptions): Promise<Answer> {
    return this.#ask({ put }, options, (ask) => {
      this.#puts.push(ask);
      this.#sendPuts();
    });
  }

  #ask(what: Subject, options: BlockAskOptions, send: (ask: Ask) => void): Promise<Answer> {
    if (!this.open) return Promise.resolve({ kind: "closed" });
    const pendingMax = what.put === undefined ? exchangePendingMax : pendingBeforePutMax;
    if (this.#asks.size >= pendingMax) return Promise.resolve({ kind: "busy" });
    const { promise, resolve } = Promise.withResolvers<Answer>();
    const id = this.#nextId;
    this.#nextId = this.#nextId % (idCount - 1) + 1;
    const giveUp = () => {
      // Do not cancel a block write that is already being sent: it cannot be recalled, and it
      // occupies the connection until the peer responds.
      if (ask.put === undefined || this.#puts.includes(ask)) this.#giveUp(id);
    };
    options.signal?.addEventListener("abort", giveUp, { once: true });
    const ask: Ask = {
      id,
      want: what.want,
      partBytes: what.partBytes,
      haveCount: what.haveCount,
      put: what.put,
      options,
      cancelDeadline: undefined,
      sentUpTo: Infinity,
      settle: (answer) => {
        ask.cancelDeadline?.();
        options.signal?.removeEventListener("abort", giveUp);
        this.#asks.take(id);
        resolve(answer);
        if (this.#retired) this.retire();
      },
    };
    if (this.#asks.size === 0) this.#busySince = performance.now();
    this.#asks.set(id, ask);
    this.#timer ??= setTimeout(() => this.#watchAll(), watchAfterMs);
    if (options.signal?.aborted) ask.settle({ kind: "timeout" });
    else send(ask);
    return promise;
  }

  /** Gives each pending request a deadline, unless it has one. */
  #watchAll(): void {
    this.#timer = undefined;
    const asks = this.#asks.items();
    const transfersMax = this.#transfers + asks.length + overtakenMax;
    for (const ask of asks) {
      let seenAt = this.#progressAt;
      const isProgressing = () => {
        const hasMoved = this.#progressAt > seenAt;
        seenAt = this.#progressAt;
        return hasMoved && (this.#transfers < transfersMax || this.#arriving?.ask === ask);
      };
      ask.cancelDeadline ??= (this.#options.deadline ?? tabDeadline)(
        { workMs: ask.options.timeoutMs, isProgressing },
        () => this.#giveUp(ask.id),
      );
    }
  }

  #giveUp(id: number): void {
    const ask = this.#asks.get(id);
    if (ask === undefined) return;
    const queued = this.#puts.indexOf(ask);
    if (queued >= 0) this.#puts.splice(queued, 1);
    else this.#noteGivenUp(id);
    if (ask.want !== undefined) this.#say(blockFrame.cancel, id);
    ask.settle({ kind: "timeout" });
  }

  #noteGivenUp(id: number): void {
    if (this.#arriving?.header.id === id) return; // its answer is already arriving
    this.#givenUp.add(id);
    if (this.#givenUp.size > givenUpMax) this.close("the peer has stopped responding to requests");
  }

  #endAll(): void {
    clearTimeout(this.#timer);
    this.#puts.length = 0;
    for (const ask of this.#asks.items()) ask.settle({ kind: "closed" });
  }

  #say(kind: number, id: number, payload: Uint8Array = new Uint8Array(0)): void {
    if (!this.#link.send(encodeFrame({ kind, id, payload }))) {
      this.close("the peer has stopped reading requests");
    }
  }

  #sendPuts(): void {
    for (let ask = this.#puts[0]; ask?.put !== undefined; ask = this.#puts[0]) {
      const { bytes } = ask.put;
      if (bytes.length > this.#putCredit) return;
      this.#puts.shift();
      this.#putCredit -= bytes.length;
      ask.sentUpTo = this.#putBytesSent += bytes.length;
      const head = encodePutHeader(ask.put);
      const header = encodeFrameHeader({
        kind: blockFrame.put,
        id: ask.id,
        payloadBytes: putHeaderBytes + bytes.length,
      });
      const start = joined([header, head]);
      if (!this.#link.send([start, bytes])) this.close("the peer has stopped reading blocks");
    }
  }

  #begin(header: FrameHeader): boolean {
    const ask = this.#asks.get(header.id);
    const isBlock = header.kind === blockFrame.block;
    const isAnswer = header.kind !== blockFrame.credit;
    if (isAnswer && ask === undefined && !this.#givenUp.delete(header.id)) return false;
    if (isBlock) {
      this.#granted -= header.payloadBytes;
      if (header.payloadBytes > blockBytesMax || this.#granted < 0) return false;
    } else if (header.payloadBytes > smallPayloadBytesMax) return false;
    ask?.options.onFirstByte?.();
    this.#arriving = {
      header,
      ask,
      held: 0,
      small: isBlock ? undefined : new Uint8Array(header.payloadBytes),
      // If the caller gave up this want, the bytes are skipped.
      block: isBlock && ask?.want !== undefined
        ? createIncomingBlock({
          ...this.#options,
          bytes: header.payloadBytes,
          cid: ask.want,
          partBytes: ask.partBytes,
        })
        : undefined,
    };
    return true;
  }

  #piece(bytes: Uint8Array): boolean {
    const arriving = this.#arriving;
    if (arriving === undefined) return false;
    arriving.small?.set(bytes, arriving.held);
    arriving.block?.add(bytes);
    if (arriving.small === undefined) this.#progressAt = performance.now();
    arriving.held += bytes.length;
    return true;
  }

  #end(): boolean {
    const arriving = this.#arriving;
    if (arriving === undefined) return false;
    this.#arriving = undefined;
    const { header, small } = arriving;
    if (header.kind === blockFrame.block) return this.#endBlock(arriving);
    if (small === undefined) return false;
    if (header.kind === blockFrame.credit) return this.#takeCredit(header.id, small);
    // The caller may have given up while the answer was on its way.
    const ask = this.#asks.get(header.id);
    if (header.kind === blockFrame.absent || header.kind === blockFrame.busy) {
      if (small.length > 0 || ask?.put !== undefined) return false;
      ask?.settle({ kind: header.kind === blockFrame.absent ? "absent" : "busy" });
      return true;
    }
    if (header.kind === blockFrame.held) return this.#endHave(ask, small);
    if (header.kind === blockFrame.stored) return this.#endPut(ask, small);
    return false;
  }

  #endBlock({ header, ask, block }: Arriving): boolean {
    const finished = block?.finish();
    this.#transfers++;
    this.#taken += header.payloadBytes;
    if (this.#taken >= this.#options.windowBytes / 4) {
      this.#say(blockFrame.credit, 0, encodeCredit(this.#taken));
      this.#granted += this.#taken;
      this.#taken = 0;
    }
    if (ask?.want === undefined) return true;
    const settle = (bytes: Uint8Array | undefined) => {
      if (bytes === undefined) this.#options.onLie(this.#options.peer);
      ask.settle(bytes === undefined ? { kind: "bad_block" } : { kind: "block", bytes });
    };
    if (finished instanceof Promise) void finished.then(settle);
    else settle(finished);
    return true;
  }

  #endHave(ask: Ask | undefined, payload: Uint8Array): boolean {
    if (ask === undefined) return true;
    const held = ask.haveCount === undefined ? undefined : decodeHeld(payload, ask.haveCount);
    if (held === undefined) return false;
    ask.settle({ kind: "held", held });
    return true;
  }

  #endPut(ask: Ask | undefined, payload: Uint8Array): boolean {
    const outcome = decodeStored(payload);
    if (outcome === undefined) return false;
    if (ask !== undefined && ask.put === undefined) return false;
    this.#transfers++;
    this.#progressAt = performance.now();
    ask?.settle({ kind: "stored", outcome });
    return true;
  }

  #reportReceived(credit: number): void {
    const before = this.#putBytesReceived ?? -credit;
    const received = this.#putBytesReceived = before + credit;
    for (const { sentUpTo, options } of this.#asks.items()) {
      if (sentUpTo > before && sentUpTo <= received) options.onReceived?.();
    }
  }

  #takeCredit(id: number, payload: Uint8Array): boolean {
    const bytes = decodeCredit(payload);
    if (bytes === undefined) return false;
    if (bytes === 0) this.#getsParts = true;
    else this.#reportReceived(bytes);
    if (id === progressId) this.#progressAt = performance.now();
    this.#putCredit = Math.min(this.#putCredit + bytes, 2 ** 32);
    this.#sendPuts();
    return true;
  }
}
