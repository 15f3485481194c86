// A job reads and returns at most about ten times as much for names of ten times the depth, and
// the start of an upload does not depend on the unfinished ones. Neither does a question about a
// data set depend on its size.

import assert from "node:assert/strict";
import { renameRecords } from "../../server/engine/jobs/folders/rename_records.ts";
import { MiB } from "../../shared/base/limits.ts";
import { fixedRetention } from "../fixed_retention.ts";
import { withTeam } from "../http/team.ts";
import { addAccounts, dayMs, logIn } from "./aged_records.ts";
import { RowCounter } from "./row_counter.ts";

const sumOf = (counts: Map<string, number>) => counts.values().reduce((sum, rows) => sum + rows, 0);

function jobsOn(deep: string): [request: string, body?: string | object][] {
  const [folder, moved, at] = [`anna/top/${deep}`, `anna/new/${deep}`, Date.now() + 1_000];
  const pages = (prefix: string): [string][] =>
    [`files?prefix=`, `trash?prefix=`, `space?folder=`, `recent?folder=`, `past?at=${at}&prefix=`]
      .map((page) => [`GET /ui/${page}${prefix}`]);
  return [
    [`PUT /api/files/${folder}a.txt`, "a"],
    [`PUT /api/files/${folder}b.txt`, "b"],
    [`GET /api/files/${folder}a.txt`],
    [`GET /api/folders?name=${folder}`],
    [`GET /ui/file?name=${folder}a.txt`],
    ...pages(folder),
    ["GET /ui/files?q=d"],
    ["GET /ui/files?q=missing"],
    ["GET /ui/recent?details=1"],
    ["POST /api/links", { name: `${folder}a.txt`, expires: at + dayMs }],
    ["POST /api/copy", { from: "anna/top/", to: "anna/copy/" }],
    ["POST /api/moves", { from: "anna/top/", to: "anna/new/" }],
    [`DELETE /api/files/${moved}b.txt`],
    ...pages("anna/"),
    [`GET /ui/trash?prefix=${moved}`],
    ["DELETE /api/folders?name=anna/copy/"],
    ["POST /api/trash?prefix=anna/copy/"],
    ["GET /api/changes?prefix=anna/"],
    ["DELETE /api/trash?prefix=anna/new/"],
  ];
}

async function measureAt(depth: number) {
  using counter = new RowCounter();
  const deep = "d/".repeat(depth);
  const costs: { readonly job: string; readonly rows: number; readonly bytes: number }[] = [];
  await withTeam(async ({ admin, endpoint, ports: { pool } }) => {
    await addAccounts(admin, { users: 0 });
    const ask = await logIn(endpoint, "anna");
    const indexed = () =>
      pool.ports.catalog.index.readComplete([""], () => Promise.resolve(), Infinity);
    for (const [request, body] of jobsOn(deep)) {
      const job = request.replace(deep, "DEEP/");
      counter.take();
      const { status, text } = await ask(request, { body });
      await indexed();
      assert.ok(status < 300, `${job}: ${status} ${text.slice(0, 200)}`);
      costs.push({ job, rows: sumOf(counter.take()), bytes: text.length });
    }
  }, { retention: fixedRetention(30 * dayMs) });
  return costs;
}

Deno.test("jobs on names of ten times the depth cost at most about ten times as much", async () => {
  const [shallow, deep] = [await measureAt(45), await measureAt(450)];
  const excessive = deep.flatMap((cost, index) =>
    ["rows", "bytes"].filter((unit) => cost[unit] > 12 * shallow[index][unit] + 50)
      .map((unit) => `${cost.job}: ${shallow[index][unit]} -> ${cost[unit]} ${unit}`)
  );
  assert.deepEqual(excessive, []);
});

Deno.test("the rename of a deep folder takes index keys in proportion to its depth", () => {
  const charactersAt = (depth: number): number => {
    const [from, to] = ["a/", "b/"].map((last) => "d/".repeat(depth) + last);
    return renameRecords.keysOf({ from, to, begunAt: 1, movedAt: 2 }).join("").length;
  };
  assert.ok(charactersAt(450) < 12 * charactersAt(45));
});

Deno.test("a request for a link can name as many long files as a link can have", () =>
  withTeam(async ({ admin }) => {
    const find = (length: number) => {
      const names = Array.from({ length }, (_, at) => `${"long/".repeat(30)}${at}`);
      return admin("POST /api/links/find", { body: { names } });
    };
    assert.equal((await find(1_000)).status, 200);
    const { detail, limit } = (await find(3_000)).json;
    const expected = "Cannot use body: names: it has 3,000 items; the limit is 1000";
    assert.deepEqual([detail, limit], [expected, 1_000]);
  }));

Deno.test("the start of an upload in parts reads no unfinished uploads", async () => {
  using counter = new RowCounter();
  await withTeam(async ({ admin }) => {
    const rows: number[] = [];
    for (let index = 0; index < 30; index++) {
      const body = { name: `team/${index}`, size: 9 * MiB, partBytes: 8 * MiB };
      assert.ok((await admin("POST /api/parts", { body })).status < 300);
      rows.push(sumOf(counter.take()));
    }
    const [early, late] = [rows.slice(1, 6), rows.slice(-5)].map((some) => Math.min(...some));
    assert.ok(late <= early + 2, `${rows}`);
  });
});

Deno.test("the state of a data set, and the search for one, take no rows of files", async () => {
  using counter = new RowCounter();
  await withTeam(async ({ admin, ports: { pool } }) => {
    const order = async (request: string, body?: string | object) => {
      const { status, text, json } = await admin(request, { body });
      assert.ok(status < 300, `${request}: ${text}`);
      return json;
    };
    const rowsAt = async (files: number): Promise<number[]> => {
      const [from, to] = [`data-${files}/`, `paper-${files}/`];
      for (let at = 0; at < files; at++) await order(`PUT /api/files/${from}sub/${at}`, "text");
      await order("POST /api/freeze", { from, to });
      await order("POST /api/links", { names: [`${to}sub/`], expires: Date.now() + dayMs });
      const questions = [
        async () => assert.ok((await order(`GET /api/folders?name=${to}`)).frozen.isComplete),
        async () => assert.ok(await pool.hasFrozenFiles(`${to}sub/`)),
        async () => assert.ok(!await pool.hasFrozenFiles(from)),
      ];
      const rows: number[] = [];
      for (const ask of [...questions, ...questions]) {
        await ask();
        rows.push(sumOf(counter.take()));
      }
      return rows.slice(questions.length);
    };
    const [small, large] = [await rowsAt(3), await rowsAt(60)];
    assert.ok(large.every((rows, at) => rows <= small[at] + 5), `${small} -> ${large}`);
  });
});
