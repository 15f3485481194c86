// What a deletion does to keys, public access and the links of files, through each interface.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { madeKeys } from "../../server/engine/access/auth/access_keys.ts";
import { chosenKeys } from "../../server/engine/access/auth/stored_keys.ts";
import { keyUseRecords } from "../../server/engine/access/people/account_records.ts";
import { expireIn } from "../../server/engine/upkeep/lifecycle/expiry.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { type Office, statusFor, withCommandLine, withOffice } from "./office.ts";
import { moment, move, put, restore, share } from "./past_steps.ts";
import { testToken } from "./token_fetch.ts";
import { postForm } from "./html_forms.ts";
import { issueDerivedKey } from "../derived_keys.ts";

const officeTest = (title: string, test) => Deno.test(title, () => withOffice(test));

async function readsByS3(office: Office, name: string, key?): Promise<boolean> {
  if (key === undefined) return (await office.raw(`/${name}`)).status === 200;
  const [Bucket, ...path] = name.split("/");
  const read = office.clientOf(key).send(
    new sdk.HeadObjectCommand({ Bucket, Key: path.join("/") }),
  );
  return await read.then(() => true, () => false);
}

/** Opens the bucket `site` in every way. @returns who reads one of its files */
async function openSite(office: Office): Promise<(name: string) => Promise<string[]>> {
  const { admin, order, stranger, carl } = office;
  await put(admin, { "site/a": "a", "other/a": "a" });
  await order("PATCH /api/buckets/site", { public: "download" });
  await order("PATCH /api/users/carl", { grants: [{ folder: "site", access: "read" }] });
  const link = await office.link(admin, { kind: "folder", names: ["site/"] });
  const derived = await issueDerivedKey(order, { bucket: "site", rights: "read" });
  const grants = ["site/", "other/"].map((prefix) => ({ prefix, actions: ["list", "read"] }));
  const stored = await order("POST /api/access", { grants });
  await office.add("root", { role: "admin" });
  const ofUser = await office.keyOf("root", { folder: "site" });
  return async (name) => {
    assert.ok(await readsByS3(office, "other/a", stored), "a key keeps its other grants");
    const reads = {
      public: await readsByS3(office, `site/${name}`),
      derived: await readsByS3(office, `site/${name}`, derived),
      stored: await readsByS3(office, `site/${name}`, stored),
      userKey: await statusFor(ofUser, `site/${name}`) === 200,
      permission: await statusFor(carl, `site/${name}`) === 200,
      link: (await stranger(`GET ${link.url}${name}`)).status === 200,
    };
    return Object.keys(reads).filter((who) => reads[who]);
  };
}

const everyone = ["public", "derived", "stored", "userKey", "permission", "link"];

