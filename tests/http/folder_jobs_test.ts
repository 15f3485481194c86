// Renames that are repeated after an interruption, and what people do meanwhile.

import assert from "node:assert/strict";
import { rename, statusFor, withOffice } from "./office.ts";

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
