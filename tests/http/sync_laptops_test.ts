// `sync --all` on a member's laptop: the status must account for files that are not uploaded.

import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { viewName } from "../../server/sync/sync_state.ts";
import { computerRecords } from "../../server/engine/access/people/computer_records.ts";
import { findOpenDocuments } from "../../server/sync/open_documents.ts";
import { readSyncs } from "../../server/sync/status_files.ts";
import { localStateOf } from "../../shared/sync/local_status.ts";
import { computerProblems } from "../../shared/upkeep/health/computer_problems.ts";
import { until } from "../e2e/until.ts";
import { inFolder } from "../temp_folder.ts";
import { withVerbs } from "../unit/server/apps/cli/verb_bench.ts";
import { change, failureOf, withDeno } from "../unit/server/sync/synced_folders.ts";
import {
  type ComputerBench,
  computersOf,
  filesIn,
  textOn,
  withComputer,
} from "./computer_bench.ts";

Deno.test("the terminal and the dashboard name a colleague's pattern that stops synced files", () =>
  withComputer(async ({ once, run, root, shared, browser, office }) => {
    await once();
    await office.order("PUT /api/files/team/offers/.skyringignore", "*.log\nsub/\n");
    const note = /no longer synced: sub\/: ignored by .*offers \(team\)\/.skyringignore, line 2/;
    assert.match((await once()).complaints, note);
    for (const name of ["sub/b.txt", "new.log"]) change(shared, `offers (team)/${name}`, "edited");
    assert.match((await once()).complaints, note);
    const [name] = await computersOf(browser);
    assert.match(await textOn(browser, `/ui/computer?name=${name}`), note);
    assert.match(await textOn(browser, "/ui/computers"), /needs attention.*no longer syncs/s);
    assert.equal((await run("sync", "--all", "--once", "--exclude=sub/", root)).complaints, "");
    assert.match(await textOn(browser, "/ui/computers"), /is up to date/);
  }));

Deno.test("the home folder's patterns cover shares, even after someone else changes them", () =>
  withComputer(async ({ once, root, shared, office }) => {
    const share = join(shared, "offers (team)");
    const stored = async () => (await office.names()).filter((name) => /\.(env|key)$/.test(name));
    await once();
    change(root, ".skyringignore", "*.env\n*.key\n");
    for (const name of ["a.env", "a.key"]) change(share, name, "secret");
    assert.equal((await once()).complaints, "");
    await office.order("PUT /api/files/dora/.skyringignore", "*.key\n");
    await office.order("PUT /api/files/team/offers/.skyringignore", "!*.key\n");
    await once();
    for (const name of ["b.env", "b.key"]) change(share, name, "secret");
    const { complaints } = await once();
    assert.match(complaints, /not sent: a.env, b.env: .*Skyring\/.skyring-unsent/);
    assert.match(complaints, /not sent: a.key, b.key: .*\(team\)\/.skyring-unsent/);
    assert.deepEqual(await stored(), []);
    change(root, ".skyring-unsent", undefined);
    await once();
    assert.deepEqual(await stored(), ["team/offers/a.env", "team/offers/b.env"]);
  }));

Deno.test("a copy of the folder of shares is reported as not synced", () =>
  withComputer(async (bench) => {
    await bench.once();
    cpSync(bench.shared, join(bench.root, "Copy"), { recursive: true });
    const told = await failureOf(bench, "sync", "--all", "--once", bench.root);
    assert.match(told, /dora\/Copy: .* not synced; .*delete its .skyring-sync-shares/);
  }));

Deno.test("a backup without hidden files uploads no share into the home folder", () =>
  withComputer(async (bench) => {
    await bench.once();
    const restored = join(bench.folder, "restored");
    for (const [name, text] of Object.entries(filesIn(bench.root))) change(restored, name, text);
    const before = await bench.office.names();
    const told = await failureOf(bench, "sync", "--all", "--once", restored);
    assert.match(told, /offers \(team\) is not synced/);
    assert.deepEqual(await bench.office.names(), before);
  }));

