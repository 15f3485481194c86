// A recovery covers everything that one key or session did, using only the dashboard's own forms.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { holdProblems } from "../../shared/upkeep/health/hold_problems.ts";
import { isFault } from "../../shared/upkeep/health/problem.ts";
import { until } from "../e2e/until.ts";
import {
  damaged,
  documentOf,
  extensions,
  layouts,
  noise,
} from "../unit/shared/jobs/undo/damaged_files.ts";
import { submit } from "./html_forms.ts";
import { type Office, withCommandLine, withOffice } from "./office.ts";
import { moment, move, put, share, textOf } from "./past_steps.ts";
import { type Ask, asking, withTeam } from "./team.ts";
import { repetitions } from "../repetitions.ts";

const folders = ["anna", "team/offers", "carl/project"];
/** The file count of each test folder. No folder alone reaches the mass change threshold of 100. */
const counts = [3, 60, 42];
const clean = /no damaged files and nothing left behind/;

/**
 * Triggers a scan for mass changes, which this fixture does not run in the background. A request to
 * accept a nonexistent change scans the folder as a side effect.
 */
async function look({ admin }: Office): Promise<void> {
  for (const top of ["team", "carl", "anna"]) {
    await admin(`DELETE /api/holds?folder=${top}&change=none`);
  }
}

async function logIn({ order, stranger, endpoint }: Office, name: string): Promise<Ask> {
  const password = "a long phrase for this test";
  await order(`PATCH /api/users/${name}`, { password });
  const { headers } = await stranger("POST /login", {
    body: new URLSearchParams({ name, password }),
  });
  const cookie = headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
  return asking(endpoint, { cookie, origin: endpoint });
}

async function follow(ask: Ask, html: string, label: string): Promise<string> {
  const [, href = ""] = RegExp(`href="([^"]*)">${label}`).exec(html) ??
    assert.fail(`no link ${label}`);
  return (await ask(`GET ${href.replaceAll("&amp;", "&")}`)).text;
}

/** Submits a form, and returns the next page once it has stopped reloading. */
async function press(ask: Ask, html: string, action: string): Promise<string> {
  let answer = await submit(ask, html, action);
  assert.equal(answer.status, 303, answer.text);
  const request = `GET ${answer.headers.get("location")}`;
  await until("the page", async () => !(answer = await ask(request)).headers.has("refresh"), {
    withinMs: 120_000,
  });
  return answer.text;
}

async function contents({ order }: Office): Promise<Record<string, string>> {
  const { items } = await order("GET /api/files?limit=1000");
  return Object.fromEntries(
    items.flatMap(({ name, cid }: { name: string; cid: string }) =>
      name.endsWith("/") ? [] : [[name, cid]]
    ),
  );
}

// file_evidence_test.ts checks the detection of every family. The admin undoes LockBit's attack.
const families = repetitions({
  gate: ["STOP/Djvu", "LockBit 2.0", "intermittent, in place"],
  exhaustive: Object.keys(layouts),
});
for (const family of families) {
  const layout = layouts[family];
  Deno.test(`an attack through sync on a home and two shares is fully undone: ${family}`, () =>
    withOffice(async (office) => {
      const { admin, bob, carl, keyOf, order } = office;
      await put(carl, { "carl/project/plan": "plan" });
      await share(carl, "carl/project/", "anna");
      const browser = await logIn(office, "anna");
      const [laptop, phone] = [
        await keyOf("anna", { label: "Laptop" }),
        await keyOf("anna", { label: "Phone" }),
      ];
      const names = folders.flatMap((folder, index) =>
        Array.from(
          { length: counts[index] ?? 0 },
          (_, at) => `${folder}/${at}.${extensions[at % extensions.length]}`,
        )
      );
      await withCommandLine({ ...office, person: laptop }, async ({ run, folder: root }) => {
        const sync = async () => {
          for (const folder of folders) await run("sync", "--once", "--force", folder, folder);
        };
        for (const folder of folders) Deno.mkdirSync(join(root, folder), { recursive: true });
        for (const name of names) Deno.writeFileSync(join(root, name), documentOf(name));
        await sync();
        const before = await contents(office);
        for (const name of names) {
          Deno.writeFileSync(join(root, name), damaged(documentOf(name), layout));
          Deno.renameSync(join(root, name), join(root, name + layout.extension));
        }
        for (const folder of folders) {
          Deno.writeTextFileSync(join(root, folder, "!_readme.txt"), "a note");
        }
        await sync();
        await put(bob, { "team/offers/a.txt": "a colleague's edit" });
        await put(phone, { "anna/new": "from a clean device", "carl/project/plan": "her edit" });
        const work = Object.entries(await contents(office)).filter(([name]) =>
          /\/(a.txt|new|plan)$/.test(name)
        );
        await look(office);
        assert.equal((await order("GET /api/holds")).items.length, 3);
        const undo = office.services.undoFor((await admin("GET /api/me")).json);
        const faults = () => holdProblems(undo.holds()).map(isFault);
        assert.deepEqual(faults(), [true, true, true]);

        const visitor = family.startsWith("Lock") ? admin : browser;
        const page = await follow(visitor, (await visitor("GET /ui/files")).text, "Recover…");
        assert.match(page, /by anna \(key “Phone”\); will be kept/);
        const result = await press(
          visitor,
          await press(visitor, page, "/ui/forms/undo/revoke"),
          "/ui/forms/undo/recover",
        );
        assert.deepEqual(await contents(office), { ...before, ...Object.fromEntries(work) });
        assert.match(result, clean);
        assert.deepEqual(
          [(await laptop("GET /api/me")).status, (await phone("GET /api/me")).status],
          [401, 200],
        );
        assert.match(result, /by anna \(Laptop\)/);
        assert.deepEqual(faults(), [false, false, false]);
        const released = await press(visitor, result, "/ui/forms/undo/accept");
        assert.doesNotMatch(released, /Recover…/);
        assert.match(
          released,
          visitor === admin ? /was released\.</ : /was released\. Still on hold: carl\/ and team\//,
        );
        assert.equal((await order("GET /api/holds")).items.length, visitor === admin ? 0 : 2);
        assert.match((await admin("GET /api/audit")).text, /hold\.release.*recovery\.start/);
      });
    }));
}

