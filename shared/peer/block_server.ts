// The answering side of the block protocol on one stream. It serves wants and haves from the store,
// and acknowledges a put only after the block was checked and stored.
//
// Each peer has limits: queued wants, blocks being read or sent, and put bytes by credit. It sends
// blocks only within the peer's credit, so a peer that stops reading delays only itself. Members
// may also seek and relay, which asks this node's tabs (relay_queue.ts).

import type { Cid } from "../base/ids.ts";
import {
  creditWindowBytes,
  exchangePendingMax,
  readsPerPeerMax,
  strangerReadsMax,
} from "../base/limits.ts";
import { seeksPerPeerMax, tabReadsMax } from "../base/tab_limits.ts";
import type { BlockStore } from "../blocks/block_store.ts";
import { cidBytes } from "../blocks/cid.ts";
import { isShardId, parseBlockId } from "../blocks/shard_id.ts";
import {
  blockFrame,
  type BlockPart,
  blockPayloadBytesMax,
  decodeCredit,
  decodeHave,
  decodePart,
  decodePutHeader,
  encodeCredit,
  encodeHeld,
  encodeStored,
  partBytes,
  progressId,
  putHeaderBytes,
  type StoredOutcome,
} from "./block_message.ts";
import { encodeFrame, encodeFrameHeader, type FrameHeader } from "./frame.ts";
import type { AskPace } from "./ask_pace.ts";
import type { CheckShard, StartHash } from "./block_hash.ts";
import type { Caller } from "./caller.ts";
import { heldIn } from "./held_blocks.ts";
import { type BlockRooms, createIncomingBlock, type IncomingBlock } from "./incoming_block.ts";
import { type ByteStream, Link } from "./link.ts";
import { RelayQueue } from "./relay_queue.ts";
import type { TabCopies } from "./tab_copies.ts";

/** The smallest and largest payload of each kind of request. */
const askPayloads: ReadonlyMap<number, readonly [number, number]> = new Map([
  [blockFrame.want, [cidBytes, cidBytes]],
  [blockFrame.have, [1, 64 * 1024]],
  [blockFrame.put, [putHeaderBytes, blockPayloadBytesMax]],
  [blockFrame.cancel, [0, 0]],
  [blockFrame.credit, [4, 4]],
  [blockFrame.seek, [1, 64 * 1024]],
  [blockFrame.relay, [cidBytes, cidBytes]],
  [blockFrame.part, [partBytes, partBytes]],
]);
const readsMaxByRole = { member: readsPerPeerMax, tab: tabReadsMax, stranger: strangerReadsMax };
const creditMax = 64 * creditWindowBytes;
const progressEveryMs = 250;

/** The store behind the answers: a node's or a tab's. */
export type ServedBlocks = Pick<
  BlockStore,
  "put" | "get" | "has" | "sizeOf" | "touch" | "preload" | "wantsMorePuts"
>;

export interface BlockServerOptions {
  readonly caller: Caller;
  readonly store: ServedBlocks;
  readonly startHash: StartHash;
  /** Without it, and from all but members, a shard id is a fault. */
  readonly checkShard?: CheckShard;
  /** Reads a part of a block. Without it, and from all but members, a part frame is a fault. */
  readonly getPart?: ((part: BlockPart) => Promise<Uint8Array | undefined>) | undefined;
  /** Memory for blocks that arrive or leave; new memory if undefined. */
  readonly rooms?: BlockRooms | undefined;
  /** Most blocks that are read or sent at once; by default the caller's role decides. */
  readonly readsMax?: number;
  /** Waits until the caller may read `bytes`. The returned function is called after the send. */
  readonly pace: (bytes: number) => Promise<() => void>;
  /** The stream ends when the caller reads no answers for this time. */
  readonly stallMs?: number | undefined;
  /** Limits how fast the caller may ask; no limit if undefined. */
  readonly askPace?: Pick<AskPace, "take"> | undefined;
  /** The tabs of this node, for members. Without it, seek and relay are refused. */
  readonly tabs?: TabCopies | undefined;
  /**
   * Callbacks for when an incoming block starts to arrive, and when its write succeeds or fails.
   */
  readonly incoming?: { begin(): void; end(): void } | undefined;
  readonly onFailure: (error: unknown) => void;
  /** Called when the peer sent wrong bytes. */
  readonly onLie: () => void;
  readonly onFault?: ((reason: string) => void) | undefined;
  readonly onClosed: () => void;
}

