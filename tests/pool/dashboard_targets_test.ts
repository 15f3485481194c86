// The targets of backups that a node runs. These need real sockets, because of the S3 client.

import assert from "node:assert/strict";
import { join } from "node:path";
import { until } from "../e2e/until.ts";
import { operate } from "./backup_fixture.ts";
import { assertHidden, create, type Fields, type Scene, withScene } from "./dashboard_backups.ts";
import { inProcess, LocalPool } from "./local_pool.ts";
import { stamped } from "../http/html_forms.ts";

Deno.test({
  ...inProcess,
  name: "the dashboard refuses unsafe targets, and backs up to a friend's pool",
  fn: (test) =>
    withScene(async (scene) => {
      await scene.send("PUT /api/files/docs/a", "a");
      for (const step of [badTargets, friend]) await test.step(step.name, () => step(scene));
    }),
});

async function badTargets({ tryTarget, pool, url }: Scene): Promise<void> {
  await Deno.mkdir(join(pool.folder, "usb-other"));
  await Deno.symlink(join(pool.folder, "usb-other"), join(pool.folder, "usb/link"));
  const { run } = operate(pool);
  const [alias, credentials] = [url.replace("127.0.0.1", "localhost"), await run("access backup")];
  const cases: [Fields, RegExp][] = [
    [{ target: "../usb-other" }, /only use folders inside/],
    [{ target: "link/pool" }, /only use folders inside/],
    [{ node: pool.node(0).running.id }, /without --backup-folder/],
    [{ kind: "s3", target: join(pool.folder, "usb-other") }, /write https:/],
    [{ kind: "s3", target: `${alias}/bucket`, credentials }, /part of this pool/],
    [{ keep: "3" }, /Choose one of the offered values/],
    [{ rate: "fast" }, /such as 2MB/],
  ];
  for (const [fields, why] of cases) {
    assert.match(await tryTarget({ target: "pool", ...fields }), why);
  }
  assert.deepEqual([...Deno.readDirSync(join(pool.folder, "usb-other"))], []);
  await Deno.writeTextFile(join(pool.folder, "login"), credentials);
  const line = `backup --new-key --key-file own-key --secret-file login ${alias}/bucket`;
  assert.match(await run(line, 2), /part of this pool/);
  assert.doesNotMatch(await run("ls"), /bucket/);
}

/**
 * Tests a backup to a friend's pool. The friend runs the commands that the setup page shows, and
 * the admin pastes the output into the form.
 */
async function friend(scene: Scene): Promise<void> {
  await using other = await LocalPool.start({ nodes: 1 });
  const { run, url } = operate(other);
  let credentials = "";
  for (
    const [, line = ""] of (await scene.get("/ui/backup/new?kind=friend")).matchAll(
      /<code>skyring (.*?)</g,
    )
  ) {
    credentials = await run(line);
  }
  const body = stamped({ flag: "keep", value: "0s" });
  const refused = await other.node(0).fetch("/ui/forms/nodes/save-setting", {
    method: "POST",
    body,
  });
  assert.match(
    await refused.text(),
    /Cannot change “Cleanup delay”: bucket backup has object lock/,
  );
  const page = await create(scene, {
    kind: "friend",
    target: `${url}/backup/pool`,
    credentials,
    keep: "all",
  });
  assert.match(page, /Object lock protects each run for 30 days/);
  await scene.see(/The last backup succeeded/);
  await assertHidden(scene, /SECRET_ACCESS_KEY=(\S+)/.exec(credentials)?.[1] ?? "");
  const edit = { id: scene.id, keep: "all" };
  assert.match(
    await scene.post("backup/edit", { ...edit, keyId: "wrong", credentials: "wrong" }),
    /Check the access key/,
  );
  assert.equal(
    await scene.post("backup/edit", { ...edit, credentials: await run("access backup") }),
    "",
  );
  await until("a notification", () => /new credentials/.test(scene.notices.join()));
}
