// What is attached to a folder moves with it, through every API, or the rename asks or refuses.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { type Office, rename, setPolicy, statusFor, withOffice } from "./office.ts";
import { moment } from "./past_steps.ts";
import { codeOf } from "./s3_server.ts";
import type { Ask } from "./team.ts";
import { formsIn, postForm } from "./html_forms.ts";
import { issueDerivedKey } from "../derived_keys.ts";

const offers = { from: "team/offers/", to: "team/2026/" };
const ways: Readonly<Record<string, (ask: Ask, pair: typeof offers) => ReturnType<Ask>>> = {
  "the API": rename,
  "WebDAV": (ask, { from, to }) =>
    ask(`MOVE /dav/${from}`, { headers: { destination: `/dav/${to}` } }),
  "the dashboard": (ask, { from, to }) => {
    const [as = "", ...above] = to.slice(0, -1).split("/").reverse();
    const body = new URLSearchParams({ pick: from, into: above.reverse().join("/"), as });
    return postForm(ask, "/ui/forms/files/move", body);
  },
};

/** Asserts that a rename is refused and changes nothing. */
async function assertRefused(
  { names, attached, admin }: Office,
  { ask = admin, status = 409, why, ...wish }: typeof offers & {
    readonly ask?: Ask;
    readonly status?: number;
    readonly replace?: boolean;
    readonly confirm?: boolean;
    readonly why: RegExp;
  },
): Promise<void> {
  const state = async () => [await names(), await attached(wish.from), await attached(wish.to)];
  const before = await state();
  const answer = await rename(ask, wish);
  assert.equal(answer.status, status, answer.text);
  assert.match(answer.json.detail, why);
  assert.deepEqual(await state(), before);
}

for (const [way, move] of Object.entries(ways)) {
  for (const who of ["admin", "bob"] as const) {
    Deno.test(`rights, keys, links and policies follow a rename by ${who} in ${way}`, () =>
      withOffice(async (office) => {
        const { anna, carl, stranger, order, link, attached } = office;
        await order("PATCH /api/users/carl", {
          grants: [{ folder: "team/offers/sub", access: "read" }],
        });
        const limited = await office.keyOf("anna", { folder: "team/offers/sub" });
        const shown = await link(anna, { kind: "folder", names: [offers.from] });
        const inbox = await link(office.admin, {
          kind: "upload",
          names: [offers.from],
          bytesMax: 99,
        });
        await setPolicy(office, "team/offers/sub/");
        const before = await attached(offers.from);
        assert.equal(before.length, 6);

        const answer = await move(office[who], offers);
        assert.ok([200, 201].includes(answer.status), answer.text);
        assert.deepEqual(
          await attached(offers.to),
          before.map((one) => one.replace(offers.from, offers.to)),
        );
        assert.deepEqual(await attached(offers.from), []);
        assert.deepEqual((await order("GET /api/trash")).items, []);
        await order("PUT /api/files/team/offers/sub/later.txt", "private");
        for (const ask of [anna, carl, limited]) {
          assert.equal(await statusFor(ask, "team/2026/sub/b.txt"), 200);
          assert.equal(await statusFor(ask, "team/offers/sub/later.txt"), 403);
        }
        assert.equal(await statusFor(carl, "team/2026/a.txt"), 403);
        assert.equal((await stranger(`GET ${shown.url}a.txt`)).text, "a.txt");
        assert.equal((await stranger(`GET ${shown.url}sub/later.txt`)).status, 404);
        assert.equal((await stranger(`PUT ${inbox.url}new.txt`, { body: "x" })).status, 201);
        assert.equal(await statusFor(anna, "team/2026/new.txt"), 200);
        const [entry] = (await order("GET /api/audit")).items;
        assert.deepEqual([entry.action, entry.by], ["folder.rename", who === "bob" ? who : null]);
      }));
  }

  Deno.test(`a derived key stops a rename in ${way}, and is named`, () =>
    withOffice(async ({ admin, order, names }) => {
      const { id } = await issueDerivedKey(order, { bucket: "team", rights: "read" });
      const before = await names();
      const answer = await move(admin, { from: "team/", to: "crew/" });
      assert.equal(answer.status, 409);
      assert.ok(answer.text.includes(id), answer.text);
      assert.deepEqual(await names(), before);
    }));
}

