// A push cuts the incoming bytes into blocks, hashes them, builds a DAG and sends each block to R
// nodes. When the window is full, the client has to wait. So memory stays small for any file size.
// The caller writes the record that names the result.
//
//   body -> chunker -> hash -> DAG builder -> place (R nodes, stand-ins) -> recount -> result
//
// A file of 1 MiB or more gets blocks of 1 MiB, since a push costs by blocks more than by bytes.
// Blocks that the pool has already are not sent. With a code, leaves become shards, unless the
// file is small or too few members can take one. The result says which form was stored.
//
// Invariant: a push succeeds only if `least` distinct live nodes hold each block durably. It counts
// them again just before the answer. A failed push names nothing; the collector removes its blocks.

import { createHash } from "node:crypto";
import { assert } from "../../../shared/base/assert.ts";
import { codedBytesMin } from "../../../shared/base/code_limits.ts";
import { type ErrorCode, SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import {
  chunkBytesLarge,
  pushWindowBlocks,
  replicasDefault,
  replicasMax,
  transferWindowBytes,
} from "../../../shared/base/limits.ts";
import { createChunker } from "../../../shared/blocks/chunker.ts";
import { cidOfDigest } from "../../../shared/blocks/cid.ts";
import { chunkBytesOf, linksMaxOf } from "../../../shared/blocks/file_layout.ts";
import { createDagBuilder, type DagBuilder } from "../../../shared/blocks/dag_builder.ts";
import { needPossible } from "../../../shared/upkeep/replication/push_rule.ts";
import { needForSize } from "../../../shared/blocks/shard_id.ts";
import { hashBlock } from "./block_hash.ts";
import { Bursts } from "./bursts.ts";
import type { HoldersPorts } from "./holders.ts";
import type { LinkedContent } from "./link.ts";
import { shardTakers, usableRemotes } from "./place.ts";
import { SentCopies } from "./send_copies.ts";
import type { TransferShare, TransferShares } from "./transfer_shares.ts";
import { freeBehind } from "../../platform/net/sockets/socket_buffers.ts";
import { orAborted } from "../../../shared/peer/wait.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";

export interface PushPorts extends HoldersPorts {
  readonly shares: TransferShares;
}

/** How content comes, and how it is stored. */
export interface ContentOptions {
  /** 256 KiB or 1 MiB; by default the file's size decides. The CID depends on it. */
  readonly chunkBytes?: number | undefined;
  /** The announced length, to refuse early (413, 507). Any other length is an error. */
  readonly contentLength?: number | undefined;
  /** RFC 9530: algorithm and expected digest, checked before the record is written. */
  readonly digests?:
    | readonly {
      readonly algorithm: "sha-256" | "sha-512";
      readonly digest: Uint8Array;
    }[]
    | undefined;
}

export interface BytesPushOptions extends ContentOptions {
  readonly replicas?: number;
  /** The k of the code k+m, with `replicas` as m+1. By default 1: copies. */
  readonly need?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** What was stored. */
export interface BytesPushResult extends LinkedContent {
  readonly root: Cid;
}

/**
 * Stores a stream as a file's blocks. It frees pieces from a socket (socket_buffers.ts).
 * @throws {SkyringError} short_body, digest_mismatch, too_few_copies, full, bad_request (more bytes
 * than announced), disk_failed; the body's own error; the signal's reason
 */
export async function pushBytes(
  ports: PushPorts,
  body: AsyncIterable<Uint8Array>,
  options: BytesPushOptions = {},
): Promise<BytesPushResult> {
  options.signal?.throwIfAborted();
  const { need = 1, replicas = replicasDefault, contentLength } = options;
  const possible = need === 1 ? 1 : needPossible({ need, replicas }, shardTakers(ports.ring).roomy);
  const { size, whole } = possible > 1 && contentLength === undefined
    ? await orAborted(measured(body), options.signal)
    : { size: contentLength ?? Infinity, whole: body };
  const push = new Push(ports, { ...options, need: needForSize(size, possible) });
  try {
    return await orAborted(push.run(whole), push.signal);
  } finally {
    await push.stop();
  }
}

/** Reads as much of a body as tells whether it is small. `whole` gives all its bytes again. */
async function measured(
  body: AsyncIterable<Uint8Array>,
): Promise<{ readonly size: number; readonly whole: AsyncIterable<Uint8Array> }> {
  const rest = body[Symbol.asyncIterator]();
  const start: IteratorResult<Uint8Array>[] = [];
  let size = 0;
  while (size < codedBytesMin && !start.at(-1)?.done) {
    const next = await rest.next();
    // The body may use a piece's memory again for the next one.
    start.push(next.done ? next : { value: new Uint8Array(next.value) });
    size += next.done ? 0 : next.value.length;
  }
  const again: AsyncIterator<Uint8Array> = {
    next: async () => start.shift() ?? await rest.next(),
    return: async () => await rest.return?.() ?? { done: true, value: undefined },
  };
  return { size, whole: { [Symbol.asyncIterator]: () => again } };
}

class Push {
  /** Aborts when the push fails, or its caller leaves. */
  readonly signal: AbortSignal;
  readonly #ports: PushPorts;
  readonly #options: BytesPushOptions;
  readonly #copies: SentCopies;
  readonly #share: TransferShare;
  readonly #window = new Semaphore(() => this.#windowBlocks());
  readonly #bursts: Bursts;
  readonly #placing = new Set<Promise<void>>();
  /** Recently placed blocks, so that a repeated one (zeros, padding) is sent once. */
  readonly #recent = new Set<Cid>();
  #chunkBytes: number;
  #placedBytes = 0;
  /** Made with the first leaf, when the chunk size is known. */
  #builder: DagBuilder | undefined;
  #body: AsyncIterator<Uint8Array> | undefined;

  constructor(ports: PushPorts, options: BytesPushOptions) {
    const replicas = options.replicas ?? replicasDefault;
    assert(replicas >= 1 && replicas <= replicasMax, "replicas were checked at the door");
    this.#ports = ports;
    this.#options = options;
    this.#chunkBytes = options.chunkBytes ?? chunkBytesOf(options.contentLength ?? Infinity);
    this.#share = ports.shares.join();
    this.#bursts = new Bursts(ports.clock);
    this.#copies = new SentCopies(ports, { replicas, need: options.need, signal: options.signal });
    this.signal = this.#copies.signal;
  }

  async run(body: AsyncIterable<Uint8Array>): Promise<BytesPushResult> {
    const dag = (await this.#take(body)).finish();
    this.#bursts.release();
    for (const inner of dag.inner) await this.#place(inner.cid, inner.bytes);
    while (this.#placing.size > 0) await Promise.all(this.#placing);
    this.signal.throwIfAborted();
    const { least, zones } = await this.#copies.settle();
    const { root, size, leaves } = dag;
    const { need = 1 } = this.#options;
    return { root, size, need, blocks: leaves, chunkBytes: this.#chunkBytes, least, zones };
  }

  /** Ends everything that still runs and waits for it. */
  async stop(): Promise<void> {
    const stopped = this.#copies.stop();
    this.#bursts.release();
    this.#share.leave();
    // Not awaited: a body that waits for its client would delay the error for ever.
    this.#body?.return?.().catch(() => undefined);
    await stopped;
    await Promise.allSettled(this.#placing);
  }

  #windowBlocks(): number {
    if (this.signal.aborted) return pushWindowBlocks;
    const blocks = Math.floor(this.#share.windowBytes() / this.#chunkBytes);
    return Math.min(pushWindowBlocks, Math.max(1, blocks));
  }

  /**
   * How many leaves are sent together. The first window is sent at once, so that a short upload
   * never waits. Distant holders get a steady flow, because their connections must stay busy.
   */
  #burstLeaves(): number {
    const { ring, exchange } = this.#ports;
    if (this.#placedBytes <= transferWindowBytes || !this.#share.allowsBursts()) return 1;
    if (usableRemotes(ring).some((peer) => exchange.minRoundTripMs?.(peer))) return 1;
    // The other half of the window keeps the holders busy meanwhile.
    return Math.floor(this.#windowBlocks() / 2);
  }

  /** Reads the whole body through chunker and hash, and checks length and digests. */
  async #take(body: AsyncIterable<Uint8Array>): Promise<DagBuilder> {
    const { buffers } = this.#ports;
    const { contentLength = Infinity } = this.#options;
    const chunker = createChunker({
      // Hundreds of small files may come at once. One byte more keeps each for end().
      chunkBytes: Math.min(this.#chunkBytes, contentLength + 1),
      allocate: (bytes) => buffers?.take(bytes) ?? Buffer.allocUnsafeSlow(bytes),
    });
    const hashes = (this.#options.digests ?? []).map(({ algorithm, digest }) => ({
      algorithm,
      digest,
      hash: createHash(algorithm.replace("-", "")),
    }));
    let received = 0;
    let adding: Promise<void> | undefined;
    const iterator = this.#body = body[Symbol.asyncIterator]();
    for (let next = await iterator.next(); !next.done; next = await iterator.next()) {
      this.signal.throwIfAborted();
      const piece = next.value;
      received += piece.length;
      if (received > contentLength) {
        throw failure("bad_request", `received more than the declared ${contentLength} bytes`);
      }
      for (const { hash } of hashes) hash.update(piece);
      const chunks = chunker.push(piece);
      freeBehind(piece);
      for (const chunk of chunks) {
        await adding;
        adding = this.#leaf(chunk);
        adding.catch((cause) => this.#copies.fail(cause));
        // Read the next leaf while another thread hashes this one, unless memory is short.
        if (this.#placing.size + 1 >= this.#windowBlocks()) await adding;
      }
    }
    await adding;
    if (received < contentLength && contentLength !== Infinity) {
      throw failure("short_body", `received ${received} of ${contentLength} bytes`, {
        received,
        expected: contentLength,
      });
    }
    for (const { hash, digest, algorithm } of hashes) {
      if (!hash.digest().equals(digest)) {
        throw failure("digest_mismatch", `its ${algorithm} does not match the declared checksum`, {
          algorithm,
        });
      }
    }
    const last = chunker.end();
    if (last !== undefined) await this.#tail(last);
    return this.#dag();
  }

  /** The last chunk. If it is the whole file, the file is small after all. */
  async #tail(chunk: Uint8Array): Promise<void> {
    if (this.#builder === undefined) {
      this.#chunkBytes = this.#options.chunkBytes ?? chunkBytesOf(chunk.length);
    }
    for (let at = 0; at === 0 || at < chunk.length; at += this.#chunkBytes) {
      await this.#leaf(chunk.slice(at, at + this.#chunkBytes));
    }
    this.#ports.buffers?.free(chunk);
  }

  #dag(): DagBuilder {
    return this.#builder ??= createDagBuilder({
      linksMax: linksMaxOf(this.#chunkBytes),
      hash: hashBlock,
    });
  }

  async #leaf(bytes: Uint8Array): Promise<void> {
    const cid = cidOfDigest(await (this.#ports.hash ?? hashBlock)(bytes), "raw");
    await this.#place(cid, bytes);
    for (const inner of this.#dag().add({ cid, size: bytes.length })) {
      await this.#place(inner.cid, inner.bytes);
    }
  }

  /** Waits for a part of the window, and places a block with it. */
  async #place(cid: Cid, bytes: Uint8Array): Promise<void> {
    const release = await this.#window.take();
    this.signal.throwIfAborted();
    if (this.#recent.has(cid)) {
      this.#ports.buffers?.free(bytes);
      return release();
    }
    this.#recent.add(cid);
    if (this.#recent.size > pushWindowBlocks * 4) {
      const [eldest] = this.#recent;
      if (eldest !== undefined) this.#recent.delete(eldest);
    }
    // For other blocks and for small files, a question would cost as much as they do.
    const isSmall = (this.#options.contentLength ?? Infinity) < chunkBytesLarge;
    const maybePresent = bytes.length === this.#chunkBytes && !isSmall;
    const row = this.#copies.add(cid);
    const send = (): Promise<boolean> => this.#copies.send(row, bytes, { maybePresent });
    this.#placedBytes += bytes.length;
    const leaves = maybePresent ? this.#burstLeaves() : 1;
    const placing = (leaves > 1 ? this.#bursts.join(leaves).then(send) : send())
      .then((settled) => {
        if (settled) this.#ports.buffers?.free(bytes);
      }).catch((cause) => this.#copies.fail(cause)).finally(() => {
        this.#placing.delete(placing);
        release();
      });
    this.#placing.add(placing);
  }
}

function failure(
  code: ErrorCode,
  state: string,
  data: Record<string, string | number> = {},
): SkyringError {
  return new SkyringError(code, `Cannot store file: ${state}`, { data });
}
