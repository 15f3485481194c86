// A pool on the fluid network, in which node 0 receives uploads. Its send queues, forwarding plan,
// grace periods and recount are the product's. The other nodes are sets of CIDs, and blocks have no
// content, so an upload of 40 MB costs milliseconds.

import assert from "node:assert/strict";
import { Forwarder } from "../../../server/engine/blocks/forwarder.ts";
import type { HoldersPorts } from "../../../server/engine/blocks/holders.ts";
import { LineQueue, type QueuedBlock } from "../../../server/engine/blocks/line_queue.ts";
import { SentCopies } from "../../../server/engine/blocks/send_copies.ts";
import { createTransferShares } from "../../../server/engine/blocks/transfer_shares.ts";
import { systemClock } from "../../../server/platform/work/clock.ts";
import { Semaphore } from "../../../server/platform/work/semaphore.ts";
import { asNodeId, type Cid, type NodeId } from "../../../shared/base/ids.ts";
import { GiB, MiB, pushStallMs } from "../../../shared/base/limits.ts";
import { createPrng, type Prng } from "../../../shared/base/prng.ts";
import type { NewBlock } from "../../../shared/blocks/block_store.ts";
import { cidOfDigest } from "../../../shared/blocks/cid.ts";
import { LaggingPeers } from "../../../shared/blocks/lagging_peers.ts";
import { placement } from "../../../shared/cluster/ring/placement.ts";
import type { Answer } from "../../../shared/peer/block_asker.ts";
import type { ExchangeOptions, OfferOutcome } from "../../../shared/peer/block_exchange.ts";
import { delay, FluidNetwork, type SiteLink } from "./fluid_network.ts";

const fsyncMs = 8;
/** Receiving and hashing a leaf. */
const leafMs = 12;
/** A silent node is suspected after this time. */
const suspectedMs = 2_000;
const probeEveryMs = 250;
const leaf = new Uint8Array(MiB);

/** How a node misbehaves. "old" refuses orders, and "mute" never serves a block to an owner. */
export type Fault = "dead" | "frozen" | "lying" | "mute" | "old" | "relayed" | "full";

/** The product's classes, which a mutant replaces. */
export const product = { Forwarder, SentCopies };

interface Owner {
  readonly id: NodeId;
  readonly blocks: Set<Cid>;
  readonly line: LineQueue;
  readonly probes: { readonly at: number; readonly ms: number }[];
  fault?: Fault;
  faultAt: number;
}

/** The pool. Use it on virtual timers. */
export class LinkPool {
  readonly network: FluidNetwork;
  readonly nodes: readonly Owner[];
  orders = 0;
  readonly #parts: typeof product;
  readonly #forwarder: Forwarder | undefined;
  readonly #ports: HoldersPorts;
  readonly #shares = createTransferShares();
  /** Separate from the network's, so that runs with and without orders place the same blocks. */
  readonly #contents: Prng;