interface Want {
  readonly id: number;
  readonly cid: Cid;
  /** Undefined for the whole block. */
  readonly part?: BlockPart | undefined;
  /** Whether the block's index entry is still being read from the disk. */
  readonly isLoading: boolean;
}

interface Arriving {
  readonly header: FrameHeader;
  readonly head: Uint8Array;
  headHeld: number;
  block: IncomingBlock | undefined;
}

/** Serves one stream until it ends. */
export function serveBlocks(stream: ByteStream, options: BlockServerOptions): Link {
  return new BlockServer(stream, options).link;
}

class BlockServer {
  readonly #options: BlockServerOptions;
  readonly link: Link;
  readonly #mayStore: boolean;
  readonly #readsMax: number;
  /** By id, in the order of arrival. */
  readonly #wants = new Map<number, Want>();
  readonly #relays: RelayQueue | undefined;
  readonly #releases = new Set<() => void>();
  #rest: ReturnType<typeof setTimeout> | undefined;
  #seeking = 0;
  #credit = 0;
  #reading = 0;
  #asking = 0;
  #putCredit: number;
  #putSpent = 0;
  #progressDueAt = 0;
  #arriving: Arriving | undefined;

  constructor(stream: ByteStream, options: BlockServerOptions) {
    this.#options = options;
    const { role } = options.caller;
    this.#mayStore = role === "member";
    this.#readsMax = options.readsMax ?? readsMaxByRole[role];
    this.#relays = role === "member" && options.tabs !== undefined
      ? this.#makeRelays(options.tabs)
      : undefined;
    this.#putCredit = this.#mayStore ? creditWindowBytes : 0;
    this.link = new Link(stream, {
      sink: {
        begin: (header) => this.#begin(header),
        piece: (bytes) => this.#arriving !== undefined && this.#takePiece(this.#arriving, bytes),
        end: () => this.#end(),
      },
      payloadBytesMax: blockPayloadBytesMax,
      queueMax: 4 * exchangePendingMax,
      onClosed: () => this.#close(),
      onFault: options.onFault,
      stallMs: options.stallMs,
    });
    if (options.rooms !== undefined) stream.onWritten?.(options.rooms.giveBack);
    if (this.#mayStore) this.#say(blockFrame.credit, 0, encodeCredit(creditWindowBytes));
    this.#reportProgress();
  }

  get #servesParts(): boolean {
    return this.#mayStore && this.#options.getPart !== undefined;
  }

  /**
   * Tells the sender that its block is still being received. The sender cannot observe this
   * progress itself once the data is in its socket buffers.
   */
  #reportProgress(): void {
    this.#progressDueAt = performance.now() + progressEveryMs;
    if (this.#servesParts) this.#say(blockFrame.credit, progressId, encodeCredit(0));
  }