Deno.test("a top folder takes its settings and stored keys along, and leaves no bucket", () =>
  withOffice(async (office) => {
    const { admin, stranger, order, clientOf } = office;
    const settings = {
      versioning: "Enabled",
      quota: 20,
      expireDays: 9,
      trashDays: 3,
      public: "list",
    };
    await order("PUT /api/buckets/box", { ...settings, website: { index: "index.html" } });
    for (const name of ["a", "sub/b"]) await order(`PUT /api/files/box/${name}`, "ten bytes.");
    const key = { id: "program", secret: "a secret of it" };
    await order("POST /api/access", { ...key, bucket: "box", rights: "write" });
    const { policy: _policy, ...before } = await order("GET /api/buckets/box");

    const answer = await rename(admin, { from: "box/", to: "crate/" });
    assert.deepEqual(
      [answer.json.files, answer.json.stayed, answer.json.carried.length],
      [2, [], 7],
    );
    const { policy: _moved, ...after } = await order("GET /api/buckets/crate");
    assert.deepEqual(after, { ...before, name: "crate" });
    assert.equal((await stranger("GET /crate/a")).text, "ten bytes.");
    assert.notEqual((await order("GET /api/versions?name=crate/a")).items[0].id, "null");
    assert.equal((await admin("GET /api/buckets/box")).status, 404);
    assert.deepEqual((await order("GET /api/trash")).items, []);

    await order("PUT /api/files/box/later", "private");
    assert.equal((await stranger("GET /box/later")).status >= 400, true);
    const get = (Bucket: string, Key: string) =>
      clientOf(key).send(new sdk.GetObjectCommand({ Bucket, Key }));
    assert.equal(await (await get("crate", "a")).Body?.transformToString(), "ten bytes.");
    assert.equal(await codeOf(get("box", "later")), "AccessDenied");
  }));

Deno.test("renaming a bucket with suspended versioning loses no earlier version", () =>
  withOffice(async ({ admin, order, ports: { pool } }) => {
    await order("PUT /api/files/docs/a", "before versioning");
    await order("PATCH /api/buckets/docs", { versioning: "Enabled" });
    await order("PUT /api/files/docs/a", "current");
    // After 30 days, only the bucket keeps the first version.
    await pool.giveUp("docs/a", Infinity);
    await order("PATCH /api/buckets/docs", { versioning: "Suspended" });
    await order("POST /api/moves", { from: "docs/", to: "papers/", confirm: true });
    const sizes: number[] = [];
    for (const name of ["docs/a", "papers/a"]) {
      const { items = [] } = (await admin(`GET /api/files/${name}?view=versions`)).json;
      sizes.push(...items.map(({ size }: { size: number }) => size));
    }
    assert.deepEqual(sizes, ["before versioning".length]);
  }));

Deno.test("a shared folder stays usable when WebDAV's COPY replaces its parent", () =>
  withOffice(async ({ admin, anna, order }) => {
    await order("PUT /api/files/other/x", "x");
    const headers = { destination: "/dav/team/", overwrite: "T" };
    assert.equal((await admin("COPY /dav/other/", { headers })).status, 204);
    assert.equal((await anna("PUT /dav/team/offers/new.txt", { body: "new" })).status, 201);
  }));

Deno.test("only a quota moves to a top folder that is no bucket, and nothing into a subfolder", () =>
  withOffice(async (office) => {
    const { admin, order, attached } = office;
    await order("PUT /api/buckets/box", { quota: 1000, expireDays: 1 });
    await order("PUT /api/files/box/a", "a");
    await order("PUT /api/buckets/other", { quota: 5 });
    await assertRefused(office, {
      from: "box/",
      to: "team/box/",
      why: /not a top-level folder: quota/,
    });
    await assertRefused(office, {
      from: "box/",
      to: "other/",
      replace: true,
      why: /different settings/,
    });
    await assertRefused(office, { from: "box/", to: "Büro/", why: /not a bucket: files expire/ });
    const { json } = await rename(admin, { from: "box/", to: "Büro/", confirm: true });
    assert.deepEqual(json.ended, ["files expire after 1 day (box/)"]);
    await order("POST /api/moves", { from: "Büro/", to: "Ämter/" });
    assert.deepEqual(await attached("Ämter/"), ["Ämter/ quota of 1.00 kB"]);
    assert.deepEqual([await attached("box/"), await attached("Büro/")], [[], []]);
  }));

