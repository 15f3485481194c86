// Keys that can do less: the same grants give the same answers by S3, WebDAV and the API.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { actions } from "../../shared/access/people/rights.ts";
import { withVerbs } from "../unit/server/apps/cli/verb_bench.ts";
import { rename, withOffice } from "./office.ts";
import { codeOf } from "./s3_server.ts";
import { withTeam } from "./team.ts";

const appendOnly = ["list", "read", "create"];

function s3Ways(client, Bucket) {
  const sent = async (command) => {
    const code = await codeOf(client.send(command));
    assert.match(code, /^(none|AccessDenied)$/);
    return code === "none";
  };
  return {
    list: (Prefix) => sent(new sdk.ListObjectsV2Command({ Bucket, Prefix })),
    get: (Key) => sent(new sdk.GetObjectCommand({ Bucket, Key, Range: "bytes=0-0" })),
    put: (Key) => sent(new sdk.PutObjectCommand({ Bucket, Key, Body: "new" })),
    remove: (Key) => sent(new sdk.DeleteObjectCommand({ Bucket, Key })),
  };
}

function httpWays(ask, root) {
  const sent = async (request, asked = {}) => {
    const { status, text } = await ask(request, asked);
    assert.ok(status < 300 || status === 403, `${request}: ${status} ${text}`);
    return status < 300 && !/403 Forbidden/.test(text);
  };
  return {
    list: (key) =>
      root === "/dav"
        ? sent(`PROPFIND /dav/team/${key}`, { headers: { depth: "1" } })
        : sent(`GET /api/files?prefix=team/${key}`),
    get: (key) => sent(`GET ${root}/team/${key}`),
    put: (key) => sent(`PUT ${root}/team/${key}`, { body: "new" }),
    remove: (key) => sent(`DELETE ${root}/team/${key}`),
  };
}

Deno.test("each action of a grant allows that act alone, by every API and kind of key", () =>
  withOffice(async ({ admin, order, keyOf, clientOf }) => {
    let round = 0;
    // A drive's client looks before it writes, so its grants have list and read too.
    const sets = [
      ...actions.map((one) => [one]),
      ...["create", "replace", "delete"].map((one) => ["list", "read", one]),
    ];
    for (const allowed of sets) {
      const grants = [{ prefix: "team/offers/", actions: allowed }];
      const user = await keyOf("bob", { grants });
      const all = {
        "access key": s3Ways(clientOf(await order("POST /api/access", { grants })), "team"),
        "user's key by S3": s3Ways(clientOf(user.key), "team"),
        API: httpWays(user, "/api/files"),
        ...(allowed.length > 1 && { WebDAV: httpWays(user, "/dav") }),
      };
      for (const [way, { list, get, put, remove }] of Object.entries(all)) {
        for (const folder of ["offers/", "other/"]) {
          const [old, free] = [`${folder}old-${++round}`, `${folder}free-${round}`];
          await order(`PUT /api/files/team/${old}`, "old");
          const done = { list: await list(folder), read: await get(old), create: await put(free) };
          const replace = await put(old);
          assert.equal((await admin(`GET /api/files/team/${old}`)).text, replace ? "new" : "old");
          const got = { ...done, replace, delete: await remove(old) };
          const wanted = folder === "offers/" ? allowed : [];
          assert.deepEqual(actions.filter((one) => got[one]), wanted, `${way} in ${folder}`);
          assert.equal((await admin(`GET /api/files/team/${old}`)).status, got.delete ? 404 : 200);
        }
      }
    }
  }));

