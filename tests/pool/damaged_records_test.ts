// Bits flip in the databases of stopped nodes. No client gets a wrong value or misses a file, and
// each record is repaired from an intact copy, or else named until an admin resets it.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { DatabaseSync } from "node:sqlite";
import { recordsOf, surveySources } from "../../server/engine/upkeep/rescue/salvage.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

const [right, wrong] = ["balance=1000", "balance=9000"];
const [account, ledger] = ["/api/kv/account", "/api/files/books/ledger"];
/** With more copies than voters, even a small value is stored in a block. */
const inRegisters = ["--replicas", "1"];
const isLedger = "instr(key, CAST('books/ledger' AS BLOB))";
/** SQL that changes the last byte of a column. */
const spoil = (column: string) =>
  `${column} = CAST(substr(${column}, 1, length(${column}) - 1) || x'55' AS BLOB)`;
const registerIndex = "sqlite_autoindex_register_row_1";

async function fill(pool: LocalPool): Promise<void> {
  for (const path of [account, ledger, "/api/files/books/other"]) {
    await pool.node(0).json(path, { method: "PUT", body: right });
  }
  await pool.settled();
  await waitFor(5_000);
}

function run(pool: LocalPool, line: string) {
  return runVerb(line.split(" "), { url: pool.node(0).url, token: testToken, folder: pool.folder });
}

async function succeed(pool: LocalPool, line: string): Promise<string> {
  const { code, text } = await run(pool, line);
  assert.equal(code, 0, `${line}: ${text}`);
  return text;
}

/** Replaces a text in the database file, at all places or at the nth. @returns their number */
function flip(node: LocalNode, [from, to]: readonly [string, string], nth?: number): number {
  const path = `${node.folder}/skyring.db`;
  execute(node, "PRAGMA wal_checkpoint(TRUNCATE)");
  const bytes = Buffer.from(Deno.readFileSync(path));
  const places = [...bytes.toString("latin1").matchAll(new RegExp(from, "g"))];
  assert.ok(places.length > 0, `${from} is in the database`);
  for (const [at, { index }] of places.entries()) if ((nth ?? at) === at) bytes.write(to, index);
  Deno.writeFileSync(path, bytes);
  return places.length;
}

/** Replaces a text in the only page of a table or an index. */
function flipIn(node: LocalNode, tree: string, [from, to]: readonly [string, string]): void {
  const path = `${node.folder}/skyring.db`;
  execute(node, "VACUUM; PRAGMA wal_checkpoint(TRUNCATE)");
  const database = new DatabaseSync(path);
  const { start, size } = database.prepare(
    `SELECT (rootpage - 1) * page_size AS start, page_size AS size
     FROM sqlite_schema, pragma_page_size WHERE name = ?`,
  ).get(tree) as Record<"start" | "size", number>;
  database.close();
  const bytes = Buffer.from(Deno.readFileSync(path));
  const page = bytes.subarray(start, start + size);
  assert.ok(page.includes(from), `${from} is in ${tree}`);
  page.write(to, page.indexOf(from));
  Deno.writeFileSync(path, bytes);
}

function execute(node: LocalNode, sql: string): void {
  using database = new DatabaseSync(`${node.folder}/skyring.db`);
  database.exec(sql);
}

async function damage(pool: LocalPool, change: (node: LocalNode) => unknown): Promise<void> {
  await pool.node(0).stop();
  change(pool.node(0));
  await pool.node(0).start();
  await pool.settled({ membersOnly: true });
}

/** Reads until the node has repaired what it needs. Every response is right, or a 503. */
async function assertServed(node: LocalNode): Promise<void> {
  const read = (path: string) =>
    until(path, async () => {
      const response = await node.fetch(path);
      const text = await response.text();
      assert.ok(response.ok || response.status === 503, `${path}: ${text}`);
      return response.ok && text;
    });
  const { items } = JSON.parse(await read("/api/files?prefix=books/"));
  assert.deepEqual(items.map(({ name }) => name), ["books/ledger", "books/other"]);
  assert.deepEqual([await read(account), await read(ledger)], [right, right]);
}

/** Ignores the exit code, because health lists a worker that met the damage until it retries. */
async function assertRepaired(pool: LocalPool): Promise<void> {
  assert.match((await run(pool, "heal --read")).text, /nothing is lost/);
  assert.match((await run(pool, "heal --read")).text, /, 0 damaged; nothing is lost/);
  await assertServed(pool.node(0));
}

simulatedTest("three nodes repair a node's damaged records, also before they leave", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  // A node reads these internal records while it starts.
  for (
    const line of [
      "bucket media --create --versioning on",
      "user add ann",
      "policy media 3",
      "settings set grace 4d",
    ]
  ) {
    await succeed(pool, line);
  }
  await fill(pool);
  for (
    const sql of [
      `UPDATE register_row SET ${spoil("value")}; UPDATE catalog SET ${spoil("body")}`,
      `UPDATE register_row SET ${spoil("promised")}; UPDATE catalog SET ${spoil("version")}`,
    ]
  ) {
    await damage(pool, (node) => execute(node, sql));
    await assertServed(pool.node(0));
    await assertRepaired(pool);
  }
  await damage(pool, (node) => flip(node, [right, wrong]));
  for (const name of ["n2", "n1"]) {
    await succeed(pool, `leave --erase ${name}`);
    await pool.node(Number(name[1])).stop();
    await pool.settled();
  }
  await assertServed(pool.node(0));
});

