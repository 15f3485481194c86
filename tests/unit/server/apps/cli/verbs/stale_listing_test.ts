// A script must not mistake an incomplete listing for an empty one.

import assert from "node:assert/strict";
import { fetchWithToken } from "../../../../../http/token_fetch.ts";
import { withVerbs } from "../verb_bench.ts";

Deno.test("ls and trash fail if the listing may be incomplete", () =>
  withVerbs(async ({ run, warnings }) => {
    for (const command of ["ls", "trash"]) {
      await assert.rejects(run(command, "docs/"), { code: "no_quorum" });
    }
    assert.deepEqual(warnings, []);
  }, () => Response.json({ items: [], next: null }, { headers: { "skyring-stale": "1" } })));

Deno.test("trash --empty says that an incomplete listing may lack files that it purges", () => {
  let items: unknown[] | undefined;
  return withVerbs(async ({ run, answers, store, url }) => {
    await store("a", "a");
    await run("rm", "a");
    ({ items } = await (await fetchWithToken(`${url}/api/trash`)).json());
    answers.push("y");
    assert.match((await run("trash", "--empty")).complaints, /Delete at least 1 file, 1 B, perm/);
    items = [];
    await assert.rejects(run("trash", "--empty", "--force"), /Cannot list all files in the trash/);
  }, ({ method, url }) => {
    if (items === undefined || method !== "GET" || !url.includes("/api/trash")) return undefined;
    return Response.json({ items, next: null }, { headers: { "skyring-stale": "1" } });
  });
});
