// SQLite's temporary tables in a process without a temporary folder, as in a read-only container.

import assert from "node:assert/strict";
import { ensureTemporaryFolder } from "../../../../../server/platform/disk/temporary_folder.ts";
import { needing } from "../../../../gate/needs.ts";
import { inFolder } from "../../../../temp_folder.ts";

const root = new URL("../../../../../", import.meta.url);
const script = `
  import { lockBucket } from "${root}server/backup/packs/bucket_lock.ts";
  import { failureOf } from "${root}server/command/cli_failure.ts";
  import { LatestRecords } from "${root}server/engine/upkeep/rescue/latest_records.ts";
  import { serve } from "${root}server/platform/disk/sort_worker.ts";
  import { ensureTemporaryFolder } from "${root}server/platform/disk/temporary_folder.ts";
  const [data] = Deno.args;
  const fill = async () => {
    using records = new LatestRecords();
    const value = { stamp: [1, 1], deleted: false, body: new Uint8Array(100_000) };
    for (let n = 0; n < 50; n++) records.add({ key: { kind: "file", name: String(n) }, value });
  };
  const outcomeOf = (work) => work.then(() => "ok", (error) => failureOf(error).message);
  const outcomes = [await outcomeOf(fill()), await outcomeOf(lockBucket({}, {}))];
  outcomes.push(ensureTemporaryFolder(data), await outcomeOf(fill()));
  const scope = { postMessage: (failure) => outcomes.push(failure) };
  serve(scope);
  scope.onmessage({ data: { path: data + "/db", statements: ["CREATE TABLE a (b)"] } });
  console.log(JSON.stringify([...outcomes, await outcomeOf(fill())]));`;
const freeze = `mount --bind "$0" "$0"
  for at in /tmp /var/tmp; do mount --rbind $at $at; mount -o remount,bind,ro $at; done
  cd /var/tmp; exec env -u TMPDIR -u SQLITE_TMPDIR "$@"`;

Deno.test("ensureTemporaryFolder() keeps a system's folder that works", () => {
  assert.equal(ensureTemporaryFolder("/missing"), false);
});

Deno.test(
  needing(["mount"], "without a temporary folder, a node uses its own, and a command says so"),
  () =>
    inFolder(async (data) => {
      const deno = [Deno.execPath(), "eval", "--no-check", `--config=${root.pathname}deno.json`];
      const args = ["--mount", "sh", "-ec", freeze, data, ...deno, script, data];
      const { stdout } = await new Deno.Command("unshare", { args, stderr: "inherit" }).output();
      const [table, lock, ...others] = JSON.parse(new TextDecoder().decode(stdout));
      for (const error of [table, lock]) assert.match(error, /temporary folder.*--tmpfs \/tmp/);
      assert.deepEqual(others, [true, "ok", null, "ok"]);
    }),
);
