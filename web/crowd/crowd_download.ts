// One visitor's part in a crowd: it follows the orders of its room, downloads from a parent or from
// the node, and serves its children.
//
// The download never depends on the room. Whenever it has had no source for `patienceMs`, it reads
// from the node, until a connection to a parent is open.

import type { CrowdOrders, CrowdReport } from "../../shared/api/crowd_answers.ts";
import { backoffMs } from "../../shared/base/backoff.ts";
import { toHex } from "../../shared/base/hash.ts";
import { blockBytesMax } from "../../shared/base/limits.ts";
import { failedParentsMax, servedMax } from "../../shared/base/crowd_limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { type LeafStore, markEveryMs } from "./leaf_store.ts";
import { type LinkApi, Refusal, wrongBlock } from "./link_api.ts";
import { ChildConnection, ParentConnection } from "./neighbours.ts";

/** Long enough for a class to connect, so that they do not all fill the slow connection at once. */
const patienceMs = 8_000;
const backoff = { firstMs: 500, maxMs: 8_000 } as const;
/** Chromium releases closed connections late, and allows 500 in a page. */
const connectionsMax = 300;
const probeWindowMsMin = 3_000;

/** What the page shows. */
export interface CrowdProgress {
  readonly source: "node" | "neighbour" | "none";
  readonly fromNode: number;
  readonly fromNeighbours: number;
  readonly servedPeople: number;
  readonly servedBytes: number;
  /** Whether others can still connect. */
  readonly isInRoom: boolean;
}

export interface CrowdDownloadPorts {
  readonly api: LinkApi;
  readonly store: LeafStore;
  readonly onComplete: () => void;
  /** A leaf was stored or served, or the visitor has left the room. */
  readonly onChange?: () => void;
  /** The download cannot continue, and has stopped: a Refusal, a StorageFailure or an outage. */
  readonly onError: (error: unknown) => void;
}

/** Call start() once. */
export class CrowdDownload {
  readonly #ports: CrowdDownloadPorts;
  readonly #visitor = toHex(crypto.getRandomValues(new Uint8Array(16)));
  readonly #counts = { received: 0, fromNode: 0, fromNeighbours: 0 };
  readonly #served = { servedPeople: 0, servedBytes: 0 };
  readonly #children = new Map<string, ChildConnection>();
  readonly #stopping = new AbortController();
  readonly #leaving = new AbortController();
  #parent: ParentConnection | undefined;
  #nodeRead: AbortController | undefined;
  #patience: ReturnType<typeof setTimeout> | undefined;
  /** Resolved when the room must get a new report at once. */
  #changed = Promise.withResolvers<undefined>();
  #blockedParents = 0;
  #connections = 0;
  #reports = 0;
  #isProbing = false;

  constructor(ports: CrowdDownloadPorts) {
    this.#ports = ports;
  }

