// A saved login goes only to its own pool, and keeps working when that pool's secret changes.

import assert from "node:assert/strict";
import { join } from "node:path";
import { readLearned } from "../../server/command/learned_addresses.ts";
import { type Login, packageKeyPath, writeLogin } from "../../server/command/login_file.ts";
import { readPackageKey, retiredKey } from "../../server/command/saved_package_key.ts";
import { followLogin, verifyLogin } from "../../server/command/login_proofs.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { type FollowOptions, SkyringClient } from "../../web/client/skyring_client.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { change } from "../unit/server/sync/synced_folders.ts";
import { poolWithoutSecret } from "./growth/old_pool.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

/** A computer with a saved login. Each sync() is a new process. */
class Laptop {
  readonly login: Login;
  #edits = 0;

  constructor(readonly home: string, readonly url: string, readonly token: string) {
    this.login = { urls: [url], tokens: { [url]: token } };
  }

  get isPinned(): boolean {
    return readLearned(this.home, this.login)?.pinned?.includes(this.url) === true;
  }

  /** Syncs a new file. */
  sync(follow: FollowOptions = followLogin(this.home, this)): ReturnType<typeof runVerb> {
    const { url, token, home: folder } = this;
    change(folder, `desk/${crypto.randomUUID()}`, `edit ${++this.#edits}`);
    return runVerb(["sync", "--once", "desk", "anna/desk"], { url, token, folder, follow });
  }

  async assertSyncs(): Promise<void> {
    const { code, text } = await this.sync();
    assert.equal(code, 0, text);
    assert.match(text, /^uploaded /m);
  }
}

/** Logs in with a member's key and with the admin token. */
async function laptopsOf(pool: LocalPool): Promise<Laptop[]> {
  const { url } = pool.node(0);
  const admin = new SkyringClient(url, { token: testToken });
  await admin.json("POST", "/api/users", { json: { name: "anna" } });
  const key = await admin.json("POST", "/api/users/anna/keys", { json: { label: "laptop" } });
  const laptops = [String(key["secret"]), testToken]
    .map((token, at) => new Laptop(join(pool.folder, `laptop-${at}`), url, token));
  for (const laptop of laptops) {
    await writeLogin(laptop.home, laptop.login);
    await until("the pin", async () => (await laptop.assertSyncs(), laptop.isPinned));
  }
  return laptops;
}

function serveAt(url: string, handler: Deno.ServeHandler): AsyncDisposable {
  return Deno.serve({ port: Number(new URL(url).port) }, handler);
}

simulatedTest("a saved login is not sent to another server at its address", async (t) => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const [node, laptops] = [pool.node(0), await laptopsOf(pool)];
  const [member = assert.fail()] = laptops;
  const received = new Set<string | null>();
  const stranger = ({ headers }: Request): Response => {
    received.add(headers.get("authorization"));
    return Response.json({ ok: true }, { headers: { "skyring-version": "0.11.0" } });
  };

  await t.step("an alias or a mapped port is pinned, but a proxy keeps working", async () => {
    for (const [port, added] of [[9001, {}], [9002, { "x-forwarded-for": "10.0.0.9" }]] as const) {
      const laptop = new Laptop(
        join(pool.folder, `${port}`),
        `http://127.0.0.1:${port}`,
        testToken,
      );
      await using _front = serveAt(
        laptop.url,
        ({ url, headers }) =>
          fetch(node.url + new URL(url).pathname, {
            headers: { ...Object.fromEntries(headers), ...added },
          }),
      );
      await writeLogin(laptop.home, laptop.login);
      for (const _ of [1, 2, 3]) {
        const follow = followLogin(laptop.home, laptop);
        const client = new SkyringClient(laptop.url, { token: testToken, follow });
        await client.nodes.status();
        assert.equal(client.url, laptop.url);
      }
      assert.equal(laptop.isPinned, port === 9001);
    }
  });

  await t.step("a running client and new commands send no key to a stranger", async () => {
    const follow = followLogin(member.home, member);
    const running = new SkyringClient(member.url, { token: member.token, follow });
    await running.json("GET", "/api/me");
    await node.stop();
    await using _stranger = serveAt(node.url, stranger);
    await waitFor(60_000);
    await assert.rejects(running.json("GET", "/api/me"), /cannot prove that it belongs/);
    for (const laptop of laptops) {
      for (const options of [followLogin, verifyLogin]) {
        const { code, text } = await laptop.sync(options(laptop.home, laptop));
        assert.match(text, /cannot prove that it belongs to your pool.*log in again/);
        assert.equal(code, 1);
      }
    }
    assert.deepEqual([...received], [null]);
  });

  await t.step("another pool at the address cannot prove it either", async () => {
    await using other = await LocalPool.start({ nodes: 1 });
    await using _front = serveAt(node.url, ({ url, headers }) => {
      received.add(headers.get("authorization"));
      return fetch(other.node(0).url + new URL(url).pathname, { headers: [...headers] });
    });
    assert.match((await member.sync()).text, /cannot prove/);
    assert.deepEqual([...received], [null]);
  });

  await t.step("back at home, sync works, and a revoked key is reported as such", async () => {
    await node.start();
    await pool.settled();
    for (const laptop of laptops) await laptop.assertSyncs();
    const admin = new SkyringClient(node.url, { token: testToken });
    await admin.request("DELETE", `/api/users/anna/keys/SKY${member.token.slice(4, 18)}`);
    assert.equal((await member.sync()).code, 5);
  });
});

simulatedTest("a sync that was off during the first secret and a rotation resumes", async () => {
  const { pool, made: laptops } = await poolWithoutSecret(1, laptopsOf);
  await using _ = pool;
  const node = pool.node(0);
  const assertAllResume = async () => {
    await pool.settled();
    for (const laptop of laptops) {
      const before = readLearned(laptop.home, laptop.login);
      await until("the new list", async () => {
        await laptop.assertSyncs();
        return readLearned(laptop.home, laptop.login)?.secret !== before?.secret;
      });
      assert.ok(laptop.isPinned);
    }
  };
  await node.start();
  await assertAllResume();

  const { publicKey } = await node.json("/api/package");
  for (const { home, login } of laptops) {
    assert.equal(readLearned(home, login)?.packageKey, publicKey);
    Deno.writeTextFileSync(packageKeyPath(home), publicKey);
  }
  const old = Deno.readTextFileSync(join(node.folder, "secret")).trim();
  const next = "the-new-secret-of-the-pool";
  for (const secrets of [`${next},${old}`, next]) {
    await node.stop();
    await node.start([`--secret=${secrets}`]);
    await pool.settled();
    await waitFor(60_000);
  }
  await assertAllResume();
  for (const { home } of laptops) assert.equal(readPackageKey(home), retiredKey);
});
