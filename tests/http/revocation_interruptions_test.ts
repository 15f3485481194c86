// Commands that change access, interrupted at each of their writes and repeated, and revocations
// during an unfinished rename.

import assert from "node:assert/strict";
import * as sdk from "../packages/aws_s3.ts";
import { editUser } from "../../server/engine/access/people/user_changes.ts";
import { withProvider } from "./fake_provider.ts";
import { audited, forEachWrite, removals, rome, share, shareTrip, trip } from "./interruptions.ts";
import { type Office, rename, statusFor, withOffice } from "./office.ts";
import type { Ask } from "./team.ts";
import { notApplicable } from "../crash_points.ts";

/** Access that survives one crash point is exposed, so the gate tries them all. */
const atEveryWrite: typeof forEachWrite = (test) => forEachWrite(test, { gatePoints: Infinity });

for (const holder of [{ user: "carl" }, { user: undefined, group: "hr" }]) {
  const name = holder.user === undefined ? "group hr" : "user carl";
  Deno.test(`an interrupted unshare of ${name} leaves no link or key to revive`, () =>
    atEveryWrite(async (office, interrupt) => {
      const { anna, carl, stranger, link, keyOf, order } = office;
      await order("PATCH /api/groups/hr", { add: ["carl"] });
      await shareTrip(office, holder);
      const { url } = await link(carl, { kind: "folder", names: [trip] });
      const key = await keyOf("carl", { folder: trip });
      const unshare = () => share(anna, { ...holder, access: "none" });
      const hasCrashed = await interrupt(unshare);
      if (await statusFor(carl, `${trip}a.txt`) === 200) {
        assert.deepEqual(await audited(office, "folder.unshare"), []);
      } else assert.equal(await statusFor(key, `${trip}a.txt`), 401);
      if (hasCrashed) assert.equal((await unshare()).status, 204);
      assert.equal((await unshare()).status, 404);
      assert.deepEqual(await audited(office, "folder.unshare"), [name]);
      await share(anna, holder);
      assert.ok((await stranger(`GET ${url}a.txt`)).status >= 400);
      assert.equal(await statusFor(key, `${trip}a.txt`), 401);
    }));
}

Deno.test("a new share after an interrupted unshare revives no link", () =>
  atEveryWrite(async (office, interrupt) => {
    const { anna, carl, stranger, link } = office;
    await shareTrip(office);
    const { url } = await link(carl, { kind: "folder", names: [trip] });
    await interrupt(() => share(anna, { access: "none" }));
    if (await statusFor(carl, `${trip}a.txt`) === 200) return notApplicable;
    await share(anna, {});
    assert.ok((await stranger(`GET ${url}a.txt`)).status >= 400);
    assert.deepEqual(await audited(office, "folder.unshare"), ["user carl"]);
  }));

Deno.test("an interrupted removal of a user leaves nothing shared, and can be repeated", () =>
  atEveryWrite(async (office, interrupt) => {
    const { admin, anna, carl, stranger, attached, order } = office;
    const file = `${trip}a.txt`;
    await shareTrip(office);
    await order("PATCH /api/buckets/anna", { public: "download" });
    assert.equal((await stranger(`GET /${file}`)).status, 200);
    const remove = () => admin("DELETE /api/users/anna?folder=trash");
    const hasCrashed = await interrupt(remove);
    const entries = await audited(office, "user.remove");
    if (await statusFor(anna, file) === 401) {
      assert.equal(await statusFor(carl, file), 403);
      assert.notEqual((await stranger(`GET /${file}`)).status, 200);
    } else assert.deepEqual(entries, []);
    if (await statusFor(admin, file) === 200) {
      assert.ok(!entries.includes("folder moved to the trash"));
    }
    if (hasCrashed) assert.equal((await remove()).status, 204);
    assert.equal((await remove()).status, 404);
    assert.equal(await statusFor(admin, file), 404);
    assert.deepEqual(await attached("anna/"), []);
    assert.deepEqual(await audited(office, "user.remove"), ["folder moved to the trash"]);
  }));

for (const [action, requestFor] of Object.entries(removals)) {
  Deno.test(`an interrupted ${action} can be repeated, and is audited once`, () =>
    atEveryWrite(async (office, interrupt) => {
      const remove = () => office.admin(requestFor(office));
      const hasAccess = async () => await statusFor(office.anna, "team/offers/a.txt") === 200;
      const hasCrashed = await interrupt(remove);
      if (await hasAccess()) assert.deepEqual(await audited(office, action), []);
      if (hasCrashed) assert.equal((await remove()).status, 204);
      assert.equal((await remove()).status, 404);
      assert.equal(await hasAccess(), false);
      assert.equal((await audited(office, action)).length, 1);
    }));
}

Deno.test("a member who is removed from a group never gets its new permissions", () =>
  atEveryWrite(async ({ admin, anna, order }, interrupt) => {
    await order("PUT /api/files/pay/secret", "secret");
    const body = { remove: ["anna"], add: ["carl"], grants: [{ folder: "pay", access: "read" }] };
    await interrupt(() => admin("PATCH /api/groups/office", { body }));
    assert.equal(await statusFor(anna, "pay/secret"), 403);
    assert.deepEqual((await order("PATCH /api/groups/office", body)).members, ["carl"]);
  }));

