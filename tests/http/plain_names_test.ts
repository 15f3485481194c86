// Names that a disk cannot hold: the dashboard creates none, and copes with those of programs.

import assert from "node:assert/strict";
import { plainNameHeader } from "../../shared/api/upload_batch.ts";
import { postForm, sendForm } from "./html_forms.ts";
import { withOffice } from "./office.ts";
import type { Ask } from "./team.ts";

async function put(ask: Ask, ...names: string[]): Promise<void> {
  for (const name of names) {
    assert.equal((await ask(`PUT /api/files/anna/${encodeURI(name)}`, { body: name })).status, 201);
  }
}

async function namesOf(ask: Ask): Promise<string[]> {
  const { items } = (await ask("GET /api/files?prefix=anna/")).json;
  return items.map(({ name }) => name.slice("anna/".length)).filter((name) => name !== "");
}

async function send(ask: Ask, form: string, query: string): Promise<string> {
  const fields = new URLSearchParams(`${query}&_page=/ui/files?prefix=anna/`);
  return (await postForm(ask, `/ui/forms/${form}`, fields)).text;
}

Deno.test("no form or upload gives a file and a folder one name, or a blank one", () =>
  withOffice(async ({ anna }) => {
    await put(anna, "dir/x", "file", "in/dir", "in/file/x", "other");
    await put(anna, "both/a/dir/x", "both/b/file", "in/both/a/dir", "out/both/b/file/x");
    const before = await namesOf(anna);
    const { cid } = (await anna("GET /api/files/anna/other?view=info")).json;
    const [file, folder] = [/a file with that name already/, /a folder with that name already/];
    const refusals = [
      ["files/folder", "folder=anna/&name=file", file],
      ["files/text", "folder=anna/&name=dir", folder],
      ["files/rename", "folder=anna/&pick=anna/other&as=dir", folder],
      ["files/rename", "folder=anna/&pick=anna/dir/&as=file", file],
      ["file/rename", `name=anna/other&cid=${cid}&as=dir`, folder],
      ["file/copy", `name=anna/other&cid=${cid}&as=dir`, folder],
      ["files/move", "folder=anna/&pick=anna/in/dir&into=anna/", folder],
      ["files/move", "folder=anna/&pick=anna/in/file/&into=anna/", file],
      ["files/move", "folder=anna/&pick=anna/in/both/&into=anna/", folder],
      ["files/move", "folder=anna/&pick=anna/out/both/&into=anna/", file],
      ["files/copy", "folder=anna/&pick=anna/other&into=anna/file/", file],
      ["files/move", "folder=anna/&pick=anna/other&into=anna/&as=a/b", /cannot contain a slash/],
      ["files/copy", "folder=anna/&pick=anna/other&into=anna/&as=a/b", /cannot contain a slash/],
      ["files/move", "folder=anna/&pick=anna/other&into=anna/&as=+", /only spaces/],
      ["files/folder", "folder=anna/&name=/+/", /only spaces/],
    ] as const;
    for (const [form, query, why] of refusals) assert.match(await send(anna, form, query), why);
    const headers = { [plainNameHeader]: "1" };
    for (const [name, why] of [["dir", folder], ["file/a/b", file], [" ", /only spaces/]]) {
      const path = `/api/files/anna/${encodeURI(name)}`;
      assert.match((await anna(`PUT ${path}`, { body: "x", headers })).text, why);
      const body = { name: `anna/${name}`, size: 1 };
      assert.match((await anna("POST /api/parts", { body, headers })).text, why);
    }
    assert.deepEqual(await namesOf(anna), before);
    const copied = await send(anna, "files/copy", "folder=anna/&pick=anna/in/dir&into=anna/");
    assert.match(copied, /1 file was copied\. New name: dir copy\./);
  }));

Deno.test("ZIP and Undo cope with names that clash on a disk", () =>
  withOffice(async ({ anna }) => {
    await put(anna, "d/OLD.txt", "d/old.txt", "d/plan", "d/plan (2)", "d/plan/a");
    const before = await namesOf(anna);
    const headers = { [plainNameHeader]: "1" };
    assert.equal((await anna("PUT /api/files/anna/d/plan", { body: "new", headers })).status, 200);
    const zip = await send(anna, "files/archive", "folder=anna/&pick=anna/d/");
    assert.ok(zip.includes("d/plan (3)") && zip.includes("d/plan/a"));
    for (const [pick, files] of [["d/OLD.txt", 1], ["d/plan", 1], ["d/", 5]]) {
      const page = await send(anna, "files/delete", `folder=anna/&pick=anna/${pick}`);
      const { text } = await sendForm(anna, { page, action: "/ui/forms/files/undo" });
      assert.match(text, new RegExp(`>${files} files? \\w+ restored\\.<`));
      assert.deepEqual(await namesOf(anna), before);
    }
  }));

Deno.test("a folder stays when the dashboard deletes or moves its last file", () =>
  withOffice(async ({ anna }) => {
    await put(anna, "a/x", "b/in/x");
    await send(anna, "files/delete", "folder=anna/a/&pick=anna/a/x");
    await send(anna, "files/move", "folder=anna/b/&pick=anna/b/in/&into=anna/");
    const rows = async () =>
      (await anna("GET /ui/files?prefix=anna/")).text.match(/(?<=id="row-anna\/)[^"]*/g);
    assert.deepEqual(await rows(), ["a/", "b/", "in/"]);
    const told = await send(anna, "files/delete", "folder=anna/&pick=anna/a/&pick=anna/b/");
    assert.match(told, /2 empty folders were deleted/);
    assert.deepEqual(await rows(), ["in/"]);
  }));

Deno.test("a deletion, the trash, a restore and a purge count the same files", () =>
  withOffice(async ({ anna }) => {
    await send(anna, "files/folder", "folder=anna/&name=d");
    await send(anna, "files/folder", "folder=anna/d/&name=empty");
    await put(anna, "d/a", "d/b");
    for (const [form, verb] of [["restore", "Restored"], ["delete", "Deleted"]]) {
      assert.match(await send(anna, "files/delete", "folder=anna/&pick=anna/d/"), /2 files were/);
      assert.match((await anna("GET /ui/trash?prefix=anna/")).text, /2 deleted files can be/);
      const told = await send(anna, `trash/${form}`, "prefix=anna/&pick=anna/d/");
      assert.match(told, new RegExp(`${verb} 2 files, 6 B\\.<`));
    }
  }));

Deno.test("an order for all search results spares unticked rows, and the files in them", () =>
  withOffice(async ({ anna }) => {
    await put(anna, "other", "tax 1/a", "tax 1/in/b", "tax 2/a", "tax 2/b", "tax 3/a", "tax.txt");
    const selection = "all=anna/&search=tax&except=anna/tax+1/&except=anna/tax+2/b";
    await send(anna, "files/delete", `folder=anna/&${selection}`);
    assert.deepEqual(await namesOf(anna), ["other", "tax 1/a", "tax 1/in/b", "tax 2/b"]);
  }));
