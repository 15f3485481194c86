// Access that was ended stays ended: through a restore, after a month, and at a node that returns.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { expires } from "../../shared/cluster/consensus/value.ts";
import { withVerbs } from "../unit/server/apps/cli/verb_bench.ts";
import { visitorAddress } from "../../server/api/app/gateway_word.ts";
import { createPool } from "../../server/engine/files/pool_service.ts";
import { sessionCookie } from "../../server/api/http/session.ts";
import { statusFor, withOffice } from "./office.ts";
import { withRealFixture } from "./real_fixture.ts";
import { codeOf } from "./s3_server.ts";
import { asking, withTeam } from "./team.ts";
import { testToken } from "./token_fetch.ts";
import { postForm } from "./html_forms.ts";
import { issueDerivedKey } from "../derived_keys.ts";

const key = (id: string) => ({ id, secret: "a-long-secret", rights: "write", buckets: ["docs"] });

Deno.test("a restore brings back no revoked key and no deleted settings, and names them", () =>
  withRealFixture(({ send, app, pool }) =>
    withVerbs(async ({ run, folder }) => {
      await send("PUT /api/files/docs/a", { body: "a" });
      for (const id of ["app", "kept"]) await send("POST /api/access", { body: key(id) });
      await send("PUT /api/buckets/press", { body: { public: "download", expireDays: 1 } });
      await run("backup", "--files-only", `${folder}/saved`);
      await send("DELETE /api/access/app");
      await send("DELETE /api/buckets/press");
      await send("PUT /api/files/press/private", { body: "private" });
      const { complaints } = await run("backup", "--restore", `${folder}/saved`);
      assert.match(complaints, /skipped access key app/);
      assert.match(complaints, /skipped the settings of bucket press/);
      const ids = async () =>
        JSON.parse((await send("GET /api/access")).text).items.map(({ id }) => id);
      assert.deepEqual(await ids(), ["kept"]);
      const press = JSON.parse((await send("GET /api/buckets/press")).text);
      assert.deepEqual([press.public, press.expireDays], ["none", null]);
      const name = ".skyring/secret/keys/app";
      assert.equal(expires(pool.ports.catalog.getAny({ kind: "file", name }).value), false);
      await send("POST /api/access", { body: key("app") });
      assert.deepEqual(await ids(), ["app", "kept"], "an admin can use the id again");
      const wholePool = createPool({ ...pool.ports, isOwn: true });
      assert.equal((await wholePool.versions(name)).items.length, 0);

      await withRealFixture((next) =>
        withVerbs(async ({ run }) => {
          const { complaints } = await run("backup", "--restore", `${folder}/saved`);
          assert.match(complaints, /added access key app.*added the settings of bucket press/s);
        }, (request) => next.app.fetch(request))
      );
    }, (request) => app.fetch(request))
  ));

Deno.test("a node that has not caught up takes no access key of any kind", () =>
  withTeam(async ({ admin, add, clientOf, state }) => {
    const derived = await issueDerivedKey(async (line, body) => (await admin(line, { body })).json);
    await admin("POST /api/access", { body: key("app") });
    const keys = [derived, key("app"), (await add("anna")).key];
    const list = (one) => clientOf(one).send(new sdk.ListBucketsCommand());
    state.isInStep = false;
    for (const one of keys) assert.equal(await codeOf(list(one)), "ServiceUnavailable");
    state.isInStep = true;
    for (const one of keys) await list(one);
  }));

Deno.test("a member lowers copies only in their own folder; the audit log has that, and links", () =>
  withTeam(async ({ admin, add }) => {
    const ben = await add("ben", { grants: [{ folder: "team", access: "write" }] });
    const { json: { cid } } = await admin("PUT /api/files/team/a?replicas=3", { body: "a" });
    const tries = [
      ben("PATCH /api/files/team/a", { body: { replicas: 1 } }),
      ben("PUT /api/files/team/a?replicas=1", { body: "a" }),
      ben(`PUT /api/files/team/a?replicas=1&from=${cid}`),
      ben(`PUT /api/files/team/b?replicas=1&from=${cid}&formerly=team/a`),
    ];
    assert.deepEqual((await Promise.all(tries)).map(({ status }) => status), [403, 403, 403, 403]);
    await ben("PUT /api/files/ben/a?replicas=3", { body: "own" });
    for (const [name, replicas] of [["team/a", 4], ["ben/a", 1]]) {
      assert.equal((await ben(`PATCH /api/files/${name}`, { body: { replicas } })).status, 200);
    }
    const wish = { kind: "folder", names: ["team/"], expires: Date.now() + 60_000 };
    const { json: link } = await ben("POST /api/links", { body: wish });
    await admin(`DELETE /api/links/${link.id}`);
    const { items } = (await admin("GET /api/audit")).json;
    const deeds = items.filter(({ action }) => /^(file|link)\./.test(action))
      .map(({ by, action, subject }) => `${by} ${action} ${subject}`);
    assert.deepEqual(deeds.sort(), [
      "ben file.copies ben/a",
      "ben file.copies team/a",
      "ben link.create team/",
      "null link.end team/",
    ]);
  }));