Deno.test("the audit log mentions a quota only once it is set", () =>
  atEveryWrite(async (office, interrupt) => {
    await interrupt(() => office.admin("PATCH /api/users/anna", { body: { quota: 5 } }));
    const isAudited = (await audited(office, "user.change")).join().includes("quota");
    assert.ok(!isAudited || (await office.order("GET /api/users/anna")).quota === 5);
  }));

for (const api of ["REST", "S3"]) {
  Deno.test(`an interrupted ${api} delete of a bucket leaves no permission on a free name`, () =>
    atEveryWrite(async ({ admin, s3, order, attached }, interrupt) => {
      await order("PUT /api/buckets/old", {});
      await order("PATCH /api/users/carl", { grants: [{ folder: "old", access: "read" }] });
      const remove = () =>
        api === "REST"
          ? admin("DELETE /api/buckets/old")
          : s3.send(new sdk.DeleteBucketCommand({ Bucket: "old" })).catch(() => undefined);
      await interrupt(remove);
      if ((await admin("GET /api/buckets/old")).status === 200) await remove();
      assert.equal((await admin("GET /api/buckets/old")).status, 404);
      assert.deepEqual(await attached("old/"), []);
      assert.equal((await order("GET /api/users/carl")).grants.length, 1);
    }));
}

Deno.test("an interrupted creation of a bucket never revives its earlier keys unasked", () =>
  atEveryWrite(async ({ admin, order }, interrupt) => {
    await order("PUT /api/buckets/old", {});
    const { id } = await order("POST /api/access", { bucket: "old" });
    await order("DELETE /api/buckets/old");
    await interrupt(() => admin("PUT /api/buckets/old?formerAccess=end", { body: {} }));
    const exists = (await admin("GET /api/buckets/old")).status === 200;
    const hasKey = (await admin("GET /api/access")).text.includes(id);
    assert.ok(!exists || !hasKey);
    if (hasKey) assert.equal((await admin("PUT /api/buckets/old", { body: {} })).status, 409);
  }));

Deno.test("an interrupted removal of single sign-on resumes no paused key", () =>
  atEveryWrite((office, interrupt) =>
    withProvider(office, async ({ logIn }) => {
      await logIn({ person: { sub: "1", preferred_username: "dora", groups: ["office"] } });
      const key = await office.keyOf("dora");
      const seenAt = Date.now() - 31 * 86_400_000;
      const edit = (user) => ({ ...user, sso: { ...user.sso, seenAt } });
      await editUser(office.ports.own, { name: "dora", edit });
      const remove = () => office.admin("DELETE /api/sso");
      await interrupt(remove);
      assert.equal((await key("GET /api/me")).status, 401);
      await remove();
      assert.equal((await office.order("GET /api/sso")).setting, null);
      assert.equal((await key("GET /api/me")).status, 401);
    })
  ));

const revocations: Record<string, (office: Office, folder: string) => ReturnType<Ask>> = {
  "the owner": ({ anna }, folder) => share(anna, { folder, access: "none" }),
  "an admin": ({ admin }, folder) =>
    admin("PATCH /api/users/carl", { body: { grants: [{ folder, access: "none" }] } }),
};

for (const [who, revoke] of Object.entries(revocations)) {
  for (const folder of [trip, rome]) {
    Deno.test(`${who} revokes a share on ${folder} during a rename, and both names close`, () =>
      atEveryWrite(async (office, interrupt) => {
        const { anna, carl, admin, order } = office;
        await shareTrip(office);
        const move = () => rename(anna, { from: trip, to: rome });
        await interrupt(move);
        // The share is revoked on a name that has the file.
        if (await statusFor(admin, `${folder}a.txt`) !== 200) return notApplicable;
        assert.ok((await revoke(office, folder)).status < 300);
        const folders = async () =>
          (await order("GET /api/users/carl")).grants.map((one: { folder: string }) => one.folder);
        assert.deepEqual(await folders(), ["carl/"]);
        await move();
        assert.deepEqual(await folders(), ["carl/"]);
        assert.equal(await statusFor(anna, `${rome}a.txt`), 200);
        assert.equal(await statusFor(carl, `${rome}a.txt`), 403);
      }));
  }
}

Deno.test("a permission that is reduced during a rename is reduced on both names", () =>
  atEveryWrite(async (office, interrupt) => {
    const { anna, carl, admin } = office;
    await shareTrip(office, { access: "write" });
    const move = () => rename(anna, { from: trip, to: rome });
    const put = async () => (await carl(`PUT /api/files/${rome}b.txt`, { body: "b" })).status;
    await interrupt(move);
    if (await statusFor(admin, `${trip}a.txt`) !== 200) return notApplicable;
    assert.equal((await share(anna, { access: "read" })).status, 204);
    assert.equal(await put(), 403);
    await move();
    assert.deepEqual([await statusFor(carl, `${rome}a.txt`), await put()], [200, 403]);
  }));

Deno.test("after a rename has finished, its two names are independent", () =>
  withOffice(async (office) => {
    await shareTrip(office);
    await rename(office.anna, { from: trip, to: rome });
    await shareTrip(office);
    assert.equal((await share(office.anna, { access: "none" })).status, 204);
    assert.equal(await statusFor(office.carl, `${rome}a.txt`), 200);
  }));
