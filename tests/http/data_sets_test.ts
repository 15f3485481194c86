// Freezing a folder, and what no interface can do to the result.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { chunkBytesDefault } from "../../shared/base/limits.ts";
import { modeOf } from "../../shared/files/file_attributes.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { until } from "../e2e/until.ts";
import { type Office, rename, withCommandLine, withOffice } from "./office.ts";
import type { Ask } from "./team.ts";
import { testToken } from "./token_fetch.ts";
import * as sdk from "../packages/aws_s3.ts";
import { sendForm } from "./html_forms.ts";
import { codeOf } from "./s3_server.ts";
import { expireIn } from "../../server/engine/upkeep/lifecycle/expiry.ts";
import { join } from "node:path";
import { change, textsOf } from "../unit/server/sync/synced_folders.ts";

const paper = { from: "team/offers/", to: "team/paper/" };

async function freeze(ask: Ask, body: object = paper) {
  const { status, text, json } = await ask("POST /api/freeze", { body });
  assert.equal(status, 200, text);
  return json.dataSet;
}

async function frozenOf({ admin }: Office, name: string) {
  return (await admin(`GET /api/folders?name=${name}`)).json.frozen;
}

async function namesIn({ names }: Office, folder: string): Promise<string[]> {
  return (await names()).filter((name) => name.startsWith(folder));
}

function isFile(name: string): boolean {
  return !name.endsWith("/");
}

async function undo({ order }: Office, request: object): Promise<void> {
  const job = await order("POST /api/undo", request);
  const state = async () => (await order(`GET /api/jobs/${job.id}`)).state;
  await until("the end of the undo", async () => ["done", "failed"].includes(await state()));
  assert.equal(await state(), "done");
}

/** A time that is later than all changes so far, and earlier than all further ones. */
function moment({ ports }: Office): number {
  return ports.own.clock.cutoff();
}

function noise(size: number): Uint8Array<ArrayBuffer> {
  const hash = createHash("shake128", { outputLength: size }).update(String(size));
  return new Uint8Array(hash.digest());
}

function put({ ports }: Office, name: string, options: object = {}, body = noise(3)) {
  return ports.pool.push(new Blob([body]).stream(), { name, ...options });
}

Deno.test("a data set has the CID that Kubo computes, whatever the layout of its files", () =>
  withOffice(async (office) => {
    const { anna, order } = office;
    const texts = {
      "README.md": "# Tables\n",
      ".hidden": "dot",
      "empty.txt": "",
      "tables/part-0.csv": "value\n0\n",
    };
    for (const [name, text] of Object.entries(texts)) {
      await order(`PUT /api/files/anna/data/${name}`, text);
    }
    const decomposed = "anna/data/tables/größe 1.csv".normalize("NFD");
    await put(office, decomposed, {}, new TextEncoder().encode("value\n1\n"));
    const small = { chunkBytes: chunkBytesDefault, mtime: 1_000, mode: modeOf("file", 0o700) };
    await put(office, "anna/data/ipfs/medium.bin", small, noise(600_000));
    await put(office, "anna/data/large.bin", {}, noise(2_500_000));
    await order("MKCOL /dav/anna/data/nothing/");
    const made = await freeze(anna, { from: "anna/data", to: "anna/paper" });
    // From `ipfs add -r --hidden`, with the profile unixfs-v1-2025.
    const cid = "bafybeie4tco6l4n3t42ucjxgdknsvq6vxs6xmh7cp5gddcnx33oznd3fou";
    const content = { cid, files: 7, bytes: 3_100_028 };
    assert.deepEqual(made, { ...made, ...content, name: "anna/paper/", rewrittenBytes: 600_000 });
    assert.deepEqual(await frozenOf(office, "anna/paper/"), { ...content, isComplete: true });
    const { mtime, mode } = await office.ports.pool.stat("anna/paper/ipfs/medium.bin");
    assert.deepEqual([mtime, mode], [small.mtime, small.mode]);
    assert.equal((await office.ports.pool.stat("anna/paper/")).size, 0);
    assert.equal((await order("GET /api/folders?name=anna/paper/")).bytes, content.bytes);
    const again = await freeze(anna, { from: "anna/paper", to: "anna/second" });
    assert.deepEqual([again.cid, again.rewrittenBytes], [cid, 0]);
  }));

