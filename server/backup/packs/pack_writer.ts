// Seals blocks into packs, and sends each full pack while the next one fills.
//
// Invariant: an index is written after its pack. So a pack that was finished counts after any
// break, and one without an index is waste.

import { Buffer } from "node:buffer";
import type { Cid } from "../../../shared/base/ids.ts";
import { KiB, MiB } from "../../../shared/base/limits.ts";
import { codecOf } from "../../../shared/blocks/cid.ts";
import { discardPiece } from "../../platform/net/sockets/socket_buffers.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";
import { seal } from "./backup_key.ts";
import { entryOf, type IndexEntry, type Pack } from "./pack_index.ts";
import type { PackPorts } from "./pack_reader.ts";
import { randomBytes } from "../../platform/work/random.ts";

interface OpenPack {
  readonly pack: Pack;
  readonly key: Uint8Array;
  /** Its first `bytes` are the pack. */
  buffer: Uint8Array;
  readonly entries: IndexEntry[];
  bytes: number;
  /** The size of the inner blocks that its index repeats. */
  innerBytes: number;
}

/** Some of these are in memory at a time, and a break loses as many. */
export const packBytes = 16 * MiB;
const packBlocksMax = 16_384;
const packsAtOnce = 2;
/** A larger block of dag-pb has bytes of a file, as those of other programs may. */
const innerBytesMax = 128 * KiB;
/** An index takes several times the size of its inner blocks in memory, as base64 and JSON. */
const packInnerBytesMax = 1 * MiB;

/** Adds blocks to an encrypted backup. After a failure of the store, all methods throw it. */
export class PackWriter {
  /** The size of the packs and indexes that it has stored. */
  writtenBytes = 0;
  /** Receives the number of bytes of each part of a pack that has been sent. */
  onStored: ((bytes: number) => void) | undefined;
  /** The number of the newest pack that it has begun, or 0. */
  lastPack = 0;
  readonly #unstored = new Set<number>();
  readonly #ports: PackPorts;
  readonly #places = new Semaphore(() => packsAtOnce);
  /** Buffers of packs that were sent. New ones would pile up until the next collection. */
  readonly #spare: Uint8Array[] = [];
  /** The last wait for places. */
  #turn: Promise<() => void> | undefined;
  #open: OpenPack | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(ports: PackPorts) {
    this.#ports = ports;
  }

  /** Returns the block's pack. The index has the block at once, the store only after flush(). */
  async add(cid: Cid, bytes: Uint8Array): Promise<Pack> {
    // No pack is begun while a full one waits for its turn, or they would pile up in memory.
    while (this.#places.waiting > 0) await this.#turn;
    if (this.#failure) throw this.#failure.error;
    const open = this.#open ??= this.#begin();
    const pieces = seal(bytes, { key: open.key, label: cid });
    const length = pieces.reduce((sum, piece) => sum + piece.length, 0);
    const isInner = codecOf(cid) === "dag-pb" && bytes.length <= innerBytesMax;
    const entry = entryOf({ cid, offset: open.bytes, length, inner: isInner ? bytes : undefined });
    this.#ports.index.add(open.pack, entry);
    open.entries.push(entry);
    if (open.bytes + length > open.buffer.length) {
      open.buffer = Buffer.concat([open.buffer], open.bytes + length);
    }
    for (const piece of pieces) {
      open.buffer.set(piece, open.bytes);
      open.bytes += piece.length;
      discardPiece(piece);
    }
    if (isInner) open.innerBytes += bytes.length;
    const isIndexFull = open.entries.length >= packBlocksMax ||
      open.innerBytes >= packInnerBytesMax;
    if (open.bytes >= packBytes || isIndexFull) await this.#send();
    return open.pack;
  }

  /** Whether the store has all of this writer's packs up to that number. */
  hasStored(lastPack: number): boolean {
    return this.#unstored.values().every((number) => number > lastPack);
  }

  /** Resolves when the store has all blocks so far. */
  async flush(): Promise<void> {
    await this.#send();
    (await (this.#turn = this.#places.take(packsAtOnce)))();
    if (this.#failure) throw this.#failure.error;
  }

  #begin(): OpenPack {
    const id = randomBytes(16).toString("hex");
    const pack = this.#ports.index.addPack(`${id.slice(0, 2)}/${id}`);
    this.lastPack = pack.number;
    this.#unstored.add(pack.number);
    const key = this.#ports.key.keyFor(`packs/${pack.id}`);
    // The last block reaches beyond the size of a pack.
    const buffer = this.#spare.pop() ?? new Uint8Array(packBytes + 2 * MiB);
    return { pack, key, buffer, entries: [], bytes: 0, innerBytes: 0 };
  }

  /** Resolves when the open pack is on its way. */
  async #send(): Promise<void> {
    const open = this.#open;
    if (open === undefined) return;
    this.#open = undefined;
    const leave = await (this.#turn = this.#places.take());
    void this.#write(open).catch((error) => this.#failure ??= { error }).finally(leave);
  }

  async #write({ pack, buffer, bytes, entries }: OpenPack): Promise<void> {
    if (this.#failure) return;
    const { store, key, index } = this.#ports;
    let unreported = bytes;
    const onSent = (sent: number): void => {
      // A request that is retried sends its bytes again.
      const count = Math.min(sent, unreported);
      unreported -= count;
      this.onStored?.(count);
    };
    index.addObject(await store.write(`packs/${pack.id}`, buffer.subarray(0, bytes), { onSent }));
    onSent(unreported);
    this.#spare.push(buffer);
    const name = `index/${pack.id}`;
    const document = key.sealDocument(name, { at: pack.at, blocks: entries });
    index.addObject(await store.write(name, document));
    index.finish(pack, entries);
    this.#unstored.delete(pack.number);
    this.writtenBytes += bytes + document.length;
  }
}
