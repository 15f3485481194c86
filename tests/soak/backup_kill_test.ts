// A pool with users, locked versions and a code is backed up to a second pool and to SeaweedFS. The
// command is killed after each request that changes the bucket, in a run and in a prune. At last
// all nodes are deleted, and the key and the bucket give every kept run back.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readdirSync } from "node:fs";
import { createServer, request } from "node:http";
import { join, relative } from "node:path";
import { timeText } from "../../server/command/terminal.ts";
import { freePort } from "../e2e/free_port.ts";
import { checkout } from "../e2e/node_child.ts";
import { sdkClient } from "../e2e/s3_sdk.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { assertAccess, giveAccess, operate, type Operator } from "../pool/backup_fixture.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";

const login = { id: "backup-key", secret: "the-secret-of-the-store" };
const Bucket = "offsite";

interface Trial {
  readonly ours: Operator;
  readonly folder: string;
  readonly endpoint: string;
  /** The files of each run, by its time. Runs that are not listed have `latest`. */
  readonly runs: Map<string, Readonly<Record<string, string>>>;
  readonly latest: Record<string, string>;
}

Deno.test({
  ...inProcess,
  name: "a backup to a second pool survives kill -9 at each step",
  async fn() {
    const flags = [`--access-key=${login.id}`, `--secret-key=${login.secret}`];
    await using friend = await LocalPool.start({ nodes: 1, flags });
    await operate(friend).run(`bucket ${Bucket} --create --versioning on`);
    await killAndRestore(friend.node(0).url);
  },
});

Deno.test({
  ...inProcess,
  ...needing(["weed"], "a backup to SeaweedFS survives kill -9 at each step"),
  async fn() {
    const folder = await Deno.makeTempDir();
    const [port, config] = [freePort(), join(folder, "s3.json")];
    const credentials = [{ accessKey: login.id, secretKey: login.secret }];
    const identities = [{ name: "backup", credentials, actions: ["Admin"] }];
    Deno.writeTextFileSync(config, JSON.stringify({ identities }));
    const ports = ["master", "volume", "filer"]
      .flatMap((part) => [`-${part}.port=${freePort()}`, `-${part}.port.grpc=${freePort()}`]);
    const args = [
      ...["server", `-dir=${folder}`, "-ip=127.0.0.1", "-master.telemetry=false", ...ports],
      ...["-master.volumeSizeLimitMB=512", "-volume.max=64", "-s3", `-s3.config=${config}`],
      ...[`-s3.port=${port}`, `-s3.port.grpc=${freePort()}`, "-s3.port.iceberg=0"],
    ];
    const weed = new Deno.Command("weed", { args, cwd: folder, stdout: "null", stderr: "null" })
      .spawn();
    const endpoint = `http://127.0.0.1:${port}`;
    const s3 = sdkClient({ endpoint, ...login });
    try {
      const create = () => s3.send(new sdk.CreateBucketCommand({ Bucket })).catch(() => false);
      await until("SeaweedFS", create);
      await killAndRestore(endpoint);
    } finally {
      s3.destroy();
      weed.kill("SIGKILL");
      await weed.status;
      await Deno.remove(folder, { recursive: true });
    }
  },
});

async function killAndRestore(endpoint: string): Promise<void> {
  await using pool = await LocalPool.start({ nodes: 3 });
  const { folder } = pool;
  const trial: Trial = { ours: operate(pool), folder, endpoint, runs: new Map(), latest: {} };
  const { ours } = trial;
  Deno.writeTextFileSync(join(folder, "secret"), login.secret);
  const access = await giveAccess(ours);
  await ours.run("bucket vault --create --lock compliance:1");
  await ours.run("policy vault 2+1 --force");
  await makeEarlierRuns(trial);
  let steps = 0;
  while (await isKilledAt(trial, ++steps)) {
    const target = targetAt(endpoint, steps);
    await assertRuns(trial, target);
    await ours.run(`backup --keep 2 ${target}`);
    await assertRuns(trial, target);
  }
  console.log(`killed at ${steps - 1} steps`);
  assert.ok(steps > 12);
  const versions = (one: Operator) => one.send("GET /api/versions?prefix=vault/");
  const before = await versions(ours);
  for (const node of pool.running) await node.stop();
  for (const node of pool.nodes) await Deno.remove(node.folder, { recursive: true });
  const target = targetAt(endpoint, steps);
  for (const at of await runsOf(trial, target)) {
    await using next = await LocalPool.start({ nodes: 3 });
    const fresh = operate(next, folder);
    await fresh.run(`backup --restore --at ${at} ${target}`);
    await assertAccess(fresh, access);
    const files = trial.runs.get(at) ?? trial.latest;
    for (const name of ["gone", "new", "stays", "vault/deed"]) {
      assert.ok(await fresh.read(name) === files[name], `${name} of ${at}`);
    }
    assert.deepEqual(await versions(fresh), before);
    assert.equal((await fresh.send("GET /api/files/vault/deed?view=info")).need, 2);
  }
}

