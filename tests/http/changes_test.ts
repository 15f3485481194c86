// The change feed and permissions. tests/pool/changes_test.ts covers several nodes.

import assert from "node:assert/strict";
import { ChangeFeed } from "../../server/engine/team/changes/change_feed.ts";
import type { ChangePage } from "../../web/client/changes.ts";
import { rename, withOffice } from "./office.ts";
import { moment } from "./past_steps.ts";
import { ChangeLog } from "../../server/engine/names/change_log.ts";
import type { Ask } from "./team.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { asNodeId } from "../../shared/base/ids.ts";
import { tokenHolder } from "../../shared/access/people/rights.ts";
import { createPoolPorts } from "../unit/server/engine/files/real_pool.ts";

const zeros = new Uint8Array(32);
const cursorKeys = () => [{ accepted: zeros, key: zeros, idKey: zeros }] as const;

/** Returns a function that reads the changes since its previous call. */
async function follow(ask: Ask, query = ""): Promise<() => Promise<ChangePage>> {
  let { cursor } = (await ask(`GET /api/changes?${query}`)).json;
  return async () => {
    const { status, text, json } = await ask(`GET /api/changes?${query}&cursor=${cursor}`);
    assert.equal(status, 200, text);
    cursor = json.cursor;
    return json;
  };
}

/** Starts a long poll, and resolves when it has been authenticated. */
async function startPoll(ask: Ask): Promise<{ response: ReturnType<Ask> }> {
  const { cursor } = (await ask("GET /api/changes")).json;
  const [{ read }, started] = [ChangeFeed.prototype, Promise.withResolvers<void>()];
  ChangeFeed.prototype.read = function (...query) {
    ChangeFeed.prototype.read = read;
    started.resolve();
    return read.apply(this, query);
  };
  const response = ask(`GET /api/changes?wait=50&cursor=${cursor}`);
  await started.promise;
  return { response };
}

const sizesIn = ({ items }: ChangePage) =>
  items.filter(({ name }) => !name.endsWith("/")).map(({ name, file }) => [name, file?.size]);

Deno.test("the feed pages through the current state of the names that a member can list", () =>
  withOffice(async ({ anna, order }) => {
    const [all, paged] = [await follow(anna), await follow(anna, "prefix=team/&limit=1")];
    for (const name of ["anna/x", "carl/x", "team/x", "team/offers/x"]) {
      await order(`PUT /api/files/${name}`, "1");
    }
    await order("PUT /api/files/anna/x", "123");
    await order("DELETE /api/files/team/offers/a.txt");
    const shared = [["team/offers/x", 1], ["team/offers/a.txt", undefined]];
    assert.deepEqual(sizesIn(await all()), [["anna/x", 3], ...shared]);
    assert.deepEqual((await all()).items, []);
    const first = await paged();
    assert.ok(first.more);
    assert.deepEqual([first, await paged()].flatMap(sizesIn), shared);
    assert.equal((await anna("GET /api/changes?prefix=carl/")).status, 403);
  }));

Deno.test("the feed reports each rename once, and hides a destination without access", () =>
  withOffice(async ({ anna, carl, admin, order }) => {
    const [ofAnna, ofCarl] = [await follow(anna), await follow(carl)];
    const from = "team/offers/sub/";
    for (const [to, shown] of [["team/offers/new/", "team/offers/new/"], ["team/secret/", null]]) {
      await order(`PUT /api/files/${from}c`, "c");
      assert.equal((await rename(admin, { from, to, confirm: true })).status, 200);
      const page = await ofAnna();
      assert.deepEqual(
        page.renames.map(({ from, to, movedAt }) => [from, to, movedAt !== null]),
        [[from, shown, false], [from, shown, true]],
      );
      assert.doesNotMatch(JSON.stringify(page), /secret/);
    }
    const { items, renames } = await ofCarl();
    assert.deepEqual([...items, ...renames], []);
  }));

Deno.test("a checkpoint replays renames with the feed's IDs, and only for its own view", () =>
  withOffice(async ({ anna, carl, admin, order }) => {
    const move = async (to: string) => {
      await order("PUT /api/files/team/offers/sub/c", "c");
      const { status } = await rename(admin, { from: "team/offers/sub/", to, confirm: true });
      assert.equal(status, 200);
    };
    await move("team/offers/old/");
    const { token, seen } = (await anna("GET /api/changes?checkpoint=1")).json.checkpoint;
    const readFeed = await follow(anna);
    for (const to of ["team/offers/new/", "team/secret/"]) await move(to);
    const { json: { replayed }, text } = await anna(`GET /api/changes?replay=${token}`);
    const missed = replayed.filter(({ id }) => !seen.includes(id));
    assert.deepEqual(missed.map(({ to }) => to), ["team/offers/new/", null]);
    const reported = (await readFeed()).renames.map(({ id }) => id);
    assert.deepEqual(missed.map(({ id }) => id), [...new Set(reported)]);
    assert.doesNotMatch(text, /secret/);
    const rewound = token.replace(/^\d+/, (time) => time - 1);
    for (const [ask, given] of [[carl, token], [anna, rewound], [anna, "nonsense"]]) {
      const { status, json } = await ask(`GET /api/changes?replay=${given}`);
      assert.deepEqual([status, json.replayed], [200, undefined]);
    }
  }));

