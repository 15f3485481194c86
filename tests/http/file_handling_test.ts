// Daily work in the list of files: the folder picker, "Undo", marks of shared rows, and the trash.

import assert from "node:assert/strict";
import { canSeed } from "../../server/api/app/tab_bundle.ts";
import { postForm, sendForm } from "./html_forms.ts";
import { withOffice } from "./office.ts";
import type { Ask } from "./team.ts";

async function send(ask: Ask, path: string, query: string): Promise<string> {
  return (await postForm(ask, `/ui/forms/${path}`, new URLSearchParams(query))).text;
}

/** The words between two marks of a page. */
function wordsIn(html: string, part: RegExp): string {
  return (part.exec(html)?.[0] ?? "").replace(/<[^>]*>/g, " ").replace(/\s+/g, " ").trim();
}

/** The form of the page's "Undo" button, as a query; "" without one. */
function undoOn(html: string): string {
  const form = /action="\/ui\/forms\/files\/undo".*?<\/form>/s.exec(html)?.[0] ?? "";
  const fields = [...form.matchAll(/name="([a-z]+)" value="(.*?)"/g)];
  return String(new URLSearchParams(fields.map(([, name = "", value = ""]) => [name, value])));
}

async function share(ask: Ask, folder: string): Promise<void> {
  await postForm(ask, "/ui/forms/sharing/grant", { folder, holder: "user:carl", access: "read" });
}

Deno.test("the picker offers only folders that the user may write, and creates one", () =>
  withOffice(async ({ anna, order }) => {
    await order("PATCH /api/users/anna", { grants: [{ folder: "carl", access: "read" }] });
    for (const name of ["a.txt", "in/x", "picked/x"]) {
      await anna(`PUT /api/files/anna/${name}`, { body: name });
    }
    const picker = "/ui/files/target?folder=anna/&pick=anna/picked/";
    const foldersIn = (page: string) => wordsIn(page, /<div id="picker".*?<\/ul>/s);
    const step = async (query: string) => foldersIn((await anna(`GET ${picker}&${query}`)).text);
    const create = (name: string) =>
      sendForm(anna, {
        page: `${picker}&open=anna/in/`,
        action: "/ui/forms/files/folder",
        edits: { name },
      });
    assert.equal(await step(""), "All files / My files in");
    for (const open of ["", "carl/", "team/"]) {
      assert.equal(
        await step(`open=${open}`),
        "All files My files team/offers Shared: the group office",
        open,
      );
    }
    assert.equal(await step("open=team/offers/"), "All files / offers sub");
    const created = (await create("new")).text;
    assert.match(foldersIn(created), /in \/ new No folders/);
    assert.doesNotMatch(created, /already existed/);
    assert.match((await create("new")).text, /This folder already existed/);
    assert.equal(await step("open=anna/in/"), "All files / My files / in new");
    assert.match((await create("..")).text, /id="picker".*value="\.\.".*Cannot /s);
  }));

Deno.test("Undo reverses a move or a deletion, and nothing else", () =>
  withOffice(async ({ anna, carl, names }) => {
    for (const name of ["a", "ab", "in/x", "in/old", "to/in/y"]) {
      await anna(`PUT /api/files/anna/${name}`, { body: name });
    }
    for (const name of ["ab", "in/old"]) await anna(`DELETE /api/files/anna/${name}`);
    const files = async () => (await names()).filter((name) => /^anna.*[^/]$/.test(name));
    const before = await files();
    const picks = "folder=anna/&pick=anna/a&pick=anna/in/";
    for (const round of ["first", "second"]) {
      const moved = await send(anna, "files/move", `${picks}&into=anna/new/`);
      assert.deepEqual(await files(), ["anna/new/a", "anna/new/in/x", "anna/to/in/y"], round);
      assert.match(await send(anna, "files/undo", undoOn(moved)), /2 files were moved back/);
      assert.deepEqual(await files(), before);
    }
    const undo = undoOn(await send(anna, "files/delete", picks));
    await send(carl, "files/undo", undo);
    assert.deepEqual(await files(), ["anna/to/in/y"]);
    assert.match(await send(anna, "files/undo", undo), /2 files were restored/);
    assert.deepEqual(await files(), before, "earlier deletions stay in the trash");
    await send(anna, "files/rename", "pick=anna/in/&as=to");
    assert.deepEqual(await files(), before, "a rename never merges two folders");
    const asked = await send(anna, "files/move", `${picks}&into=anna/to/`);
    assert.match(asked, /Merge the folders\?/);
    assert.deepEqual(await files(), before);
  }));

