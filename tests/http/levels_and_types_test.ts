// What the API has in common with S3: a listing of one level, and a stored media type.

import assert from "node:assert/strict";
import { RowCounter } from "../aged/row_counter.ts";
import { HeadObjectCommand, PutObjectCommand } from "../packages/aws_s3.ts";
import { withVerbs } from "../unit/server/apps/cli/verb_bench.ts";
import { withTeam } from "./team.ts";

async function level(ask, query) {
  const names = [];
  for (let cursor = "";;) {
    const { status, json } = await ask(`GET /api/files?delimiter=/&${query}${cursor}`);
    if (status !== 200) return status;
    names.push(...json.folders, ...json.items.map(({ name }) => name));
    if (json.next === null) return names.sort();
    cursor = `&cursor=${json.next}`;
  }
}

Deno.test("a listing of one level shows only what the caller may list", () =>
  withTeam(async ({ admin, add }) => {
    for (const name of ["top", "team/a", "team/open/b", "team/open/deep/c", "team/shut/d"]) {
      await admin(`PUT /api/files/${name}`, { body: name });
    }
    await admin("PUT /api/files/team/empty/?mode=40755");
    const all = ["team/a", "team/empty/", "team/open/", "team/shut/"];
    for (const limit of [1, 2, 100]) {
      assert.deepEqual(await level(admin, `prefix=team/&limit=${limit}`), all);
    }
    assert.deepEqual(await level(admin, ""), ["team/", "top"]);
    assert.deepEqual(await level(admin, "prefix=team/empty/"), []);
    const [flat, one] = [await admin("GET /api/files"), await admin("GET /api/files?delimiter=/")];
    assert.deepEqual(one.json.items, flat.json.items.filter(({ name }) => name === "top"));
    const rita = await add("rita", { grants: [{ folder: "team/open", access: "read" }] });
    assert.deepEqual(await level(rita, "prefix=team/"), ["team/open/"]);
    assert.deepEqual(await level(rita, "prefix=team/open/"), ["team/open/b", "team/open/deep/"]);
    assert.equal(await level(rita, "prefix=team/shut/"), 403);
    assert.ok(!(await level(rita, "")).includes("top"));
    // The pool now has records of its own, for that user and her key.
    for (const ask of [admin, rita]) {
      for (const prefix of ["", ".", ".skyring/", ".skyring/secret/"]) {
        assert.doesNotMatch(String(await level(ask, `prefix=${prefix}`)), /skyring/, prefix);
      }
    }
    for (const query of ["words=a", "at=1"]) assert.equal(await level(admin, query), 422);
    assert.equal((await admin("GET /api/files?delimiter=-")).status, 422);
  }));

Deno.test("a listing of one level reads the same rows however much its folders contain", async () => {
  using counter = new RowCounter();
  await withTeam(async ({ admin, add, ports: { pool } }) => {
    const rita = await add("rita", { grants: [{ folder: "team/a", access: "read" }] });
    const counts = [];
    for (const files of [2, 200]) {
      for (let at = 0; at < files; at++) {
        await pool.push(ReadableStream.from([]), { name: `team/${"ab"[at % 2]}/${at}/file` });
      }
      const rows = [];
      for (const ask of [admin, rita]) {
        await level(ask, "prefix=team/");
        counter.take();
        assert.equal((await level(ask, "prefix=team/"))[0], "team/a/");
        rows.push(counter.take().values().reduce((sum, rows) => sum + rows));
      }
      counts.push(rows);
    }
    assert.deepEqual(counts[1], counts[0]);
  });
});

Deno.test("ls --one-level prints folders instead of their files", () =>
  withVerbs(async ({ run, store }) => {
    for (const name of ["a", "b/c", "b/d/e"]) await store(name, "x");
    assert.match((await run("ls", "--one-level")).said, /^ +b\/\n *1 B .* a$/);
    assert.match((await run("ls", "--one-level", "b/")).said, /^ +b\/d\/\n.* b\/c$/);
    await assert.rejects(run("ls", "--one-level", "--words", "a"), { code: "bad_setting" });
  }));

