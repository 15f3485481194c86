// The command line client as a user runs it: a process of its own, against the real HTTP server
// over a pool in memory. What five real nodes do with it is in the cluster test.

import assert from "node:assert/strict";
import { tempFolder } from "../temp_folder.ts";
import { type CommandResult, runSkyring, skyringCommand } from "./built_command.ts";
import { assertSameBytes } from "./content.ts";
import { join } from "node:path";
import { SkyringError } from "../../shared/base/errors.ts";
import { partName } from "../../server/transfer/local/local_name.ts";
import type { Pool } from "../../server/engine/files/pool.ts";
import { createHttpServer } from "../../server/api/http/server.ts";
import { createFixture } from "../http/app_fixture.ts";
import { testToken } from "../http/token_fetch.ts";
import { freePort } from "./free_port.ts";
import { until } from "./until.ts";
import { createFixturePool, type FixturePool } from "../http/fixture_pool.ts";
import { unreadLog } from "../http/test_logs.ts";

const permissions = [
  "--allow-net",
  "--allow-env=SKYRING_*",
  "--ignore-env",
  "--allow-read",
  "--allow-write",
];

interface Bench {
  readonly folder: string;
  readonly pool: FixturePool;
  readonly base: string;
  cli(...args: string[]): Promise<CommandResult>;
  /** Starts without waiting. */
  spawn(...args: string[]): Deno.ChildProcess;
}

async function withServer(
  use: (bench: Bench) => Promise<void>,
  options: { change?: (pool: FixturePool) => Partial<Pool>; hasToken?: boolean } = {},
): Promise<void> {
  const folder = await Deno.makeTempDir({ prefix: "skyring-cli-" });
  await using home = await tempFolder();
  const pool = createFixturePool();
  const port = freePort();
  const { app } = createFixture(
    { port },
    { pool: { ...pool, ...options.change?.(pool) } },
  );
  const server = createHttpServer(
    async (request, connection) => await app.fetch(request, connection),
    {
      host: "127.0.0.1",
      port,
      log: unreadLog,
    },
  );
  await server.start();
  const base = `http://127.0.0.1:${port}`;
  const token: Record<string, string> = options.hasToken === false
    ? {}
    : { SKYRING_TOKEN: testToken };
  const user = { home: home.path, cwd: folder, permissions, env: { SKYRING_NODE: base, ...token } };
  const cli = (...args: string[]) => runSkyring(args, user);
  try {
    await use({ folder, pool, base, cli, spawn: (...args) => skyringCommand(args, user).spawn() });
  } finally {
    await server.stop();
    await Deno.remove(folder, { recursive: true });
  }
}

function randomBytes(length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let at = 0; at < length; at += 65_536) {
    crypto.getRandomValues(bytes.subarray(at, Math.min(length, at + 65_536)));
  }
  return bytes;
}

Deno.test("cli pushes, lists, shows, moves, pulls and removes a file", async () => {
  await withServer(async ({ folder, cli }) => {
    const bytes = randomBytes(3_000_001);
    await Deno.writeFile(join(folder, "a photo.jpg"), bytes);
    const pushed = await cli("push", "a photo.jpg", "trip/día.jpg");
    assert.deepEqual([pushed.code, pushed.err], [0, ""], pushed.err);
    assert.match(pushed.out, /^pushed trip\/día\.jpg {2}3\.00 MB {2}\d of \d copies {2}bafy/);
    assert.match((await cli("ls", "trip/")).out, /^3\.00 MB {2}\d\/\d {2}.* {2}trip\/día\.jpg\n$/);
    const shown = (await cli("stat", "trip/día.jpg")).out;
    assert.match(shown, /size +3\.00 MB \(2\.86 MiB, 3000001 bytes\)\n/);
    assert.match(shown, /copies +\d of \d, over (1 zone|\d zones)\n/);
    const stat = JSON.parse((await cli("stat", "--json", "trip/día.jpg")).out);
    assert.deepEqual([stat.size, stat.blocks], [3_000_001, 3]);
    assert.equal((await cli("mv", "trip/día.jpg", "b.jpg")).code, 0);
    assert.equal((await cli("pull", "b.jpg", "back.jpg")).code, 0);
    assertSameBytes(await Deno.readFile(join(folder, "back.jpg")), bytes);
    assert.match(
      (await cli("rm", "b.jpg")).out,
      /^moved b.jpg to the trash; restore b.jpg --undo \S+ undoes it\n$/,
    );
    assert.deepEqual(JSON.parse((await cli("ls", "--json")).out), { items: [], next: null });
    const names = [...Deno.readDirSync(folder)].map(({ name }) => name).sort();
    assert.deepEqual(names, ["a photo.jpg", "back.jpg"]);
  });
});

