// The pages of buckets, and the limits that forms set for them.

import assert from "node:assert/strict";
import { type Edits, sendForm, submit } from "./html_forms.ts";
import { type Office, withOffice } from "./office.ts";

const [page, action] = ["/ui/buckets?name=team", "/ui/forms/buckets/save"];

function save({ admin }: Office, edits: Edits, { from = page, accepts = false } = {}) {
  return sendForm(admin, { page: from, action, edits, accepts });
}

Deno.test("a bucket has one Save, which changes only what was edited", () =>
  withOffice(async (office) => {
    const { admin, order } = office;
    assert.match((await admin("GET /ui/buckets")).text, />team<\/a><\/td><td class="num">14 B/);
    const { text: from } = await admin(`GET ${page}`);
    assert.equal(from.match(/>Save</g)?.length, 1);
    await order("PATCH /api/buckets/team?force=1", { public: "download", expireDays: 9 });
    assert.match((await save(office, {}, { from })).text, /Nothing was changed/);
    await save(office, { quota: "1GiB", index: "index.html" }, { from });
    const saved = await order("GET /api/buckets/team");
    assert.deepEqual(
      [saved.public, saved.expireDays, saved.quota, saved.website.index],
      ["download", 9, 2 ** 30, "index.html"],
    );
    await save(office, { error: "404.html" }, { from });
    const { website } = await order("GET /api/buckets/team");
    assert.deepEqual(website, { index: "index.html", error: "404.html" });
  }));

Deno.test("a bucket's form shows each reason at its field", () =>
  withOffice(async (office) => {
    const cases = [
      [{ quota: "0" }, "quota", /at least 1 byte/],
      [{ quota: "50000000" }, "quota", /unit is missing/],
      [{ quota: "1.500 GB" }, "quota", /1\.5 GB or 1500 GB/],
      [{ expireDays: "0" }, "expireDays", /whole number of days from 1/],
      [{ error: "404.html" }, "index", /needs an index page/],
    ] as const;
    const before = await office.order("GET /api/buckets/team");
    for (const [edits, field, reason] of cases) {
      const { status, text } = await save(office, { ...edits, versioning: "Enabled" });
      assert.equal(status, 422, field);
      assert.match(RegExp(`name="${field}"[^>]*aria-invalid[^>]*`).exec(text)?.[0] ?? "", reason);
    }
    assert.deepEqual(await office.order("GET /api/buckets/team"), before);
  }));

Deno.test("the form sets the hold, even for a folder that is no bucket", () =>
  withOffice(async (office) => {
    await office.order("PUT /api/files/My%20Logs/a", "a");
    for (const name of ["team", "My%20Logs"]) {
      for (const [hold, saved] of [["off", false], ["on", undefined]] as const) {
        await save(office, { hold }, { from: `/ui/buckets?name=${name}` });
        assert.equal((await office.order(`GET /api/buckets/${name}`)).hold, saved);
      }
    }
  }));

Deno.test("only the form of object lock enables it, and only with its box ticked", () =>
  withOffice(async (office) => {
    const edits = { mode: "GOVERNANCE", days: "30", sure: true };
    const lock = (more: Edits) =>
      sendForm(office.admin, {
        page,
        action: "/ui/forms/buckets/lock",
        edits: { ...edits, ...more },
      });
    assert.equal((await save(office, { ...edits, sure: "on", quota: "5GB" })).status, 422);
    const cases = [
      [{ sure: false }, "sure", /Tick this box/],
      [{ mode: "" }, "mode", /Choose a mode/],
      ...["", "0", "1.5"].map((days) => [{ days }, "days", /whole number/] as const),
    ] as const;
    for (const [more, field, reason] of cases) {
      const { text } = await lock(more);
      assert.match(RegExp(`name="${field}"[^>]*aria-invalid[^>]*`).exec(text)?.[0] ?? "", reason);
    }
    assert.equal((await office.order("GET /api/buckets/team")).lock, null);
    await lock({});
    const saved = await office.order("GET /api/buckets/team");
    assert.deepEqual(
      [saved.lock, saved.versioning],
      [{ retention: { mode: "GOVERNANCE", days: 30 } }, "Enabled"],
    );
  }));

Deno.test("a new bucket needs a free name, and learns which rule its name breaks", () =>
  withOffice(async ({ admin }) => {
    const create = async (name: string) => {
      const form = { page: "/ui/buckets", action: "/ui/forms/buckets/create", edits: { name } };
      return (await sendForm(admin, form)).text;
    };
    assert.match(await create("team"), /value="team".*already exists/s);
    assert.match(await create("a..b"), /must begin and end with a letter or digit/);
    assert.match(await create("media"), /media: private.*was created/s);
  }));

