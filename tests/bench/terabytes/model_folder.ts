// Adds files to the data folder of a stopped node, as if they had been uploaded. The folder gets
// all their rows, segments and inner blocks. Leaves are holes in sparse files, with matching CRCs,
// so a node finds one corrupt only if it hashes it.
//
// An outline is built several times as fast, and serves only to measure starts and memory. Its
// leaves have made-up CIDs in ascending order, and no inner block or reference lists them.

import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { DatabaseSync } from "node:sqlite";
import { inflateSync } from "node:zlib";
import {
  markIndexed,
  placeBlock,
  putSums,
} from "../../../server/engine/blocks/store/block_index.ts";
import { makeSums } from "../../../server/engine/blocks/store/block_sums.ts";
import {
  headerOf,
  placeAt,
  recordHeaderBytes,
} from "../../../server/engine/blocks/store/segment_format.ts";
import { ballotOf } from "../../../server/engine/cluster/consensus/ballot_bytes.ts";
import { registerStatements } from "../../../server/engine/cluster/consensus/register_statements.ts";
import { ringPlacement } from "../../../server/engine/cluster/consensus/ring_placement.ts";
import { putEntry } from "../../../server/engine/names/catalog_table.ts";
import {
  contentsByHash,
  recordHashOf,
} from "../../../server/engine/upkeep/replication/references/reference_feed.ts";
import {
  addUse,
  putRoot,
  save,
} from "../../../server/engine/upkeep/replication/references/reference_rows.ts";
import type { Statement } from "../../../server/platform/disk/database.ts";
import { bindable, cacheStatements } from "../../../server/platform/disk/sqlite_statement.ts";
import { segmentBytesMax } from "../../../shared/base/disk_limits.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { MiB } from "../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../shared/blocks/cid.ts";
import { encodeFileNode } from "../../../shared/blocks/unixfs.ts";
import { registerKey } from "../../../shared/cluster/consensus/register_key.ts";
import { encodeEntry, noEntry } from "../../../shared/files/file_entry.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import { markOf } from "../../../shared/names/catalog_entry.ts";
import { contentsOf } from "../../../shared/upkeep/replication/contents.ts";

const linksMax = 1_024;
const replicas = 3;
const anyLeaf = cidOfDigest(new Uint8Array(32), "raw");
const leafSums = makeSums(anyLeaf, new Uint8Array(MiB)) ?? assert.fail();
const leafRecordBytes = recordHeaderBytes + MiB;

/** A file of so many leaves of 1 MiB. */
export interface ModelFile {
  readonly name: string;
  readonly blocks: number;
}

type Link = Parameters<typeof encodeFileNode>[0][number];

/** The name of the model's largest file. It has a quarter of the bytes, up to 128 GiB. */
export const hugeFile = "images/huge.img";

/** The huge file, and for each further 16 GiB, `videos/N/0..15.mp4` and `photos/N/0..63.jpg`. */
export function* modelFiles(gib: number): Generator<ModelFile> {
  const hugeGib = Math.min(128, gib / 4);
  yield { name: hugeFile, blocks: hugeGib * 1_024 };
  for (let folder = 0; folder < (gib - hugeGib) / 16; folder++) {
    for (let at = 0; at < 16; at++) yield { name: `videos/${folder}/${at}.mp4`, blocks: 1_000 };
    for (let at = 0; at < 64; at++) yield { name: `photos/${folder}/${at}.jpg`, blocks: 6 };
  }
}

/** Adds files to a data folder that already has at least one. */
export function fillFolder(
  data: string,
  files: Iterable<ModelFile>,
  { isOutline = false } = {},
): void {
  const filler = new Filler(data, isOutline);
  for (const file of files) filler.addFile(file);
  filler.finish();
}

/** A number as letters that are valid in a CID, and that sort as the numbers do. */
function lettersOf(number: number, length: number): string {
  return String(number).padStart(length, "0").replace(
    /\d/g,
    (digit) => "abcdefghij".charAt(+digit),
  );
}

class Filler {
  readonly #isOutline: boolean;
  #outlinedRuns = 0;
  readonly #data: string;
  readonly #database: DatabaseSync;
  readonly #prepare: ReturnType<typeof cacheStatements>;
  readonly #now = Date.now();
  #segment: number;
  #file: Deno.FsFile;
  #end = 0;
  #root: number;
  #lastPlace = "";