Deno.test("a cloned disk becomes a second computer, with its own selection", () =>
  withComputer(async ({ once, choose, browser, warnings }) => {
    const read = Deno.readTextFileSync;
    const syncOn = (machine: string, name = "laptop") =>
      withDeno({
        hostname: () => name,
        readTextFileSync: (path) => path === "/etc/machine-id" ? machine : read(path),
      }, once);
    for (const name of ["laptop.local", "dhcp-17.example.org"]) await syncOn("one", name);
    assert.equal((await computersOf(browser)).length, 1);
    await choose("team/offers/", false);
    for (const name of ["two", "two"]) await syncOn(name);
    assert.deepEqual([(await computersOf(browser)).length, warnings], [2, []]);
    await syncOn("one");
    assert.match(warnings.join(), /is deselected/);
  }));

Deno.test("a clone that keeps its machine ID is recognized by its name and adapters", () =>
  withComputer(async ({ once, browser }) => {
    const countAfterSync = async (name: string, mac: string) => {
      const networkInterfaces = () => [{ name: "eth0", mac, address: "127.0.0.1" }];
      await withDeno({ hostname: () => name, networkInterfaces }, once);
      return (await computersOf(browser)).length;
    };
    assert.equal(await countAfterSync("desktop", "aa:01"), 1);
    assert.equal(await countAfterSync("dhcp-17", "aa:01"), 1);
    assert.equal(await countAfterSync("desktop", "aa:02"), 1);
    assert.equal(await countAfterSync("sync-7d4b9c6f5-x2kqz", "aa:04"), 1);
    assert.equal(await countAfterSync("laptop", "aa:02"), 2);
    assert.equal(await countAfterSync("laptop", "aa:03"), 2);
  }));

const lockRequest = '<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope>' +
  "<locktype><write/></locktype><owner>Anna</owner></lockinfo>";

/** Sends a WebDAV request as Dora, for a file in her home folder. */
async function dav({ url }: ComputerBench, line: string, init: RequestInit = {}) {
  const [method, name] = line.split(" ") as [string, string];
  const response = await fetch(`${url}/dav/dora/${name}`, { method, ...init });
  const { status, headers } = response;
  return { status, text: await response.text(), token: headers.get("lock-token") ?? "" };
}

Deno.test("sync neither replaces, renames nor deletes a file that a drive has locked", () =>
  withComputer(async (bench) => {
    const { root, once } = bench;
    const names = ["small.xlsx", "large.xlsx", "deleted.xlsx", "renamed.xlsx"];
    await once();
    for (const name of names) change(root, name, name);
    await once();
    const tokens = new Map<string, string>();
    for (const name of names) {
      tokens.set(name, (await dav(bench, `LOCK ${name}`, { body: lockRequest })).token);
    }
    const large = "x".repeat(2 ** 20 + 1);
    change(root, "small.xlsx", "edited");
    change(root, "large.xlsx", large);
    change(root, "deleted.xlsx", undefined);
    Deno.renameSync(join(root, "renamed.xlsx"), join(root, "other.xlsx"));
    const told = await failureOf(bench, "sync", "--all", "--once", "--part-size=1MiB", root);
    for (const name of ["deleted", "renamed"]) {
      assert.match(told, new RegExp(`dora/${name}.xlsx: it is in use on another computer`));
    }
    assert.equal(await problemsOf(bench), "", "an open document is no problem of the pool");
    const local = filesIn(root);
    for (const [stem, text] of [["small", "edited"], ["large", large]]) {
      const copy = Object.keys(local).find((name) => name.startsWith(`${stem} (conflict`)) ?? "";
      assert.ok(local[copy] === text && (await dav(bench, `GET ${encodeURI(copy)}`)).text === text);
      assert.equal(local[`${stem}.xlsx`], `${stem}.xlsx`);
    }
    for (const [name, token] of tokens) {
      assert.equal((await dav(bench, `GET ${name}`)).text, name);
      const saving = { body: name, headers: { if: `(${token})` } };
      assert.equal((await dav(bench, `PUT ${name}`, saving)).status, 204);
      await dav(bench, `UNLOCK ${name}`, { headers: { "lock-token": token } });
    }
    await once();
    const left = await bench.office.names();
    const kept = ["deleted", "renamed", "other"].filter((one) => left.includes(`dora/${one}.xlsx`));
    assert.deepEqual(kept, ["other"]);
  }));