Deno.test("rules and public access for a prefix follow its folder within the bucket", () =>
  withOffice(async (office) => {
    const { admin, bob, stranger, order, s3, attached } = office;
    await order("PUT /api/files/team/pub/a", "a");
    const allow = { Effect: "Allow", Principal: "*" };
    const Statement = [
      {
        ...allow,
        Action: "s3:GetObject",
        Resource: ["pub", "open"].map((one) => `arn:aws:s3:::team/${one}/*`),
      },
      {
        ...allow,
        Action: "s3:ListBucket",
        Resource: "arn:aws:s3:::team",
        Condition: { StringLike: { "s3:prefix": "pub/*" } },
      },
    ];
    await order("PATCH /api/buckets/team", { policy: JSON.stringify({ Statement }) });
    const Rules = [{
      ID: "r",
      Status: "Enabled" as const,
      Filter: { Prefix: "pub/" },
      Expiration: { Days: 2 },
    }];
    await s3.send(
      new sdk.PutBucketLifecycleConfigurationCommand({
        Bucket: "team",
        LifecycleConfiguration: { Rules },
      }),
    );
    const pair = { from: "team/pub/", to: "team/www/" };
    await assertRefused(office, {
      ...pair,
      ask: bob,
      status: 403,
      why: /only an admin.*anyone can read/,
    });
    await order("POST /api/moves", pair);
    assert.deepEqual(await attached("team/www/"), [
      "team/www/ anyone can read and list",
      "team/www/ files expire after 2 days",
    ]);
    assert.equal((await stranger("GET /team/www/a")).text, "a");
    assert.equal((await stranger("GET /team?prefix=www/")).status, 200);
    assert.deepEqual(await attached("team/pub/"), []);

    await assertRefused(office, {
      from: "team/www/",
      to: "www/",
      why: /belongs to the bucket team/,
    });
    await rename(admin, { from: "team/www/", to: "www/", confirm: true });
    assert.deepEqual([await attached("team/www/"), await attached("www/")], [[], []]);
    assert.deepEqual(await attached("team/open/"), ["team/open/ anyone can read"]);
  }));

Deno.test("a confirmed rename revokes a derived key, and leaves old versions protected", () =>
  withOffice(async (office) => {
    const { admin, order, attached } = office;
    const lock = { retention: { mode: "COMPLIANCE", days: 1 } };
    await order("PUT /api/buckets/safe", { lock, public: "download" });
    await order("PUT /api/buckets/box", {
      versioning: "Enabled",
      expireDays: 9,
      expireVersionDays: 5,
    });
    for (const name of ["safe/sub/a", "box/a", "box/a", "box/b"]) {
      await order(`PUT /api/files/${name}`, crypto.randomUUID());
    }
    await assertRefused(office, {
      from: "safe/sub/",
      to: "safe/bus/",
      why: /locked.*safe\/sub\/a/,
    });
    await assertRefused(office, { from: "box/", to: "crate/", why: /kept versions.*box\/a/ });
    await issueDerivedKey(order, { bucket: "safe" });
    for (const [from, to] of [["safe/", "vault/"], ["box/", "crate/"]]) {
      assert.deepEqual((await rename(admin, { from, to, confirm: true })).json.stayed, []);
    }
    assert.deepEqual((await order("GET /api/access")).items, []);
    assert.deepEqual(await attached("safe/"), [
      "safe/ versioning is on",
      "safe/ object lock is on, compliance for 1 day",
    ]);
    assert.equal(
      (await order("GET /api/versions?name=vault/sub/a")).items[0].retention.mode,
      "COMPLIANCE",
    );
    assert.deepEqual(await attached("box/"), [
      "box/ old versions expire after 5 days",
      "box/ versioning is on",
    ]);
    const { items } = await order("GET /api/versions?prefix=box/");
    assert.deepEqual(items.map(({ name }: { name: string }) => name), ["box/a", "box/a", "box/a"]);
  }));