Deno.test("a file is served with its stored type by the API, links, WebDAV and S3", () =>
  withTeam(async ({ admin, stranger, s3 }) => {
    const put = (name, type, body = "x") =>
      admin(`PUT /api/files/${name}`, { body, headers: { "content-type": type } });
    const typeAt = async (path) => (await admin(`GET ${path}`)).headers.get("content-type");
    const linkOf = async (body) =>
      (await admin("POST /api/links", { body: { expires: Date.now() + 60_000, ...body } })).json
        .url;
    await put("media/a", "image/gif");
    const { json: { cid, type } } = await put("media/a", "image/png");
    assert.equal(type, "image/png");
    const head = await s3.send(new HeadObjectCommand({ Bucket: "media", Key: "a" }));
    assert.equal(head.ContentType, "image/png");
    const fixed = await linkOf({ name: "media/a" });
    const followed = await linkOf({ name: "media/a", follow: true });
    await put("media/other", "text/csv");
    const list = await stranger(`GET ${await linkOf({ name: "media/" })}`, {
      headers: { accept: "text/html" },
    });
    const [listed] = /\/s\/[^"]+\/a(?=")/.exec(list.text);
    await admin("POST /api/moves", { body: { from: "media/a", to: "media/b" } });
    const version = `/api/files/media/b?version=${cid}`;
    for (const path of ["/api/files/media/b", "/dav/media/b", version, fixed, followed, listed]) {
      assert.equal(await typeAt(path), "image/png", path);
    }
    const properties = await admin("PROPFIND /dav/media/b", { headers: { depth: "0" } });
    assert.match(properties.text, /getcontenttype>image\/png</);
    await put("media/b", "text/csv", "other");
    for (const path of [version, fixed, listed]) {
      assert.equal(await typeAt(path), "image/png", path);
    }
    assert.equal(await typeAt(followed), "text/csv; charset=utf-8");

    const inbox = await linkOf({ kind: "upload", name: "inbox/", bytesMax: 100 });
    await stranger(`PUT ${inbox}c`, { body: "c", headers: { "content-type": "image/png" } });
    assert.equal(await typeAt("/api/files/inbox/c"), "image/png");

    for (const [sent, served] of [["image/gif", "image/gif"], ["text/xml; a=b", "image/png"]]) {
      await admin("PUT /dav/media/drive.png", { body: sent, headers: { "content-type": sent } });
      assert.equal(await typeAt("/api/files/media/drive.png"), served);
    }

    // The defaults of curl, fetch() and SDKs, and a list whose last type a browser would obey.
    const defaults = ["application/x-www-form-urlencoded", "text/plain;charset=UTF-8", "*/*"];
    for (const type of [...defaults, "application/octet-stream", "video/mp4;a=b,text/html"]) {
      assert.equal((await put("media/d.png", type)).json.type, undefined);
      const object = { Bucket: "media", Key: "e.png", Body: "x", ContentType: type };
      await s3.send(new PutObjectCommand(object));
      for (const name of "de") {
        assert.equal(await typeAt(`/api/files/media/${name}.png`), "image/png", type);
      }
    }
    assert.equal((await admin("PUT /api/files/f?type=a%0Db", { body: "x" })).status, 422);
    assert.equal((await admin(`PUT /api/files/f?type=a/b&from=${cid}`)).status, 400);

    for (const type of ["text/html", "Text/HTML ; a=b", "image/svg+xml", "a/b+xml", "video/mp4"]) {
      await put("media/g.png", type, "<script>1</script>");
      const link = await linkOf({ name: "media/g.png" });
      for (const path of ["/api/files/media/g.png", "/dav/media/g.png", link]) {
        const { headers } = await admin(`GET ${path}`);
        assert.equal(
          headers.get("content-type"),
          type.replace(/^text\/html$/, "$&; charset=utf-8"),
        );
        assert.equal(headers.get("content-disposition").startsWith("inline"), type === "video/mp4");
        assert.match(headers.get("content-security-policy"), /^sandbox( allow-same-origin)?;/);
        assert.equal(headers.get("x-content-type-options"), "nosniff");
      }
    }
  }));
