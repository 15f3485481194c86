// Renames of folders that break off, or meet other changes.

import assert from "node:assert/strict";
import { policyRecords } from "../../shared/upkeep/policies/policy.ts";
import { rename, setPolicy, statusFor, withOffice } from "./office.ts";
import { forEachCrashPoint } from "../crash_points.ts";

const offers = { from: "team/offers/", to: "team/2026/" };

Deno.test("a file that a member stores during a rename moves too", () =>
  withOffice(async ({ anna, bob, ports: { pool } }) => {
    const original = pool.rename;
    let late: Promise<unknown> | undefined;
    pool.rename = async (...given) => {
      await (late ??= anna("PUT /api/files/team/offers/late", { body: "late" }));
      return await original(...given);
    };
    assert.equal((await rename(bob, offers)).json.files, 3);
    assert.equal(await statusFor(anna, "team/2026/late"), 200);
  }));

Deno.test("a repeated order goes on although the catalog lacks names that the first one gave", () =>
  withOffice(async ({ anna, bob, keyOf, ports: { pool } }) => {
    const { remove } = pool;
    pool.remove = () => Promise.reject(new Error("killed"));
    assert.equal((await rename(bob, offers)).status, 500);
    pool.remove = remove;
    pool.find = () => Promise.resolve({ items: [], stale: false });
    // A caller with other limits gets a new pool, which has the methods above.
    const { json } = await rename(await keyOf("bob", { folder: "team" }), offers);
    assert.deepEqual([json.isDone, json.stayed], [true, []]);
    assert.equal(await statusFor(anna, "team/2026/a.txt"), 200);
  }));

Deno.test("of two renames to one name at once, only one gets it", () =>
  withOffice(async ({ admin, anna, order }) => {
    await order("PUT /api/files/pay/secret", "secret");
    const answers = await Promise.all(
      [offers.from, "pay/"].map((from) => rename(admin, { from, to: "all/x/" })),
    );
    assert.equal(answers.filter(({ status }) => status === 200).length, 1);
    assert.notEqual(await statusFor(anna, "all/x/secret"), 200);
  }));

Deno.test("rights stay while a file cannot move, and a change meanwhile counts for both names", () =>
  withOffice(async ({ admin, anna, carl, order, attached, ports: { pool } }) => {
    const long = `team/offers/${"x".repeat(1_010)}`;
    const pair = { from: offers.from, to: "team/offers-of-2026/" };
    await order(`PUT /api/files/${long}`, "long");
    const grant = (name: string, folder: string, access: string) =>
      order(`PATCH /api/users/${name}`, { grants: [{ folder, access }] });
    for (const name of ["carl", "bob"]) await grant(name, pair.from, "read");
    const { json } = await rename(admin, pair);
    assert.deepEqual([json.files, json.stayed.length], [0, 1]);
    for (const name of [long, "team/offers/a.txt"]) assert.equal(await statusFor(anna, name), 200);
    assert.equal((await order(`GET /api/folders?name=${pair.from}`)).unfinishedRename, undefined);
    await order("POST /api/moves", { from: long, to: "team/offers/short" });
    const { rename: original } = pool;
    pool.rename = () => Promise.reject(new Error("killed"));
    assert.equal((await rename(admin, pair)).status, 500);
    pool.rename = original;
    await grant("carl", pair.from, "none");
    await grant("bob", pair.to, "none");
    assert.deepEqual((await rename(admin, pair)).json.stayed, []);
    assert.deepEqual(await attached(pair.to), [`${pair.to} group office may write`]);
    assert.equal(await statusFor(carl, `${pair.to}short`), 403);
  }));

