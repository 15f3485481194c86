// The clients of a run. They store, delete and read files at random members, and know what each
// name may hold. They check the invariants that a client can see: right bytes, and honest counts.

import { Buffer } from "node:buffer";
import { hasCode } from "../../../shared/base/errors.ts";
import { chunkBytesDefault, chunkBytesLarge } from "../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../shared/blocks/cid.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { hashBlock } from "../../../server/engine/blocks/block_hash.ts";
import { holdersOf } from "../../../server/engine/blocks/holders.ts";
import type { OpenFile } from "../../../server/engine/files/read_results.ts";
import { gathered, pieces, testBytes } from "../../unit/server/engine/blocks/test_pool.ts";
import type { Process } from "./process.ts";
import type { World } from "./world.ts";

/** The size of a deleted file. */
const absent = -1;

/** The files of one run. A content is known by its size, which is just enough for shards. */
export class Clients {
  readonly names = ["d/a", "d/b", "d/c", "d/d"];
  readonly #world: World;
  readonly #contents = new Map<number, Uint8Array>();
  /** What a name may hold: one content, unless an outcome is unknown. */
  readonly #possible = new Map(this.names.map((name) => [name, [absent]]));

  constructor(world: World) {
    this.#world = world;
  }

  /** One client works on one name until `stop`. */
  async work(name: string, stop: AbortSignal): Promise<void> {
    const { prng } = this.#world;
    for (;;) {
      await waitFor(prng.between(0, 30_000), stop);
      if (stop.aborted) return;
      if (prng.chance(0.3)) await this.change(name, { deletes: prng.chance(0.2) });
      else await this.#at("read", (process) => this.#read(process, name));
    }
  }

  /** Stores or deletes a file. */
  async change(name: string, { deletes = false } = {}): Promise<void> {
    const bytes = deletes ? undefined : this.#newContent();
    const size = bytes?.length ?? absent;
    this.#possible.get(name)?.push(size);
    const isDone = await this.#at("change", async ({ pool }) => {
      if (bytes === undefined) await pool.remove(name);
      else await pool.push(pieces(bytes), { name, chunkBytes: chunkBytesDefault });
    });
    if (isDone) this.#possible.set(name, [size]);
  }

  /** Invariant 3: each file is read by name, by range and by CID. */
  async readAll(): Promise<void> {
    const { prng } = this.#world;
    for (const name of this.names) {
      const isRead = await this.#at("read", async (process) => {
        const file = await this.#read(process, name);
        if (file === undefined) return;
        const { cid, size } = file.info;
        const start = prng.int(size);
        await this.#compare(file, {
          start,
          end: Math.min(size, start + 1 + prng.int(2 * chunkBytesDefault)),
        });
        await this.#compare(await process.pool.openCid(cid), { start: 0, end: size });
      });
      if (!isRead) this.#world.complain(3, `${name} cannot be read`);
    }
  }

  /** Invariant 5: no count is higher than the different shards that there are, minus k-1. */
  async count(name: string): Promise<void> {
    const { judge, registers } = this.#world;
    const entry = registers.get(name);
    const leaves = entry === undefined ? [] : judge.storedIn(entry);
    if (leaves.length === 0) return;
    // Nodes die and start while the count runs. Each that ran in that time may count.
    const [seen, beganAt] = [leaves.map(() => new Set<unknown>()), performance.now()];
    const look = () =>
      leaves.map(({ id }, at) => {
        for (const disk of this.#world.answering(beganAt)) {
          if (disk.holds(id)) seen[at]?.add(disk.pointOf(id) ?? disk);
        }
        return seen[at]?.size ?? 0;
      });
    look();
    await this.#at("count", async ({ pool, blocks }) => {
      const [{ replicas: { least } }, holders] = await Promise.all([
        pool.stat(name),
        holdersOf(blocks, leaves.map(({ id }) => id), { lease: false }),
      ]);
      if (registers.get(name) !== entry) return;
      const most = look();
      const copies = Math.max(0, Math.min(...most) - (leaves[0]?.need ?? 1) + 1);
      const told = holders.map(({ length }) => length);
      if (least <= copies && told.every((count, at) => count <= (most[at] ?? 0))) return;
      this.#world.complain(5, `${name} counts ${least} copies on ${told} nodes, but has ${most}`);
    });
  }

  /** @returns undefined for a name without a file */
  async #read({ pool }: Process, name: string): Promise<OpenFile | undefined> {
    const file = await pool.open(name).catch((error) => {
      if (!hasCode(error, "not_found")) throw error;
    });
    const size = file?.info.size ?? absent;
    const possible = this.#possible.get(name);
    if (!possible?.includes(size)) this.#world.complain(3, `${name} is ${size}, not ${possible}`);
    if (file) await this.#compare(file, { start: 0, end: size });
    return file ?? undefined;
  }

  /** Invariant 6: no wrong byte reaches a client. */
  async #compare(file: OpenFile, range: { start: number; end: number }): Promise<void> {
    const due = this.#contents.get(file.info.size)?.subarray(range.start, range.end);
    if (due !== undefined && Buffer.compare(await gathered(file.read(range)), due) === 0) return;
    this.#world.complain(6, `a client got wrong bytes of ${file.info.cid}`);
  }

  #newContent(): Uint8Array {
    const size = chunkBytesLarge + 1_000 + this.#contents.size;
    const bytes = testBytes(size, size);
    const leaves = Array.from({ length: Math.ceil(size / chunkBytesDefault) }, (_, at) => {
      const leaf = bytes.subarray(at * chunkBytesDefault, (at + 1) * chunkBytesDefault);
      return cidOfDigest(hashBlock(leaf), "raw");
    });
    this.#contents.set(size, bytes);
    this.#world.judge.leavesBySize.set(size, leaves);
    return bytes;
  }

  /** Sends a request to some member. @returns false if it was refused, or its node died */
  async #at(what: string, request: (process: Process) => Promise<unknown>): Promise<boolean> {
    const process = this.#world.prng.pick(this.#world.running());
    return process !== undefined && await this.#world.tried(what, { process, request });
  }
}
