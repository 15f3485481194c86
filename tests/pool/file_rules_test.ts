// Renames, deletes and quotas in sequences, as several people do them on one real node.

import assert from "node:assert/strict";
import * as sdk from "../packages/aws_s3.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { sdkClient } from "./fetch_sdk.ts";
import { LocalPool } from "./local_pool.ts";
import { simulatedTest } from "../sim/world/simulate.ts";

let made = 0;
/** Each content is unique. */
const text = (bytes: number) => `${made++} `.padEnd(bytes, ".");

function teamOf(url: string) {
  const bearer = (secret: string) => asking(url, { authorization: `Bearer ${secret}` });
  const admin = bearer(testToken);
  const ok = async (answer) => {
    const { status, text, json } = await answer;
    assert.ok(status < 300, `${status} ${text}`);
    return json;
  };
  return {
    url,
    admin,
    ok,
    async member(name: string, rights: Record<string, string>, quota?: number) {
      const grants = Object.entries(rights).map(([folder, access]) => ({ folder, access }));
      await ok(admin("POST /api/users", { body: { name, grants, quota } }));
      const key = await ok(admin(`POST /api/users/${name}/keys`, { body: { label: "a" } }));
      return Object.assign(bearer(key.secret), { key });
    },
    put: (ask, name: string, body: string) => ok(ask(`PUT /api/files/${name}`, { body })),
    move: (ask, from: string, to: string) => ask("POST /api/moves", { body: { from, to } }),
    /** The contents of a name's earlier versions, the newest first. */
    async earlier(ask, name: string) {
      const { items } = await ok(ask(`GET /api/files/${name}?view=versions`));
      const read = async ({ cid }) => (await ask(`GET /api/files/${name}?version=${cid}`)).text;
      return await Promise.all(items.map(read));
    },
    trash: async (prefix: string) =>
      (await ok(admin(`GET /api/trash?prefix=${prefix}`))).items.map(({ name }) => name).sort(),
    names: async (prefix: string) =>
      (await ok(admin(`GET /api/files?prefix=${prefix}`))).items.map(({ name }) => name)
        .filter((name) => !name.endsWith("/")),
    used: async (bucket: string) => (await ok(admin(`GET /api/buckets/${bucket}`))).used,
    bucket: (name: string, body: object) => ok(admin(`PUT /api/buckets/${name}`, { body })),
  };
}