Deno.test("not even an admin can change a part of a data set", () =>
  withOffice(async (office) => {
    const { admin, bob, order, names, ports: { pool } } = office;
    await order("PUT /api/files/team/other/a.txt", "other");
    await order("PUT /api/files/out/paper/new.txt", "new");
    const { cid } = await freeze(bob);
    const before = await names();
    const dav = (to: string) => ({ headers: { destination: `/dav/team/${to}` } });
    const pair = (from: string, to: string) => ({ body: { from, to, replace: true } });
    const attempts: Parameters<Ask>[] = [
      ["PUT /api/files/team/paper/a.txt", { body: "other" }],
      ["PUT /api/files/team/paper/a.txt", { body: "a.txt" }],
      ["PUT /api/files/team/paper/sub/new.txt", { body: "new" }],
      ["DELETE /api/files/team/paper/a.txt"],
      ["DELETE /api/files/team/paper/"],
      ["DELETE /api/folders?name=team/paper/sub/"],
      ["POST /api/moves", pair("team/paper/a.txt", "team/a.txt")],
      ["POST /api/moves", pair("team/paper/sub/", "team/sub/")],
      ["POST /api/moves", pair("team/other/", "team/paper/other/")],
      ["POST /api/moves", pair("team/other/", "team/paper/")],
      ["POST /api/moves", pair("out/", "team/")],
      ["POST /api/copy", pair("team/other/a.txt", "team/paper/a.txt")],
      ["POST /api/copy", pair("out/", "team/")],
      ["POST /api/freeze", { body: { from: "team/other", to: "team/paper/inner" } }],
      ["MKCOL /dav/team/paper/new/"],
      ["DELETE /dav/team/paper/sub/"],
      ["MOVE /dav/team/other/", dav("paper/")],
      ["COPY /dav/team/other/", dav("paper/")],
      ["COPY /dav/team/other/a.txt", dav("paper/sub")],
    ];
    for (const attempt of attempts) {
      const { status, text } = await admin(...attempt);
      assert.equal(status, 403, `${JSON.stringify(attempt)}: ${text}`);
      assert.match(text, /is a frozen data set/);
    }
    const name = "team/paper/a.txt";
    const frozen = { code: "forbidden" };
    await assert.rejects(pool.setHeaders(name, (all) => ({ ...all, "x-amz-meta-a": "b" })), frozen);
    await assert.rejects(pool.setHeaders(name, () => ({})), frozen);
    await assert.rejects(pool.setHeaders(name, (all) => all, { mtime: 5 }), frozen);
    await pool.setReplicas(name, 2);
    assert.deepEqual(await names(), before);
    assert.equal((await bob(`GET /api/files/${name}`)).text, "a.txt");
    const { isComplete, cid: now } = await frozenOf(office, paper.to);
    assert.deepEqual([now, isComplete], [cid, true]);
  }));

Deno.test("a data set stays frozen through a rename, the trash and an undo", () =>
  withOffice(async (office) => {
    const { bob, order, endpoint } = office;
    const client = new SkyringClient(endpoint, { token: testToken });
    await order("MKCOL /dav/team/offers/empty/");
    const { cid } = await client.folders.freeze("team/offers", "team/old/paper");
    const assertWhole = async (name: string) => {
      const whole = { cid, files: 2, bytes: 14, isComplete: true };
      assert.deepEqual(await frozenOf(office, name), whole);
      assert.equal((await namesIn(office, name)).length, 4);
      assert.equal((await bob(`DELETE /api/files/${name}sub/b.txt`)).status, 403);
    };
    await order("POST /api/moves", { from: "team/old/", to: "team/new/" });
    await assertWhole("team/new/paper/");
    await order("POST /api/moves", { from: "team/new/paper/", to: paper.to });
    await assertWhole(paper.to);
    assert.deepEqual((await order("GET /api/trash?prefix=team/")).items, []);
    await order("PUT /api/files/team/new/paper/a.txt", "free again");

    const merged = await rename(bob, { from: paper.to, to: "team/new/paper/", replace: true });
    assert.match(merged.json.detail, /needs a name that is not in use/);
    await order(`DELETE /api/folders?name=${paper.to}`);
    assert.deepEqual(await namesIn(office, paper.to), []);
    await order("PUT /api/files/team/paper/other.txt", "in the way");
    const refused = await bob(`POST /api/trash?prefix=${paper.to}`);
    assert.match(refused.json.detail, /another folder has that name/);
    assert.equal((await order(`POST /api/trash?prefix=${paper.to}&to=team/elsewhere/`)).bytes, 14);
    await assertWhole("team/elsewhere/");
    await order("POST /api/moves", { from: "team/paper/other.txt", to: "team/other.txt" });
    await order(`POST /api/trash?prefix=${paper.to}`);
    await assertWhole(paper.to);

    const at = moment(office);
    await client.folders.freeze("team/offers", "team/later");
    await order(`DELETE /api/folders?name=${paper.to}`);
    await order("PUT /api/files/team/paper/a.txt.locked", "in the way until it is trashed");
    await undo(office, { folder: "team/", at, trashNewer: true });
    await assertWhole(paper.to);
    await assertWhole("team/later/");
  }));

