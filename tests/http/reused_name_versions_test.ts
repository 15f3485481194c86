// These tests check who sees an earlier version after several files or folders have used its name.

import assert from "node:assert/strict";
import { Histories } from "../../server/engine/files/history_changes.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { statesMax } from "../../shared/files/timeline.ts";
import { MovedClock } from "../pool/stories/moved_clock.ts";
import { rename, withCommandLine, withOffice } from "./office.ts";
import { moment, move, names, put, restore, textOf } from "./past_steps.ts";

const versionsOf = async (ask, name) =>
  (await ask(`GET /api/files/${name}?view=versions`)).json.items;
const trashedSizesOf = async (ask, name) =>
  (await ask(`GET /api/trash?prefix=${name}`)).json.items.map(({ size }) => size);
const sizesOf = async (ask, name) => (await versionsOf(ask, name)).map(({ size }) => size);
const grant = (order, user, folder) =>
  order(`PATCH /api/users/${user}`, { grants: [{ folder, access: "write" }] });

Deno.test("a new file does not get the versions of an earlier folder's renamed file", () =>
  withOffice(async ({ bob, carl, order }) => {
    await grant(order, "anna", "team");
    await put(bob, { "team/draft/doc.bak": "x", "team/draft/k": "k", "team/draft/doc": "secret" });
    await bob("DELETE /api/files/team/draft/doc.bak");
    await put(bob, { "team/draft/doc": "more secret" });
    await move(bob, "team/draft/doc", "team/draft/doc.bak");
    assert.doesNotMatch(JSON.stringify(await versionsOf(bob, "team/draft/doc.bak")), /skyring-/);
    await move(bob, "team/draft/", "bob/private/");
    await put(bob, { "team/draft/doc": "new" });
    await grant(order, "carl", "team/draft");
    assert.deepEqual(await sizesOf(carl, "team/draft/doc"), []);
  }));

Deno.test("a share moves to a name whose trash it does not reveal", () =>
  withOffice(async ({ admin, bob, carl, order }) => {
    await grant(order, "anna", "team");
    await put(bob, { "team/a/pay": "secret", "team/b/doc": "open" });
    await grant(order, "carl", "team/b");
    await move(bob, "team/a/", "bob/private/");
    await put(bob, { "team/a/later": "secret" });
    await bob("DELETE /api/files/team/a/later");
    const pair = { from: "team/b/", to: "team/a/" };
    assert.match((await rename(admin, pair)).text, /deleted files of an earlier folder/);
    await put(bob, { "team/a/k": "k" });
    await move(admin, "team/a/", "team/c/");
    assert.equal((await rename(admin, pair)).status, 200);
    assert.equal(await textOf(carl, "team/a/doc"), "open");
    assert.deepEqual(await names(bob, "trash?prefix=team/a/"), ["team/a/pay"]);
    assert.deepEqual(await names(carl, "trash?prefix=team/a/"), []);
    assert.equal((await carl("GET /api/files/team/a/pay?view=versions")).status, 404);
  }));

Deno.test("a restore brings back a renamed file's versions, and no others of its new name", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/private/b": "secret", "bob/open/a": "own", "bob/open/k": "k" });
    await put(bob, { "bob/private/b": "more secret", "bob/open/a": "a" });
    await bob("DELETE /api/files/bob/private/b");
    const at = await moment();
    await move(bob, "bob/open/a", "bob/private/b");
    await restore(bob, { folder: "bob", at });
    assert.deepEqual(await sizesOf(bob, "bob/open/a"), ["own".length]);
  }));

Deno.test("many saves of a new file do not reveal an earlier folder's version", () =>
  withOffice(async ({ bob, carl, order }) => {
    const name = "team/draft/doc";
    await grant(order, "anna", "team");
    await put(bob, { [name]: "secret" });
    await move(bob, "team/draft/", "bob/private/");
    await put(bob, { [name]: "on" });
    await grant(order, "carl", "team/draft");
    for (let save = 0; save < 3 * statesMax; save++) {
      if (save > statesMax && save % 3 === 0) await carl(`DELETE /api/files/${name}`);
      await put(carl, { [name]: save % 2 ? "on" : "off" });
      const sizes = [...await sizesOf(carl, name), ...await trashedSizesOf(carl, name)];
      assert.equal(sizes.includes("secret".length), false, `save ${save}`);
    }
    assert.ok((await trashedSizesOf(bob, name)).includes("secret".length));
  }));

Deno.test("a restore after two renames brings back no version of the name in between", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/private/b": "secret", "bob/first": "own", "bob/open/k": "k" });
    await put(bob, { "bob/first": "a" });
    await bob("DELETE /api/files/bob/private/b");
    await move(bob, "bob/first", "bob/open/a");
    const at = await moment();
    await move(bob, "bob/open/a", "bob/private/b");
    await move(bob, "bob/private/b", "bob/private/c");
    await restore(bob, { folder: "bob", at });
    assert.deepEqual(await sizesOf(bob, "bob/open/a"), ["own".length]);
  }));

