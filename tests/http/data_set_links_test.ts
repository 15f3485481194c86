// Links to data sets: who creates them, what they serve, and what they outlive.

import assert from "node:assert/strict";
import { CarBlockIterator } from "@ipld/car";
import { hashBlock } from "../../server/engine/blocks/block_hash.ts";
import { cidOfDigest } from "../../shared/blocks/cid.ts";
import { decodeEntry, encodeEntry } from "../../shared/files/file_entry.ts";
import { fileKey } from "../../shared/files/file_record.ts";
import { wantsContent } from "../../shared/peer/link_request.ts";
import { files, folder, publish, withDataSet } from "./data_set_scene.ts";
import { sendForm } from "./html_forms.ts";
import { rename, withCommandLine, withOffice } from "./office.ts";

const asPerson = { headers: { accept: "text/html" } };
const names = Object.keys(files).sort();

async function blocksAt(url: string): Promise<string[]> {
  const car = await CarBlockIterator.fromBytes(await (await fetch(url)).bytes());
  return (await Array.fromAsync(car)).map(({ cid, bytes }) => {
    assert.deepEqual(hashBlock(bytes), new Uint8Array(cid.multihash.digest));
    return cid.toString();
  });
}

Deno.test("a folder link lists its files as JSON, page by page", () =>
  withOffice(async ({ bob, link, order, stranger }) => {
    await order("MKCOL /dav/team/offers/empty/");
    const cidOf = (text: string) => cidOfDigest(hashBlock(new TextEncoder().encode(text)), "raw");
    const items = ["a.txt", "sub/b.txt"].map((name) => ({
      name,
      size: name.length,
      cid: cidOf(name),
    }));
    const { url } = await link(bob, { kind: "folder", names: ["team/offers/"] });
    assert.deepEqual((await stranger(`GET ${url}?view=list`)).json, { items, next: null });
    const { json: first } = await stranger(`GET ${url}?view=list&limit=1`);
    const { json: rest } = await stranger(`GET ${url}?view=list&cursor=${first.next}`);
    assert.deepEqual([first.items, rest.items], [[items[0]], [items[1]]]);
    assert.equal((await stranger(`GET ${url}sub/?view=list`)).json.items[0].name, "b.txt");
    assert.equal((await stranger(`GET ${url}a.txt?view=list`)).status, 400);
    assert.equal((await stranger(`GET ${url}none/?view=list`)).status, 404);
    const fixed = await link(bob, { names: ["team/offers/"] });
    assert.equal((await stranger(`GET ${fixed.url}?view=list`)).json.items.length, 2);
  }));

