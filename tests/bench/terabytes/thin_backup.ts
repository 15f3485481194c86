// A backup with as many packs as a real one of its size, but with one tiny leaf in each instead of
// 16. Packs and their indexes are computed when they are read, so 20 TiB are quick to build.

import { Buffer } from "node:buffer";
import { gzipSync } from "node:zlib";
import { type BackupKey, seal } from "../../../server/backup/packs/backup_key.ts";
import { PackBackup } from "../../../server/backup/packs/pack_backup.ts";
import {
  MemoryStore,
  modelFile,
  modelLeaf,
  ModelPool,
} from "../../unit/server/backup/backup_model.ts";

const packsPerGib = 64;
const photosPerGib = 8;
const filmLeaves = packsPerGib - photosPerGib;
const packsPerMergedIndex = 8_192;
const sealedLeafBytes = 60;
const writtenAt = Date.UTC(2026, 0);
/** The end of a computed pack's ID is its number. */
const computedName = /^(packs|index)\/.{11}0{16}(.{8})$/;

/** Builds the pool, and a backup that has all its leaves but no run. */
export async function fillThinModel(gib: number, key: BackupKey) {
  const pool = new ModelPool();
  const store = new ThinStore(gib * packsPerGib, key);
  await new PackBackup(store, key).create();
  const packs = [];
  let number = 0;
  for (let at = 0; at < gib; at++) {
    for (const file of filesOfGib(at)) {
      pool.add({ record: file.record, inner: file.inner, leaves: [] });
      for (const { cid } of file.leaves) {
        packs.push({ id: idOf(number++), indexBytes: store.indexBytes, ...indexOf(cid) });
      }
    }
    if (packs.length < packsPerMergedIndex && at < gib - 1) continue;
    const name = `merged/${String(at).padStart(10, "0")}-${"0".repeat(32)}`;
    await store.write(name, key.sealDocument(name, { obsolete: [], packs: packs.splice(0) }));
  }
  return { pool, store };
}

class ThinStore extends MemoryStore {
  readonly indexBytes: number;
  readonly #ids: string[];

  constructor(packs: number, readonly key: BackupKey) {
    super();
    this.#ids = Array.from({ length: packs }, (_, number) => idOf(number)).sort();
    this.indexBytes = this.get(`index/${idOf(0)}`).bytes.length;
  }

  override names(prefix: string): string[] {
    return ["packs/", "index/"].filter((folder) => folder.startsWith(prefix))
      .flatMap((folder) => this.#ids.map((id) => folder + id)).concat(super.names(prefix));
  }

  override has(name: string): boolean {
    return computedName.test(name) || super.has(name);
  }

  override describe(name: string) {
    if (!computedName.test(name)) return super.describe(name);
    const bytes = name.startsWith("packs/") ? sealedLeafBytes : this.indexBytes;
    return { name, bytes, writtenAt };
  }

  override get(name: string) {
    const [, kind, digits] = computedName.exec(name) ?? [];
    if (kind === undefined) return super.get(name);
    const { cid, bytes } = leafOfPack(parseInt(digits, 16));
    const key = this.key.keyFor(name);
    // Without compression, all indexes have the same size.
    const pieces = kind === "packs"
      ? seal(bytes, { key, label: cid })
      : seal(gzipSync(JSON.stringify(indexOf(cid)), { level: 0 }), { key });
    return { bytes: Buffer.concat(pieces), writtenAt, lockedUntil: 0 };
  }
}

function filesOfGib(at: number) {
  return [
    modelFile(`films/${at}`, filmLeaves),
    ...Array.from({ length: photosPerGib }, (_, one) => modelFile(`photos/${at}/${one}`, 1)),
  ];
}

function leafOfPack(number: number) {
  const gib = Math.floor(number / packsPerGib);
  const at = number % packsPerGib;
  return at < filmLeaves
    ? modelLeaf(`films/${gib}`, at)
    : modelLeaf(`photos/${gib}/${at - filmLeaves}`, 0);
}

function indexOf(cid: string) {
  return { at: writtenAt, blocks: [[cid, 0, sealedLeafBytes]] };
}

/** As with random IDs, the order of a listing is unrelated to the order of writing. */
function idOf(number: number): string {
  const start = (Math.imul(number, 0x9e3779b1) >>> 0).toString(16).padStart(8, "0");
  return `${start.slice(0, 2)}/${start}${number.toString(16).padStart(24, "0")}`;
}
