// Keys, links, listings and `sync` while a rename has split a folder between two names.

import assert from "node:assert/strict";
import { join } from "node:path";
import { filesUnder } from "../../server/engine/access/links/picked_files.ts";
import type { Pool } from "../../server/engine/files/pool.ts";
import { cursorExpired } from "../../server/engine/team/changes/change_cursor.ts";
import { until } from "../e2e/until.ts";
import { change, textsOf } from "../unit/server/sync/synced_folders.ts";
import type { FixturePool } from "./fixture_pool.ts";
import { postForm, sendForm } from "./html_forms.ts";
import { type Office, statusFor, withCommandLine, withOffice } from "./office.ts";
import { moment } from "./past_steps.ts";

const [from, to] = ["team/offers/", "team/bids/"];
const asPage = { headers: { accept: "text/html", "sec-fetch-dest": "document" } };

/** Cancels a rename after `a.txt` has moved, and before `sub/b.txt` does. */
async function split({ bob, order, names, ports, services }: Office, options: object = {}) {
  const pool = ports.pool as FixturePool;
  const { rename } = pool;
  pool.rename = (file, how) =>
    file.name.endsWith("/b.txt")
      ? new Promise((_, reject) =>
        how.signal?.addEventListener("abort", () => reject(how.signal?.reason))
      )
      : rename(file, how);
  const body = { from, to, ...options };
  const { id } = (await bob("POST /api/moves?wait=0", { body })).json.job;
  await until(
    "the first files",
    async () => (await names()).every((name) => !/offers\/\w\.txt/.test(name)),
  );
  // The fixture can cancel a job only once it reports its progress.
  await until("the job", async () => /moved/.test((await services.nodeActions.job(id)).note));
  const press = async (action: string) =>
    await sendForm(bob, { page: (await bob(`GET /ui/job?id=${id}`)).text, action });
  await press("/ui/forms/files/cancel-job");
  assert.equal((await services.nodeActions.job(id)).state, "cancelled");
  pool.rename = rename;
  assert.ok((await names()).includes(`${from}sub/b.txt`));
  return {
    id,
    press,
    finished: () => order("POST /api/moves", body),
    undone: () => press("/ui/forms/files/undo"),
  };
}

