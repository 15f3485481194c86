// The rules of backups that a node runs.

import assert from "node:assert/strict";
import { join } from "node:path";
import { pruneBackup } from "../../server/backup/backup_prune.ts";
import { lockBackup } from "../../server/backup/backup_target.ts";
import type { BackupPorts } from "../../server/backup/backup_ports.ts";
import { folderStore } from "../../server/backup/packs/folder_store.ts";
import { randomBytes } from "../../server/platform/work/random.ts";
import { retentionDelayMs } from "../../shared/backup/backup_plan.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { destroy, problemsOf } from "./backup_fixture.ts";
import { assertHidden, create, remove, type Scene, withScene } from "./dashboard_backups.ts";
import { assertRecovers } from "./dashboard_recovery.ts";
import { startBackup } from "./backup_setup.ts";
import { cli } from "../e2e/verdicts.ts";

const dayMs = 86_400_000;

simulatedTest(
  "the admin token cannot destroy a dashboard backup, read its key, or change it silently",
  (test) =>
    withScene(async (scene) => {
      for (
        const step of [reminder, setUp, retention, restore, interrupt, turnOff, pruneAfterWeek]
      ) {
        await test.step(step.name, () => step(scene));
      }
    }),
);

simulatedTest(
  "a clock that is ahead neither shortens a backup's retention nor prunes young runs",
  (_, world) =>
    withScene(async (scene) => {
      const { pool, post, see } = scene;
      const untilRuns = async (count: number) => {
        await until(`${count} runs`, async () => (await runsOnDisk(scene)).length >= count);
        await see(/The last backup succeeded.*Back up now/);
        assert.equal((await runsOnDisk(scene)).length, count);
      };
      await scene.send("PUT /api/files/a", "a");
      await create(scene, { kind: "disk", target: "pool" });
      await see(/The last backup succeeded/);
      for (const count of [2, 3, 4]) {
        world.epochMs += 2.9 * dayMs;
        await untilRuns(count);
      }
      await post("backup/task", { id: scene.id, task: "run" });
      await untilRuns(5);
      await post("backup/edit", { id: scene.id, keep: "1d" });
      for (const { machine } of pool.nodes) machine.skewMs = 10 * dayMs;
      await world.root.sleep(120_000);
      await see(/The last backup succeeded.*keeps 7 daily/);
      assert.equal(Array.from(Deno.readDirSync(join(pool.folder, "usb/pool/runs"))).length, 6);
      await post("backup/edit", { id: scene.id, keep: "2d" });
      await see(/keeps 7 daily.*drops to 2 daily/);
    }),
);

simulatedTest(
  "a backup's node leaves only with consent, and health and the webhook report what has stopped",
  (_, world) =>
    withScene(async (scene) => {
      const { pool, post, posts, see, send } = scene;
      const posted = (pattern: RegExp) =>
        until(String(pattern), () => pattern.test(posts.join("\n")), {
          detail: () => posts.join("\n"),
        });
      await create(scene, { kind: "disk", target: "pool" });
      await see(/The last backup succeeded/);
      assert.match(
        (await cli(pool.node(0), "leave", "--dry-run", "n1")).out,
        /backup without a node/,
      );
      const refused = await cli(pool.node(0), "leave", "--force", "n1");
      assert.equal(refused.code, 4);
      assert.match(refused.out, /no node would run the backup to .*pool.*confirm with --yes$/m);
      const node = pool.node(1).running.id;
      assert.match(
        await post("nodes/leave", { node, _page: `/ui/node?order=leave&node=${node}` }),
        /No node would run the backup.*Do it anyway/s,
      );
      const left = await cli(pool.node(0), "leave", "--yes", "--force", "n1");
      assert.equal(left.code, 0, left.out);
      await posted(/^problem: No node runs the backup/m);
      await see(/A backup has no node/);

      const report = { id: "a", computer: "lap", folder: "f", isContinuous: true, failed: 2 };
      const body = JSON.stringify(report);
      await pool.node(0).fetch("/api/syncs", {
        method: "POST",
        body,
        headers: { "content-type": "application/json" },
      });
      await world.root.sleep(50_000);
      assert.doesNotMatch(
        JSON.stringify(await send("GET /api/health")),
        /sync_stopped/,
        "it may be off",
      );
      await send("GET /api/syncs/a");
      await posted(/^problem: The computer lap cannot sync 2 files/m);
      assert.match(await scene.get("/"), /backup_orphaned.*sync_stopped.*Show the computer/s);

      await post("settings/daily-notify", { isDaily: "on" });
      world.epochMs += new Date(Date.now() + dayMs).setHours(8, 0, 0) - Date.now();
      await posted(/^summary: .*No node runs the backup.* is free/m);
      await world.root.sleep(60_000);
      assert.equal(posts.filter((one) => one.startsWith("summary")).length, 1);
    }),
);

