// A backup in a folder brings back what was overwritten or deleted, and the people of a lone node.

import assert from "node:assert/strict";
import { join } from "node:path";
import { assertAccess, giveAccess, operate } from "./backup_fixture.ts";
import { LocalPool } from "./local_pool.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { until } from "../e2e/until.ts";
import { withProvider } from "../http/fake_provider.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { timeText } from "../../server/command/terminal.ts";
import { issueDerivedKey } from "../derived_keys.ts";

simulatedTest(
  "a restore brings back an earlier run, and a lone node's users, keys and links",
  async () => {
    await using pool = await LocalPool.start({ nodes: 1 });
    const first = operate(pool);
    const { send, run, read } = first;
    const access = await giveAccess(first);
    const names = ["docs/changed", "docs/deleted", "docs/same", "docs-too"];
    for (const name of names) await send(`PUT /api/files/${name}`, `good ${name}`);
    await run("kv set colour green");
    await run("backup --files-only saved");
    const good = timeText(Date.now());
    await until("the next second", () => timeText(Date.now()) !== good);
    for (const name of ["docs/changed", "docs-too"]) await send(`PUT /api/files/${name}`, "bad");
    await send("DELETE /api/files/docs/deleted");
    await send("DELETE /api/trash");
    await send("PUT /api/files/docs/new", "new");
    await run("kv set colour red");
    await run("backup --files-only saved");
    assert.equal((await run("backup --list saved")).match(/ complete$/gm)?.length, 2);

    const left = await run(`backup --restore --at ${good} saved`, 1);
    assert.match(left, /^restored 0 files.* 3 changed, 1 deleted$.*Add --replace/ms);
    assert.equal(await read("docs/changed"), "bad");
    await run(`rescue saved --at ${good} --folder docs --to then`);
    const rescued = join(pool.folder, "then");
    assert.equal(Deno.readTextFileSync(join(rescued, "docs/deleted")), "good docs/deleted");
    assert.deepEqual([...Deno.readDirSync(rescued)].map(({ name }) => name), ["docs"]);
    assert.match(await run(`rescue saved --at ${good} docs/same --to one`, 2), /with --folder/);

    assert.match(await run("backup --restore saved nothing", 3), /Cannot find nothing/);
    const replaced = await run(`backup --restore --replace --at ${good} saved docs`);
    assert.match(replaced, /^restored 2 files.*; the pool had 1 equal, 1 changed, 1 deleted$/m);
    assert.deepEqual(
      await Promise.all([...names, "docs/new"].map(read)),
      ["good docs/changed", "good docs/deleted", "good docs/same", "bad", "new"],
    );
    const { items } = await send("GET /api/files/docs/changed?view=versions");
    assert.deepEqual(items.map(({ size }: { size: number }) => size), ["bad".length]);

    await send("DELETE /api/access/program");
    const all = await run(`backup --restore --replace --at ${good} saved`);
    assert.match(all, /^restored 1 file, 1 key .*skipped access key program/ms);
    await run("kv get colour colour");
    assert.equal(Deno.readTextFileSync(join(pool.folder, "colour")), "green");

    // The second new pool gets a backup of the first new one.
    let saved = `--at ${good} saved`;
    for (const name of ["second", "third"]) {
      await using next = await LocalPool.start({ nodes: 1 });
      const fresh = operate(next, pool.folder);
      await fresh.run(`backup --restore ${saved}`);
      await assertAccess(fresh, access);
      await fresh.run(`backup --files-only ${saved = name}`);
    }
  },
);

simulatedTest(
  "a folder without encryption never gets the keys of a pool with a secret",
  async () => {
    await using pool = await LocalPool.start({ nodes: 1 });
    const access = await giveAccess(operate(pool));
    const { run, send } = operate(pool);
    assert.match(await run("backup saved", 2), /backup \S*saved --new-key --key-file/);
    assert.throws(() => Deno.statSync(join(pool.folder, "saved")), Deno.errors.NotFound);
    await run("backup --files-only --new-key --key-file key saved", 2);
    await run("backup --files-only saved");
    const files = [...Deno.readDirSync(join(pool.folder, "saved/snapshots"))];
    assert.deepEqual(files.map(({ name }) => name.split(".").at(-1)).sort(), ["own", "records"]);
    assert.match(await run("backup saved", 1), /^backed up .*files were saved, but.*--files-only/s);
    assert.equal((await run("backup --list saved")).match(/ complete$/gm)?.length, 2);
    const health = async () => JSON.stringify(await send("GET /api/health"));
    await until("the report", async () => /backup_failed.*files were saved/.test(await health()));

    await using next = await LocalPool.start({ nodes: 1, flags: ["--secret=the-second-secret"] });
    const fresh = operate(next, pool.folder);
    const missing = await fresh.run("backup --restore saved", 4);
    assert.equal(missing.match(/access keys and links: \d+ records .* --secret-file/g)?.length, 1);
    await next.node(0).stop();
    next.node(0).omitted = ["--secret"];
    await next.node(0).start([`--secret-file=${join(pool.node(0).folder, "secret")}`]);
    await next.settled();
    await fresh.run("backup --restore saved");
    await assertAccess(fresh, access);
  },
);

