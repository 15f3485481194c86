// One of everything that a release can store. Each function stores something through the program
// of that time, and returns the check that a later program still has all of it.

import assert from "node:assert/strict";
import { join } from "node:path";
import { waitFor } from "../../shared/peer/wait.ts";
import { assertSameBytes, bytesOf } from "../e2e/content.ts";
import { checkout, type NodeChild } from "../e2e/node_child.ts";
import type { NodePool } from "../e2e/node_pool.ts";
import { asking } from "../http/team.ts";
import type { Cli } from "./releases.ts";

/** A pool, and the command line of its program. */
export interface Place {
  readonly pool: NodePool;
  readonly cli: Cli;
  /** Where the user of `cli` stands. */
  readonly folder: string;
}
import { until } from "../e2e/until.ts";

export type Check = (place: Place) => Promise<void>;
export type Thing = (place: Place) => Promise<Check>;

/** A request that must succeed. */
export async function ask(node: NodeChild, path: string, init?: RequestInit): Promise<Response> {
  let response = await node.request(path, init);
  for (let retries = 0; retries < 20 && await isOldListingTimeout(node, response); retries++) {
    await waitFor(1_000);
    response = await node.request(path, init);
  }
  const body = response.status === 204 ? null : await response.bytes();
  assert.ok(
    response.ok,
    `${path}: ${response.status} ${new TextDecoder().decode(body ?? undefined)}`,
  );
  return new Response(body, response);
}

/** Releases up to 0.6.0 fail a listing when a peer takes over a second, as on a busy machine. */
async function isOldListingTimeout(node: NodeChild, response: Response): Promise<boolean> {
  return response.status === 503 && node.program.checkout !== checkout &&
    (await response.clone().text()).includes("Cannot list all");
}

/** A POST of JSON that must succeed. @returns the answer */
export async function post(node: NodeChild, path: string, value: unknown) {
  const headers = { "content-type": "application/json" };
  return await (await ask(node, path, { method: "POST", headers, body: JSON.stringify(value) }))
    .json();
}

export const put = (node: NodeChild, path: string, body: BodyInit, headers = {}) =>
  ask(node, path, { method: "PUT", body, headers });
const remove = (node: NodeChild, path: string) => ask(node, path, { method: "DELETE" });

async function assertBody(node: NodeChild, path: string, expected: Uint8Array): Promise<void> {
  assertSameBytes(await (await ask(node, path)).bytes(), expected, `${path} at ${node.name}`);
}

async function assertAbsent(node: NodeChild, path: string): Promise<void> {
  const response = await node.request(path);
  assert.equal(response.status, 404, `${path}: ${await response.text()}`);
}

export const sameNodes: Thing = async ({ pool }) => {
  const listed = async (node: NodeChild) =>
    (await node.json("/api/nodes")).items.map(({ id, name }: Record<string, string>) => [id, name]);
  const before = (await listed(pool.node(0))).sort();
  return async ({ pool }) => {
    const after = async () => (await listed(pool.node(2))).sort();
    // A node learns the names of the others by gossip, a moment after the roster.
    await until("the names of all nodes", async () => String(await after()) === String(before));
    assert.deepEqual(await after(), before);
  };
};

/** Sizes at the borders of blocks. */
export const filesOfAllSizes: Thing = async ({ pool }) => {
  const sizes = [0, 1, 4_097, 262_144, 262_145, 1_048_576, 1_048_577, 9_000_000];
  for (const size of sizes) {
    await put(pool.node(0), `/api/files/sizes/${size}`, bytesOf(size + 1, size));
  }
  await put(pool.node(0), "/api/files/sizes/two-copies?replicas=2", "two");
  const listed = async (node: NodeChild) =>
    (await node.json("/api/files?prefix=sizes/")).items.map((
      { name, cid, size, replicas }: {
        name: string;
        cid: string;
        size: number;
        replicas: { wanted: number };
      },
    ) => [name, cid, size, replicas.wanted]);
  const before = await listed(pool.node(0));
  assert.equal(before.length, sizes.length + 1);
  return async ({ pool }) => {
    for (const node of pool.nodes) {
      assert.deepEqual(await listed(node), before);
      for (const size of sizes) {
        await assertBody(node, `/api/files/sizes/${size}`, bytesOf(size + 1, size));
      }
    }
  };
};