for (const stage of ["rename", "remove"] as const) {
  Deno.test(`a share that is renewed before a rename's first ${stage} is kept`, async () => {
    const pair = { from: "anna/trip/", to: "anna/rome/" };
    for (const folder of [pair.from, pair.to]) {
      await withOffice(async ({ anna, attached, ports: { pool } }) => {
        const share = async (folder: string, access: string) => {
          const body = { folder, user: "carl", access };
          const { status, text } = await anna("PUT /api/rights", { body });
          assert.ok(status < 300, text);
        };
        await anna("PUT /api/files/anna/trip/a", { body: "a" });
        await share(pair.from, "write");
        const original = { [stage]: pool[stage] };
        pool[stage] = () => Promise.reject(new Error("killed"));
        assert.equal((await rename(anna, pair)).status, 500);
        Object.assign(pool, original);
        await share(pair.to, "none");
        await share(folder, "write");
        assert.deepEqual((await rename(anna, pair)).json.stayed, []);
        const shares = (await attached("anna/")).filter((line) => line.includes("carl"));
        assert.deepEqual(shares, ["anna/rome/ user carl may write"], folder);
      });
    }
  });
}

Deno.test("a rename that breaks off after any write opens nothing, and the same order ends it", async () => {
  await forEachCrashPoint((crash) =>
    withOffice(async (office) => {
      const { admin, anna, carl, order, attached, ports: { pool, own } } = office;
      await order("PATCH /api/buckets/team?force=1", {
        versioning: "Enabled",
        quota: 999,
        expireDays: 9,
      });
      await setPolicy(office, "team/");
      const before = await attached("team/");
      const restore = [pool, pool.kept, own.files].map((target) =>
        beforeEachWrite(target, () => {
          if (!crash.allowsWrite()) throw new Error("killed");
        })
      );
      const pair = { from: "team/", to: "crew/" };
      const { status } = await rename(admin, pair);
      assert.ok(status === 200 || status === 500 && crash.hasHappened);
      restore.forEach((undo) => undo());

      const at = `after ${crash.afterWrites} writes`;
      const hasAll = async (top: string) =>
        await statusFor(anna, `${top}/offers/a.txt`) === 200 &&
        await statusFor(anna, `${top}/offers/sub/b.txt`) === 200;
      for (const name of ["offers/a.txt", "offers/sub/b.txt"]) {
        const statuses = [
          await statusFor(anna, `team/${name}`),
          await statusFor(anna, `crew/${name}`),
        ];
        assert.equal(statuses.filter((status) => status === 200).length, 1, at);
      }
      for (const top of ["team", "crew"]) {
        assert.equal(await statusFor(carl, `${top}/offers/a.txt`), 403, at);
        const isThere = (await pool.entries({ prefix: `${top}/`, limit: 1 })).items.length > 0;
        assert.ok(isThere || (await attached(`${top}/`)).length === 0, `${at}: ${top}/ is free`);
      }
      if (await statusFor(admin, "crew/offers/a.txt") === 200) {
        assert.equal((await order("GET /api/buckets/crew")).versioning, "Enabled", at);
        assert.equal(
          (await Array.fromAsync(own.all(policyRecords))).some(({ value }) =>
            value.folder === "crew/"
          ),
          true,
          at,
        );
      }
      const again = await rename(admin, pair);
      // The last write only tidies up the new folder.
      const isOver = again.status === 404 && await hasAll("crew");
      assert.ok(
        isOver || again.json.isDone && again.json.stayed.length === 0,
        `${at}: ${again.text}`,
      );
      assert.deepEqual(
        (await attached("crew/")).sort(),
        before.map((one) => one.replace("team/", "crew/")).sort(),
        at,
      );
      assert.equal((await admin("GET /api/folders?name=team")).status, 404, at);
    }), { gatePoints: 7 });
});

/** Calls `hook` before each change through a pool. @returns what undoes that */
function beforeEachWrite(target: object, hook: () => void): () => void {
  const original = { ...target };
  for (const [name, method] of Object.entries(original)) {
    if (!["push", "rename", "remove", "setHeaders", "giveUp"].includes(name)) continue;
    const hooked = async (...given: unknown[]) => {
      hook();
      return await (method as (...given: unknown[]) => unknown)(...given);
    };
    Object.assign(target, { [name]: hooked });
  }
  return () => void Object.assign(target, original);
}