Deno.test("an owner file that a crash has left locks nothing", {
  ignore: Deno.build.os !== "linux",
}, () =>
  inFolder((root) => {
    const ownerFiles = new Map<string, string>();
    for (const [stem, minutes] of Object.entries({ fresh: 1, open: 20, crashed: 20, boot: 90 })) {
      const [owner, at] = [`.~lock.${stem}.ods#`, new Date(Date.now() - minutes * 60_000)];
      for (const name of [owner, `${stem}.ods`]) change(root, name, "");
      Deno.utimeSync(join(root, owner), at, at);
      ownerFiles.set(owner, owner);
    }
    return withDeno({ osUptime: () => 3_600 }, async () => {
      using _open = await Deno.open(join(root, "open.ods"));
      using _reopened = await Deno.open(join(root, "boot.ods"));
      assert.deepEqual(findOpenDocuments({ root, scanner: { ownerFiles } }), [
        "fresh.ods",
        "open.ods",
      ]);
    });
  }));

Deno.test("the sandbox of deno task cli finds open documents, although it hides /proc", () =>
  inFolder(async (root) => {
    const owner = ".~lock.a.ods#";
    for (const name of [owner, "a.ods"]) change(root, name, "");
    const at = new Date(Date.now() - 20 * 60_000);
    Deno.utimeSync(join(root, owner), at, at);
    const module = import.meta.resolve("../../server/sync/open_documents.ts");
    change(
      root,
      "probe.ts",
      `import { findOpenDocuments } from "${module}";
      const { osUptime } = Deno;
      Deno.osUptime = () => osUptime() + 3_600;
      const ownerFiles = new Map([["${owner}", "${owner}"]]);
      console.log(findOpenDocuments({ root: Deno.args[0], scanner: { ownerFiles } }).join());`,
    );
    const config = fileURLToPath(import.meta.resolve("../../deno.json"));
    const args = [
      "run",
      "-qP=cli",
      "--no-prompt",
      "--config",
      config,
      join(root, "probe.ts"),
      root,
    ];
    const { stdout, stderr } = await new Deno.Command(Deno.execPath(), { args }).output();
    assert.equal(new TextDecoder().decode(stdout), "a.ods\n", new TextDecoder().decode(stderr));
  }));

Deno.test("sync says once that it cannot lock documents, and still uploads them", () =>
  withVerbs(async ({ folder, run, warnings, interrupt }) => {
    for (const name of ["a.ods", "b.ods", ".~lock.a.ods#", ".~lock.b.ods#"]) {
      change(folder, `one/${name}`, "1");
    }
    const told = () => warnings.filter((line) => line.startsWith("Cannot lock or unlock"));
    const running = run("sync", "one", "shared");
    const isDone = async () =>
      told().length > 0 && await run("stat", "shared/b.ods").then(() => true, () => false);
    await until("the warning and the upload", isDone).finally(interrupt);
    await running;
    assert.equal(told().length, 1);
  }, ({ method }) => method === "LOCK" ? new Response(null, { status: 500 }) : undefined));

/** The health problems that the stored reports of computers cause. */
async function problemsOf({ office }: ComputerBench): Promise<string> {
  const computers = [...(await office.services.own.index(computerRecords)).all()];
  assert.equal(computers.length, 1);
  return computerProblems(computers).map(({ message }) => message).join();
}

Deno.test("a sync that exits with an error is a problem at once, until it runs again", () =>
  withComputer(async (bench) => {
    const { root, run, once, extras, browser } = bench;
    extras.statusRoot = join(bench.folder, "home");
    await once();
    const view = Deno.readTextFileSync(join(root, viewName));
    change(root, viewName, "damaged");
    await assert.rejects(run("sync", "--all", root), /is damaged/);
    assert.match(
      await problemsOf(bench),
      /^The computer \S+ has stopped syncing, because sync exited/,
    );
    const [name, other] = await computersOf(browser);
    assert.equal(other, undefined);
    assert.match(
      await textOn(browser, `/ui/computer?name=${name}`),
      /has stopped syncing.*is damaged/,
    );
    change(root, viewName, view);
    await once();
    assert.equal(await problemsOf(bench), "");
  }));

