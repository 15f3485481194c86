// Data folders of one node with many objects, which came through its S3 front. Filling takes most
// of the time of the bench of size, so the folders can be kept and used again.

import { existsSync } from "node:fs";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import { createFleet, type Fleet } from "./node_fleet.ts";
import { connectS3, type S3Connection } from "./size_client.ts";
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
export async function s3Of(url: string): Promise<() => Promise<S3Connection>> {
  const headers = { "content-type": "application/json" };
  const made = await fetch(`${url}/api/access`, { method: "POST", headers, body: "{}" });
  if (!made.ok) throw new Error(`Cannot make a key: ${await made.text()}`);
  const key = await made.json();
  return () => connectS3(url, key);
}

/** Puts the objects with the numbers from `from` to before `to`. */
export async function putObjects(
  connect: () => Promise<S3Connection>,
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

/** Fills a folder below `kept` for each count that has none, each from the one before it. */
export async function fillFolders(kept: string, counts: readonly number[]): Promise<void> {
  let from = 0;
  for (const to of counts) {
    const folder = join(kept, String(to));
    if (!existsSync(folder)) {
      const filling = `${folder}.filling`;
      if (existsSync(filling)) await Deno.remove(filling, { recursive: true });
      if (from > 0) await cp(join(kept, String(from)), filling, { recursive: true });
      const fleet = fleetIn(filling);
      try {
        const { url } = await fleet.add();
        await fleet.untilReady(1);
        const connect = await s3Of(url);
        if (from === 0) {
          const client = await connect();
          await client.ask("PUT", "/size", new Uint8Array());
          client.close();
        }
        await putObjects(connect, { from, to, name: objectName });
      } finally {
        await fleet.stop();
      }
      await Deno.rename(filling, folder);
    }
    from = to;
  }
}
