// A quota of 0 cannot be set, and one that release 0.9.0 stored neither breaks nor purges anything.

import assert from "node:assert/strict";
import { MiB } from "../../shared/base/limits.ts";
import { bucketRecords } from "../../shared/files/buckets/bucket_settings.ts";
import { type Office, rename, withCommandLine, withOffice } from "./office.ts";
import { storeUnchecked } from "../unchecked_records.ts";
import { postForm, sendForm } from "./html_forms.ts";

/** Stores a quota without any check, as 0.9.0 did. */
function storeQuota({ ports: { own } }: Office, id: string, quota: number): Promise<void> {
  return storeUnchecked(own, { kind: bucketRecords, id, edit: (old) => ({ ...old, quota }) });
}

Deno.test("every way to set a quota refuses 0, and leaves nothing behind", () =>
  withOffice(async (office) => {
    const { admin, order } = office;
    const state = () =>
      Promise.all(["users", "buckets", "files", "audit"].map((list) => order(`GET /api/${list}`)));
    const before = await state();
    for (const quota of [0, 0.4, 1e20]) {
      for (
        const [request, body] of [
          ["POST /api/users", { name: "dora", quota }],
          ["PATCH /api/users/anna", { role: "admin", quota }],
          ["PUT /api/buckets/new", { quota }],
        ] as const
      ) {
        const { status, text } = await admin(request, { body });
        assert.equal(status, 422, text);
        if (quota < 1) assert.match(text, /use `none`/);
      }
    }
    for (const quota of ["0", "0.4B", "0GB"]) {
      const forms = [["users/create", "dora"], ["users/change", "anna"], ["buckets/save", "team"]];
      for (const [form, name] of forms) {
        const fields = { name, quota, ...form === "users/create" && { role: "member" } };
        assert.match(
          (await postForm(admin, `/ui/forms/${form}`, fields)).text,
          /For no limit, use/,
        );
      }
      await withCommandLine(office, async ({ run }) => {
        for (const line of ["user add dora", "user set anna", "bucket team"]) {
          await assert.rejects(run(...line.split(" "), "--quota", quota), /use `none`/);
        }
      });
    }
    assert.deepEqual(await state(), before);
  }));

Deno.test("a stored quota of 0 refuses new content, allows deletion and purges nothing", () =>
  withOffice(async (office) => {
    const { admin, anna, order } = office;
    for (const letter of "abc") await order("PUT /api/files/anna/f", letter.repeat(1_000));
    await order("PUT /api/files/anna/g", "g");
    const upload = await order("POST /api/parts", { name: "anna/late", size: 1, partBytes: MiB });
    const part = await order(`PUT /api/parts/${upload.id}/1`, "x");
    for (const [stored, read] of [[1e20, Number.MAX_SAFE_INTEGER], [0.4, 0], [0, 0]]) {
      await storeQuota(office, "anna", stored);
      assert.equal((await order("GET /api/users/anna")).quota, read);
      for (const page of ["people", "person?name=anna", "files", "buckets", "buckets?name=anna"]) {
        await order(`GET /ui/${page}`);
      }
    }
    for (const name of ["new", "f"]) {
      const { status, text } = await anna(`PUT /api/files/anna/${name}`, { body: "x" });
      assert.equal(status, 507);
      assert.match(text, /An admin can raise the quota/);
    }
    assert.ok((await rename(anna, { from: "anna/g", to: "anna/h" })).status < 300);
    assert.ok((await anna("DELETE /api/files/anna/h")).status < 300);
    // Its part was counted before, so this write succeeds. Under any other quota it would purge.
    await order(`POST /api/parts/${upload.id}`, { parts: [part.cid] });
    assert.equal((await order("GET /api/trash?prefix=anna/")).items.length, 1);

    await order("PATCH /api/buckets/anna", { hold: false });
    const form = { page: "/ui/person?name=anna", action: "/ui/forms/users/change" };
    assert.match(
      (await sendForm(admin, { ...form, edits: { quota: "1kB" } })).text,
      /rises from 0 B to 1\.00 kB/,
    );
    await order("PATCH /api/users/anna", { quota: null });
    assert.equal((await anna("PUT /api/files/anna/new", { body: "x" })).status, 201);
  }));

Deno.test("a rename does not copy a quota of 0 to another folder", () =>
  withOffice(async (office) => {
    await office.order("PUT /api/buckets/empty", {});
    await storeQuota(office, "empty", 0);
    const { status, text } = await rename(office.admin, { from: "empty/", to: "other/" });
    assert.equal(status, 409, text);
    assert.match(text, /its quota is 0/);
    assert.equal((await office.admin("GET /api/buckets/other")).status, 404);
  }));
