// Who can see and control a syncing computer, and what its reports cost the pool.

import assert from "node:assert/strict";
import { mock } from "node:test";
import { shareKey } from "../../shared/team/computers/shares.ts";
import { computersOf, submit, textOn, waitingSync, withComputer } from "./computer_bench.ts";
import { sendForm } from "./html_forms.ts";

const reportWith = (details: object) => ({
  body: { ...waitingSync, details: { ...waitingSync.details, ...details } },
});

Deno.test("only the owner's browser answers a question, and the answer counts once", () =>
  withComputer(async ({ dora, browser, office: { admin, bob, keyOf, order } }) => {
    const settings = { isPaused: false, rate: 0, applied: [] };
    await dora("POST /api/syncs", reportWith({ settings }));
    const [name = ""] = await computersOf(browser);
    const page = `/ui/computer?name=${name}`;
    assert.match(await textOn(browser, "/ui/files?prefix=dora/"), /laptop is waiting for your/);
    assert.match(await textOn(browser, page), /30 files.*disk is full.*\(conflict\).*team\/offers/);
    assert.match(await textOn(admin, page), /Only dora can answer/);
    const camera = await keyOf("dora", { folder: "dora/camera" });
    const answer = { name, question: "1", choice: "delete" };
    for (const other of [bob, camera]) {
      await submit(other, "remove", { name });
      for (const path of [page, "/ui/computers", "/ui/devices", "/ui/files"]) {
        assert.doesNotMatch(await textOn(other, path), /laptop/, path);
      }
    }
    assert.equal((await camera("POST /api/syncs", reportWith({ questions: [] }))).status, 403);
    for (const key of [dora, camera, bob, admin]) {
      assert.equal(await submit(key, "pause", { name, action: "pause" }), 403);
      assert.equal(await submit(key, "answer", answer), 403);
    }
    assert.equal(await submit(browser, "answer", { ...answer, question: "2" }), 409);
    const poll = async (query = "") => (await dora(`GET /api/syncs/b?${query}`)).json;
    const { tag, instructions } = await poll();
    assert.deepEqual(instructions.answers, []);
    const waiting = poll(`tag=${tag}&wait=50`);
    assert.equal(await submit(browser, "answer", answer), 303);
    assert.equal((await waiting).instructions.answers[0].choice, "delete");
    assert.doesNotMatch(await textOn(browser, "/ui/files"), /is waiting for your/);
    assert.match(await textOn(admin, "/ui/audit"), /answered a sync question of laptop/);

    await dora("POST /api/syncs", reportWith({ questions: [], isStarting: true }));
    assert.equal((await poll()).instructions.answers.length, 1, "it survives a restart of sync");
    // Sync can ask the user a question, and the pool stores the answer. Check that the answer is
    // deleted once the computer stops asking, even if another folder is still in its first sync.
    for (const progress of [{}, { isStarting: true, finished: [shareKey("dora")] }]) {
      assert.equal(await submit(browser, "answer", answer), 303);
      await dora("POST /api/syncs", reportWith({ questions: [], ...progress }));
      await dora("POST /api/syncs", reportWith({}));
      assert.deepEqual((await poll()).instructions.answers, []);
    }
    await order("DELETE /api/users/dora?folder=keep");
    assert.deepEqual(await computersOf(admin), []);
  }));

Deno.test("a computer shows its key, and is flagged as soon as that key is revoked", () =>
  withComputer(async ({ browser, office: { keyOf, order } }) => {
    const laptop = await keyOf("dora", { label: "Travel" });
    await laptop("POST /api/syncs", reportWith({ questions: [] }));
    assert.match(await textOn(browser, "/ui/computers"), /laptop cannot sync.* key Travel/);
    await order(`DELETE /api/users/dora/keys/${laptop.key.id}`);
    assert.match(await textOn(browser, "/ui/computers"), /laptop has no valid key/);
  }));

Deno.test("an idle hour with 50 shares writes nothing, and then silence is flagged", async () => {
  const [realNow, clock] = [Date.now, { aheadMs: 0 }];
  mock.method(Date, "now", () => realNow() + clock.aheadMs);
  await withComputer(async ({ dora, office: { admin, order, ports } }) => {
    const grants = Array.from({ length: 50 }, (_, at) => ({ folder: `job-${at}`, access: "read" }));
    await order("PATCH /api/groups/jobs", { add: ["dora"], grants });
    const idle = { questions: [], shares: { deselected: [shareKey("job-7/")], replaces: "c" } };
    const report = (details: object) => ({
      body: { ...reportWith({ ...idle, ...details }).body, failed: 0, isWaiting: false },
    });
    await dora("POST /api/syncs", report({}));
    let last = (await dora("GET /api/syncs/b?all=1")).json;
    assert.equal(last.instructions.shares.length, 51);
    const poll = async () => {
      const request = `GET /api/syncs/b?all=1&tag=${last.tag}&cursor=${last.cursor}`;
      const { json, text, headers } = await dora(request);
      last = json;
      return request.length + text.length + [...headers].join().length;
    };
    const writes = [mock.method(ports.own, "change"), mock.method(ports.own, "changeIfThere")];
    let bytes = 0;
    for (let index = 0; index < 72; index++) {
      clock.aheadMs += 50_000;
      bytes += await poll();
      const progress = { files: index, filesTotal: 99, bytes: 0, bytesTotal: 0 };
      if (index % 12 === 0) await dora("POST /api/syncs", report({ progress }));
    }
    assert.deepEqual(writes.map((write) => write.mock.callCount()), [0, 0]);
    assert.ok(bytes < 100_000, `${bytes} bytes`);
    assert.match(await textOn(admin, "/ui/computers"), /laptop is syncing user dora/);
    for (const folder of ["job-3", "job-7", "carl"]) await order(`PUT /api/files/${folder}/a`, "a");
    await poll();
    assert.deepEqual(last.changed, ["job-3/"]);
    clock.aheadMs += 300_000;
    assert.match(await textOn(admin, "/ui/computers"), /laptop is offline/);
    clock.aheadMs += 1_800_000;
    assert.match(
      await textOn(admin, "/ui/computers"),
      /needs attention.*has stopped syncing user dora/,
    );
  }).finally(() => mock.restoreAll());
});

Deno.test("a computer's page disconnects it, after a warning", () =>
  withComputer(async ({ dora, browser }) => {
    await dora("POST /api/syncs", reportWith({}));
    const page = `/ui/computer?name=${(await computersOf(browser))[0]}`;
    const form = { page, action: "/ui/forms/user-keys/revoke" };
    await sendForm(browser, form);
    assert.equal((await dora("GET /api/me")).status, 200);
    assert.match((await sendForm(browser, { ...form, accepts: true })).text, /key is revoked/);
    assert.equal((await dora("GET /api/me")).status, 401);
  }));
