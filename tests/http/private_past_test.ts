// A read permission shows no past, and a write permission nothing that had ended before it was
// given, through any interface.

import assert from "node:assert/strict";
import { type Office, withCommandLine, withOffice } from "./office.ts";
import {
  dropPermissionTimes,
  moment,
  move,
  names,
  put,
  restore,
  share,
  textOf,
} from "./past_steps.ts";
import * as sdk from "../packages/aws_s3.ts";
import type { Ask } from "./team.ts";
import { postForm } from "./html_forms.ts";

const [deleted, redacted] = ["anna/trip/private.txt", "anna/trip/report.txt"];

/** Anna deletes one file and redacts another. @returns a time before that, and the old CIDs */
async function withPast({ anna }: Office): Promise<{ at: number; old: Map<string, string> }> {
  const old = new Map<string, string>();
  for (const name of [deleted, redacted]) {
    old.set(name, (await anna(`PUT /api/files/${name}`, { body: `secret of ${name}` })).json.cid);
  }
  const at = await moment();
  await put(anna, { [redacted]: "redacted" });
  await anna(`DELETE /api/files/${deleted}`);
  return { at, old };
}

async function versionCount(ask: Ask, name: string): Promise<number> {
  return (await ask(`GET /api/files/${name}?view=versions`)).json.items.length;
}

Deno.test("a share shows nothing that was deleted or replaced before it", () =>
  withOffice(async (office) => {
    const { anna, carl } = office;
    const { at, old } = await withPast(office);
    await share(anna, "anna/trip/", "carl");
    for (const [name, cid] of old) {
      const paths = [`api/files/${name}?version=${cid}`, `api/files/${name}?at=${at}`];
      for (const path of paths) assert.match((await anna(`GET /${path}`)).text, /^secret/);
      for (const path of [...paths, `ipfs/${cid}`, `api/files/${name}?view=info&version=${cid}`]) {
        assert.equal((await carl(`GET /${path}`)).status, 404, path);
      }
      assert.equal((await carl(`PUT /api/files/${name}?from=${cid}`)).status, 404);
      const body = new URLSearchParams({ name, cid, replicas: "1" });
      assert.equal(
        (await postForm(carl, "/ui/forms/file/restore", body, { accepts: true })).status,
        404,
      );
    }
    const folder = "anna/trip/";
    for (
      const path of [
        `api/trash?prefix=${folder}`,
        `api/files?prefix=${folder}&at=${at}`,
        `api/undo?folder=${folder}&at=${at}`,
        `ui/past?prefix=${folder}&at=${at}`,
        `ui/trash?prefix=${folder}`,
        "ui/trash?q=priv",
        "ui/recent",
      ]
    ) {
      const { status, text } = await carl(`GET /${path}`);
      assert.equal(status, 200, path);
      assert.doesNotMatch(text, /private\.txt/, path);
    }
    await restore(carl, { folder, at });
    await carl(`POST /api/trash?prefix=${folder}`);
    await withCommandLine({ ...office, person: carl }, async ({ run }) => {
      assert.doesNotMatch((await run("trash")).said, /private/);
      await assert.rejects(run("restore", redacted), /has no earlier version/);
    });
    assert.deepEqual(await names(anna, `files?prefix=${folder}`), [redacted]);
    assert.equal(await textOf(anna, redacted), "redacted");

    // What ends afterwards is shown, even after the share is repeated, and a rename.
    await put(anna, { [redacted]: "final" });
    await share(anna, folder, "carl");
    await move(anna, folder, "anna/journey/");
    assert.equal(await versionCount(carl, "anna/journey/report.txt"), 1);
    assert.equal(await versionCount(anna, "anna/journey/report.txt"), 2);
    assert.deepEqual(await names(carl, "trash"), []);
    assert.deepEqual(await names(anna, "trash"), ["anna/journey/private.txt"]);

    // A new share starts over.
    const revocation = { folder: "anna/journey/", user: "carl", access: "none" };
    await anna("PUT /api/rights", { body: revocation });
    await share(anna, "anna/journey/", "carl");
    assert.equal(await versionCount(carl, "anna/journey/report.txt"), 0);
  }));