simulatedTest("the dashboard recovers a lost pool as the command does", async () => {
  const usb = await Deno.makeTempDir();
  const [target, away] = [join(usb, "pool"), join(usb, "away")];
  try {
    await assertRecovers({
      form: { target: "pool" },
      flags: [`--backup-folder=${usb}`],
      target,
      async unplugged(use) {
        await Deno.rename(target, away);
        await use();
        await Deno.rename(away, target);
      },
    });
  } finally {
    await Deno.remove(usb, { recursive: true });
  }
});

async function runsOnDisk({ run }: Scene): Promise<number[]> {
  const { items } = JSON.parse(await run("backup --list --json --key-file key usb/pool"));
  return items.map(({ at }: { at: number }) => at);
}

/** Restarts node n1 as if `elapsedMs` had passed, by backdating its saved backup schedules. */
async function restartAfter({ pool }: Scene, elapsedMs: number): Promise<void> {
  const path = join(pool.node(1).folder, "backups/plans.json");
  await pool.node(1).stop();
  const shift = (name: string, value: number) =>
    ["lastRunAt", "from"].includes(name) ? value - elapsedMs : value;
  await Deno.writeTextFile(path, JSON.stringify(JSON.parse(await Deno.readTextFile(path), shift)));
  await pool.node(1).start();
  await pool.settled({ membersOnly: true });
}

async function reminder(scene: Scene): Promise<void> {
  const isShown = async (at: number) =>
    /has no backup/.test(await (await scene.pool.node(at).fetch("/")).text());
  assert.ok(!await isShown(0));
  for (const name of ["a", "b"]) await scene.send(`PUT /api/files/docs/${name}`, `first ${name}`);
  await until("the reminder", async () => await isShown(0) && await isShown(1));
  assert.doesNotMatch(JSON.stringify(await scene.send("GET /api/health")), /backup/i);
  await scene.post("backup/dismiss");
  await until("its dismissal", async () => !await isShown(0) && !await isShown(1));
}

async function setUp(scene: Scene): Promise<void> {
  const page = await create(scene, { kind: "disk", target: "pool" });
  assert.match(page, /on the same disk/);
  await scene.see(/The last backup succeeded/);
  await until("a notification", () => /was set up/.test(scene.notices.join()));
  await assertHidden(scene, scene.key.slice(0, 8));
  const again = (await startBackup(scene.ask, page, "another")).text;
  assert.ok(again.includes("already complete") && !again.includes(scene.key));
  assert.equal(Deno.statSync(join(scene.pool.node(1).folder, "backups/plans.json")).mode, 0o100600);
}

async function retention(scene: Scene): Promise<void> {
  const { post, see, id } = scene;
  scene.isReceiverDown = true;
  await post("settings/remove-notify");
  assert.match(await scene.get("/ui/settings"), /former address at 127.0.0.1:\d+ receives changes/);
  await post("backup/edit", { id, keep: "1d" });
  await see(/keeps 7 daily, 4 weekly and 12 monthly runs.*drops to 1 daily runs in 7 days/);
  await scene.send(`DELETE /api/backups/${id}`);
  await scene.pool.node(1).stop();
  scene.isReceiverDown = false;
  await restartAfter(scene, 7 * dayMs);
  await until(
    "the old address to be notified",
    () => /keep only 1 daily/.test(scene.notices.join()),
  );
  assert.match(scene.notices.join(), /notification address was removed/);
  await see(/last backup succeeded.*keeps 1 daily runs.*Back up now/);
  assert.equal((await runsOnDisk(scene)).length, 2, "it caught up, and kept this week's first run");
}