for (const way of ["a delete", "a rename"]) {
  Deno.test(`a folder whose file was often saved by ${way} leaves no version to a later one`, () =>
    withOffice(async ({ bob, carl, order }) => {
      const name = "team/draft/doc";
      await grant(order, "anna", "team");
      await put(bob, { [name]: "s" });
      for (let size = 2; size < 2 * statesMax; size++) {
        if (way === "a rename") await move(bob, name, `${name}.bak`);
        else await bob(`DELETE /api/files/${name}`);
        await put(bob, { [name]: "s".repeat(size) });
        await bob(`DELETE /api/files/${name}.bak`);
      }
      const { length } = await sizesOf(bob, name);
      await move(bob, "team/draft/", "bob/private/");
      assert.equal((await sizesOf(bob, "bob/private/doc")).length, length);
      await put(bob, { [name]: "new" });
      await grant(order, "carl", "team/draft");
      assert.deepEqual(await sizesOf(carl, name), []);
    }));
}

Deno.test("a moved file's versions keep their times if its new name had one of them", () =>
  withOffice((office) =>
    withCommandLine(office, async ({ run }) => {
      const { admin } = office;
      await put(admin, { "team/x": "A" });
      await moment();
      await put(admin, { "team/x": "B" });
      const at = await moment();
      await put(admin, { "team/x": "C", "team/y": "A" });
      await admin("DELETE /api/files/team/y");
      await move(admin, "team/x", "team/y");
      await run("restore", `team/y@${new Date(at).toISOString()}`);
      assert.equal(await textOf(admin, "team/y"), "B");
    })
  ));

Deno.test("a copy under a moved file's old name goes to the trash like any file", () =>
  withOffice(async ({ bob }) => {
    await put(bob, { "bob/a": "content" });
    const { cid } = (await bob("GET /api/files/bob/a?view=info")).json;
    assert.equal((await bob(`PUT /api/files/bob/b?from=${cid}&formerly=bob/a`)).status, 201);
    await bob("DELETE /api/files/bob/a?moved=1");
    assert.deepEqual(await names(bob, "trash"), []);
    await put(bob, { "bob/a": "content" });
    await bob("DELETE /api/files/bob/a?moved=1");
    assert.deepEqual(await names(bob, "trash"), ["bob/a"]);
  }));

Deno.test("a name that many folders have used keeps the past of each", () =>
  withOffice(async ({ bob }) => {
    const times: number[] = [];
    for (let day = 0; day < statesMax; day++) {
      await put(bob, { "bob/today/report": `day ${day}` });
      times.push(await moment());
      await move(bob, "bob/today/", `bob/day-${day}/`);
    }
    for (const [day, at] of times.entries()) {
      for (const folder of ["today", `day-${day}`]) {
        assert.equal(await textOf(bob, `bob/${folder}/report?at=${at}`), `day ${day}`);
      }
    }
  }));

Deno.test("a deletion under a clock that was a day ahead still follows its folder", async () => {
  using clock = new MovedClock();
  await withOffice(async ({ bob, carl, order }) => {
    await grant(order, "anna", "team");
    await put(bob, { "team/draft/keep": "k", "team/draft/pay": "salaries" });
    clock.aheadMs = 86_400_000;
    await bob("DELETE /api/files/team/draft/pay");
    await put(bob, { "team/draft/keep": "edited" });
    clock.aheadMs = 0;
    await move(bob, "team/draft/", "bob/private/");
    await grant(order, "carl", "team/draft");
    assert.deepEqual(await names(carl, "trash"), []);
    assert.deepEqual(await names(bob, "trash?prefix=bob/"), ["bob/private/pay"]);
  });
});

Deno.test("a rename that never finishes hides its traces from the next folder", () =>
  withOffice(async ({ bob, carl, order, ports: { pool } }) => {
    await grant(order, "anna", "team");
    await order("PUT /api/files/team/draft/pay", "salaries");
    const { remove } = pool;
    pool.remove = (...args) => remove(...args).then(() => Promise.reject(new Error("killed")));
    const body = { from: "team/draft/", to: "bob/private/" };
    assert.equal((await bob("POST /api/moves", { body })).status, 500);
    pool.remove = remove;
    assert.deepEqual(await names(bob, "trash"), ["team/draft/pay"]);
    await grant(order, "carl", "team/draft");
    assert.deepEqual(await names(carl, "trash"), []);
  }));

Deno.test("a rename under a clock that was a day ahead takes no trash from the next folder", async () => {
  using clock = new MovedClock();
  await withOffice(async ({ bob, carl, order }) => {
    await grant(order, "anna", "team");
    await put(bob, { "team/draft/pay": "salaries" });
    clock.aheadMs = 86_400_000;
    await move(bob, "team/draft/", "bob/private/");
    clock.aheadMs = 0;
    await grant(order, "carl", "team/draft");
    await put(carl, { "team/draft/own": "own" });
    await carl("DELETE /api/files/team/draft/own");
    assert.deepEqual(await names(carl, "trash"), ["team/draft/own"]);
    assert.deepEqual(await names(bob, "trash?prefix=bob/"), []);
  });
});

