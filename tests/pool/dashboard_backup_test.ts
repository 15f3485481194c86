// The rules of backups that a node runs. The forms go to n0, and n1 runs the backups.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { pruneBackup } from "../../server/backup/backup_prune.ts";
import { lockBackup } from "../../server/backup/backup_target.ts";
import type { BackupPorts } from "../../server/backup/backup_ports.ts";
import { folderStore } from "../../server/backup/packs/folder_store.ts";
import { retentionDelayMs } from "../../shared/backup/backup_plan.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { until } from "../e2e/until.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { destroy, operate, problemsOf } from "./backup_fixture.ts";
import { inProcess, LocalPool } from "./local_pool.ts";

type Fields = Record<string, string>;
type Scene = ReturnType<typeof sceneOf>;

const dayMs = 86_400_000;
const schedule = { everyMs: String(dayMs), keep: "7d,4w,12mo" };

Deno.test({
  ...inProcess,
  name: "the admin token cannot destroy a dashboard backup, read its key, or change it silently",
  async fn(test) {
    await using pool = await LocalPool.start({ nodes: 1 });
    await Deno.mkdir(join(pool.folder, "usb"));
    await pool.add([`--backup-folder=${join(pool.folder, "usb")}`]);
    await pool.settled();
    const scene = sceneOf(pool);
    await using receiver = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      async (request) => {
        const { event, detail } = await request.json();
        if (scene.isReceiverDown) return new Response(null, { status: 500 });
        if (event === "backup_changed") scene.notices.push(detail);
        return new Response();
      },
    );
    await scene.post("settings/notify", { url: `http://127.0.0.1:${receiver.addr.port}/` });
    const onDisk = [badTargets, setUp, retention, restore, interrupt, turnOff, pruneAfterWeek];
    for (const step of [reminder, ...onDisk, friend]) {
      if (!await test.step(step.name, () => step(scene))) break;
    }
  },
});

function sceneOf(pool: LocalPool) {
  const ask = asking(pool.node(0).url, { authorization: `Bearer ${testToken}` });
  const get = async (path: string): Promise<string> => (await ask(`GET ${path}`)).text;
  const post = async (path: string, fields: Fields = {}): Promise<string> => {
    const body = new URLSearchParams({ node: pool.node(1).running.id, ...schedule, ...fields });
    return (await ask(`POST /ui/${path}`, { body })).text;
  };
  const see = (pattern: RegExp): Promise<true> => {
    let text = "";
    const read = async () => text = (await get("/ui/part/backup")).replace(/<[^>]*>/g, "");
    return until(String(pattern), async () => pattern.test(await read()), { detail: () => text });
  };
  const state = { id: "", key: "", notices: [] as string[], isReceiverDown: false };
  return { ...operate(pool), ...state, pool, get, post, see };
}

/** Creates a backup through the two-step form, and stores its ID and recovery key in `scene`. */
async function create(scene: Scene, fields: Fields): Promise<{ page: string; draft: string }> {
  const page = await scene.post("backup/new", fields);
  const [, draft = ""] = /name="draft" value="(.*?)"/.exec(page) ?? assert.fail(page);
  scene.key = /(\w{8}-){7}\w{8}/.exec(page)?.[0] ?? "";
  assert.match(
    await scene.post("backup/create", { draft, key: "0".repeat(64) }),
    /not its recovery/,
  );
  assert.deepEqual(await reportsOf(scene), []);
  assert.equal(await scene.post("backup/create", { draft, key: scene.key.toUpperCase() }), "");
  // Node n1 waits at most a second for n0 to receive the backup's report.
  scene.id = await until("the report", async () => (await reportsOf(scene))[0]?.id);
  await Deno.writeTextFile(join(scene.pool.folder, "key"), scene.key);
  await scene.see(/Back up now/);
  return { page, draft };
}

async function remove(scene: Scene): Promise<void> {
  await scene.post("backup/remove", { id: scene.id });
  await until("the report's removal", async () => (await reportsOf(scene)).length === 0);
}

async function reportsOf(scene: Scene): Promise<{ id: string }[]> {
  return (await scene.send("GET /api/backups")).items;
}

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
  await pool.settled();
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

