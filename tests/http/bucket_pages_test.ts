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
    await order("PATCH /api/buckets/team", { public: "download", expireDays: 9 });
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
