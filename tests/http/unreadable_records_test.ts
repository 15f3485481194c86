// An unreadable internal record harms only its subject, and its reset allows and deletes no more.

import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { ListBucketsCommand } from "../packages/aws_s3.ts";
import type { AccessKey } from "../../server/engine/access/auth/derived_keys.ts";
import { madeKeys } from "../../server/engine/access/auth/access_keys.ts";
import { linkRecords } from "../../server/engine/access/links/link_records.ts";
import {
  groupRecords,
  ssoId,
  ssoRecords,
  type StoredGroup,
  type StoredUser,
  userRecords,
} from "../../server/engine/access/people/account_records.ts";
import { assertNoLock } from "../../server/engine/files/buckets/lock_guard.ts";
import { recordKinds } from "../../server/engine/jobs/resets/record_kinds.ts";
import type { UnreadableRow } from "../../shared/api/record_answers.ts";
import { bucketRecords } from "../../shared/files/buckets/bucket_settings.ts";
import { holdId, holdRecords } from "../../shared/jobs/undo/hold.ts";
import { storeUnchecked } from "../unchecked_records.ts";
import { type Office, rename, statusFor, withCommandLine, withOffice } from "./office.ts";
import { renameRecords } from "../../server/engine/jobs/folders/rename_records.ts";
import { applyRevocation } from "../../server/engine/access/revocation/key_changes.ts";
import { isBarred, seederRecords } from "../../server/engine/access/people/seeders.ts";
import { tabLoginRecords } from "../../server/engine/access/people/tab_logins.ts";
import { stamped } from "./html_forms.ts";
import { issueDerivedKey } from "../derived_keys.ts";

/** The GET routes without parameters, by path: those that work, and those with a server error. */
async function requestAll({ app, admin }: Office): Promise<Record<"ok" | "failed", string[]>> {
  const paths = app.routes.filter(({ method }) => method === "GET").map(({ path }) => path)
    .filter((path) => /^\/(api|ui)[-\w/]*$/.test(path));
  const found = { ok: [] as string[], failed: [] as string[] };
  for (const path of new Set(paths)) {
    const { status, text } = await admin(`GET ${path}`);
    if (status < 400) found.ok.push(path);
    else if (status >= 500 && /internal record/.test(text)) found.failed.push(path);
  }
  return found;
}

async function unreadable({ order }: Office): Promise<UnreadableRow[]> {
  return (await order("GET /api/records/unreadable")).items;
}

async function resetAll(office: Office): Promise<void> {
  for (const { id } of await unreadable(office)) {
    await office.order(`POST /api/records/unreadable/${id}/reset`);
  }
  assert.deepEqual(await unreadable(office), []);
}

async function assertListsWork(office: Office, refused: string[] = []): Promise<void> {
  const { carl, s3 } = office;
  const { Buckets = [] } = await s3.send(new ListBucketsCommand());
  assert.ok(Buckets.some(({ Name }) => Name === "anna"));
  const { ok, failed } = await requestAll(office);
  assert.deepEqual(failed, refused);
  for (const list of ["users", "buckets", "files", "links"]) assert.ok(ok.includes(`/api/${list}`));
  for (const page of ["people", "buckets", "files", "access"]) {
    assert.ok(ok.includes(`/ui/${page}`));
  }
  assert.ok((await carl("PUT /api/files/carl/note", { body: "x" })).status < 300);
  assert.equal((await carl("GET /ui/files?prefix=carl/")).status, 200);
}

function canListBuckets({ clientOf }: Office, key: AccessKey): Promise<boolean> {
  return clientOf(key).send(new ListBucketsCommand()).then(() => true, () => false);
}

function damageBucket({ ports: { own } }: Office, id: string, fields: object): Promise<void> {
  return storeUnchecked(own, { kind: bucketRecords, id, edit: (old) => ({ ...old, ...fields }) });
}