Deno.test("an append-only key replaces and deletes nothing by a detour or a race", () =>
  withOffice(async ({ admin, order, keyOf, clientOf }) => {
    await order("PATCH /api/buckets/team", { versioning: "Enabled" });
    await order("PUT /api/files/team/offers/a.txt", "kept");
    const key = await keyOf("bob", { grants: [{ prefix: "team", actions: appendOnly }] });
    const [s3, Bucket, Key] = [clientOf(key.key), "team", "offers/a.txt"];
    const state = async () =>
      (await admin("GET /api/versions?prefix=team/")).text + (await admin("GET /api/trash")).text;
    const before = await state();
    const { VersionId } = await s3.send(new sdk.HeadObjectCommand({ Bucket, Key }));
    const { UploadId } = await s3.send(new sdk.CreateMultipartUploadCommand({ Bucket, Key }));
    const upload = { Bucket, Key, UploadId };
    const { ETag } = await s3.send(
      new sdk.UploadPartCommand({ ...upload, PartNumber: 1, Body: "x" }),
    );
    for (
      const command of [
        new sdk.CopyObjectCommand({ Bucket, Key, CopySource: "team/offers/sub/b.txt" }),
        new sdk.CompleteMultipartUploadCommand({
          ...upload,
          MultipartUpload: { Parts: [{ PartNumber: 1, ETag }] },
        }),
        new sdk.PutObjectCommand({ Bucket, Key, Body: "x", IfMatch: "*" }),
        new sdk.DeleteObjectCommand({ Bucket, Key, VersionId }),
        new sdk.PutObjectTaggingCommand({ Bucket, Key, Tagging: { TagSet: [] } }),
        new sdk.DeleteBucketCommand({ Bucket }),
        new sdk.DeleteBucketCorsCommand({ Bucket }),
      ]
    ) {
      assert.equal(
        await codeOf(s3.send(command as never)),
        "AccessDenied",
        command.constructor.name,
      );
    }
    const { Errors } = await s3.send(
      new sdk.DeleteObjectsCommand({ Bucket, Delete: { Objects: [{ Key }] } }),
    );
    assert.equal(Errors?.[0]?.Code, "AccessDenied");
    for (const pair of [["offers/a.txt", "x"], ["offers/", "y/"]]) {
      const [from, to] = pair.map((name) => `team/${name}`);
      assert.equal((await rename(key, { from, to })).status, 403);
      assert.equal(
        (await key(`MOVE /dav/${from}`, { headers: { destination: `/dav/${to}` } })).status,
        403,
      );
    }
    const over = { headers: { destination: `/dav/team/${Key}` } };
    assert.equal((await key("COPY /dav/team/offers/sub/b.txt", over)).status, 403);
    assert.equal(await state(), before);

    const writers = Array.from(
      { length: 8 },
      (_, at) => key("PUT /api/files/team/race", { body: `${at}` }),
    );
    const statuses = (await Promise.all(writers)).map(({ status }) => status);
    assert.deepEqual(statuses.toSorted(), [201, ...Array(7).fill(403)]);
    const lock =
      '<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>';
    const token = (await key("LOCK /dav/team/by-drive", { body: lock })).headers.get("lock-token");
    const saved = await key("PUT /dav/team/by-drive", { body: "x", headers: { if: `(${token})` } });
    assert.ok(saved.status < 300, "a drive locks a new name first");
  }));

Deno.test("a key that only lists gets no content by a CID", () =>
  withOffice(async ({ keyOf }) => {
    const key = await keyOf("bob", {
      grants: [{ prefix: "team", actions: ["list"] }, { prefix: "bob", actions }],
    });
    const [{ cid }] = (await key("GET /api/files?prefix=team/offers/a")).json.items;
    assert.equal((await key(`GET /ipfs/${cid}`)).status, 404);
    assert.equal((await key(`PUT /api/files/bob/x?from=${cid}`)).status, 404);
  }));