Deno.test("a trash of several pages follows its folder, and a second rename narrows its traces", () =>
  withOffice(async ({ admin, anna, carl, order, ports: { pool } }) => {
    const count = async (ask, prefix) =>
      (await names(ask, `trash?limit=1000&prefix=${prefix}`)).length;
    await grant(order, "anna", "team/a");
    for (let at = 0; at <= 130; at++) await put(admin, { [`team/a/b/${at}`]: "x" });
    for (let at = 0; at < 130; at++) await pool.remove(`team/a/b/${at}`, { isRoutine: true });
    await put(admin, { "team/a/other": "x" });
    await move(admin, "team/a/b/", "private/");
    assert.deepEqual([await count(admin, "private/"), await count(anna, "team/a/")], [130, 131]);
    await move(admin, "team/a/", "team/c/");
    await grant(order, "carl", "team/a");
    assert.deepEqual([await count(admin, "team/a/"), await count(carl, "team/a/")], [131, 0]);
  }));

Deno.test("a rename that stops before it moves the trash hides it, and moves it when repeated", () =>
  withOffice(async ({ bob, carl, order, ports: { pool } }) => {
    await put(bob, { "team/draft/keep": "k", "team/draft/pay": "salaries" });
    await bob("DELETE /api/files/team/draft/pay");
    const { moveTrash } = pool;
    pool.moveTrash = () => Promise.reject(new Error("killed"));
    const body = { from: "team/draft/", to: "team/final/" };
    assert.equal((await bob("POST /api/moves", { body })).status, 500);
    pool.moveTrash = moveTrash;
    await grant(order, "carl", "team/draft");
    assert.deepEqual(await names(carl, "trash"), []);
    await move(bob, body.from, body.to);
    assert.deepEqual(await names(bob, "trash"), ["team/final/pay"]);
  }));

for (const renamed of ["team/a/final/", "team/a/"]) {
  Deno.test(`the trash of an interrupted rename follows a second rename of ${renamed}`, () =>
    withOffice(async ({ bob, carl, order, ports: { pool } }) => {
      await put(bob, { "team/draft/keep": "k", "team/draft/pay": "salaries" });
      await bob("DELETE /api/files/team/draft/pay");
      const { moveTrash } = pool;
      pool.moveTrash = () => Promise.reject(new Error("killed"));
      await bob("POST /api/moves", { body: { from: "team/draft/", to: "team/a/final/" } });
      pool.moveTrash = moveTrash;
      await move(bob, renamed, "team/b/");
      await grant(order, "carl", "team/a/final");
      assert.deepEqual(await names(carl, "trash"), []);
      assert.deepEqual(await names(bob, "trash"), ["team/a/final/pay".replace(renamed, "team/b/")]);
    }));
}

Deno.test("a file that is deleted while a rename ends is not in the next folder's trash", () =>
  withOffice(async ({ bob, carl, order, ports: { pool } }) => {
    await put(bob, { "team/draft/keep": "k" });
    const { moveTrash } = pool;
    pool.moveTrash = async (...args) => {
      pool.moveTrash = moveTrash;
      const next = await moveTrash(...args);
      await put(bob, { "team/draft/pay.tmp": "salaries" });
      await bob("DELETE /api/files/team/draft/pay.tmp");
      return next;
    };
    await move(bob, "team/draft/", "team/final/");
    await grant(order, "carl", "team/draft");
    assert.deepEqual(await names(carl, "trash"), []);
    assert.deepEqual(await names(bob, "trash"), ["team/final/pay.tmp"]);
  }));

Deno.test("a rename finishes if the pool has no space for its trash, which follows later", () =>
  withOffice(async ({ bob, carl, order }) => {
    await put(bob, { "team/draft/keep": "k", "team/draft/pay": "salaries" });
    await bob("DELETE /api/files/team/draft/pay");
    const { change } = Histories.prototype;
    Histories.prototype.change = function (name, options) {
      if (name !== "team/final/pay") return change.call(this, name, options);
      return Promise.reject(new SkyringError("metadata_full", "No space"));
    };
    try {
      await move(bob, "team/draft/", "team/final/");
      await grant(order, "carl", "team/draft");
      assert.deepEqual(await names(carl, "trash"), []);
    } finally {
      Histories.prototype.change = change;
    }
    assert.deepEqual(await names(bob, "trash"), ["team/final/pay"]);
  }));

Deno.test("the trash follows a folder whose name an S3 client stored in NFD", () =>
  withOffice(async ({ bob, ports: { pool } }) => {
    const folder = "team/café/".normalize("NFD");
    for (const name of ["keep", "pay"]) {
      await pool.push(ReadableStream.from([new Uint8Array(1)]), { name: folder + name });
    }
    await pool.remove(`${folder}pay`);
    await move(bob, folder, "team/final/");
    assert.deepEqual(await names(bob, "trash"), ["team/final/pay"]);
  }));
