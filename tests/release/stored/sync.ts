// The state that `sync` keeps in a local folder. It records inode numbers, and `sync` distrusts a
// copy of it, so these kinds cannot be frozen. They need only the pool's first node.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { testToken } from "../../http/token_fetch.ts";
import { runVerb } from "../../pool/local_verbs.ts";
import { assertAbsent, get, post, put } from "../requests.ts";
import { type Kind, type Kinds, type Place, tomorrow } from "./kind.ts";

const syncedFolder: Kind = {
  since: "0.1.0",
  async store({ cli, folder }) {
    const synced = join(folder, "synced");
    await Deno.mkdir(synced);
    for (const name of ["stays", "goes"]) {
      await Deno.writeTextFile(join(synced, name), name);
      await Deno.utime(join(synced, name), 981_173_106, 981_173_106);
    }
    await cli("sync", "--once", "synced");
  },
  async check({ cli, pool, folder }) {
    const synced = join(folder, "synced");
    // Without the earlier state, the deleted file would come back.
    await Deno.remove(join(synced, "goes"));
    await cli("sync", "--once", synced, "synced");
    await assertAbsent(pool.node(0), "/api/files/synced/goes");
    assert.equal(await Deno.readTextFile(join(synced, "stays")), "stays");
  },
};

/** A freed subfolder is neither downloaded again, nor deleted in the pool. */
const freedFolder: Kind = {
  since: "0.8.0",
  store: (place) => syncAndFree(place, "chosen"),
  check: (place) => assertFreed(place, { root: "chosen", freed: "video" }),
};

/** The saved position in the change feed reveals that a freed subfolder has been renamed. */
const renamedFreedFolder: Kind = {
  since: "0.9.0",
  async store(place) {
    await syncAndFree(place, "renamed");
    await post(place.pool.node(0), "/api/moves", { from: "renamed/video/", to: "renamed/films/" });
  },
  check: (place) => assertFreed(place, { root: "renamed", freed: "films" }),
};

/** The pool folder and the exclusions of the last run apply without being repeated. */
const boundFolder: Kind = {
  since: "0.8.0",
  async store({ cli, folder }) {
    await Deno.mkdir(join(folder, "bound"));
    await Deno.writeTextFile(join(folder, "bound/.env"), "secret");
    await cli("sync", "--once", "--exclude", ".env", "bound", "elsewhere");
  },
  async check({ cli, pool, folder }) {
    await Deno.writeTextFile(join(folder, "bound/new"), "new");
    await cli("sync", "--once", "bound");
    assert.match(await cli("ls", "elsewhere/"), /elsewhere\/new/);
    await assertAbsent(pool.node(0), "/api/files/elsewhere/.env");
  },
};

/** Files stay private although another computer has removed their pattern. */
const withheldFiles: Kind = {
  since: "0.11.0",
  async store({ cli, pool, folder }) {
    await Deno.mkdir(join(folder, "app"));
    await Deno.writeTextFile(join(folder, "app/.skyringignore"), "*.env\n");
    await Deno.writeTextFile(join(folder, "app/prod.env"), "secret");
    await cli("sync", "--once", "app");
    await put(pool.node(0), "/api/files/app/.skyringignore", "*.log\n");
    await cli("sync", "--once", "app");
  },
  async check({ cli, pool, folder }) {
    for (const name of ["new.env", "new.txt"]) {
      await Deno.writeTextFile(join(folder, "app", name), name);
    }
    await cli("sync", "--once", "app");
    const { items } = await get(pool.node(0), "/api/files?prefix=app/");
    const files = items.map(({ name }) => name).filter((name) => name !== "app/");
    assert.deepEqual(files, ["app/.skyringignore", "app/new.txt"]);
  },
};

/** `sync` remembers a deleted folder whose access it has yet to pause. */
const absentFolder: Kind = {
  since: "0.11.0",
  async store({ cli, pool, folder }) {
    for (const name of ["kept", "shared/a"]) {
      await put(pool.node(0), `/api/files/left/${name}`, name);
    }
    const link = { kind: "folder", names: ["left/shared/"], expires: tomorrow() };
    await post(pool.node(0), "/api/links", link);
    await Deno.mkdir(join(folder, "left"));
    await cli("sync", "--once", "left");
    await Deno.remove(join(folder, "left/shared"), { recursive: true });
    await cli("sync", "--once", "left");
  },
  async check({ pool, folder }) {
    await Deno.mkdir(join(folder, "left/shared"));
    // Unlike `cli`, this also returns the warnings.
    const user = { url: pool.node(0).url, token: testToken, folder };
    const { text } = await runVerb(["sync", "--once", "left"], user);
    assert.match(text, /paused until left\/shared\/ is restored: link /);
  },
};

export const syncKinds: Kinds = {
  syncedFolder,
  freedFolder,
  renamedFreedFolder,
  boundFolder,
  withheldFiles,
  absentFolder,
};

async function syncAndFree({ pool, cli, folder }: Place, root: string): Promise<void> {
  for (const name of ["kept", "video/a"]) {
    await put(pool.node(0), `/api/files/${root}/${name}`, name);
  }
  await Deno.mkdir(join(folder, root));
  await cli("sync", "--once", root);
  await cli("sync", "--once", root, "--free", `${root}/video`);
}

async function assertFreed({ cli, folder }: Place, { root, freed }): Promise<void> {
  const file = join(folder, root, freed, "a");
  await cli("sync", "--once", root);
  assert.ok(!existsSync(file));
  await cli("sync", "--once", root, "--select", `${root}/${freed}`);
  assert.equal(await Deno.readTextFile(file), "video/a");
}