Deno.test("a public bucket's page shows the address at which strangers read its files", () =>
  withOffice(async ({ admin, order, stranger }) => {
    const address = async () =>
      /Public address.*?value="([^"]*)"/s.exec((await admin("GET /ui/buckets?name=team")).text)
        ?.[1];
    assert.equal(await address(), undefined);
    await order("PUT /api/files/team/f", "text");
    await order("PUT /api/buckets/team", { public: "download" });
    assert.match(await address() ?? "", /^http:\/\/[^/]+\/team\/$/);
    assert.equal((await stranger("GET /team/f")).text, "text");
  }));

Deno.test("a bucket's form asks before a loss or anonymous access", () =>
  withOffice(async (office) => {
    const { order } = office;
    for (const letter of "abc") await order("PUT /api/files/team/f", letter.repeat(1_000));
    assert.equal((await save(office, { quota: "2kB" })).status, 200);
    const cases = [
      ["expireDays", 9, /All files older than 9 days/],
      ["expireVersionDays", 1, /deleted 1 day after/],
      ["trashDays", 0, /up to 2\S* kB, will be permanently deleted/],
      ["quota", 500, /from 2\S* kB to 500 B.* total up to 2/],
      ["public", "public", /without a login: anyone can read, list, upload and delete/],
    ] as const;
    for (const [field, value, warning] of cases) {
      const saved = async () => (await order("GET /api/buckets/team"))[field];
      const [before, edits] = [await saved(), { [field]: field === "quota" ? "500 B" : value }];
      assert.match((await save(office, edits)).text, warning);
      assert.equal(await saved(), before);
      await save(office, edits, { accepts: true });
      assert.equal(await saved(), value);
    }
    const raised = { quota: "600B", expireDays: "10", trashDays: "", public: "none" };
    assert.equal((await save(office, raised)).status, 200);
    // A limit above the pool's retention deletes nothing sooner, and is not the time that applies.
    const { text } = await save(office, { trashDays: "40" });
    assert.match(text, /trash <span class="nowrap">30 days<\/span> \(the pool/);
  }));

Deno.test("forms ask before a limit deletes data", () =>
  withOffice(async (office) => {
    const { admin, order } = office;
    for (const folder of ["team", "anna", "dora"]) {
      for (const letter of "abc") await order(`PUT /api/files/${folder}/f`, letter.repeat(1_000));
    }
    for (
      const [name, page, verb] of [
        ["anna", "/ui/person?name=anna", "change"],
        ["dora", "/ui/people", "create"],
      ]
    ) {
      const quota = async () => (await order(`GET /api/buckets/${name}`)).quota;
      const [before, action] = [await quota(), `/ui/forms/users/${verb}`];
      const edits = { name, quota: "500 B", takes: verb === "create" && `${name}/` };
      const { text } = await sendForm(admin, { page, action, edits });
      assert.match(text, RegExp(`limits of ${name}.*to 500 B`));
      assert.equal(await quota(), before);
      await sendForm(admin, { page: text, action, accepts: true });
      assert.equal(await quota(), 500);
    }
  }));

Deno.test("forms refuse a size that is probably a slip", () =>
  withOffice(async ({ admin, order }) => {
    const slips = [["50000000", /unit is missing/], ["1.500 GB", /1\.5 GB or 1500 GB/]] as const;
    const forms = [
      ["/ui/person?name=anna", "/ui/forms/users/change", { name: "anna" }, "quota"],
      ["/ui/people", "/ui/forms/users/create", { name: "dora", role: "member" }, "quota"],
      ["/ui/node/add", "/ui/forms/nodes/invite", {}, "capacity"],
      ["/ui/settings", "/ui/forms/settings/repair", {}, "rate"],
    ] as const;
    for (const [page, action, others, field] of forms) {
      const { text: html } = await admin(`GET ${page}`);
      for (const [size, advice] of slips) {
        const { status, text } = await submit(admin, html, action, { ...others, [field]: size });
        assert.equal(status, 422, action);
        assert.match(text, advice);
      }
    }
    const [{ id }] = (await order("GET /api/nodes")).items;
    for (const page of ["/ui/node/disk?folder=/disk", "/ui/node?order=resize"]) {
      for (const [size, advice] of slips) {
        const query = new URLSearchParams({ node: id, size });
        const headers = { "hx-target": "div#plan" };
        assert.match((await admin(`GET ${page}&${query}`, { headers })).text, advice);
      }
    }
  }));