Deno.test("a link serves files, blocks and CARs below its CID, and nothing else", () =>
  withDataSet(async ({ stranger, admin, anna, endpoint, url, cid, order }) => {
    assert.match(url, new RegExp(`^/s/frozen\\.zzzzzzzz-[^/]+/ipfs/${cid}/$`));
    const { items } = (await stranger(`GET ${url}?view=list`)).json;
    assert.deepEqual(items.map(({ name }) => name), names);
    const part = await stranger(`GET ${url}README.md`, { headers: { range: "bytes=2-7" } });
    assert.deepEqual([part.status, part.text], [206, "Survey"]);
    const root = await fetch(`${endpoint}${url}?format=raw`);
    assert.equal(cidOfDigest(hashBlock(await root.bytes()), "dag-pb"), cid);
    assert.doesNotMatch(root.headers.get("cache-control") ?? "", /immutable|public/);
    const all = await blocksAt(`${endpoint}${url}?format=car&car-dups=y`);
    const unique = await blocksAt(`${endpoint}${url}?format=car`);
    assert.ok(unique.length < all.length);
    assert.deepEqual(unique, [...new Set(all)]);
    for (const item of items) assert.ok(all.includes(item.cid), item.name);
    const skipped = all.filter((one) => one.startsWith("bafk")).slice(0, 3);
    const rest = await blocksAt(`${endpoint}${url}?format=car&car-dups=y&skip-leaves=3`);
    assert.deepEqual(rest, all.filter((one) => one !== skipped[0] || !skipped.shift()));
    assert.equal((await stranger(`GET ${url}?format=tar`)).status, 406);
    assert.equal((await stranger(`GET ${url}`)).headers.get("content-type"), "application/zip");

    const { cid: secret } = await order("PUT /api/files/anna/secret", "secret");
    const grant = url.slice(0, url.indexOf("ipfs/"));
    const others = [secret, items[0].cid, `${cid}x`].map((other) => `${grant}ipfs/${other}`);
    for (const path of [grant, `${grant}README.md`, `${url}none`, ...others]) {
      for (const query of ["", "?format=raw", "?format=car"]) {
        assert.equal((await stranger(`GET ${path}${query}`)).status, 404, path + query);
      }
    }
    assert.equal((await admin(`GET /ipfs/${cid}/tables/a.csv`)).text, files["tables/a.csv"]);
    assert.equal((await anna(`GET /ipfs/${cid}/tables/a.csv`)).status, 404);
    assert.equal((await stranger(`PUT ${url}new`, { body: "new" })).status, 403);
    // Gateways and edge nodes check and cache only the content of files.
    const asked = ["README.md", "README.md?format=raw", "README.md?format=car"].map((to) =>
      url + to
    );
    const isContent = (path: string) => wantsContent(new Request(endpoint + path));
    assert.deepEqual([...asked, url.slice(0, -1)].map(isContent), [true, false, false, false]);
  }));

Deno.test("a data set's page shows its README as text, and hides a stray file", () =>
  withDataSet(async ({ anna, stranger, url, cid, ports: { pool } }) => {
    // A node that was cut off during the freeze can add a file without a label.
    const { value } = pool.ports.catalog.get(fileKey("team/offers/a.txt"));
    const body = encodeEntry(decodeEntry(value)).body;
    for (const name of ["stray/", "stray.txt", "strays/a"]) {
      await pool.write(folder + name, { ...value, body });
      assert.equal((await anna(`GET /api/folders?name=${folder}`)).json.frozen.isComplete, false);
    }
    const { text } = await stranger(`GET ${url}`, asPerson);
    for (
      const shown of [cid, "Published by anna", "never expires", "skyring download", "7 files"]
    ) {
      assert.ok(text.includes(shown), shown);
    }
    assert.ok(text.includes(`<a href="${url}tables/a.csv">table</a>`));
    assert.match(text, /&lt;script&gt;alert/);
    assert.doesNotMatch(text, /<script>alert|Not the page|stray/);
    assert.doesNotMatch((await stranger(`GET ${url}?view=list`)).text, /stray/);
    assert.doesNotMatch((await stranger(`GET ${url}`)).text, /stray/);
    assert.equal((await stranger(`GET ${url}stray.txt`)).status, 404);
    const file = await stranger(`GET ${url}tables/a.csv`, asPerson);
    assert.ok(file.text.includes(`<a href="${url}tables/">tables</a>`));
  }));

