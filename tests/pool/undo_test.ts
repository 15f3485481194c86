// A mass change on three real nodes that are 70 % full: the warning, the hold, and the undo.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { signS3 } from "./stories/visitor.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { randomBytes } from "../../server/platform/work/random.ts";

const [count, fileBytes, capacity] = [60, 350_000, 30_000_000];

/** All files below a folder, with bytes, date and mode. */
function treeOf(root: string, below = ""): Record<string, unknown> {
  const entries = [...Deno.readDirSync(join(root, below))].flatMap(({ name, isDirectory }) => {
    const path = join(below, name);
    if (name.startsWith(".skyring")) return [];
    if (isDirectory) return Object.entries(treeOf(root, path));
    const { mtime, mode } = Deno.statSync(join(root, path));
    const bytes = createHash("sha256").update(Deno.readFileSync(join(root, path))).digest("hex");
    return [[path, { bytes, mtime: mtime?.getTime(), mode }] satisfies [string, unknown]];
  });
  return Object.fromEntries(entries);
}

/** Syncs a tree of files into the pool. @returns it, and the ways to the pool, each by its node */
async function filled(pool: LocalPool) {
  const [first, second, third] = [pool.node(0), pool.node(1), pool.node(2)];
  const run = (...words: string[]) =>
    runVerb(words, { url: third.url, token: testToken, folder: pool.folder });
  const cli = async (...words: string[]) => {
    const { code, text } = await run(...words);
    assert.equal(code, 0, `${words.join(" ")}: ${text}`);
    return text;
  };
  const local = join(pool.folder, "docs");
  const names = Array.from({ length: count }, (_, at) => `part ${at % 3}/file-${at}.bin`);
  for (const [at, name] of names.entries()) {
    Deno.mkdirSync(join(local, name, ".."), { recursive: true });
    Deno.writeFileSync(join(local, name), randomBytes(fileBytes), {
      mode: 0o640 + at % 2 * 0o100,
    });
    Deno.utimeSync(join(local, name), 1e9 + at, 1e9 + at);
  }
  const whole = treeOf(local);
  await cli("sync", "--once", "docs", "docs");
  const key = await first.json("/api/access", {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: "{}",
  });
  const s3 = async (method: string, name: string, body?: Uint8Array<ArrayBuffer>) => {
    const url = new URL(`${first.url}/docs/${name}`);
    const given = { "x-amz-content-sha256": "UNSIGNED-PAYLOAD" };
    const headers = { ...given, ...signS3(url, { method, headers: given, key }) };
    const answer = await fetch(url, { method, headers, body: body ?? null });
    return { status: answer.status, text: await answer.text() };
  };
  const dav = async (method: string, name: string, init: RequestInit = {}) => {
    const headers = { authorization: `Basic ${btoa(`me:${testToken}`)}`, ...init.headers };
    const answer = await fetch(`${second.url}/dav/docs/${name}`, { ...init, method, headers });
    assert.ok(answer.ok, `${method} ${name}: ${await answer.text()}`);
  };

  return { run, cli, s3, dav, key, local, names, whole };
}

/** Replaces, renames and deletes all files. */
async function damage(
  pool: LocalPool,
  { cli, s3, dav, local, names }: Awaited<ReturnType<typeof filled>>,
): Promise<void> {
  for (const name of names.slice(0, 10)) {
    assert.equal((await s3("PUT", name, new Uint8Array(randomBytes(1_000)))).status, 200);
  }
  for (const name of names.slice(10, 35)) assert.equal((await s3("DELETE", name)).status, 204);
  for (const name of names.slice(35, 45)) {
    const destination = encodeURI(`${pool.node(1).url}/dav/docs/${name}.locked`);
    await dav("MOVE", name, { headers: { destination } });
    await dav("PUT", `${name}.locked`, { body: "junk" });
  }
  for (const name of names.slice(45, 50)) Deno.writeTextFileSync(join(local, name), "junk");
  for (const name of names.slice(50, 55)) {
    Deno.renameSync(join(local, name), join(local, `${name}.x`));
  }
  for (const name of names.slice(55)) Deno.removeSync(join(local, name));
  await cli("sync", "--once", "--force", "docs", "docs");
}

simulatedTest(
  "a mass change by S3, WebDAV and sync is told, held in a full pool, and undone",
  async (test) => {
    await using pool = await LocalPool.start({ nodes: 3, flags: [`--capacity=${capacity}`] });
    const given = await filled(pool);
    const { run, cli, s3, key, local, names, whole } = given;
    await damage(pool, given);

    let place = "";
    await test.step("each node says how many files, where, and by which key", async () => {
      const told = RegExp(
        `^35 files in docs/ were replaced or deleted since .* by key ${key.id.slice(0, 20)}.*\n` +
          "25 files in docs/ were replaced, renamed or deleted since .* by the admin token",
      );
      for (const node of pool.nodes) {
        let changes: { code: string; message: string; action: string }[] = [];
        const messages = () => changes.map(({ message }) => message).join("\n");
        await until("the two notices", async () => {
          changes = (await node.json("/api/health")).problems;
          changes = changes.filter(({ code }) => code === "mass_change");
          return told.test(messages());
        }, { detail: messages });
        place = /skyring restore .*?(docs\/@[^\s`]+)/.exec(changes[0]?.action ?? "")?.[1] ?? "";
      }
    });

    await test.step("a full pool says why it refuses, and the trash says what is held", async () => {
      let answer = { status: 200, text: "" };
      for (let left = 100; left > 0 && answer.status === 200; left--) {
        answer = await s3("PUT", names[0] ?? "", new Uint8Array(randomBytes(1_000_000)));
      }
      assert.equal(answer.status, 507);
      assert.match(answer.text, /held after a mass change/);
      const { items } = JSON.parse(await cli("trash", "--json", "docs"));
      // The 30 deleted files, and those of the 15 renamed ones that came after the hold began.
      assert.ok(items.length >= 30 && items.every(({ isHeld }: { isHeld: boolean }) => isHeld));
    });

    await test.step("the folder is listed and downloaded as it was", async () => {
      assert.equal(JSON.parse(await cli("ls", "--json", place)).items.length, count);
      assert.match(await cli("ls", "docs@2h"), /write docs\/@2h/);
      assert.match(await cli("ls", "docs/@2999-01-01"), /in the future/);
      await cli("download", "-r", place, "copy");
      assert.deepEqual(treeOf(join(pool.folder, "copy")), whole);
    });

    await test.step("a restore brings back bytes, dates and modes, also to sync", async () => {
      assert.match(await cli("restore", "--dry-run", place), /renamed +15 files/);
      assert.match((await run("restore", place)).text, /Nothing was restored/);
      assert.match(await cli("restore", "--force", place), /restored 60 files\n/);
      await cli("sync", "--once", "docs", "docs");
      assert.deepEqual(treeOf(local), whole);
      assert.match(await cli("holds"), /undone/);
      await cli("holds", "--accept", "docs", "--always");
      assert.match(await cli("bucket", "docs"), /hold +off/);
      assert.deepEqual((await pool.node(0).json("/api/holds")).items, []);
    });
  },
);