Deno.test("the feed refuses internal names, and a cursor that it did not issue for this view", () =>
  withOffice(async ({ anna, carl, admin }) => {
    const { cursor } = (await anna("GET /api/changes")).json;
    const rewound = cursor.replace(/\.\d+\./, ".0.");
    for (const [ask, given] of [[carl, cursor], [anna, rewound], [anna, "nonsense"]] as const) {
      const { status, json } = await ask(`GET /api/changes?cursor=${given}`);
      assert.deepEqual([status, json.code], [410, "cursor_expired"]);
      assert.match(json.detail, /list again/);
    }
    assert.equal((await admin("GET /api/changes?prefix=.skyring/secret/")).status, 403);
    assert.equal((await anna("GET /api/changes?wait=51")).status, 422);
  }));

Deno.test("a long poll ends with a visible change, a changed share or a revoked key", () =>
  withOffice(async ({ anna, order }) => {
    let poll = await startPoll(anna);
    await order("PUT /api/files/carl/x", "1");
    await order("PUT /api/files/anna/x", "1");
    assert.deepEqual(sizesIn((await poll.response).json), [["anna/x", 1]]);
    poll = await startPoll(anna);
    await order("PATCH /api/groups/office", { remove: ["anna"] });
    assert.equal((await poll.response).json.reason, "scope");
    poll = await startPoll(anna);
    await order(`DELETE /api/users/anna/keys/${anna.key.id}`);
    assert.equal((await poll.response).status, 401);
  }));

Deno.test("a cursor expires only after its issuer has been unreachable for two minutes", async () => {
  const state = { now: 1e12, offlineSince: undefined as number | undefined };
  const [ports, totals] = [createPoolPorts(() => state.now), { files: 1_000_000 }];
  ports.catalog.index.tryRead = () => Promise.resolve(totals as never);
  const feedOf = (self: string) =>
    new ChangeFeed({
      ...ports,
      self: asNodeId(self),
      cursorKeys,
      isSplit: () => Promise.resolve(false),
      offlineSince: () => state.offlineSince,
      readPeer: () => Promise.reject(new SkyringError("timeout", "Cannot read: no response")),
    });
  const query = {
    prefix: "",
    cursor: undefined,
    limit: 1,
    waitMs: 0,
    signal: new AbortController().signal,
  };
  const [{ cursor }, other] = [await feedOf("a").read(tokenHolder, query), feedOf("b")];
  const failsAfter = (seconds: number, code: string) => {
    state.now += seconds * 1_000;
    return assert.rejects(other.read(tokenHolder, { ...query, cursor }), { code });
  };
  for (const seconds of [0, 3_600, 60]) await failsAfter(seconds, "not_ready");
  await failsAfter(60, "cursor_expired");
  state.offlineSince = state.now;
  await failsAfter(119, "not_ready");
  await failsAfter(1, "cursor_expired");
  [state.offlineSince, totals.files] = [state.now, 500];
  await failsAfter(9, "not_ready");
  await failsAfter(1, "cursor_expired");
});

Deno.test("a write with a cursor is refused only if its folder has been renamed since", () =>
  withOffice(async ({ anna, order }) => {
    for (const name of ["a/x", "b/x", "other/x"]) await order(`PUT /api/files/anna/${name}`, "1");
    const now = async () => ({
      "skyring-unless-renamed": (await anna("GET /api/changes")).json.cursor,
    });
    const statuses = async (headers: Record<string, string>) => {
      const move = { from: "anna/b/", to: "anna/c/b/" };
      return [
        await anna("PUT /api/files/anna/other/x", { headers, body: "2" }),
        await anna("PUT /api/files/anna/a/new", { headers, body: "2" }),
        await anna("DELETE /api/files/anna/c/x", { headers }),
        await anna("POST /api/moves", { headers, body: move }),
      ].map(({ status }) => status);
    };
    const before = await now();
    await rename(anna, { from: "anna/a/", to: "anna/c/" });
    assert.deepEqual(await statuses(before), [200, 412, 412, 412]);
    assert.deepEqual(await statuses({ "skyring-unless-renamed": "x" }), [200, 412, 412, 412]);
    assert.deepEqual(await statuses(await now()), [200, 201, 204, 200]);
  }));