Deno.test("a reader loses a file that is deleted, moved or replaced", () =>
  withOffice(async (office) => {
    const { anna, carl } = office;
    const [folder, moved] = ["anna/trip/", "anna/trip/moved.txt"];
    await put(anna, { [moved]: "secret", [deleted]: "secret", [redacted]: "secret" });
    await share(anna, folder, "carl", "read");
    const { cid } = (await anna(`GET /api/files/${moved}?view=info`)).json;
    // The listing tells Carl the CID, which must not outlast the files.
    assert.equal((await names(carl, `files?prefix=${folder}`)).length, 3);
    assert.equal((await carl(`GET /ipfs/${cid}`)).text, "secret");
    const { at, old } = await withPast(office);
    await move(anna, moved, "anna/private/moved.txt");
    const assertWithdrawn = async () => {
      for (const [name, version] of [...old, [moved, cid]]) {
        const queries = [`version=${version}`, `at=${at}`];
        for (
          const path of [...queries.map((one) => `api/files/${name}?${one}`), `ipfs/${version}`]
        ) {
          assert.equal((await carl(`GET /${path}`)).status, 404, path);
        }
      }
      for (const path of ["api/trash", `api/files?prefix=${folder}&at=${at}`, "ui/recent"]) {
        assert.doesNotMatch((await carl(`GET /${path}`)).text, /private\.txt|moved\.txt/, path);
      }
      assert.equal(await versionCount(carl, redacted), 0);
    };
    await assertWithdrawn();
    assert.equal(await textOf(carl, redacted), "redacted");
    assert.deepEqual(await names(anna, "trash"), [deleted], "the move leaves no copy");

    // Write access elsewhere does not show the versions that a file brings along.
    await put(anna, { "anna/open/readme": "hello", "anna/trip/plan": "first" });
    await share(anna, "anna/open/", "carl");
    await put(anna, { "anna/trip/plan": "second" });
    await move(anna, "anna/trip/plan", "anna/open/plan");
    assert.equal(await versionCount(carl, "anna/open/plan"), 0);

    await share(anna, folder, "carl");
    await assertWithdrawn();
    await put(anna, { [redacted]: "final" });
    assert.equal(await versionCount(carl, redacted), 1);
  }));

Deno.test("a reader loses the blocks of a deleted file, however they learned the CIDs", () =>
  withOffice(async ({ anna, carl }) => {
    await put(anna, { "anna/trip/readme": "hello" });
    await share(anna, "anna/trip/", "carl", "read");
    const path = `api/files/${deleted}`;
    for (const way of ["view=blocks", "view=block-hashes", "version-id=null"]) {
      const body = way.padEnd(300_000, "-");
      const { cid } = (await anna(`PUT /${path}?chunk-size=256KiB`, { body })).json;
      const { items } = (await anna(`GET /${path}?view=blocks`)).json;
      const leaf = items.find((one) => one.cid !== cid).cid;
      const status = async () =>
        (await carl(`GET /api/blocks/${way === "version-id=null" ? cid : leaf}`)).status;
      assert.equal((await carl(`GET /${path}?${way}`)).status, 200, way);
      assert.equal(await status(), 200, way);
      await anna(`DELETE /${path}`);
      assert.equal(await status(), 404, way);
    }
  }));

Deno.test("a reader keeps fixed links after an edit, and the versions that a bucket keeps", () =>
  withOffice(async ({ anna, carl, order, link, stranger }) => {
    await put(anna, { [redacted]: "first" });
    await share(anna, "anna/trip/", "carl", "read");
    const { url } = await link(carl, { names: [redacted] });
    await put(anna, { [redacted]: "second" });
    assert.equal((await stranger(`GET ${url}`)).text, "first");
    await order("PATCH /api/buckets/anna", { versioning: "Enabled" });
    await put(anna, { [redacted]: "third" });
    assert.equal((await carl(`GET /api/versions?name=${redacted}`)).json.items.length, 2);
  }));