simulatedTest("a whole-pool restore applies the settings, or lists all that it skips", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const { send, run } = operate(pool);
  const restore = "backup --restore --key-file key vault";
  const settingsOf = async (other: LocalPool) =>
    (await operate(other).send("GET /api/settings")).items.slice(0, 3).map(({ value }) => value);
  await run("user add anna");
  await send("POST /api/users/anna/keys", { label: "laptop" });
  for (const one of ["keep-versions 14d", "versions-share 30%", "replicas 2"]) {
    await run(`settings set ${one} --force`);
  }
  await run("bucket deeds --create --quota 1GB --lock governance:1d");
  await send("PUT /api/files/plan", "the plan");
  await run("backup --new-key --key-file key vault");
  assert.doesNotMatch(await run(restore), /skipped/);

  await using fresh = await LocalPool.start({ nodes: 1, flags: ["--secret=the-second-secret"] });
  assert.match(
    await operate(fresh, pool.folder).run(restore),
    /added the setting keep-versions 14d/,
  );
  assert.deepEqual(await settingsOf(fresh), ["14d", "30%", "2"]);
  assert.doesNotMatch(await operate(fresh, pool.folder).run(restore), /skipped/);

  await using live = await LocalPool.start({ nodes: 1 });
  const other = operate(live, pool.folder);
  await other.run("user add anna");
  await other.run("bucket deeds --create --quota 2GB");
  await other.send("PUT /api/files/deleted", "in the trash");
  await other.send("DELETE /api/files/deleted");
  const defaults = await settingsOf(live);
  const told = await other.run(restore, 1);
  const skipped = [
    "user anna: this pool has a different one",
    'the key "laptop" of user anna',
    "the object lock of bucket deeds",
    "the versioning of bucket deeds",
    "the quota of bucket deeds",
    "the setting keep-versions 14d: this pool keeps 30d",
  ];
  for (const text of skipped) assert.match(told, new RegExp(`skipped ${text}`));
  assert.deepEqual(await settingsOf(live), defaults);

  await run("user remove anna --keep-folder");
  assert.match(await run(restore), /skipped user anna: deleted after the backup/);
});

simulatedTest("a restore says that links and derived keys need the pool's secret", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const { send, run } = operate(pool);
  await send("PUT /api/files/team/plan", "the plan");
  await issueDerivedKey(send, { bucket: "team", rights: "read" });
  const expires = Date.now() + 3_600_000;
  await send("POST /api/links", { kind: "files", names: ["team/plan"], expires });
  await run("backup --files-only saved");
  await run("backup --restore saved");

  await using next = await LocalPool.start({ nodes: 1, flags: ["--secret=the-second-secret"] });
  for (const attempt of ["first", "repeated"]) {
    const text = await operate(next, pool.folder).run("backup --restore saved", 4);
    assert.match(text, /links: 2 records cannot be used without the secret/, attempt);
  }
});

simulatedTest("single sign-on knows its users again in a pool with another secret", async () => {
  await using pool = await LocalPool.start({ nodes: 1, flags: ["--secret=the-first-secret"] });
  await using next = await LocalPool.start({ nodes: 1, flags: ["--secret=the-second-secret"] });
  const teamOf = (endpoint: string) => ({
    endpoint,
    admin: asking(endpoint, { authorization: `Bearer ${testToken}` }),
    stranger: asking(endpoint),
  });
  const team = teamOf(pool.node(0).url);
  await withProvider(team, async ({ logIn }) => {
    const person = { sub: "1", preferred_username: "dora", groups: ["office"] };
    await (await logIn({ person })).ask("PUT /api/files/dora/a", { body: "hers" });
    await operate(pool).run("backup --new-key --key-file key vault");
    await operate(next, pool.folder).run("backup --restore --key-file key vault");
    Object.assign(team, teamOf(next.node(0).url));
    await operate(next).send("PUT /api/sso", { url: team.endpoint });
    const again = await logIn({ person });
    assert.equal(again.me.name, "dora", again.text);
    assert.equal((await again.ask("GET /api/files/dora/a")).text, "hers");
  });
});

simulatedTest("a replacement that a quota refuses adds no kept version", async () => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const { send, run, read } = operate(pool);
  const versions = async () => (await send("GET /api/versions?prefix=docs/a")).items;
  const saved = "x".repeat(1_000);
  await send("PUT /api/buckets/docs", { versioning: "Enabled" });
  await send("PUT /api/files/docs/a", saved);
  await run("backup --files-only saved");
  const [{ id }] = await versions();
  await send("PUT /api/files/docs/a", "later");
  await send(`DELETE /api/versions?name=docs/a&id=${id}`);
  await send("PATCH /api/buckets/docs", { quota: 1_000 });
  const before = await versions();
  assert.match(await run("backup --restore --replace saved docs", 4), /quota/);
  assert.deepEqual(await versions(), before);

  await send("PATCH /api/buckets/docs", { quota: 1_500 });
  await run("backup --restore --replace saved docs");
  assert.equal(await read("docs/a"), saved);
  assert.deepEqual((await versions()).slice(1).map((one) => one.id), [before[0].id, id]);
});