Deno.test("a log that may lack recent changes cannot rule out a rename", async () => {
  let isFresh = true;
  const feed = new ChangeFeed({
    ...createPoolPorts(Date.now),
    self: asNodeId("a"),
    cursorKeys,
    isSplit: () => Promise.resolve(false),
    offlineSince: () => undefined,
    readPeer: () => Promise.resolve(null),
    freshCatalog: () => Promise.resolve(isFresh),
  });
  const { signal } = new AbortController();
  const query = { prefix: "", cursor: undefined, limit: 1, waitMs: 0, signal };
  const { cursor } = await feed.read(tokenHolder, query);
  assert.equal(await feed.mayBeRenamed("a/x", { cursor, signal }), false);
  isFresh = false;
  assert.equal(await feed.mayBeRenamed("a/x", { cursor, signal }), true);
});

Deno.test("the feed does not name a deleted file when it is moved or purged", () =>
  withOffice(async ({ anna, admin, order }) => {
    const [from, to] = ["team/offers/sub/", "team/offers/new/"];
    for (const name of ["kept", "layoffs"]) await order(`PUT /api/files/${from}${name}`, "c");
    await order(`DELETE /api/files/${from}layoffs`);
    const read = await follow(anna);
    assert.equal((await rename(admin, { from, to, confirm: true })).status, 200);
    await order(`DELETE /api/trash?prefix=${to}`);
    const page = JSON.stringify(await read());
    assert.match(page, /new\/kept/);
    assert.doesNotMatch(page, /layoffs/);
  }));

for (const [what, content] of [["a file", "c"], ["an empty file", ""]]) {
  Deno.test(`a cursor expires instead of naming ${what} deleted before the permission`, () =>
    withOffice(async ({ bob, order }) => {
      const grant = (access: string) =>
        order("PATCH /api/users/bob", { grants: [{ folder: "team", access }] });
      const { cursor } = (await bob("GET /api/changes")).json;
      await grant("none");
      await order("PUT /api/files/team/layoffs", content);
      await order("DELETE /api/files/team/layoffs");
      await grant("write");
      // The purge changes the record after the permission was given.
      await order("DELETE /api/trash?prefix=team/");
      const { status, text } = await bob(`GET /api/changes?cursor=${cursor}`);
      assert.doesNotMatch(text, /layoffs/);
      assert.equal(status, 410);
      const read = await follow(bob);
      await order("DELETE /api/files/team/offers/a.txt");
      assert.deepEqual((await read()).items, [{ name: "team/offers/a.txt", file: null }]);
    }));
}

for (const request of ["MKCOL", "PUT"]) {
  Deno.test(`a purge does not reveal a name that a drive's ${request} made and deleted`, () =>
    withOffice(async ({ bob, admin, order }) => {
      const grant = (access: string) =>
        order("PATCH /api/users/bob", { grants: [{ folder: "team", access }] });
      const { cursor } = (await bob("GET /api/changes")).json;
      await grant("none");
      for (const method of [request, "DELETE"]) await admin(`${method} /dav/team/layoffs`);
      await moment();
      await grant("write");
      await moment();
      await order("DELETE /api/trash?prefix=team/");
      assert.doesNotMatch((await bob(`GET /api/changes?cursor=${cursor}`)).text, /layoffs/);
    }));
}

Deno.test("a node that has missed a change does not name moved trash to a newer permission", () =>
  withOffice(async ({ anna, admin, order }) => {
    const [from, to] = ["team/offers/sub/", "team/offers/new/"];
    await order("PATCH /api/groups/office", { remove: ["anna"] });
    await order(`PUT /api/files/${from}layoffs`, "c");
    await admin(`MKCOL /dav/${from}merger`);
    for (const name of ["layoffs", "merger"]) await admin(`DELETE /dav/${from}${name}`);
    await moment();
    await order("PATCH /api/users/anna", { grants: [{ folder: "team", access: "read" }] });
    await moment();
    const read = await follow(anna);
    assert.equal((await rename(admin, { from, to, confirm: true })).status, 200);
    // Such a node logs these names too, since it cannot know whether they had a file in between.
    const { read: readLog } = ChangeLog.prototype;
    ChangeLog.prototype.read = async function (range, options) {
      const missed = ["layoffs", "merger/"].map((name) => (
        { seq: range.through, name: to + name, oldBody: null, newBody: null }
      ));
      return [...await readLog.call(this, range, options), ...missed];
    };
    const page = JSON.stringify(await read().finally(() => ChangeLog.prototype.read = readLog));
    assert.match(page, /new\/b\.txt/);
    assert.doesNotMatch(page, /layoffs|merger/);
  }));
