// Writes generated files straight into the data folders of a stopped pool: blocks, registers,
// catalog and block references. The result is valid only for one or three nodes, where every node
// stores and votes on everything. The nodes build their file indexes, as they do after an upgrade.

import assert from "node:assert/strict";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { addBlock, markIndexed } from "../../server/engine/blocks/store/block_index.ts";
import { headerOf, placeAt } from "../../server/engine/blocks/store/segment_format.ts";
import { ballotOf } from "../../server/engine/cluster/consensus/ballot_bytes.ts";
import { registerStatements } from "../../server/engine/cluster/consensus/register_statements.ts";
import { ringPlacement } from "../../server/engine/cluster/consensus/ring_placement.ts";
import { putEntry } from "../../server/engine/names/catalog_table.ts";
import {
  contentsByHash,
  recordHashOf,
} from "../../server/engine/upkeep/replication/references/reference_feed.ts";
import { referenceFileName } from "../../server/engine/upkeep/replication/references/reference_file.ts";
import {
  addUse,
  putRoot,
} from "../../server/engine/upkeep/replication/references/reference_rows.ts";
import type { Statement } from "../../server/platform/disk/database.ts";
import { blocksFolder } from "../../server/platform/disk/disk_space.ts";
import { databaseFile } from "../../server/platform/disk/renewal.ts";
import { bindable, cacheStatements } from "../../server/platform/disk/sqlite_statement.ts";
import { segmentBytesMax } from "../../shared/base/disk_limits.ts";
import { registerKey } from "../../shared/cluster/consensus/register_key.ts";
import type { Ballot } from "../../shared/cluster/consensus/value.ts";
import { fileKey } from "../../shared/files/file_record.ts";
import { markOf } from "../../shared/names/catalog_entry.ts";
import { contentsOf, pastContentsOf } from "../../shared/upkeep/replication/contents.ts";
import type { AgedRecord } from "../aged/aged_records.ts";

/**
 * The first IDs for generated segment files and for the database rows of files' root blocks. Both
 * are higher than any ID that the nodes have already used.
 */
const [firstSegment, firstRoot] = [10, 1_000_000];

/** Writes the records to the first node's data folder, and copies the rows to the other nodes. */
export function writeRecords(folders: readonly string[], records: Iterable<AgedRecord>): void {
  const [first = "", ...others] = folders;
  {
    using database = openForImport(first);
    const prepare = cacheStatements(database);
    // Reuse a real consensus ballot of this pool as the version of every generated record.
    const row = prepare("SELECT accepted FROM register_row WHERE accepted IS NOT NULL").get();
    const version = ballotOf(row?.["accepted"] as Uint8Array);
    assert.ok(version);
    for (const { sql, params } of importStatements(records, { folders, version })) {
      prepare(sql).run(...params.map(bindable));
    }
    database.exec("COMMIT");
  }
  for (const folder of others) {
    using database = openForImport(folder);
    database.prepare("ATTACH ? AS source").run(join(first, databaseFile));
    database.prepare("ATTACH ? AS source_refs").run(join(first, referenceFileName));
    database.exec(`INSERT OR IGNORE INTO catalog SELECT * FROM source.catalog;
      INSERT OR IGNORE INTO register_row SELECT * FROM source.register_row;
      INSERT INTO blocks SELECT * FROM source.blocks WHERE place >> 32 >= ${firstSegment};
      UPDATE indexed SET place = (SELECT place FROM source.indexed);
      INSERT INTO roots SELECT * FROM source_refs.roots WHERE root >= ${firstRoot};
      INSERT INTO uses SELECT * FROM source_refs.uses WHERE root >= ${firstRoot};
      COMMIT`);
  }
}

/** Opens both databases of a node in one transaction, without a journal. */
function openForImport(folder: string): DatabaseSync {
  const database = new DatabaseSync(join(folder, databaseFile));
  database.prepare("ATTACH ? AS refs").run(join(folder, referenceFileName));
  for (const name of ["main", "refs"]) {
    database.exec(`PRAGMA ${name}.journal_mode = OFF; PRAGMA ${name}.cache_size = -500000`);
  }
  database.exec("BEGIN");
  return database;
}

/**
 * Yields the SQL statements that insert `records`. As a side effect, writes the records' blocks to
 * each node's data folder.
 */
function* importStatements(
  records: Iterable<AgedRecord>,
  { folders, version }: { readonly folders: readonly string[]; readonly version: Ballot },
): Generator<Statement> {
  const [buffer, now] = [new Uint8Array(segmentBytesMax), Date.now()];
  let [segment, end, root] = [firstSegment, 0, firstRoot];
  const writeSegment = () => {
    for (const folder of folders) {
      const path = join(blocksFolder(folder), "segments", String(segment));
      Deno.writeFileSync(path, buffer.subarray(0, end));
    }
    return markIndexed(placeAt(segment, end));
  };
  for (const { name, deleted, body, changedAt, cid, content: bytes } of records) {
    const stamp = [changedAt, 0] as const;
    const value = { deleted, body, version, n: 1, recent: [version], stamp };
    const entry = { key: fileKey(name), value };
    const [key, mark] = [registerKey(entry.key), markOf(entry)];
    const row = { key, promised: version, accepted: version, value };
    yield putEntry(entry, mark);
    yield* registerStatements([{ kind: "row", slot: ringPlacement.slotOf(key), row }]);
    const contents = contentsByHash([...contentsOf(entry), ...pastContentsOf(entry, 0)]);
    for (const [content, { size, replicas, replacedAt = null }] of contents) {
      const record = recordHashOf(entry);
      yield putRoot({ ...mark, root, record, content, replacedAt, isWhole: 1 });
      yield addUse({ cid, replicas, bytes: size, root: root++ });
    }
    if (bytes.length === 0) continue;
    const header = headerOf({ cid, bytes });
    if (end + header.length + bytes.length > buffer.length) {
      yield writeSegment();
      [segment, end] = [segment + 1, 0];
    }
    const [place, times] = [placeAt(segment, end), { touchedAt: now, verifiedAt: now }];
    yield addBlock({ cid, bytes: bytes.length, kind: "leaf", place, ...times });
    buffer.set(header, end);
    buffer.set(bytes, end + header.length);
    end += header.length + bytes.length;
  }
  yield writeSegment();
}
