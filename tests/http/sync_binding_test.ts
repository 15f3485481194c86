// A synced folder remembers its pool, user, pool folder and exclusions.

import assert from "node:assert/strict";
import { join } from "node:path";
import { StateDatabase } from "../../server/sync/state_database.ts";
import { commitState, loadState } from "../../server/sync/sync_state.ts";
import { until } from "../e2e/until.ts";
import { withVerbs } from "../unit/server/apps/cli/verb_bench.ts";
import { change, failureOf, storedNames, withDeno } from "../unit/server/sync/synced_folders.ts";
import { computersOf, submit, withComputer } from "./computer_bench.ts";
import { withCommandLine } from "./office.ts";

/** Makes a folder's state that of a pool with another ID. */
function changePoolId(root: string): void {
  using database = new StateDatabase(join(root, ".skyring-sync"));
  commitState({ ...loadState(database), pool: "fedcba9876543210" });
}

Deno.test("sync reveals no names that an earlier release hid, until --reset", () =>
  withVerbs(async (bench) => {
    const root = join(bench.folder, "diary");
    change(root, "a", "a");
    await bench.run("sync", "--once", "diary");
    {
      using database = new StateDatabase(join(root, ".skyring-sync"));
      commitState({ ...loadState(database), hidesNames: true });
    }
    change(root, "b", "b");
    assert.match(await failureOf(bench, "sync", "--once", "diary"), /synced with --hide-names/);
    assert.deepEqual(storedNames(bench), ["diary/a"]);
    await bench.run("sync", "--once", "--reset", "diary");
    change(root, "c", "c");
    await bench.run("sync", "--once", "diary");
    assert.deepEqual(storedNames(bench), ["diary/a", "diary/b", "diary/c"]);
  }));

Deno.test("sync keeps to its pool folder, until --reset names another", () =>
  withVerbs(async (bench) => {
    const { folder, run } = bench;
    const root = join(folder, "office");
    change(root, "a", "a");
    await run("sync", "--once", "office", "anna/office");
    change(root, "b", "b");
    await run("sync", "--once", "office");
    await run("sync", "--once", "--reset", "office");
    const told = await failureOf(bench, "sync", "--once", "--force", "office", "office");
    assert.match(told, /synced with anna\/office\/, not office\/; .*--reset/);
    const hidden = await failureOf(bench, "sync", "--once", "--hide-names", "office");
    assert.match(hidden, /Cannot use --hide-names/);
    assert.deepEqual(storedNames(bench), ["anna/office/a", "anna/office/b"]);
    await run("sync", "--once", "--reset", "office", "other");
    change(root, "c", "c");
    await run("sync", "--once", "office");
    assert.deepEqual(storedNames(bench).slice(2), ["other/a", "other/b", "other/c"]);
  }));

Deno.test("exclusions outlast a run, --reset and a damaged state, until a flag names them", () =>
  withVerbs(async (bench) => {
    const root = join(bench.folder, "app");
    const sync = (...flags: string[]) => bench.run("sync", "--once", "app", ...flags);
    for (const name of [".env", "a.log", "main"]) change(root, name, name);
    await sync("--exclude=.env", "--exclude=*.log", "code");
    change(root, "key", "key");
    assert.match((await sync("--exclude=key")).complaints, /excluding ".env", "\*.log", as before/);
    await sync("--reset");
    change(root, ".skyring-sync", "not a database, and longer than the header of one. ".repeat(9));
    assert.match((await sync()).complaints, /is damaged/);
    await assert.rejects(sync("--unexclude=a.log"), /saved patterns are ".env", "\*.log", "key"/);
    assert.deepEqual(storedNames(bench), ["code/main"]);
    await sync("--unexclude=*.log");
    change(root, "b.log", "b");
    await sync();
    assert.deepEqual(storedNames(bench), ["code/a.log", "code/b.log", "code/main"]);
  }));

