// The pages of buckets: one form for the settings, and one for object lock.

import assert from "node:assert/strict";
import { type Office, withOffice } from "./office.ts";

const page = "/ui/buckets?name=team";

/** The fields of the form of settings, as a browser would send them untouched. */
async function shownFields({ admin }: Office): Promise<Record<string, string>> {
  const shown = (await admin(`GET ${page}`)).text.matchAll(/name="shown-(\w+)" value="(.*?)"/g);
  return Object.fromEntries(
    [...shown].flatMap(([, name, value]) => [[name, value], [`shown-${name}`, value]]),
  );
}

function post({ admin }: Office, path: string, fields: Record<string, string>) {
  return admin(`POST ${path}`, { body: new URLSearchParams({ name: "team", ...fields }) });
}

Deno.test("a bucket has one Save, which changes only what was edited", () =>
  withOffice(async (office) => {
    const { admin, order } = office;
    assert.match((await admin("GET /ui/buckets")).text, />team<\/a><\/td><td class="num">14 B/);
    assert.equal((await admin(`GET ${page}`)).text.match(/>Save</g)?.length, 1);
    const fields = await shownFields(office);
    await order("PATCH /api/buckets/team?force=1", { public: "download", expireDays: 9 });
    assert.equal((await post(office, "/ui/buckets", fields)).status, 303);
    await post(office, "/ui/buckets", { ...fields, quota: "1GiB", index: "index.html" });
    const saved = await order("GET /api/buckets/team");
    assert.deepEqual(
      [saved.public, saved.expireDays, saved.quota, saved.website.index],
      ["download", 9, 2 ** 30, "index.html"],
    );
    await post(office, "/ui/buckets", { ...await shownFields(office), error: "404.html" });
    assert.equal((await order("GET /api/buckets/team")).website.error, "404.html");
  }));

Deno.test("a refused form keeps what was edited", () =>
  withOffice(async (office) => {
    const edits = { quota: "0", versioning: "Enabled", trashDays: "9" };
    const { text } = await post(office, "/ui/buckets", { ...await shownFields(office), ...edits });
    assert.match(text, /<option value="Enabled" selected.*name="quota" value="0"/s);
    assert.match(text, /name="trashDays" value="9".*name="shown-trashDays" value=""/s);
    const body = new URLSearchParams({ name: "anna", role: "admin", quota: "0" });
    const person = (await office.admin("POST /ui/person", { body })).text;
    assert.match(person, /<option value="admin" selected.*name="quota" value="0"/s);
    assert.doesNotMatch(person, /value="office" checked/);
    assert.match((await office.admin("GET /ui/person?name=anna")).text, /value="office" checked/);
  }));

Deno.test("the form sets the hold, even for a folder that is no bucket", () =>
  withOffice(async (office) => {
    await office.order("PUT /api/files/My%20Logs/a", "a");
    for (const name of ["team", "My Logs"]) {
      const inPath = encodeURIComponent(name);
      for (
        const [hold, shown, saved] of [["off", "on", false], ["on", "off", undefined]] as const
      ) {
        const { text } = await office.admin(`GET /ui/buckets?name=${inPath}`);
        assert.match(text, new RegExp(`name="shown-hold" value="${shown}"`));
        await post(office, "/ui/buckets", { name, hold, "shown-hold": shown });
        assert.equal((await office.order(`GET /api/buckets/${inPath}`)).hold, saved);
      }
    }
  }));

Deno.test("object lock is switched on by its form, only after the tick", () =>
  withOffice(async (office) => {
    const lock = (fields: Record<string, string>) => post(office, "/ui/buckets/lock", fields);
    const wish = { mode: "GOVERNANCE", days: "30", sure: "1" };
    assert.match((await lock({ ...wish, sure: "" })).text, /tick the confirmation box/);
    assert.match((await lock({ ...wish, days: "" })).text, /choose a mode and a number of days/);
    for (const days of ["0", "1.5", "soon"]) {
      assert.equal((await lock({ ...wish, days })).status, 422, days);
    }
    assert.equal((await office.order("GET /api/buckets/team")).lock, null);
    assert.equal((await lock(wish)).status, 303);
    const { lock: set, versioning } = await office.order("GET /api/buckets/team");
    assert.deepEqual([set, versioning], [
      { retention: { mode: "GOVERNANCE", days: 30 } },
      "Enabled",
    ]);
  }));

