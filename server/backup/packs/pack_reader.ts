// Reads blocks out of packs. Blocks of one pack that are wanted at the same time, and lie near each
// other, share a request.
//
// Invariant: a block is given out only if it opens under its CID and its pack's name, and matches
// that CID. A bad copy is passed over for the next one.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { KiB, MiB } from "../../../shared/base/limits.ts";
import { type Span, spansOf } from "../../../shared/base/spans.ts";
import { codecOf } from "../../../shared/blocks/cid.ts";
import { DagWalk, leafPart } from "../../../shared/blocks/dag_reader.ts";
import { matches } from "../../engine/blocks/store/verified_store.ts";
import { type BlockSource, unlessDamaged } from "../../engine/upkeep/rescue/backup_port.ts";
import type { ContentPart } from "../../engine/upkeep/rescue/found_blocks.ts";
import { adoptPiece, discardPiece } from "../../platform/net/sockets/socket_buffers.ts";
import { Batches } from "../../platform/work/batches.ts";
import { Semaphore } from "../../platform/work/semaphore.ts";
import { type BackupKey, unseal } from "./backup_key.ts";
import type { ObjectStore } from "./object_store.ts";
import type { Copy, PackIndex } from "./pack_index.ts";

/** What all parts of an encrypted backup work with. */
export interface PackPorts {
  readonly store: ObjectStore;
  readonly key: BackupKey;
  readonly index: PackIndex;
}

/** Unwanted bytes between two blocks that cost less than another request. */
const gapBytesMax = 128 * KiB;
const requestBytesMax = 4 * MiB;
const requestsAtOnce = 8;
/** A file is read in windows of this size, the next one while the caller takes this one. */
const windowBytes = 8 * MiB;
const windowBlocksMax = 128;
/** Callers limit the bytes that they read ahead, which does not limit the number of tiny blocks. */
const treesAtOnce = 8;

/** The blocks of an encrypted backup. Methods throw as the store, unless they say otherwise. */
export class PackReader implements BlockSource {
  /** Copies that were read, and were not what they should be. */
  badCopies = 0;
  readonly #ports: PackPorts;
  readonly #requests = new Semaphore(() => requestsAtOnce);
  readonly #trees = new Semaphore(() => treesAtOnce);
  readonly #batches = new Batches((_, copies: readonly Copy[]) => this.#readBatch(copies), {
    batchMax: Infinity,
  });

  constructor(ports: PackPorts) {
    this.#ports = ports;
  }

  /** @throws {SkyringError} unavailable without a sound copy */
  async require(cid: Cid): Promise<Uint8Array> {
    const copies = this.#ports.index.copiesOf(cid);
    for (const copy of copies) {
      const bytes = copy.inner ?? await this.readCopy(copy);
      if (bytes !== undefined) return bytes;
    }
    const pack = copies[0]?.pack;
    const data = pack && this.#ports.index.object(`packs/${pack.id}`);
    const text = pack === undefined
      ? `block ${cid} is not in any pack: an index is missing or was modified`
      : `packs/${pack.id} ${data === undefined ? "is missing" : "was modified"}`;
    throw new SkyringError("unavailable", text, { data: { cid } });
  }

  /** Reads the copies of a block from their packs, the newest first, up to a sound one. */
  async soundCopy(cid: Cid): Promise<Copy | undefined> {
    for (const copy of this.#ports.index.copiesOf(cid)) if (await this.readCopy(copy)) return copy;
    return undefined;
  }

  /** The bytes of one copy in its pack; undefined if they are bad, which the index then knows. */
  async readCopy(copy: Copy): Promise<Uint8Array | undefined> {
    if (copy.isBad) return undefined;
    return (await this.#batches.add(copy.pack.id, copy)).get(copy.offset);
  }

  async *read({ cid, size, start = 0, end = size }: ContentPart): AsyncGenerator<Uint8Array> {
    if (codecOf(cid) === "raw") return yield (await this.require(cid)).subarray(start, end);
    using _turn = { [Symbol.dispose]: await this.#trees.take() };
    let begun = Promise.resolve<Uint8Array[]>([]);
    for await (const window of this.#windowsOf({ cid, size, start, end })) {
      const before = begun;
      begun = Promise.all(window.map((read) => read()));
      // Its failure is thrown when its turn has come.
      begun.catch(() => undefined);
      yield* await before;
    }
    yield* await begun;
  }

  async *#windowsOf(
    { cid, ...part }: Required<ContentPart>,
  ): AsyncGenerator<(() => Promise<Uint8Array>)[]> {
    const notFile = () => new SkyringError("corrupt", `${cid} is not a file`);
    const walk = new DagWalk({ root: cid, ...part });
    let [window, bytes] = [[] as (() => Promise<Uint8Array>)[], 0];
    for (let next = walk.next(); next.kind !== "end"; next = walk.next()) {
      const step = next;
      if (step.kind === "refused") throw notFile();
      if (step.kind === "inner") walk.supply(step.cid, await this.require(step.cid));
      else if (step.kind === "data") window.push(() => Promise.resolve(step.bytes));
      else {
        window.push(async () =>
          leafPart(step, await this.require(step.cid)) ?? await Promise.reject(notFile())
        );
      }
      bytes += step.kind === "leaf" ? step.size : step.kind === "data" ? step.bytes.length : 0;
      if (bytes < windowBytes && window.length < windowBlocksMax) continue;
      yield window;
      [window, bytes] = [[], 0];
    }
    yield window;
  }

  /** Copies of one pack. @returns the sound ones by their offsets */
  async #readBatch(copies: readonly Copy[]): Promise<ReadonlyMap<number, Uint8Array>> {
    const requests = Map.groupBy(copies, ({ offset }) => offset);
    const distinct = [...requests.values()].flatMap((same) => same.slice(-1));
    const spans = spansOf(distinct, { gapBytesMax, bytesMax: requestBytesMax });
    const found = new Map<number, Uint8Array>();
    await Promise.all(spans.map((span) => this.#readSpan(span, found)));
    // A block with only one reader may be freed by it, which saves full garbage collections.
    for (const [offset, bytes] of found) if (requests.get(offset)?.length === 1) adoptPiece(bytes);
    return found;
  }

  async #readSpan(
    { start, end, members: copies }: Span<Copy>,
    found: Map<number, Uint8Array>,
  ): Promise<void> {
    const { store, key: backupKey, index } = this.#ports;
    const data = index.object(`packs/${copies[0].pack.id}`);
    if (data === undefined) return;
    const leave = await this.#requests.take();
    const read = await unlessDamaged(store.read(data, { start, end })).finally(leave);
    const key = backupKey.keyFor(data.name);
    for (const copy of copies) {
      const sealed = read?.bytes.subarray(copy.offset - start, copy.offset - start + copy.length);
      const bytes = sealed && unseal(sealed, { key, label: copy.cid });
      if (bytes !== undefined && matches(copy.cid, bytes)) found.set(copy.offset, bytes);
      else {
        this.badCopies++;
        index.markBad(copy);
      }
    }
    if (read !== undefined) discardPiece(read.bytes);
  }
}
