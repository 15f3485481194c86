// Stored files, with their versions, trash, attributes and shards.

import assert from "node:assert/strict";
import { join } from "node:path";
import { assertSameBytes } from "../../e2e/content.ts";
import { type AnyNode, ask, assertAbsent, assertBody, get, put, remove } from "../requests.ts";
import { contentOf, type Kind } from "./kind.ts";

/** Sizes at the borders of blocks. */
const sizes = [0, 1, 4_097, 262_144, 262_145, 1_048_576, 1_048_577, 9_000_000];

export const filesOfAllSizes: Kind = {
  since: "0.0.0",
  async store({ pool }) {
    for (const size of sizes) {
      await put(pool.node(0), `/api/files/sizes/${size}`, contentOf(size + 1, size));
    }
    await put(pool.node(0), "/api/files/sizes/two-copies?replicas=2", "two");
    return await listSizes(pool.node(0));
  },
  async check({ pool }, listed) {
    assert.equal(listed.length, sizes.length + 1);
    for (const node of pool.nodes) assert.deepEqual(await listSizes(node), listed);
    for (const size of sizes) {
      const [path, bytes] = [`/api/files/sizes/${size}`, contentOf(size + 1, size)];
      for (const node of pool.nodes) {
        // A range is verified by the stored checksums of its block.
        if (size > 100_000) {
          const range = await ask(node, path, { headers: { range: "bytes=70000-99999" } });
          assertSameBytes(await range.bytes(), bytes.subarray(70_000, 100_000), path);
        }
        await assertBody(node, path, bytes);
      }
    }
  },
};

export const deletedFile: Kind = {
  since: "0.0.0",
  async store({ pool }) {
    await put(pool.node(0), "/api/files/deleted", "gone");
    await remove(pool.node(0), "/api/files/deleted");
  },
  check: ({ pool }) => assertAbsent(pool.node(1), "/api/files/deleted"),
};

export const versions: Kind = {
  since: "0.1.0",
  async store({ pool }) {
    for (const seed of [1, 2, 3]) {
      await put(pool.node(0), "/api/files/versions.bin", contentOf(seed, 300_000));
    }
  },
  async check({ pool }) {
    const node = pool.node(1);
    const { items } = await get(node, "/api/files/versions.bin?view=versions");
    const paths = ["/api/files/versions.bin", ...items.map(({ cid }) => `/ipfs/${cid}`)];
    assert.equal(paths.length, 3);
    for (const [at, path] of paths.entries()) {
      await assertBody(node, path, contentOf(3 - at, 300_000));
    }
  },
};

export const trash: Kind = {
  since: "0.1.0",
  async store({ pool }) {
    for (const name of ["bin/trashed", "bin/purged/file"]) {
      await put(pool.node(0), `/api/files/${name}`, contentOf(4, 400_000));
      await remove(pool.node(0), `/api/files/${name}`);
    }
    await remove(pool.node(0), "/api/trash?prefix=bin/purged/");
  },
  async check({ pool, cli }) {
    const node = pool.node(2);
    for (const name of ["trashed", "purged/file"]) {
      await assertAbsent(node, `/api/files/bin/${name}`);
    }
    const { items } = await get(node, "/api/trash?prefix=bin/");
    assert.deepEqual(items.map(({ name }) => name), ["bin/trashed"]);
    await cli("restore", "bin/trashed");
    await assertBody(node, "/api/files/bin/trashed", contentOf(4, 400_000));
  },
};

export const folderTree: Kind = {
  since: "0.1.0",
  async store({ cli, folder }) {
    const tree = join(folder, "tree");
    for (const path of ["empty", "deep/er"]) {
      await Deno.mkdir(join(tree, path), { recursive: true });
    }
    await Deno.chmod(join(tree, "deep"), 0o750);
    await Deno.writeTextFile(join(tree, "run.sh"), "echo hello\n", { mode: 0o755 });
    const odd = join(tree, "deep/er/café 100%.txt");
    await Deno.writeTextFile(odd, "private", { mode: 0o600 });
    await Deno.utime(odd, 981_173_106, 981_173_106);
    await Deno.symlink("../run.sh", join(tree, "deep/link"));
    await cli("push", "-r", "tree");
    const described = await describeFolder(tree);
    await Deno.remove(tree, { recursive: true });
    return described;
  },
  async check({ cli, folder }, described) {
    await cli("pull", "-r", "tree", "tree-again");
    assert.deepEqual(await describeFolder(join(folder, "tree-again")), described);
  },
};

