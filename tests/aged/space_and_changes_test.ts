// The "Space" and "Recent" pages read at most twice as many rows at ten times the files.

import assert from "node:assert/strict";
import { decodeEntry, encodeEntry } from "../../shared/files/file_entry.ts";
import { fixedRetention } from "../fixed_retention.ts";
import { withTeam } from "../http/team.ts";
import { addAccounts, agedRecords, dayMs, logIn } from "./aged_records.ts";
import { RowCounter } from "./row_counter.ts";

const now = Date.now();
const pages = [
  "space",
  "space?folder=anna/",
  "space?folder=anna/scans/",
  "recent",
  `recent?before=${now - 300 * dayMs}`,
  "recent?by=anna",
  "recent?by=user0",
  "recent?by=nobody",
  "recent?folder=anna/small/",
  "recent?folder=anna/scans/",
  "recent?folder=anna/&by=boss&details=1",
];

async function countRows(scale: number): Promise<Map<string, number>> {
  using counter = new RowCounter();
  const counts = new Map<string, number>();
  await withTeam(async ({ admin, endpoint, ports: { pool } }) => {
    const age = {
      files: 1_200 * scale,
      deleted: 300 * scale,
      links: 0,
      renames: 60 * scale,
      users: 2,
    };
    const makerId = await addAccounts(admin, age);
    let index = 0;
    for (const record of agedRecords(age, { now, replicas: 1, makerId })) {
      const entry = decodeEntry(record);
      const write = (name: string, at: number, change: object) => {
        const current = entry.current && { ...entry.current, ...change };
        return pool.write(name, { ...encodeEntry({ ...entry, current }), stamp: [at, 0] });
      };
      // user0 has only a few of the oldest files, so a filter cannot stop early.
      const by = ++index < 20 ? "user0" : index % 2 ? "anna" : "boss";
      const change = record.name.startsWith("office/") ? { by, size: index * 7_919 % 100_003 } : {};
      await write(record.name.replace(/^office/, "anna"), record.changedAt, change);
      // The newest change is one upload, which has more folders in the larger pool.
      if (entry.current && index % 10 === 0) {
        await write(`anna/import/${index}/a`, now, { by: "anna" });
      }
    }
    await pool.ports.catalog.index.readComplete([""], () => Promise.resolve(), Infinity);
    for (const user of ["anna", "boss"]) {
      const ask = await logIn(endpoint, user);
      await ask("GET /ui/recent");
      for (const page of pages) {
        counter.take();
        const { status, text } = await ask(`GET /ui/${page}`);
        assert.equal(status, 200, page);
        assert.doesNotMatch(text, /still indexing/, page);
        assert.equal(/ saved |Largest files/.test(text), !page.includes("nobody"), page);
        counts.set(`${page} as ${user}`, counter.take().values().reduce((sum, rows) => sum + rows));
      }
    }
  }, { retention: fixedRetention(30 * dayMs) });
  return counts;
}

Deno.test("the pages for space and changes cost at most twice as much at ten times the files", async () => {
  const small = await countRows(1);
  const costly = [...await countRows(10)].filter(([page, rows]) => rows > 2 * small.get(page))
    .map(([page, rows]) => `${page}: ${small.get(page)} -> ${rows} rows`);
  assert.deepEqual(costly, []);
});
