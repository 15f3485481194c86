// The mechanism of declared forms, tried on links and keys: refusals, repeats, and their receipts.

import assert from "node:assert/strict";
import {
  FormReceipts,
  receiptRecords,
  removeOldReceipts,
} from "../../server/engine/access/people/form_receipts.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { attributeOf, fieldsOfForm, postForm, sendForm, stamped } from "./html_forms.ts";
import { type Office, withOffice } from "./office.ts";
import { type Ask, asking } from "./team.ts";
import { decodeEntry } from "../../shared/files/file_entry.ts";
import { waitingSync } from "./computer_bench.ts";

const action = "/ui/forms/links/create";
const page = "/ui/links?limit=50";
const keyForm = "/ui/forms/user-keys/device";

const secretIn = ({ text }: { text: string }) => /sky_\w{36}/.exec(text)?.[0];

async function storedReceipts({ services: { own } }: Office) {
  return (await own.list(receiptRecords, { after: undefined, limit: 1_000 })).items;
}

/** Leaves only what another node would know. */
function forgetReceipts({ services: { accounts } }: Office): void {
  accounts.receipts = new FormReceipts(accounts.options);
}

/** A new browser session of Anna, which keeps the cookies that it gets. */
async function logIn({ endpoint, admin }: Office): Promise<Ask> {
  const password = "correct horse battery";
  const { hasPassword } = (await admin("GET /api/users/anna")).json;
  if (!hasPassword) await admin("PATCH /api/users/anna", { body: { password } });
  const jar = new Map<string, string>();
  const browser: Ask = async (request, asked) => {
    const headers = { cookie: [...jar.values()].join("; "), "sec-fetch-site": "same-origin" };
    const answer = await asking(endpoint, headers)(request, asked);
    for (const line of answer.headers.getSetCookie()) {
      jar.set(line.split("=")[0], line.split(";")[0]);
    }
    return answer;
  };
  await browser("POST /login", { body: { name: "anna", password } });
  return browser;
}

Deno.test("a refused form keeps its input, and a repeat acts once", () =>
  withOffice(async ({ anna }) => {
    await anna("PUT /api/files/anna/Trip/a.txt", { body: "a" });
    const links = async () => (await anna("GET /api/links")).json.items;
    const before = (await links()).length;
    const edits = { name: "Trp", password: 'a "b" <c>', days: "1" };
    const refused = await sendForm(anna, { page, action, edits });
    assert.match(refused.text, /<p id="refusal" class="field-refusal"[^>]*>Cannot/);
    const body = fieldsOfForm(refused.text, action);
    assert.deepEqual([body.get("password"), body.get("days")], [edits.password, "1"]);

    body.set("name", "Trip");
    const send = async () => (await anna(`POST ${action}`, { body })).headers.get("location");
    const places = [...await Promise.all([send(), send()]), await send()];
    assert.equal(new Set(places).size, 1);
    assert.ok(places[0]?.startsWith(page), `${places[0]}`);
    const [made] = (await links()).filter((link: { hasPassword: boolean }) => link.hasPassword);
    assert.deepEqual([(await links()).length, made.names], [before + 1, ["anna/Trip/"]]);
  }));

