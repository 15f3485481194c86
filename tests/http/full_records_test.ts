// Nothing that a member fills keeps an admin from suspending, resetting or removing them.

import assert from "node:assert/strict";
import { linkRecords } from "../../server/engine/access/links/link_records.ts";
import { type StoredUser, userRecords } from "../../server/engine/access/people/account_records.ts";
import { storeUnchecked } from "../unchecked_records.ts";
import { type Office, statusFor, withOffice } from "./office.ts";

const valueBytesMax = 64 * 1024;

/** Fills a user's record to its last byte, as a member of a 0.9.0 pool could. */
function fill({ ports: { own } }: Office, id: string): Promise<void> {
  return storeUnchecked<{ user: StoredUser }>(own, {
    kind: userRecords,
    id,
    edit({ user }) {
      const [first = assert.fail()] = user.keys;
      const padded = (length: number) => {
        const grants = [{ prefix: `${id}/${"x".repeat(length)}`, actions: ["read"] }];
        return { user: { ...user, keys: [...user.keys, { ...first, id: "full", grants }] } };
      };
      return padded(valueBytesMax - JSON.stringify(padded(0)).length);
    },
  });
}

Deno.test("a member's keys have a byte budget, and its error names the remedy", () =>
  withOffice(async ({ anna, order }) => {
    const grants = Array.from({ length: 50 }, (_, index) => (
      { prefix: `anna/${"x".repeat(200)}${index}`, actions: ["read"] }
    ));
    const create = () => anna("POST /api/users/anna/keys", { body: { label: "a", grants } });
    const answers = [];
    for (let count = 0; count < 6; count++) answers.push(await create());
    assert.deepEqual(answers.map(({ status }) => status), [201, 201, 201, 201, 413, 413]);
    assert.match(answers[5]?.text ?? "", /Revoke a key first, or use fewer or shorter grants/);
    await order(`DELETE /api/users/anna/keys/${answers[0]?.json.id}`);
    assert.equal((await create()).status, 201);
  }));

Deno.test("an admin can suspend, reset and remove a user whose record is full", () =>
  withOffice(async (office) => {
    const { anna, order } = office;
    for (const name of ["anna", "bob"]) await fill(office, name);
    await order("PATCH /api/users/anna", { suspended: true });
    assert.equal(await statusFor(anna, "team/offers/a.txt"), 401);
    await order("PATCH /api/users/anna", { password: "correct horse battery" });
    await order("POST /api/users/anna/invitation");
    await order("PATCH /api/users/anna", { requiresSecondFactor: true, role: "admin" });
    await order("PATCH /api/users/anna", { role: "member", suspended: false });
    await order("DELETE /api/users/anna/logins");
    await order("PATCH /api/groups/office", { remove: ["anna"] });
    // The reserve is not for the member.
    const refused = await anna("POST /api/users/anna/keys", { body: { label: "more" } });
    assert.equal(refused.status, 413);
    // Nor can a full heir block a removal.
    await order("DELETE /api/users/anna?folder=keep&heir=bob");
    await office.add("anna", { takesFolder: true, formerAccess: "keep" });
    await order("DELETE /api/users/anna?folder=trash");
    await order("DELETE /api/users/bob?folder=trash");
    assert.deepEqual((await order("GET /api/users")).items.length, 1);
  }));

Deno.test("an admin can revoke a link whose record is full", () =>
  withOffice(async (office) => {
    const { id, url } = await office.link(office.anna, { names: ["team/offers/a.txt"] });
    await storeUnchecked(office.ports.own, {
      kind: linkRecords,
      id,
      edit(link) {
        const length = valueBytesMax - JSON.stringify({ ...link, name: "" }).length;
        return { ...link, name: "x".repeat(length) };
      },
    });
    await office.order(`DELETE /api/links/${id}`);
    const { status } = await office.stranger(`GET ${new URL(url, office.endpoint).pathname}`);
    assert.ok(status >= 400 && status < 500);
  }));