  constructor(
    sites: readonly SiteLink[],
    options: { seed: number; forwards: boolean; parts?: typeof product },
  ) {
    this.#parts = options.parts ?? product;
    this.#contents = createPrng(options.seed);
    this.network = new FluidNetwork(sites, createPrng(options.seed + 1));
    this.nodes = sites.map((_, at) => ({
      id: asNodeId(`12D3KooWTestNode${at}`),
      blocks: new Set(),
      line: new LineQueue(() => this.network.minRoundTripMs(0, at)),
      probes: [],
      faultAt: Infinity,
    }));
    this.#forwarder = options.forwards
      ? new this.#parts.Forwarder({
        order: (peer, { cid, source }) => this.#order(this.#at(peer), this.#at(source), cid),
        queueMs: (peer) =>
          this.#roundTripMs(this.#at(peer)) - this.network.minRoundTripMs(0, this.#at(peer)),
      })
      : undefined;
    this.#ports = this.#makePorts();
  }

  inject(at: number, fault: Fault): void {
    Object.assign(this.nodes[at], { fault, faultAt: performance.now() });
  }

  /** Uploads as push.ts does. @returns the fewest copies of a block at the answer */
  async upload(bytes: number): Promise<number> {
    const cids = Array.from({ length: Math.ceil(bytes / MiB) }, () => this.#newCid());
    const copies = new this.#parts.SentCopies(this.#ports, { replicas: 3 });
    const share = this.#shares.join();
    const window = new Semaphore(() => Math.floor(share.windowBytes() / MiB));
    const sending: Promise<unknown>[] = [];
    try {
      for (const [at, cid] of cids.entries()) {
        await delay(leafMs);
        const release = await window.take();
        const content = leaf.subarray(0, bytes - at * MiB);
        sending.push(copies.send(copies.add(cid), content).finally(release));
      }
      await Promise.all(sending);
      const { least } = await copies.settle();
      for (const cid of cids) {
        const holders = this.nodes.filter(({ blocks }) => blocks.has(cid));
        assert.ok(holders.length >= least, "the answer counts a copy that does not exist");
      }
      return least;
    } finally {
      share.leave();
      await copies.stop();
    }
  }

  #newCid(): Cid {
    return cidOfDigest(Uint8Array.from({ length: 32 }, () => this.#contents.int(256)), "raw");
  }

  #at(peer: NodeId): number {
    return this.nodes.findIndex(({ id }) => id === peer);
  }

  #isSilent(at: number): boolean {
    return this.nodes[at].fault === "dead" || this.nodes[at].fault === "frozen";
  }

  #silentMs(at: number): number {
    return this.#isSilent(at) ? performance.now() - this.nodes[at].faultAt : 0;
  }

  /** Waits for as long as a request to a silent node takes to fail. */
  #timeOut(at: number): Promise<void> {
    return delay(this.nodes[at].fault === "dead" ? 0 : pushStallMs);
  }

  /** The least of the last three probes, as in round_trip.ts. */
  #roundTripMs(at: number): number {
    if (at === 0) return 0;
    const { probes } = this.nodes[at];
    if (performance.now() - (probes.at(-1)?.at ?? -Infinity) >= probeEveryMs) {
      const ms = this.network.latencyMs(0, at) + this.network.latencyMs(at, 0);
      probes.push({ at: performance.now(), ms });
    }
    return Math.min(...probes.slice(-3).map(({ ms }) => ms));
  }

  #makePorts(): HoldersPorts {
    const members = this.nodes.map(({ id }) => ({ id, since: 1, capacity: 10 * GiB, zone: id }));
    const placed = placement({ members });
    const [self] = this.nodes;
    return {
      clock: systemClock,
      lagging: new LaggingPeers(),
      ring: {
        self: self.id,
        placement: () => placed,
        isUsable: (peer) => this.#silentMs(this.#at(peer)) < suspectedMs,
      },
      store: {
        put: (cid: Cid) => this.#store(0, cid).then((ok) => ({ ok })),
        get: (cid: Cid) => Promise.resolve(self.blocks.has(cid) ? leaf : undefined),
        has: (cid: Cid) => self.blocks.has(cid),
        touch: () => Promise.resolve(),
      } as never,
      exchange: {
        put: (peer, block, options) => this.#put(this.#at(peer), block, options),
        have: (peer, cids) => this.#have(this.#at(peer), cids),
        want: async (peer) => {
          await this.network.transfer(this.#at(peer), 0, MiB);
          return { ok: true, bytes: leaf };
        },
        rating: () => ({ bytesPerSecond: 0, latencyMs: 0, inFlight: 0 }),
        stalledMs: (peer) => this.#silentMs(this.#at(peer)),
        roundTripMs: (peer) => this.#roundTripMs(this.#at(peer)),
        minRoundTripMs: (peer) =>
          peer === self.id ? 0 : this.network.minRoundTripMs(0, this.#at(peer)),
        isForwarding: () => this.#forwarder?.mayCongest ?? false,
      },
    };
  }

  async #store(at: number, cid: Cid): Promise<boolean> {
    await delay(fsyncMs);
    if (this.nodes[at].fault === "full") return false;
    this.nodes[at].blocks.add(cid);
    return true;
  }

  async #have(at: number, cids: readonly Cid[]) {
    await this.network.signal(0, at);
    if (this.#isSilent(at)) return { ok: false, code: "unreachable" } as const;
    const held = cids.map((cid) => this.nodes[at].blocks.has(cid));
    await this.network.signal(at, 0);
    return { ok: true, held } as const;
  }

  async #put(at: number, { cid, bytes: { length } }: NewBlock, options: ExchangeOptions) {
    const { id: peer, line, fault } = this.nodes[at];
    const move = async (): Promise<Answer> => {
      if (!this.#isSilent(at)) await this.network.transfer(0, at, length);
      if (this.#isSilent(at)) return await this.#timeOut(at).then(() => ({ kind: "timeout" }));
      const outcome = await this.#store(at, cid) ? "ok" : "full";
      await this.network.signal(at, 0);
      return { kind: "stored", outcome };
    };
    const send = async (how: Pick<QueuedBlock, "turn" | "signal">): Promise<OfferOutcome> => {
      const answer = await line.run({ peer, ...options, bytes: length, ...how }, move);
      if (answer.kind !== "stored") return { ok: false, code: "timeout" };
      return answer.outcome === "ok" ? { ok: true } : { ok: false, code: "full" };
    };
    const { shared, signal } = options;
    if (shared === undefined || this.#forwarder === undefined) return await send(options);
    const path = {
      roundTripMs: this.network.minRoundTripMs(0, at),
      isRelayed: fault === "relayed",
    };
    const put = { peer, cid, bytes: length, shared, signal, ...path };
    const outcome = await this.#forwarder.put(put, send);
    assert.ok(!outcome.ok || this.nodes[at].blocks.has(cid), "a copy was confirmed in error");
    return outcome;
  }

  async #order(target: number, source: number, cid: Cid): Promise<boolean> {
    assert.ok(this.nodes[source].blocks.has(cid), "an order names a source without the block");
    assert.notEqual(this.nodes[source].fault, "relayed", "an order names a relayed source");
    this.orders++;
    await this.network.signal(0, target);
    const isStored = this.nodes[target].fault !== "old" && await this.#fetch(target, source) &&
      await this.#store(target, cid);
    await this.network.signal(target, 0);
    return isStored;
  }

  async #fetch(target: number, source: number): Promise<boolean> {
    const silentEnd = () =>
      this.nodes[source].fault === "mute"
        ? source
        : [source, target].find((at) => this.#isSilent(at));
    await this.network.signal(target, source);
    if (silentEnd() === undefined) await this.network.transfer(source, target, MiB);
    const silent = silentEnd();
    if (silent !== undefined) await this.#timeOut(silent);
    return silent === undefined && this.nodes[source].fault !== "lying";
  }
}
