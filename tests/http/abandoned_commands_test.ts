// Interrupted commands that nobody repeats: the pool finishes them or logs them as interrupted.

import assert from "node:assert/strict";
import * as sdk from "../packages/aws_s3.ts";
import { withAudit } from "../../server/engine/access/people/pending_commands.ts";
import { commandFolder } from "../../shared/names/own_names.ts";
import { withProvider } from "./fake_provider.ts";
import {
  audited,
  forEachWrite,
  removals,
  rome,
  share,
  shareTrip,
  sweep,
  trip,
} from "./interruptions.ts";
import { type Office, rename, statusFor, withOffice } from "./office.ts";
import { moment } from "./past_steps.ts";
import { notApplicable } from "../crash_points.ts";

/** Each prepares a revocation. It returns the command, and a test of whether the access is gone. */
const abandoned: Record<
  string,
  (office: Office) => Promise<[() => Promise<unknown>, () => Promise<boolean>]>
> = {
  ...Object.fromEntries(
    Object.entries(removals).map((
      [action, requestFor],
    ) => [action, (office: Office) =>
      Promise.resolve([
        () => office.admin(requestFor(office)),
        async () => await statusFor(office.anna, "team/offers/a.txt") !== 200,
      ])]
    ),
  ),
  async "user.remove"(office) {
    await shareTrip(office);
    const isGone = async () =>
      (await office.admin("GET /api/users/anna")).status === 404 &&
      await statusFor(office.admin, `${trip}a.txt`) === 404;
    return [() => office.admin("DELETE /api/users/anna?folder=trash"), isGone];
  },
  async "folder.unshare"(office) {
    await shareTrip(office);
    const isGone = async () => await statusFor(office.carl, `${trip}a.txt`) === 403;
    return [() => share(office.anna, { access: "none" }), isGone];
  },
  async "link.end"(office) {
    await shareTrip(office);
    const { id, url } = await office.link(office.anna, { kind: "folder", names: [trip] });
    const isGone = async () => (await office.stranger(`GET ${url}a.txt`)).status >= 400;
    return [() => office.anna(`DELETE /api/links/${id}`), isGone];
  },
  async "access.revoke"({ admin, order, clientOf }) {
    const key = await order("POST /api/access", { bucket: "team" });
    const read = new sdk.HeadObjectCommand({ Bucket: "team", Key: "offers/a.txt" });
    const isGone = () => clientOf(key).send(read).then(() => false, () => true);
    return [() => admin(`DELETE /api/access/${key.id}`), isGone];
  },
  async "login.end"({ accounts, admin, order }) {
    const anna = (await accounts.directory()).users.get("anna") ?? assert.fail();
    const { session } = await accounts.loginOf(anna, { address: "here", browser: "a browser" });
    const [{ id }] = (await order("GET /api/users/anna/logins")).items;
    const isGone = async () => await accounts.identify({ sessions: [session] }) === undefined;
    return [() => admin(`DELETE /api/users/anna/logins/${id}`), isGone];
  },
};

for (const [action, prepare] of Object.entries(abandoned)) {
  Deno.test(`the pool finishes an interrupted ${action} that nobody repeats`, () =>
    forEachWrite(async (office, interrupt) => {
      const [command, isGone] = await prepare(office);
      const hasCrashed = await interrupt(command);
      const records = await office.ports.own.files.entries({ prefix: commandFolder, limit: 1 });
      const hasStarted = !hasCrashed || records.items.length > 0;
      assert.equal(await sweep(office, 0), 0, "a command that may still run is left alone");
      await sweep(office);
      assert.equal(await isGone(), hasStarted);
      const entries = await audited(office, action);
      assert.equal(entries.length, hasStarted ? 1 : 0);
      assert.doesNotMatch(entries.join(), /not yet|interrupted/);
      assert.equal(await sweep(office), 0);
    }));
}

for (const way of ["the API", "DeleteObject", "DeleteObjects"]) {
  Deno.test(`an interrupted deletion of a version by ${way} is in the audit log`, () =>
    forEachWrite(async (office, interrupt) => {
      const { anna, order, clientOf } = office;
      await order("PATCH /api/buckets/anna", { versioning: "Enabled" });
      for (const body of ["old", "new"]) await anna("PUT /api/files/anna/v", { body });
      const versions = async () => (await anna("GET /api/versions?name=anna/v")).json.items;
      const [, { id }] = await versions();
      const [s3, Bucket, object] = [clientOf(anna.key), "anna", { Key: "v", VersionId: id }];
      const remove = (): Promise<unknown> =>
        way === "the API"
          ? anna(`DELETE /api/versions?name=anna/v&id=${id}`)
          : way === "DeleteObject"
          ? s3.send(new sdk.DeleteObjectCommand({ Bucket, ...object }))
          : s3.send(new sdk.DeleteObjectsCommand({ Bucket, Delete: { Objects: [object] } }));
      // The SDK throws for the 500 of the injected crash. Any other error fails the test.
      const expectCrash = (error) => assert.equal(error.$metadata?.httpStatusCode, 500, error);
      const hasCrashed = await interrupt(() => remove().catch(expectCrash));
      await sweep(office);
      const isDeleted = (await versions()).length === 1;
      assert.ok(isDeleted || hasCrashed);
      if (isDeleted) assert.equal((await audited(office, "version.delete")).length, 1);
    }));
}

