// Uploads in parts by the HTTP API and through links: all that holds for one PUT holds for them.

import assert from "node:assert/strict";
import {
  CompleteMultipartUploadCommand,
  ListMultipartUploadsCommand,
  UploadPartCommand,
} from "../packages/aws_s3.ts";
import { MiB } from "../../shared/base/limits.ts";
import { PartUploads, yieldsAfterMs } from "../../server/engine/files/buckets/part_uploads.ts";
import { dropIdleUploads } from "../../server/engine/files/buckets/uploads.ts";
import { type Office, withOffice } from "./office.ts";
import { type Ask, asking } from "./team.ts";

const hourMs = 3_600_000;
const film = ["a".repeat(MiB), "b".repeat(MiB), "the end"];
const size = film.join("").length;

interface Way {
  readonly base?: string;
  readonly query?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** The requests of one upload of `film`. */
async function begin(
  ask: Ask,
  wish: object,
  { base = "/api/parts", query = "", headers = {} }: Way = {},
) {
  const body = { size, partBytes: MiB, ...wish };
  const begun = await ask(`POST ${base}${query}`, { body, headers });
  const path = `${base}/${begun.json?.id}`;
  const put = (number: number, text = film[number - 1] ?? "") =>
    ask(`PUT ${path}/${number}`, { body: text });
  const complete = (parts: readonly string[]) =>
    ask(`POST ${path}${query}`, { body: { parts }, headers });
  const putAll = async () =>
    (await Promise.all([1, 2, 3].map((n) => put(n)))).map((one) => one.json.cid);
  return { ...begun, path, put, putAll, complete, finish: async () => complete(await putAll()) };
}

/** The bytes of all stored parts. */
async function partBytes({ ports: { own } }: Office): Promise<number> {
  const { items } = await own.files.entries({ prefix: ".skyring/uploads/", limit: 1_000 });
  return items.reduce((sum, one) => sum + (one.kind === "file" ? one.info.size : 0), 0);
}

async function uploadLink({ link, anna }: Office, wish: object) {
  const { id, url } = await link(anna, { kind: "upload", names: ["anna/in/"], ...wish });
  return { id, url, base: `/s/parts${url.slice(2, -1)}` };
}

Deno.test("parts in any order give the record of one PUT, inside and outside of folders", () =>
  withOffice(async (office) => {
    const { admin, anna } = office;
    for (
      const [ask, name, query] of [
        [anna, "anna/día 1.mp4", "?mtime=5&mode=100600&replicas=2"],
        [admin, "top.mp4", "?chunk-size=256KiB"],
      ] as const
    ) {
      const path = `/api/files/${encodeURIComponent(name)}`;
      const whole = await ask(`PUT ${path}.whole${query}`, { body: film.join("") });
      const upload = await begin(ask, { name }, { query });
      const cids: string[] = [];
      for (const number of [3, 1, 2]) cids[number - 1] = (await upload.put(number)).json.cid;
      assert.equal((await ask(`GET ${path}`)).status, 404);
      const made = await upload.complete(cids);
      assert.equal(made.status, 201, made.text);
      assert.notEqual(made.json.id, whole.json.id);
      const unique = { id: "", modifiedAt: 0 };
      assert.deepEqual({ ...made.json, ...unique }, { ...whole.json, name, ...unique });
      assert.equal((await ask(`GET ${path}`)).text, film.join(""));
      assert.deepEqual((await upload.complete(cids)).json, made.json, "after a lost answer");
      assert.equal((await upload.complete(cids.slice(1))).status, 404);
      assert.equal((await upload.put(1)).status, 404);
    }
    for (const text of ["", "x".repeat(300_000)]) {
      const upload = await begin(admin, { name: "small", size: undefined });
      const made = await upload.complete([(await upload.put(1, text)).json.cid]);
      assert.equal(made.json.cid, (await admin("PUT /api/files/b", { body: text })).json.cid);
    }
    assert.equal(await partBytes(office), 0);
  }));

Deno.test("the same key finds an upload again, but only for its owner", () =>
  withOffice(async ({ admin, anna, bob, keyOf }) => {
    const wish = { name: "team/offers/film", key: "k" };
    const upload = await begin(anna, wish);
    const { json: part } = await upload.put(2);
    assert.deepEqual((await begin(anna, wish)).json, { ...upload.json, parts: [part] });
    assert.deepEqual((await anna(`GET ${upload.path}`)).json.parts, [part]);
    for (const other of [{ key: "l" }, { key: undefined }, { size: size + 1 }]) {
      assert.deepEqual((await begin(anna, { ...wish, ...other })).json.parts, []);
    }
    for (const other of [bob, admin, await keyOf("anna", { label: "b" })]) {
      assert.deepEqual((await begin(other, wish)).json.parts, []);
      for (const request of ["GET", "DELETE", "POST", "PUT"]) {
        const path = upload.path + (request === "PUT" ? "/1" : "");
        const body = request.startsWith("P") ? { body: { parts: [part.cid] } } : {};
        assert.equal((await other(`${request} ${path}`, body)).status, 404, request);
      }
    }
    assert.equal((await anna(`DELETE ${upload.path}`)).status, 204);
    assert.deepEqual((await begin(anna, wish)).json.parts, []);
  }));

Deno.test("wrong sizes, numbers, ids and lists are refused, and store no file", () =>
  withOffice(async ({ anna, order }) => {
    const name = "anna/film";
    const wishes = [{ partBytes: MiB + 1 }, { size: -1 }, { name: "anna/../x" }, { name: "anna/" }];
    for (const wish of wishes) {
      assert.match(String((await begin(anna, { name, ...wish })).status), /^4(00|22)$/);
    }
    assert.equal((await begin(anna, { name, size: 100_000 * MiB })).status, 413);
    for (const id of ["x", "x".repeat(32), `${"x".repeat(32)}Li4`, `${"x".repeat(32)}YS9i`]) {
      assert.equal((await anna(`GET /api/parts/${id}`)).status, 404);
    }
    const upload = await begin(anna, { name });
    for (const [number, text] of [[1, "short"], [3, film[0]], [4, ""], [0, ""]] as const) {
      assert.match(String((await upload.put(number, text)).status), /^4(00|22)$/, `${number}`);
    }
    const [a = "", b = "", c = ""] = await upload.putAll();
    const foreign = (await order("PUT /api/files/carl/secret", "the END")).cid;
    for (const parts of [[b, a, c], [a, b, foreign], [a, b, c, c]]) {
      assert.equal((await upload.complete(parts)).status, 409);
    }
    assert.equal((await upload.complete([a, b])).status, 400);
    const stream = await begin(anna, { name, size: undefined });
    const cids = [(await stream.put(1, "short")).json.cid, (await stream.put(2)).json.cid];
    assert.match((await stream.complete(cids)).json.detail, /each part but the last/);
    assert.equal((await stream.put(3, `${film[0]}x`)).status, 400);
    assert.equal((await anna(`GET /api/files/${name}`)).status, 404);
  }));

Deno.test("rights and conditions are checked before the first part, and again at the end", () =>
  withOffice(async ({ admin, anna, bob, carl, order, keyOf, stranger }) => {
    assert.equal((await begin(carl, { name: "team/film" })).status, 403);
    assert.equal((await begin(stranger, { name: "team/film" })).status, 401);
    assert.equal((await begin(admin, { name: ".skyring/access/x" })).status, 403);
    const absent = { headers: { "if-none-match": "*" } };
    assert.equal((await begin(bob, { name: "team/offers/a.txt" }, absent)).status, 412);
    const late = await begin(bob, { name: "team/late" }, absent);
    await order("PUT /api/files/team/late", "first");
    assert.equal((await late.finish()).status, 412);

    const adds = await keyOf("bob", { grants: [{ prefix: "team/", actions: ["create"] }] });
    assert.equal((await begin(adds, { name: "team/late" })).status, 403);
    assert.equal((await (await begin(adds, { name: "team/new" })).finish()).status, 201);
    const raced = await begin(adds, { name: "team/raced" });
    const racedParts = await raced.putAll();
    await order("PUT /api/files/team/raced", "first");
    assert.equal((await raced.complete(racedParts)).status, 403);

    const upload = await begin(anna, { name: "team/offers/film" });
    const cids = await upload.putAll();
    await order("PATCH /api/groups/office", { remove: ["anna"] });
    assert.equal((await upload.put(1)).status, 403);
    assert.equal((await upload.complete(cids)).status, 403);
    assert.equal((await anna(`DELETE ${upload.path}`)).status, 204);
  }));

Deno.test("parts count for the quota at once, and the file counts once", () =>
  withOffice(async ({ anna, order }) => {
    await order("PATCH /api/buckets/anna", { quota: size + 10 });
    assert.equal((await begin(anna, { name: "anna/film", size: size + 11 })).status, 507);
    const wish = { name: "anna/film", key: "k" };
    await (await begin(anna, wish)).putAll();
    assert.equal((await anna("PUT /api/files/anna/b", { body: "x".repeat(11) })).status, 507);
    const stream = await begin(anna, { name: "anna/stream", size: undefined });
    assert.equal((await stream.put(1)).status, 507);
    assert.equal((await (await begin(anna, wish)).finish()).status, 201);
    assert.equal((await (await begin(anna, wish)).finish()).status, 200, "it replaces itself");
    assert.equal((await order("GET /api/buckets/anna")).used, size);
    await order("PATCH /api/buckets/anna", { quota: 10 });
    assert.equal((await begin(anna, wish)).json.sendWhole, true);
    assert.equal((await begin(anna, { ...wish, size: size + 1 })).json.sendWhole, undefined);
  }));

Deno.test("an abandoned upload gives way to its owner's next one, and expires after a day", () =>
  withOffice(async (office) => {
    const { admin, order, ports, s3 } = office;
    await order("PATCH /api/buckets/team", { quota: size + 100 });
    await (await begin(admin, { name: "team/old" })).putAll();
    const listed = await s3.send(new ListMultipartUploadsCommand({ Bucket: "team" }));
    assert.deepEqual(listed.Uploads?.map(({ Key }) => Key), ["old"]);
    const byS3 = { Bucket: "team", Key: "old", UploadId: listed.Uploads?.[0]?.UploadId };
    const refused = { name: "NoSuchUpload", message: /started through the HTTP API/ };
    await assert.rejects(
      s3.send(new UploadPartCommand({ ...byS3, PartNumber: 1, Body: "x" })),
      refused,
    );
    const MultipartUpload = { Parts: [{ PartNumber: 1, ETag: "0".repeat(32) }] };
    await assert.rejects(
      s3.send(new CompleteMultipartUploadCommand({ ...byS3, MultipartUpload })),
      refused,
    );
    const small = await admin("PUT /api/files/team/small", { body: "x".repeat(200) });
    assert.match(small.json.detail, /and unfinished uploads are using 2.10 MB/);
    const wish = { name: "team/new", size, partBytes: MiB };
    const after = (ms: number, owner: string, trustedMs = ms) => {
      ports.own.clock.trusted = () => Date.now() + trustedMs;
      return new PartUploads({ ...ports, now: () => Date.now() + ms, owner }).begin(wish);
    };
    await assert.rejects(after(yieldsAfterMs + 1, "token  ", 0), { code: "full" });
    await assert.rejects(after(0, "token  "), { code: "full" });
    await assert.rejects(after(yieldsAfterMs + 1, "another"), { code: "full" });
    const { id } = await after(yieldsAfterMs + 1, "token  ");
    assert.equal(await partBytes(office), 0);
    await admin(`PUT /api/parts/${id}/3`, { body: "the end" });
    await dropIdleUploads(ports.own, Date.now() + 23 * hourMs);
    assert.equal(await partBytes(office), 7);
    await dropIdleUploads(ports.own, Date.now() + 25 * hourMs);
    assert.equal((await admin(`GET /api/parts/${id}`)).status, 404);
    assert.equal(await partBytes(office), 0);
  }));

Deno.test("a link reserves an upload's size at once, and its file replaces nothing", () =>
  withOffice(async (office) => {
    const { anna, stranger, order } = office;
    const way = await uploadLink(office, { bytesMax: size + 10 });
    const { cid } = await order("PUT /api/files/anna/in/film.mp4", film.join(""));
    const wish = { name: "../film.mp4", key: "k" };
    assert.equal((await begin(stranger, { ...wish, size: undefined }, way)).status, 400);
    const cancelled = await begin(stranger, { name: "other" }, way);
    await cancelled.put(1);
    assert.match(
      (await begin(stranger, wish, way)).json.detail,
      /unfinished uploads are using 2.10 MB/,
    );
    assert.equal((await stranger(`PUT ${way.url}b`, { body: "x".repeat(11) })).status, 413);
    assert.equal((await stranger(`DELETE ${cancelled.path}`)).status, 204);
    assert.equal((await cancelled.put(2)).status, 404);
    await (await begin(stranger, wish, way)).put(1);
    const upload = await begin(stranger, wish, way);
    assert.equal(upload.json.parts.length, 1);
    const cids = await upload.putAll();
    for (const _ of ["first", "repeated"]) {
      const { status, json } = await upload.complete(cids);
      assert.deepEqual([status, json], [201, { size }]);
    }
    const { items } = (await anna("GET /api/files?prefix=anna/in/film")).json;
    assert.deepEqual(
      items.map((file: Record<string, string>) => [file.name, file.cid, file.by]),
      [["anna/in/film (2).mp4", cid, "upload link"], ["anna/in/film.mp4", cid, undefined]],
    );
    const [{ files, bytes }] = (await anna("GET /api/links")).json.items;
    assert.deepEqual([files, bytes, await partBytes(office)], [1, size, 0]);
  }));

Deno.test("the password, the quota and the end of a link hold for its parts", () =>
  withOffice(async (office) => {
    const { anna, stranger, order, link, endpoint } = office;
    const way = await uploadLink(office, { bytesMax: 9 * size, password: "open sesame" });
    const visitor = asking(endpoint, { authorization: `Basic ${btoa(":open sesame")}` });
    await order("PATCH /api/buckets/anna", { quota: 2 * size + 10 });
    await order("PUT /api/files/anna/in/film", film.join(""));
    assert.equal((await begin(stranger, { name: "film" }, way)).status, 401);
    const refused = await begin(visitor, { name: "film", size: size + 11 }, way);
    assert.equal(
      refused.json.detail,
      "Cannot upload the file: the folder has too little free space",
    );
    const upload = await begin(visitor, { name: "film" }, way);
    const cids = await upload.putAll();
    assert.equal((await stranger(`PUT ${upload.path}/3`, { body: "the end" })).status, 401);
    const other = await uploadLink(office, { bytesMax: 9 * size });
    const body = { parts: cids };
    assert.equal((await stranger(`POST ${other.base}/${upload.json.id}`, { body })).status, 404);
    const reads = await link(anna, { kind: "folder", names: ["anna/in/"] });
    const base = `/s/parts${reads.url.slice(2, -1)}`;
    assert.equal((await begin(stranger, { name: "film" }, { base })).status, 403);
    await anna(`DELETE /api/links/${way.id}`);
    assert.equal(await partBytes(office), 0);
    assert.equal((await upload.put(1)).status, 403);
    assert.equal((await upload.complete(cids)).status, 403);
  }));

Deno.test("a link's uploads in parts tell nothing of its folder", () =>
  withOffice(async (office) => {
    const way = await uploadLink(office, { bytesMax: 200_000 * MiB });
    const huge = await begin(office.stranger, { name: "film", size: 100_001 * MiB }, way);
    assert.equal(huge.status, 413);
    assert.doesNotMatch(huge.text, /anna/);
    const { json: { id } } = await begin(office.stranger, { name: "film" }, way);
    assert.match(id, /^[\w-]{32}$/);
  }));

Deno.test("a link takes a part only twice at a time, and a file once however often it is ended", () =>
  withOffice(async (office) => {
    const { anna, stranger, endpoint } = office;
    const way = await uploadLink(office, { bytesMax: size });
    const upload = await begin(stranger, { name: "film" }, way);
    const gate = Promise.withResolvers<void>();
    async function* slowly() {
      yield new TextEncoder().encode("the ");
      await gate.promise;
      yield new TextEncoder().encode("end");
    }
    const puts = [1, 2, 3].map(async () => {
      const body = ReadableStream.from(slowly());
      const answer = await fetch(`${endpoint}${upload.path}/3`, { method: "PUT", body });
      await answer.body?.cancel();
      return answer.status;
    });
    assert.equal(await Promise.race(puts), 429);
    gate.resolve();
    assert.deepEqual((await Promise.all(puts)).sort(), [200, 200, 429]);
    const cids = await upload.putAll();
    const ends = await Promise.all([1, 2, 3].map(() => upload.complete(cids)));
    for (const { status } of ends) assert.ok(status === 201 || status === 429, `${status}`);
    assert.equal((await upload.complete(cids)).status, 201);
    assert.equal((await anna("GET /api/files?prefix=anna/in/film")).json.items.length, 1);
    const [{ files, bytes }] = (await anna("GET /api/links")).json.items;
    assert.deepEqual([files, bytes], [1, size]);
  }));

Deno.test("a part can be sent in slices, but not beyond its size or after other bytes", () =>
  withOffice(async (office) => {
    const { anna, admin } = office;
    const { base } = await uploadLink(office, { bytesMax: size });
    for (const [ask, name, way] of [[anna, "anna/film", {}], [anna, "film", { base }]] as const) {
      const upload = await begin(ask, { name }, way);
      const [first = ""] = film;
      const append = (text: string, after?: string) =>
        ask(`PATCH ${upload.path}/1${after ? `?after=${after}` : ""}`, { body: text });
      const start = (await append(first.slice(0, 1_000))).json;
      assert.equal(start.size, 1_000);
      assert.equal((await append(first, start.cid)).status, 400);
      const { cid } = (await append(first.slice(1_000), start.cid)).json;
      const { status, json } = await append("x", start.cid);
      assert.deepEqual([status, json.cid, json.size], [412, cid, MiB]);
      assert.equal((await ask(`PATCH ${upload.path}/4`, { body: "x" })).status, 400);
      const rest = [(await upload.put(2)).json.cid, (await upload.put(3)).json.cid];
      assert.equal((await upload.complete([cid, ...rest])).status, 201);
    }
    const whole = (await admin("PUT /api/files/whole", { body: film.join("") })).json;
    for (const name of ["anna/film", "anna/in/film"]) {
      assert.equal((await anna(`GET /api/files/${name}?view=info`)).json.cid, whole.cid);
    }
  }));
