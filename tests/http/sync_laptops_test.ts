// `sync --all` on a member's laptop: the status must account for files that are not uploaded.

import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { change, failureOf } from "../unit/server/sync/synced_folders.ts";
import { computersOf, textOn, withComputer } from "./computer_bench.ts";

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
    assert.equal((await run("sync", "--all", "--once", "--exclude=sub/", root)).complaints, "");
  }));

Deno.test("a copy of the folder of shares is reported as not synced", () =>
  withComputer(async (bench) => {
    await bench.once();
    cpSync(bench.shared, join(bench.root, "Copy"), { recursive: true });
    const told = await failureOf(bench, "sync", "--all", "--once", bench.root);
    assert.match(told, /dora\/Copy: .* not synced; .*delete its .skyring-sync-shares/);
  }));