Deno.test("an interrupted role change by the login provider is in the audit log", () =>
  forEachWrite((office, interrupt) =>
    withProvider(office, async ({ logIn }) => {
      const person = { sub: "1", preferred_username: "dora", groups: ["office"] };
      await logIn({ person });
      const hasCrashed = await interrupt(() => logIn({ person, token: { groups: ["it"] } }));
      await sweep(office);
      const isAdmin = (await office.order("GET /api/users/dora")).role === "admin";
      assert.ok(isAdmin || hasCrashed);
      if (isAdmin) assert.match((await audited(office, "user.change")).join(), /role admin/);
    })
  ));

Deno.test("the pool keeps a share that was granted again after an interruption", async () => {
  const grants = [{ folder: trip, access: "read" }];
  const regrants = [
    ({ anna }: Office) => share(anna, {}),
    ({ order }: Office) => order("PATCH /api/users/carl", { grants }),
  ];
  for (const regrant of regrants) {
    await forEachWrite(async (office, interrupt) => {
      await shareTrip(office);
      await interrupt(() => share(office.anna, { access: "none" }));
      await regrant(office);
      await sweep(office);
      assert.equal(await statusFor(office.carl, `${trip}a.txt`), 200);
    });
  }
});

Deno.test("the pool finishes an interrupted removal together with its inheritance", () =>
  forEachWrite(async (office, interrupt) => {
    await interrupt(() => office.admin("DELETE /api/users/anna?folder=keep&heir=carl"));
    await sweep(office);
    const isRemoved = (await office.admin("GET /api/users/anna")).status === 404;
    const { inherited = [] } = (await office.carl("GET /api/me")).json;
    assert.deepEqual(inherited, isRemoved ? ["anna/"] : []);
    assert.equal((await office.carl("GET /api/files?prefix=anna/")).status, isRemoved ? 200 : 403);
  }));

Deno.test("an heir inherits once, and a repeated removal cannot add another heir", () =>
  forEachWrite(async (office, interrupt) => {
    const { admin, carl, order } = office;
    await interrupt(() => admin("DELETE /api/users/anna?folder=keep&heir=carl"));
    if ((await carl("GET /api/files?prefix=anna/")).status === 403) return notApplicable;
    assert.ok((await admin("DELETE /api/users/anna?folder=keep&heir=bob")).status >= 400);
    await order("PATCH /api/users/carl", { grants: [{ folder: "anna/", access: "none" }] });
    await sweep(office);
    assert.equal((await carl("GET /api/files?prefix=anna/")).status, 403);
    assert.deepEqual(await audited(office, "user.remove"), ["folder kept"]);
  }));

Deno.test("the pool finishes removing members from a group, unless they were added again", () =>
  forEachWrite(async (office, interrupt) => {
    const { admin, order } = office;
    const all = ["anna", "bob", "carl"];
    await order("PATCH /api/groups/office", { add: all });
    await interrupt(() => admin("PATCH /api/groups/office", { body: { remove: all } }));
    await order("PATCH /api/groups/office", { add: ["bob"] });
    await sweep(office);
    const hasStarted = (await audited(office, "group.change")).join().includes("removed");
    const { items } = await order("GET /api/groups");
    const { members } = items.find(({ name }: { name: string }) => name === "office");
    assert.deepEqual(members, hasStarted ? ["bob"] : all);
  }));

Deno.test("a grant that is rejected does not cancel an interrupted revocation", () =>
  forEachWrite(async (office, interrupt) => {
    await shareTrip(office);
    await interrupt(() => share(office.anna, { access: "none" }));
    const records = await office.ports.own.files.entries({ prefix: commandFolder, limit: 1 });
    if (records.items.length === 0) return notApplicable;
    const body = { grants: [{ folder: trip, access: "read" }], password: "x" };
    assert.ok((await office.admin("PATCH /api/users/carl", { body })).status >= 400);
    await sweep(office);
    assert.equal(await statusFor(office.carl, `${trip}a.txt`), 403);
  }));

