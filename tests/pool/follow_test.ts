// A client that is given one address follows the pool. tests/soak/follow_test.ts uses real hosts.

import assert from "node:assert/strict";
import { addressesHeader, addressProofHeader } from "../../shared/api/pool_addresses.ts";
import { MiB } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { NodeList } from "../../web/client/node_list.ts";
import { type FollowState, SkyringClient } from "../../web/client/skyring_client.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";

/** A saved login. Each client() stands for a new command. */
class Laptop {
  saved: FollowState | undefined;

  constructor(readonly url: string, readonly token: string = testToken) {}

  client(): SkyringClient {
    const follow = { saved: this.saved, onChange: (state: FollowState) => this.saved = state };
    return new SkyringClient(this.url, { tokens: { [this.url]: this.token }, follow });
  }

  /** Runs a short command. @returns the name of the node that answered */
  async ask(): Promise<string> {
    return (await this.client().nodes.status()).name;
  }
}

async function requestsOf(work: () => Promise<unknown>): Promise<string[]> {
  const [{ fetch }, urls] = [globalThis, [] as string[]];
  globalThis.fetch = (url, init) => (urls.push(String(url)), fetch(url, init));
  await work().finally(() => globalThis.fetch = fetch);
  return urls;
}

function serveAt(url: string, handler: Deno.ServeHandler): AsyncDisposable {
  return Deno.serve({ port: Number(new URL(url).port) }, handler);
}

simulatedTest("a client leaves a silent node, but not a slow one", async (t, world) => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const [first, second] = [pool.node(0), pool.node(1)];
  const laptop = new Laptop(first.url);
  const [machine, content] = [world.addMachine("laptop"), new Uint8Array(4 * MiB).fill(7)];
  const process = machine.spawn();

  await t.step("learning and using addresses takes no extra request", async () => {
    for (const _ of [1, 2]) assert.equal((await requestsOf(() => laptop.ask())).length, 1);
    assert.deepEqual(laptop.saved?.urls, pool.nodes.map(({ url }) => url));
  });

  await t.step("prefersLearned uses a name only to learn the addresses", async () => {
    const name = first.url.replace("127.0.0.1", "localhost");
    const client = new SkyringClient(name, { token: testToken, follow: { prefersLearned: true } });
    for (const url of [name, first.url, first.url]) {
      await client.nodes.status();
      assert.equal(client.url, url);
    }
  });

  await t.step("a very slow link raises no alarm", async () => {
    world.network.uplinks.set(machine, { megabits: 0.5, delayMs: 2_000 });
    const urls = await requestsOf(() =>
      process.call(() => laptop.client().files.put("a", content))
    );
    assert.deepEqual(urls.filter((url) => !url.endsWith("/health")).length, 1);
    assert.equal(laptop.saved?.fallback, undefined);
  });

  await t.step("transfers and a long poll continue, and a POST is not repeated", async () => {
    world.network.uplinks.set(machine, { megabits: 10, delayMs: 50 });
    await process.call(async () => {
      const client = laptop.client();
      const { cursor } = await client.files.changes("new/");
      const work = Promise.all([
        client.files.get("a").then((file) => file.bytes()),
        // A cursor needs its node, so the next node tells the client to list again.
        assert.rejects(client.files.changes("new/", { cursor, waitMs: 50_000 }), {
          code: "cursor_expired",
        }),
        client.files.put("new/b", content),
      ]);
      await waitFor(1_500);
      const others = [machine, second.machine, pool.node(2).machine];
      using _cut = world.network.partition([first.machine], others);
      const cutAt = world.now;
      await assert.rejects(client.json("POST", "/api/invites"), { code: "timeout" });
      const [bytes, , { size }] = await work;
      assert.deepEqual([bytes.length, size], [content.length, content.length]);
      assert.ok(world.now - cutAt < 45_000, `${world.now - cutAt} ms`);
      const urls = await requestsOf(() => laptop.ask());
      assert.deepEqual(urls, [`${second.url}/health`, `${second.url}/api/status`]);
    });
  });

  await t.step("it returns to the given address", async () => {
    await pool.settled();
    world.epochMs += 600_000;
    assert.equal(await laptop.ask(), first.name);
    assert.equal(laptop.saved?.fallback, undefined);
  });
});

simulatedTest("a client still connects after every node was replaced", async (_t, world) => {
  await using pool = await LocalPool.start({ nodes: 3 });
  const admin = new SkyringClient(pool.node(0).url, { token: testToken });
  await admin.json("POST", "/api/users", { json: { name: "member" } });
  const key = await admin.json("POST", "/api/users/member/keys", { json: { label: "laptop" } });
  const laptop = new Laptop(admin.url, String(key["secret"]));
  for (const old of pool.nodes.toReversed()) {
    await laptop.ask();
    const { url } = await pool.add();
    await pool.settled();
    await old.stop();
    const command = { url, token: testToken, folder: pool.folder };
    await until("forget", async () => (await runVerb(["forget", old.name], command)).code === 0);
    await pool.settled();
  }
  assert.equal(await laptop.ask(), "n3");
  assert.deepEqual(laptop.saved?.urls, pool.running.map(({ url }) => url));

  // The given address now needs a proof, even when no other address responds.
  const keys = new Set<string | null>();
  await using _olderPool = serveAt(laptop.url, ({ headers }) => {
    keys.add(headers.get("authorization"));
    return Response.json({}, { headers: { "skyring-version": "0.7.0" } });
  });
  world.epochMs += 600_000;
  await laptop.ask();
  for (const node of pool.running) node.kill();
  await assert.rejects(laptop.ask(), { code: "unreachable", retriable: true });
  assert.deepEqual([...keys], [null]);
});

