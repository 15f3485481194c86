// Sends the blocks of a restore from the backup to the pool, as CARs. Blocks are asked for a window
// at a time, so that a backup behind a network can read neighbours in one request.

import { Buffer } from "node:buffer";
import { blockApi } from "../../shared/api/endpoints/block_endpoints.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { encodeCarHeader, encodeCarSection } from "../../shared/blocks/car.ts";
import type { Content } from "../../shared/upkeep/replication/contents.ts";
import { pathFor } from "../../web/client/api_call.ts";
import { bodyOf } from "../../web/client/sent_body.ts";
import { blocksOf } from "../engine/blocks/dag_blocks.ts";
import { type BlockSource, isDamage } from "../engine/upkeep/rescue/backup_port.ts";
import { freeBehind } from "../platform/net/sockets/socket_buffers.ts";
import type { Semaphore } from "../platform/work/semaphore.ts";
import type { BackupPorts, BackupProgress } from "./backup_ports.ts";
import { codecOf } from "../../shared/blocks/cid.ts";

export interface SenderPorts extends Pick<BackupPorts, "client"> {
  readonly blocks: BlockSource;
  readonly progress: BackupProgress;
  /** Bytes that all senders together may hold outside of their CARs. */
  readonly room: Semaphore;
  /** Limits the open files that have several blocks. Each holds its decoded inner blocks. */
  readonly trees: Semaphore;
}

const carBytes = 8 * MiB;
/** Each block adds two pieces to a CAR, and a tiny piece takes far more memory than its size. */
const carPiecesMax = 2_048;
const windowBlocksMax = 128;
/** A smaller block counts as this size, because each read has a fixed cost in memory. */
const blockCostBytes = 64 * KiB;
/** Smaller pieces are sent together, because a write costs more than their copy. */
const sentBytesMin = 256 * KiB;

/** Gathers blocks into requests. Methods throw as the client, and the errors of a target. */
export class BlockSender {
  readonly #ports: SenderPorts;
  /** Blocks that wait for their request, by the query that names their form. */
  readonly #cars = new Map<string, { root: Cid; pieces: Uint8Array[]; bytes: number }>();

  constructor(ports: SenderPorts) {
    this.#ports = ports;
  }

  /** Sends content, or keeps its end for flush(). @returns why the backup cannot give it, if so */
  send(content: Content): Promise<string | undefined> {
    if (codecOf(content.cid) === "raw") return this.#send(content);
    return this.#ports.trees.run(() => this.#send(content));
  }

  /** Sends all that waits. */
  async flush(): Promise<void> {
    for (const form of [...this.#cars.keys()]) await this.#post(form);
  }

  async #send({ cid: root, size, replicas, need }: Content): Promise<string | undefined> {
    const form = `replicas=${replicas}${need === undefined ? "" : `&need=${need}`}`;
    const windows = this.#windowsOf({ root, size });
    for (;;) {
      let leave = () => {};
      try {
        let blocks: (readonly [Cid, Uint8Array])[];
        try {
          const { done, value } = await windows.next();
          if (done) return undefined;
          leave = await this.#ports.room.take(value.bytes);
          const read = async (cid: Cid) => [cid, await this.#ports.blocks.require(cid)] as const;
          blocks = await Promise.all(value.cids.map(read));
        } catch (error) {
          if (isDamage(error)) return `in the backup, ${error.message}`;
          throw error;
        }
        await this.#add(form, blocks);
      } finally {
        leave();
      }
    }
  }

  async *#windowsOf(
    file: { readonly root: Cid; readonly size: number },
  ): AsyncGenerator<{ cids: Cid[]; bytes: number }, void> {
    let window = { cids: [] as Cid[], bytes: 0 };
    const all = blocksOf(file, (cid) => this.#ports.blocks.require(cid));
    for await (const { cid, size, kind } of all) {
      window.cids.push(cid);
      window.bytes += Math.max(blockCostBytes, kind === "leaf" ? size : 0);
      if (window.bytes < carBytes && window.cids.length < windowBlocksMax) continue;
      yield window;
      window = { cids: [], bytes: 0 };
    }
    if (window.cids.length > 0) yield window;
  }

  async #add(form: string, blocks: readonly (readonly [Cid, Uint8Array])[]): Promise<void> {
    for (const [cid, bytes] of blocks) {
      const car = this.#cars.get(form) ?? { root: cid, pieces: [], bytes: 0 };
      this.#cars.set(form, car);
      car.pieces.push(encodeCarSection(cid, bytes.length), bytes);
      car.bytes += bytes.length;
      if (car.bytes >= carBytes || car.pieces.length >= carPiecesMax) await this.#post(form);
    }
  }

  async #post(form: string): Promise<void> {
    const { client, progress } = this.#ports;
    const car = this.#cars.get(form);
    if (car === undefined) return;
    this.#cars.delete(form);
    const pieces = [encodeCarHeader(car.root), ...car.pieces];
    const size = pieces.reduce((sum, { length }) => sum + length, 0);
    const body = bodyOf({ size, stream: () => ReadableStream.from(withSmallJoined(pieces)) });
    const path = `${pathFor(blockApi.storeCar)}?${form}`;
    await (await client.request("POST", path, { body, isRepeatable: true })).arrayBuffer();
    pieces.forEach(freeBehind);
    progress.add(car.bytes);
  }
}

function* withSmallJoined(pieces: readonly Uint8Array[]): Generator<Uint8Array> {
  let [small, bytes] = [[] as Uint8Array[], 0];
  for (const piece of pieces) {
    const isLarge = piece.length >= sentBytesMin;
    if (bytes >= sentBytesMin || isLarge && bytes > 0) {
      yield Buffer.concat(small);
      [small, bytes] = [[], 0];
    }
    if (isLarge) yield piece;
    else {
      small.push(piece);
      bytes += piece.length;
    }
  }
  if (bytes > 0) yield Buffer.concat(small);
}