Deno.test("only those who may share a data set publish it, and readers get a usual link", () =>
  withDataSet(async (scene) => {
    const { anna, bob, admin, order, stranger, cid, id } = scene;
    await anna("PUT /api/rights", { body: { folder, user: "bob", access: "read" } });
    assert.match((await publish(bob)).text, /members can share only from their own folder/);
    assert.equal((await publish(await scene.keyOf("anna", { access: "read" }))).status, 403);
    assert.match((await publish(anna, { names: ["anna/data/"] })).text, /freeze the folder first/);
    assert.equal((await publish(anna, { names: [`${folder}tables/`] })).status, 422);
    assert.equal((await publish(anna, { kind: "upload", bytesMax: 9 })).status, 403);
    const expiry = { body: { expires: Date.now() + 9_000_000 } };
    assert.match((await admin(`PATCH /api/links/${id}`, expiry)).text, /permanent/);
    assert.equal((await bob(`DELETE /api/links/${id}`)).status, 403);

    const usual = await scene.link(bob, { names: [folder] });
    assert.ok(usual.url.endsWith(`/ipfs/${cid}/`) && !usual.id.startsWith("zzzzzzzz"));
    assert.equal((await stranger(`GET ${usual.url}?format=raw`)).status, 200);
    assert.deepEqual((await order("GET /api/links?permanent=1")).items.map((one) => one.id), [id]);
    await order("PATCH /api/users/bob", { suspended: true });
    assert.equal((await stranger(`GET ${usual.url}?format=raw`)).status, 403);

    const form = { page: `/ui/sharing?name=${folder}`, action: "/ui/forms/links/publish" };
    assert.match((await sendForm(anna, form)).text, /Works without a login until it is revoked/);
    const listed = /A permanent link, published by anna, shows the data set/;
    assert.match((await anna(`GET ${form.page}`)).text, listed);
    await order("PUT /api/sharing", { isOn: false });
    assert.equal((await publish(anna)).status, 403);
    assert.doesNotMatch((await anna(`GET ${form.page}`)).text, /Publish this data set/);
    assert.equal((await anna(`DELETE /api/links/${id}`)).status, 204);
    assert.equal((await stranger(`GET ${scene.url}?format=car`)).status, 403);
  }));

Deno.test("a permanent link outlives its publisher, and each step says how to end it", () =>
  withDataSet((scene) =>
    withCommandLine(scene, async ({ run }) => {
      const { anna, admin, stranger, url, id } = scene;
      const status = async () => (await stranger(`GET ${url}README.md`)).status;
      assert.match((await run("links")).said, /never +anna +anna\/paper\/ \(data set\)/);
      assert.match((await scene.attached(folder)).join(), /permanent link \S+, published by anna/);
      assert.match((await admin("GET /ui/person?name=anna")).text, /Permanent links.*anna\/paper/s);
      for (
        const line of [
          `key revoke ${anna.key.id}`,
          "user invite anna --revoke-sessions --revoke-keys",
          "user suspend anna",
          "user remove anna --keep-folder",
        ]
      ) {
        const { complaints } = await run(...line.split(" "));
        assert.ok(complaints.includes(`skyring links end ${id}`), `${line}: ${complaints}`);
        assert.equal(await status(), 200, line);
      }
      await run("links", "end", id);
      assert.equal(await status(), 403);
    })
  ));

Deno.test("trashing a user's folder revokes their permanent link", () =>
  withDataSet(async ({ order, stranger, url }) => {
    await order("DELETE /api/users/anna?folder=trash");
    assert.equal((await stranger(`GET ${url}README.md`)).json.fault, "ended");
  }));

Deno.test("a permanent link follows its data set, and never opens another folder", () =>
  withDataSet(async ({ anna, stranger, url, order }) => {
    const statuses = () =>
      Promise.all(
        ["README.md", "?format=car"].map(async (to) => (await stranger(`GET ${url}${to}`)).status),
      );
    const moved = "anna/cited/";
    assert.equal((await rename(anna, { from: folder, to: moved })).status, 200);
    assert.deepEqual(await statuses(), [200, 200]);
    await order(`DELETE /api/folders?name=${moved}`);
    assert.deepEqual(await statuses(), [403, 403]);
    await order(`POST /api/trash?prefix=${moved}`);
    assert.deepEqual(await statuses(), [200, 200]);

    await order(`DELETE /api/folders?name=${moved}`);
    await order(`DELETE /api/trash?prefix=${moved}tables/`);
    await order(`POST /api/trash?prefix=${moved}`);
    assert.deepEqual(await statuses(), [403, 403], "it lacks some files");
    assert.equal((await anna(`POST /api/attachments/resume?folder=${moved}`)).status, 409);
    assert.equal((await publish(anna, { names: [moved] })).status, 409);
    await order(`DELETE /api/folders?name=${moved}`);
    await order(`PUT /api/files/${moved}README.md`, "private");
    assert.equal((await anna(`POST /api/attachments/resume?folder=${moved}`)).status, 409);
    assert.deepEqual(await statuses(), [403, 403]);
  }));
