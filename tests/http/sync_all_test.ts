// `sync --all` as shares are added, renamed, deselected and revoked.

import assert from "node:assert/strict";
import { cpSync, existsSync } from "node:fs";
import { join } from "node:path";
import { mock } from "node:test";
import { noteRename } from "../../server/engine/jobs/folders/rename_records.ts";
import { until } from "../e2e/until.ts";
import { change, failureOf } from "../unit/server/sync/synced_folders.ts";
import {
  type ComputerBench,
  computersOf,
  filesIn,
  submit,
  textOn,
  withComputer,
} from "./computer_bench.ts";
import { withCommandLine } from "./office.ts";

const offers = { "a.txt": "a.txt", "sub/b.txt": "sub/b.txt" };
const offersInPool = ["team/offers/a.txt", "team/offers/sub/b.txt"];

async function poolFiles({ office }: ComputerBench): Promise<string[]> {
  return (await office.names()).filter((name) => !name.endsWith("/"));
}

/** Runs a pass. @returns the number of files that it transferred, by pool folder */
async function transfersOf({ once, given }: ComputerBench): Promise<Record<string, number>> {
  given.length = 0;
  await once();
  type Summary = { folder: string } & Record<"uploaded" | "downloaded", { files: number }>;
  return Object.fromEntries(
    (given as Summary[]).map((one) => [one.folder, one.uploaded.files + one.downloaded.files]),
  );
}

async function answer({ browser }: ComputerBench, choice: string): Promise<void> {
  const fields = await until("a question", async () => {
    const [name = ""] = await computersOf(browser);
    const { text } = await browser(`GET /ui/computer?name=${name}`);
    const question = /name="question" value="(\w+)"/.exec(text)?.[1];
    return question !== undefined && { name, question, choice };
  });
  assert.equal(await submit(browser, "answer", fields), 303);
}

