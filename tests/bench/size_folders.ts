// Data folders of one node with many objects, which came through its S3 front. Filling takes most
// of the time of the bench of size, so the folders can be kept and used again.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import { createFleet, type Fleet } from "./node_fleet.ts";
import { connectLean, type LeanClient } from "./lean_client.ts";
import { presigned } from "./s3_rates.ts";
import { inLanes } from "./transfers.ts";

const objectBytes = 1_024;
const folderObjects = 1_000;
const lanes = 128;

/** A fleet whose first node uses the data below `folder`. */
export function fleetIn(folder: string, flags: readonly string[] = []): Fleet {
  return createFleet({ folder, flags, group: "size" });
}

/** The name of an object in the bucket `size`: a thousand share a folder. */
export function objectName(at: number): string {
  const folder = String(Math.floor(at / folderObjects)).padStart(5, "0");
  return `photos/${folder}/picture-${String(at).padStart(8, "0")}.jpg`;
}

/** Makes a key for a node's S3 front. @returns how to open a connection with it */
export async function s3Of(url: string): Promise<() => Promise<LeanClient>> {
  const headers = { "content-type": "application/json" };
  const made = await fetch(`${url}/api/access`, { method: "POST", headers, body: "{}" });
  if (!made.ok) throw new Error(`Cannot make a key: ${await made.text()}`);
  const key = await made.json();
  return async () => {
    const client = await connectLean(url, "");
    return {
      ask: (method, path, body) => client.ask(method, presigned(key, { method, url, path }), body),
      close: () => client.close(),
    };
  };
}

/** Puts the objects with the numbers from `from` to before `to`. */
export async function putObjects(
  connect: () => Promise<LeanClient>,
  { from, to, name }: { from: number; to: number; name: (at: number) => string },
): Promise<void> {
  let next = from;
  await inLanes({ count: lanes, lanes }, async () => {
    let client = await connect();
    for (let at = next++; at < to; at = next++) {
      const body = crypto.getRandomValues(new Uint8Array(objectBytes));
      for (let tries = 1;; tries++) {
        try {
          await client.ask("PUT", `/size/${name(at)}`, body);
          break;
        } catch (error) {
          // A busy machine refuses some writes, which must not end a fill of half an hour.
          if (tries === 20) throw error;
          client.close();
          await new Promise((resolve) => setTimeout(resolve, 1_000));
          client = await connect();
        }
      }
      if (at > 0 && at % 50_000 === 0) console.log(`  ${at} objects`);
    }
    client.close();
  });
}

/**
 * Fills a folder below `kept` for each count that has none, each from the one before it. A fill
 * that was broken off goes on.
 */
export async function fillFolders(kept: string, counts: readonly number[]): Promise<void> {
  for (const [at, count] of counts.entries()) {
    const folder = join(kept, String(count));
    if (existsSync(folder)) continue;
    const filling = `${folder}.filling`;
    if (at > 0 && !existsSync(filling)) await copyFolder(join(kept, `${counts[at - 1]}`), filling);
    await fill(filling, count);
    await Deno.rename(filling, folder);
  }
}

/** Copies a stopped node. A node that finds other times on its files reads all rows again. */
export async function copyFolder(from: string, to: string): Promise<void> {
  const { success } = await new Deno.Command("cp", { args: ["-a", from, to] }).spawn().status;
  if (!success) throw new Error(`Cannot copy ${from} to ${to}`);
}

async function fill(folder: string, to: number): Promise<void> {
  const fleet = fleetIn(folder);
  try {
    const { url } = await fleet.add();
    await fleet.untilReady(1);
    const connect = await s3Of(url);
    const files = await countObjects(url, to);
    if (files === 0) {
      const client = await connect();
      await client.ask("PUT", "/size", new Uint8Array());
      client.close();
    }
    await putObjects(connect, {
      from: Math.max(0, files - 2 * folderObjects),
      to,
      name: objectName,
    });
  } finally {
    await fleet.stop();
  }
}

/** About how many objects a node has, by bisection. The last ones may have gaps. */
async function countObjects(url: string, most: number): Promise<number> {
  let [low, high] = [0, most];
  while (low < high) {
    const at = Math.floor((low + high) / 2);
    const { ok } = await fetch(`${url}/api/files/size/${objectName(at)}`, { method: "HEAD" });
    [low, high] = ok ? [at + 1, high] : [low, at];
  }
  return low;
}