Deno.test("no confirmation renames a user's own folder, or a bucket that is over its quota", () =>
  withOffice(async (office) => {
    await assertRefused(office, { from: "anna/", to: "hanna/", confirm: true, why: /home folder/ });
    await office.order("PATCH /api/buckets/team", { quota: 3 });
    await assertRefused(office, {
      from: "team/",
      to: "crew/",
      confirm: true,
      why: /Raise the quota/,
    });
  }));

Deno.test("a right never opens the files or the trash of the folder that it is merged into", () =>
  withOffice(async (office) => {
    const { admin, anna, bob, order, attached } = office;
    await order("PUT /api/files/team/2026/secret", "secret");
    const merge = { ...offers, replace: true };
    await assertRefused(office, {
      ...merge,
      why: /existing files in team\/2026\/: group office/,
    });
    await assertRefused(office, {
      ...merge,
      ask: bob,
      confirm: true,
      status: 403,
      why: /only an admin/,
    });
    const overwritten = await admin("MOVE /dav/team/offers/", {
      headers: { destination: "/dav/team/2026/", overwrite: "T" },
    });
    assert.deepEqual([overwritten.status, await statusFor(admin, "team/2026/secret")], [409, 200]);
    await order("DELETE /api/files/team/2026/secret");
    await assertRefused(office, {
      ...merge,
      why: /deleted files of an earlier folder named team\/2026/,
    });
    await order("POST /api/trash?prefix=team/2026/");
    await order("POST /api/moves", { ...merge, confirm: true });
    assert.equal(await statusFor(anna, "team/2026/secret"), 403);
    assert.deepEqual([await attached(offers.from), await attached(offers.to)], [[], []]);
  }));

Deno.test("a rename back asks about a later folder's trash, even if it has the same files", () =>
  withOffice(async ({ admin, order }) => {
    await order("POST /api/moves", offers);
    await moment();
    await order("PUT /api/files/team/offers/a.txt", "a.txt");
    await order("DELETE /api/files/team/offers/a.txt");
    assert.equal((await rename(admin, { from: offers.to, to: offers.from })).status, 409);
  }));

Deno.test("the dashboard asks before it merges two selected folders, and goes on when told", () =>
  withOffice(async ({ admin, anna, order }) => {
    await order("PUT /api/files/carl/offers/secret", "secret");
    const body = new URLSearchParams([
      ["pick", offers.from],
      ["pick", "carl/offers/"],
      ["into", "all"],
    ]);
    const asked = await postForm(admin, "/ui/forms/files/move", body);
    assert.equal(asked.status, 409);
    const question = formsIn(asked.text).find(({ fields }) => fields.has("_consent"));
    assert.match(
      question?.html ?? "",
      /Nothing has been moved yet[^]*group office may write[^]*Do it anyway/,
    );
    assert.match(
      (await postForm(admin, "/ui/forms/files/move", body, { accepts: true })).text,
      /3 files were moved. Removed/,
    );
    assert.equal(await statusFor(anna, "all/offers/secret"), 403);
  }));

Deno.test("a folder is found by its name in NFD, and its right moves", () =>
  withOffice(async ({ anna, order }) => {
    await order("POST /api/moves", { from: offers.from, to: "team/café/" });
    await order("POST /api/moves", { from: "team/café/".normalize("NFD"), to: offers.to });
    assert.equal(await statusFor(anna, "team/2026/a.txt"), 200);
  }));

Deno.test("what a deleted or replaced folder leaves open stops a rename in every API", () =>
  withOffice(async ({ admin, anna, bob, order }) => {
    await order("PUT /api/files/team/pay/secret", "secret");
    const headers = { destination: "/dav/team/offers/" };
    assert.equal((await bob("MOVE /dav/team/pay/", { headers })).status, 403);
    assert.equal(await statusFor(anna, "team/offers/a.txt"), 200);
    const post = (path: string, fields: Record<string, string>) =>
      postForm(admin, `/ui/forms/${path}`, fields);
    await order(`DELETE /api/folders?name=${offers.from}&keep-access=1`);
    assert.equal(
      (await post("files/move", { pick: "team/pay/", into: "team", as: "offers" })).status,
      409,
    );
    const { cid } = await order("GET /api/files/team/pay/secret?view=info");
    await post("file/rename", { name: "team/pay/", cid, as: "other" });
    assert.equal(await statusFor(admin, "team/pay/secret"), 200);
  }));