export const encryptedFile: Kind = {
  since: "0.1.0",
  async store({ cli, folder }) {
    await Deno.writeTextFile(join(folder, "will.txt"), "all to the cat");
    await cli("push", "--encrypt", "will.txt");
    await Deno.remove(join(folder, "will.txt"));
  },
  async check({ cli }) {
    assert.equal(await cli("pull", "--decrypt", "will.txt", "-"), "all to the cat");
  },
};

export const davProperty: Kind = {
  since: "0.1.0",
  async store({ pool }) {
    await put(pool.node(0), "/dav/mood.txt", "x");
    const body = '<propertyupdate xmlns="DAV:"><set><prop><mood xmlns="urn:test">calm</mood>' +
      "</prop></set></propertyupdate>";
    await ask(pool.node(0), "/dav/mood.txt", { method: "PROPPATCH", body });
  },
  async check({ pool }) {
    const request = { method: "PROPFIND", headers: { depth: "0" } };
    assert.match(await (await ask(pool.node(1), "/dav/mood.txt", request)).text(), />calm</);
  },
};

/** A record lists only its newest versions, and keeps the others in pages. */
export const objectVersions: Kind = {
  since: "0.4.3",
  async store({ pool, cli }) {
    await cli("bucket", "vault", "--create", "--lock", "governance:30d");
    for (let count = 0; count < 25; count++) {
      await put(pool.node(0), "/api/files/vault/a", `${count}`);
    }
    await remove(pool.node(0), "/api/files/vault/a");
    return keptVersionsIn(await cli("versions", "vault/a", "--json"));
  },
  async check({ pool, cli }, kept) {
    assert.equal(kept.length, 26);
    assert.deepEqual(keptVersionsIn(await cli("versions", "vault/a", "--json")), kept);
    const { id, cid } = kept.at(-1);
    assert.equal(await (await ask(pool.node(1), `/ipfs/${cid}`)).text(), "0");
    await assert.rejects(cli("versions", "vault/a", "--id", id, "--delete"), /locked/);
  },
};

export const codedFile: Kind = {
  since: "0.4.3",
  async store({ pool, cli }) {
    await cli("policy", "coded", "2+1", "--force");
    await put(pool.node(0), "/api/files/coded/old", contentOf(9, 1_500_000));
    assert.equal((await get(pool.node(0), "/api/files/coded/old?view=info")).need, 2);
  },
  async check({ pool }) {
    const node = pool.node(2);
    await assertBody(node, "/api/files/coded/old", contentOf(9, 1_500_000));
    await put(node, "/api/files/coded/new", contentOf(10, 1_500_000));
    for (const name of ["old", "new"]) {
      assert.equal((await get(node, `/api/files/coded/${name}?view=info`)).need, 2, name);
    }
  },
};

/** One of two deletions can be undone by its ID, and an earlier feed cursor reports both. */
export const operationsAndCursor: Kind = {
  since: "0.7.0",
  async store({ pool }) {
    const node = pool.node(0);
    const { cursor } = await get(node, "/api/changes?prefix=undone/");
    for (const name of ["deliberate", "mistake"]) {
      await put(node, `/api/files/undone/${name}`, name);
      await remove(node, `/api/files/undone/${name}?operation=${name}`);
    }
    return cursor;
  },
  async check({ pool }, cursor) {
    const node = pool.node(0);
    await ask(node, "/api/trash/undo?prefix=undone/&operation=mistake", { method: "POST" });
    const query = new URLSearchParams({ prefix: "undone/", cursor });
    const { items } = await get(node, `/api/changes?${query}`);
    const fileOf = (name: string) => items.findLast((one) => one.name === name).file;
    assert.equal(fileOf("undone/deliberate"), null);
    assert.equal(fileOf("undone/mistake").size, "mistake".length);
  },
};

async function listSizes(node: AnyNode): Promise<unknown[]> {
  const { items } = await get(node, "/api/files?prefix=sizes/");
  return items.map(({ name, cid, size, replicas }) => [name, cid, size, replicas.wanted]);
}

/** Kind, mode, date, and content or target of everything below a folder. */
async function describeFolder(folder: string): Promise<unknown[]> {
  const names = (await Array.fromAsync(Deno.readDir(folder))).map(({ name }) => name).sort();
  return await Promise.all(names.map(async (name) => {
    const path = join(folder, name);
    const { isSymlink, isDirectory, mode, mtime } = await Deno.lstat(path);
    if (isSymlink) return [name, await Deno.readLink(path)];
    if (isDirectory) return [name, mode, await describeFolder(path)];
    return [name, mode, Math.floor(Number(mtime) / 1_000), await Deno.readTextFile(path)];
  }));
}

function keptVersionsIn(json: string): object[] {
  const { kept } = JSON.parse(json);
  return kept.map(({ id, cid = null, retention = null }) => ({ id, cid, retention }));
}
