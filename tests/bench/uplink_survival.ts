// Uploads real files across three sites while an owner is killed, and reads them back without the
// node that received them.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { forEachConcurrent } from "../../server/platform/work/semaphore.ts";
import { untilWhole } from "../lab/lab_pool.ts";
import type { Sites } from "../lab/sites.ts";

const atOnce = 4;
/** Each read waits for round trips to another site, and a gigabyte can have thousands of files. */
const readsAtOnce = 16;

/** @returns the figures; none for Garage @throws if an upload fails, or a file differs */
export async function surviveLosses(
  sites: Sites,
  { from, bytes }: { readonly from: string; readonly bytes: number },
): Promise<(readonly [name: string, value: number, unit: string])[]> {
  if (sites.nodes.length === 0) return [];
  const [entry, victim, survivor] = sites.nodes;
  const paths = chooseFiles(from, bytes);
  const hashes = new Map<string, string>();
  let sentBytes = 0;
  let killing: Promise<void> | undefined;
  const startedAt = performance.now();
  await forEachConcurrent(paths, atOnce, async (path) => {
    const [route, body] = [`/api/files/${crypto.randomUUID()}`, await Deno.readFile(path)];
    const response = await entry.request(route, { method: "PUT", body });
    assert.ok(response.ok, `${path}: ${await response.text()}`);
    hashes.set(route, hashOf(body));
    sentBytes += body.length;
    if (sentBytes >= bytes / 2) killing ??= victim.kill();
  });
  const seconds = (performance.now() - startedAt) / 1_000;
  await (killing ?? assert.fail(`${from} has fewer than ${bytes / 2} bytes`));
  // Names need two of their three voters, so the killed node returns before the entry stops.
  await victim.start();
  await untilWhole(sites.nodes);
  await entry.kill();
  await forEachConcurrent(hashes, readsAtOnce, async ([route, hash]) => {
    assert.equal(hashOf(await (await survivor.request(route)).bytes()), hash, `${route} differs`);
  });
  return [
    ["read back intact", sentBytes / 1e6, "MB"],
    ["files", hashes.size, "files"],
    ["rate", sentBytes * 8 / 1e6 / seconds, "Mbit/s"],
  ];
}

/** Files below a folder that together have at most `bytes`. */
function chooseFiles(folder: string, bytes: number): string[] {
  let left = bytes;
  return filesBelow(folder).filter((path) => {
    const { size } = Deno.statSync(path);
    if (size > Math.min(left, bytes / 8)) return false;
    left -= size;
    return true;
  }).toArray();
}

function* filesBelow(folder: string): Generator<string> {
  for (const { name, isFile, isDirectory } of Deno.readDirSync(folder)) {
    if (isFile) yield join(folder, name);
    else if (isDirectory) yield* filesBelow(join(folder, name));
  }
}

function hashOf(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}