Deno.test("a form asks before it uses a folder that does not exist", () =>
  withOffice(async ({ anna }) => {
    const edits = { name: "My files/Inbx", kind: "upload" };
    const asked = await sendForm(anna, { page, action, edits });
    assert.match(asked.text, /anna\/Inbx\/ does not exist yet.*Do it anyway/s);
    const { text } = await sendForm(anna, { page: asked.text, action, accepts: true });
    assert.match(text, /Upload to anna\/Inbx\//);
  }));

Deno.test("a refused form shows no page that its sender may not open", () =>
  withOffice(async ({ anna }) => {
    for (const _page of ["/ui/nodes", "/ui/%6eodes", "//elsewhere.test/ui/nodes"]) {
      const { status, text } = await anna(`POST ${action}`, { body: stamped({ _page }) });
      assert.equal(status, 422);
      assert.match(text, /Enter a file or folder/);
      assert.doesNotMatch(text, /\/ui\/part\/nodes/);
    }
  }));

Deno.test("no link of a refused form leaves the origin", () =>
  withOffice(async ({ admin }) => {
    const fields = { _page: "/.//elsewhere.test/ui/links", name: "anna", id: "k" };
    const { status, text } = await postForm(admin, "/ui/forms/user-keys/revoke", fields);
    assert.equal(status, 409);
    assert.doesNotMatch(text, /elsewhere\.test/);
  }));

Deno.test("a form's secret reaches only its session, and is in no record or backup", () =>
  withOffice(async (office) => {
    const [browser, other] = [await logIn(office), await logIn(office)];
    const made = await postForm(browser, keyForm, { _page: "/ui/devices", label: "nas" });
    const secret = secretIn(made) ?? assert.fail(made.text);
    assert.equal(made.headers.get("cache-control"), "no-store");
    forgetReceipts(office);
    assert.equal(secretIn(await browser(`GET ${made.location}`)), secret);
    for (const ask of [other, office.anna, office.bob]) {
      assert.equal(secretIn(await ask(`GET ${made.location}`)), undefined);
    }
    const [{ id, value }, ...more] = await storedReceipts(office);
    const sealed = atob(value.receipts[0].sealed.replaceAll("-", "+").replaceAll("_", "/"));
    assert.ok(!sealed.includes("sky_") && !sealed.includes("nas") && more.length === 0);

    const saved = async () => (await office.order("GET /api/records")).items.length;
    const before = await saved();
    await office.services.own.remove(receiptRecords, id);
    assert.equal(await saved(), before);
  }));

Deno.test("a secret is shown for ten minutes, and a late repeat says that it did nothing", () => {
  const realNow = Date.now;
  let aheadMs = 0;
  Date.now = () => realNow() + aheadMs;
  return withOffice(async ({ anna, order }) => {
    const body = stamped({ _page: "/ui/devices", label: "nas" });
    const place = async () => (await anna(`POST ${keyForm}`, { body })).headers.get("location");
    const first = await place();
    const secret = secretIn(await anna(`GET ${first}`)) ?? assert.fail("no secret");
    aheadMs = 60_000;
    const repeated = await anna(`GET ${await place()}`);
    assert.match(repeated.text, /already sent, so it did not run again/);
    assert.equal(secretIn(repeated), secret);
    aheadMs = 11 * 60_000;
    for (const path of [first, await place()]) {
      assert.equal(secretIn(await anna(`GET ${path}`)), undefined);
    }
    assert.equal((await order("GET /api/users/anna/keys")).items.length, 2);
  }).finally(() => Date.now = realNow);
});

Deno.test("a full pool stores no receipt, and the browser carries it to the next node", () =>
  withOffice(async (office) => {
    const [browser, { own }] = [await logIn(office), office.services.accounts.options];
    const change = own.change.bind(own);
    own.change = (kind, edit) =>
      kind === receiptRecords
        ? Promise.reject(new SkyringError("full", "No space"))
        : change(kind, edit);
    const body = stamped({ _page: "/ui/devices", label: "nas" });
    const place = async () => (await browser(`POST ${keyForm}`, { body })).headers.get("location");
    const [first, doubled] = await Promise.all([place(), place()]);
    forgetReceipts(office);
    assert.deepEqual([doubled, await place()], [first, first]);
    assert.ok(secretIn(await browser(`GET ${first}`)));
    assert.equal((await office.order("GET /api/users/anna/keys")).items.length, 2);
    assert.deepEqual(await storedReceipts(office), []);
  }));

Deno.test("receipts are bounded for each user, keep no versions, and are swept", () =>
  withOffice(async (office) => {
    const { own, accounts: { receipts } } = office.services;
    for (let count = 0; count < 200; count++) {
      const act = () => Promise.resolve("x".repeat(count % 5 === 0 ? 30_000 : 1));
      const { isStored } = await receipts.once(
        { owner: "anna", secret: `${count}` },
        { act, storage: "write" },
      );
      assert.ok(isStored, `receipt ${count}`);
    }
    const stored = await storedReceipts(office);
    assert.equal(stored.length, 8);
    assert.ok(stored.every(({ value }) => value.receipts.length <= 16));
    const key = { kind: "file", name: receiptRecords.folder + stored[0].id } as const;
    const { expiring, objectVersions } = decodeEntry(office.ports.catalog.get(key).value);
    assert.deepEqual([expiring, objectVersions], [[], []]);
    await removeOldReceipts(own, Date.now() + 23 * 3_600_000);
    assert.equal((await storedReceipts(office)).length, 8);
    await removeOldReceipts(own, Date.now() + 25 * 3_600_000);
    assert.deepEqual(await storedReceipts(office), []);
  }));

Deno.test("no stranger, failed login or page that only reads stores a receipt", () =>
  withOffice(async (office) => {
    const { stranger, anna } = office;
    const password = "correct horse battery";
    await stranger(`POST ${keyForm}`, { body: stamped({ label: "nas" }) });
    await stranger("POST /login", { body: stamped({ name: "anna", password }) });
    await stranger("POST /invitation/anna~wrong", { body: stamped({ password, again: password }) });
    await postForm(anna, keyForm, { label: "" });
    await anna("GET /ui/devices?sent=unknown");
    assert.deepEqual(await storedReceipts(office), []);
  }));

Deno.test("a live part takes its forms' stamp from its page, and so stays unchanged", () =>
  withOffice(async (office) => {
    const browser = await logIn(office);
    const { id } = (await browser("GET /api/me")).json;
    await browser("POST /api/syncs", { body: waitingSync });
    const path = `computer?name=${id}.${waitingSync.id}`;
    const [{ text }, again] = [await browser(`GET /ui/${path}`), await browser(`GET /ui/${path}`)];
    const stampOf = (html: string) =>
      ["_page", "_once"].map((name) => fieldsOfForm(html, "/ui/forms/computers/answer").get(name));
    assert.notDeepEqual(stampOf(again.text), stampOf(text));
    const live = text.slice(text.indexOf('<div id="live"'));
    const headers = JSON.parse(attributeOf(live, "hx-headers") ?? "");
    const part = await browser(`GET /ui/part/${path}`, { headers });
    assert.deepEqual(stampOf(part.text), stampOf(text));
    const withoutTimes = ({ text }: { text: string }) => text.replace(/<time.*?<\/time>/gs, "");
    assert.equal(
      withoutTimes(await browser(`GET /ui/part/${path}`, { headers })),
      withoutTimes(part),
    );
  }));