Deno.test("a session's changes are undone without an alarm, and a late start is reported", () =>
  withOffice(async (office) => {
    const { anna, bob } = office;
    const browser = await logIn(office, "anna");
    const spoil = (name: string) =>
      browser(`PUT /api/files/${name}`, { body: Buffer.from(noise(name)).toString("base64") });
    await put(anna, { "anna/early": "early text", "anna/late": "late text" });
    await spoil("anna/early");
    const at = await moment();
    for (const name of ["anna/late", "team/offers/a.txt"]) await spoil(name);
    await put(anna, { "anna/other": "with her key" });
    await put(bob, { "team/offers/a.txt": "rewritten" });
    const [link] = /\/ui\/undo\?by=session[^"]*/.exec((await browser("GET /ui/account")).text) ??
      [];
    assert.match((await anna(`GET ${link}`)).text, /replaced 3 files.*Restore 2 files/s);
    assert.doesNotMatch((await bob(`GET ${link}`)).text, /anna\/(early|late)|Revoke this/);
    const page = await press(
      anna,
      (await anna(`GET ${link}&at=${at}`)).text,
      "/ui/forms/undo/revoke",
    );
    assert.match(page, /replaced 2 files: <b>included.*replaced 1 file: kept/s);
    assert.equal((await browser("GET /api/me")).status, 401);
    const result = await press(anna, page, "/ui/forms/undo/recover");
    assert.match(result, /need your attention.*someone else.*offers\/a.txt.*damaged.*anna\/early/s);
    await press(
      anna,
      await follow(anna, result, "Start before the first"),
      "/ui/forms/undo/recover",
    );
    const texts = ["anna/early", "anna/late", "anna/other", "team/offers/a.txt"].map((name) =>
      textOf(anna, name)
    );
    assert.deepEqual(await Promise.all(texts), [
      "early text",
      "late text",
      "with her key",
      "rewritten",
    ]);
  }));

Deno.test("a recovery restores the files outside any folder, and only the selected places", () =>
  withOffice(async (office) => {
    const { admin, order, add } = office;
    const boss = await add("boss", { role: "admin" });
    await put(admin, { edited: "1", deleted: "2", renamed: "3", moved: "4", colleague: "5" });
    const { id } = await order("GET /api/files/renamed?view=info");
    const [before, at] = [await contents(office), await moment()];
    await put(boss, { edited: "x", note: "pay", "team/offers/a.txt": "x" });
    await boss("DELETE /api/files/deleted");
    await move(boss, "renamed", "renamed.locked");
    await put(boss, { "renamed.locked": "x" });
    await move(boss, "moved", "team/moved");
    await put(admin, { colleague: "6" });
    const { colleague, ...attacked } = await contents(office);
    const page = (await admin(`GET /ui/undo?by=boss&at=${at}`)).text;
    assert.match(page, /Files outside any folder/);
    const rest = await press(
      admin,
      page.replace(/<input[^>]*value="team\/"[^>]*>/, ""),
      "/ui/forms/undo/recover",
    );
    const inTeam = Object.entries(attacked).filter(([name]) => name.startsWith("team/"));
    assert.deepEqual(await contents(office), {
      ...before,
      ...Object.fromEntries(inTeam),
      colleague,
    });
    assert.equal((await order("GET /api/files/renamed?view=info")).id, id);
    assert.match(await press(admin, rest, "/ui/forms/undo/recover"), clean);
    assert.deepEqual(await contents(office), { ...before, colleague });
    // A member cannot ask for that place, and an empty variable in a script must not select it.
    assert.equal((await submit(office.bob, page, "/ui/forms/undo/recover")).status, 403);
    assert.equal((await admin("POST /api/undo", { body: { folder: "/", at } })).status, 422);
  }));

Deno.test("files that sync holds back raise one alarm, for the member and the admins", () =>
  withOffice(async ({ admin, anna, carl, order, services }) => {
    const report = async (ask: Ask) =>
      await services.undoFor((await ask("GET /api/me")).json).reportWithheld({
        id: "a",
        folder: "team/offers",
        files: 120,
      });
    await report(carl);
    assert.deepEqual((await order("GET /api/holds")).items, [], "he cannot write there");
    await put(anna, { "team/offers/HOW_TO_DECRYPT.txt": "a note" });
    await moment();
    await report(anna);
    assert.match((await anna("GET /ui/files")).text, /is-risk.*120 files in a synced copy/s);
    const page = await follow(admin, (await admin("GET /ui/files")).text, "Recover…");
    await press(admin, await press(admin, page, "/ui/forms/undo/recover"), "/ui/forms/undo/accept");
    assert.equal((await anna("GET /api/files/team/offers/HOW_TO_DECRYPT.txt")).status, 404);
    assert.equal((await anna("GET /api/restores?folder=team/offers")).json.items[0].isYours, true);
    await report(anna);
    assert.deepEqual((await order("GET /api/holds")).items, []);
  }));

Deno.test("a second computer that holds files back joins its user's alarm", () =>
  withOffice(async ({ anna, keyOf, order, services }) => {
    const computers = [anna, await keyOf("anna")];
    for (const ask of computers) {
      const undo = services.undoFor((await ask("GET /api/me")).json);
      await undo.reportWithheld({ id: "a", folder: "team/offers", files: 120 });
    }
    const [{ keyIds }] = (await order("GET /api/holds")).items;
    assert.deepEqual(keyIds, computers.map(({ key }) => key.id));
  }));

Deno.test("`holds --accept` names the folders that are still held", () =>
  withOffice((office) =>
    withCommandLine(office, async ({ run }) => {
      const undo = office.services.undoFor((await office.anna("GET /api/me")).json);
      for (const folder of ["anna/docs", "team/offers"]) {
        await undo.reportWithheld({ id: "a", folder, files: 120 });
      }
      assert.match((await run("holds", "--accept", "anna")).complaints, /still on hold: team\//);
      assert.equal((await run("holds", "--accept", "team")).complaints, "");
    })
  ));

Deno.test("a recovery says when it could not list all files, and then leaves the alarm open", () => {
  let isFresh = () => Promise.resolve(true);
  return withTeam(async ({ add, admin, services }) => {
    const anna = await add("anna");
    await put(anna, { "anna/docs/HOW_TO_DECRYPT.txt": "a note" });
    const undo = services.undoFor((await anna("GET /api/me")).json);
    await undo.reportWithheld({ id: "a", folder: "anna/docs", files: 120 });
    const page = await follow(admin, (await admin("GET /ui/files")).text, "Recover…");
    assert.doesNotMatch(page, /Too few nodes responded/);
    // The other nodes fall silent as soon as the restore has changed the file.
    isFresh = async () => await services.pool.peek("anna/docs/HOW_TO_DECRYPT.txt") !== undefined;
    // After the restore of a subfolder, only the final check can resolve the alarm.
    const subfolder = page.replace('name="in" value="anna/', "$&docs/");
    assert.match(
      await press(admin, subfolder, "/ui/forms/undo/recover"),
      /data-state="done".*Too few nodes responded/s,
    );
    assert.deepEqual(undo.holds().map(({ undoneAt }) => undoneAt), [null]);
  }, { freshCatalog: () => isFresh() });
});