officeTest(
  "every way of deleting a bucket pauses all its access until a restore",
  async (office) => {
    const { admin, order } = office;
    const readers = await openSite(office);
    const client = new SkyringClient(office.endpoint, { token: testToken });
    const ways = [
      () => order("DELETE /api/folders?name=site"),
      () => order("DELETE /api/folders?name=site&pause=1"),
      () => client.folders.delete("site"),
      () => withCommandLine(office, ({ run }) => run("rm", "-r", "--json", "site").then(() => {})),
      () => postForm(admin, "/ui/forms/files/delete", { pick: "site/" }),
    ];
    for (const remove of ways) {
      await remove();
      assert.deepEqual(await office.attached("site/"), [], `${remove}`);
      await order("POST /api/trash?prefix=site/");
      assert.deepEqual(await readers("a"), everyone, `${remove}`);
    }
    assert.equal((await admin("DELETE /api/folders?name=site&keep-access=1&detach=1")).status, 400);
    await client.folders.delete("site", { keepAccess: true });
    await put(admin, { "site/refilled": "new" });
    assert.deepEqual(await readers("refilled"), everyone);
    await client.folders.delete("site");
    await put(admin, { "site/private": "private" });
    assert.deepEqual(await readers("private"), []);
    assert.deepEqual((await order("GET /api/access")).items.map((key) => key.pausedIn), [
      ["site/"],
      ["site/"],
    ]);
    assert.match((await admin("GET /ui/person?name=root")).text, /paused in the deleted site\//);
    assert.equal((await order("GET /api/buckets/site")).public, "none");
    await order("POST /api/trash?prefix=site/");
    assert.deepEqual(await readers("private"), []);
    await order("POST /api/attachments/resume?folder=site");
    assert.deepEqual(await readers("private"), everyone);
  },
);

officeTest(
  "a drive pauses a bucket's shares, keys and public access",
  async (office) => {
    const readers = await openSite(office);
    assert.equal((await office.admin("DELETE /dav/site/")).status, 204);
    assert.deepEqual(await office.attached("site/"), []);
    await office.order("POST /api/trash?prefix=site/");
    assert.deepEqual(await readers("a"), everyone);
  },
);

officeTest(
  "a restore revives no public access that was decided or revoked since",
  async (office) => {
    const readers = await openSite(office);
    await office.order("DELETE /api/folders?name=site");
    await office.order("PATCH /api/buckets/site", { public: "none" });
    await office.order("POST /api/trash?prefix=site/");
    assert.deepEqual(await readers("a"), everyone.slice(1));
    await office.order("PATCH /api/buckets/site", { public: "download" });
    await office.order("DELETE /api/folders?name=site");
    const body = new URLSearchParams({ folder: "site/", choice: "revoke" });
    await postForm(office.admin, "/ui/forms/files/paused", body);
    await office.order("POST /api/trash?prefix=site/");
    assert.deepEqual(await readers("a"), []);
  },
);

officeTest("deleting objects over S3 only empties a folder", async (office) => {
  const readers = await openSite(office);
  await office.s3.send(new sdk.DeleteObjectCommand({ Bucket: "site", Key: "a" }));
  await put(office.admin, { "site/b": "b" });
  assert.deepEqual(await readers("b"), everyone);
  await put(office.admin, { "site/trip/a": "a" });
  await office.link(office.admin, { kind: "folder", names: ["site/trip/"] });
  for (const Key of ["trip/a", "trip/"]) {
    await office.s3.send(new sdk.DeleteObjectCommand({ Bucket: "site", Key }));
    assert.match((await office.admin("GET /ui/files?prefix=site/")).text, /value="site\/trip\/"/);
  }
});

officeTest("an emptied folder stays listed if a key or public access opens it", async (office) => {
  const { admin, order, s3, ports } = office;
  await office.add("root", { role: "admin" });
  const Statement = { Effect: "Allow", Principal: "*", Action: "s3:GetObject" };
  const openings = [
    (prefix) => order("POST /api/access", { grants: [{ prefix, actions: ["read"] }] }),
    (folder) => office.keyOf("root", { folder }),
    (folder) => {
      const policy = { Statement: { ...Statement, Resource: `arn:aws:s3:::${folder}*` } };
      return order("PATCH /api/buckets/site", { policy: JSON.stringify(policy) });
    },
  ];
  const deletions = [
    (name) => s3.send(new sdk.DeleteObjectCommand({ Bucket: "site", Key: name.slice(5) })),
    (name) => {
      const Objects = [{ Key: "absent/a" }, { Key: name.slice(5) }];
      return s3.send(new sdk.DeleteObjectsCommand({ Bucket: "site", Delete: { Objects } }));
    },
    (name) => order(`DELETE /api/files/${name}`),
    (name) => order(`DELETE /api/folders?name=${name.slice(0, -1)}`),
    async () => {
      await order("PATCH /api/buckets/site?force=1", { expireDays: 1 });
      const later = { ...ports, now: () => Date.now() + 3 * 86_400_000 };
      await expireIn(later, { bucket: "site", signal: new AbortController().signal });
    },
  ];
  const isListed = async (folder: string) =>
    (await admin("GET /ui/files?prefix=site/")).text.includes(`value="${folder}"`);
  for (const [row, open] of openings.entries()) {
    for (const [column, remove] of deletions.entries()) {
      const folder = `site/${row}-${column}/`;
      await put(admin, { [`${folder}sub/a`]: "a", "site/private/a": "a" });
      await open(folder);
      for (const name of [`${folder}sub/a`, "site/private/a"]) await remove(name);
      const listed = [await isListed(folder), await isListed("site/private/")];
      assert.deepEqual(listed, [true, false], `${open} ${remove}`);
    }
  }
});

officeTest(
  "an S3 client can delete a bucket whose shared folders it has emptied",
  async (office) => {
    const [{ admin, order, s3 }, Bucket] = [office, "site"];
    await put(admin, { "site/trip/a": "a", "site/zoo": "z" });
    await office.link(admin, { kind: "folder", names: ["site/trip/"] });
    for (const Key of ["trip/", "trip/a"]) {
      await s3.send(
        new sdk.DeleteObjectCommand({ Bucket, Key }),
      );
    }
    const deleteBucket = () => s3.send(new sdk.DeleteBucketCommand({ Bucket }));
    await assert.rejects(deleteBucket(), { name: "BucketNotEmpty" });
    assert.equal((await office.attached("site/")).length, 1);
    await order("DELETE /api/files/site/zoo");
    await deleteBucket();
    assert.deepEqual(await office.attached("site/"), []);
    await assert.rejects(s3.send(new sdk.HeadBucketCommand({ Bucket })), { name: "NotFound" });
  },
);

officeTest("a key that a revocation has paused follows a rename", async (office) => {
  const { admin, order, ports: { own } } = office;
  await put(admin, { "site/old/a": "a" });
  const key = await order("POST /api/access", {
    grants: [{ prefix: "site/old/", actions: ["read"] }],
  });
  const { sealed } = (await own.get(chosenKeys, key.id)).value;
  const seal = (sealed) =>
    own.change(chosenKeys, { id: key.id, edit: (stored) => ({ ...stored, sealed }) });
  await seal([]);
  await move(admin, "site/old/", "site/new/");
  await seal(sealed);
  await put(admin, { "site/old/private": "private" });
  assert.equal(await readsByS3(office, "site/new/a", key), true);
  assert.equal(await readsByS3(office, "site/old/private", key), false);
});

officeTest("a deletion pauses keys that are outdated, or have no record", async (office) => {
  const { admin, order, ports: { own } } = office;
  await put(admin, { "site/a": "a" });
  const derived = () => issueDerivedKey(order, { bucket: "site", rights: "read" });
  const [unrecorded, outdated] = [await derived(), await derived()];
  const grants = [{ prefix: "site/", actions: ["read"] }];
  const stored = await order("POST /api/access", { grants });
  await own.change(keyUseRecords, { id: unrecorded.id, edit: () => ({ at: Date.now() }) });
  await own.remove(madeKeys, unrecorded.id);
  const swap = async (kind, id: string, fields: object) => {
    const before = (await own.get(kind, id))?.value;
    await own.change(kind, { id, edit: (key) => ({ ...key, ...fields }) });
    return Object.fromEntries(Object.keys(fields).map((field) => [field, before[field]]));
  };
  const mark = await swap(madeKeys, outdated.id, { keyMark: "former" });
  const seal = await swap(chosenKeys, stored.id, { sealed: [] });
  assert.equal(await readsByS3(office, "site/a", stored), false);
  await order("DELETE /api/folders?name=site");
  await swap(madeKeys, outdated.id, mark);
  await swap(chosenKeys, stored.id, seal);
  await put(admin, { "site/private": "private" });
  const reads = () =>
    Promise.all(
      [unrecorded, outdated, stored].map((key) => readsByS3(office, "site/private", key)),
    );
  assert.deepEqual(await reads(), [false, false, false]);
  await order("POST /api/attachments/resume?folder=site");
  assert.deepEqual(await reads(), [true, true, true]);
});

officeTest("paused public access and keys cover one prefix, and follow renames", async (office) => {
  const { admin, order } = office;
  await put(admin, { "site/x/pub/a": "a", "site/x/keep": "k", "site/img/a": "a" });
  const Resource = ["x/pub/*", "img/*"].map((key) => `arn:aws:s3:::site/${key}`);
  const Statement = { Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource };
  await order("PATCH /api/buckets/site", { policy: JSON.stringify({ Statement }) });
  const grants = [{ prefix: "site/x/pub/", actions: ["read"] }];
  const key = await order("POST /api/access", { grants });
  const reads = (name: string) =>
    Promise.all([readsByS3(office, name), readsByS3(office, name, key)]);
  await order("DELETE /api/folders?name=site/x/pub");
  assert.ok(await readsByS3(office, "site/img/a"));
  await move(admin, "site/x/", "site/y/");
  await order("POST /api/trash?prefix=site/y/");
  assert.deepEqual(await reads("site/y/pub/a"), [true, true]);
  await order("DELETE /api/folders?name=site/y/pub");
  await move(admin, "site/", "web/");
  await order("POST /api/trash?prefix=web/");
  assert.deepEqual(await reads("web/y/pub/a"), [true, true]);
  await order("DELETE /api/folders?name=web/y/pub");
  await put(admin, { "web/y/pub/private": "p", "site/x/pub/private": "p" });
  for (const name of ["web/y/pub/private", "site/x/pub/private"]) {
    assert.deepEqual(await reads(name), [false, false]);
  }
});

officeTest(
  "DeleteBucket pauses other keys, but not its own or those of future buckets",
  async (office) => {
    const { admin, order } = office;
    const keyFor = () => order("POST /api/access", { bucket: "cache", rights: "write" });
    const [own, other] = [await keyFor(), await keyFor()];
    assert.equal((await admin("DELETE /api/folders?name=cache")).status, 404);
    assert.deepEqual((await order("POST /api/attachments/pause?folder=cache")).changed, []);
    const [s3, Bucket] = [office.clientOf(own), "cache"];
    await s3.send(new sdk.CreateBucketCommand({ Bucket }));
    await s3.send(new sdk.DeleteBucketCommand({ Bucket }));
    await s3.send(new sdk.CreateBucketCommand({ Bucket }));
    await s3.send(new sdk.PutObjectCommand({ Bucket, Key: "a", Body: "a" }));
    assert.equal(await readsByS3(office, "cache/a", other), false);
    await s3.send(new sdk.DeleteObjectCommand({ Bucket, Key: "a" }));
    await order("DELETE /api/buckets/cache");
    await order("PUT /api/buckets/cache?formerAccess=keep", {});
    await put(admin, { "cache/b": "b" });
    for (const key of [own, other]) assert.ok(await readsByS3(office, "cache/b", key));
  },
);

/** The content that a link serves, or the reason why it does not. */
async function visit({ stranger }: Office, { url }: { url: string }): Promise<string> {
  const { json, text } = await stranger(`GET ${url}`);
  return json?.fault ?? text;
}

officeTest(
  "a file's link is paused by every deletion, and no other file revives it",
  async (office) => {
    const { admin, order } = office;
    const name = "docs/contract";
    await put(admin, { [name]: "first" });
    const link = await office.link(admin, { names: [name] });
    const ways = [
      () => order(`DELETE /api/files/${name}`),
      () => admin(`DELETE /dav/${name}`),
      () => office.s3.send(new sdk.DeleteObjectCommand({ Bucket: "docs", Key: "contract" })),
      () => order("DELETE /api/folders?name=docs&keep-access=1"),
    ];
    for (const remove of ways) {
      await remove();
      assert.equal(await visit(office, link), "deleted");
      assert.equal((await order("GET /api/links")).items[0].isFileDeleted, true);
      await order("POST /api/trash?prefix=docs/");
      assert.equal(await visit(office, link), "first");
    }
    await order(`DELETE /api/files/${name}`);
    await order("DELETE /api/trash?prefix=docs/");
    await put(admin, { "private/copy": "first" });
    await move(admin, "private/copy", name);
    await put(admin, { "private/copy": "first" });
    assert.equal(await visit(office, link), "deleted");
  },
);

officeTest("a link to several files loses a deleted one, even beside its twin", async (office) => {
  const { admin, order, stranger } = office;
  await put(admin, { "docs/one.txt": "same", "docs/two.txt": "same" });
  const { url } = await office.link(admin, { names: ["docs/"] });
  await order("DELETE /api/files/docs/one.txt");
  const { text } = await stranger(`GET ${url}`, { headers: { accept: "text/html" } });
  assert.deepEqual([text.includes("one.txt"), text.includes("two.txt")], [false, true]);
  assert.equal((await order("GET /api/links")).items[0].isFileDeleted, undefined);
  await order("DELETE /api/files/docs/two.txt");
  assert.equal((await order("GET /api/links")).items[0].isFileDeleted, true);
});

officeTest("a fixed link survives every kind of save and rename", async (office) => {
  const { bob } = office;
  const remove = (name: string) => bob(`DELETE /api/files/${name}`);
  const replace = (from: string, to: string) =>
    bob("POST /api/moves", { body: { from, to, replace: true } });
  const changes = {
    async "draft over it"(name) {
      await put(bob, { [`${name}.new`]: "saved" });
      await replace(`${name}.new`, name);
    },
    async "backup"(name) {
      await move(bob, name, `${name}~`);
      await put(bob, { [name]: "saved" });
      await remove(`${name}~`);
    },
    async "delete, and rename a draft"(name) {
      await put(bob, { [`${name}.tmp`]: "saved" });
      await remove(name);
      await move(bob, `${name}.tmp`, name);
    },
    "rename to a backup name": (name) => move(bob, name, `${name}.bak`),
    async "rename over another file"(name) {
      await put(bob, { [`${name}-final`]: "other" });
      await replace(name, `${name}-final`);
    },
    async "undone rename"(name) {
      const at = await moment();
      await move(bob, name, `${name}.locked`);
      await put(bob, { [`${name}.locked`]: "encrypted" });
      await restore(bob, { folder: name.replace(/doc$/, ""), at });
    },
  };
  for (const [at, [how, change]] of Object.entries(changes).entries()) {
    const name = `bob/${at}/doc`;
    await put(bob, { [name]: how });
    const link = await office.link(bob, { names: [name] });
    await change(name);
    assert.equal(await visit(office, link), how);
  }
});

officeTest("an editor's backup does not keep the link of a deleted file alive", async (office) => {
  const { bob } = office;
  await put(bob, { "bob/doc": "first" });
  const link = await office.link(bob, { names: ["bob/doc"] });
  await move(bob, "bob/doc", "bob/doc~");
  await put(bob, { "bob/doc": "saved" });
  await bob("DELETE /api/files/bob/doc");
  assert.equal(await visit(office, link), "deleted");
});

officeTest("in a versioned bucket, a link follows renames and delete markers", async (office) => {
  const { admin, order, s3 } = office;
  await order("PUT /api/buckets/vault", { versioning: "Enabled" });
  await put(admin, { "vault/a": "first" });
  const link = await office.link(admin, { names: ["vault/a"] });
  await put(admin, { "vault/a": "second" });
  const object = { Bucket: "vault", Key: "a" };
  const { VersionId } = await s3.send(new sdk.DeleteObjectCommand(object));
  assert.equal(await visit(office, link), "deleted");
  await s3.send(new sdk.DeleteObjectCommand({ ...object, VersionId }));
  assert.equal(await visit(office, link), "first");
  const other = await office.link(admin, { names: ["vault/a"] });
  await put(admin, { "vault/a": "third" });
  await move(admin, "vault/a", "vault/b");
  assert.equal(await visit(office, other), "second");
});

const endings = {
  "on the person's page": ({ admin }, folder) =>
    postForm(admin, "/ui/forms/permissions/revoke", { kind: "user", name: "carl", folder }),
  "in a change of the user": ({ order }, folder) =>
    order("PATCH /api/users/carl", { grants: [{ folder, access: "none" }] }),
  "in a change of the group": ({ order }, folder) =>
    order("PATCH /api/groups/guests", { grants: [{ folder, access: "none" }] }),
  "with the group": ({ order }) => order("DELETE /api/groups/guests"),
};
for (const [how, end] of Object.entries(endings)) {
  officeTest(
    `sharing again revives no link of a share that an admin ended ${how}`,
    async (office) => {
      const [{ anna, carl, order }, folder] = [office, "anna/trip/"];
      await put(anna, { [`${folder}a`]: "a" });
      await order("PATCH /api/groups/guests", { add: ["carl"] });
      const holder = how.includes("group") ? { group: "guests" } : { user: "carl" };
      await anna("PUT /api/rights", { body: { folder, access: "read", ...holder } });
      const link = await office.link(carl, { names: [`${folder}a`] });
      await end(office, folder);
      await share(anna, folder, "carl");
      assert.equal(await visit(office, link), "ended");
    },
  );
}

officeTest(
  "a link whose creator lacks access is paused, for visitors and in lists",
  async (office) => {
    const { admin, bob, order, stranger } = office;
    const inbox = await office.link(bob, { kind: "upload", names: ["team/in/"], bytesMax: 9 });
    const file = await office.link(bob, { names: ["team/offers/a.txt"] });
    const paused = async () =>
      (await order("GET /api/links")).items.filter((link) => link.lacksAccess).map(({ id }) => id)
        .sort();
    await order("PATCH /api/users/bob", { grants: [{ folder: "team", access: "read" }] });
    assert.deepEqual([await visit(office, inbox), await paused()], ["paused", [inbox.id]]);
    const page = await stranger(`GET ${inbox.url}`, { headers: { accept: "text/html" } });
    assert.match(page.text, /This link is paused/);
    assert.match((await admin("GET /ui/links")).text, /paused: its creator has no access/);
    await order("PATCH /api/users/bob", { suspended: true });
    assert.deepEqual(
      [await visit(office, file), await paused()],
      ["paused", [inbox.id, file.id].sort()],
    );
    await order("PATCH /api/users/bob", {
      suspended: false,
      grants: [{ folder: "team", access: "write" }],
    });
    assert.deepEqual([await visit(office, file), await paused()], ["a.txt", []]);
  },
);

officeTest("revoking a share says if the person still has access", async (office) => {
  const [{ anna, carl, order }, folder] = [office, "anna/trip/"];
  await put(anna, { [`${folder}a`]: "a" });
  await order("PATCH /api/groups/guests", { add: ["carl"], grants: [{ folder, access: "read" }] });
  const revoke = async () => {
    await share(anna, folder, "carl");
    return (await postForm(anna, "/ui/forms/sharing/revoke", { folder, holder: "user:carl" })).text;
  };
  assert.match(await revoke(), /they still have access/);
  await share(anna, folder, "carl");
  await withCommandLine({ ...office, person: anna }, async ({ run }) => {
    const { complaints } = await run("share", "--with", "carl", "--end", folder);
    assert.match(complaints, /carl still has access: group guests may read/);
  });
  assert.equal((await carl(`GET /api/folders?name=${folder}&user=bob`)).status, 403);
  await order("PATCH /api/groups/guests", { remove: ["carl"] });
  assert.match(await revoke(), /The access was revoked/);
});
