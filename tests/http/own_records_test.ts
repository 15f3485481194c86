// The pool's own records, as every API meets them.

import assert from "node:assert/strict";
import * as v from "valibot";
import { ownFolders, receiptFolder } from "../../shared/names/own_names.ts";
import { issueDerivedKey } from "../derived_keys.ts";
import { now } from "./app_fixture.ts";
import { type RealFixture, withRealFixture } from "./real_fixture.ts";
import { s3Client } from "./s3_client.ts";
import { postForm, stamped } from "./html_forms.ts";

const users = {
  folder: `${ownFolders.secret}users/`,
  shape: v.object({ hash: v.string() }),
} as const;
const counters = {
  folder: `${ownFolders.records}counters/`,
  shape: v.object({ n: v.number() }),
} as const;

const form = (fields: Record<string, string>) => ({ body: stamped(fields) });

async function ownNames({ services: { own } }: RealFixture): Promise<readonly unknown[]> {
  const { items } = await own.files.entries({ prefix: ".skyring/", limit: 100 });
  return items.filter(({ info }) => !info.name.startsWith(receiptFolder));
}

Deno.test("no API changes the pool's own records, and a revoked key stays revoked", () =>
  withRealFixture(async (fixture) => {
    const { send } = fixture;
    const [s3, revoked] = [await s3Client(fixture), await s3Client(fixture)];
    await send(`DELETE /api/access/${revoked.key.id}`);
    const { cid } = JSON.parse((await send("PUT /api/files/photos/a", { body: "a" })).text);
    // Only a derived key needs a record to stay revoked.
    const order = async (request, body) => JSON.parse((await send(request, { body })).text);
    const [{ id }] = [await issueDerivedKey(order), await issueDerivedKey(order)];
    await send(`DELETE /api/access/${id}`);
    const name = `.skyring/revoked/${id}`;
    const record = await order(`GET /api/files/${name}?view=info`);
    assert.equal(record.name, name, "the admin token reads it");
    assert.match((await send("GET /api/files?prefix=.skyring/")).text, /access\/.*revoked\//);
    const before = await ownNames(fixture);
    const refused: readonly Parameters<typeof send>[] = [
      [`DELETE /api/files/${name}`],
      [`DELETE /api/files/${name}?moved=1`],
      [`PUT /api/files/${name}`, { body: "x" }],
      [`PUT /api/files/${name}?from=${cid}`],
      ["PUT /api/files/.skyring/new", { body: "x" }],
      [`PATCH /api/files/${name}`, { body: { replicas: 1 } }],
      [`GET /dav/${name}`],
      [`PUT /dav/${name}`, { body: "x" }],
      ["DELETE /dav/.skyring"],
      ["MOVE /dav/.skyring/revoked", { headers: { destination: "/dav/out" } }],
      ["COPY /dav/photos/a", { headers: { destination: `/dav/${name}` } }],
      ["POST /ui/forms/files/folder", form({ name: ".skyring" })],
    ];
    for (const request of refused) assert.equal((await send(...request)).status, 403, request[0]);
    const forms: readonly (readonly [string, Record<string, string>])[] = [
      ["files/delete", { pick: ".skyring/" }],
      ["files/move", { pick: ".skyring/revoked/", into: "out" }],
      ["files/move", { pick: "photos/a", into: ".skyring/revoked" }],
      ["file/delete", { name, cid: record.cid }],
      ["file/rename", { name, cid: record.cid, as: "out" }],
    ];
    for (const [path, fields] of forms) {
      assert.match((await postForm(send, `/ui/forms/${path}`, fields)).text, /is reserved/, path);
    }
    for (const method of ["GET", "PUT", "DELETE"]) {
      for (const path of ["/.skyring", `/${name}`]) {
        assert.equal((await s3(method, path)).status, 403, `${method} ${path}`);
      }
    }
    const copy = { headers: { "x-amz-copy-source": name } };
    assert.equal((await s3("PUT", "/photos/b", copy)).status, 403);
    assert.deepEqual(await ownNames(fixture), before);
    assert.match((await revoked("GET", "/photos/a")).text, /InvalidAccessKeyId/);
  }));

Deno.test("a file that an earlier release stored beside the records can be read and deleted", () =>
  withRealFixture(async ({ send, services: { own } }) => {
    await own.files.push(new Blob(["mine"]).stream(), { name: ".skyring/notes" });
    assert.equal((await send("GET /api/files/.skyring/notes")).text, "mine");
    assert.equal((await send("DELETE /api/files/.skyring/notes")).status, 204);
    assert.equal((await send("POST /api/trash")).status, 200, "it stops no restore of all");
    assert.equal(JSON.parse((await send("DELETE /api/trash?prefix=.skyring/")).text).files, 1);
  }));

Deno.test("no route tells anything about a record with a secret", () =>
  withRealFixture(async ({ send, services: { own } }) => {
    for (const id of ["alice", "alicia", "alibaba"]) {
      await own.change(users, { id, edit: () => ({ hash: "hunter2" }) });
    }
    await own.files.remove(`${users.folder}alibaba`);
    const name = `${users.folder}alice`;
    const { cid, size } = (await own.files.open(name)).info;
    assert.equal(size, 0, "no CID leads to the value");
    const expires = now + 1_000;
    const named: readonly Parameters<typeof send>[] = [
      ...["", "?view=info", "?view=versions", "?view=blocks", `?version=${cid}`]
        .map((query): [string] => [`GET /api/files/${name}${query}`]),
      ["POST /api/shares", { body: { name, expires } }],
      [`GET /ui/file?name=${name}`],
    ];
    for (const request of named) {
      const { status, text } = await send(...request);
      assert.deepEqual([status, text.includes("hunter2")], [404, false], request[0]);
    }
    const lists = ["", ".skyring/", users.folder].flatMap((prefix): Parameters<typeof send>[] => [
      [`GET /api/files?prefix=${prefix}&limit=1`],
      [`GET /api/files?prefix=${prefix}&words=lic`],
      [`GET /api/trash?prefix=${prefix}`],
      [`GET /ui/files?prefix=${prefix}`],
      [`GET /ui/trash?prefix=${prefix}`],
      ["POST /ui/forms/files/archive", form({ pick: prefix })],
    ]);
    lists.push(["POST /api/files", { body: { names: [name] } }], ["GET /api/records"]);
    lists.push(["POST /ui/forms/files/archive", form({ pick: name })]);
    // As with any absent name, the new file gets the content and nothing else.
    for (const way of ["formerly", "like"]) {
      lists.push([`PUT /api/files/${way}?from=${cid}&${way}=${name}`]);
    }
    for (const request of lists) {
      assert.doesNotMatch((await send(...request)).text, /hunter2|alic[ei]|alibaba/, request[0]);
    }
    const trash = JSON.parse((await send("GET /api/trash?prefix=.skyring/&limit=1")).text);
    assert.deepEqual(trash, { items: [], next: null }, "a cursor has the name of its record");
    assert.deepEqual((await own.get(users, "alice"))?.value, { hash: "hunter2" });
  }));

Deno.test("change() loses no other change, keeps unknown fields, and refuses what is too long", () =>
  withRealFixture(async ({ services: { own } }) => {
    const count = () =>
      own.change(counters, { id: "a", edit: (old) => ({ n: (old?.n ?? 0) + 1 }) });
    await Promise.all([count(), count(), count()]);
    const later = { ...counters, shape: v.object({ n: v.number(), note: v.optional(v.string()) }) };
    const note = (note: string) =>
      own.change(later, { id: "a", edit: (old) => ({ n: old?.n ?? 0, note }) });
    await note("kept");
    await count();
    await assert.rejects(note("x".repeat(70_000)), { code: "too_large" });
    assert.deepEqual((await own.peek(later, "a"))?.value, { n: 4, note: "kept" });
    await assert.rejects(own.get({ ...users, folder: counters.folder }, "a"), { code: "corrupt" });
    await own.remove(counters, "a");
    assert.deepEqual((await own.list(counters, { limit: 9 })).items, []);
  }));

Deno.test("a backup brings records into another pool, and secrets only with the same key", () =>
  withRealFixture(async (first) => {
    const [kept, revoked] = [await s3Client(first), await s3Client(first)];
    for (const name of ["a", "b"]) await first.send(`PUT /api/files/${name}`, { body: name });
    await first.send("POST /api/shares", { body: { names: ["a", "b"], expires: now + 1_000 } });
    await first.services.own.change(users, { id: "alice", edit: () => ({ hash: "hunter2" }) });
    const saved: { readonly name: string }[] = [];
    for (let query = "limit=1";;) {
      const { items, next } = JSON.parse((await first.send(`GET /api/records?${query}`)).text);
      saved.push(...items);
      if (next === null) break;
      query = `limit=1&cursor=${next}`;
    }
    const restore = async ({ send }: RealFixture, items: readonly object[] = saved) =>
      (await Promise.all(items.map((body) => send("POST /api/records", { body }))))
        .map(({ status }) => status);
    await first.send(`DELETE /api/access/${revoked.key.id}`);
    await restore(first);
    const listed = JSON.parse((await first.send("GET /api/access")).text).items;
    assert.deepEqual(listed.map(({ id }: { id: string }) => id), [kept.key.id]);
    await withRealFixture(async (second) => {
      assert.deepEqual(await restore(second), [201, 201, 201, 201, 201]);
      assert.deepEqual(await restore(second), [200, 200, 200, 200, 200]);
      assert.deepEqual((await second.services.own.get(users, "alice"))?.value, { hash: "hunter2" });
      const link = `GET /api/files/${saved.at(-1)?.name}`;
      assert.equal((await second.send(link)).text, (await first.send(link)).text);
      const others = ["a", `${users.folder}eve`].map((name) => ({ ...saved[0], name }));
      assert.deepEqual(await restore(second, others), [422, 422]);
    });
    await withRealFixture(async (third) => {
      assert.deepEqual(await restore(third), [201, 422, 422, 422, 201]);
    }, { accessKeys: () => [new Uint8Array(32)] });
  }));
