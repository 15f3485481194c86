// Requests that the pool must refuse because they would destroy, weaken or expose data. Each test
// checks the reason for the refusal, and that the data is intact.

import { PutBucketAclCommand, PutPublicAccessBlockCommand } from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { type Office, rename, withOffice } from "./office.ts";
import { moment, put, textOf } from "./past_steps.ts";
import { postForm } from "./html_forms.ts";

const file = "team/offers/a.txt";
const offers = { from: "team/offers/", to: "team/2026/" };

/** Runs `action` once, before the next call of a pool's method. Concurrent calls wait for it. */
function interpose({ ports: { pool } }: Office, method: string, action: () => Promise<unknown>) {
  const original = pool[method];
  let done: Promise<unknown> | undefined;
  pool[method] = async (...args) => {
    await (done ??= moment().then(action));
    return await original(...args);
  };
}

Deno.test("a bucket cannot be deleted while it has a file or a kept version", () =>
  withOffice(async ({ admin, order }) => {
    await order("PATCH /api/buckets/team", { versioning: "Enabled" });
    assert.match((await admin("DELETE /api/buckets/team")).text, /still contains files/);
    for (const name of [file, "team/offers/sub/b.txt"]) await order(`DELETE /api/files/${name}`);
    assert.match((await admin("DELETE /api/buckets/team")).text, /still contains files/);
    assert.equal((await order("GET /api/buckets/team")).versioning, "Enabled");
  }));

Deno.test("a network drive cannot delete the root folder", () =>
  withOffice(async ({ admin, names }) => {
    const before = await names();
    assert.equal((await admin("DELETE /dav/")).status, 403);
    assert.deepEqual(await names(), before);
  }));

Deno.test("a member cannot purge a colleague's deleted file from the Space page", () =>
  withOffice(async ({ anna, bob }) => {
    await anna(`DELETE /api/files/${file}`);
    const body = new URLSearchParams({ folder: offers.from });
    assert.equal((await postForm(bob, "/ui/forms/space/purge", body)).status, 403);
    await anna(`POST /api/trash?prefix=${file}`);
    assert.equal(await textOf(anna, file), "a.txt");
  }));

Deno.test("the deletion of a folder keeps a file that is saved meanwhile", () =>
  withOffice(async (office) => {
    const { admin, anna } = office;
    interpose(office, "remove", () => put(anna, { [file]: "saved" }));
    const { text } = await admin(`DELETE /api/folders?name=${offers.from}`);
    assert.match(text, /written after the deletion started/);
    assert.equal(await textOf(anna, file), "saved");
  }));

Deno.test("a file keeps its links if its new name is taken during its folder's rename", () =>
  withOffice(async (office) => {
    const { admin, stranger, link } = office;
    const links = [
      await link(admin, { kind: "files", names: [file], follow: true }),
      await link(admin, { kind: "files", names: [file] }),
    ];
    const served = () =>
      Promise.all(links.map(async ({ url }) => (await stranger(`GET ${url}`)).text));
    interpose(office, "rename", () => put(admin, { "team/2026/a.txt": "other" }));
    assert.match((await rename(admin, offers)).text, /the name is taken/);
    assert.deepEqual(await served(), ["a.txt", "a.txt"]);
    assert.equal((await rename(admin, { from: file, to: "team/2026/b.txt" })).status, 200);
    assert.deepEqual(await served(), ["a.txt", "a.txt"]);
  }));

Deno.test("a bucket that blocks public access cannot be opened by a policy or an ACL", () =>
  withOffice(async ({ admin, stranger, s3 }) => {
    const Bucket = "team";
    const PublicAccessBlockConfiguration = { BlockPublicPolicy: true, BlockPublicAcls: true };
    await s3.send(new PutPublicAccessBlockCommand({ Bucket, PublicAccessBlockConfiguration }));
    const { text } = await admin("PATCH /api/buckets/team", { body: { public: "download" } });
    assert.match(text, /block public access/);
    await assert.rejects(
      s3.send(new PutBucketAclCommand({ Bucket, ACL: "public-read" })),
      /blocks public access/,
    );
    assert.notEqual((await stranger(`GET /${file}`)).status, 200);
  }));

Deno.test("the Space page cannot purge files during a hold", () =>
  withOffice(async ({ anna, services }) => {
    await put(anna, { "anna/docs/a": "a" });
    const undo = services.undoFor((await anna("GET /api/me")).json);
    await undo.reportWithheld({ id: "a", folder: "anna/docs", files: 120 });
    await anna("DELETE /api/files/anna/docs/a");
    const body = new URLSearchParams({ folder: "anna/docs/" });
    await postForm(anna, "/ui/forms/space/purge", body);
    await anna("POST /api/trash?prefix=anna/docs/");
    assert.equal(await textOf(anna, "anna/docs/a"), "a");
  }));

Deno.test("a user's running deletion stops once the user is suspended", () =>
  withOffice(async (office) => {
    const { bob, order } = office;
    for (let at = 0; at < 9; at++) await put(bob, { [`team/many/${at}`]: "kept" });
    const suspended = Promise.withResolvers<void>();
    interpose(office, "remove", () => suspended.promise);
    const { job: { id } } = (await bob("DELETE /api/folders?name=team/many/&wait=0")).json;
    const job = () => order(`GET /api/jobs/${id}`);
    // A job rechecks its user only once it runs in the background, where it reports its progress.
    await until("the job's progress", async () => (await job()).note.includes("0 of 9"));
    await order("PATCH /api/users/bob", { suspended: true }).finally(suspended.resolve);
    await until("the job to end", async () => (await job()).state !== "running");
    assert.match(JSON.stringify(await job()), /removed or suspended/);
    assert.equal(await textOf(office.admin, "team/many/8"), "kept");
  }));