for (const [end, kept, freed] of [["finished", to, from], ["undone", from, to]] as const) {
  Deno.test(`keys and links cover both names until the rename is ${end}`, () =>
    withOffice(async (office) => {
      const { bob, keyOf, link, order, stranger } = office;
      const key = await keyOf("bob", { folder: from, access: "read" });
      const granted = await keyOf("bob", { grants: [{ prefix: from, actions: ["read"] }] });
      const writer = await keyOf("bob", { folder: from });
      const folder = await link(writer, { kind: "folder", names: [from] });
      const file = await link(writer, { names: [`${from}a.txt`], follow: true });
      const upload = await link(writer, { kind: "upload", names: [from], bytesMax: 100 });
      const rename = await split(office);
      for (const ask of [key, granted]) {
        assert.equal(await statusFor(ask, `${to}a.txt`), 200);
        assert.equal(await statusFor(ask, `${from}sub/b.txt`), 200);
        assert.equal((await ask(`DELETE /api/files/${to}a.txt`)).status, 403);
      }
      assert.equal((await stranger(`GET ${file.url}`)).text, "a.txt");
      assert.equal((await stranger(`GET ${folder.url}a.txt`)).text, "a.txt");
      for (const asked of [asPage, {}]) {
        const { text } = await stranger(`GET ${folder.url}`, asked);
        assert.deepEqual(["a.txt", "sub/", "bids"].map((one) => text.includes(one)), [
          true,
          true,
          false,
        ]);
      }
      assert.equal((await stranger(`PUT ${upload.url}a.txt`, { body: "sent" })).status, 201);
      await rename[end]();
      assert.equal((await bob(`GET /api/files/${kept}a.txt`)).text, "a.txt");
      assert.equal(
        (await bob(`GET /api/files/${kept}a%20(2).txt`)).text,
        "sent",
      );
      await order(`PUT /api/files/${freed}secret`, "secret");
      for (const ask of [key, granted]) assert.equal(await statusFor(ask, `${freed}secret`), 403);
      assert.equal((await stranger(`GET ${folder.url}secret`)).status, 404);
      const row = (await order("GET /api/users/bob/keys")).items
        .find(({ id }: { id: string }) => id === key.key.id);
      assert.deepEqual([row.folder, row.access, row.grants], [kept, "read", undefined]);
    }));

  for (const below of ["", "offers/"]) {
    const root = below === "" ? "team/offers" : "team";
    Deno.test(`sync of ${root} keeps files and edits until the rename is ${end}`, () =>
      withOffice(async (office) => {
        const person = await office.keyOf("bob", { folder: root });
        await withCommandLine({ ...office, person }, async ({ run, folder }) => {
          const here = join(folder, "here");
          const sync = () => run("sync", "--once", "here", root);
          await office.order(`PUT /api/files/${from}c.txt`, "c");
          await sync();
          // A second link keeps the inode from being reused for a new download.
          Deno.linkSync(join(here, `${below}c.txt`), join(folder, "c.txt"));
          change(here, `${below}a.txt`, "edited");
          const [before, rename] = [textsOf(here), await split(office)];
          if (below === "") {
            await assert.rejects(sync(), /being renamed/);
            assert.deepEqual(textsOf(here), before);
          } else {
            // With an expired cursor, sync misses the start of the rename and does not wait.
            const { changes, changes: { read } } = office.services;
            changes.read = () => (changes.read = read, Promise.reject(cursorExpired("history")));
            await sync();
          }
          await rename[end]();
          await sync();
          assert.equal(Deno.statSync(join(folder, "c.txt")).nlink, 2);
          // An edit that was uploaded after its file had moved is kept beside that file.
          const copy = (await office.names()).find((name) => name.startsWith(`${to}a (conflict `));
          const edited = below !== "" && end === "finished" ? copy : `${kept}a.txt`;
          assert.equal((await office.bob(`GET /api/files/${encodeURI(edited)}`)).text, "edited");
          const expected = [
            edited,
            `${kept}c.txt`,
            `${kept}sub/b.txt`,
            ...below ? [`${to}a.txt`] : [],
          ];
          assert.deepEqual(
            (await office.names()).filter((name) => !name.endsWith("/")),
            expected.sort(),
          );
        });
      }));
  }
}

Deno.test("keys and links do not reach the target of an unfinished merge", () =>
  withOffice(async (office) => {
    const { bob, keyOf, link, order, stranger } = office;
    await order(`PUT /api/files/${to}secret`, "secret");
    const key = await keyOf("bob", { folder: from });
    const source = await link(bob, { kind: "folder", names: [from] });
    const target = await link(bob, { kind: "folder", names: [to] });
    await order("DELETE /api/groups/office");
    await split(office, { replace: true, confirm: true });
    assert.equal(await statusFor(key, `${to}secret`), 403);
    for (const name of ["", "secret"]) {
      assert.equal((await stranger(`GET ${source.url}${name}`)).status, 503);
    }
    assert.equal((await stranger(`GET ${target.url}sub/b.txt`)).status, 404);
  }));

Deno.test("a link does not reach a folder that reuses the new name of an abandoned rename", () =>
  withOffice(async (office) => {
    const { url } = await office.link(office.bob, { kind: "folder", names: [from] });
    const key = await office.keyOf("bob", { folder: from });
    await split(office);
    await office.order("POST /api/moves", { from: to, to: "team/other/", confirm: true });
    await office.order(`PUT /api/files/${to}secret`, "secret");
    assert.equal((await office.stranger(`GET ${url}secret`)).status, 404);
    assert.equal(await statusFor(key, `${to}secret`), 403);
  }));

