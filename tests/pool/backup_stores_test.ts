// Backups to Skyring and to mocks of cloud providers, and what a wrong clock or a reinstall does.

import assert from "node:assert/strict";
import { join } from "node:path";
import * as v from "valibot";
import { BackupKey } from "../../server/backup/packs/backup_key.ts";
import { until } from "../e2e/until.ts";
import { freePort } from "../e2e/free_port.ts";
import { openLine } from "../e2e/cut_line.ts";
import { testToken } from "../http/token_fetch.ts";
import { assertConforms, targetAt, type TestedBucket } from "./backup_conformance.ts";
import { filesIn, operate, type Operator, problemsOf } from "./backup_fixture.ts";
import { startCloudMock } from "./cloud_mock.ts";
import { inProcess, LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

const providers = [
  "Amazon S3",
  "Backblaze B2",
  "Cloudflare R2",
  "Google Cloud Storage",
  "Google Cloud Storage without versioning",
] as const;
const dayMs = 86_400_000;

Deno.test({
  ...inProcess,
  name: "backups work with the stores, clocks and pools that people have",
  async fn(test) {
    await using pool = await LocalPool.start({ nodes: 1 });
    await using otherPool = await LocalPool.start({ nodes: 1 });
    const { folder } = pool;
    const [ours, other] = [operate(pool), operate(otherPool, folder)];
    const step = (name: string, fn: () => Promise<void>) => test.step({ ...inProcess, name, fn });
    await new BackupKey().save(join(folder, "key"));
    await step("a reinstalled pool", () => tryOtherPool({ ours, other }));
    for (const provider of providers) {
      await step(`a mock of ${provider}`, async () => {
        await using mock = startCloudMock(provider);
        await assertConforms(mock, { ours, folder });
      });
    }
    await step("Skyring", async () => assertConforms(await bucketIn(other), { ours, folder }));
    await ours.send("PUT /api/files/note", "text");
    await step("refusals name their cause", () => tryRefusals({ ours, folder }));
    await step("an address in the wrong form gets advice", async () => {
      assert.match(await ours.run("backup --forget s3://anna/pool", 2), /write https:\/\/HOST/);
      Deno.writeTextFileSync(join(folder, "unused"), "unused");
      const url = ours.url.replace("http:", "https:");
      const line = `backup --list --key-file key --id a --secret-file unused ${url}/b`;
      assert.match(await ours.run(line, 1), /not support TLS; try http:/);
    });
    await step("a clock that was ahead", () => tryFutureRun({ ours, folder }));
    await step("a clock that is behind", () => tryClockBehind({ ours, folder }));
    await step("a schedule outlasts its node", async () => {
      await using line = await openLine(ours.url);
      line.isCut = true;
      const stop = new AbortController();
      const words = "backup --every 1s --key-file key scheduled".split(" ");
      Deno.mkdirSync(join(folder, "scheduled"));
      const service = runVerb(words, { url: line.url, token: testToken, folder, stop });
      await until("two attempts", () => line.broken >= 5).finally(() => line.isCut = false);
      const hasRun = async () => /scheduled.*"done"/.test(await reportsOf(ours));
      await until("a run", hasRun).finally(() => stop.abort());
      assert.match((await service).text, /Cannot reach/);
    });
  },
});

async function reportsOf({ send }: Operator): Promise<string> {
  return JSON.stringify(await send("GET /api/backups"));
}

async function bucketIn({ run, send, url }: Operator): Promise<TestedBucket> {
  await run("bucket anna --create --trash 0");
  const keyOf = async (flags: string) => JSON.parse(await run(`access ${flags}anna --json`));
  const { id, secret } = await keyOf("--append-only ");
  return {
    url: `${url}/anna`,
    key: await keyOf(""),
    restricted: {
      id,
      secret,
      code: 1,
      says: /permission s3:DeleteObject.*has delete permission/,
      onlyAdds: true,
    },
    async storedBytes() {
      const { items } = await send("GET /api/files?prefix=anna/");
      return items.reduce((sum: number, { size }: { size: number }) => sum + size, 0);
    },
    setFull: (isFull) => run(`bucket anna --quota ${isFull ? "1kB" : "1GB"} --force`),
  };
}

async function tryRefusals({ ours, folder }: { ours: Operator; folder: string }): Promise<void> {
  const { run } = ours;
  await using mock = startCloudMock("Amazon S3");
  const { state, url } = mock;
  const target = targetAt(url, { key: mock.key, folder });
  state.isBucketHost = true;
  assert.match(await run(`backup ${target}`, 2), /write https:\/\/HOST\/BUCKET/);
  assert.equal(await mock.storedBytes(), 0);
  Object.assign(state, { isBucketHost: false, token: "session" });
  assert.match(await run(`backup ${target}`, 5), /temporary credentials have expired/);
  const credentials = { AccessKeyId: "temporary", SecretAccessKey: mock.key.secret };
  const text = JSON.stringify({ ...credentials, SessionToken: state.token });
  Deno.writeTextFileSync(join(folder, "session.json"), text);
  await run(`backup --key-file key --secret-file session.json ${url}/pool`);
  state.token = null;
  Deno.writeTextFileSync(join(folder, "quoted"), `"${mock.key.secret}"\n`);
  const pasted = ["--key-file=key ", `--id=“${mock.key.id}\u200b”`, "--secret-file= quoted"];
  const place = { url: ours.url, token: testToken, folder };
  const listed = await runVerb(["backup", "--list", ...pasted, ` "${url}/pool"`], place);
  assert.equal(listed.code, 0, listed.text);
  assert.match(await run(`backup ${target.replace("--id ", "--id “")}`, 2), /Cannot use --id/);
  state.refusal = "RequestTimeTooSkewed";
  assert.match(await run(`backup ${target}`, 1), /clock differs from the store's/);
  Object.assign(state, { refusal: undefined, isArchived: true });
  assert.match(await run(`backup ${target}`), /backed up.*archive storage class/s);
  for (const flag of ["--check", "--restore"]) {
    assert.match(await run(`backup ${flag} ${target}`, 1), /archive storage class/);
  }
  state.isArchived = false;

  const restricted = targetAt(url, { key: mock.restricted, folder });
  const warned = await run(`backup --keep 1y ${restricted}`);
  assert.match(
    warned,
    /Cannot protect.*until a lifecycle rule.*pruned 1 run, freed 0.*kept 1 more/s,
  );
  await run(`backup --prune --keep 1 ${target}`);
  assert.deepEqual(await problemsOf(ours), ["backup_failed"], "the key is still too weak");
  await run(`backup --forget ${url}/pool`);
}

async function tryOtherPool({ ours, other }: Record<"ours" | "other", Operator>): Promise<void> {
  for (const name of ["a", "b", "c"]) await other.send(`PUT /api/files/old/${name}`, name);
  const prune = "backup --prune --keep 1 --key-file key pruned";
  for (const _ of [1, 2, 3]) await other.run("backup --key-file key pruned");
  assert.match(await ours.run(prune, 1), /3 files from another pool.*--force/, "an empty pool");
  await ours.send("PUT /api/files/hello", "a test of the new pool");
  assert.match(await ours.run(prune, 1), /3 files from another pool.*--force/);
  assert.match(await ours.run(`${prune.replace("1", "2")} --force`), /pruned 1 run/);
  for (const target of ["--key-file key reinstalled", "--files-only reinstalled-plain"]) {
    await other.run(`backup ${target}`);
    assert.match(await ours.run(`backup ${target}`, 1), /3 files from another pool.*--restore/);
    await ours.run(`backup --forget ${target.split(" ").at(-1)}`);
  }
  await ours.run("backup --force --keep 1 --key-file key reinstalled", 2);
  await ours.run("backup --force --key-file key reinstalled");
  const refused = await ours.run("backup --prune --keep 1 --key-file key reinstalled", 1);
  assert.match(refused, /shrunk from 3 to 1/);
  const said = await ours.run("backup --restore --key-file key reinstalled", 1);
  const [, at] = /far more files: 3.*--at (\S+)/.exec(said) ?? assert.fail(said);
  assert.ok(Date.parse(at ?? "") <= Date.now());
  await ours.run("backup --restore reinstalled-plain");
  await ours.run("backup --files-only reinstalled-plain");
  assert.match(await ours.run(prune), /pruned 1 run/, "a restored pool needs no --force");
  for (const line of ["rm -r old", "rm hello", "backup --forget reinstalled"]) await ours.run(line);
  await ours.send("DELETE /api/trash");
}

async function tryFutureRun({ ours, folder }: { ours: Operator; folder: string }): Promise<void> {
  const { run, send } = ours;
  const target = "--key-file key ahead";
  await run(`backup ${target}`);
  const key = BackupKey.read(join(folder, "key"));
  const [{ name } = assert.fail()] = Deno.readDirSync(join(folder, "ahead/runs"));
  const bytes = Deno.readFileSync(join(folder, "ahead/runs", name));
  const document = key.openDocument(`runs/${name}`, { bytes, shape: v.unknown() });
  const future = `runs/${new Date(Date.now() + 400 * dayMs).toISOString().replaceAll(":", "")}`;
  Deno.writeFileSync(join(folder, "ahead", future), key.sealDocument(future, document));
  await send("PUT /api/files/note", "later");
  assert.match(await run(`backup --keep 1 ${target}`), /1 run dated in the future.*pruned 1 run/s);
  const { items } = JSON.parse(await run(`backup --list --json ${target}`));
  assert.deepEqual(items.map(({ at }: { at: number }) => at > Date.now()), [false, true]);
  await run(`rescue ${target} --folder note --to latest`);
  assert.equal(Deno.readTextFileSync(join(folder, "latest/note")), "later");

  const options = { hostname: "127.0.0.1", port: freePort(), onListen: () => undefined };
  await using _behind = Deno.serve(options, async ({ url, method, headers }) => {
    const answer = await fetch(ours.url + new URL(url).pathname, { method, headers });
    const date = new Date(Date.now() - 3 * dayMs).toUTCString();
    return new Response(await answer.text() || null, { status: answer.status, headers: { date } });
  });
  const place = { url: `http://127.0.0.1:${options.port}`, token: testToken, folder };
  const { code, text } = await runVerb(`backup ${target}`.split(" "), place);
  assert.deepEqual([code, /clock is 3 days ahead of the pool's/.test(text)], [1, true], text);
}

/** The pool's clock is three days later, and so is the last run. */
async function tryClockBehind({ ours, folder }: { ours: Operator; folder: string }): Promise<void> {
  const options = { hostname: "127.0.0.1", port: 0, onListen: () => undefined };
  await using ahead = Deno.serve(options, async (request) => {
    const { method, headers, url } = request;
    const [{ pathname, search }, body] = [new URL(url), request.body && await request.bytes()];
    const answer = await fetch(ours.url + pathname + search, { method, headers, body });
    const changed = new Headers(answer.headers);
    changed.set("date", new Date(Date.now() + 3 * dayMs).toUTCString());
    return new Response(answer.body, { status: answer.status, headers: changed });
  });
  const place = { url: `http://127.0.0.1:${ahead.addr.port}`, token: testToken, folder };
  const run = async (line: string) => {
    const { code, text } = await runVerb(line.split(" "), place);
    return assert.equal(code, 0, text), text;
  };
  await run("backup --files-only behind");
  const stamp = new Date(Date.now() + 2 * dayMs).toISOString().replaceAll(":", "");
  const first = filesIn(join(folder, "behind")).find((path) => path.endsWith(".records")) ?? "";
  for (const ending of [".records", ".own"]) {
    Deno.copyFileSync(first.replace(/\.records$/, ending), join(first, "..", stamp + ending));
  }
  for (const text of ["one", "two", "three"]) {
    await ours.send("PUT /api/files/note", text);
    assert.match(await run("backup --files-only behind"), /behind the pool's/);
  }
  assert.equal(JSON.parse(await ours.run("backup --list --json behind")).items.length, 5);
  await ours.send("PUT /api/files/note", "overwritten");
  assert.doesNotMatch(await run("backup --restore --replace behind"), /future/);
  assert.equal(await ours.read("note"), "three");
}