  #close(): void {
    if (this.#arriving?.header.kind === blockFrame.put) this.#options.incoming?.end();
    this.#arriving = undefined;
    this.#wants.clear();
    clearTimeout(this.#rest);
    this.#relays?.close();
    for (const release of this.#releases) release();
    this.#releases.clear();
    this.#options.onClosed();
  }

  #makeRelays(tabs: TabCopies): RelayQueue {
    return new RelayQueue({
      fetch: (cid, signal) => tabs.relay(cid, signal),
      reserve: (bytes) => {
        if (bytes > this.#credit) return false;
        this.#credit -= bytes;
        return true;
      },
      release: (bytes) => {
        this.#credit += bytes;
        this.#serveNext();
      },
      answer: (id, bytes, onSent) => {
        if (bytes !== undefined && this.#sendBlock(id, bytes, onSent)) return;
        this.#say(blockFrame.absent, id);
        onSent();
      },
    });
  }

  #sendBlock(id: number, bytes: Uint8Array, onSent: () => void): boolean {
    const header = encodeFrameHeader({ kind: blockFrame.block, id, payloadBytes: bytes.length });
    return this.link.send([header, bytes], onSent);
  }

  #say(kind: number, id: number, payload: Uint8Array = new Uint8Array(0)): void {
    if (this.link.send(encodeFrame({ kind, id, payload }))) return;
    this.link.fail("the peer has stopped reading responses");
  }

  #mayName(cid: Cid): boolean {
    return !isShardId(cid) || (this.#mayStore && this.#options.checkShard !== undefined);
  }

  #takeWant(id: number, cid: Cid | undefined, part?: BlockPart): boolean {
    if (cid === undefined || !this.#mayName(cid)) return false;
    if (this.#wants.size >= exchangePendingMax) this.#say(blockFrame.busy, id);
    else {
      const { store } = this.#options;
      const loading = store.preload?.([cid], (one) => store.sizeOf(one));
      const want = { id, cid, part, isLoading: loading !== undefined };
      this.#wants.set(id, want);
      loading?.then(() => {
        want.isLoading = false;
        this.#serveNext();
      }).catch(this.#options.onFailure);
    }
    this.#serveNext();
    return true;
  }

  #serveNext(): void {
    for (const want of this.#wants.values()) {
      if (this.#reading >= this.#readsMax) return;
      if (want.isLoading) continue;
      const { cid, part } = want;
      const bytes = part === undefined ? this.#options.store.sizeOf(cid) : part.to - part.from;
      if (bytes === undefined) {
        this.#wants.delete(want.id);
        this.#say(blockFrame.absent, want.id);
        continue;
      }
      if (bytes > this.#credit) return;
      this.#wants.delete(want.id);
      this.#credit -= bytes;
      this.#reading += 1;
      void this.#serve(want, bytes);
    }
  }

  #takeRelay(id: number, payload: Uint8Array): boolean {
    const cid = parseBlockId(payload);
    if (cid === undefined || isShardId(cid) || this.#relays === undefined) return false;
    // This node has the block itself, so it answers like a want.
    if (this.#options.store.has(cid)) return this.#takeWant(id, cid);
    if (!this.#relays.add(id, cid)) this.#say(blockFrame.busy, id);
    return true;
  }

  /** Pauses reading when the caller asks faster than it may. */
  #restAfter(asks: number): void {
    const waitMs = this.#options.askPace?.take(asks, performance.now()) ?? 0;
    if (waitMs === 0) return;
    this.link.pause();
    clearTimeout(this.#rest);
    this.#rest = setTimeout(() => this.link.resume(), waitMs);
  }

  async #serve(want: Want, reserved: number): Promise<void> {
    let sent = false;
    let release = () => {};
    const finish = () => {
      this.#reading -= 1;
      this.#releases.delete(release);
      release();
      this.#serveNext();
    };
    try {
      release = await this.#options.pace(reserved);
      if (!this.link.open) return;
      this.#releases.add(release);
      const { store, getPart } = this.#options;
      const bytes = await (want.part === undefined ? store.get(want.cid) : getPart?.(want.part));
      this.#credit += reserved - (bytes?.length ?? 0);
      if (bytes === undefined) return this.#say(blockFrame.absent, want.id);
      this.#options.rooms?.handOver(bytes);
      sent = this.#sendBlock(want.id, bytes, finish);
    } catch (error) {
      // The store reports its own errors. For the peer, the block is absent.
      this.#credit += reserved;
      this.#options.onFailure(error);
      this.#say(blockFrame.absent, want.id);
    } finally {
      if (!sent) finish();
    }
  }

  async #answerHave(id: number, payload: Uint8Array): Promise<void> {
    const have = decodeHave(payload);
    if (!have?.cids.every((cid) => this.#mayName(cid))) return this.link.fail("malformed have");
    this.#restAfter(Math.max(0, have.cids.length - 1));
    if (this.#asking >= readsPerPeerMax) return this.#say(blockFrame.busy, id);
    this.#asking += 1;
    try {
      const lease = have.lease && this.#mayStore;
      const held = await heldIn(this.#options.store, have.cids, { lease, anyPoint: have.anyPoint });
      this.#say(blockFrame.held, id, encodeHeld(held));
    } catch (error) {
      this.#options.onFailure(error);
      this.#say(blockFrame.busy, id);
    } finally {
      this.#asking -= 1;
    }
  }

  async #answerSeek(id: number, payload: Uint8Array): Promise<void> {
    const sought = decodeHave(payload);
    const { tabs } = this.#options;
    if (sought === undefined || sought.cids.some(isShardId) || tabs === undefined) {
      return this.link.fail("malformed seek");
    }
    if (this.#seeking >= seeksPerPeerMax) return this.#say(blockFrame.busy, id);
    this.#seeking += 1;
    const held = await tabs.seek(sought.cids);
    this.#seeking -= 1;
    this.#say(blockFrame.held, id, encodeHeld(held));
  }

  /** Stores a checked block, acknowledges it and returns its credit. */
  async #storePut(put: Arriving): Promise<void> {
    const { header, head } = put;
    const said = decodePutHeader(head);
    const bytes = await put.block?.finish();
    // Return flow-control credit early, so that more blocks can arrive and share one fsync.
    const regrantsEarly = this.#options.store.wantsMorePuts?.() === true;
    if (regrantsEarly) this.#regrant(header.payloadBytes - putHeaderBytes);
    let outcome: StoredOutcome = "refused";
    if (said !== undefined && bytes !== undefined) {
      try {
        const stored = await this.#options.store.put(said.cid, bytes, said.kind);
        outcome = stored.ok ? "ok" : "full";
      } catch (error) {
        this.#options.onFailure(error);
        outcome = "busy";
      }
    } else this.#options.onLie();
    if (bytes !== undefined) this.#options.rooms?.free(bytes);
    this.#options.incoming?.end();
    this.#say(blockFrame.stored, header.id, encodeStored(outcome));
    if (!regrantsEarly) this.#regrant(header.payloadBytes - putHeaderBytes);
  }

  #regrant(bytes: number): void {
    this.#putSpent += bytes;
    if (this.#putSpent < creditWindowBytes / 4) return;
    this.#say(blockFrame.credit, 0, encodeCredit(this.#putSpent));
    this.#putCredit += this.#putSpent;
    this.#putSpent = 0;
  }

  #takeCredit(payload: Uint8Array): boolean {
    this.#credit = Math.min(creditMax, this.#credit + (decodeCredit(payload) ?? 0));
    this.#serveNext();
    this.#relays?.next();
    return true;
  }

  #takeCancel(id: number): boolean {
    if (this.#wants.delete(id)) this.#say(blockFrame.absent, id);
    this.#relays?.cancel(id);
    return true;
  }

  #takePiece(put: Arriving, bytes: Uint8Array): boolean {
    const headBytes = Math.min(bytes.length, put.head.length - put.headHeld);
    put.head.set(bytes.subarray(0, headBytes), put.headHeld);
    put.headHeld += headBytes;
    if (put.headHeld < put.head.length || put.header.kind !== blockFrame.put) return true;
    if (performance.now() >= this.#progressDueAt) this.#reportProgress();
    put.block ??= this.#beginBlock(put);
    if (bytes.length > headBytes) put.block?.add(bytes.subarray(headBytes));
    return put.block !== undefined;
  }

  #beginBlock({ header, head }: Arriving): IncomingBlock | undefined {
    const said = decodePutHeader(head);
    if (said === undefined || !this.#mayName(said.cid)) return undefined;
    return createIncomingBlock({
      bytes: header.payloadBytes - putHeaderBytes,
      cid: said.cid,
      checkShard: this.#options.checkShard,
      startHash: this.#options.startHash,
      makeRoom: this.#options.rooms?.take,
    });
  }

  #take({ header, head }: Arriving): boolean {
    this.#restAfter(1);
    if (header.kind === blockFrame.want) return this.#takeWant(header.id, parseBlockId(head));
    if (header.kind === blockFrame.part) {
      const part = this.#servesParts ? decodePart(head) : undefined;
      return this.#takeWant(header.id, part?.cid, part);
    }
    if (header.kind === blockFrame.credit) return this.#takeCredit(head);
    if (header.kind === blockFrame.cancel) return this.#takeCancel(header.id);
    if (header.kind === blockFrame.relay) return this.#takeRelay(header.id, head);
    if (header.kind === blockFrame.seek) {
      if (this.#relays === undefined) return false;
      void this.#answerSeek(header.id, head);
      return true;
    }
    void this.#answerHave(header.id, head);
    return true;
  }

  #begin(header: FrameHeader): boolean {
    const [least, most] = askPayloads.get(header.kind) ?? [1, 0];
    if (header.payloadBytes < least || header.payloadBytes > most) return false;
    const isPut = header.kind === blockFrame.put;
    if (isPut) this.#putCredit -= header.payloadBytes - putHeaderBytes;
    // Check the peer's permission to store blocks as well as its flow-control credit. An empty
    // block uses no credit, so the credit check alone would accept one from any peer.
    if (this.#putCredit < 0 || isPut && !(this.#mayStore && this.link.open)) return false;
    if (isPut) {
      this.#progressDueAt = performance.now() + progressEveryMs;
      this.#options.incoming?.begin();
    }
    this.#arriving = {
      header,
      head: new Uint8Array(isPut ? putHeaderBytes : header.payloadBytes),
      headHeld: 0,
      block: undefined,
    };
    return true;
  }

  #end(): boolean {
    const arriving = this.#arriving;
    if (arriving === undefined) return false;
    if (arriving.header.kind !== blockFrame.put) return this.#take(arriving);
    this.#arriving = undefined;
    void this.#storePut(arriving);
    return true;
  }
}