Deno.test("sync --all adopts a synced home folder, and keeps shares out of it", () =>
  withComputer(async (bench) => {
    const { root, run, once, browser, office } = bench;
    change(root, "Shared with me/mine.txt", "mine");
    await run("sync", "--once", root, "dora");
    assert.deepEqual(await transfersOf(bench), { "dora": 0, "team/offers": 2 });
    assert.deepEqual(filesIn(join(root, "Shared with me 2/offers (team)")), offers);
    assert.equal((await computersOf(browser)).length, 1);
    Deno.renameSync(join(root, "Shared with me 2"), join(root, "Work"));
    await run("sync", "--once", root, "dora");
    change(root, "Work/offers (team)/c.txt", "c");
    await once();
    const expected = ["dora/Shared with me/mine.txt", "team/offers/c.txt", ...offersInPool].sort();
    assert.deepEqual(await poolFiles(bench), expected);

    change(root, "Work/loose.txt", "loose");
    await office.order("PUT /api/files/dora/Work/x", "x");
    const all = ["sync", "--all", "--once", root];
    assert.match(await failureOf(bench, ...all), /dora\/Work\/ in the pool.*loose.txt is not/s);
    await assert.rejects(run(...all, "dora"), /usage is sync --all DIR/);
    await withCommandLine(
      office,
      (admin) => assert.rejects(admin.run(...all.with(-1, "new")), /a user's key/),
    );
    const asBob = { ...office, person: office.bob };
    await withCommandLine(asBob, (bob) => assert.rejects(bob.run(...all), /another pool or user/));
  }));

Deno.test("a forgotten --all does not copy the home folder to another pool folder", () =>
  withComputer(async (bench) => {
    const { root, run, once, grant, office } = bench;
    change(root, "mine.txt", "mine");
    await once();
    await office.order("PUT /api/files/Skyring/x", "x");
    await grant("Skyring", "write");
    const before = await poolFiles(bench);
    for (const name of ["later.txt", "Shared with me/offers (team)/c.txt"]) {
      change(root, name, name);
    }
    await run("sync", "--once", root);
    const expected = [...before, "dora/later.txt", "team/offers/c.txt"].sort();
    assert.deepEqual((await poolFiles(bench)).sort(), expected);
  }));

Deno.test("deselecting or deleting a share deletes nothing in the pool", () =>
  withComputer(async (bench) => {
    const { once, choose, shared } = bench;
    const local = join(shared, "offers (team)");
    await once();
    await choose("team/offers/", false);
    change(local, "a.txt", undefined);
    assert.match((await once()).complaints, /team\/offers\/ is deselected/);
    await choose("team/offers/", true);
    await once();
    assert.deepEqual(filesIn(local), offers);
    for (const deleted of [local, shared]) {
      Deno.removeSync(deleted, { recursive: true });
      assert.match((await once()).complaints, /remains in the pool/);
      await once();
      assert.deepEqual(filesIn(shared), {});
      Deno.mkdirSync(local);
      await once();
      assert.deepEqual(filesIn(local), offers);
    }
    assert.deepEqual(await poolFiles(bench), offersInPool);
    change(local, "a.txt", undefined);
    await once();
    assert.deepEqual(await poolFiles(bench), offersInPool.slice(1), "deletions count again");
  }));

/** Runs `sync --all` until `work` is done. */
async function whileSyncing(bench: ComputerBench, work: () => Promise<unknown>): Promise<void> {
  const running = bench.run("sync", "--all", bench.root);
  try {
    await work();
  } finally {
    bench.interrupt();
    await running;
  }
}

/** Deletes a file or subfolder of the share, and waits until it is gone from the pool. */
async function deleteFromShare(bench: ComputerBench, name: string): Promise<void> {
  Deno.removeSync(join(bench.shared, "offers (team)", name), { recursive: true });
  const isThere = (file: string) => file.startsWith(`team/offers/${name}`);
  await until(`the deletion of ${name}`, async () => !(await poolFiles(bench)).some(isThere));
}

/** Runs a pass as a new command, after the bench's own commands were interrupted. */
function syncAgain({ office, dora, root }: ComputerBench): Promise<void> {
  return withCommandLine({ ...office, person: dora }, async ({ run }) => {
    await run("sync", "--all", "--once", root);
  });
}

Deno.test("a share's removal that pauses restores its own deletions, and no others", () =>
  withComputer(async (bench) => {
    const { once, shared, warnings, office: { order } } = bench;
    const local = join(shared, "offers (team)");
    for (const name of ["earlier", "theirs", "rewritten"]) {
      await order(`PUT /api/files/team/offers/${name}`, name);
    }
    await once();
    change(local, "earlier", undefined);
    await once();
    await whileSyncing(bench, async () => {
      for (const name of ["sub", "rewritten"]) await deleteFromShare(bench, name);
      await order("DELETE /api/files/team/offers/theirs");
      await order("PUT /api/files/team/offers/rewritten", "new");
      await until("the new version", () => existsSync(join(local, "rewritten")));
      Deno.removeSync(local, { recursive: true });
      await until("the deselection", () => /remains in the pool/.test(warnings.join()));
    });
    assert.deepEqual(await poolFiles(bench), [...offersInPool, "team/offers/rewritten"].sort());
    assert.equal((await bench.office.admin("GET /api/files/team/offers/rewritten")).text, "new");
    assert.match(warnings.join(), /restored 1 file/);
  }));

Deno.test("a share's removal is undone even if sync stops halfway and the restore fails once", () =>
  withComputer(async (bench) => {
    const { once, shared, office: { app } } = bench;
    await once();
    await whileSyncing(bench, () => deleteFromShare(bench, "sub"));
    Deno.removeSync(shared, { recursive: true });
    const fetch = app.fetch.bind(app);
    const hook = mock.method(
      app,
      "fetch",
      (...args: Parameters<typeof fetch>) =>
        args[0].url.includes("/api/trash") ? new Response("", { status: 500 }) : fetch(...args),
    );
    await assert.rejects(syncAgain(bench), /Cannot sync everything/);
    hook.mock.restore();
    await syncAgain(bench);
    assert.deepEqual(await poolFiles(bench), offersInPool);
  }));

Deno.test("a share's removal does not undo a deletion that the folder has outlasted", () =>
  withComputer(async (bench) => {
    await bench.once();
    await whileSyncing(bench, () => deleteFromShare(bench, "sub"));
    const { now } = Date;
    const clock = mock.method(Date, "now", () => now() + 3 * 60_000);
    using _ = { [Symbol.dispose]: () => clock.mock.restore() };
    await syncAgain(bench);
    Deno.removeSync(bench.shared, { recursive: true });
    await syncAgain(bench);
    assert.deepEqual(await poolFiles(bench), ["team/offers/a.txt"]);
  }));

Deno.test("a share's removal does not undo a deletion after which the user saved a file", () =>
  withComputer(async (bench) => {
    await bench.once();
    await whileSyncing(bench, () => deleteFromShare(bench, "sub"));
    await syncAgain(bench);
    change(bench.shared, "offers (team)/a.txt", "edited");
    await syncAgain(bench);
    Deno.removeSync(bench.shared, { recursive: true });
    await syncAgain(bench);
    assert.deepEqual(await poolFiles(bench), ["team/offers/a.txt"]);
  }));

Deno.test("a share's removal does not undo a confirmed deletion", () =>
  withComputer(async (bench) => {
    const { once, shared } = bench;
    await once();
    for (let at = 0; at < 21; at++) change(shared, `offers (team)/old/${at}`, `${at}`);
    await once();
    await whileSyncing(
      bench,
      () => Promise.all([deleteFromShare(bench, "old"), answer(bench, "delete")]),
    );
    Deno.removeSync(shared, { recursive: true });
    await syncAgain(bench);
    assert.deepEqual(await poolFiles(bench), offersInPool);
  }));

Deno.test("a deselection that the long poll has missed still prevents deletions", () =>
  withComputer(async (bench) => {
    const { once, run, choose, root, shared, warnings, office: { app } } = bench;
    await once();
    const fetch = app.fetch.bind(app);
    const [stalled, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    mock.method(app, "fetch", async (...args: Parameters<typeof fetch>) => {
      if (/\/api\/syncs\/.*wait=[1-9]/.test(args[0].url)) {
        stalled.resolve();
        await released.promise;
      }
      return await fetch(...args);
    });
    const running = run("sync", "--all", root);
    try {
      await stalled.promise;
      await choose("team/offers/", false);
      change(shared, "offers (team)/a.txt", undefined);
      await until("the deselection", () => /deselected/.test(warnings.join()));
    } finally {
      bench.interrupt();
      released.resolve();
      await running;
    }
    assert.deepEqual(await poolFiles(bench), offersInPool);
  }));

Deno.test("files deleted from a read-only share come back, even if it becomes writable", () =>
  withComputer(async (bench) => {
    const { once, grant, shared } = bench;
    const local = join(shared, "offers (team)");
    await grant("team/offers", "read");
    await once();
    change(local, "sub/b.txt", undefined);
    await grant("team/offers/sub", "write");
    await once();
    assert.deepEqual(filesIn(local), offers);
    change(local, "a.txt", undefined);
    await once();
    assert.deepEqual(filesIn(local), offers);
    Deno.renameSync(join(local, "a.txt"), join(local, "mine.txt"));
    await whileSyncing(bench, async () => {
      await until(
        "the error",
        () => /mine.txt: .*read-only.*move your/.test(bench.warnings.join()),
      );
      assert.deepEqual(filesIn(local), { ...offers, "mine.txt": "a.txt" });
      await grant("team/offers", "write");
      await until("the upload", async () => (await poolFiles(bench)).length === 3);
      await deleteFromShare(bench, "mine.txt");
    });
    assert.deepEqual(await poolFiles(bench), offersInPool);
  }));

Deno.test("unsent edits survive a share that becomes read-only and is then revoked", () =>
  withComputer(async (bench) => {
    const { once, grant, shared, office } = bench;
    const local = join(shared, "offers (team)");
    await once();
    await grant("team/offers", "read");
    for (const name of ["a.txt", "sub/b.txt", "new.txt"]) change(local, name, `my ${name}`);
    await office.order("PUT /api/files/team/offers/a.txt", "theirs");
    await office.order("DELETE /api/files/team/offers/sub/b.txt");
    await assert.rejects(once(), /Cannot sync everything/);
    await grant("team/offers", "none");
    assert.match((await once()).complaints, /no longer shared with you/);
    await grant("team/offers", "write");
    await once();
    const stored = await Promise.all(
      (await poolFiles(bench)).map(async (name) =>
        (await office.admin(`GET /api/files/${encodeURI(name)}`)).text
      ),
    );
    assert.deepEqual(stored.sort(), ["my a.txt", "my new.txt", "my sub/b.txt", "theirs"]);
  }));

Deno.test("shares keep their files and their selection through renames on either side", () =>
  withComputer(async (bench) => {
    const { once, grant, choose, shared, office: { order } } = bench;
    const move = (from: string, to: string) => order("POST /api/moves", { from, to });
    await order("PUT /api/files/team/pay/p.txt", "pay");
    await grant("team/pay", "write");
    await once();
    await move("team/offers/", "team/bids/");
    assert.deepEqual(await transfersOf(bench), { "dora": 0, "team/bids": 0, "team/pay": 0 });
    assert.deepEqual(filesIn(join(shared, "bids (team)")), offers);

    change(shared, "pay (team)/secret.txt", "secret");
    const [bids, pay] = [join(shared, "bids (team)"), join(shared, "pay (team)")];
    for (const [from, to] of [[bids, `${pay}~`], [pay, bids], [`${pay}~`, pay]] as const) {
      Deno.renameSync(from, to);
    }
    assert.deepEqual(await transfersOf(bench), { "dora": 0, "team/bids": 0, "team/pay": 1 });
    await choose("team/pay/", false);
    await once();
    await move("team/pay/", "team/wages/");
    assert.deepEqual(await transfersOf(bench), { "dora": 0, "team/bids": 0 });
    await grant("team", "read");
    await once();
    assert.deepEqual(Object.keys(filesIn(join(shared, "team"))), [
      "wages/p.txt",
      "wages/secret.txt",
    ]);
  }));

Deno.test("a share that is moved back resumes, but a duplicate never takes its place", () =>
  withComputer(async (bench) => {
    const { once, root, shared, folder } = bench;
    const [local, trashed] = [join(shared, "offers (team)"), join(folder, "trashed")];
    await once();
    cpSync(local, join(shared, "copy"), { recursive: true });
    change(shared, "copy/private.txt", "private");
    Deno.renameSync(local, trashed);
    assert.match(await failureOf(bench, "sync", "--all", "--once", root), /copy is not synced/);
    Deno.renameSync(join(shared, "copy"), join(root, "copy"));
    change(trashed, "a.txt", undefined);
    Deno.renameSync(trashed, local);
    assert.match(
      await failureOf(bench, "sync", "--all", "--once", root),
      /dora\/copy: it is a moved or copied share.*delete its .skyring-sync/,
    );
    assert.match(await textOn(bench.browser, "/ui/computers"), /cannot sync some files/);
    assert.deepEqual(filesIn(local), offers);
    assert.deepEqual(await poolFiles(bench), offersInPool);
    Deno.removeSync(join(root, "copy/.skyring-sync"));
    assert.deepEqual(await transfersOf(bench), { "dora": 3, "team/offers": 0 });
  }));

Deno.test("a nested share appears when its enclosing share is revoked", () =>
  withComputer(async ({ once, grant, shared }) => {
    await grant("team", "read");
    await once();
    await grant("team", "none");
    await once();
    assert.deepEqual(filesIn(join(shared, "offers (team)")), offers);
  }));

Deno.test("a new share does not inherit the local folder of an earlier one with its name", () =>
  withComputer(async (bench) => {
    const { once, grant, root, shared, office: { order } } = bench;
    await once();
    await order("POST /api/moves", { from: "team/offers/", to: "dora/offers/" });
    await order("PUT /api/files/team/offers/new.txt", "new");
    await grant("team/offers", "write");
    assert.match(await failureOf(bench, "sync", "--all", "--once", root), /\(team\) is not synced/);
    assert.deepEqual(filesIn(join(shared, "offers (team) 2")), { "new.txt": "new" });
  }));

Deno.test("a freed share that is renamed gets its unsent files only if it was not replaced", () =>
  withComputer(async (bench) => {
    const { once, run, grant, root, shared, office: { order } } = bench;
    const all = ["sync", "--all", "--once", root];
    await order("PUT /api/files/team/pay/p.txt", "pay");
    await grant("team/pay", "write");
    await once();
    for (const name of ["offers", "pay"]) {
      change(shared, `${name} (team)/unsent.txt`, name);
      // The second run records that the freed files are missing.
      for (const _ of [1, 2]) await assert.rejects(run(...all, `--free=team/${name}`));
    }
    await order("DELETE /api/files/team/pay/p.txt");
    await order("PUT /api/files/team/pay/other.txt", "other");
    await order("POST /api/moves", { from: "team/offers/", to: "team/bids/" });
    await order("POST /api/moves", { from: "team/pay/", to: "team/wages/" });
    await once();
    await run(...all, "--select=team/bids");
    assert.match(await failureOf(bench, ...all, "--select=team/wages"), /wages\/ .*other readers/);
    const unsent = (await poolFiles(bench)).filter((name) => name.endsWith("unsent.txt"));
    assert.deepEqual(unsent, ["team/bids/unsent.txt"]);
  }));

Deno.test("a new share ignores an earlier rename of its name by a node with a fast clock", () =>
  withComputer(async ({ once, shared, office: { ports } }) => {
    const at = Date.now() + 60_000;
    await noteRename(ports.own, {
      from: "team/offers/",
      to: "old/",
      targetHeld: "nothing",
      begunAt: at,
      movedAt: at,
    });
    await once();
    assert.deepEqual(filesIn(join(shared, "offers (team)")), offers);
  }));

Deno.test("shares that swap names just after they were listed do not exchange files", () =>
  withComputer(async (bench) => {
    const { once, grant, shared, office: { app, order } } = bench;
    await order("PUT /api/files/team/pay/p.txt", "pay");
    await grant("team/pay", "write");
    await order("DELETE /api/files/team/pay/p.txt");
    await once();
    change(shared, "pay (team)/secret.txt", "secret");
    const fetch = app.fetch.bind(app);
    const hook = mock.method(app, "fetch", async (...args: Parameters<typeof fetch>) => {
      const response = await fetch(...args);
      if (!args[0].url.includes("/api/syncs/")) return response;
      hook.mock.restore();
      for (const [from, to] of [["pay", "old"], ["offers", "pay"], ["old", "offers"]]) {
        await order("POST /api/moves", { from: `team/${from}/`, to: `team/${to}/` });
      }
      return response;
    });
    const expected = ["team/offers/secret.txt", "team/pay/a.txt", "team/pay/sub/b.txt"];
    for (let pass = 0; pass < 3; pass++) {
      await once();
      assert.deepEqual(await poolFiles(bench), expected);
    }
  }));

Deno.test("a running sync --all follows shares and answers, and wakes only the changed folder", () =>
  withComputer(async (bench) => {
    const { root, shared, run, once, grant, requests, warnings, office: { order } } = bench;
    for (let index = 0; index < 30; index++) change(root, `docs/${index}`, `${index}`);
    await once();
    // Wait until the files are two seconds old. Sync rechecks newer files, and this test would
    // count that as a needless wakeup.
    const downloadedAt = Date.now();
    await until("the files to age", () => Date.now() - downloadedAt > 2_100);
    const running = run("sync", "--all", root);
    try {
      await order("PUT /api/files/anna/trip/1", "1");
      await grant("anna/trip", "read");
      await until("the new share", () => existsSync(join(shared, "trip (anna)/1")));
      requests.length = 0;
      Deno.removeSync(join(root, "docs"), { recursive: true });
      await answer(bench, "delete");
      await until("the deletions", async () => (await poolFiles(bench)).length === 3);
      assert.match(warnings.join(), /dora\/ needs a decision; answer in the dashboard/);
      await until(
        "rest",
        async () => /up to date/.test(await textOn(bench.browser, "/ui/computers")),
      );
      assert.deepEqual(requests.filter((request) => /moves.*team\//.test(request)), []);
      requests.length = 0;
      await order("PUT /api/files/anna/trip/2", "2");
      await until("the new file", () => existsSync(join(shared, "trip (anna)/2")));
      assert.deepEqual(requests.filter((request) => request.includes("team/")), []);
      await order("POST /api/moves", { from: "anna/trip/", to: "anna/rome/" });
      await order("PUT /api/files/anna/rome/3", "3");
      await until("the renamed share", () => existsSync(join(shared, "rome (anna)/3")));
      Deno.renameSync(join(shared, "rome (anna)"), join(bench.folder, "trashed"));
      Deno.mkdirSync(join(shared, "rome (anna)"));
      await until(
        "the recreated share",
        () => [1, 2, 3].every((name) => existsSync(join(shared, `rome (anna)/${name}`))),
      );
      Deno.removeSync(join(shared, "offers (team)"), { recursive: true });
      await until("the deselection", () => /remains in the pool/.test(warnings.join()));
    } finally {
      bench.interrupt();
      await running;
    }
    assert.deepEqual(Object.keys(filesIn(shared)), [1, 2, 3].map((name) => `rome (anna)/${name}`));
    assert.deepEqual((await poolFiles(bench)).slice(3), offersInPool);
  }));

Deno.test("a single-folder sync takes its answers from the dashboard too", () =>
  withComputer(async (bench) => {
    const { root, run } = bench;
    const once = () => run("sync", "--once", root, "dora");
    for (let index = 0; index < 30; index++) change(root, `docs/${index}`, `${index}`);
    await once();
    Deno.removeSync(join(root, "docs"), { recursive: true });
    await assert.rejects(once(), /30 of 30/);
    await answer(bench, "restore");
    await once();
    assert.equal(Object.keys(filesIn(root)).length, 30);
    Deno.removeSync(join(root, "docs"), { recursive: true });
    const running = run("sync", root, "dora");
    try {
      await answer(bench, "delete");
      await until("the deletions", async () => (await poolFiles(bench)).length === 2);
    } finally {
      bench.interrupt();
      await running;
    }
  }));

Deno.test("files that sync withholds as suspicious raise an alarm in the pool", () =>
  withComputer(async ({ root, once, office }) => {
    for (let index = 0; index < 30; index++) change(root, `${index}.txt`, `${index}`);
    await once();
    for (let index = 0; index < 30; index++) {
      change(root, `${index}.txt.locked`, `encrypted ${index}`);
      change(root, `${index}.txt`, undefined);
    }
    await assert.rejects(once(), /Cannot sync everything/);
    assert.match((await office.admin("GET /api/holds")).text, /"dora\/".*encrypted/);
  }));
