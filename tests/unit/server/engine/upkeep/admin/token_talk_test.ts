// The pool's admin token among nodes with real folders, and channels in memory.

import assert from "node:assert/strict";
import { join } from "node:path";
import { SkyringError } from "../../../../../../shared/base/errors.ts";
import { asNodeId } from "../../../../../../shared/base/ids.ts";
import type { Roster } from "../../../../../../shared/cluster/ring/roster.ts";
import {
  type AdminTokenOptions,
  AdminTokens,
} from "../../../../../../server/engine/upkeep/admin/admin_tokens.ts";
import { TokenTalk } from "../../../../../../server/engine/upkeep/admin/token_talk.ts";
import { readSecret, writeSecret } from "../../../../../../server/platform/disk/secret_file.ts";
import type { ChannelHandler } from "../../../../../../server/platform/net/network.ts";
import type { WorkerOptions } from "../../../../../../server/platform/work/workers.ts";
import { unreadLog } from "../../../../../http/test_logs.ts";

function poolIn(root: string) {
  const nodes = new Map<string, { tokens: AdminTokens; step: WorkerOptions["step"] }>();
  const handlers = new Map<string, ChannelHandler>();
  const pool = { names: "", lineage: "one", parent: "", now: 1_000 };
  const roster = () =>
    ({
      lineage: pool.lineage,
      parent: { lineage: pool.parent },
      epoch: pool.names.length,
      members: [...pool.names].map((id, index) => ({ id, since: index + 1 })),
    }) as unknown as Roster;
  /** Starts a node with the token of its settings, or else of its folder. */
  async function start(name: string, given: Partial<AdminTokenOptions> = {}) {
    const [folder, self] = [join(root, name), asNodeId(name)];
    await Deno.mkdir(folder, { recursive: true });
    const token = given.token ?? await readSecret(folder, "token") ?? name;
    await writeSecret(folder, "token", token);
    const now = () => pool.now++;
    const options = {
      folder,
      token,
      isProvisional: false,
      isStandalone: false,
      now,
      log: unreadLog,
    };
    const tokens = await AdminTokens.open({ ...options, ...given });
    const talk = new TokenTalk({
      self,
      tokens,
      roster,
      now,
      peers: () => [...nodes.keys()].filter((id) => id !== name).map(asNodeId),
      channel: {
        name: "token",
        notify: () => assert.fail("every message has a reply"),
        handle: (handler) => void handlers.set(name, handler),
        request: async (to, message) => {
          const reply = await handlers.get(to)?.(self, message);
          if (reply === undefined) throw new SkyringError("unreachable", "no such channel");
          return reply;
        },
      },
    });
    nodes.set(name, { tokens, step: talk.worker().step });
    return talk;
  }
  /** The tokens that each node accepts after all have talked, that of its folder first. */
  async function settled(): Promise<string> {
    for (const { step } of [...nodes.values(), ...nodes.values()]) {
      pool.now += 600_000;
      await step(new AbortController().signal);
    }
    for (const [name, { tokens }] of nodes) {
      assert.equal(await readSecret(join(root, name), "token"), tokens.own);
    }
    return [...nodes].sort(([one], [other]) => one < other ? -1 : 1)
      .map(([, { tokens }]) => [tokens.own, ...tokens.others].join("+")).join(" ");
  }
  const stop = (name: string) => void [nodes.delete(name), handlers.delete(name)];
  return Object.assign(pool, { start, stop, settled, handlers });
}

function test(name: string, run: (pool: ReturnType<typeof poolIn>) => Promise<void>): void {
  Deno.test(name, async () => {
    const root = await Deno.makeTempDir();
    await run(poolIn(root)).finally(() => Deno.remove(root, { recursive: true }));
  });
}

test("members also accept the eldest's token, and a new one stores it", async (pool) => {
  pool.names = "abcd";
  await pool.start("c", { isProvisional: true });
  await pool.start("d", { isStandalone: true });
  for (const name of "bax") await pool.start(name);
  assert.equal(await pool.settled(), "a b+a a+c d x", "x is no member");
  await pool.start("c");
  assert.equal(await pool.settled(), "a b+a a d x");
});

test("change() ends all earlier tokens, also in settings and at stopped nodes", async (pool) => {
  pool.names = "abcd";
  for (const name of "ac") await pool.start(name);
  const [talk, apart] = [await pool.start("b"), await pool.start("d", { isStandalone: true })];
  await pool.settled();
  pool.stop("c");
  assert.deepEqual(await talk.change("new"), ["c", "d"]);
  await assert.rejects(apart.change("other"), { code: "forbidden" });
  await pool.start("c");
  await pool.start("a", { token: "a" });
  assert.equal(await pool.settled(), "new new new d");
  pool.names += "e";
  await pool.start("e", { token: "given" });
  assert.equal(await pool.settled(), "new new new d given+new");
});

test("a node that joins with an ended token in its settings refuses it", async (pool) => {
  pool.names = "a";
  await (await pool.start("a", { token: "stolen" })).change("new");
  pool.names = "ab";
  await pool.start("b", { token: "stolen" });
  assert.equal(await pool.settled(), "new new");
  pool.stop("a");
  await pool.start("b", { token: "stolen" });
  assert.equal(await pool.settled(), "new");
});

test("a node that refuses the channel gets the order once it answers", async (pool) => {
  pool.names = "ab";
  assert.deepEqual(await (await pool.start("b")).change("new"), ["a"]);
  await pool.start("a");
  assert.equal(await pool.settled(), "new new");
});

test("a restart of each node with another token ends the old one", async (pool) => {
  pool.names = "ab";
  for (const name of "ab") await pool.start(name, { token: "old" });
  await pool.settled();
  await pool.start("b", { token: "next" });
  assert.equal(await pool.settled(), "old+next next");
  await pool.start("a", { token: "next" });
  assert.equal(await pool.settled(), "next next");
});

test("a forced pool keeps its token, and a newcomer's order does not count", async (pool) => {
  pool.names = "ab";
  for (const name of "ab") await pool.start(name);
  await pool.settled();
  pool.stop("a");
  Object.assign(pool, { lineage: "forced", parent: "one" });
  assert.equal(await pool.settled(), "b+a");
  await (await pool.start("b")).change("new");
  Object.assign(pool, { names: "cb", lineage: "elder", parent: "" });
  await pool.start("c");
  assert.equal(await pool.settled(), "new+c c");
});