Deno.test("the pool tells apart two folders that had the same name", () =>
  withOffice(async ({ order }) => {
    await order("POST /api/moves", offers);
    const { modifiedAt } = await order("PUT /api/files/team/offers/new", "new");
    await order("POST /api/moves", { from: offers.from, to: "public/" });
    const nameAt = async (at: number) =>
      (await order(`GET /api/moves?folder=team/offers&at=${at}`)).to;
    assert.deepEqual([await nameAt(0), await nameAt(modifiedAt + 1)], [offers.to, "public/"]);
  }));

Deno.test("a merge needs no confirmation if the holder has the right there already", () =>
  withOffice(async ({ order, attached }) => {
    await order("PUT /api/files/team/2026/c.txt", "c");
    await order("PATCH /api/groups/office", { grants: [{ folder: offers.to, access: "write" }] });
    await order("POST /api/moves", { ...offers, replace: true });
    assert.deepEqual(await attached("team/"), [
      "team/ user bob may write",
      "team/2026/ group office may write",
    ]);
  }));

Deno.test("a folder gets its earlier name back, although that has deleted files", () =>
  withOffice(async ({ order, anna }) => {
    await order("DELETE /api/files/team/offers/a.txt");
    await order("POST /api/moves", offers);
    await order("POST /api/moves", { from: offers.to, to: offers.from });
    assert.equal(await statusFor(anna, "team/offers/sub/b.txt"), 200);
    assert.deepEqual(await order("GET /api/moves?folder=team/offers&at=0"), {
      isMoved: false,
      to: null,
    });
  }));

Deno.test("a rename asks before it takes a name on which an earlier folder has left access", () =>
  withOffice(async (office) => {
    const { bob, order } = office;
    // The API keeps an emptied folder that is shared, but that of 0.10.0 did not.
    for (const name of ["a.txt", "sub/b.txt", ""]) {
      await office.ports.pool.remove(`team/offers/${name}`);
    }
    await order("PUT /api/files/team/wages/a", "private");
    const pair = { from: "team/wages/", to: "team/offers/" };
    await assertRefused(office, { ...pair, why: /would apply to the moved files: group office/ });
    await assertRefused(office, {
      ...pair,
      ask: bob,
      confirm: true,
      status: 403,
      why: /earlier folder/,
    });
  }));

Deno.test("a member takes their own keys and links anywhere, but no access of others", () =>
  withOffice(async (office) => {
    const { bob, carl, stranger, link, order } = office;
    const away = { ask: bob, confirm: true, status: 403 };
    await assertRefused(office, {
      ...away,
      from: offers.from,
      to: "bob/offers/",
      why: /only an admin can move .*: group office may write \(team\/offers\/\)$/,
    });
    await assertRefused(office, {
      ...away,
      from: offers.from,
      to: "carl/offers/",
      why: /no access there/,
    });
    await assertRefused(office, { ...away, ...offers, ask: carl, why: /no access there/ });

    await bob("PUT /api/files/bob/photos/a", { body: "a" });
    const shown = await link(bob, { kind: "folder", names: ["bob/photos/"] });
    const fixed = await link(office.admin, { kind: "files", names: ["bob/photos/a"] });
    const limited = await office.keyOf("bob", { folder: "bob/photos" });
    assert.equal((await rename(bob, { from: "bob/photos/", to: "team/photos/" })).status, 200);
    assert.equal(await statusFor(limited, "team/photos/a"), 200);
    for (const url of [`${shown.url}a`, fixed.url]) {
      assert.equal((await stranger(`GET ${url}`)).text, "a");
    }

    await order("PATCH /api/users/bob", { grants: [{ folder: "/", access: "write" }] });
    await order("PATCH /api/buckets/team", { quota: 999 });
    await assertRefused(office, {
      ...away,
      from: "team/",
      to: "crew/",
      why: /only an admin.*quota/,
    });
  }));
