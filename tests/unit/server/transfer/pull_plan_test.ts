// What `pull` requires before it replaces a local file that differs.

import assert from "node:assert/strict";
import { withVerbs } from "../apps/cli/verb_bench.ts";
import { change, failureOf, textsOf } from "../sync/synced_folders.ts";

Deno.test("pull --skip-existing keeps a local file, and does not offer to replace it", () =>
  withVerbs(async ({ folder, store, run, answers }) => {
    await store("a", "theirs");
    change(folder, "a", "mine");
    answers.push("y");
    await run("pull", "--skip-existing", "a");
    assert.deepEqual([textsOf(folder), answers], [{ a: "mine" }, ["y"]]);
  }));

Deno.test("pull --force keeps a local file that is edited during the download", () => {
  let onDownload = () => {};
  return withVerbs(async (bench) => {
    await bench.store("a", "theirs");
    change(bench.folder, "a", "mine");
    onDownload = () => change(bench.folder, "a", "a later edit");
    assert.match(await failureOf(bench, "pull", "--force", "a"), /modified in the meantime/);
    assert.equal(textsOf(bench.folder).a, "a later edit");
  }, ({ method, url }) => {
    if (method === "GET" && /\/api\/files\/a($|\?(?!.*view=))/.test(url)) onDownload();
  });
});
