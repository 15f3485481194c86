// With five voters, any two nodes may fail, also for writing: after the first ten seconds no
// request of Amazon's SDK fails, with its usual three tries. And they must not cost too much.

import {
  CreateBucketCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  type S3Client,
} from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { messageOf } from "../../shared/base/errors.ts";
import { MiB } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { cpuSecondsOf } from "../bench/process_meter.ts";
import { assertSameBytes, bytesOf, store } from "../e2e/content.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { sdkClient } from "../e2e/s3_sdk.ts";
import { post } from "../release/requests.ts";
import { say, setVoters, untilDone } from "./pool_orders.ts";

const Bucket = "two";
const firstMs = 10_000;
/** Longer than the connections to a hung node stay open. */
const faultMs = 45_000;
/** The SDK would wait for ever. */
const requestMsMax = 30_000;
const flags = ["--grace=10m"];

/** A request with all its tries. Times are milliseconds since the fault. */
interface Asked {
  readonly what: string;
  readonly began: number;
  readonly ended: number;
  readonly failure: string | undefined;
}

const faults: Record<string, Record<"begin" | "end", (node: NodeChild) => unknown>> = {
  killed: { begin: (node) => node.kill(), end: (node) => node.start() },
  hung: {
    begin: (node) => node.signal("SIGSTOP"),
    end: (node) => node.signal("SIGCONT"),
  },
};

for (const [nodes, need] of [[5, 1], [6, 4]] as const) {
  const form = need === 1 ? "three copies" : `${need}+2`;
  Deno.test(`${nodes} nodes with ${form} serve the SDK while two are away`, (test) =>
    NodePool.with({ nodes, flags }, async (pool) => {
      await setVoters(pool.nodes, 5);
      await untilDone(pool.node(0), "PUT /api/policies?force=1", { need, replicas: 3 });
      const key = await post(pool.node(0), "/api/access", {});
      const clientOf = ({ url }: NodeChild) => sdkClient({ ...key, endpoint: url });
      await clientOf(pool.node(0)).send(new CreateBucketCommand({ Bucket }));
      for (const [turn, [name, fault]] of Object.entries(faults).entries()) {
        await test.step(name, async () => {
          const away = pool.nodes.slice(2 * turn, 2 * turn + 2);
          const clients = pool.nodes.filter((node) => !away.includes(node)).map(clientOf);
          const asked = await askThrough(clients, () => Promise.all(away.map(fault.begin)));
          await Promise.all(away.map(fault.end));
          await pool.settled({ membersOnly: true });
          judge(asked);
        });
      }
    }));
}

/** Each client works on objects of its own. The fault comes while they do. */
async function askThrough(clients: readonly S3Client[], hurt: () => Promise<unknown>) {
  const asked: Asked[] = [];
  const faultAt = performance.now() + 3_000;
  const now = () => performance.now() - faultAt;
  const work = async (s3: S3Client, client: number) => {
    for (let round = 0; now() < faultMs; round++) {
      const reader = clients[(client + round) % clients.length] as S3Client;
      for (const [what, request] of requestsOf({ s3, reader, seed: round * 10 + client })) {
        const began = now();
        const failure = await request().then(() => undefined, messageOf);
        asked.push({ what, began, ended: now(), failure });
        if (failure !== undefined) break;
      }
      await waitFor(100);
    }
  };
  await Promise.all([waitFor(-now()).then(hurt), ...clients.map(work)]);
  for (const s3 of clients) s3.destroy();
  return asked;
}

/** The life of one object. Every fourth is large enough for shards. */
function requestsOf(
  { s3, reader, seed }: { readonly s3: S3Client; readonly reader: S3Client; readonly seed: number },
): [string, () => Promise<unknown>][] {
  const Key = `${crypto.randomUUID()}/object`;
  const Body = bytesOf(seed, Math.floor(seed / 10) % 4 === 0 ? 2 * MiB : 20_000);
  const inTime = () => ({ abortSignal: AbortSignal.timeout(requestMsMax) });
  return [
    ["put", () => s3.send(new PutObjectCommand({ Bucket, Key, Body }), inTime())],
    ["get", async () => {
      const got = await reader.send(new GetObjectCommand({ Bucket, Key }), inTime());
      assertSameBytes(await got.Body?.transformToByteArray() ?? new Uint8Array(0), Body);
    }],
    ["list", async () => {
      const listed = await reader.send(new ListObjectsV2Command({ Bucket, Prefix: Key }), inTime());
      assert.equal(listed.KeyCount, 1, "the list lacks the object");
    }],
    ["delete", () => s3.send(new DeleteObjectCommand({ Bucket, Key }), inTime())],
  ];
}

function judge(asked: readonly Asked[]): void {
  const late = asked.filter(({ ended }) => ended > firstMs);
  const early = asked.filter(({ ended, failure }) => ended <= firstMs && failure !== undefined);
  const slowest = (all: readonly Asked[]) =>
    Math.round(Math.max(...all.map(({ began, ended }) => ended - began)));
  say(
    `${early.length} failed in the first seconds; ${late.length} requests after them, the slowest ` +
      `in ${slowest(late.filter(({ began }) => began > firstMs))} ms; of all, ${slowest(asked)} ms`,
  );
  assert.deepEqual(late.filter(({ failure }) => failure !== undefined), []);
  assert.ok(late.length > 100, `only ${late.length} requests have ended`);
}

Deno.test("five voters take at most 1.5 times the processor time of three for a small put", () =>
  NodePool.with({ nodes: 5, flags }, async (pool) => {
    const [clients, putsOfEach, rounds] = [8, 250, 3];
    const cpuSeconds = () => pool.nodes.reduce((sum, { pid }) => sum + cpuSecondsOf(pid), 0);
    const msOfEach = { 3: 0, 5: 0 };
    let seed = 0;
    // Round 0 only warms the code up. The numbers take turns, since the pool's names grow.
    for (let round = 0; round <= rounds; round++) {
      for (const count of round % 2 === 0 ? [3, 5] as const : [5, 3] as const) {
        await setVoters(pool.nodes, count);
        const before = cpuSeconds();
        await Promise.all(Array.from({ length: clients }, async (_, client) => {
          for (let at = 0; at < putsOfEach; at++) {
            await store(pool.node(client % 5), `small/${++seed}`, bytesOf(seed, 4_096));
          }
        }));
        const ms = (cpuSeconds() - before) * 1_000 / (clients * putsOfEach);
        if (round > 0) msOfEach[count] += ms / rounds;
      }
    }
    say(
      `a put: ${msOfEach[3].toFixed(2)} ms with three voters, ${msOfEach[5].toFixed(2)} with five`,
    );
    assert.ok(msOfEach[5] <= 1.5 * msOfEach[3]);
  }));
