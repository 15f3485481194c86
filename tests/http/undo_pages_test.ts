// The past and its restore on the dashboard and in the API, for admins and members.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { type Office, withOffice } from "./office.ts";
import type { Ask } from "./team.ts";

/** A time after all earlier changes, and before all later ones. */
async function moment(): Promise<number> {
  const at = Date.now() + 1;
  await until("the clock to move", () => Date.now() > at, { everyMs: 1 });
  return at;
}

function form(ask: Ask, path: string, fields: Record<string, string>): ReturnType<Ask> {
  return ask(`POST ${path}`, { body: new URLSearchParams(fields) });
}

async function wipe({ bob, order }: Office): Promise<number> {
  for (let at = 0; at < 100; at++) await order(`PUT /api/files/team/${at}.txt`, `text ${at}`);
  const before = await moment();
  for (let at = 0; at < 100; at++) await bob(`DELETE /api/files/team/${at}.txt`);
  return before;
}

Deno.test("a member sees and restores the past of the folders that are theirs", () =>
  withOffice(async ({ anna, carl, order }) => {
    const at = await moment();
    await order("PUT /api/files/team/offers/a.txt", "junk");
    const iso = new Date(at).toISOString();
    assert.equal((await anna(`GET /api/files/team/offers/a.txt?at=${iso}`)).text, "a.txt");
    assert.equal((await anna(`GET /ui/preview/team/offers/a.txt?at=${at}`)).text, "a.txt");
    assert.equal((await anna(`GET /api/files?at=${at}`)).json.items.length, 2);
    assert.deepEqual((await carl(`GET /api/files?at=${at}`)).json.items.filter(isOfTeam), []);
    assert.equal((await anna("GET /api/files?at=yesterday")).status, 422);
    for (const path of ["/api/files/team/offers/a.txt?", "/api/files?prefix=team/&"]) {
      assert.equal((await carl(`GET ${path}at=${at}`)).status, 403, path);
    }
    const page = await anna(`GET /ui/past?prefix=team/offers/&at=${at}&name=team/offers/a.txt`);
    assert.match(page.text, /offers had 2 files.*Restore this folder.*<iframe/s);
    assert.equal((await anna("POST /api/undo", { body: { folder: "team", at } })).status, 403);
    const begun = await form(anna, "/ui/undo", { folder: "team/offers/", at: String(at) });
    const job = `GET ${begun.headers.get("location")}`;
    await until("the restore", async () => /Restored 1 file\./.test((await anna(job)).text));
    const { json: { by, size } } = await anna("GET /api/files/team/offers/a.txt?view=info");
    assert.deepEqual([by, size], ["anna", 5]);
  }));

Deno.test("the pages tell of a mass change, and only an admin accepts it", () =>
  withOffice(async (office) => {
    const { admin, anna, bob } = office;
    const before = await wipe(office);
    assert.match((await form(bob, "/ui/trash/empty", { prefix: "team/" })).text, /Kept 100 files/);
    const told = /100 files in team\/ were deleted since .* by bob/;
    assert.match((await bob("GET /ui/files?prefix=team/")).text, told);
    assert.doesNotMatch((await anna("GET /ui/files")).text, told, "she has only a part of it");
    const times = await bob("GET /ui/part/times?prefix=team/");
    assert.ok(Number(/at=(\d+)"[^>]*>\s*Before/.exec(times.text)?.[1]) >= before, times.text);
    const plan = await admin("GET /ui/undo?folder=team/");
    assert.match(plan.text, /Revoke a key of bob.*Restore 100 files.*Always accept mass changes/s);
    assert.equal((await form(bob, "/ui/undo/accept", { folder: "team/" })).status, 403);
    await form(admin, "/ui/undo/accept", { folder: "team/", always: "1" });
    assert.deepEqual((await admin("GET /api/holds")).json.items, []);
    assert.equal((await admin("GET /api/buckets/team")).json.hold, false);
    assert.equal((await bob("DELETE /api/trash?prefix=team/&limit=200")).json.files, 100);
  }));

function isOfTeam({ name }: { name: string }): boolean {
  return name.startsWith("team/");
}

Deno.test("the plan names the authors, and the form undoes the changes of one", () =>
  withOffice(async ({ admin, anna, bob }) => {
    const at = await moment();
    await anna("PUT /api/files/team/offers/a.txt", { body: "junk" });
    await bob("PUT /api/files/team/offers/sub/b.txt", { body: "edit" });
    const query = `folder=team/&at=${at}`;
    assert.match((await admin(`GET /ui/undo?${query}`)).text, /Undo only anna.*Undo only bob/s);
    const page = await bob(`GET /ui/undo?${query}&by=anna`);
    assert.match(page.text, /by anna; will be undone.*by bob[^;]*; will be kept.*value="anna"/s);
    assert.equal((await admin(`GET /api/undo?${query}&by=ana`)).json.isAuthorFound, false);
    assert.equal(
      (await admin("POST /api/undo", { body: { folder: "team", at, by: "" } })).status,
      422,
    );
    const begun = await form(bob, "/ui/undo", { folder: "team/", at: String(at), by: "anna" });
    const job = `GET ${begun.headers.get("location")}`;
    await until("the restore", async () => /Restored 1 file\./.test((await bob(job)).text));
    assert.equal((await bob("GET /api/files/team/offers/a.txt")).text, "a.txt");
    assert.equal((await bob("GET /api/files/team/offers/sub/b.txt")).text, "edit");
  }));