Deno.test("sharing as before shows nothing that ended during the pause", () =>
  withOffice(async (office) => {
    const { anna, carl } = office;
    await put(anna, { "anna/trip/plan": "plan" });
    await share(anna, "anna/trip/", "carl");
    await withCommandLine({ ...office, person: anna }, async ({ run }) => {
      await run("rm", "-r", "anna/trip");
      await withPast(office);
      await run("share", "--resume", "anna/trip");
    });
    assert.equal(await textOf(carl, redacted), "redacted");
    assert.equal(await versionCount(carl, redacted), 0);
    assert.deepEqual(await names(carl, "trash"), []);
  }));

Deno.test("a group's permission counts from its own time, and one of 0.10.0 shows all", () =>
  withOffice(async (office) => {
    const { bob, carl, order } = office;
    await order("DELETE /api/files/team/offers/a.txt");
    await order("PATCH /api/groups/office", { add: ["carl"] });
    assert.deepEqual(await names(carl, "trash"), ["team/offers/a.txt"]);
    await withPast(office);
    const grants = [{ folder: "anna/trip", access: "write" }];
    await order("PATCH /api/groups/office", { grants });
    await order("PATCH /api/users/bob", { grants });
    for (const ask of [bob, carl]) {
      assert.deepEqual(await names(ask, "trash"), ["team/offers/a.txt"]);
    }
    await dropPermissionTimes(office, "bob");
    assert.deepEqual(await names(bob, "trash"), [deleted, "team/offers/a.txt"]);
  }));

Deno.test("a move brings no readable past, and whoever saw it before still does", () =>
  withOffice(async (office) => {
    const { anna, carl, bob } = office;
    await put(anna, { "anna/open/readme": "hello", "anna/trip/plan": "first" });
    await share(anna, "anna/open/", "carl");
    await share(anna, "anna/trip/", "bob");
    const { at } = await withPast(office);
    await put(anna, { "anna/trip/plan": "second" });
    await move(anna, "anna/trip/plan", "anna/open/plan");
    await move(anna, "anna/trip/", "anna/open/trip/");
    const counts = (name: string) =>
      Promise.all([anna, carl].map((one) => versionCount(one, name)));
    assert.deepEqual(await counts("anna/open/plan"), [1, 0]);
    assert.deepEqual(await counts("anna/open/trip/report.txt"), [1, 0]);
    assert.equal(await versionCount(bob, "anna/open/trip/report.txt"), 1);
    assert.equal((await carl(`GET /api/files/anna/open/trip/report.txt?at=${at}`)).status, 404);
    assert.deepEqual(await names(carl, "trash"), []);
    assert.ok((await names(anna, "trash")).includes(deleted), "the trash stays behind");

    // Taking a file home reveals nothing either.
    await move(carl, "anna/open/plan", "carl/plan");
    assert.equal(await versionCount(carl, "carl/plan"), 0);
    // A permission that is newer than a version does not hide it from its own author.
    await put(bob, { "bob/notes": "first" });
    await put(bob, { "bob/notes": "second" });
    await share(anna, "anna/open/", "bob");
    await move(bob, "bob/notes", "anna/open/notes");
    assert.equal(await versionCount(bob, "anna/open/notes"), 1);
    assert.deepEqual(await counts("anna/open/notes"), [0, 0]);
  }));

