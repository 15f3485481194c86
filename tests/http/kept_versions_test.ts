// Versions and object lock through S3, the API, the drive and the dashboard, over the real pool.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { KeptRow } from "../../shared/api/version_answers.ts";
import { guardedOrders } from "../../server/apps/node/api/guarded_orders.ts";
import { now } from "./app_fixture.ts";
import { postForm } from "./html_forms.ts";
import { withRealFixture } from "./real_fixture.ts";
import { s3Client } from "./s3_client.ts";

const until = new Date(now + 86_400_000).toISOString();
const lockOf = (mode: string) => ({
  "x-amz-object-lock-mode": mode,
  "x-amz-object-lock-retain-until-date": until,
});

Deno.test("a locked version survives every route of the admin token and of an admin key", () =>
  withRealFixture(async (fixture) => {
    const { send, services } = fixture;
    const [admin, app] = [await s3Client(fixture, { rights: "admin" }), await s3Client(fixture)];
    await admin("PUT", "/safe", { headers: { "x-amz-bucket-object-lock-enabled": "true" } });
    const put = async (body: string, headers: Record<string, string>) =>
      (await app("PUT", "/safe/a", { body, headers })).headers.get("x-amz-version-id") ?? "";
    const mild = await put("mild", lockOf("GOVERNANCE"));
    const id = await put("strict", { ...lockOf("COMPLIANCE"), "content-type": "text/x-strict" });
    const bypass = { headers: { "x-amz-bypass-governance-retention": "true" } };
    assert.equal((await app("DELETE", `/safe/a?versionId=${mild}`, bypass)).status, 403);
    assert.equal((await admin("DELETE", `/safe/a?versionId=${id}`, bypass)).status, 403);
    const suspend = "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>";
    assert.equal((await admin("PUT", "/safe?versioning", { body: suspend })).status, 409);

    const imported = (more: object) => {
      const json = JSON.stringify({ name: "safe/a", versionId: id, writtenAt: 1, ...more });
      return { "skyring-imported": Buffer.from(json).toString("base64url") };
    };
    const version = `/api/versions?name=safe/a&id=${id}`;
    const tries: [string, number, Parameters<typeof send>[1]?][] = [
      [`DELETE ${version}&bypass=1`, 403],
      [`PATCH ${version}&bypass=1`, 403, { body: { retention: null } }],
      ["PUT /api/imports", 403, { body: "other", headers: imported({}) }],
      ["PUT /api/imports", 403, { headers: imported({ isMarker: true }) }],
      ["PUT /api/imports", 400, { headers: imported({ headers: { a: "b\r\nc: d" } }) }],
      ["PUT /api/imports", 400, { headers: imported({ headers: { "skyring-implied": "1" } }) }],
      ["PUT /api/files/safe/a", 200, { body: "by the API" }],
      ["DELETE /api/files/safe/a?moved=1", 204],
      ["PUT /dav/safe/a", 201, { body: "by the drive" }],
      ["POST /api/moves", 409, { body: { from: "safe/", to: "away/" } }],
      ["POST /api/moves", 200, { body: { from: "safe/", to: "away/", confirm: true } }],
      ["DELETE /api/trash", 200],
      [`DELETE /api/versions?name=safe/a&id=${mild}`, 403],
      [`DELETE /api/versions?name=safe/a&id=${mild}&bypass=1`, 204],
    ];
    for (const [request, status, init] of tries) {
      const answer = await send(request, init);
      assert.equal(answer.status, status, `${request}: ${answer.text}`);
    }
    assert.equal((await admin("DELETE", "/safe")).status, 409);
    const gone = await app("GET", "/safe/a");
    assert.deepEqual([gone.status, gone.headers.get("x-amz-delete-marker")], [404, "true"]);
    const { items } = JSON.parse((await send("GET /api/versions?name=safe/a")).text);
    assert.deepEqual(items.map(({ size }: { size: number }) => size), [0, 12, 0, 10, 6]);
    assert.equal((await send(`GET /api/files/safe/a?version-id=${id}`)).text, "strict");

    const listed: string[] = [];
    for (let cursor = ""; cursor !== "&cursor=null";) {
      const page = JSON.parse((await send(`GET /api/versions?prefix=safe/&limit=2${cursor}`)).text);
      listed.push(...page.items.map((row: KeptRow) => row.id));
      cursor = `&cursor=${page.next}`;
    }
    assert.deepEqual(listed, items.map((row: KeptRow) => row.id));
    assert.match((await send("GET /ui/versions?prefix=safe/")).text, /safe\/a[^]*compliance until/);

    await send(`POST ${version}`);
    const back = await app("GET", "/safe/a");
    assert.deepEqual([back.text, back.headers.get("content-type")], ["strict", "text/x-strict"]);
    assert.match((await send("GET /ui/file?name=safe/a")).text, /compliance until/);

    const { invite, nodeActions } = guardedOrders(services);
    const force = { force: true, dryRun: false };
    for (
      const order of [
        invite,
        () => nodeActions.forget("a", force),
        () => nodeActions.leave("a", force),
        () => nodeActions.collect(force),
      ]
    ) {
      await assert.rejects(order, { code: "forbidden", message: /bucket away has object lock/ });
    }
  }));

