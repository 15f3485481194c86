// Workloads for a store on slow connections. The gate asserts on their failures and byte counts,
// and the distance benchmark also reports their rates.

import { randomBytes } from "node:crypto";
import { fileURLToPath } from "node:url";
import { messageOf } from "../../shared/base/errors.ts";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import type { LabHost } from "./lab_host.ts";
import type { Sites } from "./sites.ts";

/** What it cost to move data across a connection. */
export interface TransferCost {
  /** The bytes transferred, including packet headers, per byte of data copied to remote nodes. */
  readonly bytesPerByte: number;
  /** The rate at which data was copied to remote nodes, in bytes per second. */
  readonly rate: number;
}

/**
 * Uploads `count` files concurrently to host 0, and waits until the hosts at the other two sites
 * have received their copies.
 */
export async function uploadAtOnce(
  sites: Sites,
  { count, bytes }: { readonly count: number; readonly bytes: number },
): Promise<TransferCost & { readonly failures: readonly string[] }> {
  const failures: string[] = [];
  // Count bytes at the two receiving hosts, because one may forward the third copy to the other.
  const received = async () =>
    await sites.host(1).receivedBytes() + await sites.host(2).receivedBytes();
  const before = await received();
  const uploads = Array.from(
    { length: count },
    () =>
      sites.s3("PUT", `/${crypto.randomUUID()}`, { body: randomBytes(bytes) })
        .catch((error) => failures.push(messageOf(error))),
  );
  // Generating and signing the bodies is synchronous client work, during which no body is sent.
  const startedAt = performance.now();
  await Promise.all(uploads);
  const remoteBytes = 2 * (count - failures.length) * bytes;
  await until("the third copies", async () => await received() - before >= remoteBytes);
  const { total, endedAt } = await untilQuiet(received);
  const rate = remoteBytes / (endedAt - startedAt) * 1_000;
  return { failures, bytesPerByte: (total - before) / remoteBytes, rate };
}

/**
 * Polls a connection's byte counter until the connection has been nearly idle for two seconds.
 * @returns the byte count and the time at which the connection became idle
 */
export async function untilQuiet(read: () => Promise<number>) {
  let [total, endedAt] = [await read(), performance.now()];
  await until("an idle connection", async () => {
    const now = await read();
    if (now - total > 64 * KiB) [total, endedAt] = [now, performance.now()];
    return performance.now() - endedAt > 2_000;
  }, { everyMs: 200 });
  return { total, endedAt };
}

/** Lists and writes through host 0 while other traffic fills a 1.2 s queue on its uplink. */
export async function requestBehindFullQueue(sites: Sites, seconds: number) {
  const host = sites.host(0);
  await host.shape({ upMbit: 10, queueMs: 1_200, loss: 0 });
  await using _traffic = await sendPlainTcp(host, sites.host(1));
  const failures: string[] = [];
  const durationsMs: number[] = [];
  const end = AbortSignal.timeout(seconds * 1_000);
  const list = () => sites.s3("GET", "?list-type=2");
  const write = () => sites.s3("PUT", `/${crypto.randomUUID()}`, { body: randomBytes(4 * KiB) });
  await Promise.all([list, write].map(async (request) => {
    while (!end.aborted) {
      const startedAt = performance.now();
      await request().catch((error) => failures.push(messageOf(error)));
      durationsMs.push(performance.now() - startedAt);
      await waitFor(250, end);
    }
  }));
  return { failures, durationsMs };
}

/** Stores a file while the remote home node is stopped, and measures that node's later repair. */
export async function repairHome(sites: Sites, bytes: number): Promise<TransferCost> {
  const [host, node] = [sites.host(2), sites.node(2)];
  const usedBefore = await usedBytes(node);
  await node.stop();
  const body = randomBytes(bytes);
  await until("the backlog", () => sites.s3("PUT", "/backlog", { body }).catch(() => false));
  const before = await host.receivedBytes();
  const received = async () => await host.receivedBytes() - before;
  await node.start();
  const polling = { everyMs: 250, withinMs: 300_000, detail: () => node.output().slice(-3_000) };
  await until("repair to start", async () => await received() > MiB / 4, polling);
  const startedAt = performance.now();
  await until("repair to finish", async () => await usedBytes(node) >= usedBefore + bytes, polling);
  const rate = bytes / (performance.now() - startedAt) * 1_000;
  return { bytesPerByte: await received() / bytes, rate };
}

async function usedBytes(node: NodeChild): Promise<number> {
  const metrics = await (await node.request("/metrics")).text();
  return Number(/^skyring_used_bytes\S* (\S+)/m.exec(metrics)?.[1]);
}

/** Saturates the path between two hosts until the result is disposed. */
export async function sendPlainTcp(from: LabHost, to: LabHost): Promise<AsyncDisposable> {
  const main = fileURLToPath(new URL("tcp_main.ts", import.meta.url));
  const run = `exec timeout 600 '${Deno.execPath()}' run -qA --no-config '${main}'`;
  const receiver = to.start(run);
  await until("the receiver", () => receiver.output().includes("listening"));
  const sender = from.start(`${run} ${to.address}`);
  await until("the sender", () => sender.output().includes("sending"));
  return {
    [Symbol.asyncDispose]: async () => void await Promise.all([receiver.stop(), sender.stop()]),
  };
}