export const deletedFile: Thing = async ({ pool }) => {
  await put(pool.node(0), "/api/files/deleted", "gone");
  await remove(pool.node(0), "/api/files/deleted");
  return ({ pool }) => assertAbsent(pool.node(1), "/api/files/deleted");
};

export const tomorrow = () => Date.now() + 86_400_000;

export const shareLink: Thing = async ({ pool }) => {
  const bytes = bytesOf(2, 300_000);
  await put(pool.node(0), "/api/files/shared/file", bytes);
  const { url } = await post(pool.node(0), "/api/shares", {
    name: "shared/file",
    expires: tomorrow(),
  });
  return async ({ pool }) =>
    assertSameBytes(await (await fetch(new URL(url, pool.node(0).url))).bytes(), bytes);
};

export const folderLink: Thing = async ({ pool }) => {
  for (const name of ["first", "second"]) {
    await put(pool.node(0), `/api/files/album/${name}`, `the ${name}`);
  }
  const { url } = await post(pool.node(0), "/api/shares", {
    names: ["album/"],
    expires: tomorrow(),
  });
  return async ({ pool }) => {
    const archive = await (await fetch(`${pool.node(1).url}${url}?download`)).text();
    assert.match(archive, /^PK.*the first.*the second/s);
  };
};

export const versions: Thing = async ({ pool }) => {
  const all = [1, 2, 3].map((seed) => bytesOf(seed, 300_000));
  for (const bytes of all) await put(pool.node(0), "/api/files/versions.bin", bytes);
  return async ({ pool }) => {
    const node = pool.node(1);
    const { items } = await node.json("/api/files/versions.bin?view=versions");
    const paths = [
      "/api/files/versions.bin",
      ...items.map(({ cid }: { cid: string }) => `/ipfs/${cid}`),
    ];
    assert.equal(paths.length, all.length);
    for (const [at, bytes] of all.toReversed().entries()) await assertBody(node, paths[at], bytes);
  };
};

export const trash: Thing = async ({ pool }) => {
  const bytes = bytesOf(4, 400_000);
  for (const name of ["bin/trashed", "bin/purged/file"]) {
    await put(pool.node(0), `/api/files/${name}`, bytes);
    await remove(pool.node(0), `/api/files/${name}`);
  }
  await remove(pool.node(0), "/api/trash?prefix=bin/purged/");
  return async ({ pool, cli }) => {
    const node = pool.node(2);
    for (const name of ["trashed", "purged/file"]) {
      await assertAbsent(node, `/api/files/bin/${name}`);
    }
    const { items } = await node.json("/api/trash?prefix=bin/");
    assert.deepEqual(items.map(({ name }: { name: string }) => name), ["bin/trashed"]);
    await cli("restore", "bin/trashed");
    await assertBody(node, "/api/files/bin/trashed", bytes);
  };
};

/** Kind, mode, date, and content or target of everything below a folder. */
async function described(folder: string): Promise<unknown[]> {
  const names = (await Array.fromAsync(Deno.readDir(folder))).map(({ name }) => name).sort();
  return await Promise.all(names.map(async (name) => {
    const path = join(folder, name);
    const { isSymlink, isDirectory, mode, mtime } = await Deno.lstat(path);
    if (isSymlink) return [name, await Deno.readLink(path)];
    if (isDirectory) return [name, mode, await described(path)];
    return [name, mode, Math.floor(Number(mtime) / 1_000), await Deno.readTextFile(path)];
  }));
}

export const folderTree: Thing = async ({ cli, folder }) => {
  const tree = join(folder, "tree");
  for (const path of ["empty", "deep/er"]) await Deno.mkdir(join(tree, path), { recursive: true });
  await Deno.chmod(join(tree, "deep"), 0o750);
  await Deno.writeTextFile(join(tree, "run.sh"), "echo hello\n", { mode: 0o755 });
  const odd = join(tree, "deep/er/café 100%.txt");
  await Deno.writeTextFile(odd, "private", { mode: 0o600 });
  await Deno.utime(odd, 981_173_106, 981_173_106);
  await Deno.symlink("../run.sh", join(tree, "deep/link"));
  await cli("push", "-r", "tree");
  return async ({ cli, folder }) => {
    await cli("pull", "-r", "tree", "tree-again");
    assert.deepEqual(await described(join(folder, "tree-again")), await described(tree));
  };
};