simulatedTest("a sole voter takes the same version from the other node's catalog", async () => {
  await using pool = await LocalPool.start({ nodes: 2, flags: inRegisters });
  await fill(pool);
  await damage(pool, (node) => {
    flip(node, [right, wrong]);
    execute(node, `UPDATE register_row SET ${spoil("value")} WHERE ${isLedger}`);
    execute(node, `UPDATE catalog SET ${spoil("body")}`);
  });
  await assertServed(pool.node(0));
  // An older version must not come back.
  await pool.node(1).stop();
  await pool.node(0).json(account, { method: "PUT", body: "balance=0001" });
  await pool.node(0).stop();
  flip(pool.node(0), ["balance=0001", "balance=0003"]);
  await Promise.all(pool.nodes.map((node) => node.start()));
  await pool.settled({ membersOnly: true });
  assert.match(
    (await run(pool, "leave n1")).text,
    /Cannot repair 1 damaged record \(key account\)/,
  );
  assert.equal((await pool.node(0).fetch(account)).status, 503);
});

/** Leaves the ledger's catalog row intact, beside a copy whose name is damaged. */
function addMisnamedTwin(node: LocalNode): void {
  execute(node, "CREATE TABLE intact AS SELECT * FROM catalog WHERE name = 'books/ledger'");
  flipIn(node, "catalog", ["filebooks/ledger", "filebooks/medger"]);
  execute(node, "INSERT INTO catalog SELECT * FROM intact; DROP TABLE intact");
}

simulatedTest("a single node repairs names and promises, and names what it cannot", async () => {
  await using pool = await LocalPool.start({ nodes: 1, flags: inRegisters });
  const node = pool.node(0);
  await fill(pool);
  for (let [nth, places] = [0, 1]; nth <= places; nth++) {
    const at = nth < places ? nth : undefined;
    await damage(pool, () => places = flip(node, ["books/ledger", "books/medger"], at));
    await assertRepaired(pool);
  }
  // The name is damaged in the table, or in the index, where it also ends the scan of its folder.
  for (
    const change of [
      ["filebooks/ledger", "filebooks/medger"],
      ["filebooks/ledger", "filecooks/ledger"],
    ] as const
  ) {
    for (const isIndex of [false, true]) {
      await damage(pool, () => flipIn(node, isIndex ? "catalog_names" : "catalog", change));
      await assertServed(node);
      await assertRepaired(pool);
    }
  }
  // A read has written the record again, and the node stopped before the scrub.
  await damage(pool, () => addMisnamedTwin(node));
  await assertServed(node);
  await assertRepaired(pool);
  // The search for a register misses it. That must not look like a missing file.
  for (const name of ["books/medger", "books/ladger"]) {
    await damage(pool, () => flipIn(node, registerIndex, ["books/ledger", name]));
    const creation = { method: "PUT", body: wrong, headers: { "if-none-match": "*" } };
    assert.match(`${(await node.fetch(ledger, creation)).status}`, /412|503/);
    await assertServed(node);
  }
  await damage(pool, () => execute(node, `UPDATE register_row SET ${spoil("promised")}`));
  await assertServed(node);

  await damage(pool, () => {
    flip(node, [right, wrong]);
    execute(node, `UPDATE register_row SET ${spoil("value")} WHERE ${isLedger}`);
    execute(node, "UPDATE catalog SET n = 7 WHERE name = 'books/ledger'");
    const [source] = surveySources({ folder: "none", databases: [`${node.folder}/skyring.db`] });
    const rescued = [...recordsOf(source)].filter(({ key, value }) =>
      key.name === "books/ledger" || value.content !== undefined
    );
    assert.deepEqual([source.isWhole, rescued], [false, []]);
  });
  for (const path of [account, ledger, "/api/files?prefix=books/"]) {
    assert.equal((await node.fetch(path)).status, 503, path);
  }
  assert.match((await run(pool, "heal --read")).text, /Cannot repair 2 damaged records/);
  assert.match((await run(pool, "collect --force")).text, /Cannot collect/);
  await until(
    "health",
    async () => /cannot repair 2 damaged/.test((await run(pool, "health")).text),
  );
  const { items } = await node.json("/api/records/unreadable");
  assert.deepEqual(items.map(({ subject }) => subject).sort(), [
    "file books/ledger, damaged on n0",
    "key account, damaged on n0",
  ]);
  for (const { id } of items) await succeed(pool, `records reset ${id}`);
  assert.equal((await node.fetch(ledger)).status, 404);
  await fill(pool);
  await waitFor(60_000);
  await succeed(pool, "heal --read");
  await assertRepaired(pool);
});

simulatedTest("rows of an earlier release get checksums if the other voters agree", async () => {
  await using pool = await LocalPool.start({ nodes: 3 });
  await fill(pool);
  for (const node of pool.nodes) {
    await node.stop();
    execute(node, "UPDATE register_row SET ballots_sum = NULL, value_sum = NULL");
    execute(node, "UPDATE catalog SET sum = NULL");
    Deno.removeSync(`${node.folder}/health.json`);
  }
  flip(pool.node(0), [right, wrong]);
  execute(pool.node(0), `UPDATE catalog SET ${spoil("body")} WHERE name = 'books/ledger'`);
  await Promise.all(pool.nodes.map((node) => node.start()));
  await pool.settled();
  await waitFor(120_000);
  await assertServed(pool.node(0));
  for (const node of pool.nodes) {
    await node.stop();
    using database = new DatabaseSync(`${node.folder}/skyring.db`);
    const unverified = database.prepare(`SELECT key FROM register_row
      WHERE ballots_sum + value_sum IS NULL OR instr(value, CAST('${wrong}' AS BLOB))
      UNION ALL SELECT name FROM catalog WHERE sum IS NULL OR sum < 0`);
    assert.deepEqual(unverified.all(), []);
  }
});