Deno.test("the feed and S3 do not present a part of a folder as complete", () =>
  withOffice(async (office) => {
    const { bob, order, stranger } = office;
    await order("PATCH /api/buckets/team", { public: "list" });
    const doubts = async (prefix: string) => [
      (await bob(`GET /api/changes?prefix=team/${prefix}`)).headers.has("skyring-stale"),
      (await stranger(`GET /team?list-type=2&prefix=${prefix}`)).status,
    ];
    const rename = await split(office);
    for (const prefix of ["offers/", "offers/sub/", "bids/"]) {
      assert.deepEqual(await doubts(prefix), [true, 503]);
    }
    assert.deepEqual(await doubts(""), [false, 200]);
    await rename.finished();
    assert.deepEqual(await doubts("bids/"), [false, 200]);
  }));

Deno.test("an archive has a file that is renamed to a page that was already listed", async () => {
  const files = Array.from({ length: 300 }, (_, at) => ({ name: `d/${100 + at}`, id: `${at}` }));
  const list = ({ names, after = "", limit }: Parameters<Pool["list"]>[0]) => {
    if (after !== "") files.unshift({ id: files.pop()?.id ?? "", name: `d/0${files[0]?.name}` });
    const items = names ? [] : files.filter(({ name }) => name > after).slice(0, limit);
    return Promise.resolve({ items, next: items[limit - 1]?.name ?? null });
  };
  const picked = await filesUnder({ list } as never, { picks: ["d/"], folder: "d/", limit: 999 });
  assert.deepEqual(picked.map(({ fileId }) => fileId).sort(), files.map(({ id }) => id).sort());
});

Deno.test("an undo also returns the files that were saved or added under the new name", () =>
  withOffice(async (office) => {
    const { anna, bob, names } = office;
    const rename = await split(office);
    await anna("POST /api/moves", { body: { from: `${to}a.txt`, to: `${to}a.txt~` } });
    for (const name of ["a.txt", "new"]) {
      await anna(`PUT /api/files/${to}${name}`, { body: "saved" });
    }
    await anna(`DELETE /api/files/${to}a.txt~`);
    assert.equal((await bob(`DELETE /api/folders?name=${to}`)).status, 409);
    await rename.undone();
    assert.deepEqual(await names(), ["a.txt", "new", "sub/b.txt"].map((name) => from + name));
    assert.equal((await anna(`GET /api/files/${from}a.txt`)).text, "saved");
  }));

Deno.test("an undo keeps a link although the moved file was uploaded again", () =>
  withOffice(async (office) => {
    const { bob, link, stranger } = office;
    const { url } = await link(bob, { names: [`${from}a.txt`], follow: true });
    const rename = await split(office);
    await bob(`PUT /api/files/${from}a.txt`, { body: "a.txt" });
    await rename.undone();
    assert.equal((await stranger(`GET ${url}`)).text, "a.txt");
  }));

Deno.test("pages and listings say that a split folder is incomplete", () =>
  withOffice((office) =>
    withCommandLine(office, async ({ run }) => {
      const { anna, bob, carl } = office;
      const rename = await split(office);
      for (const folder of [from, to]) {
        const page = `GET /ui/files?prefix=${folder}`;
        assert.match(
          (await bob(page)).text,
          /rename of this folder is unfinished.*Finish or undo/s,
        );
        assert.match((await anna(page)).text, /is unfinished(?!.*Finish or undo)/s);
        assert.doesNotMatch((await carl(page)).text, /unfinished/);
        await assert.rejects(run("ls", folder), /being renamed/);
        await assert.rejects(run("download", "-r", folder, "copy"), /Cannot be sure/);
      }
      await rename.finished();
      assert.doesNotMatch((await bob(`GET /ui/files?prefix=${to}`)).text, /unfinished/);
      assert.equal((await run("ls", to)).complaints, "");
    })
  ));