Deno.test("Undo never merges a folder into a new one that has its old name", () =>
  withOffice(async ({ anna, carl }) => {
    const rename = () => send(anna, "files/rename", "pick=anna/draft/&as=final");
    await anna("PUT /api/files/anna/draft/private", { body: "private" });
    const undo = undoOn(await rename());
    await anna("PUT /api/files/anna/draft/new", { body: "new" });
    await share(anna, "anna/draft/");
    assert.match(await send(anna, "files/undo", undo), /Cannot [^<]*anna\/draft/);
    assert.equal((await carl("GET /api/files/anna/draft/private")).status, 404);
    assert.equal((await anna("GET /api/files/anna/final/private")).text, "private");
    const moved = await send(anna, "files/move", "pick=anna/draft/&into=anna/old/");
    assert.match(moved, /1 file was moved\. Also moved: user carl may read/);
    assert.match(await send(anna, "files/undo", undoOn(moved)), /1 file was moved back/);
    assert.equal((await carl("GET /api/files/anna/draft/new")).text, "new");
  }));

Deno.test("Undo restores only the visitor's deletions, and reports what is missing", () =>
  withOffice(async ({ anna, bob, admin, names, order }) => {
    const folder = "team/offers/d/";
    const inFolder = async () => (await names()).filter((name) => name.startsWith(folder));
    const remove = async (ask: Ask) => undoOn(await send(ask, "files/delete", `pick=${folder}`));
    for (const name of "xy") await bob(`PUT /api/files/${folder}${name}`, { body: "first" });
    const undo = await remove(anna);
    for (const name of ["x", "oops"]) {
      await bob(`PUT /api/files/${folder}${name}`, { body: "second" });
      await bob(`DELETE /api/files/${folder}${name}`);
    }
    assert.match(await send(anna, "files/undo", undo), /2 files were restored\.</);
    assert.deepEqual(await inFolder(), [`${folder}x`, `${folder}y`]);
    assert.equal((await anna(`GET /api/files/${folder}x`)).text, "first");
    const partly = await remove(admin);
    await send(admin, "trash/delete", `pick=${folder}x`);
    assert.match(await send(admin, "files/undo", partly), /1 file was restored\. 1 file is no l/);
    const purged = await remove(anna);
    await send(admin, "trash/empty", `prefix=${folder}`);
    assert.match(await send(anna, "files/undo", purged), /Nothing was restored\. 1 file is no/);
    assert.deepEqual(await inFolder(), []);
    await order("PUT /api/buckets/team", { versioning: "Enabled" });
    await bob(`PUT /api/files/${folder}z`, { body: "versioned" });
    assert.match(await send(anna, "files/undo", await remove(anna)), /1 file was restored\.</);
  }));

Deno.test("Undo restores an empty folder, but is not offered once its shares are revoked", () =>
  withOffice(async ({ anna }) => {
    await send(anna, "files/folder", "folder=anna/&name=d");
    const undo = undoOn(await send(anna, "files/delete", "pick=anna/d/"));
    assert.match(await send(anna, "files/undo", undo), /1 empty folder was restored\.</);
    await share(anna, "anna/d/");
    const detached = await send(anna, "files/detach", "folder=anna/d/");
    assert.match(detached, /1 empty folder was deleted/);
    assert.equal(undoOn(detached), "");
  }));

Deno.test("a rename to a name that is taken offers the typed name again", () =>
  withOffice(async ({ anna }) => {
    for (const name of ["a", "b", "c/x", "d/x"]) {
      await anna(`PUT /api/files/anna/${name}`, { body: "" });
    }
    for (const [from, as] of [["a", "b"], ["c/", "d"]]) {
      const form = `folder=anna/&pick=anna/${from}&as=${as}`;
      const offer = new RegExp(
        `value="anna/${from}".*name="as"[^>]* value="${as}".*id="refusal"`,
        "s",
      );
      assert.match(await send(anna, "files/rename", form), offer);
    }
  }));