Deno.test("the audit log names the author of a revocation that a new share has finished", () =>
  forEachWrite(async (office, interrupt) => {
    await shareTrip(office);
    await interrupt(() => share(office.admin, { access: "none" }));
    const records = await office.ports.own.files.entries({ prefix: commandFolder, limit: 1 });
    const isPending = records.items.length > 0;
    await share(office.anna, {});
    const { items } = await office.order("GET /api/audit");
    const authors = items.filter(({ action }: { action: string }) => action === "folder.unshare")
      .map(({ by }: { by: string | null }) => by);
    assert.deepEqual(authors, isPending || authors.length > 0 ? [null] : []);
    assert.equal(await statusFor(office.carl, `${trip}a.txt`), 200);
  }));

Deno.test("a share under a folder's new name survives an interrupted revocation of the old", () =>
  forEachWrite(async (office, interrupt) => {
    await shareTrip(office);
    await interrupt(() => share(office.anna, { access: "none" }));
    await rename(office.anna, { from: trip, to: rome });
    await share(office.anna, { folder: rome });
    await sweep(office);
    assert.equal(await statusFor(office.carl, `${rome}a.txt`), 200);
  }));

Deno.test("an interrupted removal spares a later user of that name, and their files", () =>
  forEachWrite(async (office, interrupt) => {
    await shareTrip(office);
    await interrupt(() => office.admin("DELETE /api/users/anna?folder=trash"));
    if ((await office.admin("GET /api/users/anna")).status === 200) return notApplicable;
    const anna = await office.add("anna", { takesFolder: true, formerAccess: "keep" });
    await anna("PUT /api/files/anna/new.txt", { body: "new" });
    await sweep(office);
    assert.equal(await statusFor(anna, "anna/new.txt"), 200);
  }));

Deno.test("an interrupted removal keeps access that an admin granted after the user was gone", () =>
  forEachWrite(async (office, interrupt) => {
    const { admin, order, attached } = office;
    await shareTrip(office);
    await interrupt(() => admin("DELETE /api/users/anna?folder=trash"));
    if ((await admin("GET /api/users/anna")).status === 200) return notApplicable;
    await order("PATCH /api/users/bob", { grants: [{ folder: "anna/", access: "read" }] });
    await sweep(office);
    assert.deepEqual(await attached("anna/"), ["anna/ user bob may read"]);
    assert.equal(await statusFor(admin, `${trip}a.txt`), 404);
  }));

Deno.test("an interrupted removal keeps public access that was enabled afterwards", () =>
  forEachWrite(async (office, interrupt) => {
    const { admin, order } = office;
    await shareTrip(office);
    await order("PATCH /api/users/anna", { quota: 5_000 });
    await interrupt(() => admin("DELETE /api/users/anna?folder=trash"));
    if ((await admin("GET /api/users/anna")).status === 200) return notApplicable;
    if ((await admin("PATCH /api/buckets/anna", { body: { public: "download" } })).status === 404) {
      return notApplicable;
    }
    await sweep(office);
    assert.match((await office.attached("anna/")).join(), /anybody|anyone|public/);
  }));

Deno.test("an interrupted revocation spares a later access key with the same id", () =>
  forEachWrite(async (office, interrupt) => {
    const { admin, order } = office;
    const key = { id: "backup-key", secret: "a-secret-of-the-backup" };
    await order("POST /api/access", key);
    await interrupt(() => admin(`DELETE /api/access/${key.id}`));
    const isListed = async () => (await admin("GET /api/access")).text.includes(key.id);
    if (await isListed()) return notApplicable;
    await moment();
    await order("POST /api/access", key);
    await sweep(office);
    assert.ok(await isListed());
  }));

Deno.test("a removal that the pool cannot finish is tried once, and its record expires", () =>
  forEachWrite(async (office, interrupt) => {
    const { admin, order } = office;
    await shareTrip(office);
    const remove = () => admin("DELETE /api/users/anna?folder=trash");
    await interrupt(remove);
    if (!(await audited(office, "user.remove")).join().includes("not yet")) return notApplicable;
    await order("PUT /api/files/anna/later.txt", "later");
    assert.equal(await sweep(office), 0);
    assert.equal(await statusFor(admin, "anna/later.txt"), 200);
    assert.match((await audited(office, "user.remove")).join(), /not yet/);
    await sweep(office, 31 * 86_400_000);
    assert.equal((await remove()).status, 404);
  }));