Deno.test("WebDAV, archives and copies refuse a part of a folder", () =>
  withOffice(async (office) => {
    const { bob } = office;
    const statuses = async (folder: string) => [
      (await bob(`PROPFIND /dav/${folder}`, { headers: { depth: "1" } })).status,
      (await postForm(bob, "/ui/forms/files/archive", { pick: folder })).status,
    ];
    const copy = () => bob(`COPY /dav/${to}`, { headers: { destination: "/dav/bob/copy/" } });
    const rename = await split(office);
    for (const folder of [from, to]) assert.deepEqual(await statuses(folder), [503, 503]);
    assert.deepEqual(await statuses("team/"), [207, 200]);
    assert.match((await copy()).text, /being renamed; try again(?!.*try again)/);
    await withCommandLine(office, ({ run }) =>
      assert.rejects(run("cp", "-r", to, "bob/copy"), {
        exitCode: 1,
        message: /^Cannot copy .*: its rename is unfinished.*skyring stat/,
      }));
    assert.equal((await bob(`GET /dav/${to}a.txt`)).text, "a.txt");
    await rename.finished();
    assert.deepEqual([...await statuses(to), (await copy()).status], [207, 200, 201]);
  }));

Deno.test("the new name of a split folder lists the links that open it", () =>
  withOffice(async (office) => {
    const { attached, bob, link } = office;
    const { id } = await link(bob, { kind: "folder", names: [from] });
    const rename = await split(office);
    const meanwhile = await attached(to);
    assert.ok(meanwhile.includes(`${to} link ${id} of bob shows the folder`));
    assert.ok((await bob(`GET /ui/sharing?name=${to}sub/`)).text.includes(id));
    await rename.finished();
    assert.deepEqual(await attached(to), meanwhile);
  }));

Deno.test("a cancelled rename can be finished on its job's page", () =>
  withOffice(async (office) => {
    const { id, press } = await split(office);
    assert.match((await press("/ui/forms/files/move")).text, /1 file was moved/);
    assert.deepEqual(await office.names(), [`${to}a.txt`, `${to}sub/b.txt`]);
    const { text } = await office.bob(`GET /ui/job?id=${id}`);
    assert.match(text, /has since been finished/);
    assert.doesNotMatch(text, /unfinished|Finish the rename/);
  }));

Deno.test("a member lists a cancelled rename, and `mv` shows the new names of linked files", () =>
  withOffice((office) =>
    withCommandLine({ ...office, person: office.bob }, async ({ run }) => {
      const { anna, bob, link } = office;
      await bob(`PUT /api/files/${from}draft`, { body: "text" });
      await link(bob, { names: [`${from}draft`], follow: true });
      await run("mv", `${from}draft`, `${from}c.txt`);
      const { id } = await split(office);
      assert.match((await run("jobs")).said, new RegExp(`${id} .*cancelled`));
      assert.deepEqual((await bob("GET /api/jobs")).json.items, []);
      assert.deepEqual((await anna("GET /api/jobs?ended=1")).json.items, []);
      const { said, complaints } = await run("mv", "team/offers", "team/bids");
      assert.match(said + complaints, /of bob shows c\.txt/);
      assert.match((await run("versions", `${to}c.txt`)).said, /^since +until/i);
    })
  ));

Deno.test("the past of a split folder is neither listed nor restored", () =>
  withOffice(async (office) => {
    const [{ bob }, at] = [office, await moment()];
    const rename = await split(office);
    const past = (folder: string) => bob(`GET /api/files?prefix=${folder}&at=${at}`);
    for (const folder of [from, to]) {
      const body = { folder, at, trashNewer: true, confirm: true };
      assert.match((await bob("POST /api/undo", { body })).json.detail, /rename is unfinished/);
      assert.equal((await past(folder)).status, 503);
    }
    await rename.finished();
    assert.equal((await past(to)).json.items.length, 2);
  }));
