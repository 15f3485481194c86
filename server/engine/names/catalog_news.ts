// Tells the other members the entries that were decided through this node, many at a time, so that
// each of them writes many with one commit.
//
// In a large pool, gossipsub carries them: this node sends to a few members, and those pass them
// on. In a small pool it would send to each member anyway, and also sign. So there, and for members
// that do not listen to the topic, news are plain notices. So is a short message in a large pool:
// gossip spares the sender's connection, but delivers each message several times, with a signature.
//
// While many files are stored, their news wait longer. Keys and the pool's own records never do.
//
// News may be lost. Comparisons find what is missing, and no list relies on news.

import type { Lineage, NodeId } from "../../../shared/base/ids.ts";
import {
  catalogPageEntriesMax,
  gossipMeshPeersMax,
  gossipMessageBytesMax,
  KiB,
} from "../../../shared/base/limits.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { encodeCatalogRequest, withinPage } from "../../../shared/names/catalog_message.ts";
import { isOwnName } from "../../../shared/names/own_names.ts";
import type { Channel } from "../../platform/net/network.ts";

/** The topic of news. */
export interface CatalogGossip {
  /** The connected members that listen to it. */
  listeners(): readonly NodeId[];
  publish(bytes: Uint8Array): void;
  handle(handler: (bytes: Uint8Array) => void): void;
}

export interface CatalogNewsOptions {
  readonly channel: Pick<Channel, "notify">;
  readonly gossip: CatalogGossip;
  /** Other members that are connected and seem alive. */
  readonly peers: () => readonly NodeId[];
  /** undefined while this node may not speak of its catalog. */
  readonly lineage: () => Lineage | undefined;
}

const delayMs = 60;
/** Every member checks the signature of each gossip message, so more entries share one. */
const gossipDelayMs = 250;
/** A message is sent directly if its copies for all subscribers total at most this many bytes. */
const directBytesMax = 8 * KiB;
/** If so many files came within the usual delay, more will follow: they get this much more time. */
const bulk = { files: 16, delayMs: 500 } as const;
/** Entries that wait to be sent, or to be written. The next comparison finds further ones. */
export const newsQueueMax = 8_192;

/** The news of one node. No method throws. */
export class CatalogNews {
  readonly #options: CatalogNewsOptions;
  #waiting: CatalogEntry[] = [];
  #timer: ReturnType<typeof setTimeout> | undefined;
  #waitsForBulk = false;
  #isStopped = false;

  constructor(options: CatalogNewsOptions) {
    this.#options = options;
  }

  add(entries: readonly CatalogEntry[]): void {
    if (this.#waiting.length + entries.length > newsQueueMax) return;
    this.#waiting.push(...entries);
    if (this.#isStopped) return this.send();
    if (this.#waitsForBulk && !entries.every(mayWait)) return this.send();
    this.#timer ??= setTimeout(
      () => this.#sendOrWait(),
      this.#hearers().size > 0 ? gossipDelayMs : delayMs,
    );
  }

  #sendOrWait(): void {
    this.#waitsForBulk = this.#waiting.length >= bulk.files && this.#waiting.every(mayWait);
    if (this.#waitsForBulk) this.#timer = setTimeout(() => this.send(), bulk.delayMs);
    else this.send();
  }

  /** From now on news leave at once, and as notices: gossip might not leave before the end. */
  stop(): void {
    this.#isStopped = true;
    this.send();
  }

  /** Sends what waits. */
  send(): void {
    const { channel, gossip, peers } = this.#options;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#waitsForBulk = false;
    const lineage = this.#options.lineage();
    let waiting: readonly CatalogEntry[] = this.#waiting;
    this.#waiting = [];
    while (lineage !== undefined && waiting.length > 0) {
      const hearers = this.#hearers();
      const bytesMax = hearers.size > 0 ? gossipMessageBytesMax : Infinity;
      const { message, count } = firstPage(waiting, { lineage, bytesMax });
      waiting = waiting.slice(count);
      const isGossiped = message.length <= bytesMax &&
        message.length * hearers.size > directBytesMax;
      if (isGossiped) gossip.publish(message);
      for (const peer of peers()) {
        if (!isGossiped || !hearers.has(peer)) channel.notify(peer, message);
      }
    }
  }

  /** The members that get news by gossip. */
  #hearers(): ReadonlySet<NodeId> {
    const listeners = this.#isStopped ? [] : this.#options.gossip.listeners();
    return new Set(listeners.length > gossipMeshPeersMax ? listeners : []);
  }
}

function mayWait({ key }: CatalogEntry): boolean {
  return key.kind === "file" && !isOwnName(key.name);
}

/** A message with the first entries, and their count. Only a single one may exceed `bytesMax`. */
function firstPage(
  waiting: readonly CatalogEntry[],
  { lineage, bytesMax }: { readonly lineage: Lineage; readonly bytesMax: number },
): { readonly message: Uint8Array; readonly count: number } {
  let entries = withinPage(waiting.slice(0, catalogPageEntriesMax));
  for (;; entries = entries.slice(0, Math.ceil(entries.length / 2))) {
    const message = encodeCatalogRequest({ lineage, request: { kind: "news", entries } });
    if (message.length <= bytesMax || entries.length === 1) {
      return { message, count: entries.length };
    }
  }
}