async function restore(scene: Scene): Promise<void> {
  const { post, see, read, id } = scene;
  await destroy(scene, "docs/a");
  await scene.send("PUT /api/files/docs/b", "second b");
  const at = String((await runsOnDisk(scene))[0]);
  await post("backup/restore", { id, at, name: "docs/" });
  await see(/Restored 1 file; kept 1 file with newer changes/);
  assert.deepEqual([await read("docs/a"), await read("docs/b")], ["first a", "second b"]);
  await post("backup/restore", { id, at, name: "docs/b", replaces: "on" });
  await see(/restore of docs\/b succeeded/);
  // Unlike the command, the form needs no option for a file that is still in the trash.
  await scene.send("DELETE /api/files/docs/a");
  await post("backup/restore", { id, at, name: "docs/a" });
  await see(/restore of docs\/a succeeded.*Restored 1 file/);
  assert.equal(await read("docs/a"), "first a");
  assert.equal(await read("docs/b"), "first b");
}

async function interrupt(scene: Scene): Promise<void> {
  const { post, see, id } = scene;
  await scene.send("PUT /api/files/large", randomBytes(3_000_000).toString("hex"));
  await post("backup/edit", { id, rate: "16KiB/s" });
  await post("backup/task", { id, task: "run" });
  await see(/The backup is running.* · [\d.]+/);
  assert.match(await post("backup/task", { id, task: "run" }), /is in use/);
  const lastRunAt = (): number =>
    JSON.parse(Deno.readTextFileSync(join(scene.pool.node(1).folder, "backups/plans.json")))
      .plans[id].lastRunAt;
  const before = lastRunAt();
  await post("backup/task", { id, task: "cancel" });
  assert.equal(lastRunAt(), before, "the next scheduled run is not postponed");
  await see(/A backup has failed.*It was cancelled/);
  await until("a warning", async () => (await problemsOf(scene)).includes("backup_failed"));
  await post("backup/task", { id, task: "run" });
  await post("backup/edit", { id, rate: "" });
  await restartAfter(scene, 0);
  await see(/The last backup succeeded.*Back up now/);
  assert.equal((await runsOnDisk(scene)).length, 3);
}

async function turnOff(scene: Scene): Promise<void> {
  const disk = { kind: "disk", target: "pool", keep: "1d" };
  await remove(scene);
  await until("a notification", () => /turned off/.test(scene.notices.join()));
  assert.match(await scene.tryTarget(disk), /Enter its recovery key/);
  assert.match(await scene.tryTarget({ ...disk, key: scene.key }), /opens the existing backup/);
  await scene.see(/keeps all runs.*drops to 1 daily/);
  await remove(scene);
  assert.equal((await runsOnDisk(scene)).length, 3);
}

async function pruneAfterWeek(scene: Scene): Promise<void> {
  const [, second = 0, third] = (await runsOnDisk(scene)).sort();
  const ports = {
    client: new SkyringClient(scene.url, { token: testToken }),
    output: { say() {}, warn: assert.fail },
    signal: new AbortController().signal,
  } as unknown as BackupPorts;
  const now = second + retentionDelayMs - 1;
  await using locked = await lockBackup(ports, {
    key: join(scene.pool.folder, "key"),
    store: () => folderStore(join(scene.pool.folder, "usb/pool"), undefined),
    isForPrune: true,
    now,
  });
  await pruneBackup(ports, {
    ...locked,
    keep: { d: 1 },
    minAge: { ms: retentionDelayMs, now },
    now,
  });
  assert.deepEqual((await runsOnDisk(scene)).sort(), [second, third]);
}