  get progress(): CrowdProgress {
    const source = this.#parent?.isOpen ? "neighbour" : this.#nodeRead ? "node" : "none";
    return { source, ...this.#counts, ...this.#served, isInRoom: !this.#leaving.signal.aborted };
  }

  start(): void {
    this.#awaitSource();
    this.#keepMarked().catch((error) => this.#fail(error));
    // A browser may forbid WebRTC, and then throws when a connection is created.
    this.#followRoom().catch(() => this.#continueAlone());
    if (this.#ports.store.isComplete) this.#ports.onComplete();
  }

  /** Ends the download and all connections. The stored leaves stay. */
  stop(): void {
    this.#stopping.abort();
    this.#stopNodeRead();
    this.#leaveRoom();
  }

  #fail(error: unknown): void {
    if (this.#stopping.signal.aborted) return;
    this.stop();
    this.#ports.onError(error);
  }

  async #keepMarked(): Promise<void> {
    while (!this.#stopping.signal.aborted) {
      await this.#ports.store.markUsed();
      await waitFor(markEveryMs, this.#stopping.signal);
    }
  }

  #report(): CrowdReport {
    const { list: { cid }, have } = this.#ports.store;
    const children = [...this.#children.values()].map(({ state }) => state);
    const parent = this.#parent?.state ?? null;
    const [visitor, serial] = [this.#visitor, this.#reports++];
    return { visitor, serial, cid, have, ...this.#counts, parent, children };
  }

  async #followRoom(): Promise<void> {
    const { signal } = this.#leaving;
    let retries = 0;
    while (!signal.aborted) {
      this.#changed = Promise.withResolvers();
      // A newer report replaces one that is waiting: the node then answers both.
      const orders = await Promise.race([
        this.#ports.api.report(this.#report()).catch((cause) => new Error("No orders", { cause })),
        this.#changed.promise,
      ]);
      if (signal.aborted || orders === undefined) continue;
      if (!(orders instanceof Error)) {
        retries = 0;
        await this.#obey(orders);
      } else if (orders.cause instanceof Refusal) {
        // The room is full, or the link has ended. In that case the node refuses new reads too.
        return this.#continueAlone();
      } else {
        await waitFor(backoffMs(retries++, backoff) * (1 + Math.random()), signal);
      }
    }
  }

  async #obey({ parent, offers, probe }: CrowdOrders): Promise<void> {
    if (this.#connections > connectionsMax) return this.#continueAlone();
    const starting = offers.filter(({ pair }) => !this.#children.has(pair))
      .map(({ pair, offer }) => this.#addChild(pair).start(offer));
    if (parent?.pair !== this.#parent?.pair) this.#dropParent();
    if (parent === null) this.#readFromNode();
    else if (this.#parent !== undefined) {
      if (parent.answer !== undefined) this.#parent.accept(parent.answer);
      if (probe !== undefined) void this.#probe(this.#parent, probe);
    } else if (!this.#ports.store.isComplete) starting.push(this.#addParent(parent.pair).start());
    await Promise.all(starting);
  }

  #addParent(pair: string): ParentConnection {
    this.#connections += 1;
    this.#awaitSource();
    return this.#parent = new ParentConnection(pair, {
      store: this.#ports.store,
      onError: (error) => this.#fail(error),
      onOpen: () => {
        this.#blockedParents = 0;
        this.#stopNodeRead();
      },
      onReceived: (bytes) => this.#counts.received += bytes,
      onStored: (bytes) => this.#countStored("fromNeighbours", bytes),
      onFailure: (isBlocked) => {
        this.#awaitSource();
        this.#changed.resolve(undefined);
        // In a network that keeps its devices apart, further reports would only add traffic.
        if (isBlocked && ++this.#blockedParents >= failedParentsMax) this.#continueAlone();
      },
    });
  }

  #dropParent(): void {
    this.#parent?.close();
    this.#parent = undefined;
  }

  #addChild(pair: string): ChildConnection {
    this.#connections += 1;
    const [oldest] = this.#children.values();
    if (this.#children.size >= servedMax) oldest?.close();
    const child = new ChildConnection(pair, {
      store: this.#ports.store,
      onError: (error) => this.#fail(error),
      onServed: ({ bytes, isFirst }) => {
        this.#served.servedBytes += bytes;
        this.#served.servedPeople += Number(isFirst);
        this.#ports.onChange?.();
      },
      onClose: () => this.#children.delete(pair),
    });
    this.#children.set(pair, child);
    return child;
  }

  #leaveRoom(): void {
    if (this.#leaving.signal.aborted) return;
    this.#leaving.abort();
    this.#changed.resolve(undefined);
    this.#dropParent();
    for (const child of this.#children.values()) child.close();
    // If this report is lost, the room removes the visitor after a while.
    this.#ports.api.report({ ...this.#report(), isLeaving: true }).catch(() => undefined);
    this.#ports.onChange?.();
  }

  #continueAlone(): void {
    this.#leaveRoom();
    this.#readFromNode();
  }

  #awaitSource(): void {
    if (this.#nodeRead === undefined) {
      this.#patience ??= setTimeout(() => this.#readFromNode(), patienceMs);
    }
  }

  #readFromNode(): void {
    const { api, store } = this.#ports;
    if (this.#nodeRead !== undefined || store.isComplete || this.#stopping.signal.aborted) return;
    this.#stopNodeRead();
    const { signal } = this.#nodeRead = new AbortController();
    const counts = this.#counts;
    async function* counted(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
      for await (const chunk of chunks) {
        counts.received += chunk.length;
        yield chunk;
      }
    }
    const chunks = counted(api.read({ start: store.haveBytes, end: store.size }, signal));
    store.fill(chunks, ({ newBytes }) => this.#countStored("fromNode", newBytes)).then(
      (isRight) => isRight || this.#fail(wrongBlock()),
      (error) => signal.aborted || this.#fail(error),
    );
  }

  #stopNodeRead(): void {
    clearTimeout(this.#patience);
    this.#nodeRead?.abort();
    this.#patience = this.#nodeRead = undefined;
  }

  #countStored(source: "fromNode" | "fromNeighbours", bytes: number): void {
    this.#counts[source] += bytes;
    this.#ports.onChange?.();
    if (bytes === 0 || !this.#ports.store.isComplete || this.#stopping.signal.aborted) return;
    this.#stopNodeRead();
    this.#dropParent();
    this.#changed.resolve(undefined);
    this.#ports.onComplete();
  }

  /** Gives up the parent if the node is more than `factor` times faster. */
  async #probe(parent: ParentConnection, factor: number): Promise<void> {
    if (this.#isProbing || !parent.isOpen) return;
    this.#isProbing = true;
    const { signal } = this.#leaving;
    const [began, before] = [performance.now(), this.#counts.received];
    try {
      const { api, store } = this.#ports;
      const slowBytesPerMs = await api.measureRate(store.size, signal) / factor;
      // A parent sends only whole leaves, so it may have almost one more than it has sent.
      await waitFor(Math.max(probeWindowMsMin, 2 * blockBytesMax / slowBytesPerMs), signal);
      const bytesMax = this.#counts.received - before + blockBytesMax;
      if (bytesMax < slowBytesPerMs * (performance.now() - began)) parent.fail("slow");
    } catch {
      return; // without a measurement, the parent stays
    } finally {
      this.#isProbing = false;
    }
  }
}