Deno.test("a running sync obeys an exclusion that another command adds", () =>
  withVerbs(async (bench) => {
    const { run, interrupt } = bench;
    const root = join(bench.folder, "app");
    change(root, "first", "first");
    const ended = run("sync", "app");
    await until("the first file", () => storedNames(bench).length === 1);
    await run("sync", "--once", "--exclude=.env", "app");
    for (const name of [".env", "second"]) change(root, name, name);
    await until("the second file", () => storedNames(bench).includes("app/second"));
    interrupt();
    await ended;
    assert.deepEqual(storedNames(bench), ["app/first", "app/second"]);
  }));

Deno.test("another read-only card at the same path may have its own pool folder", () =>
  withVerbs(async (bench) => {
    const card = join(bench.folder, "card");
    const real = Deno.openSync;
    const openSync: typeof real = (path, options) => {
      if (!options?.write || !String(path).startsWith(`${card}/`)) return real(path, options);
      throw new Deno.errors.PermissionDenied("read-only");
    };
    for (const name of ["one", "two"]) {
      change(card, name, name);
      await withDeno({ openSync }, () => bench.run("sync", "--once", "card", name));
      Deno.renameSync(card, join(bench.folder, name));
    }
    assert.deepEqual(storedNames(bench), ["one/one", "two/two"]);
  }));

Deno.test("a share inherits the saved exclusions, also if it is shared later", () =>
  withComputer(async ({ run, once, root, shared, grant, office }) => {
    await run("sync", "--all", "--once", "--exclude=.env", root);
    await office.order("PUT /api/files/later/a", "a");
    await grant("later", "write");
    await once();
    const before = await office.names();
    for (const share of ["later", "offers (team)"]) change(shared, `${share}/.env`, "secret");
    await once();
    assert.deepEqual(await office.names(), before);
    await run("sync", "--once", "--unexclude=.env", root);
    const uploaded = (await office.names()).filter((name) => name.endsWith(".env"));
    assert.deepEqual(uploaded, ["later/.env", "team/offers/.env"]);
  }));

Deno.test("another user syncs a folder only with --reset, even with an explicit token", () =>
  withComputer(async ({ once, root, office }) => {
    await once();
    change(root, "diary", "private");
    await withCommandLine({ ...office, person: office.bob }, async (bob) => {
      for (const flags of [[], ["--all"], ["bob"]]) {
        const told = await failureOf(bob, "sync", "--once", root, ...flags);
        assert.match(told, /synced with another pool or user/);
      }
      assert.deepEqual((await office.names()).filter((name) => name.endsWith("diary")), []);
      await bob.run("sync", "--once", "--all", "--reset", root);
      await bob.run("sync", "--once", root);
    });
    assert.deepEqual((await office.names()).filter((name) => name.endsWith("diary")), [
      "bob/diary",
    ]);
  }));

Deno.test("a pool with a new ID gets nothing until the user agrees in the dashboard", () =>
  withComputer(async (bench) => {
    const { once, run, root, shared, browser, office, interrupt } = bench;
    const local = join(shared, "offers (team)");
    await once();
    for (const folder of [root, local]) {
      changePoolId(folder);
      change(folder, "unsent", "unsent");
    }
    const uploaded = async () => (await office.names()).filter((name) => name.endsWith("unsent"));
    const told = await failureOf(bench, "sync", "--once", "--force", root);
    assert.match(told, /another ID.*answer in the dashboard, or run sync once with --reset/);
    const ended = run("sync", "--all", root);
    const [name = ""] = await computersOf(browser);
    const question = await until("the question", async () => {
      const { text } = await browser(`GET /ui/computer?name=${name}`);
      return /name="question" value="(\w+)"/.exec(text)?.[1];
    });
    assert.deepEqual(await uploaded(), []);
    const answer = { name, question, choice: "merge" };
    assert.equal(await submit(browser, "answer", answer), 303);
    await until("the merge", async () => (await uploaded()).length === 2);
    interrupt();
    await ended;
  }));
