// Stand-ins for a large pool and for a backup's store. A leaf has 32 bytes instead of 1 MiB, so a
// valid backup with the packs, indexes and trees of terabytes fits in memory.

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import {
  type ByteRange,
  goneError,
  type ObjectStore,
  type StoredObject,
} from "../../../../server/backup/packs/object_store.ts";
import { jsonOfRecord } from "../../../../server/engine/upkeep/rescue/saved_record.ts";
import { healthAnswer } from "../../../../shared/api/health_answers.ts";
import { statusAnswer } from "../../../../shared/api/node_answers.ts";
import { cidOfDigest } from "../../../../shared/blocks/cid.ts";
import { createDagBuilder } from "../../../../shared/blocks/dag_builder.ts";
import { exampleOf } from "../../../answer_example.ts";
import { recordBody } from "../../../record_bytes.ts";

export type ModelFile = ReturnType<typeof modelFile>;

const hash = (bytes: Uint8Array) => createHash("sha256").update(bytes).digest();

export function modelLeaf(name: string, at: number, leafBytes = 32) {
  const bytes = Buffer.alloc(leafBytes);
  bytes.write(`${name} ${at}`.padEnd(32));
  return { cid: cidOfDigest(hash(bytes), "raw"), bytes };
}

/** A file whose content follows from its name, which has at most 24 characters. */
export function modelFile(name: string, leafCount: number, leafBytes = 32) {
  const builder = createDagBuilder({ linksMax: 1_024, hash });
  const leaves = Array.from({ length: leafCount }, (_, at) => modelLeaf(name, at, leafBytes));
  const inner = leaves.flatMap(({ cid }) => builder.add({ cid, size: leafBytes }));
  const { root: cid, size, inner: top } = builder.finish();
  const body = recordBody({
    cid,
    size,
    blocks: leafCount,
    chunkBytes: 2 ** 20,
    replicas: 3,
    writer: "n",
  });
  const record = {
    key: { kind: "file", name },
    value: { stamp: [1, 0], deleted: false, body },
  } as const;
  return {
    record,
    leaves,
    inner: [...inner, ...top],
    get bytes() {
      return Buffer.concat(leaves.map((leaf) => leaf.bytes));
    },
  };
}

/** Answers the requests of `backup`. It accepts a restore, and discards its data. */
export class ModelPool {
  records: ModelFile["record"][] = [];
  readonly blocks = new Map<string, Uint8Array>();

  add({ record, leaves, inner }: ModelFile): void {
    this.records.push(record);
    for (const { cid, bytes } of [...leaves, ...inner]) this.blocks.set(cid, bytes);
  }

  async answer(request: Request): Promise<Response> {
    const { pathname, searchParams } = new URL(request.url);
    const body = await request.text();
    const [, block] = pathname.split("/api/blocks/");
    if (block !== undefined) return new Response(this.blocks.get(block));
    switch (`${request.method} ${pathname}`) {
      case "GET /api/backup/records": {
        const end = Number(searchParams.get("cursor")) + 1_000;
        const items = this.records.slice(end - 1_000, end).map(jsonOfRecord);
        return Response.json({ items, next: end < this.records.length ? String(end) : null });
      }
      case "POST /api/backup/records":
        return Response.json({
          items: JSON.parse(body).items.map(() => ({ outcome: "restored" })),
        });
      case "POST /api/backup/blocks":
        return new Response(Buffer.concat(
          JSON.parse(body).cids.flatMap((cid: string) => {
            const bytes = this.blocks.get(cid) ?? Buffer.alloc(0);
            const length = Buffer.alloc(4);
            length.writeUInt32BE(bytes.length);
            return [length, bytes];
          }),
        ));
      case "POST /api/backup/keys":
        return Response.json({ keys: { access: [], links: "" } });
      case "GET /api/status":
        return Response.json(exampleOf(statusAnswer, { roster: { lineage: "model" } }));
      case "GET /api/health":
        return Response.json(exampleOf(healthAnswer));
      default:
        return Response.json({ items: [], unreadable: [] });
    }
  }
}

/** Objects in memory, with object lock. */
export class MemoryStore implements ObjectStore {
  readonly name = "memory";
  readonly objects = new Map<
    string,
    { bytes: Uint8Array; writtenAt: number; lockedUntil: number }
  >();
  /** Hears of each request, such as `read index/AB/ID`, and can make it fail. */
  onRequest: (request: string) => void = () => {};
  lockMs = 0;
  #clock = Date.now();

  names(prefix: string): string[] {
    return [...this.objects.keys().filter((name) => name.startsWith(prefix))];
  }

  async *list(prefix: string) {
    this.onRequest(`list ${prefix}`);
    yield this.names(prefix).sort().map((name) => this.describe(name));
  }

  describe(name: string): StoredObject {
    const { bytes, writtenAt } = this.get(name);
    return { name, bytes: bytes.length, writtenAt };
  }

  has(name: string): boolean {
    return this.objects.has(name);
  }

  get(name: string) {
    const object = this.objects.get(name);
    if (object === undefined) throw goneError(name);
    return object;
  }

  async read({ name }: Pick<StoredObject, "name">, range?: ByteRange) {
    await this.onRequest(`read ${name}`);
    const { bytes, lockedUntil } = this.get(name);
    return { bytes: bytes.subarray(range?.start, range?.end), lockedUntil };
  }

  async write(name: string, bytes: Uint8Array) {
    await this.onRequest(`write ${name}`);
    const lockedUntil = this.lockMs && Date.now() + this.lockMs;
    this.objects.set(name, { bytes: Buffer.from(bytes), writtenAt: ++this.#clock, lockedUntil });
    return this.describe(name);
  }

  async remove({ name }: StoredObject) {
    await this.onRequest(`remove ${name}`);
    return this.get(name).lockedUntil <= Date.now() && this.objects.delete(name);
  }

  async retain({ name }: StoredObject, until: number) {
    await this.onRequest(`retain ${name}`);
    if (until < this.get(name).lockedUntil) throw new Error("Cannot shorten a lock");
    this.get(name).lockedUntil = until;
  }

  retentionMs = () => Promise.resolve(this.lockMs);
  blindSpots = () => Promise.resolve({ versions: false, objectLock: false });
  prepare = () => Promise.resolve();
  lock = () =>
    Promise.resolve({ confirm: () => Promise.resolve(), release: () => Promise.resolve() });
}