Deno.test("the trash does not list a member's own folder as deleted", () =>
  withOffice(async ({ anna }) => {
    for (const name of ["a", "in/x", "in/y"]) {
      await anna(`PUT /api/files/anna/${name}`, { body: "" });
    }
    await send(anna, "files/delete", "pick=anna/a&pick=anna/in/");
    const rows = (await anna("GET /ui/trash")).text.matchAll(/aria-label="Restore (.*?)"/g);
    assert.deepEqual([...rows].map(([, name]) => name).sort(), ["anna/a", "anna/in/"]);
  }));

Deno.test("rows say with whom they are shared", () =>
  withOffice(async ({ anna, admin, link, order }) => {
    for (const name of ["deep/in/x", "own/x", "trip/x", "linked.txt", "own.txt"]) {
      await anna(`PUT /api/files/anna/${name}`, { body: name });
    }
    await share(anna, "anna/trip/");
    for (const name of ["anna/trip/", "anna/deep/in/"]) {
      await link(anna, { kind: "folder", names: [name] });
    }
    await link(anna, { kind: "files", names: ["anna/linked.txt"] });
    await order("PUT /api/buckets/team", { public: "download" });
    const marks = async (ask: Ask, path: string) =>
      (await ask(`GET ${path}`)).text.split('<tr id="row-').flatMap((row) => {
        const words = /title="Shared: (.*?)"/.exec(row)?.[1];
        return words === undefined ? [] : [`${row.split('"')[0]} ${words}`];
      });
    for (const path of ["/ui/files", "/ui/part/files"]) {
      assert.deepEqual(await marks(anna, `${path}?prefix=anna/`), [
        "anna/deep/ some items inside",
        "anna/trip/ carl and 1 link",
        "anna/linked.txt 1 link",
      ]);
    }
    assert.ok((await marks(admin, "/ui/files")).includes("team/ the public and bob"));
    const linked = [..."abcde"].map((name) => `anna/many/${name}`);
    for (const name of [...linked, "anna/many/private", "anna/many/sub/x"]) {
      await anna(`PUT /api/files/${name}`, { body: name });
    }
    await link(anna, { kind: "files", names: [...linked, "anna/many/sub/"] });
    assert.deepEqual(await marks(anna, "/ui/files?prefix=anna/many/"), [
      "anna/many/sub/ some items inside",
      ...linked.map((name) => `${name} 1 link`),
    ]);
  }));

Deno.test("the trash has folders, pages and a search, and acts only on the selection", () =>
  withOffice(async ({ anna, bob, names }) => {
    const numbers = Array.from({ length: 102 }, (_, index) => `project/${index}`);
    await Promise.all(
      ["older", "older.bak", ...numbers].map((name) =>
        bob(`PUT /api/files/team/offers/${name}`, { body: "x" })
      ),
    );
    for (const name of ["older", "older.bak"]) await anna(`DELETE /api/files/team/offers/${name}`);
    await send(bob, "files/delete", "pick=team/offers/project/");
    const shown = async (query: string) =>
      wordsIn((await anna(`GET /ui/trash?${query}`)).text, /<tbody.*<dialog|<tbody.*<\/main/s);
    const prefix = "prefix=team/offers/";
    assert.match(await shown(prefix), /^project 102 files, 102 B .* bob .* older\.bak 1 B .* anna/);
    assert.match(await shown(`${prefix}project/&from=100`), /Previous page 101 to 102 of 102/);
    assert.match(await shown("q=PROJECT+101"), /^101 in team\/offers\/project 1 B [^B]*$/);
    assert.match(await send(bob, "trash/delete", prefix), /No file is selected/);
    const picks = "pick=team/offers/older&pick=team/offers/project/1";
    assert.match(
      await send(anna, "trash/restore", `${prefix}&${picks}`),
      /Restored 2 files/,
    );
    assert.deepEqual((await names()).filter((name) => /older|project\/./.test(name)), [
      "team/offers/older",
      "team/offers/project/1",
    ]);
  }));

