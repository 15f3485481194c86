// Which operations keep a file's ID. The rename stories cover folders, merges and clock skew.

import assert from "node:assert/strict";
import { createPool } from "../../server/engine/files/pool_service.ts";
import { createPoolPorts } from "../unit/server/engine/files/real_pool.ts";
import { withOffice } from "./office.ts";
import { moment, move, put, restore } from "./past_steps.ts";

const idOf = async (ask, name) =>
  (await ask(`GET /api/files/${name}?view=info`)).json.id ?? assert.fail(`${name} has no ID`);

Deno.test("a file keeps its ID through an overwrite, renames, the trash and an undo", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/a/doc": "1", "bob/a/other": "o" });
    const [id, at] = [await idOf(bob, "bob/a/doc"), await moment()];
    await move(bob, "bob/a/doc", "bob/a/doc.locked");
    await put(bob, { "bob/a/doc.locked": "2" });
    await restore(bob, { folder: "bob", at });
    await bob("DELETE /api/files/bob/a/doc");
    await move(bob, "bob/a/", "bob/b/");
    const { cursor } = (await bob("GET /api/changes?prefix=bob/")).json;
    await bob("POST /api/trash?prefix=bob/b/");
    assert.equal(await idOf(bob, "bob/b/doc"), id);
    assert.notEqual(await idOf(bob, "bob/b/doc.locked"), id);
    for (const path of ["files?", `files?at=${at}&`, `changes?cursor=${cursor}&`]) {
      assert.match((await bob(`GET /api/${path}prefix=bob/`)).text, new RegExp(id), path);
    }
  }));

Deno.test("a copy, a reused name and a restored trace get new IDs", () =>
  withOffice(async ({ bob }) => {
    const name = "team/offers/a.txt";
    const ids = [await idOf(bob, name)];
    await bob(`COPY /dav/${name}`, { headers: { destination: "/dav/bob/copy" } });
    ids.push(await idOf(bob, "bob/copy"));
    await move(bob, name, "bob/mine");
    await bob(`POST /api/trash?prefix=${name}`);
    ids.push(await idOf(bob, name));
    await move(bob, name, "team/offers/contract.txt");
    await put(bob, { [name]: "next scan" });
    ids.push(await idOf(bob, name));
    await bob(`DELETE /api/files/${name}`);
    await put(bob, { [name]: "next scan" });
    ids.push(await idOf(bob, name));
    const { cid } = (await bob(`GET /api/files/${name}?view=info`)).json;
    await bob(`DELETE /api/files/${name}`);
    await bob(`PUT /api/files/${name}?from=${cid}&mtime=1000`);
    ids.push(await idOf(bob, name));
    await bob("MOVE /dav/team/offers/sub/b.txt", { headers: { destination: `/dav/${name}` } });
    ids.push(await idOf(bob, name));
    assert.equal(new Set(ids).size, ids.length);
  }));

Deno.test("an editor's save by rename keeps the document's ID", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/doc": "first" });
    const id = await idOf(bob, "bob/doc");
    for (const backup of [undefined, "bob/doc~", "bob/~WRL0001.tmp", "bob/doc.sb-1f-Ab/doc"]) {
      await put(bob, { "bob/.goutputstream-1": `saved with ${backup}` });
      if (backup) await move(bob, "bob/doc", backup);
      await bob("MOVE /dav/bob/.goutputstream-1", { headers: { destination: "/dav/bob/doc" } });
      assert.equal(await idOf(bob, "bob/doc"), id, backup);
      if (backup) assert.notEqual(await idOf(bob, backup), id);
    }
  }));

