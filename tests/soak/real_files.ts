// Files of this machine as the content of a pool: programs, libraries, archives and texts.

import assert from "node:assert/strict";
import { join } from "node:path";
import { MiB } from "../../shared/base/limits.ts";
import type { Prng } from "../../shared/base/prng.ts";
import { digestOfBody } from "../e2e/content.ts";
import { filePath, type NodeChild } from "../e2e/node_child.ts";
import { folder } from "./erasure_files.ts";

/** Files under 1 MiB are most of the files, and this part of the bytes, as among photos. */
const smallShare = 0.01;
const transfersAtOnce = 3;

type Entry = Pick<NodeChild, "name" | "request">;

export interface RealFile {
  readonly path: string;
  readonly size: number;
  /** SHA-256, hex. */
  readonly digest: string;
}

/** Chooses files with about so many bytes. No two are equal, since a pool stores those once. */
export async function chooseFiles(
  from: string,
  { bytes, prng }: { readonly bytes: number; readonly prng: Prng },
): Promise<RealFile[]> {
  const chosen = new Map<string, RealFile>();
  const room = { small: bytes * smallShare, large: bytes * (1 - smallShare) };
  for (const path of prng.shuffle([...pathsBelow(from)].sort())) {
    const { size } = Deno.statSync(path);
    const kind = size < MiB ? "small" : "large";
    if (size > Math.min(room[kind], bytes / 8)) continue;
    const { digest } = await digestOfBody((await Deno.open(path)).readable);
    if (chosen.has(digest)) continue;
    chosen.set(digest, { path, size, digest });
    room[kind] -= size;
  }
  assert.ok(room.large < bytes / 20, `${from} has too few large files: name another with --from`);
  return [...chosen.values()];
}

/** Stores the files, each through another node. */
export function storeFiles(files: readonly RealFile[], nodes: readonly Entry[]): Promise<void> {
  return inTurns({ files, nodes }, async ({ path }, node) => {
    const body = (await Deno.open(path)).readable;
    const response = await node.request(filePath(nameOf(path)), { method: "PUT", body });
    assert.equal(response.status, 201, `${path} at ${node.name}: ${await response.text()}`);
  });
}

/** Reads the files, each through another node. No read may fail, or say that it may be stale. */
export function assertFiles(
  files: readonly RealFile[],
  nodes: readonly Entry[],
): Promise<void> {
  return inTurns({ files, nodes }, async ({ path, size, digest }, node) => {
    const what = `${path} at ${node.name}`;
    const response = await node.request(filePath(nameOf(path)));
    if (response.status !== 200) assert.fail(`${what}: ${await response.text()}`);
    assert.deepEqual(await digestOfBody(response.body), { size, digest }, what);
    assert.equal(response.headers.get("skyring-stale"), null, what);
  });
}

const nameOf = (path: string): string => join(folder, "real", path);

async function inTurns(
  { files, nodes }: { readonly files: readonly RealFile[]; readonly nodes: readonly Entry[] },
  transfer: (file: RealFile, node: Entry) => Promise<void>,
): Promise<void> {
  const left = files.entries();
  await Promise.all(Array.from({ length: transfersAtOnce }, async () => {
    for (const [at, file] of left) await transfer(file, nodes[at % nodes.length] as Entry);
  }));
}

function* pathsBelow(top: string): Generator<string> {
  for (const { name, isFile, isDirectory } of Deno.readDirSync(top)) {
    if (isFile) yield join(top, name);
    if (isDirectory) yield* pathsBelow(join(top, name));
  }
}