Deno.test("a share of a versioned bucket hides its earlier versions from S3", () =>
  withOffice(async (office) => {
    const { anna, carl, order } = office;
    await order("PATCH /api/buckets/anna", { versioning: "Enabled" });
    const { at } = await withPast(office);
    const before = (await order("GET /api/versions?prefix=anna/trip/")).items
      .filter(({ name, isLatest }) => name === deleted || !isLatest);
    assert.equal(before.length, 3);
    await share(anna, "anna/trip/", "carl");
    await put(carl, { [deleted]: "unrelated" });
    const s3 = office.clientOf(carl.key);
    const listing = JSON.stringify(
      await s3.send(new sdk.ListObjectVersionsCommand({ Bucket: "anna", Prefix: "trip/" })),
    );
    assert.match(listing, /report\.txt/);
    for (const { name, id, cid } of before) {
      assert.ok(!listing.includes(id));
      const version = { Bucket: "anna", Key: name.slice("anna/".length), VersionId: id };
      await assert.rejects(s3.send(new sdk.GetObjectCommand(version)), { name: "NoSuchVersion" });
      const copy = { Bucket: "carl", Key: "copy", CopySource: `${name}?versionId=${id}` };
      await assert.rejects(s3.send(new sdk.CopyObjectCommand(copy)), { name: "NoSuchVersion" });
      await s3.send(new sdk.DeleteObjectCommand(version));
      assert.equal((await carl(`POST /api/versions?name=${name}&id=${id}`)).status, 404);
      assert.equal((await carl(`GET /api/files/${name}?at=${at}`)).status, 404);
      if (cid === null) continue;
      const body = new URLSearchParams({ name, cid, replicas: "1" });
      assert.equal(
        (await postForm(carl, "/ui/forms/file/restore", body, { accepts: true })).status,
        404,
      );
    }
    const after = JSON.stringify(await order("GET /api/versions?prefix=anna/trip/"));
    assert.ok(before.every(({ id }) => after.includes(id)), "hidden versions cannot be deleted");
  }));

Deno.test("a hidden version of a bucket stays hidden when it moves to the trash", () =>
  withOffice(async (office) => {
    const { anna, carl, order } = office;
    await order("PATCH /api/buckets/anna", { versioning: "Enabled" });
    const { old } = await withPast(office);
    await order("PATCH /api/users/carl", { grants: [{ folder: "anna", access: "write" }] });
    const { items } = await order("GET /api/versions?prefix=anna/trip/");
    for (const [name, cid] of old) {
      const { id } = items.find((one) => one.cid === cid);
      assert.ok((await anna(`DELETE /api/versions?name=${name}&id=${id}`)).status < 300);
      assert.match(await textOf(anna, `${name}?version=${cid}`), /^secret/);
      assert.equal((await carl(`GET /api/files/${name}?version=${cid}`)).status, 404, name);
    }
    for (
      const path of ["api/trash", "ui/trash?prefix=anna/trip/", "ui/trash?q=priv", "ui/recent"]
    ) {
      assert.doesNotMatch((await carl(`GET /${path}`)).text, /private\.txt/, path);
    }
    await move(anna, redacted, "anna/trip/moved.txt");
    assert.equal(await versionCount(carl, "anna/trip/moved.txt"), 0);
  }));

Deno.test("replacing or removing the version null reveals no hidden version", () =>
  withOffice(async ({ anna, carl, order }) => {
    const [above, below] = ["anna/trip/above", "anna/trip/below"];
    await put(anna, { [above]: "secret" });
    await order("PATCH /api/buckets/anna", { versioning: "Enabled" });
    await put(anna, { [above]: "redacted", [below]: "secret" });
    await order("PATCH /api/buckets/anna", { versioning: "Suspended" });
    await put(anna, { [below]: "redacted" });
    await share(anna, "anna/trip/", "carl");
    await put(carl, { [above]: "mine", [below]: "mine" });
    const { items } = (await carl(`GET /api/files/${above}?view=versions`)).json;
    assert.deepEqual(items.map(({ size }) => size), ["redacted".length]);
    const removal = await carl(`DELETE /api/versions?name=${below}&id=null`);
    assert.equal(removal.status, 403, removal.text);
    assert.equal(await textOf(carl, below), "mine");
  }));
