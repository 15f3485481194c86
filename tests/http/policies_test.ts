// Policies and codes through the API and the dashboard, over the real engine.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { CarBlockIterator } from "@ipld/car";
import { importer } from "../packages/unixfs_importer.ts";
import { fixedSize } from "../packages/unixfs_chunker.ts";
import { asCid, type Cid } from "../../shared/base/ids.ts";
import { encodeCarHeader, encodeCarSection } from "../../shared/blocks/car.ts";
import { storedIdOf } from "../../shared/blocks/shard_id.ts";
import { createPool } from "../../server/engine/files/pool_service.ts";
import { guardedPool } from "../../server/engine/access/people/guarded_pool.ts";
import { bytesOf } from "../e2e/content.ts";
import { createTestPool, pieces } from "../unit/server/engine/blocks/test_pool.ts";
import { MiB, withPolicyPool } from "../unit/server/engine/upkeep/policies/policy_pool.ts";
import { createFixture, now } from "./app_fixture.ts";
import { s3Client } from "./s3_client.ts";
import { stamped } from "./html_forms.ts";

Deno.test("routes and pages plan, refuse and set a policy, and files say their code", () =>
  withPolicyPool(async ({ pool, own, policies }) => {
    const { ask } = createFixture({}, { pool, own, policies });
    const send = async (request: string, json?: object) => {
      const [method = "", path = ""] = request.split(" ");
      const headers = { "content-type": "application/json" };
      const answer = await ask(path, {
        method,
        ...json && { headers, body: JSON.stringify(json) },
      });
      return { status: answer.status, value: await answer.json() };
    };
    const code = { need: 4, replicas: 3 };
    const refusals: readonly (readonly [string, object | undefined, number])[] = [
      ["PUT /api/policies", { need: 4, replicas: 1 }, 422],
      ["PUT /api/policies?force=1", { need: 5, replicas: 3 }, 409],
      ["PUT /api/policies/a", { replicas: 2 }, 409],
      ["PUT /api/policies/.skyring", code, 403],
      ["DELETE /api/policies/a", undefined, 404],
      ["PUT /api/files/a?need=9", undefined, 422],
      ["PATCH /api/files/a", {}, 400],
    ];
    for (const [request, json, status] of refusals) {
      assert.equal((await send(request, json)).status, status, request);
    }
    const dry = await send("PUT /api/policies/in?dry-run=true", code);
    assert.deepEqual([dry.status, dry.value.plan.after.cost], [200, 1.5]);
    const { value: { items, suggestion } } = await send("GET /api/policies");
    assert.deepEqual([items, suggestion.after.need], [[], 4]);
    const offer = /With the erasure code 4\+2, this pool would hold/;
    assert.doesNotMatch(await (await ask("/")).text(), offer, "an empty pool has no need for it");
    const plan = await (await ask("/ui/policies/plan?folder=in&form=2")).text();
    assert.match(plan, /Only 1 node failure would be tolerated, instead of 2.*name="force"/);
    assert.match(plan, /in\/ has no files yet/);
    const tooWide = await (await ask("/ui/policies/plan?folder=in&form=8%2B3")).text();
    assert.match(tooWide, /name="folder" value="in".*name="form" value="8\+3" aria-invalid/s);
    const body = stamped({ folder: "in", form: "4+2" });
    assert.equal((await ask("/ui/forms/policies/set", { method: "POST", body })).status, 303);

    const put = await ask("/api/files/in/a", { method: "PUT", body: bytesOf(1, MiB) });
    const { cid, need, replicas } = await put.json();
    assert.deepEqual([need, replicas.wanted, replicas.least], [4, 3, 3]);
    assert.equal((await send(`PUT /api/files/b?from=${cid}&like=in/a`)).value.need, 4);
    assert.equal((await send("PATCH /api/files/b", { need: 1 })).value.need, undefined);
    const { value: map } = await send("GET /api/files/in/a?view=blocks");
    assert.deepEqual([map.items[0].owners.length, map.items[0].holders.length], [6, 6]);
  }));

