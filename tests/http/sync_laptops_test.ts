// `sync --all` on a member's laptop: the status must account for files that are not uploaded.

import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { change, failureOf, withDeno } from "../unit/server/sync/synced_folders.ts";
import { computersOf, filesIn, textOn, withComputer } from "./computer_bench.ts";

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