  constructor(data: string, isOutline: boolean) {
    this.#isOutline = isOutline;
    this.#data = data;
    this.#database = new DatabaseSync(`${data}/skyring.db`);
    this.#database.prepare("ATTACH ? AS refs").run(`${data}/references.db`);
    for (const name of ["main", "refs"]) {
      this.#database.exec(
        `PRAGMA ${name}.journal_mode = MEMORY; PRAGMA ${name}.synchronous = OFF;
        PRAGMA ${name}.cache_size = ${isOutline ? -100_000 : -2_000_000}`,
      );
    }
    this.#database.exec("PRAGMA temp_store = MEMORY; BEGIN");
    this.#prepare = cacheStatements(this.#database);
    this.#database.exec("CREATE TEMP TABLE cid_endings (at INTEGER PRIMARY KEY, ending TEXT)");
    for (let at = 0; at < segmentBytesMax / MiB; at++) {
      this.#run({
        sql: "INSERT INTO cid_endings VALUES (?, ?)",
        params: [at, lettersOf(10 * at, 8)],
      });
    }
    this.#segment = this.#value("SELECT max(id) + 1 FROM segments");
    this.#root = this.#value("SELECT max(root) FROM roots");
    this.#file = Deno.createSync(`${data}/blocks/segments/${this.#segment}`);
  }

  addFile({ name, blocks }: ModelFile): void {
    const root = ++this.#root;
    const { cid, size } = this.#addTree(blocks);
    const current = { cid, size, blocks, chunkBytes: MiB, replicas, writer: "node-1" };
    const { deleted, body } = encodeEntry({ ...noEntry, current });
    const version = ballotOf(
      this.#value("SELECT accepted FROM register_row WHERE accepted IS NOT NULL"),
    );
    const stamp = [this.#now - 600_000, 0] as const;
    const value = { deleted, body, version, n: 1, recent: [version], stamp };
    const entry = { key: fileKey(name), value };
    const mark = markOf(entry);
    const row = { key: registerKey(entry.key), promised: version, accepted: version, value };
    const [content = 0] = contentsByHash(contentsOf(entry)).keys();
    this.#run(
      putEntry(entry, mark),
      ...registerStatements([{ kind: "row", slot: ringPlacement.slotOf(row.key), row }]),
      putRoot({
        ...mark,
        root,
        record: recordHashOf(entry),
        content,
        replacedAt: null,
        isWhole: 1,
      }),
    );
  }

  finish(): void {
    // Compaction would read the leaves of a last segment that is not full.
    const sql = "UPDATE segments SET used = ? WHERE id = ?";
    this.#run({ sql, params: [segmentBytesMax, this.#segment] });
    this.#nextSegment();
    this.#file.close();
    // A node that received these blocks has already compared them with its references.
    const saved = inflateSync(
      this.#value<Uint8Array>("SELECT value FROM saved WHERE name = 'state'"),
    );
    const state = { ...JSON.parse(saved.toString()), judgedTo: this.#lastPlace };
    this.#run(save("state", new TextEncoder().encode(JSON.stringify(state))));
    this.#database.exec("COMMIT");
    this.#database.close();
  }

  #addTree(leaves: number): Link {
    const links: Link[] = [];
    if (leaves > linksMax) {
      for (let left = leaves; left > 0; left -= linksMax) {
        links.push(this.#addTree(Math.min(left, linksMax)));
      }
    } else if (this.#isOutline) {
      this.#outlineLeaves(leaves);
      links.push({ cid: cidOfDigest(randomBytes(32), "raw"), size: MiB, totalBytes: MiB });
    } else {
      const digests = randomBytes(32 * leaves);
      for (let at = 0; at < digests.length; at += 32) {
        const cid = cidOfDigest(digests.subarray(at, at + 32), "raw");
        this.#addBlock(cid);
        links.push({ cid, size: MiB, totalBytes: MiB });
      }
    }
    const inner = encodeFileNode(links);
    const cid = cidOfDigest(createHash("sha256").update(inner).digest(), "dag-pb");
    this.#addBlock(cid, inner);
    const totalBytes = links.reduce((sum, link) => sum + link.totalBytes, inner.length);
    return { cid, size: leaves * MiB, totalBytes };
  }

  /** Adds leaves with two statements per segment. */
  #outlineLeaves(leaves: number): void {
    for (let left = leaves; left > 0;) {
      if (this.#end + leafRecordBytes > segmentBytesMax) this.#nextSegment();
      const count = Math.min(left, Math.floor((segmentBytesMax - this.#end) / leafRecordBytes));
      const prefix = `bafkrei${lettersOf(this.#outlinedRuns++, 44)}`;
      const place = placeAt(this.#segment, this.#end);
      this.#run({
        sql: `INSERT INTO blocks SELECT ? || ending, ${MiB}, 0, ? + at * ${leafRecordBytes}, ?, ?
          FROM cid_endings WHERE at < ?`,
        params: [prefix, place, this.#now, this.#now, count],
      }, {
        sql: `INSERT INTO leaf_sums SELECT ? + at * ${leafRecordBytes}, ending, ?
          FROM cid_endings WHERE at < ?`,
        params: [place, leafSums, count],
      });
      this.#end += count * leafRecordBytes;
      left -= count;
    }
  }

  #addBlock(cid: Cid, inner?: Uint8Array): void {
    const bytes = inner?.length ?? MiB;
    if (this.#end + recordHeaderBytes + bytes > segmentBytesMax) this.#nextSegment();
    const place = placeAt(this.#segment, this.#end);
    const kind = inner ? "inner" : "leaf";
    const touchedAt = this.#now - 3_600_000;
    this.#run(
      placeBlock({ cid, bytes, kind, place, touchedAt, verifiedAt: this.#now }),
      addUse({ cid, replicas, root: this.#root, bytes: inner ? 0 : bytes }),
    );
    if (inner) {
      this.#file.seekSync(this.#end, Deno.SeekMode.Start);
      this.#file.writeSync(headerOf({ cid, bytes: inner }));
      this.#file.writeSync(inner);
      this.#lastPlace = `${place} ${cid}`;
    } else this.#run(putSums(cid, leafSums));
    this.#end += recordHeaderBytes + bytes;
  }

  #nextSegment(): void {
    this.#file.truncateSync(this.#end);
    this.#file.close();
    this.#file = Deno.createSync(`${this.#data}/blocks/segments/${++this.#segment}`);
    this.#end = 0;
    this.#run(markIndexed(placeAt(this.#segment, 0)));
  }

  #run(...statements: Statement[]): void {
    for (const { sql, params } of statements) this.#prepare(sql).run(...params.map(bindable));
  }

  #value<Value>(sql: string): Value {
    return Object.values(this.#prepare(sql).get() ?? {})[0] as Value;
  }
}
