import assert from "node:assert/strict";
import { join } from "node:path";
import { encode } from "cborg";
import { asNodeId, asSlot } from "../../../../../../shared/base/ids.ts";
import { valueBytesMax } from "../../../../../../shared/base/limits.ts";
import type { Value } from "../../../../../../shared/cluster/consensus/value.ts";
import { readRegisterPage } from "../../../../../../server/engine/cluster/consensus/committed_rows.ts";
import { consensusMigrations } from "../../../../../../server/engine/cluster/consensus/consensus_tables.ts";
import { registerStatements } from "../../../../../../server/engine/cluster/consensus/register_statements.ts";
import { catalogMigrations } from "../../../../../../server/engine/names/catalog_table.ts";
import { openDatabase } from "../../../../../../server/platform/disk/database.ts";
import { tempFolder } from "../../../../../temp_folder.ts";

Deno.test("readRegisterPage() reads the longest start of a value, and values of old versions", async () => {
  await using folder = await tempFolder();
  const migrations = [catalogMigrations, ...consensusMigrations];
  const database = await openDatabase({ path: join(folder.path, "test.sqlite"), migrations });
  const most = Number.MAX_SAFE_INTEGER;
  const version = [2 ** 32 - 1, 2 ** 48 - 1, asNodeId("N".repeat(128)), 2 ** 32 - 1] as const;
  const value: Value = {
    version,
    n: most,
    stamp: [most, most],
    deleted: true,
    recent: [version],
    body: new Uint8Array(valueBytesMax),
  };
  const row = (key: string) => ({ key, promised: version, accepted: version, value });
  const write = (key: string) =>
    registerStatements([{ kind: "row", slot: asSlot(5), row: row(key) }]);
  await database.write([
    ...write("file\0new"),
    ...write("file\0old"),
    { sql: "UPDATE register_row SET value = ? WHERE key = ?", params: [encode(value), bytes] },
  ]);
  const { rows, next } = readRegisterPage(database, { after: undefined, limit: 3 });
  const head = { version, stampMs: most, deleted: true };
  assert.deepEqual(rows, [{ key: "file\0new", ...head }, { key: "file\0old", ...head }]);
  assert.equal(next, undefined);
  await database.stop();
});

const bytes = new TextEncoder().encode("file\0old");