Deno.test("a second copy of a data set from the trash never becomes a part of the first", () =>
  withOffice(async (office) => {
    const { bob, order } = office;
    await freeze(bob);
    await order(`DELETE /api/folders?name=${paper.to}`);
    const restore = (to: string) => bob(`POST /api/trash?prefix=${paper.to}&to=team/${to}`);
    assert.equal((await restore("twin/")).status, 200);
    const before = await namesIn(office, "team/twin/");
    const { status, text } = await restore("twin/inner/");
    assert.deepEqual(await namesIn(office, "team/twin/"), before);
    assert.equal(status, 403, text);
    const source = await office.ports.pool.stat("team/twin/a.txt");
    const copy = { name: "team/twin/inner/a.txt", wholeFolder: "" };
    await assert.rejects(office.ports.pool.copy(source, copy), { code: "forbidden" });

    await order("POST /api/moves", { from: "team/twin/", to: "team/paper/inner/" });
    const around = await bob(`POST /api/trash?prefix=${paper.to}`);
    assert.match(around.json.detail, /another folder has that name/);
  }));

Deno.test("the trash gives a reused name to one folder, and restores the files around it", () =>
  withOffice(async (office) => {
    const { bob, order } = office;
    const restoreTeam = async () => (await order("POST /api/trash?prefix=team/&since=0")).taken;
    await freeze(bob);
    await order(`DELETE /api/folders?name=${paper.to}`);
    await order("PUT /api/files/team/small/a.txt", "other");
    const { cid } = await freeze(bob, { from: "team/small/", to: paper.to });
    await order("DELETE /api/files/team/small/a.txt");
    const whole = { cid, files: 1, bytes: 5, isComplete: true };

    // The older data set stays in the trash, whether the newer one is there or comes back too.
    assert.ok((await restoreTeam()).includes("team/paper/sub/b.txt"));
    assert.deepEqual(await namesIn(office, "team/small/a"), ["team/small/a.txt"]);
    await order(`DELETE /api/folders?name=${paper.to}`);
    assert.ok((await restoreTeam()).includes("team/paper/sub/b.txt"));
    assert.deepEqual(await frozenOf(office, paper.to), whole);

    await order(`DELETE /api/folders?name=${paper.to}`);
    await order("PUT /api/files/team/paper/mine.txt", "ordinary");
    await order(`DELETE /api/folders?name=${paper.to}`);
    await restoreTeam();
    assert.deepEqual((await namesIn(office, paper.to)).filter(isFile), ["team/paper/mine.txt"]);
    assert.equal(await frozenOf(office, paper.to), undefined);
  }));

Deno.test("no page of a restore puts a data set's files into another folder", () =>
  withOffice(async (office) => {
    const { bob, order } = office;
    await freeze(bob, { ...paper, to: "team/old/paper/" });
    await order("DELETE /api/folders?name=team/old/");
    await order("PUT /api/files/team/old/paper/mine.txt", "ordinary");
    let cursor = "";
    do {
      const { next } = await order(`POST /api/trash?prefix=team/old/&limit=1${cursor}`);
      cursor = next && `&cursor=${encodeURIComponent(next)}`;
    } while (cursor);
    assert.deepEqual(await namesIn(office, "team/old/paper/"), ["team/old/paper/mine.txt"]);
  }));