Deno.test("only the page of an encrypted file offers to decrypt it", () =>
  withOffice(async ({ anna }) => {
    const contents = { "a.jpg": "age-encryption.org/v1\n-> X25519", "b.age": "plain ".repeat(9) };
    const offers = [];
    for (const [name, body] of Object.entries(contents)) {
      await anna(`PUT /api/files/anna/${name}`, { body });
      offers.push((await anna(`GET /ui/file?name=anna/${name}`)).text.includes("Decrypt it"));
    }
    assert.deepEqual(offers, [canSeed(), false]);
  }));

Deno.test("the picker marks shared folders, and says who can read the open one", () =>
  withOffice(async ({ anna }) => {
    for (const name of ["a", "own/x", "clients/acme/x"]) {
      await anna(`PUT /api/files/anna/${name}`, { body: name });
    }
    await share(anna, "anna/clients/");
    const step = async (open: string) =>
      wordsIn(
        (await anna(`GET /ui/files/target?open=${open}&pick=anna/a`)).text,
        /<div id="picker".*/s,
      );
    assert.match(await step("anna/"), /clients Shared: carl own Name of a new folder/);
    assert.match(await step("anna/clients/acme/"), /This folder is shared with carl\./);
    assert.match(await step("team/offers/"), /This folder is shared\. Everyone/);
    assert.doesNotMatch(await step("anna/own/"), /is shared/);
  }));

Deno.test("Undo of a move into a shared folder purges the files there, or says that they stay", () =>
  withOffice(async ({ anna, bob, carl }) => {
    for (const body of ["draft", "final"]) await anna("PUT /api/files/anna/report", { body });
    for (const name of ["d/x", "clients/x"]) {
      await anna(`PUT /api/files/anna/${name}`, { body: name });
    }
    await share(anna, "anna/clients/");
    const trash = async (ask: Ask, prefix: string) =>
      (await ask(`GET /api/trash?prefix=${prefix}`)).json.items.map(({ name }: { name: string }) =>
        name
      );
    const move = async (into: string) =>
      undoOn(await send(anna, "files/move", `pick=anna/report&pick=anna/d/&into=${into}`));
    for (const [reader, into] of [[carl, "anna/clients/"], [bob, "team/offers/"]] as const) {
      const undo = await move(into);
      const { cid } = (await anna(`GET /api/files?prefix=${into}report`)).json.items[0];
      const read = () => reader(`GET /api/files/${into}report?version=${cid}`);
      assert.equal((await read()).text, "final");
      assert.match(await send(anna, "files/undo", undo), /2 files were moved back\.</);
      assert.deepEqual(await trash(reader, into), [], into);
      assert.equal((await read()).status, 404);
    }
    assert.equal((await anna("GET /api/files/anna/report")).text, "final");
    assert.match((await anna("GET /ui/file?name=anna/report")).text, /1 earlier version/);

    await bob("PUT /api/files/team/offers/report", { body: "deleted before" });
    await bob("DELETE /api/files/team/offers/report");
    const undo = await move("team/offers/");
    await bob("PUT /api/files/team/offers/d/added", { body: "added since" });
    assert.match(await send(anna, "files/undo", undo), /Nothing has been moved back yet/);
    assert.match(
      (await postForm(anna, "/ui/forms/files/undo", new URLSearchParams(undo), { accepts: true }))
        .text,
      /3 files were moved back\.</,
    );
    const { items } = (await bob("GET /api/files/team/offers/report?view=versions")).json;
    assert.deepEqual(items.map(({ by }: { by: string }) => by), ["bob"]);
    const left = (await trash(bob, "team/")).sort();
    assert.deepEqual(left, ["team/offers/d/added", "team/offers/report"]);
  }));

Deno.test("a user who can only read is offered no restore", () =>
  withOffice(async ({ anna, carl }) => {
    await send(anna, "files/folder", "folder=anna/&name=d");
    await share(anna, "anna/d/");
    for (const name of ["gone", "kept"]) {
      for (const body of "12") await anna(`PUT /api/files/anna/d/${name}`, { body });
    }
    await anna("DELETE /api/files/anna/d/gone");
    for (const path of ["trash", "trash?prefix=anna/d/", "file?name=anna/d/kept"]) {
      assert.match((await anna(`GET /ui/${path}`)).text, />Restore</, path);
      const { text } = await carl(`GET /ui/${path}`);
      assert.doesNotMatch(text, /1 deleted file|1 earlier version|>Restore|Empty…/, path);
    }
  }));