export const syncedFolder: Thing = async ({ cli, folder }) => {
  const synced = join(folder, "synced");
  await Deno.mkdir(synced);
  for (const name of ["stays", "goes"]) {
    await Deno.writeTextFile(join(synced, name), name);
    await Deno.utime(join(synced, name), 981_173_106, 981_173_106);
  }
  await cli("sync", "--once", "synced");
  return async ({ cli, pool }) => {
    // Without the earlier state, the deleted file would come back.
    await Deno.remove(join(synced, "goes"));
    await cli("sync", "--once", synced, "synced");
    await assertAbsent(pool.node(0), "/api/files/synced/goes");
    assert.equal(await Deno.readTextFile(join(synced, "stays")), "stays");
  };
};

export const encryptedFile: Thing = async ({ cli, folder }) => {
  await Deno.writeTextFile(join(folder, "will.txt"), "all to the cat");
  await cli("push", "--encrypt", "will.txt");
  return async ({ cli }) =>
    assert.equal(await cli("pull", "--decrypt", "will.txt", "-"), "all to the cat");
};

export const keys: Thing = async ({ pool }) => {
  const large = bytesOf(5, 500_000);
  await put(pool.node(0), "/api/kv/old/small", "on", { "content-type": "text/plain" });
  const etag = (await ask(pool.node(0), "/api/kv/old/small")).headers.get("etag");
  await put(pool.node(0), "/api/kv/old/large", large);
  await put(pool.node(0), "/api/kv/old/deleted", "x");
  await remove(pool.node(0), "/api/kv/old/deleted");
  return async ({ pool }) => {
    const node = pool.node(1);
    const small = await ask(node, "/api/kv/old/small");
    assert.deepEqual([await small.text(), small.headers.get("content-type")], ["on", "text/plain"]);
    await put(node, "/api/kv/old/small", "off", { "if-match": etag });
    await assertBody(node, "/api/kv/old/large", large);
    await assertAbsent(node, "/api/kv/old/deleted");
    const { items } = await node.json("/api/kv?prefix=old/");
    assert.deepEqual(items.map(({ key }: { key: string }) => key), ["old/large", "old/small"]);
  };
};

export const sets: Thing = async ({ pool }) => {
  const members = ["first member", "second member"] as const;
  for (const [id, index] of [["whole", 0], ["whole", 1], ["half", 0]] as const) {
    await put(pool.node(0), `/api/sets/${id}/files/${index}?count=2`, members[index]);
  }
  const { root } = await pool.node(0).json("/api/sets/whole");
  return async ({ pool, cli }) => {
    assert.equal(await cli("set", "get", "--root", root, "whole", "1"), members[1]);
    await put(pool.node(1), "/api/sets/half/files/1?count=2", members[1]);
    assert.equal((await pool.node(2).json("/api/sets/half")).root, root);
  };
};

export const davProperty: Thing = async ({ pool }) => {
  await put(pool.node(0), "/dav/mood.txt", "x");
  const body = '<propertyupdate xmlns="DAV:"><set><prop><mood xmlns="urn:test">calm</mood></prop>' +
    "</set></propertyupdate>";
  await ask(pool.node(0), "/dav/mood.txt", { method: "PROPPATCH", body });
  return async ({ pool }) => {
    const found = await ask(pool.node(1), "/dav/mood.txt", {
      method: "PROPFIND",
      headers: { depth: "0" },
    });
    assert.match(await found.text(), />calm</);
  };
};

/** Run it last: every copy is there, and no node had to begin anew. */
export const noHarm: Check = async ({ pool, cli }) => {
  await cli("heal");
  for (const node of pool.nodes) {
    assert.doesNotMatch(node.output(), /^\S+ error |identity_renewed|node_renewed/m);
  }
};

/** Logs in by the dashboard's form. @returns the headers of that browser's later requests */
export async function logIn(url: string, body: object): Promise<Record<string, string>> {
  const { status, text, headers } = await asking(url)("POST /login", { body });
  assert.equal(status, 303, text);
  const cookie = headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
  return { cookie, "sec-fetch-site": "same-origin" };
}

export function withJson(method: string, value: object): RequestInit {
  const headers = { "content-type": "application/json" };
  return { method, headers, body: JSON.stringify(value) };
}