Deno.test("files whose data set has lost its marker return as ordinary files", () =>
  withOffice(async (office) => {
    const { bob, order } = office;
    await freeze(bob);
    await order(`DELETE /api/folders?name=${paper.to}`);
    await order("PUT /api/files/team/paper/mine.txt", "ordinary");
    await order("POST /api/moves", { from: paper.to, to: "team/mine/" });
    assert.equal((await bob("POST /api/trash?prefix=team/mine/&to=team/back/")).json.files, 2);
    await order("PUT /api/files/team/back/a.txt", "edited");
  }));

Deno.test("an undo does not freeze a folder that has taken a data set's name", () =>
  withOffice(async (office) => {
    const { bob, order } = office;
    await freeze(bob);
    const at = moment(office);
    await order(`DELETE /api/folders?name=${paper.to}`);
    for (const name of ["a.txt", "new.txt"]) await order(`PUT /api/files/team/paper/${name}`, "my");
    const { warnings } = await order(`GET /api/undo?folder=team/&at=${at}`);
    assert.match(warnings.join(), /data set team\/paper\/ as ordinary files/);
    await undo(office, { folder: "team/", at });
    assert.equal(await frozenOf(office, paper.to), undefined);
    assert.equal((await bob("GET /api/files/team/paper/a.txt")).text.length, 5);
    for (const name of ["a.txt", "new.txt", "sub/b.txt"]) {
      await order(`PUT /api/files/team/paper/${name}`, "edited");
    }
  }));

Deno.test("what leaves a data set alone is an ordinary file", () =>
  withOffice(async (office) => {
    const { bob, order } = office;
    await freeze(bob);
    await withCommandLine(office, async ({ run }) => {
      await run("cp", "-r", "team/paper", "team/copy");
      const { said, complaints } = await run("freeze", "team/copy", "team/again");
      assert.match(said, /^froze team\/copy\/ as team\/again\/ \(2 files, 14 B\)\nbafy\w+$/m);
      assert.match(complaints, /2 files changed within a minute/);
    });
    assert.equal(await frozenOf(office, "team/copy/"), undefined);
    await order("PUT /api/files/team/copy/a.txt", "edited");
    await order("DELETE /api/folders?name=team/copy/sub/");
    assert.equal((await office.ports.pool.stat("team/copy/")).size, 0);

    await order(`DELETE /api/folders?name=${paper.to}`);
    await order("POST /api/trash?prefix=team/paper/sub/");
    await order("PUT /api/files/team/paper/sub/b.txt", "same size");
    assert.equal((await bob(`POST /api/trash?prefix=${paper.to}`)).status, 409);
  }));

Deno.test("freeze and cp take a folder as it was at one moment", () =>
  withOffice(async (office) => {
    const { bob, order } = office;
    await order("PUT /api/files/team/offers/empty.txt", "");
    const [{ cid }, at] = [await freeze(bob), moment(office)];
    await order("PUT /api/files/team/offers/a.txt", "changed");
    await order("PUT /api/files/team/offers/empty.txt", "filled");
    await order("PUT /api/files/team/offers/later.txt", "later");
    await order("POST /api/moves", { from: "team/offers/sub/", to: "team/offers/renamed/" });
    assert.equal((await freeze(bob, { ...paper, to: "team/then/", at })).cid, cid);
    await withCommandLine(office, async ({ run }) => {
      await run("cp", "-r", `team/offers/@${new Date(at).toISOString()}`, "team/copy");
    });
    assert.equal((await freeze(bob, { from: "team/copy", to: "team/copied" })).cid, cid);
    assert.notEqual((await freeze(bob, { ...paper, to: "team/now/" })).cid, cid);

    await order(`DELETE /api/trash?prefix=team/offers/`);
    await office.ports.pool.giveUp("team/offers/a.txt", Infinity);
    const { json } = await bob("POST /api/freeze", { body: { ...paper, to: "team/gap/", at } });
    assert.match(json.detail, /team\/offers\/a.txt: its content at that time is no longer kept/);
    assert.deepEqual(await namesIn(office, "team/gap/"), []);
  }));

