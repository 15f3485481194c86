// Renames and deletions of folders that outlast their request, and what people do meanwhile.

import assert from "node:assert/strict";
import { tokenHolder } from "../../shared/people/rights.ts";
import { servicesOf } from "../../server/api/app/caller_services.ts";
import { deleteAll } from "../../server/engine/folders/folder_removal.ts";
import { until } from "../e2e/until.ts";
import { createFixture, fixturePort } from "./app_fixture.ts";
import { rename, statusFor, withOffice } from "./office.ts";

/** A folder of 40 files, under a clock that gains a second with each reading. */
async function withSlowFolder(use: (given: ReturnType<typeof slowFolder>) => Promise<void>) {
  const given = slowFolder();
  const { pool } = given.fixture;
  for (let at = 0; at < 40; at++) {
    await pool.push(new Blob([`${at}`]).stream(), { name: `big/${at}` });
  }
  const { now } = performance;
  let readings = 0;
  performance.now = () => now.call(performance) + 1_000 * readings++;
  try {
    await use(given);
  } finally {
    performance.now = now;
  }
}

function slowFolder() {
  const fixture = createFixture();
  const post = async (path: string, fields: Record<string, string>) => {
    const headers = { origin: `http://127.0.0.1:${fixturePort}` };
    const body = new URLSearchParams(fields);
    return await (await fixture.ask(path, { method: "POST", headers, body })).text();
  };
  const count = async (prefix: string) =>
    (await fixture.pool.entries({ prefix, limit: 100 })).items
      .filter((one) => one.kind === "file" && !one.info.name.endsWith("/")).length;
  const finished = () =>
    until("the end of the job", async () => {
      const prefix = ".skyring/records/jobs/";
      return (await fixture.services.own.files.entries({ prefix, limit: 1 })).items.length === 0;
    }, { everyMs: 5 });
  return { fixture, post, count, finished };
}

Deno.test("a rename on the dashboard that outlasts its request finishes as a job", () =>
  withSlowFolder(async ({ post, count, finished }) => {
    const page = await post("/ui/files/move", { pick: "big/", into: "", as: "new" });
    assert.match(page, /The move continues in the background/);
    await finished();
    assert.deepEqual([await count("big/"), await count("new/")], [0, 40]);
  }));

Deno.test("a deletion on the dashboard that outlasts its request finishes as a job", () =>
  withSlowFolder(async ({ post, count, finished }) => {
    const page = await post("/ui/files/delete", { pick: "big/" });
    assert.match(page, /The deletion continues in the background/);
    await finished();
    assert.equal(await count("big/"), 0);
  }));

Deno.test("a resumed deletion keeps a file that is newer than its start, and reports it", () =>
  withOffice(async ({ anna, ports }) => {
    const startedAt = (await ports.pool.stat("team/offers/a.txt")).modifiedAt - 1;
    const services = servicesOf(ports, tokenHolder);
    const names = ["team/offers/", "team/gone"];
    const { stayed } = await deleteAll(services, { names, caller: {}, startedAt });
    assert.match(stayed[0]?.error.message ?? "", /a\.txt: it was written after the deletion/);
    assert.ok(stayed.every(({ name }) => name !== "team/gone"));
    assert.equal(await statusFor(anna, "team/offers/a.txt"), 200);
  }));

Deno.test("a repeated rename does not bring back files that were deleted or moved meanwhile", () =>
  withOffice(async ({ anna, bob, order, ports: { pool } }) => {
    const offers = { from: "team/offers/", to: "team/2026/" };
    const names = ["deleted", "renamed", "private", "back"];
    for (const name of names) await order(`PUT /api/files/team/offers/${name}`, name);
    const { remove } = pool;
    let isKilled = true;
    pool.remove = (...args) => isKilled ? Promise.reject(new Error("killed")) : remove(...args);
    assert.equal((await rename(bob, offers)).status, 500);
    isKilled = false;
    const unfinished = async () => (await bob("GET /api/folders?name=team/2026/")).json;
    assert.deepEqual((await unfinished()).unfinishedRename, offers);
    await order("DELETE /api/files/team/2026/deleted");
    const move = (name: string, to: string) =>
      order("POST /api/moves", { from: `team/2026/${name}`, to, replace: true });
    await move("renamed", "team/2026/other");
    await move("private", "pay/private");
    await move("back", "team/offers/back");
    assert.deepEqual((await rename(bob, offers)).json.stayed, []);
    assert.equal((await unfinished()).unfinishedRename, undefined);
    const statuses = [...names, "other"].map((name) => statusFor(anna, `team/2026/${name}`));
    assert.deepEqual(await Promise.all(statuses), [404, 404, 404, 200, 200]);
    assert.deepEqual((await pool.entries({ prefix: offers.from, limit: 9 })).items, []);
  }));