Deno.test("patterns and prefixes that end within a name reach and list only their files", () =>
  withTeam(async ({ admin, add, keyOf, clientOf }) => {
    const own = ["app-1/up/a", "logs-a/1", "logs-b/2", "media/shop-1", "media/shop/2"];
    for (const name of [...own, "app-1/b", "logs/0", "logs-file", "media/sho", "xlogs-a/0"]) {
      await admin(`PUT /api/files/${name}`, { body: name });
    }
    await add("boss", { role: "admin" });
    const grants = ["logs-*", "*-1/up/", "media/shop"].map((prefix) => ({ prefix, actions }));
    const user = await keyOf("boss", { grants });
    assert.deepEqual((await user("GET /api/files")).json.items.map(({ name }) => name), own);
    const { text } = await user("GET /ui/part/files?prefix=media/");
    assert.deepEqual([/shop-1/.test(text), /media(\/|%2F)sho"/.test(text)], [true, false]);
    const s3 = clientOf((await admin("POST /api/access", { body: { grants } })).json);
    const buckets = async () =>
      (await s3.send(new sdk.ListBucketsCommand())).Buckets?.map(({ Name }) => Name);
    assert.deepEqual(await buckets(), ["app-1", "logs-a", "logs-b", "media"]);
    const { Contents } = await s3.send(new sdk.ListObjectsV2Command({ Bucket: "media" }));
    assert.deepEqual(Contents?.map(({ Key }) => Key), ["shop-1", "shop/2"]);
    await s3.send(new sdk.CreateBucketCommand({ Bucket: "logs-c" }));
    await s3.send(new sdk.PutObjectCommand({ Bucket: "logs-c", Key: "3", Body: "3" }));
    assert.match((await admin("GET /api/files/logs-c/3?view=info")).json.by, /^key KEY/);
    assert.equal(
      await codeOf(s3.send(new sdk.CreateBucketCommand({ Bucket: "other" }))),
      "AccessDenied",
    );
    for (const prefix of ["media/*", "a//b", ".skyring/", "../x"]) {
      const { status } = await admin("POST /api/access", {
        body: { grants: [{ prefix, actions }] },
      });
      assert.ok(status >= 400 && status < 500, prefix);
    }
  }));

Deno.test("grants move with their folder", () =>
  withOffice(async ({ admin, order, keyOf, clientOf }) => {
    const grants = [
      { prefix: "team/offers/", actions: appendOnly },
      { prefix: "team/offers/locks/", actions: ["delete"] },
    ];
    const [user, key] = [
      await keyOf("bob", { grants }),
      await order("POST /api/access", { grants }),
    ];
    assert.equal((await rename(admin, { from: "team/offers/", to: "team/bids/" })).status, 200);
    const moved = JSON.parse(JSON.stringify(grants).replaceAll("offers", "bids"));
    assert.deepEqual((await order("GET /api/access")).items[0].grants, moved);
    assert.deepEqual((await order("GET /api/users/bob/keys")).items[1].grants, moved);
    for (const { get, put } of [s3Ways(clientOf(key), "team"), httpWays(user, "/api/files")]) {
      assert.deepEqual(
        [await get("bids/a.txt"), await put("bids/a.txt"), await put("offers/x")],
        [true, false, false],
      );
    }
  }));

Deno.test("the command line and the page of keys show label, rights and last use of every key", () =>
  withOffice(({ admin, app, clientOf, s3 }) =>
    withVerbs(async ({ run }) => {
      const words = ["--append-only", "team", "--allow=delete:team/locks/", "--allow=list:a/b"];
      const { said } = await run("access", ...words, "--label=restic");
      const [id, secret] = ["ID", "KEY"].map((end) =>
        new RegExp(`ACCESS_(?:KEY_)?${end}=(\\S+)`).exec(said)?.[1]
      );
      await clientOf({ id, secret }).send(new sdk.ListBucketsCommand());
      await s3.send(new sdk.ListBucketsCommand());
      const rights = "append-only in team/; delete in team/locks/; list in a/b";
      assert.match((await run("access", "--list")).said, new RegExp(`${rights}.* used 20.*restic`));
      await assert.rejects(run("access", "--allow=remove:team"), /expected ACTIONS:PREFIX/);
      const rows = ((await admin("GET /ui/access")).text.match(/<tr>.*?<\/tr>/gs) ?? [])
        .map((row) => row.replace(/<[^>]*>/g, " "));
      const row = (mark) => rows.find((one) => one.includes(mark)) ?? "";
      assert.match(row("restic"), /append-only in team\/.*last used +(?! |never)/s);
      assert.match(row("--access-key"), /admin.*last used +(?! |never)/s);
      assert.match(row("key of anna"), /read and write.*last used +never/s);
    }, (request) => app.fetch(request))
  ));

Deno.test("a key makes only the buckets and links that its grants allow", () =>
  withOffice(async ({ admin, order, keyOf, clientOf, link, stranger }) => {
    const grants = [{ prefix: "pub/up/", actions: ["create"] }];
    const s3 = clientOf(await order("POST /api/access", { grants, rights: "admin" }));
    const create = new sdk.CreateBucketCommand({ Bucket: "pub", ACL: "public-read-write" });
    assert.equal(await codeOf(s3.send(create)), "AccessDenied");
    assert.equal((await admin("GET /api/buckets/pub")).status, 404);

    const drop = await keyOf("bob", { grants: [{ prefix: "team/offers/", actions: ["create"] }] });
    const { url } = await link(drop, { kind: "upload", names: ["team/offers/"], bytesMax: 99 });
    assert.equal((await stranger(`PUT ${url}a.txt`, { body: "new" })).status, 201);
    assert.equal((await admin("GET /api/files/team/offers/a%20(2).txt")).text, "new");
    const lister = await keyOf("bob", {
      grants: [{ prefix: "team", actions: ["list", "create"] }],
    });
    const body = { names: ["team/offers/"], expires: Date.now() + 60_000 };
    assert.equal((await lister("POST /api/links", { body })).status, 403);
    await admin("PUT /dav/team/empty", { body: "" });
    await admin("MKCOL /dav/team/sub");
    for (const name of ["empty", "sub/"]) {
      const put = new sdk.PutObjectCommand({ Bucket: "team", Key: name, Body: "" });
      assert.equal(await codeOf(clientOf(lister.key).send(put)), "AccessDenied", name);
    }
  }));