/** Runs `change` when the next freeze has checked its plan, before it copies the first file. */
function duringFreeze({ ports: { pool } }: Office, change: () => Promise<unknown>): void {
  const { push } = pool;
  pool.push = async (body, options) => {
    if (options.wholeFolder === undefined) return await push(body, options);
    pool.push = push;
    const result = await push(body, options);
    await change();
    return result;
  };
}

Deno.test("a freeze ignores later changes, or leaves its folder without a CID", () =>
  withOffice(async (office) => {
    const { bob, carl, order } = office;
    const { cid } = await freeze(bob);
    duringFreeze(office, async () => {
      await order("PUT /api/files/team/offers/a.txt", "changed");
      await order("PUT /api/files/team/offers/later.txt", "later");
      await order("POST /api/moves", { from: "team/offers/", to: "team/renamed/" });
    });
    assert.equal((await freeze(bob, { ...paper, to: "team/busy/" })).cid, cid);

    await order("PATCH /api/users/carl", { grants: [{ folder: "team", access: "read" }] });
    const body = { from: "team/renamed/", to: "carl/paper/" };
    const past = await carl("POST /api/freeze", { body: { ...body, at: moment(office) - 1 } });
    assert.equal(past.status, 403, past.text);
    // A reader sees no earlier versions, so the deleted file must not pass for one that never was.
    duringFreeze(office, () => order("DELETE /api/files/team/renamed/a.txt"));
    assert.match((await carl("POST /api/freeze", { body })).json.detail, /has no CID/);
    const { cid: none, isComplete } = await frozenOf(office, body.to);
    assert.deepEqual([none, isComplete], [null, false]);
    assert.equal((await carl(`DELETE /api/folders?name=${body.to}`)).status, 200);
    assert.equal((await freeze(carl, body)).files, 2);
  }));

Deno.test("a freeze is refused before its first write, with the names that are in the way", () =>
  withOffice(async (office) => {
    const { admin, anna, bob, carl, order, names } = office;
    await order("PATCH /api/users/anna", { quota: 20 });
    const faults: [string[], RegExp][] = [
      [["x", "x.txt", "x/y"], /bad\/0\/x\/: a file or folder beside it has the same name/],
      [["é".normalize("NFD"), "é"], /has the same name/],
      [[".skyring-part/a"], /reserved for Skyring/],
      [["ä".repeat(128)], /longer than 255 bytes/],
      [["a/".repeat(64) + "a"], /more than 64 levels/],
      [["link"], /bad\/5\/link: it is a symbolic link/],
    ];
    for (const [number, [files]] of faults.entries()) {
      for (const name of files) {
        const mode = modeOf(name === "link" ? "link" : "file", 0o644);
        await put(office, `bad/${number}/${name}`, { mode });
      }
    }
    const before = await names();
    for (const [number, [, expected]] of faults.entries()) {
      const body = { from: `bad/${number}`, to: "out" };
      assert.match((await admin("POST /api/freeze", { body })).json.detail, expected);
    }
    const cases: [Ask, object, string][] = [
      [carl, { to: "carl/x" }, "forbidden"],
      [anna, {}, "forbidden"],
      [anna, { to: "anna/x" }, "full"],
      [admin, { to: "bad" }, "exists"],
      [admin, { to: "bad/5/link" }, "exists"],
      [bob, { from: "team/none" }, "not_found"],
      [bob, { to: "team/offers/in" }, "bad_request"],
    ];
    for (const [ask, change, code] of cases) {
      const { json } = await ask("POST /api/freeze", { body: { ...paper, ...change } });
      assert.equal(json.code, code, JSON.stringify(change));
    }
    assert.deepEqual(await names(), before);
    for (const name of ["A.txt", "nul.txt"]) await put(office, `team/offers/${name}`);
    const { warnings } = await freeze(bob);
    assert.match(warnings.join("\n"), /a.txt: .*only in case.*\n.*nul.txt: Windows.*\n4 files/);
  }));

