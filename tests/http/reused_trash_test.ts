// A deleted file stays in the trash when its name is reused, and a restore takes what was picked.

import assert from "node:assert/strict";
import { withCommandLine, withOffice } from "./office.ts";
import { moment, move, names, put, textOf } from "./past_steps.ts";
import type { Ask } from "./team.ts";
import { PutObjectCommand } from "../packages/aws_s3.ts";
import { postForm } from "./html_forms.ts";

const name = "anna/private/letter.txt";

async function fileOf(ask: Ask, name: string): Promise<{ id: string; sizes: number[] }> {
  const { id } = (await ask(`GET /api/files/${name}?view=info`)).json;
  const { items } = (await ask(`GET /api/files/${name}?view=versions`)).json;
  return { id, sizes: items.map(({ size }) => size) };
}

async function trashSizes(ask: Ask): Promise<number[]> {
  return (await ask("GET /api/trash")).json.items.map(({ size }) => size);
}

function post(ask: Ask, path: string, fields: Record<string, string>): ReturnType<Ask> {
  return postForm(ask, `/ui/forms/${path}`, fields);
}

Deno.test("a deleted file stays in the trash, with its ID and versions, if its name is reused", () =>
  withOffice(async (office) => {
    const { anna } = office;
    const reuses = [
      () => put(anna, { [name]: "new" }),
      () =>
        office.clientOf(anna.key).send(
          new PutObjectCommand({ Bucket: "anna", Key: "private/letter.txt", Body: "new" }),
        ),
      () => anna(`PUT /dav/${name}`, { body: "new" }),
      () => put(anna, { [`${name}2`]: "new" }).then(() => move(anna, `${name}2`, name)),
    ];
    await put(anna, { [name]: "a draft", "anna/private/other": "other" });
    await put(anna, { [name]: "the letter" });
    const letter = await fileOf(anna, name);
    for (const [at, reuse] of reuses.entries()) {
      await anna(`DELETE /api/files/${name}`);
      await reuse();
      const { items: [row, ...others] } = (await anna("GET /api/trash")).json;
      assert.deepEqual([row.name, row.size, others], [name, 10, []]);
      assert.equal(await textOf(anna, `${name}?version=${row.cid}`), "the letter");
      assert.deepEqual((await fileOf(anna, name)).sizes, []);
      assert.deepEqual((await anna("POST /api/trash")).json.taken, [name]);
      await move(anna, name, `anna/moved${at}`);
      assert.deepEqual((await fileOf(anna, `anna/moved${at}`)).sizes, []);
      await withCommandLine({ ...office, person: anna }, async ({ run }) => {
        assert.match((await run("restore", name)).said, /^restored/);
      });
      assert.deepEqual(await fileOf(anna, name), letter);
      assert.deepEqual(await trashSizes(anna), []);
    }
  }));

Deno.test("deleted files of one name are listed, restored and purged separately", () =>
  withOffice(async ({ anna }) => {
    for (const text of ["1", "22", "333"]) {
      await put(anna, { [name]: text });
      await anna(`DELETE /api/files/${name}`);
      await moment();
    }
    await put(anna, { "anna/private/other": "other" });
    await move(anna, "anna/private/", "anna/letters/");
    const moved = "anna/letters/letter.txt";
    assert.deepEqual(await trashSizes(anna), [3, 2, 1]);
    const picksOn = async (query: string) =>
      [...(await anna(`GET /ui/trash?${query}`)).text.matchAll(
        /"checkbox" name="pick" value="(.*?)"/g,
      )]
        .map(([, pick]) => pick);
    const picks = await picksOn("prefix=anna/letters/");
    assert.equal(new Set(picks).size, 3);
    assert.deepEqual(await picksOn("q=letter.txt"), picks);
    await post(anna, "trash/delete", { pick: picks[1] });
    assert.deepEqual(await trashSizes(anna), [3, 1]);
    const { files, taken } = (await anna("POST /api/trash?limit=5")).json;
    assert.deepEqual([files, taken, await textOf(anna, moved)], [1, [], "333"]);
    // Edits of the file that has the name do not push the other one out of the trash.
    for (let edit = 0; edit < 24; edit++) await put(anna, { [moved]: `edit ${edit}` });
    assert.deepEqual(await trashSizes(anna), [1]);
    await anna(`DELETE /api/files/${moved}`);
    await post(anna, "trash/restore", { pick: picks[2] });
    assert.equal(await textOf(anna, moved), "1");
    await put(anna, { [moved]: "edited" });
    await anna("DELETE /api/trash");
    assert.deepEqual([await trashSizes(anna), (await fileOf(anna, moved)).sizes], [[], [1]]);
  }));