Deno.test("what a key has made ends with it, and expires no later", () =>
  withOffice(async ({ endpoint, keyOf, order, stranger, link }) => {
    const expires = Date.now() + 3_600_000;
    const guest = await keyOf("bob", { folder: "team/offers", expires });
    const shown = await link(guest, { kind: "folder", names: ["team/offers/"] });
    assert.ok(Reflect.get(shown, "expires") <= expires);
    const laptop = await keyOf("bob", { expires });
    const { json: made } = await laptop("POST /api/users/bob/keys", { body: { label: "more" } });
    assert.deepEqual([made.expires, made.madeWith], [expires, laptop.key.id]);
    const child = asking(endpoint, { authorization: `Bearer ${made.secret}` });
    const file = await link(child, { names: ["team/offers/a.txt"] });
    const statuses = async () => [
      (await stranger(`GET ${shown.url}a.txt`)).status,
      await statusFor(child, "team/offers/a.txt"),
      (await stranger(`GET ${file.url}`)).status,
    ];
    assert.deepEqual(await statuses(), [200, 200, 200]);
    await order(`DELETE /api/users/bob/keys/${guest.key.id}`);
    assert.deepEqual(await statuses(), [403, 200, 200]);
    await order(`DELETE /api/users/bob/keys/${laptop.key.id}`);
    assert.deepEqual(await statuses(), [403, 401, 403]);
    assert.deepEqual((await order("GET /api/links")).items, []);
    assert.equal((await order("GET /api/users/bob/keys")).items.length, 1);
  }));

Deno.test("the keys and invitations of a removed admin end, and the command names them", () =>
  withOffice(({ add, app, clientOf, order, stranger }) =>
    withVerbs(async ({ run }) => {
      const boss = await add("boss", { role: "admin" });
      const make = async (path, body = {}) => (await boss(`POST /api/${path}`, { body })).json;
      const keys = [await make("access"), await make("users/anna/keys", { label: "by boss" })];
      await make("access", key("app"));
      keys.push(key("app"), await order("POST /api/access", {}));
      const { url } = await make("users/anna/invitation");
      const works = async () => [
        ...await Promise.all(
          keys.map(async (one) =>
            await codeOf(clientOf(one).send(new sdk.ListBucketsCommand())) === "none"
          ),
        ),
        (await stranger(`GET ${url}`)).status === 200,
      ];
      assert.deepEqual(await works(), [true, true, true, true, true]);
      const { complaints } = await run("user", "remove", "boss", "--trash-folder");
      for (const { id } of keys.slice(0, 3)) {
        assert.match(complaints, new RegExp(`also revoked: [^:]*${id}`));
      }
      await add("boss", { role: "admin", takesFolder: true });
      assert.deepEqual(await works(), [false, false, false, true, false]);
    }, (request) => app.fetch(request))
  ));

Deno.test("a logout ends that login alone, and people see and end their others", () =>
  withTeam(async ({ endpoint, add, stranger }) => {
    const password = "a long password";
    const [anna, bob] = [await add("anna", { password }), await add("bob")];
    const logIn = async (body, agent = "") => {
      const { headers } = await stranger("POST /login", { body, headers: { "user-agent": agent } });
      const cookie = headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
      return asking(endpoint, { cookie, "sec-fetch-site": "same-origin" });
    };
    const hers = [];
    for (const agent of ["(X11; Linux) Firefox/140", "(iPhone; Mac OS X) Safari", ""]) {
      hers.push(await logIn({ name: "anna", password }, agent));
    }
    const all = [...hers, await logIn({ token: testToken }), await logIn({ token: testToken })];
    const statuses = () => Promise.all(all.map(async (ask) => (await ask("GET /api/me")).status));
    await all[2]("POST /logout");
    await all[3]("POST /logout");
    assert.deepEqual(await statuses(), [200, 200, 401, 401, 200]);
    const listed = async () => (await anna("GET /api/users/anna/logins")).json.items;
    const [phone, ...others] = await listed();
    assert.deepEqual([phone, ...others].map(({ browser }) => browser), [
      "Safari on iPhone",
      "Firefox on Linux",
    ]);
    assert.match((await all[0]("GET /ui/account")).text, /Firefox on Linux \(this one\)/);
    assert.equal((await bob(`DELETE /api/users/anna/logins/${phone.id}`)).status, 403);
    await postForm(all[0], "/ui/forms/logins/end", { name: "anna", id: phone.id });
    all.push(await logIn({ name: "anna", password }));
    assert.deepEqual(await statuses(), [200, 401, 401, 401, 200, 200]);
    await anna("PUT /api/me/password", { body: { old: password, password: "another password" } });
    assert.deepEqual(await listed(), []);
  }));