Deno.test("S3, the drive, upload links and imports store the policy's form, and no other", () =>
  withPolicyPool(async ({ pool, own, policies, order, nodes }) => {
    const fixture = createFixture({}, { pool, own, policies });
    const send = async (request: string, init: Parameters<typeof fixture.ask>[1] = {}) => {
      const [method = "", path = ""] = request.split(" ");
      const answer = await fixture.ask(path, { method, ...init });
      const text = await answer.text();
      assert.ok(answer.ok, `${request}: ${text}`);
      return text;
    };
    const s3 = await s3Client(fixture);
    await s3("PUT", "/box");
    await order("box", "4+2");
    const contents = new Map<string, string>();
    const bodyOf = (name: string, size = MiB) => {
      contents.set(name, `${name}`.repeat(size).slice(0, size));
      return contents.get(name) ?? "";
    };

    await s3("PUT", "/box/put", { body: bodyOf("put") });
    await s3("PUT", "/box/copy", { headers: { "x-amz-copy-source": "/box/put" } });
    contents.set("copy", bodyOf("put"));
    const [, id] =
      /<UploadId>(.*)<\/UploadId>/.exec((await s3("POST", "/box/parts?uploads")).text) ??
        [];
    const parts = bodyOf("parts", 5 * MiB);
    const first = await s3("PUT", `/box/parts?partNumber=1&uploadId=${id}`, { body: parts });
    const second = await s3("PUT", `/box/parts?partNumber=2&uploadId=${id}`, {
      headers: { "x-amz-copy-source": "/box/put" },
    });
    contents.set("parts", parts + bodyOf("put"));
    const listed = [first.headers.get("etag"), /<ETag>(.*)<\/ETag>/.exec(second.text)?.[1]]
      .map((tag, at) => `<Part><PartNumber>${at + 1}</PartNumber><ETag>${tag}</ETag></Part>`);
    const body = `<CompleteMultipartUpload>${listed.join("")}</CompleteMultipartUpload>`;
    assert.match((await s3("POST", `/box/parts?uploadId=${id}`, { body })).text, /-2/);

    await send("PUT /dav/box/old", { body: bodyOf("drive") });
    await send("MOVE /dav/box/old", { headers: { destination: "/dav/box/drive" } });
    const wish = { kind: "upload", names: ["box/"], bytesMax: 2 * MiB, expires: now + 60_000 };
    const { url } = JSON.parse(
      await send("POST /api/links", {
        headers: { "content-type": "application/json" },
        body: JSON.stringify(wish),
      }),
    );
    await send(`PUT ${url}given`, { body: bodyOf("given") });
    const imported = Buffer.from(
      JSON.stringify({ name: "box/imported", versionId: "null", writtenAt: 1 }),
    );
    await send("PUT /api/imports", {
      headers: { "skyring-imported": imported.toString("base64url") },
      body: bodyOf("imported"),
    });

    for (const [name, content] of contents) {
      const { need, replicas } = await pool.stat(`box/${name}`);
      assert.deepEqual([name, need, replicas.wanted, replicas.least], [name, 4, 3, 3]);
      const { items } = JSON.parse(await send(`GET /api/files/box/${name}?view=blocks`));
      for (const { cid } of items.filter(({ cid }: { cid: Cid }) => storedIdOf(cid, 4) !== cid)) {
        for (const { store } of nodes) assert.equal(await store.has(cid), false, name);
      }
      assert.ok((await s3("GET", `/box/${name}`)).text === content, name);
    }
  }));

Deno.test("a member can use a code only after an admin has switched the feature on", () =>
  withPolicyPool(async ({ pool, files }) => {
    const grants = [{ folder: "ann/", access: "write" }] as const;
    const caller = {
      kind: "user",
      name: "ann",
      role: "member",
      grants,
      maySeed: false,
      mayWrite: true,
    } as const;
    const plain = createTestPool({ nodes: 6, clock: files.clock }).ports(0);
    const policies = { ...files.policies, useCodes: () => assert.fail("it was switched on") };
    const before = guardedPool(createPool({ ...files, ...plain, policies }), caller).pool;
    const name = "ann/a";
    const { info: { cid } } = await before.push(pieces(bytesOf(1, 9)), { name });
    const refusal = { code: "forbidden", message: /only admins can enable erasure coding/ };
    await assert.rejects(before.push(pieces(bytesOf(1, 9)), { name, need: 4 }), refusal);
    await assert.rejects(before.adopt(cid, { name, need: 4 }), refusal);
    await assert.rejects(before.setReplicas(name, 3, { need: 4 }), refusal);
    const after = guardedPool(pool, caller).pool;
    assert.equal((await after.push(pieces(bytesOf(1, MiB)), { name, need: 4 })).info.need, 4);
  }));

Deno.test("CARs of another program are imported under a policy, and exported block for block", () =>
  withPolicyPool(async ({ pool, own, policies, order, nodes, files, clock }) => {
    const { ask } = createFixture({}, { pool, own, policies });
    await order("", "4+2");
    const began = clock.time;
    for (const rawLeaves of [true, false]) {
      // The last leaf has fewer bytes than the code has parts.
      const content = bytesOf(rawLeaves ? 1 : 2, MiB + 3);
      const blocks = new Map<Cid, Uint8Array>();
      const store = {
        put: (cid: object, bytes: Uint8Array) => (blocks.set(asCid(`${cid}`), bytes), cid),
      } as unknown as Parameters<typeof importer>[1];
      const options = {
        cidVersion: 1,
        rawLeaves,
        chunker: fixedSize({ chunkSize: MiB / 2 }),
      } as const;
      const [file] = await Array.fromAsync(importer([{ content }], store, options));
      const root = asCid(`${file?.cid}`);
      const sections = [...blocks].flatMap((
        [cid, bytes],
      ) => [encodeCarSection(cid, bytes.length), bytes]);
      const body = Buffer.concat([encodeCarHeader(root), ...sections]);
      const listed = await (await ask("/api/cars", { method: "POST", body })).json();
      assert.deepEqual(listed, { path: "", cid: root });

      clock.time += 600_000;
      const named = await (await ask(`/api/files/a?from=${root}`, { method: "PUT" })).json();
      assert.deepEqual([named.need, named.replicas.least], [4, 3]);
      clock.time += 600_000;
      assert.equal(files.activity.oldestPushMs(), clock.time - began, "other files may follow");

      const coded = [...blocks.keys()].filter((cid) => storedIdOf(cid, 4) !== cid);
      assert.equal(coded.length, rawLeaves ? 3 : 0);
      for (const cid of coded) for (const { store } of nodes) await store.remove(cid);
      assert.ok(Buffer.from(await (await ask("/api/files/a")).bytes()).equals(content));
      const car = await (await ask(`/ipfs/${root}?format=car`)).bytes();
      for await (const { cid, bytes } of await CarBlockIterator.fromBytes(car)) {
        assert.ok(Buffer.from(bytes).equals(blocks.get(asCid(`${cid}`)) ?? assert.fail()));
        blocks.delete(asCid(`${cid}`));
      }
      assert.equal(blocks.size, 0);
    }

    clock.time += 200_000;
    const { cid } = (await pool.open("a")).info;
    await pool.adopt(cid, { name: "b", mtime: 1_000 });
    clock.time += 200_000;
    assert.equal(files.activity.oldestPushMs(), 0, "push and sync do not prolong an import");
  }));