Deno.test("with an unreadable record of every kind, lists work and each record is named", () =>
  withOffice(async (office) => {
    for (const kind of recordKinds) {
      await storeUnchecked(office.ports.own, { kind, id: "secret-id", edit: () => "{ oops" });
    }
    await assertListsWork(office);
    const rows = await unreadable(office);
    assert.equal(rows.length, recordKinds.length);
    const named = rows.map(({ subject }) => subject).filter((one) => one.includes("secret-id"));
    assert.ok(named.every((one) => /^(bucket|deleted bucket|user|group|access key) /.test(one)));
    for (const { id, obstacle } of rows) {
      const { status, text } = await office.admin(`POST /api/records/unreadable/${id}/reset`);
      assert.equal(status, obstacle === null ? 200 : 403, text);
    }
    const left = (await unreadable(office)).map(({ subject }) => subject);
    assert.deepEqual(left, ["bucket secret-id", "a hold", "the pool's settings"]);
    await assertListsWork(office);
  }));

Deno.test("every kind that the engine writes is listed for health and resets", async () => {
  const root = new URL("../../server/", import.meta.url).pathname;
  const table = await Deno.readTextFile(`${root}engine/jobs/resets/record_kinds.ts`);
  const written = new Set<string>();
  for (const path of globSync(`${root}**/*.ts`)) {
    const calls = (await Deno.readTextFile(path)).matchAll(/\bown(?:\(\))?\.change\w*\((\w+),/g);
    for (const [, kind = ""] of calls) written.add(kind);
  }
  assert.ok(written.size > 30);
  const unlisted = [...written].filter((kind) => !table.includes(`kind: ${kind},`));
  // These are other names for listed kinds.
  assert.deepEqual(unlisted.sort(), ["kind", "urgentRecords"]);
});

Deno.test("a bucket with unreadable settings is marked, refuses changes, and can be reset", () =>
  withOffice(async (office) => {
    const { admin, anna, order, stranger } = office;
    await order("PUT /api/files/anna/f", "f");
    await order("PATCH /api/buckets/anna?force=1", {
      public: "download",
      quota: 5_000,
      expireDays: 90,
    });
    await damageBucket(office, "anna", { trashDays: "soon", blocked: 7 });
    await assertListsWork(office);
    assert.equal((await order("GET /api/users/anna")).isQuotaUnreadable, true);
    assert.match((await admin("GET /ui/buckets")).text, /settings unreadable/);
    assert.match((await admin("GET /ui/buckets?name=anna")).text, /href="\/ui\/records"/);
    assert.equal((await anna("GET /ui/files?prefix=anna/")).status, 200);
    assert.equal(await statusFor(anna, "anna/f"), 200);
    assert.notEqual((await stranger("GET /anna/f")).status, 200);
    for (const method of ["PUT", "DELETE"]) {
      assert.match((await anna(`${method} /api/files/anna/f`)).text, /skyring records/);
    }
    await order("PATCH /api/users/anna", { suspended: true });
    await order("PATCH /api/users/anna", { suspended: false });

    const [{ id } = assert.fail()] = await unreadable(office);
    assert.equal((await anna(`POST /api/records/unreadable/${id}/reset`)).status, 403);
    await withCommandLine(office, async ({ run }) => {
      assert.match((await run("bucket")).said, /anna.*settings unreadable/);
      assert.match((await run("records")).said, /bucket anna: cannot read blocked, trashDays/);
      assert.match((await run("records", "reset", id)).said, /reset the record of bucket anna/);
      await assert.rejects(run("records", "reset", id), /Cannot find/);
    });
    const { public: level, quota, expireDays, trashDays } = await order("GET /api/buckets/anna");
    assert.deepEqual([level, quota, expireDays, trashDays], ["none", 5_000, 90, null]);
    assert.ok((await anna("PUT /api/files/anna/f", { body: "g" })).status < 300);
    const { items } = await order("GET /api/audit");
    assert.equal(items[0].action, "record.reset");
  }));

Deno.test("a reset keeps object lock, and the guard refuses while a bucket may have one", () =>
  withOffice(async (office) => {
    const { admin, order, ports: { own } } = office;
    await damageBucket(office, "team", { trashDays: "soon" });
    await assertNoLock(own, "invite");
    await storeUnchecked(own, { kind: bucketRecords, id: "team", edit: () => "[]" });
    await assert.rejects(assertNoLock(own, "invite"), /may have object lock/);
    const [{ id } = assert.fail()] = await unreadable(office);
    const refused = await admin(`POST /api/records/unreadable/${id}/reset`);
    assert.equal(refused.status, 403);
    assert.match(refused.text, /--allow-despite-lock/);

    const value = { versioning: "on", lock: { retention: { mode: "COMPLIANCE", days: 0 } } };
    await storeUnchecked(own, { kind: bucketRecords, id: "team", edit: () => value });
    await assert.rejects(assertNoLock(own, "invite"), /has object lock/);
    await admin("POST /ui/forms/records/reset", { body: stamped({ id }) });
    const { lock, versioning, isUnreadable } = await order("GET /api/buckets/team");
    assert.deepEqual([lock, versioning, isUnreadable], [{}, "Enabled", undefined]);
  }));

Deno.test("an unreadable user is locked out, and a reset drops only what is unreadable", () =>
  withOffice(async (office) => {
    const { admin, anna, bob, order, ports: { own } } = office;
    const damage = (id: string, change: (user: StoredUser) => object) =>
      storeUnchecked<{ user: StoredUser }>(own, {
        kind: userRecords,
        id,
        edit: ({ user }) => ({ user: { ...user, ...change(user) } }),
      });
    const second = await office.keyOf("bob");
    await damage(
      "bob",
      ({ keys: [one, other] }) => ({ keys: [one, { ...other, expiresAt: null }] }),
    );
    await damage("anna", () => ({ secondFactor: "lost", role: "owner" }));
    await assertListsWork(office);
    assert.match((await admin("GET /ui/people")).text, /unreadable record/);
    assert.match((await admin("GET /ui/person?name=bob")).text, /href="\/ui\/records"/);
    assert.equal(await statusFor(bob, "team/offers/a.txt"), 401);
    await resetAll(office);
    const statuses = [bob, second, anna].map((ask) => statusFor(ask, "team/offers/a.txt"));
    assert.deepEqual(await Promise.all(statuses), [200, 401, 401]);
    const { role, suspendedAt, requiresSecondFactor } = await order("GET /api/users/anna");
    assert.deepEqual([role, suspendedAt > 0, requiresSecondFactor], ["member", true, true]);
  }));

Deno.test("no reset opens a permission, link, key or password login", () =>
  withOffice(async (office) => {
    const { admin, anna, order, stranger, ports: { own } } = office;
    const link = await office.link(admin, { names: ["team/offers/a.txt"] });
    const key = await issueDerivedKey(order);
    await order("PATCH /api/users/bob", { password: "correct horse battery" });
    const login = new URLSearchParams({ name: "bob", password: "correct horse battery" });
    const allowed = async () => [
      await statusFor(anna, "team/offers/a.txt") === 200,
      (await stranger(`GET ${new URL(link.url, office.endpoint).pathname}`)).status < 400,
      await canListBuckets(office, key),
      (await stranger("POST /login", { body: login })).status < 400,
    ];
    assert.deepEqual(await allowed(), [true, true, true, true]);
    await storeUnchecked<{ group: StoredGroup }>(own, {
      kind: groupRecords,
      id: "office",
      edit: ({ group }) => ({ group: { ...group, grants: [{ ...group.grants[0], pause: 1 }] } }),
    });
    await storeUnchecked(own, {
      kind: linkRecords,
      id: link.id,
      edit: (old) => ({ ...old, expiresAt: null }),
    });
    await storeUnchecked(own, { kind: madeKeys, id: key.id, edit: () => ({ maker: 1 }) });
    await storeUnchecked(own, { kind: ssoRecords, id: ssoId, edit: () => ({ sso: 1 }) });
    await assertListsWork(office);
    assert.equal((await order("GET /api/groups")).items[0].isUnreadable, true);
    assert.deepEqual(await allowed(), [false, false, false, false]);
    await resetAll(office);
    assert.deepEqual(await allowed(), [false, false, false, false]);
    await order("DELETE /api/sso");
    assert.deepEqual(await allowed(), [false, false, false, true]);
  }));

Deno.test("an unreadable hold cannot be reset while it may protect versions", () =>
  withOffice(async (office) => {
    const id = holdId("team/");
    await storeUnchecked(office.ports.own, { kind: holdRecords, id, edit: () => ({ changes: 1 }) });
    assert.match((await unreadable(office))[0]?.obstacle ?? "", /may protect earlier versions/);
    assert.doesNotMatch((await office.admin("GET /ui/records")).text, /btn-risk/);
  }));

Deno.test("an unreadable rename fails only the views of the past that include its folder", () =>
  withOffice(async (office) => {
    const { admin, order, ports: { own } } = office;
    await order("DELETE /api/files/team/offers/a.txt");
    await order("DELETE /api/files/team/offers/sub/b.txt");
    assert.ok((await rename(admin, { from: "team/offers/", to: "team/bids/" })).status < 300);
    const [{ id } = assert.fail()] = await Array.fromAsync(own.all(renameRecords));
    await storeUnchecked(own, { kind: renameRecords, id, edit: (old) => ({ ...old, earlier: 1 }) });
    await assertListsWork(office, ["/ui/past", "/ui/part/times"]);
    await resetAll(office);
    assert.equal((await order("GET /api/trash?prefix=team/bids/")).items.length, 2);
  }));

Deno.test("a folder stays usable if the rename of an earlier one of its name is unreadable", () =>
  withOffice(async (office) => {
    const { admin, order, ports: { own } } = office;
    assert.ok((await rename(admin, { from: "team/offers/", to: "team/bids/" })).status < 300);
    const [{ id } = assert.fail()] = await Array.fromAsync(own.all(renameRecords));
    await storeUnchecked(own, { kind: renameRecords, id, edit: () => "{ oops" });
    // Only a write over a tombstone looks at the renames.
    for (const method of ["PUT", "DELETE", "PUT"]) {
      await order(`${method} /api/files/team/offers/c.txt`, method === "PUT" ? "c" : undefined);
    }
    await order("GET /ui/files?prefix=team/offers/");
    await order("GET /ui/file?name=team/offers/c.txt");
  }));

Deno.test("a reset does not readmit a browser peer", () =>
  withOffice(async (office) => {
    const { accounts, own } = office.services;
    const ports = { accounts, tokens: { own: "token", others: [], ended: [] } };
    const barred = () => Array.fromAsync(["a", "b", "c"], (id) => isBarred(ports, { id }));
    await storeUnchecked(own, { kind: tabLoginRecords, id: "a", edit: () => ({ at: "then" }) });
    await storeUnchecked(own, { kind: seederRecords, id: "b", edit: () => ({ at: "then" }) });
    assert.deepEqual(await barred(), [true, true, false]);
    await resetAll(office);
    assert.deepEqual(await barred(), [true, true, false]);
  }));

Deno.test("a revocation passes over an unreadable user, whose reset pauses the exposed keys", () =>
  withOffice(async (office) => {
    const { bob, carl, state, ports: { own } } = office;
    await storeUnchecked<{ user: StoredUser }>(own, {
      kind: userRecords,
      id: "bob",
      edit: ({ user }) => ({ user: { ...user, displayName: 1 } }),
    });
    state.poolKeys = [new Uint8Array(32).fill(9)];
    const { signal } = new AbortController();
    const ports = { ...office.services, poolKeys: () => state.poolKeys, signal };
    await applyRevocation(ports, { id: "lost", retired: [], replaced: [], keepsAccess: false });
    await resetAll(office);
    const isPaused = async (name: string) =>
      (await own.get(userRecords, name))?.value.user?.keys[0]?.isPaused;
    assert.deepEqual([await isPaused("bob"), await isPaused("carl")], [true, true]);
    for (const ask of [bob, carl]) assert.equal((await ask("GET /api/me")).status, 401);
  }));