Deno.test("cli push -r and pull -r bring a folder back, with links and empty folders", async () => {
  await withServer(async ({ folder, cli, pool }) => {
    await Deno.mkdir(join(folder, "tree/in/ner"), { recursive: true });
    const files: Record<string, Uint8Array> = { "tree/empty": new Uint8Array() };
    for (let index = 0; index < 30; index++) files[`tree/in/${index}`] = randomBytes(index * 997);
    files["tree/in/ner/x y#?.bin"] = randomBytes(300_000);
    for (const [name, bytes] of Object.entries(files)) {
      await Deno.writeFile(join(folder, name), bytes);
    }
    await Deno.symlink("in", join(folder, "tree/link"));
    await Deno.mkdir(join(folder, "tree/nothing"));
    const pushed = await cli("push", "-r", "tree");
    assert.equal(pushed.code, 0, pushed.err);
    assert.match(pushed.out, /^pushed 33 files, /);
    assert.match((await cli("stat", "tree")).out, /^size +33 files/m);
    for (const verb of ["pull", "rm"]) {
      const { code, err } = await cli(verb, "tree");
      assert.deepEqual([code, /tree: it is a folder; use -r/.test(err)], [3, true], err);
    }
    await Deno.mkdir(join(folder, "bad"));
    await Deno.writeTextFile(join(folder, "bad", "bell\x07"), "rings");
    const bad = await cli("push", "-r", "bad");
    assert.deepEqual(
      [bad.code, /bad\/bell\?: .*control character/.test(bad.err)],
      [1, true],
      bad.err,
    );
    assert.match((await cli("ls", "nosuch/")).err, /no name begins with nosuch\//);
    const names = [...Object.keys(files), "tree/link", "tree/nothing/"];
    assert.deepEqual([...pool.files().keys()].sort(), names.sort());
    const pulled = await cli("pull", "-r", "tree/", "back", "--json");
    assert.equal(JSON.parse(pulled.out).items.length, 34, pulled.err);
    assert.equal(await Deno.readLink(join(folder, "back/link")), "in");
    assert.ok((await Deno.stat(join(folder, "back/nothing"))).isDirectory);
    for (const [name, bytes] of Object.entries(files)) {
      const back = await Deno.readFile(join(folder, name.replace(/^tree/, "back")));
      assertSameBytes(back, bytes, name);
    }
    assert.equal((await cli("rm", "-r", "tree", "--quiet")).out, "");
    assert.equal(pool.files().size, 0);
    assert.equal((await cli("pull", "-r", "tree")).code, 3);
  });
});

Deno.test("cli pull goes on with a part of the same content, and with no other", async () => {
  await withServer(async ({ folder, cli }) => {
    const bytes = randomBytes(1_000_000);
    await Deno.writeFile(join(folder, "f"), bytes);
    const { cid } = JSON.parse((await cli("push", "f", "--json")).out);
    for (const [stored, resumed] of [[cid, 599_999], ["bafkother", 0]] as const) {
      await Deno.writeFile(join(folder, partName("g")), bytes.subarray(0, 600_000));
      await Deno.writeTextFile(join(folder, `${partName("g")}.cid`), stored);
      const pulled = JSON.parse((await cli("pull", "f", "g", "--json")).out);
      assert.deepEqual([pulled.resumed, pulled.size], [resumed, 1_000_000]);
      assertSameBytes(await Deno.readFile(join(folder, "g")), bytes);
      await Deno.remove(join(folder, "g"));
    }
    await Deno.writeFile(join(folder, partName("g")), bytes);
    await Deno.writeTextFile(join(folder, `${partName("g")}.cid`), cid);
    assert.equal((await cli("pull", "f", "g")).code, 0);
    assertSameBytes(await Deno.readFile(join(folder, "g")), bytes);
  });
});

Deno.test("cli pull keeps its part when the connection breaks, and never ends short", async () => {
  let broken = true;
  const change = (pool: FixturePool): Partial<Pool> => ({
    openCid: (cid) => {
      if (broken) throw new SkyringError("unavailable", "Cannot go on");
      return pool.openCid(cid);
    },
    open: async (name) => {
      const file = await pool.open(name);
      return {
        ...file,
        read: async function* (range) {
          let sent = 0;
          for await (const chunk of file.read(range)) {
            if (broken && sent > 500_000) throw new SkyringError("unavailable", "Cannot go on");
            yield chunk;
            sent += chunk.length;
          }
        },
      };
    },
  });
  await withServer(async ({ folder, cli }) => {
    const bytes = randomBytes(4_000_000);
    await Deno.writeFile(join(folder, "f"), bytes);
    await cli("push", "f");
    const failed = await cli("pull", "f", "g");
    assert.equal(failed.code, 1);
    assert.match(failed.err, /^skyring: Cannot download f: .*(was lost|received)/m);
    await assert.rejects(Deno.stat(join(folder, "g")), Deno.errors.NotFound);
    broken = false;
    const done = JSON.parse((await cli("pull", "f", "g", "--json")).out);
    assert.ok(done.resumed > 0, `resumed ${done.resumed}`);
    assertSameBytes(await Deno.readFile(join(folder, "g")), bytes);
  }, { change });
});

Deno.test("cli ends with the exit code of what went wrong, in words", async () => {
  const refuse = () =>
    Promise.reject(
      new SkyringError("full", "Cannot store file: no room", { data: { freeBytes: 5_000_000 } }),
    );
  await withServer(async ({ folder, cli }) => {
    const missing = await cli("pull", "nothing");
    assert.deepEqual([missing.code, missing.out], [3, ""]);
    assert.match(missing.err, /^skyring: Cannot find file nothing: it does not exist\n$/);
    await Deno.writeFile(join(folder, "big"), randomBytes(5_000_000));
    const full = await cli("push", "big");
    assert.equal(full.code, 4, full.err);
    assert.match(
      full.err,
      /skyring: Cannot store file: no room \(5\.00 MB free\); free some space or add a node\n/,
    );
    for (const args of [["pul", "x"], ["push"], ["ls", "--jsno"], ["stat", "a/../b"], []]) {
      assert.equal((await cli(...args)).code, 2, args.join(" "));
    }
    assert.match((await cli("pul", "x")).err, /did you mean pull\?/);
    const away = await cli("ls", "--node", "http://127.0.0.1:1");
    assert.deepEqual([away.code, /Cannot reach http/.test(away.err)], [1, true], away.err);
    const asJson = JSON.parse((await cli("stat", "nothing", "--json")).out);
    assert.equal(asJson.error.code, "not_found");
  }, { change: () => ({ push: refuse }) });
});

Deno.test("cli push waits for a pool that is still starting", async () => {
  let refusals = 2;
  const change = (pool: FixturePool): Partial<Pool> => ({
    push: (body, options) =>
      refusals-- > 0
        ? Promise.reject(new SkyringError("not_ready", "Cannot change files: starting"))
        : pool.push(body, options),
  });
  await withServer(async ({ folder, cli, pool }) => {
    await Deno.writeFile(join(folder, "f"), randomBytes(2_000_000));
    const pushed = await cli("push", "f");
    assert.deepEqual([pushed.code, pool.files().get("f")?.size], [0, 2_000_000], pushed.err);
    assert.equal(refusals, -1);
  }, { change });
});

Deno.test("cli without the token is not allowed, with it is", async () => {
  await withServer(async ({ cli }) => {
    const refused = await cli("ls");
    assert.equal(refused.code, 5);
    assert.match(refused.err, /--token/);
    assert.equal((await cli("ls", "--token", testToken)).code, 0);
    assert.equal((await cli("nodes", "--token=wrong")).code, 5);
  }, { hasToken: false });
});

Deno.test("cli mv keeps both files when one of them changed, and overwrites nothing", async () => {
  await withServer(async ({ folder, cli, pool }) => {
    for (const name of ["a", "b"]) {
      await Deno.writeTextFile(join(folder, name), name);
      await cli("push", name);
    }
    const taken = await cli("mv", "a", "b");
    assert.equal(taken.code, 1);
    assert.match(taken.err, /Cannot move onto b: the file exists; --force replaces it/);
    assert.equal(pool.files().size, 2);
    assert.equal((await cli("mv", "--force", "a", "b")).code, 0);
    assert.deepEqual([...pool.files().keys()], ["b"]);
    assert.equal((await cli("pull", "b", "-")).out, "a");
  });
});

Deno.test("cli kv sets, reads, lists and deletes a key", async () => {
  await withServer(async ({ cli }) => {
    assert.deepEqual((await cli("kv", "set", "lamp/día", "on")).out, "set lamp/día  2 B\n");
    assert.equal((await cli("kv", "get", "lamp/día")).out, "on");
    assert.match(
      (await cli("kv", "ls", "lamp/")).out,
      /^ *size .*\n *2 B +text\/plain.* lamp\/día\n$/,
    );
    assert.equal((await cli("kv", "rm", "lamp/día")).code, 0);
    const gone = await cli("kv", "get", "lamp/día");
    assert.deepEqual([gone.code, gone.out], [3, ""], gone.err);
  });
});

Deno.test("cli shows status, nodes and ring", async () => {
  await withServer(async ({ cli }) => {
    assert.match((await cli("status")).out, /^node {7}node-1 of pool skyring/);
    const nodes = await cli("nodes");
    assert.match(nodes.out, /^name .*\nnode-1 +alive .*\nnode-2 +offline /, nodes.err);
    assert.equal(JSON.parse((await cli("nodes", "--json")).out).items.length, 2);
    const ring = await cli("ring");
    assert.match(ring.out, /^position .*successor\n/, ring.err);
    const invite = await cli("invite");
    assert.equal(invite.code, 0, invite.err);
  });
});

Deno.test("cli interrupted in mid-pull exits with 130 and leaves a part to go on with", async () => {
  const held = Promise.withResolvers<void>();
  // A client writes only whole blocks, since it checks them: one of 1 MiB comes before the stop.
  const heldBytes = 1_048_576;
  const change = (pool: FixturePool): Partial<Pool> => ({
    open: async (name) => {
      const file = await pool.open(name);
      return {
        ...file,
        read: async function* (range) {
          yield* file.read({ start: range.start, end: Math.min(range.end, 1_500_000) });
          await held.promise;
          throw new SkyringError("stopped", "Cannot go on");
        },
      };
    },
  });
  await withServer(async ({ folder, cli, spawn }) => {
    await Deno.writeFile(join(folder, "f"), randomBytes(4_000_000));
    await cli("push", "f");
    const child = spawn("pull", "f", "g");
    const part = join(folder, partName("g"));
    const size = () => Deno.stat(part).then((info) => info.size, () => 0);
    await until("the part to grow", async () => await size() >= heldBytes);
    child.kill("SIGINT");
    const { code } = await child.output();
    held.resolve();
    assert.equal(code, 130);
    assert.ok(await size() >= heldBytes);
    assert.match(await Deno.readTextFile(`${part}.cid`), /^bafy/);
  }, { change });
});

Deno.test("cli says what to do when no node answers, and ends with 1", async () => {
  await withServer(async ({ cli }) => {
    const port = freePort();
    const { code, err } = await cli("ls", "--node", `127.0.0.1:${port}`);
    assert.equal(code, 1);
    assert.equal(
      err,
      `skyring: Cannot reach http://127.0.0.1:${port}: no node is listening there\n`,
    );
  });
});

Deno.test("cli ends without a word when its reader has gone", async () => {
  await withServer(async ({ spawn }) => {
    const child = spawn("nodes");
    await child.stdout.cancel();
    const [{ code }, err] = await Promise.all([child.status, new Response(child.stderr).text()]);
    assert.deepEqual([code, err], [141, ""]);
  });
});

Deno.test("export writes a CAR, and import stores the same file from it", () =>
  withServer(async ({ cli, folder, pool }) => {
    const content = new Uint8Array(700_000).map((_, index) => index % 241);
    await Deno.writeFile(join(folder, "a.bin"), content);
    assert.equal((await cli("push", "a.bin")).code, 0);
    const cid = pool.files().get("a.bin")?.cid;
    const exported = await cli("export", "a.bin");
    assert.equal(exported.code, 0, exported.err);
    assert.notEqual((await cli("export", "a.bin")).code, 0, "the file is there already");
    await pool.lose();
    const imported = await cli("import", "a.bin.car", "back/b.bin");
    assert.equal(imported.code, 0, imported.err);
    assert.equal(pool.files().get("back/b.bin")?.cid, cid);
    assert.equal((await cli("import", "a.bin")).code, 1, "not a CAR");
  }));