async function badTargets({ post, pool, url }: Scene): Promise<void> {
  await Deno.mkdir(join(pool.folder, "usb-other"));
  await Deno.symlink(join(pool.folder, "usb-other"), join(pool.folder, "usb/link"));
  const cases: [Fields, RegExp][] = [
    [{ target: "../usb-other" }, /only use folders inside/],
    [{ target: "link/pool" }, /only use folders inside/],
    [{ node: pool.node(0).running.id }, /without --backup-folder/],
    [{ kind: "s3", target: join(pool.folder, "usb-other") }, /write https:/],
    [{ kind: "s3", target: `${url}/bucket` }, /part of this pool/],
    [{ keep: "3" }, /keep.* is not valid/],
    [{ rate: "fast" }, /such as 2MB/],
  ];
  for (const [fields, why] of cases) {
    assert.match(await post("backup/new", { kind: "disk", target: "pool", ...fields }), why);
  }
  assert.deepEqual([...Deno.readDirSync(join(pool.folder, "usb-other"))], []);
}

async function setUp(scene: Scene): Promise<void> {
  const { page, draft } = await create(scene, { kind: "disk", target: "pool" });
  assert.match(page, /on the same disk/);
  await scene.see(/The last backup succeeded/);
  await until("a notification", () => /was set up/.test(scene.notices.join()));
  await assertHidden(scene, scene.key.slice(0, 8));
  const again = await scene.post("backup/create", { draft });
  assert.ok(again.includes("already complete") && !again.includes(scene.key));
  assert.equal(Deno.statSync(join(scene.pool.node(1).folder, "backups/plans.json")).mode, 0o100600);
}

async function assertHidden({ get, id, pool }: Scene, secret: string): Promise<void> {
  const pages = ["backup", `backup/edit?id=${id}`, `node/log?node=${pool.node(1).running.id}`];
  for (const path of [...pages.map((one) => `/ui/${one}`), "/api/backups", "/api/records"]) {
    assert.ok(!(await get(path)).includes(secret), path);
  }
}

async function retention(scene: Scene): Promise<void> {
  const { post, see, id } = scene;
  scene.isReceiverDown = true;
  await post("settings/notify/remove");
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
  assert.equal(await read("docs/b"), "first b");
}

async function interrupt(scene: Scene): Promise<void> {
  const { post, see, id } = scene;
  await scene.send("PUT /api/files/large", randomBytes(3_000_000).toString("hex"));
  await post("backup/edit", { id, rate: "16KiB/s" });
  await post("backup/start", { id });
  await see(/The backup is running.* · [\d.]+/);
  assert.match(await post("backup/start", { id }), /is in use/);
  const lastRunAt = (): number =>
    JSON.parse(Deno.readTextFileSync(join(scene.pool.node(1).folder, "backups/plans.json")))
      .plans[id].lastRunAt;
  const before = lastRunAt();
  await post("backup/cancel", { id });
  assert.equal(lastRunAt(), before, "the next scheduled run is not postponed");
  await see(/A backup has failed.*It was cancelled/);
  await until("a warning", async () => (await problemsOf(scene)).includes("backup_failed"));
  await post("backup/start", { id });
  await post("backup/edit", { id, rate: "" });
  await restartAfter(scene, 0);
  await see(/The last backup succeeded.*Back up now/);
  assert.equal((await runsOnDisk(scene)).length, 3);
}

async function turnOff(scene: Scene): Promise<void> {
  const disk = { kind: "disk", target: "pool", keep: "1d" };
  await remove(scene);
  await until("a notification", () => /turned off/.test(scene.notices.join()));
  assert.match(await scene.post("backup/new", disk), /Enter its recovery key/);
  await create(scene, { ...disk, key: scene.key });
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
  await pruneBackup(ports, { ...locked, keep: { d: 1 }, keptAgeMs: retentionDelayMs, now });
  assert.deepEqual((await runsOnDisk(scene)).sort(), [second, third]);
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
  const body = new URLSearchParams({ flag: "keep", value: "0s" });
  const refused = await other.node(0).fetch("/ui/node/settings", { method: "POST", body });
  assert.match(await refused.text(), /Cannot change keep: bucket backup has object lock/);
  const { page } = await create(scene, {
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
