// One of five machines is revoked under writes while another is offline, and both return. The
// scenario runs on simulated nodes, and on processes.

import assert from "node:assert/strict";
import { PeerKeys } from "../../../server/platform/net/admission/peer_keys.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { until } from "../../e2e/until.ts";
import { testToken } from "../../http/token_fetch.ts";
import { runVerb } from "../local_verbs.ts";
import { addPeople, bearer, isAllowed, makers, must, secretFlag } from "./credentials.ts";
import { LocalPool } from "../local_pool.ts";

interface Scene {
  /** Five running nodes. The fourth goes offline, and the fifth is lost. */
  readonly nodes: readonly { name: string; url: string; start(): Promise<void>; kill(): unknown }[];
  readonly folder: string;
  /** Isolates those two, so that they meet each other first. Returns a function that undoes it. */
  readonly cutOff?: () => Promise<() => unknown>;
  /** Syncs a computer with its key, before and after the revocation. */
  readonly sync?: (key: string) => Promise<void>;
}

export async function loseMachine({ nodes, folder, cutOff, sync }: Scene): Promise<void> {
  const [{ url }, second, , offline, lost] = nodes;
  const old = bearer(url, testToken);
  await must(old, "PUT /api/voters", { count: 5 });
  await addPeople(old);
  const computer = await makers.computer(old, url);
  await sync?.(computer.value);
  await until("three copies and five voters", async () => {
    const { items } = await must(old, "GET /api/nodes");
    const { pending } = await must(old, "GET /api/voters");
    return pending.length === 0 && items.every(({ arriving }) => !arriving) &&
      (await old("GET /api/health")).json.status === "ok";
  });
  await Promise.all([offline.kill(), lost.kill()]);
  await untilAlive(old, 3);

  const stopWriting = keepWriting(bearer(second.url, computer.value));
  const { code, text } = await runVerb(["revoke", lost.name, "--yes"], {
    url,
    token: testToken,
    folder,
  });
  const written = await stopWriting();
  assert.equal(code, 0, text);
  assert.match(text, new RegExp(`Not confirmed by ${offline.name}\\.`));
  const [, token] = /token now: (\S+)/.exec(text);
  const admin = bearer(url, token);
  await must(admin, "PUT /api/files/anna/later.txt", "later");

  const repair = await cutOff?.();
  const thief = bearer(lost.url, testToken);
  const peersOfLost = async () => (await thief("GET /api/peers")).json.items;
  if (repair) {
    await Promise.all([lost.start(), offline.start()]);
    await until("the two to meet", async () => (await peersOfLost())?.length > 0);
    await waitFor(3_000);
    await repair();
  } else await offline.start();
  await until("the offline node to catch up", () => isAllowed(bearer(offline.url, token)));
  if (!repair) await lost.start();
  await untilAlive(admin, 4);
  // The lost machine dials every few seconds, so give it time to succeed.
  await waitFor(10_000);

  assert.deepEqual(await peersOfLost(), [], "the lost machine is connected");
  assert.equal((await bearer(lost.url, token)("GET /api/status")).status, 401);
  assert.doesNotMatch((await thief("GET /api/files?prefix=anna/")).text, /later/);
  assert.equal((await must(admin, "GET /api/nodes")).items.length, 4);
  for (const node of nodes.slice(0, 4)) {
    assert.ok(!await isAllowed(bearer(node.url, testToken)));
    assert.ok(await computer.works(node.url));
  }
  assert.ok(await (await makers.session(admin, offline.url)).works());
  for (const path of written) assert.ok(await isAllowed(bearer(offline.url, token), path));
  await sync?.(computer.value);
}

export async function loseSimulatedMachine(world, { meetsFirst }): Promise<void> {
  await using pool = await LocalPool.start({ nodes: 1, flags: [secretFlag] });
  for (const zone of ["b", "c", "d", "e"]) await pool.add([`--zone=${zone}`]);
  await pool.settled();
  const machines = pool.nodes.map(({ machine }) => machine);
  const cutOff = () =>
    Promise.resolve(
      world.network.partition(machines.slice(0, 3), machines.slice(3))[Symbol.dispose],
    );
  await loseMachine({ nodes: pool.nodes, folder: pool.folder, ...meetsFirst && { cutOff } });
}

/** The offline node completes a handshake with the pool, but restarts before it has the roster. */
export async function restartBeforeRoster(world): Promise<void> {
  await using pool = await LocalPool.start({ nodes: 5, flags: [secretFlag] });
  const [{ url }, , , offline, lost] = pool.nodes;
  const machines = pool.nodes.map(({ machine }) => machine);
  await Promise.all([offline.stop(), lost.stop()]);
  const request = { nodes: [lost.name], token: "the-token-after-the-revocation", force: true };
  await must(bearer(url, testToken), "POST /api/revocation", request);
  const { hear } = PeerKeys.prototype;
  let partition;
  PeerKeys.prototype.hear = function (shown) {
    if (shown.speaks.generation > 0) {
      partition ??= world.network.partition(machines.slice(0, 3), machines.slice(3));
    }
    return hear.call(this, shown);
  };
  try {
    await offline.start();
    await until("the handshake", () => partition);
  } finally {
    PeerKeys.prototype.hear = hear;
  }
  await waitFor(1_000);
  offline.kill();
  await Promise.all([offline.start(), lost.start()]);
  await waitFor(10_000);
  const { items } = await must(bearer(offline.url, testToken), "GET /api/peers");
  assert.deepEqual(items, [], "the lost machine is connected");
  partition[Symbol.dispose]();
  await until("the new token", () => isAllowed(bearer(offline.url, request.token), "/api/status"));
}

export async function untilAlive(admin, count: number): Promise<void> {
  await until(`${count} nodes online`, async () => {
    const { items } = await must(admin, "GET /api/nodes");
    return items.filter(({ state }) => state === "alive").length === count;
  });
}

function keepWriting(ask): () => Promise<string[]> {
  let isStopped = false;
  const written = [];
  const writing = (async () => {
    while (!isStopped) {
      const path = `/api/files/anna/busy/${written.length}`;
      await must(ask, `PUT ${path}`, path);
      written.push(path);
      await waitFor(100);
    }
    return written;
  })();
  return () => {
    isStopped = true;
    return writing;
  };
}