const cases: Record<string, (team: ReturnType<typeof teamOf>) => Promise<void>> = {
  async "a new file gets back only contents that its name had"(team) {
    const { admin, put, move, ok, earlier } = team;
    for (const [at, away] of ["one/staff/", "one/open/tmp/", "one/open/~"].entries()) {
      const [name, moved] = [`one/open/${at}`, `${away}${at}`];
      await put(admin, name, "draft");
      await put(admin, name, "form");
      await ok(move(admin, name, moved));
      await put(admin, moved, "salaries");
      await put(admin, name, "blank");
      assert.deepEqual(await earlier(admin, name), at === 0 ? [] : ["form", "draft"], moved);
    }
  },

  async "a delete that only claims a move goes to the trash"(team) {
    const { admin, put, ok, trash, earlier } = team;
    const ben = await team.member("ben2", { two: "write" });
    await put(admin, "two/other", "other");
    const claims = ["", "&to=two/absent", "&to=two/other", "&to=two/3", "&to=two/copy"];
    for (const [at, claim] of claims.entries()) {
      await put(admin, `two/${at}`, "first");
      const { cid } = await put(admin, `two/${at}`, "second");
      // A copy has the file, but not its earlier versions.
      await ok(ben(`PUT /api/files/two/copy?from=${cid}`));
      await ok(ben(`DELETE /api/files/two/${at}?moved=1${claim}`));
      assert.deepEqual(await earlier(admin, `two/${at}`), ["second", "first"], claim);
    }
    const { cid } = await put(admin, "two/old", "renamed");
    await ok(ben(`PUT /api/files/two/new?from=${cid}&formerly=two/old`));
    await ok(ben("DELETE /api/files/two/old?moved=1"));
    assert.deepEqual(await trash("two/"), claims.map((_, at) => `two/${at}`));
  },

  async "a file that leaves its writers stays in their trash"(team) {
    const { admin, put, move, ok, trash } = team;
    const anna = await team.member("anna3", { three: "write" });
    await team.member("rita3", { "three/open": "write" });
    await team.member("rolf3", { "three/staff": "read" });
    for (const name of ["open/a", "open/b", "open/in/c", "d", "e"]) {
      await put(admin, `three/${name}`, name);
    }
    await ok(move(anna, "three/open/a", "three/staff/a"));
    await ok(move(anna, "three/open/b", "three/open/sub/b"));
    await ok(move(anna, "three/open/in/", "three/staff/in/"));
    await ok(move(anna, "three/staff/a", "three/only-read"));
    await ok(move(anna, "three/d", "anna3/d"));
    await ok(move(anna, "three/e", "three/open/e"));
    await ok(move(anna, "anna3/d", "three/back"));
    assert.deepEqual(await trash("three/"), ["three/d", "three/open/a", "three/open/in/c"]);
    assert.deepEqual(await trash("anna3/"), []);
  },

  async "a refused move or copy has changed nothing"(team) {
    const { admin, put, names, trash } = team;
    const ben = await team.member("ben4", { four: "read", big4: "write" }, 1_000);
    await put(admin, "four/dir/a", "a");
    for (const name of ["1", "2", "3"]) await put(admin, `big4/dir/${name}`, text(400));
    await put(ben, "ben4/there/x", "x");
    await put(ben, "ben4/file", "y");
    const before = await names("");
    const tries = [["MOVE", "four", 403], ["MOVE", "big4", 507], ["COPY", "big4", 507]] as const;
    for (const [method, from, status] of tries) {
      for (const to of ["there", "file", "free"]) {
        const headers = { destination: `/dav/ben4/${to}` };
        assert.equal((await ben(`${method} /dav/${from}/dir`, { headers })).status, status);
      }
    }
    assert.equal((await team.move(ben, "big4/dir/", "ben4/free/")).status, 507);
    // Above its quota, a folder has no room for files that arrive after the old ones are deleted.
    await put(admin, "big4/twin/1", text(1_200));
    await team.bucket("big4", { quota: 100 });
    const headers = { destination: "/dav/big4/twin" };
    assert.equal((await ben("COPY /dav/big4/dir", { headers })).status, 507);
    const after = (await names("")).filter((name) => name !== "big4/twin/1");
    assert.deepEqual([after, await trash("ben4/"), await trash("big4/")], [before, [], []]);
  },

  async "uploads at the same time keep to a quota, and fill it"(team) {
    const anna = await team.member("anna5", {}, 1_000_000);
    const uploads = Array.from(
      { length: 30 },
      (_, at) => anna(`PUT /api/files/anna5/${at}`, { body: text(100_000) }),
    );
    const statuses = (await Promise.all(uploads)).map(({ status }) => status);
    assert.deepEqual(statuses.sort(), [...Array(10).fill(201), ...Array(20).fill(507)]);
    assert.equal(await team.used("anna5"), 1_000_000);
  },

  async "a rename adds nothing to a full quota, also with versioning"(team) {
    const { admin, put, ok, used } = team;
    const { files } = new SkyringClient(team.url, { token: testToken });
    for (const [bucket, versioning] of [["plain6"], ["kept6", "Enabled"]]) {
      await team.bucket(bucket, { quota: 1_000, versioning });
      for (let at = 0; at < 5; at++) await put(admin, `${bucket}/a/${at}`, text(200));
      assert.deepEqual((await ok(team.move(admin, `${bucket}/a/`, `${bucket}/b/`))).stayed, []);
      const renames = [0, 1, 2].map((at) => files.move(`${bucket}/b/${at}`, `${bucket}/${at}`));
      await Promise.all(renames);
      assert.equal(await used(bucket), 1_000, bucket);
      assert.equal((await admin(`PUT /api/files/${bucket}/more`, { body: "1" })).status, 507);
    }
    const { items } = await ok(admin("GET /api/versions?prefix=kept6/0"));
    await ok(admin(`DELETE /api/versions?name=kept6/0&id=${items[0].id}`));
    assert.equal(await used("kept6"), 1_000, "the old names still keep that content");
  },

  async "renames that are never finished bring no new bytes past a quota"(team) {
    const { put, used } = team;
    const anna = await team.member("anna7", {}, 1_000);
    const { cid } = await put(anna, "anna7/a", text(900));
    const { cid: small } = await put(anna, "anna7/s", text(100));
    const claim = async (name: string, old: string, from = cid) =>
      (await anna(`PUT /api/files/anna7/${name}?from=${from}&formerly=anna7/${old}`)).status;
    const statuses = [await claim("b", "a"), await claim("c", "b"), await claim("d", "a")];
    assert.deepEqual([...statuses, await claim("t", "s", small)], [201, 507, 507, 201]);
    await Promise.all([1, 2, 3].map((at) => team.move(anna, "anna7/a", `anna7/moved${at}`)));
    for (const name of await team.names("anna7/")) {
      assert.equal((await anna(`PUT /api/files/${name}`, { body: text(100) })).status, 507, name);
    }
    assert.equal(await used("anna7"), 1_000);
  },

  async "a rename or a restore costs a folder with a quota no version"(team) {
    const { put, ok, earlier, names } = team;
    const anna = await team.member("anna13", {}, 1_000);
    for (let at = 0; at < 9; at++) await put(anna, "anna13/in/a", text(100));
    for (let at = 0; at < 2; at++) await put(anna, "anna13/other", text(100));
    const { cid } = await ok(anna("GET /api/files/anna13/in/a?view=info"));
    await ok(anna(`PUT /api/files/anna13/in/b?from=${cid}&formerly=anna13/in/a`));
    await put(anna, "anna13/meanwhile", text(100));
    await ok(anna("DELETE /api/files/anna13/in/a?moved=1&to=anna13/in/b"));
    assert.deepEqual((await ok(team.move(anna, "anna13/in/", "anna13/out/"))).stayed, []);
    for (let at = 0; at < 7; at++) await put(anna, `anna13/out/${at}`, text(100));
    await ok(anna("DELETE /dav/anna13/out"));
    await ok(anna("POST /api/trash?prefix=anna13/"));
    const counts = [await earlier(anna, "anna13/out/b"), await earlier(anna, "anna13/other")];
    assert.deepEqual([...counts, await names("anna13/out/")].map(({ length }) => length), [
      8,
      1,
      8,
    ]);
  },

  async "a file that is made like a folder marker still goes to the trash"(team) {
    const { admin, put, ok } = team;
    await put(admin, "fourteen/gone", "so the bucket gets a marker");
    await ok(admin("DELETE /api/files/fourteen/gone"));
    const { cid } = await ok(admin("GET /api/files/fourteen/?view=info"));
    await put(admin, "fourteen/doc", "text");
    await ok(admin(`PUT /api/files/fourteen/doc?from=${cid}&like=fourteen/`));
    await ok(admin("DELETE /api/files/fourteen/doc"));
    assert.deepEqual(await team.earlier(admin, "fourteen/doc"), ["", "text"]);
  },

  async "an upload in parts may replace what one request may"(team) {
    const { key } = await team.member("anna8", {}, 16 * 2 ** 20);
    const s3 = sdkClient({ ...key, endpoint: team.url });
    const upload = async (Key: string) => {
      const place = { Bucket: "anna8", Key };
      const { UploadId } = await s3.send(new sdk.CreateMultipartUploadCommand(place));
      const Parts = [];
      // The first part is sent twice, as after a lost answer.
      for (const PartNumber of [1, 1, 2]) {
        const part = { ...place, UploadId, PartNumber, Body: text(5 * 2 ** 20) };
        const { ETag } = await s3.send(new sdk.UploadPartCommand(part));
        Parts[PartNumber - 1] = { PartNumber, ETag };
      }
      const end = { ...place, UploadId, MultipartUpload: { Parts } };
      await s3.send(new sdk.CompleteMultipartUploadCommand(end));
    };
    await upload("a");
    await upload("a");
    assert.equal(await team.used("anna8"), 10 * 2 ** 20);
    await assert.rejects(upload("b"));
    assert.equal(await team.used("anna8"), 15 * 2 ** 20, "the second part did not fit");
    s3.destroy();
  },

  async "the trash of a quota has a limit, and the oldest files leave it"(team) {
    const { admin, put, ok, trash } = team;
    const anna = await team.member("anna9", {}, 1_000);
    await put(admin, "nine/a", "of somebody else");
    await ok(admin("DELETE /api/files/nine/a"));
    for (let at = 29; at >= 10; at--) {
      await put(anna, `anna9/${at}`, text(300));
      await ok(anna(`DELETE /api/files/anna9/${at}`));
    }
    for (let at = 0; at < 2; at++) await put(anna, "anna9/file", text(300));
    assert.deepEqual(await trash("anna9/"), ["anna9/10", "anna9/11", "anna9/12"]);
    assert.equal((await team.earlier(anna, "anna9/file")).length, 0, "versions go first");
    assert.deepEqual(await trash("nine/"), ["nine/a"]);
    for (let at = 0; at < 8; at++) {
      await put(admin, "nine/new", text(300));
      await ok(team.move(admin, "nine/new", `anna9/moved${at}`));
      await ok(anna(`DELETE /api/files/anna9/moved${at}`));
    }
    assert.deepEqual(await trash("anna9/"), [4, 5, 6, 7].map((at) => `anna9/moved${at}`));
  },

  async "any top folder can have a quota, and the drive shows it to members"(team) {
    const { admin, put, ok } = team;
    const [office, bucket] = [encodeURI("Büro"), encodeURI("/api/buckets/Büro".normalize("NFD"))];
    const anna = await team.member("anna12", {}, 5_000);
    const ben = await team.member("ben12", { "Büro/offers": "write" }, 100);
    await put(ben, `${office}/offers/a`, text(600));
    await ok(admin(`PATCH ${bucket}`, { body: { quota: 1_000 } }));
    assert.equal((await admin(`PATCH ${bucket}`, { body: { public: "download" } })).status, 422);
    assert.equal((await admin(`PATCH ${bucket}%2Foffers`, { body: { quota: 1 } })).status, 404);
    assert.equal((await ben(`PUT /dav/${office}/offers/b`, { body: text(401) })).status, 507);
    assert.match((await admin(`GET /ui/buckets?name=${office}`)).text, /only a quota/);
    await put(anna, "anna12/a", text(300));
    const body = '<propfind xmlns="DAV:"><prop><quota-available-bytes/><quota-used-bytes/></prop>' +
      "</propfind>";
    const room = async (ask, path: string) => {
      const { text } = await ask(`PROPFIND /dav/${path}`, { body, headers: { depth: "0" } });
      return [...text.matchAll(/bytes>(\d+)</g)].map(([, bytes]) => Number(bytes));
    };
    assert.deepEqual(
      [await room(anna, "anna12/"), await room(anna, "")],
      [[4_700, 300], [4_700, 300]],
    );
    assert.deepEqual(
      [await room(ben, `${office}/offers/`), await room(ben, "")],
      [[400, 600], [400, 600]],
    );
    assert.ok((await room(admin, ""))[0] > 1e6);
    const cem = await team.member("cem12", {});
    assert.equal((await room(cem, ""))[1], 0, "not the bytes of the others");
  },

  async "the empty file that a drive creates first is no version"(team) {
    const { admin, ok, earlier } = team;
    await team.bucket("plain10", {});
    await team.bucket("kept10", { versioning: "Enabled" });
    await team.bucket("locked10", { lock: { retention: { mode: "COMPLIANCE", days: 1 } } });
    const body = '<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope>' +
      "<locktype><write/></locktype></lockinfo>";
    for (const bucket of ["plain10", "kept10", "locked10"]) {
      await ok(admin(`PUT /dav/${bucket}/windows`, { body: "" }));
      for (const name of [`${bucket}/davfs`, `${bucket}/windows`]) {
        const token = (await admin(`LOCK /dav/${name}`, { body })).headers.get("lock-token");
        await ok(admin(`PUT /dav/${name}`, { body: "text", headers: { if: `(${token})` } }));
        assert.equal((await admin(`PUT /dav/${name}`, { body: "other" })).status, 423);
        const { items } = await ok(admin(`GET /api/versions?prefix=${name}`));
        // An empty upload is a file like any other to a bucket that locks all.
        const sizes = name === "locked10/windows" ? [4, 0] : [4];
        assert.deepEqual(items.map(({ size }) => size), sizes);
        assert.equal((await earlier(admin, name)).length, sizes.length - 1);
      }
    }
  },

  async "an outsider's upload is not recorded as that of the link's maker"(team) {
    const anna = await team.member("anna11", {});
    const { links } = new SkyringClient(team.url, { token: anna.key.secret });
    const { address } = await links.forUploads("anna11/in/", { bytesMax: 100 });
    const sent = await fetch(`${address}a.txt`, { method: "PUT", body: "text" });
    assert.ok(sent.ok, await sent.text());
    const { by } = await team.ok(anna("GET /api/files/anna11/in/a.txt?view=info"));
    assert.equal(by, "upload link");
  },
};

simulatedTest("the rules of files", async (test) => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const team = teamOf(pool.node(0).url);
  for (const [name, run] of Object.entries(cases)) await test.step(name, () => run(team));
});