Deno.test("a delete with an unknown version or a wrong condition deletes nothing", () =>
  withRealFixture(async (fixture) => {
    const s3 = await s3Client(fixture);
    await s3("PUT", "/plain");
    await s3("PUT", "/plain/a", { body: "abc" });
    const wrong = [
      "<VersionId>x</VersionId>",
      "<Size>4</Size>",
      "<LastModifiedTime>2001-01-01T00:00:00Z</LastModifiedTime>",
    ];
    const body = `<Delete>${
      wrong.map((one) => `<Object><Key>a</Key>${one}</Object>`).join("")
    }</Delete>`;
    const { text } = await s3("POST", "/plain?delete", { body });
    assert.equal(text.match(/PreconditionFailed/g)?.length, 2);
    assert.equal((await s3("DELETE", "/plain/a?versionId=x")).status, 204);
    assert.equal((await s3("GET", "/plain/a")).text, "abc");
    await s3("DELETE", "/plain/a?versionId=null", { headers: { "x-amz-if-match-size": "3" } });
    assert.equal((await s3("GET", "/plain/a")).status, 404);
  }));

Deno.test("the versions page lifts a governance lock and deletes a version, after a warning", () =>
  withRealFixture(async (fixture) => {
    const { send } = fixture;
    const admin = await s3Client(fixture, { rights: "admin" });
    await admin("PUT", "/safe", { headers: { "x-amz-bucket-object-lock-enabled": "true" } });
    const put = async (mode: string) =>
      (await admin("PUT", "/safe/a", { body: mode, headers: lockOf(mode) }))
        .headers.get("x-amz-version-id");
    const [mild, strict] = [await put("GOVERNANCE"), await put("COMPLIANCE")];
    const page = "/ui/versions?prefix=safe/";
    const offers = async () => (await send(`GET ${page}`)).text.match(/\w+(?=-kept")/g);
    const accept = async (verb: string, id: string) => {
      const action = `/ui/forms/file/${verb}-kept`;
      const warned = (await postForm(send, action, { _page: page, name: "safe/a", id })).text;
      assert.match(warned, /the version of safe\/a from \d+ \w+ \d{4}, [\d:]+ UTC\?/);
      const [, _consent] = /name="_consent" value="([^"]*)"/.exec(warned);
      return (await postForm(send, action, { _page: page, name: "safe/a", id, _consent })).text;
    };
    assert.deepEqual(await offers(), ["restore", "unlock"]);
    for (const [verb, id] of [["unlock", strict], ["delete", strict], ["delete", mild]]) {
      assert.match(await accept(verb, id), /role="alert".*Cannot /s);
    }
    assert.match(await accept("unlock", mild), /was lifted/);
    assert.deepEqual(await offers(), ["restore", "delete"]);
    assert.match(await accept("delete", mild), /The version of a was deleted/);
    const { items } = JSON.parse((await send("GET /api/versions?name=safe/a")).text);
    assert.deepEqual(items.map(({ id }) => id), [strict]);
    const stored = /Stored<.*?datetime="([^"]+)"/s.exec(
      (await send("GET /ui/file?name=safe/a")).text,
    );
    assert.equal(Date.parse(stored[1]), items[0].writtenAt, "the latest version keeps its date");
  }));