Deno.test("a data set outlasts S3 requests, lifecycle rules and a client's deletions", () =>
  withOffice(async (office) => {
    const { admin, order, s3, ports } = office;
    await order("PUT /api/buckets/team", { versioning: "Enabled" });
    const object = { Bucket: "team", Key: "paper/sub/b.txt" };
    const { UploadId } = await s3.send(new sdk.CreateMultipartUploadCommand(object));
    const part = { ...object, UploadId, PartNumber: 1, Body: "early" };
    const { ETag } = await s3.send(new sdk.UploadPartCommand(part));
    await freeze(admin);
    const { VersionId } = await s3.send(new sdk.HeadObjectCommand(object));
    const MultipartUpload = { Parts: [{ PartNumber: 1, ETag }] };
    const Tagging = { TagSet: [{ Key: "a", Value: "b" }] };
    const requests = [
      () => s3.send(new sdk.PutObjectCommand({ ...object, Body: "other" })),
      () => s3.send(new sdk.DeleteObjectCommand(object)),
      () => s3.send(new sdk.DeleteObjectCommand({ ...object, VersionId })),
      () => s3.send(new sdk.PutObjectTaggingCommand({ ...object, Tagging })),
      () => s3.send(new sdk.CompleteMultipartUploadCommand({ ...part, MultipartUpload })),
    ];
    for (const request of requests) assert.equal(await codeOf(request()), "AccessDenied");

    await order("PUT /api/rights", { folder: paper.to, user: "carl", access: "read" });
    await order(`POST /api/attachments/pause?folder=${paper.to}&early=1`);
    await order("PATCH /api/buckets/team?force=1", { expireDays: 1 });
    const later = { ...ports, now: () => Date.now() + 3 * 86_400_000 };
    await expireIn(later, { bucket: "team", signal: new AbortController().signal });
    assert.deepEqual(await namesIn(office, "team/offers/a"), []);
    assert.equal((await office.carl("GET /api/files/team/paper/sub/b.txt")).text, "sub/b.txt");
    assert.equal((await frozenOf(office, paper.to)).isComplete, true);

    await order("POST /api/moves", { from: paper.to, to: "team/moved/" });
    await order("DELETE /api/folders?name=team/moved/");
    await order("POST /api/trash?prefix=team/moved/");
    assert.equal((await frozenOf(office, "team/moved/")).isComplete, true);
  }));

Deno.test("sync keeps an edit of a data set, downloads a deleted file again, and renames it", () =>
  withOffice(async (office) => {
    const { cid } = await freeze(office.bob);
    await withCommandLine(office, async ({ run, folder, warnings }) => {
      const root = join(folder, "team");
      const sync = () => run("sync", "--once", root, "team");
      await sync();
      await Deno.rename(join(root, "paper"), join(root, "cited"));
      await sync();
      await Deno.remove(join(root, "cited/sub/b.txt"));
      await sync();
      change(root, "cited/a.txt", "edited");
      change(root, "cited/new.txt", "new");
      const reason = /team\/cited\/ is a frozen data set, so your change stays/;
      await assert.rejects(sync());
      assert.equal(warnings.filter((text) => reason.test(text)).length, 2, String(warnings));
      const texts = { "a.txt": "edited", "new.txt": "new", "sub/b.txt": "sub/b.txt" };
      assert.deepEqual(textsOf(join(root, "cited")), texts);
    });
    const { cid: now, isComplete } = await frozenOf(office, "team/cited/");
    assert.deepEqual([now, isComplete], [cid, true]);
  }));

Deno.test("the dashboard freezes a folder, shows its CID, and offers no changes in it", () =>
  withOffice(async (office) => {
    const { admin } = office;
    const form = { page: "/ui/freeze?folder=team/offers/", action: "/ui/forms/files/freeze" };
    const { text } = await sendForm(admin, { ...form, edits: { name: "team/paper" } });
    assert.match(text, /2 files were frozen. 2 files changed within a minute/);
    const { cid } = await frozenOf(office, paper.to);
    const textOf = async (path: string) => (await admin(`GET /ui/${path}`)).text;
    const pages = {
      "files?prefix=team/NAME/sub/": /New…/,
      "files/menu?name=team/NAME/a.txt": />Delete</,
      "file?name=team/NAME/a.txt": /Rename…/,
    };
    for (const [path, action] of Object.entries(pages)) {
      assert.match(await textOf(path.replace("NAME", "offers")), action);
      assert.doesNotMatch(await textOf(path.replace("NAME", "paper")), action);
    }
    assert.ok((await textOf(`files?prefix=${paper.to}`)).includes(cid));
    assert.match(await textOf(`files/menu?name=${paper.to}`), />Delete</);
  }));
