// Copies of files and folders through the API and the command line.

import assert from "node:assert/strict";
import { jobEnded, type JobSnapshot } from "../../shared/upkeep/admin/job.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { until } from "../e2e/until.ts";
import { createFixture } from "./app_fixture.ts";
import { withVerbs } from "../unit/server/apps/cli/verb_bench.ts";
import { withOffice } from "./office.ts";
import type { Ask } from "./team.ts";
import { testToken } from "./token_fetch.ts";

const offers = { from: "team/offers/", to: "team/2026/" };

async function finishedJob(ask: Ask, id: string): Promise<JobSnapshot> {
  const read = async (): Promise<JobSnapshot> => (await ask(`GET /api/jobs/${id}`)).json;
  await until("the end of the copy", async () => jobEnded(await read()), { everyMs: 5 });
  return await read();
}

async function copyFolder(ask: Ask, body: object): Promise<JobSnapshot> {
  const started = await ask("POST /api/copy", { body });
  assert.equal(started.status, 202, started.text);
  return await finishedJob(ask, started.json.job.id);
}

/** Holds the first copy of a file. @returns a promise of that moment, which gives the release */
function holdFirstCopy({ pool }: { pool: { copy: unknown } }): Promise<() => void> {
  const copy = pool.copy as (...args: unknown[]) => Promise<unknown>;
  const [reached, released] = [Promise.withResolvers<() => void>(), Promise.withResolvers<void>()];
  pool.copy = async (...args: unknown[]) => {
    reached.resolve(released.resolve);
    await released.promise;
    return await copy(...args);
  };
  return reached.promise;
}

Deno.test("a member copies a file, and a folder with its empty folders", () =>
  withOffice(async ({ bob, names }) => {
    const body = { from: "team/offers/a.txt", to: "bob/a.txt" };
    assert.deepEqual((await bob("POST /api/copy", { body })).json, { job: null });
    assert.equal((await bob("POST /api/copy", { body })).json.code, "exists");
    assert.equal((await bob("MKCOL /dav/team/offers/empty")).status, 201);
    const job = await copyFolder(bob, offers);
    assert.deepEqual([job.state, job.note], ["done", "copied 2 of 2 files"]);
    assert.deepEqual(
      (await names()).filter((name) => name.startsWith(offers.to)),
      ["team/2026/a.txt", "team/2026/empty/", "team/2026/sub/b.txt"],
    );
    assert.equal((await bob("GET /api/files/team/offers/sub/b.txt")).text, "sub/b.txt");
  }));

Deno.test("a folder copy is validated before it starts", () =>
  withOffice(async ({ admin, anna, bob, carl, order, names }) => {
    await order("PUT /api/files/team/taken/a.txt", "old");
    await order("PATCH /api/users/anna", { quota: 8 });
    const before = await names();
    const cases: [Ask, object, string][] = [
      [carl, { to: "carl/x/" }, "forbidden"],
      [anna, {}, "forbidden"],
      [anna, { to: "anna/x/" }, "full"],
      [bob, { to: "team/taken/" }, "exists"],
      [bob, { from: "team/none/" }, "not_found"],
      [bob, { to: "team/offers" }, "bad_request"],
      [bob, { to: "team/offers/in/" }, "bad_request"],
    ];
    for (const [ask, change, code] of cases) {
      const { json } = await ask("POST /api/copy", { body: { ...offers, ...change } });
      assert.equal(json.code, code, JSON.stringify(change));
    }
    const own = await admin("POST /api/copy", { body: { from: ".skyring/", to: "out/" } });
    assert.ok(own.status >= 400 && own.status < 500);
    assert.deepEqual(await names(), before);
    await copyFolder(bob, { ...offers, to: "team/taken/", replace: true });
    assert.equal((await bob("GET /api/files/team/taken/a.txt")).text, "a.txt");
  }));

Deno.test("a copy stops before its next page when its user loses access", () =>
  withOffice(async ({ bob, order, ports, names }) => {
    for (let at = 0; at < 9; at++) {
      await ports.pool.push(new Blob(["x"]).stream(), { name: `team/offers/${at}` });
    }
    const held = holdFirstCopy(ports);
    const job = copyFolder(bob, { ...offers, to: "bob/all/" });
    const release = await held;
    await order("PATCH /api/users/bob", { grants: [{ folder: "team", access: "none" }] });
    release();
    assert.equal((await job).error?.code, "forbidden");
    assert.ok((await names()).filter((name) => name.startsWith("bob/all/")).length <= 3);
  }));

Deno.test("the client refuses to copy a folder with hidden names", () =>
  withOffice(async ({ endpoint }) => {
    const { folders } = new SkyringClient(endpoint, { token: testToken, nameSecret: "a secret" });
    await assert.rejects(folders.copy("secret/", "other/"), /file names are encrypted/);
  }));

Deno.test("cp copies a folder, and merges only with --force", async () => {
  const { pool, app } = createFixture();
  await pool.push(new Blob(["x"]).stream(), { name: "a/in/x" });
  await withVerbs(async ({ run }) => {
    await run("cp", "-r", "a", "b");
    await assert.rejects(run("cp", "-r", "a", "b"), /cp -r a b\/a`.*--force merges/);
    await assert.rejects(run("mv", "a", "b/"), /mv a b\/a`.*--force merges/);
    await run("cp", "-r", "--force", "a/", "b/");
    await run("cp", "a/in/x", "b/x");
  }, (request) => app.fetch(request));
  assert.equal((await pool.find(["b/in/x", "b/x"])).items.length, 2);
});