simulatedTest("a client sends its key only to addresses of its pool", async (t, world) => {
  await using pool = await LocalPool.start({ nodes: 2 });
  const ownToken = "a-token-for-this-node-only";
  const [first, second] = [pool.node(0), pool.node(1)];
  const third = pool.define();
  third.overrides = { token: ownToken };
  await third.start([`--join=${first.url}`]);
  await pool.settled();
  const laptop = new Laptop(first.url);
  await laptop.ask();
  const { saved } = laptop;

  await t.step("a node's own token learns nothing, and HTTPS learns no HTTP", async () => {
    const owner = new Laptop(third.url, ownToken);
    await owner.ask();
    assert.equal(owner.saved, undefined);
    const source = first.url.replace("http:", "https:");
    const { all } = new NodeList([source], { follow: { saved: saved && { ...saved, source } } });
    assert.deepEqual(all, pool.nodes.map(({ url }) => url.replace("http:", "https:")));
  });

  await t.step("a proof expires, and a relayed one is refused", async () => {
    first.kill();
    const client = laptop.client();
    assert.equal((await client.nodes.status()).name, second.name);
    second.kill();
    const seen: unknown[] = [];
    await using _relay = serveAt(second.url, async ({ headers }) => {
      const response = await fetch(`${third.url}/health`, { headers: [...headers] });
      seen.push([headers.get("authorization"), response.headers.has(addressProofHeader)]);
      return response;
    });
    await waitFor(60_000);
    assert.equal((await client.nodes.status()).name, third.name);
    assert.deepEqual(seen, [[null, true]]);
  });

  await t.step("another program at the given address is skipped", async () => {
    laptop.saved = saved;
    await using _other = serveAt(first.url, () => new Response("", { status: 401 }));
    assert.equal(await laptop.ask(), third.name);
  });

  await t.step("the client returns to a proxy that rewrites the host", async () => {
    world.epochMs += 600_000;
    await using _proxy = serveAt(
      first.url,
      ({ url, headers }) => fetch(third.url + new URL(url).pathname, { headers: [...headers] }),
    );
    const moved = laptop.saved;
    await laptop.ask();
    assert.equal(laptop.saved?.fallback, undefined);
    laptop.saved = moved;
  });

  await t.step("the given address works without a proof, even if /health fails", async () => {
    third.kill();
    const respond = ({ url }: Request) =>
      Response.json({ by: "proxy" }, { status: url.endsWith("/health") ? 403 : 200 });
    await using _proxy = serveAt(first.url, respond);
    assert.deepEqual(await laptop.client().json("GET", "/api/me"), { by: "proxy" });
    assert.equal(laptop.saved?.fallback, undefined);
  });
});

simulatedTest("a client follows a new pool secret and forget --force", async () => {
  const [old, next] = ["the-old-secret-of-the-pool", "the-new-secret-of-the-pool"];
  await using pool = new LocalPool(await Deno.makeTempDir(), []);
  const [first, second] = [pool.define(), pool.define()];
  await first.start([`--secret=${old}`]);
  await second.start([`--secret=${old}`, `--join=${first.url}`]);
  await pool.settled();
  const laptop = new Laptop(first.url);
  await laptop.ask();
  first.kill();
  await second.stop();
  await second.start([`--secret=${next},${old}`]);
  const command = { url: second.url, token: testToken, folder: pool.folder };
  await until("forget", async () => {
    const { text } = await runVerb(["forget", "--force", first.name], command);
    return text.includes("forgotten by force");
  });
  await pool.settled();
  await until("the new list", async () => await laptop.ask() && laptop.saved?.urls.length === 1);
  await second.stop();
  await second.start([`--secret=${next}`]);
  // The node is ready before it knows its own address, and must not send an empty list.
  await laptop.ask();
  assert.deepEqual(laptop.saved?.urls, [second.url]);
});

simulatedTest("a new list cannot lock a client out of its pool", async (t) => {
  await using pool = await LocalPool.start({ nodes: 1 });
  const laptop = new Laptop(pool.node(0).url);
  await until("the list", async () => await laptop.ask() && laptop.saved !== undefined);
  const { saved } = laptop;

  await t.step("the pool replaces a planted list or secret", async () => {
    const [urls, secret] = [["http://127.0.0.1:9"], "0".repeat(64)];
    for (const planted of [{ urls }, { secret }, { urls, secret, retired: [laptop.url] }, {}]) {
      laptop.saved = saved && { ...saved, ...planted };
      await laptop.ask();
      assert.deepEqual(laptop.saved?.urls, saved?.urls);
      assert.equal(laptop.saved?.id === saved?.id, Object.keys(planted).length === 0);
    }
  });

  await t.step("a gateway that takes a node's address needs no proof", async () => {
    const url = "http://127.0.0.1:9000";
    const headers = { [addressesHeader]: JSON.stringify({ ...saved, urls: [] }) };
    await using _gateway = serveAt(url, () => Response.json({}, { headers }));
    const outside = new Laptop(url);
    outside.saved = saved &&
      { ...saved, source: url, urls: [url], first: { ...saved, urls: [url] } };
    await outside.client().json("GET", "/api/me");
    assert.deepEqual([outside.saved?.urls, outside.saved?.retired], [[], []]);
  });
});