for (const finisher of ["a repeat", "the pool"]) {
  Deno.test(`${finisher} finishes an interrupted user add`, () =>
    forEachWrite(async (office, interrupt) => {
      const { admin, order } = office;
      const body = { name: "dora", quota: 5_000, grants: [{ folder: "pay", access: "read" }] };
      const add = (more = {}) => admin("POST /api/users", { body: { ...body, ...more } });
      const hasCrashed = await interrupt(add);
      const exists = (await admin("GET /api/users/dora")).status === 200;
      if (exists && finisher === "a repeat") {
        assert.equal((await add({ role: "admin" })).status, 409);
        // The audit log has the same words for both quotas.
        assert.equal((await add({ quota: 5_001 })).status, 409);
        assert.equal((await add({ password: "another password" })).status, 409);
      }
      if (finisher === "the pool") await sweep(office);
      if (finisher === "the pool" ? !exists : hasCrashed) assert.equal((await add()).status, 201);
      await sweep(office);
      assert.equal((await add()).status, 409);
      assert.equal((await order("GET /api/users/dora")).quota, 5_000);
      assert.equal((await order("GET /api/folders?name=pay/")).files, 0);
      const entries = await audited(office, "user.create");
      assert.equal(entries.filter((detail) => detail.includes("quota")).length, 1);
    }));
}

/** Audited requests of the admin, each with a request that shows whether it took effect. */
const changes: Record<string, [request: string, body: object, shownBy: string]> = {
  "user.change": ["PATCH /api/users/carl", { role: "admin" }, "GET /api/users/carl"],
  "user.invite": ["POST /api/users/carl/invitation", {}, "GET /api/users/carl"],
  "group.change": ["PATCH /api/groups/office", { add: ["carl", "bob"] }, "GET /api/groups"],
  "key.create": ["POST /api/users/carl/keys", { label: "b" }, "GET /api/users/carl/keys"],
  "access.create": ["POST /api/access", { bucket: "team" }, "GET /api/access"],
  "link.create": ["POST /api/links", {
    kind: "folder",
    names: ["team/"],
    expires: Date.now() + 86_400_000,
  }, "GET /api/links"],
  "folder.share": [
    "PUT /api/rights",
    { folder: "team/", user: "carl", access: "read" },
    "GET /api/users/carl",
  ],
  "sharing.off": ["PUT /api/sharing", { isOn: false }, "GET /api/sharing"],
};

for (const [action, [request, body, shownBy]] of Object.entries(changes)) {
  Deno.test(`an interrupted ${action} is never missing from the audit log`, () =>
    forEachWrite(async (office, interrupt) => {
      const { admin, order } = office;
      const [before, earlier] = [(await admin(shownBy)).text, await audited(office, action)];
      await interrupt(() => admin(request, { body }));
      await sweep(office);
      const added = (await audited(office, action)).filter((one) => !earlier.includes(one));
      if ((await admin(shownBy)).text !== before) assert.equal(added.length, 1);
      else assert.ok(added.every((detail) => detail.includes("interrupted")), added.join());
      await order(request, body);
      assert.equal(await sweep(office), 0);
    }));
}

/** Audited requests whose changes are not writes of records in this fixture. */
const orders: Record<string, [request: string, body: object]> = {
  "node.leave": ["POST /api/nodes/node-1/leave", {}],
  "certificate.change": ["POST /api/certificates/actions", { action: "replace-ca" }],
  "node.invite": ["POST /api/invites", {}],
  "policy.set": ["PUT /api/policies/team", { replicas: 2 }],
  "node.revoke": ["POST /api/revocation", { token: "another-token-0123456789abcdef" }],
  "token.change": ["PUT /api/token", { token: "another-token-0123456789abcdef" }],
  "file.copies": ["PATCH /api/files/team/offers/a.txt", { replicas: 2 }],
};

Deno.test("a crash after a change of nodes, policies or the token loses no audit entry", () =>
  withOffice(async (office) => {
    const { own } = office.accounts.options;
    const change = own.change.bind(own);
    own.change = (kind, edit) =>
      kind.folder.endsWith("/audit/") ? Promise.reject(new Error("killed")) : change(kind, edit);
    for (const [request, body] of Object.values(orders)) {
      assert.equal((await office.admin(request, { body })).status, 500, request);
    }
    assert.equal((await office.admin("POST /api/nodes/thin/leave")).status, 409);
    own.change = change;
    await sweep(office);
    for (const action of Object.keys(orders)) {
      assert.match((await audited(office, action)).join("\n"), /^.*interrupted.*$/, action);
    }
  }));

Deno.test("a slow change is not logged as interrupted", () =>
  withOffice(async (office) => {
    const realSetInterval = setInterval;
    const ticks: (() => unknown)[] = [];
    globalThis.setInterval = (tick, ms) => {
      ticks.push(tick);
      return realSetInterval(tick, ms);
    };
    await withAudit(office.services, { action: "certificate.change", subject: "" }, async () => {
      for (let round = 0; round < 3; round++) {
        assert.equal(await sweep(office, 15_000), 0);
        for (const tick of ticks) await tick();
      }
    }).finally(() => globalThis.setInterval = realSetInterval);
    assert.deepEqual(await audited(office, "certificate.change"), [""]);
  }));