/** The hidden fields of a page's first form that posts to `action`. */
function hiddenFields(html: string, action: string): string[][] {
  const form = html.split(`action="${action}"`)[1].split("</form>")[0];
  return [...form.matchAll(/type="hidden" name="(.*?)" value="(.*?)"/g)].map((one) => one.slice(1));
}

Deno.test("forms ask before a limit deletes data", () =>
  withOffice(async (office) => {
    const { admin, order } = office;
    for (const folder of ["team", "anna", "dora"]) {
      for (const letter of "abc") await order(`PUT /api/files/${folder}/f`, letter.repeat(1_000));
    }
    const send = (path: string, fields: string[][]) =>
      admin(`POST ${path}`, { body: new URLSearchParams(fields) });
    const submit = async (path: string, typed: Record<string, string>) => {
      const { text } = await admin(`GET ${path}?name=${typed.name}`);
      return await send(path, [...hiddenFields(text, path), ...Object.entries(typed)]);
    };
    assert.equal((await submit("/ui/buckets", { name: "team", quota: "2kB" })).status, 303);
    const cases = [
      ["/ui/buckets", "team", "expireDays", 9, /All files older than 9 days/],
      ["/ui/buckets", "team", "expireVersionDays", 1, /deleted 1 day after/],
      ["/ui/buckets", "team", "trashDays", 0, /up to 2\S* kB, will be permanently deleted/],
      ["/ui/buckets", "team", "quota", 500, /from 2\S* kB to 500 B.* total up to 2/],
      ["/ui/person", "anna", "quota", 500, /limits of anna.*to 500 B/],
      ["/ui/people", "dora", "quota", 500, /limits of dora.*to 500 B/],
    ] as const;
    for (const [path, name, field, value, warning] of cases) {
      const saved = async () => (await order(`GET /api/buckets/${name}`))[field];
      const before = await saved();
      const typed = field === "quota" ? `${value} B` : `${value}`;
      const { text } = await submit(path, { name, takes: `${name}/`, [field]: typed });
      assert.match(text, warning);
      assert.equal(await saved(), before);
      await send(path, hiddenFields(text, path));
      assert.equal(await saved(), value);
    }
    const raised = { name: "team", quota: "600B", expireDays: "10", trashDays: "" };
    assert.equal((await submit("/ui/buckets", raised)).status, 303);
    // A limit above the pool's retention deletes nothing sooner, and is not the time that applies.
    assert.equal((await submit("/ui/buckets", { name: "team", trashDays: "40" })).status, 303);
    assert.match((await admin("GET /ui/buckets?name=team")).text, /trash 30 days \(the pool/);
  }));

Deno.test("forms refuse a size that is probably a slip, but scripts keep its meaning", () =>
  withOffice(async ({ admin, order }) => {
    const slips = [["50000000", /unit is missing/], ["1.500 GB", /1\.5 GB or 1500 GB/]] as const;
    const forms = [
      ["/ui/buckets?name=team", "/ui/buckets", { name: "team" }, "quota"],
      ["/ui/person?name=anna", "/ui/person", { name: "anna" }, "quota"],
      ["/ui/people", "/ui/people", { name: "dora" }, "quota"],
      ["/ui/node/add", "/ui/invite", {}, "capacity"],
      ["/ui/settings", "/ui/settings/repair", {}, "rate"],
    ] as const;
    for (const [page, action, others, field] of forms) {
      const hidden = hiddenFields((await admin(`GET ${page}`)).text, action);
      for (const [size, advice] of slips) {
        const body = new URLSearchParams([...hidden, ...Object.entries(others), [field, size]]);
        const { status, text } = await admin(`POST ${action}`, { body });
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
    for (const [quota, bytes] of [["500000", 500_000], ["1.500GB", 1.5e9]] as const) {
      await admin("POST /ui/person", { body: new URLSearchParams({ name: "anna", quota }) });
      assert.equal((await order("GET /api/users/anna")).quota, bytes);
    }
  }));