Deno.test("a drive and sync save by deleting and writing, and the file keeps its history", () =>
  withOffice(async ({ anna, admin }) => {
    await put(anna, { [name]: "1" });
    const { id } = await fileOf(anna, name);
    await anna(`DELETE /dav/${name}`);
    for (const body of ["", "22"]) await anna(`PUT /dav/${name}`, { body });
    await anna(`DELETE /api/files/${name}?save=1`);
    await put(anna, { [name]: "333", [`${name}.tmp`]: "4444" });
    await anna(`DELETE /api/files/${name}`);
    await move(anna, `${name}.tmp`, name);
    assert.deepEqual(await fileOf(anna, name), { id, sizes: [3, 2, 1] });
    assert.deepEqual(await trashSizes(anna), []);
    // Someone else's upload is no save.
    await anna(`DELETE /dav/${name}`);
    await put(admin, { [name]: "new" });
    assert.notEqual((await fileOf(anna, name)).id, id);
    assert.deepEqual(await trashSizes(anna), [4]);
  }));

Deno.test("the dashboard restores a deleted folder as it was, without its older trash", () =>
  withOffice(async ({ anna }) => {
    await put(anna, { "anna/trip/hidden": "secret", "anna/trip/a": "a", "anna/trip/sub/b": "b" });
    await anna("DELETE /api/files/anna/trip/hidden");
    await moment();
    await anna("DELETE /api/folders?name=anna/trip/");
    const { text } = await post(anna, "trash/restore", { pick: "anna/trip/" });
    assert.match(text, /Restored 2 files.* The trash keeps 1 file from earlier deletions/);
    assert.deepEqual(await names(anna, "files?prefix=anna/"), ["anna/trip/a", "anna/trip/sub/b"]);
    assert.deepEqual(await names(anna, "trash"), ["anna/trip/hidden"]);
  }));

Deno.test("the trash shows when a bucket's shorter retention ends", () =>
  withOffice(async ({ order }) => {
    await order("PATCH /api/buckets/team", { trashDays: 0 });
    await order("DELETE /api/files/team/offers/a.txt");
    const [{ keptUntil, deletedAt }] = (await order("GET /api/trash")).items;
    assert.ok(keptUntil >= deletedAt && keptUntil < deletedAt + 60_000);
  }));

Deno.test("a deleted file's null version stays in the trash when a new file replaces it", () =>
  withOffice(async ({ anna, order }) => {
    await put(anna, { [name]: "the letter" });
    await order("PUT /api/buckets/anna?formerAccess=keep", { versioning: "Enabled" });
    await anna(`DELETE /api/files/${name}`);
    await order("PATCH /api/buckets/anna", { versioning: "Suspended" });
    await put(anna, { [name]: "new" });
    await move(anna, name, "anna/moved");
    assert.deepEqual((await fileOf(anna, "anna/moved")).sizes, []);
    const { items: [row, ...others] } = (await anna("GET /api/trash")).json;
    assert.deepEqual([row.name, others], [name, []]);
    assert.equal(await textOf(anna, `${name}?version=${row.cid}`), "the letter");
  }));