/** The next prune must delete one whole pack and rewrite another. The next run fills two. */
async function makeEarlierRuns(trial: Trial): Promise<void> {
  const { ours, latest, runs } = trial;
  const put = (name: string, bytes: number) =>
    ours.send(`PUT /api/files/${name}`, latest[name] = randomBytes(bytes / 2).toString("hex"));
  const backUp = async (flags = "") => {
    await ours.run(`backup ${flags}--key-file key first`);
    const at = (await runsOf(trial, "--key-file key first")).at(-1) ?? "";
    runs.set(at, { ...latest });
    await until("the next second", () => timeText(Date.now()) !== at);
  };
  await put("gone", 4_000_000);
  await put("stays", 100_000);
  await put("vault/deed", 1_200_000);
  await put("vault/deed", 1_200_000);
  await backUp("--new-key ");
  await put("gone", 1_000_000);
  await backUp();
  await ours.send("DELETE /api/files/gone");
  await ours.send("DELETE /api/trash");
  delete latest["gone"];
  await backUp();
  await put("new", 18_000_000);
}

function targetAt(endpoint: string, step: number): string {
  return `--key-file key --id ${login.id} --secret-file secret ${endpoint}/${Bucket}/${step}`;
}

async function runsOf({ ours }: Trial, target: string): Promise<string[]> {
  const { items } = JSON.parse(await ours.run(`backup --list --json ${target}`));
  return items.map(({ at }: { at: number }) => timeText(at));
}

async function assertRuns(trial: Trial, target: string): Promise<void> {
  const times = await runsOf(trial, target);
  assert.ok(times.length >= 2);
  const out = join(trial.folder, "out");
  for (const at of times) {
    await trial.ours.run(`rescue --versions --at ${at} ${target} --to out`);
    for (const [name, text] of Object.entries(trial.runs.get(at) ?? trial.latest)) {
      assert.ok(Deno.readTextFileSync(join(out, name)) === text, `${name} of ${at}`);
    }
    await Deno.remove(out, { recursive: true });
  }
}

/** Copies the earlier runs to a new prefix, and backs up there. @returns false if that has ended */
async function isKilledAt({ ours, folder, endpoint }: Trial, step: number): Promise<boolean> {
  const [s3, first] = [sdkClient({ endpoint, ...login }), join(folder, "first")];
  for (const entry of readdirSync(first, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const path = join(entry.parentPath, entry.name);
    const [Key, Body] = [`${step}/${relative(first, path)}`, Deno.readFileSync(path)];
    await s3.send(new sdk.PutObjectCommand({ Bucket, Key, Body }));
  }
  s3.destroy();
  let changes = 0;
  const proxy = createServer((asked, told) => {
    const { method, headers, url } = asked;
    const passed = request(`${endpoint}${url}`, { method, headers }, (answer) => {
      if (["PUT", "DELETE"].includes(method ?? "") && ++changes === step) child.kill("SIGKILL");
      answer.pipe(told.writeHead(answer.statusCode ?? 500, answer.headers));
    });
    passed.on("error", () => told.destroy());
    asked.on("error", () => passed.destroy()).pipe(passed);
  });
  const port = freePort();
  await new Promise<void>((listens) => proxy.listen(port, "127.0.0.1", listens));
  const line = `backup --quiet --keep 2 ${targetAt(`http://127.0.0.1:${port}`, step)}`;
  const child = new Deno.Command(Deno.execPath(), {
    args: ["run", "--quiet", "-A", "--no-check", "server/apps/cli/main.ts", ...line.split(" ")],
    cwd: checkout,
    env: { SKYRING_CWD: folder, SKYRING_NODE: ours.url, SKYRING_TOKEN: testToken },
  }).spawn();
  const { code, signal } = await child.status;
  proxy.closeAllConnections();
  proxy.close();
  assert.ok(code === 0 || signal === "SIGKILL");
  return signal === "SIGKILL";
}
