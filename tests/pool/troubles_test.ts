// What a pool says and does in trouble: a file without a copy that answers, a resize that costs
// room, a new disk under object lock, and a disk that another program has filled.

import assert from "node:assert/strict";
import { join } from "node:path";
import type { HealthReport } from "../../shared/upkeep/health/problem.ts";
import { command, takeAll } from "../e2e/loop_disk.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { inProcess, type LocalNode, LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { simulatedTest } from "../sim/world/simulate.ts";

const MiB = 2 ** 20;

function verb({ url, folder }: LocalNode, ...words: string[]): ReturnType<typeof runVerb> {
  return runVerb(words, { url, token: testToken, folder });
}

function problemAt(node: LocalNode, code: string): HealthReport["problems"][number] | undefined {
  return node.look().health.problems.find((problem) => problem.code === code);
}

async function statusOf(node: LocalNode, path: string, init?: RequestInit): Promise<number> {
  const answer = await node.fetch(path, init);
  await answer.body?.cancel();
  return answer.status;
}

/** Repeats a request while the node says that it may be repeated. */
function sent(node: LocalNode, path: string, init?: RequestInit): Promise<number> {
  return until(`an answer to ${path}`, async () => {
    const status = await statusOf(node, path, init);
    return status !== 503 && status;
  });
}

simulatedTest(
  "a pool tells what a resize costs and which files cannot be read, and takes a new disk",
  async (test) => {
    await using pool = await LocalPool.start({ nodes: 3, flags: ["--capacity=300MiB"] });
    const [first, last] = [pool.node(0), pool.node(2)];

    await test.step("the plan of a resize has the room that is left then", async () => {
      const plan = await until("a plan with the room of all nodes", async () => {
        const body = JSON.stringify({ bytes: 50 * MiB });
        const headers = { "content-type": "application/json" };
        const path = "/api/nodes/n2/capacity?dry-run=1";
        return (await (await first.fetch(path, { method: "PUT", body, headers })).json()).plan;
      });
      assert.deepEqual([plan.roomBytes, plan.roomAfterBytes], [270 * MiB, 45 * MiB]);
      const { text } = await verb(first, "resize", "--dry-run", "n2", "50MiB");
      assert.match(text, /free space for files +283 MB now, 47\.2 MB afterwards/);
    });

    await test.step("files with one copy on a stopped node are unreadable", async () => {
      assert.equal(
        (await verb(first, "bucket", "locked", "--create", "--lock", "compliance:1d")).code,
        0,
      );
      for (let number = 0; number < 40; number++) {
        await first.json(`/api/files/one/${number}?replicas=1`, {
          method: "PUT",
          body: `${number}`,
        });
      }
      await last.stop();
      const unreadable = await until("the problem", () => problemAt(first, "blocks_unavailable"));
      assert.deepEqual(unreadable.nodes.map(({ name }) => name), ["n2"]);
      const named = await until(
        "a name",
        () => pool.running.flatMap((node) => problemAt(node, "blocks_unavailable")?.files ?? [])[0],
      );
      assert.equal(await statusOf(first, `/api/files/${named}`), 504);
    });

    await test.step("the room in a plan counts a stopped node, too", async () => {
      const { text } = await verb(first, "resize", "--dry-run", "n1", "50MiB");
      assert.match(text, /free space for files +283 MB now, 47\.2 MB afterwards/);
      assert.doesNotMatch(text, /refused/);
    });

    await test.step("a plan says that its order would be refused", async () => {
      const { code, text } = await verb(first, "leave", "--dry-run", "n1");
      assert.equal(code, 0, text);
      assert.match(text, /it would be refused +Cannot leave: \d+ blocks? would have/);
    });

    await test.step("a new node takes its place although a bucket has object lock", async () => {
      const refused = await verb(first, "invite");
      assert.notEqual(refused.code, 0);
      assert.match(refused.text, /skyring invite --folder/);
      assert.notEqual((await verb(first, "invite", "--folder", last.folder)).code, 0);
      // The process around a node writes its addresses, and a test has none.
      const path = join(first.folder, "node.json");
      const info = { ...JSON.parse(await Deno.readTextFile(path)), p2p: first.running.p2p };
      await Deno.writeTextFile(path, JSON.stringify(info));
      const { text: invite } = await verb(first, "invite", "--folder", first.folder);
      await Deno.remove(last.folder, { recursive: true });
      await last.start([`--join=${invite.split("\n")[0]}`]);
      await pool.settled();
    });
  },
);

Deno.test({
  ...inProcess,
  ...needing(["mount"], "a node whose disk another program has filled serves through the others"),
  fn: async () => {
    await using pool = await LocalPool.start({ nodes: 2 });
    const disk = join(pool.folder, "n2");
    await Deno.mkdir(disk);
    await command("mount", ["-t", "tmpfs", "-o", "size=64m", "tmpfs", disk]);
    try {
      await pool.add();
      await pool.settled();
      await servesWhileFull(pool);
    } finally {
      await pool.nodes[2]?.stop();
      await command("umount", ["--lazy", disk]);
    }
  },
});

async function servesWhileFull(pool: LocalPool): Promise<void> {
  const [other, full] = [pool.node(0), pool.node(2)];
  const put = (node: LocalNode, name: string) =>
    sent(node, `/api/files/${name}`, { method: "PUT", body: new Uint8Array(name.length << 18) });
  const names = async (node: LocalNode) => {
    const { items, stale } = await node.json("/api/files?prefix=new/");
    return stale ? [] : items.map(({ name }: { name: string }) => name);
  };
  const expect = (node: LocalNode, expected: readonly string[]) =>
    until(`the list of ${node.name}`, async () => `${await names(node)}` === `${expected}`);
  assert.equal(await put(other, "new/old"), 201);
  await takeAll(join(full.folder, "other"));
  assert.equal(await put(other, "refused"), 201);
  await until("that a block does not fit", () => problemAt(full, "disk_full"));
  // The other program also takes the reserve, as soon as that is given up.
  let rounds = 0;
  await until("that not even a vote fits", async () => {
    await takeAll(join(full.folder, "other"));
    await statusOf(other, `/api/kv/${rounds++}`, { method: "PUT", body: "a".repeat(4_000) });
    return full.log.some((line) => line.includes("disk_full")) && rounds > 30;
  });
  assert.equal(await put(other, "new/a"), 201);
  assert.equal(await sent(full, "/api/files/new/a"), 200);
  assert.equal(await put(full, "new/bb"), 201);
  assert.equal(await sent(full, "/api/files/new/old", { method: "DELETE" }), 204);
  assert.equal(await sent(other, "/api/files/new/bb"), 200);
  for (const node of [other, full]) await expect(node, ["new/a", "new/bb"]);
  await until("the problem", () => problemAt(other, "disk_full"));
  assert.equal((await other.json("/api/health")).status, "warning");

  await Deno.remove(join(full.folder, "other"));
  await until("that it has room", () => problemAt(full, "disk_full") === undefined);
  await full.stop();
  await full.start();
  await pool.settled({ membersOnly: true });
  await expect(full, ["new/a", "new/bb"]);
}