Deno.test("a running sync locks a document while its owner file exists", () =>
  withComputer(async (bench) => {
    const { root, run, warnings } = bench;
    const isLocked = async (name: string) =>
      (await dav(bench, `PROPFIND ${name}`, { headers: { depth: "0" } })).text.includes("Skyring");
    for (const name of ["minutes.docx", "plan.ods", "old.ods", "taken.ods"]) {
      change(root, name, "1");
    }
    await run("sync", "--once", root, "dora");
    await dav(bench, "LOCK taken.ods", { body: lockRequest });
    for (const name of ["old", "plan", "taken"]) change(root, `.~lock.${name}.ods#`, "Dora");
    Deno.utimeSync(join(root, ".~lock.old.ods#"), 1, 1);
    const running = run("sync", root);
    try {
      await until("the lock at startup", () => isLocked("plan.ods"));
      await until("the warning", () => /taken.ods is in use/.test(warnings.join()));
      change(root, "~$inutes.docx", "Dora");
      await until("the lock", () => isLocked("minutes.docx"));
      change(root, "minutes.docx", "2");
      await until("the save", async () => (await dav(bench, "GET minutes.docx")).text === "2");
      assert.equal((await dav(bench, "PUT minutes.docx", { body: "3" })).status, 423);
      change(root, "~$inutes.docx", undefined);
      await until("the unlock", async () => !await isLocked("minutes.docx"));
      assert.equal(await isLocked("old.ods"), false);
    } finally {
      bench.interrupt();
      await running;
    }
    assert.equal(await isLocked("plan.ods"), false);
  }));

/** Makes Dora an admin for one sync, and checks that `status` then fails with the pool. */
async function assertAdminNeedsPool({ office, once, run }: ComputerBench): Promise<void> {
  await office.order("PATCH /api/users/dora", { role: "admin" });
  await once();
  const { fetch } = globalThis;
  globalThis.fetch = () => Promise.resolve(new Response(null, { status: 500 }));
  try {
    await assert.rejects(run("status"), { name: "SkyringError" });
    assert.match((await run("status", "--sync")).said, /dora\/: in sync after/);
  } finally {
    globalThis.fetch = fetch;
  }
  await office.order("PATCH /api/users/dora", { role: "member" });
}

Deno.test("status shows a member each folder's state, conflicts and questions", () =>
  withComputer(async (bench) => {
    const { root, run, once, given, extras, office, url } = bench;
    extras.statusRoot = join(bench.folder, "home");
    extras.addresses = { urls: [url], tokens: { [url]: bench.dora.key.secret } };
    const status = async (isInSync: boolean) => {
      const { said } = await run("status");
      assert.equal(Reflect.get(given.at(-1) ?? {}, "isInSync"), isInSync, said);
      return said;
    };
    assert.match(await status(false), /as dora\nno folder is synced here/);
    const names = Array.from({ length: 22 }, (_, index) => `many/${index}.txt`);
    await once();
    for (const name of [...names, "a.txt"]) change(root, name, name);
    await office.order("PUT /api/files/dora/a.txt", "other");
    await once();
    const said = await status(true);
    assert.match(said, /dora\/: in sync after its last run\n {4}conflict: a \(conflict/);
    assert.match(said, /team\/offers\/: in sync/);
    for (const name of names) change(root, name, undefined);
    await failureOf(bench, "sync", "--all", "--once", root);
    assert.match(await status(false), /dora\/: waiting for your answer.*\n {4}question: .*22/);
    await run("sync", "--all", "--once", "--force", root);
    await assertAdminNeedsPool(bench);
    const running = run("sync", root);
    try {
      const shows = async (text: RegExp) => text.test((await run("status")).said);
      await until("the running sync", () => shows(/dora\/: in sync$/m));
      const cutOff = () => Promise.reject(new Error("no route"));
      const { fetch } = globalThis;
      globalThis.fetch = cutOff;
      const offline = await status(false).finally(() => globalThis.fetch = fetch);
      assert.match(offline, /^Cannot reach .*dora\/: offline.*conflict: a /s);
    } finally {
      bench.interrupt();
      await running;
    }
    const [saved] = readSyncs(extras.statusRoot);
    assert.equal(
      saved && localStateOf({ ...saved, isOffline: false }, saved.folders[0]),
      "stopped",
    );
  }));