Deno.test("a new user inherits no access to their folder, unless the admin agrees", () =>
  withOffice(async ({ admin, bob, order, stranger, attached }) => {
    for (const name of ["carl", "anna"]) {
      await order("PATCH /api/users/bob", { grants: [{ folder: `${name}/work`, access: "read" }] });
      await order(`PATCH /api/buckets/${name}`, {
        public: "download",
        expireDays: 30,
        versioning: "Enabled",
      });
      await order(`PUT /api/files/${name}/work/a`, "a");
      await order(`DELETE /api/users/${name}?folder=keep`);
      const refused = await admin("POST /api/users", { body: { name, takesFolder: true } });
      assert.equal(refused.status, 409);
      assert.match(refused.text, /user bob may read/);
      assert.equal((await admin(`GET /api/users/${name}`)).status, 404);
    }
    const reach = async (name) => {
      const { expireDays, versioning } = await order(`GET /api/buckets/${name}`);
      const reads = [
        await statusFor(bob, `${name}/work/a`),
        (await stranger(`GET /${name}/work/a`)).status,
      ];
      return [...reads, expireDays, versioning];
    };
    await order("POST /api/users", { name: "carl", takesFolder: true, formerAccess: "end" });
    assert.deepEqual(await reach("carl"), [403, 403, null, "Enabled"]);
    await order("POST /api/users", { name: "anna", takesFolder: true, formerAccess: "keep" });
    assert.deepEqual(await reach("anna"), [200, 200, 30, "Enabled"]);
    await order("POST /api/access", { bucket: "dora" });
    assert.equal((await admin("POST /api/users", { body: { name: "dora" } })).status, 409);
    await order("POST /api/users", { name: "dora", formerAccess: "end" });
    assert.deepEqual(await attached("dora/"), ["dora/ home folder of dora"]);
  }));

Deno.test("a new bucket gets no right or link of a deleted one, and its keys only on request", () =>
  withOffice(async ({ admin, bob, order, s3, clientOf, link, stranger }) => {
    const made = await order("POST /api/access", { bucket: "press" });
    await order("PUT /api/buckets/press", {});
    await order("PATCH /api/users/bob", { grants: [{ folder: "press", access: "read" }] });
    const { url } = await link(admin, { kind: "folder", names: ["press/"] });
    await s3.send(new sdk.DeleteBucketCommand({ Bucket: "press" }));
    const refused = await admin("PUT /api/buckets/press", { body: {} });
    assert.deepEqual([refused.status, refused.text.includes(made.id)], [409, true]);
    await order("PUT /api/buckets/press?formerAccess=end", {});
    await order("PUT /api/files/press/a", "a");
    assert.deepEqual(
      [await statusFor(bob, "press/a"), (await stranger(`GET ${url}a`)).status],
      [403, 403],
    );
    const get = new sdk.GetObjectCommand({ Bucket: "press", Key: "a" });
    assert.equal(await codeOf(clientOf(made).send(get)), "InvalidAccessKeyId");
  }));

Deno.test("X-Forwarded-For names the visitor only as far as trusted proxies have written it", () => {
  const config = { trustedProxies: ["172.17.0.0/16", "fd00::1"] };
  const seen = (peer, told) =>
    visitorAddress(new Request("http://a", { headers: { "x-forwarded-for": told } }), {
      peer,
      config,
    });
  assert.equal(seen("::ffff:172.17.0.1", "192.0.2.9, 192.0.2.1"), "192.0.2.1");
  assert.equal(seen("fd00::1", "192.0.2.9, 192.0.2.1, 172.17.0.2"), "192.0.2.1");
  assert.equal(seen("127.0.0.1", "192.0.2.9, 127.0.0.2"), "127.0.0.2");
  assert.equal(seen("172.18.0.1", "192.0.2.1"), "172.18.0.1");
});

Deno.test("a promotion revives nothing that an admin had made before their demotion", () =>
  withOffice(async ({ add, clientOf, order }) => {
    const boss = await add("boss", { role: "admin" });
    const make = async (path, body) => (await boss(`POST /api/${path}`, { body })).json;
    const keys = [await make("access", {})];
    for (const name of ["anna", "boss"]) {
      keys.push(await make(`users/${name}/keys`, { label: "a" }));
    }
    for (const role of ["member", "admin"]) await order("PATCH /api/users/boss", { role });
    keys.push(await make("access", {}));
    const codes = keys.map((one) => codeOf(clientOf(one).send(new sdk.ListBucketsCommand())));
    assert.deepEqual(await Promise.all(codes), [
      "InvalidAccessKeyId",
      "InvalidAccessKeyId",
      "none",
      "none",
    ]);
  }));

Deno.test("a node that has not caught up takes only those logins of the token that it has seen begin", () =>
  withTeam(async ({ endpoint, state }) => {
    const visit = (now, accept = "*/*") => {
      const cookie = sessionCookie(testToken, { port: 1, secure: false, now }).split(";")[0];
      return asking(endpoint, { cookie, "sec-fetch-site": "same-origin", accept })("GET /api/me");
    };
    const earlier = Date.now() - 60_000;
    assert.equal((await visit(earlier)).status, 200);
    state.isInStep = false;
    assert.deepEqual([(await visit(earlier)).status, (await visit(Date.now())).status], [503, 200]);
    assert.match((await visit(earlier, "text/html")).text, /name="token"/);
  }));