Deno.test("a file that is renamed over another document takes over neither its ID nor its links", () =>
  withOffice(async (office) => {
    const { bob } = office;
    const drafts = ["Budget.new.csv", "tmpx7a.csv", "out-temp.csv", "sedA1b2C3"];
    drafts.push("budget.csv.k3Jx", "x1y2z3ab.k4p", "upload.part", "budget.csv.1a2b3c4d.partial");
    drafts.push("lu4711abc.tmp", "A1B2C3D4", "budget.csv.sb-1f-Ab/budget.csv", ".budget.csv.Xy12");
    const others = ["salaries.csv", "template.csv", "salaries.XLSX", "budgeting.csv"];
    others.push("budget-private.csv", "budget-v2.csv", "budget.private.csv", "budget.txt");
    others.push("salaries.new.csv");
    for (const [index, source] of [...drafts, ...others].entries()) {
      const [from, to] = [`bob/${index}/${source}`, `bob/${index}/budget.csv`];
      await put(bob, { [to]: "public", [from]: "private" });
      const expected = await idOf(bob, drafts.includes(source) ? to : from);
      const link = await office.link(bob, { names: [to], follow: true });
      await bob(`MOVE /dav/${from}`, { headers: { destination: `/dav/${to}` } });
      assert.equal(await idOf(bob, to), expected, source);
      const { text } = await office.stranger(`GET ${link.url}`);
      assert.equal(text === "private", drafts.includes(source), `${source}: ${text}`);
    }
  }));

Deno.test("a PUT with move=1 can be repeated, and changes nothing if its source has changed", () =>
  withOffice(async ({ bob }) => {
    const { cid: old } = (await bob("PUT /api/files/bob/a", { body: "old" })).json;
    const { cid, id } = (await bob("PUT /api/files/bob/a?mode=100600", { body: "new" })).json;
    const rename = (from: string) => bob(`PUT /api/files/bob/b?from=${from}&formerly=bob/a&move=1`);
    assert.equal((await rename(old)).status, 412);
    for (const expected of [201, 200]) {
      const { status, json } = await rename(cid);
      assert.deepEqual([status, json.moved, json.id, json.mode], [expected, true, id, 0o100600]);
      assert.equal((await bob("GET /api/files/bob/a")).status, 404);
    }
    assert.equal((await rename(old)).status, 404);
  }));

Deno.test("repeating the first request of a rename keeps the ID, even if it renames a copy", () =>
  withOffice(async ({ bob }) => {
    const { cid } = (await bob("PUT /api/files/bob/a", { body: "a" })).json;
    for (const to of ["bob/first/a", "bob/second/a"]) {
      const id = await idOf(bob, "bob/a");
      for (const expected of [201, 200, 200]) {
        const { status, json } = await bob(`PUT /api/files/${to}?from=${cid}&formerly=bob/a`);
        assert.deepEqual([status, json.id], [expected, id], to);
        assert.notEqual(await idOf(bob, "bob/a"), id);
      }
    }
  }));

Deno.test("a file that was written long ago is no draft, unless it is the document's backup", async () => {
  let laterMs = 0;
  const pool = createPool(createPoolPorts(() => Date.now() + laterMs));
  const write = async (name: string) =>
    (await pool.push(ReadableStream.from([new TextEncoder().encode(name)]), { name })).info.id;
  for (const source of ["salaries", "salaries.json", "salaries.csv.bak", ".env", "budget.csv~"]) {
    const [from, name] = [`at${laterMs}/${source}`, `at${laterMs}/budget.csv`];
    const [own, inherited] = [await write(from), await write(name)];
    laterMs += 601_000;
    const { info } = await pool.rename({ name: from }, { name });
    assert.equal(info.id ?? assert.fail(), source.endsWith("~") ? inherited : own, source);
  }
});

Deno.test("a file from another folder is no draft, but NAME.new.EXT always is", async () => {
  const pool = createPool(createPoolPorts(Date.now));
  const write = async (name: string) =>
    (await pool.push(ReadableStream.from([new TextEncoder().encode(name)]), { name })).info.id;
  const rename = async (from: string, name: string) =>
    (await pool.rename({ name: from }, { name })).info.id ?? assert.fail();
  const [own, document] = [await write("private/salaries"), await write("pub/temp-june.csv")];
  await write("pub/temp-june.new.csv");
  assert.equal(await rename("pub/temp-june.new.csv", "pub/temp-june.csv"), document);
  await rename("private/salaries", "pub/salaries");
  assert.equal(await rename("pub/salaries", "pub/temp-june.csv"), own);
});
