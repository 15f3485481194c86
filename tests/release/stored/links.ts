// Stored share links, and links whose access is paused.

import assert from "node:assert/strict";
import { assertSameBytes } from "../../e2e/content.ts";
import { ask, get, outcomeOf, post, put, remove, withJson } from "../requests.ts";
import { contentOf, type Kind, tomorrow } from "./kind.ts";

/** Links from before the first release were revoked, because they revealed the pool secret. */
export const shareLink: Kind = {
  since: "0.1.0",
  async store({ pool }) {
    await put(pool.node(0), "/api/files/shared/file", contentOf(2, 300_000));
    const link = { name: "shared/file", expires: tomorrow() };
    return (await post(pool.node(0), "/api/shares", link)).url;
  },
  async check({ pool }, url) {
    assertSameBytes(await (await fetch(pool.node(0).url + url)).bytes(), contentOf(2, 300_000));
  },
};

export const folderLink: Kind = {
  since: "0.1.0",
  async store({ pool }) {
    for (const name of ["first", "second"]) {
      await put(pool.node(0), `/api/files/album/${name}`, `the ${name}`);
    }
    const link = { names: ["album/"], expires: tomorrow() };
    return (await post(pool.node(0), "/api/shares", link)).url;
  },
  async check({ pool }, url) {
    const archive = await (await fetch(`${pool.node(1).url}${url}?download`)).text();
    assert.match(archive, /^PK.*the first.*the second/s);
  },
};

export const linksWithRecords: Kind = {
  since: "0.4.3",
  async store({ pool }) {
    const node = pool.node(0);
    await put(node, "/api/files/linked/a", "linked");
    const link = { names: ["linked/a"], expires: tomorrow() };
    const guarded = await post(node, "/api/links", { ...link, password: "sesame" });
    const revoked = await post(node, "/api/links", link);
    await remove(node, `/api/links/${revoked.id}`);
    return { guarded: guarded.url, revoked: revoked.url };
  },
  async check({ pool }, { guarded, revoked }) {
    const { url } = pool.node(1);
    const headers = { authorization: `Basic ${btoa(":sesame")}` };
    assert.equal(await outcomeOf(url + guarded, { headers }), "linked");
    assert.equal(await outcomeOf(url + guarded), 401);
    assert.equal(await outcomeOf(url + revoked), 403);
  },
};

/** A renamed file keeps its ID, and its link keeps following it, with the edited expiry. */
export const followedFile: Kind = {
  since: "0.7.0",
  async store({ pool }) {
    const node = pool.node(0);
    await put(node, "/api/files/followed/a", "first");
    const fileId = (await get(node, "/api/files/followed/a?view=info")).id;
    const link = { names: ["followed/a"], follow: true, expires: tomorrow() };
    const { id, url } = await post(node, "/api/links", link);
    const renewal = withJson("PATCH", { expires: link.expires + 3_600_000 });
    const { expires } = await (await ask(node, `/api/links/${id}`, renewal)).json();
    await post(node, "/api/moves", { from: "followed/a", to: "followed/b" });
    return { fileId, id, url, expires };
  },
  async check({ pool }, { fileId, id, url, expires }) {
    const node = pool.node(1);
    await put(node, "/api/files/followed/b", "second");
    assert.equal((await get(node, "/api/files/followed/b?view=info")).id, fileId);
    assert.equal(await outcomeOf(node.url + url), "second");
    const { items } = await get(node, "/api/links");
    assert.equal(items.find((link) => link.id === id).expires, expires);
  },
};

/**
 * The link and permission of a deleted folder stay paused. A restore resumes them, unless the
 * folder's name has been reused.
 */
export const pausedAccess: Kind = {
  since: "0.9.0",
  async store({ pool }) {
    const node = pool.node(0);
    const folders = ["trips/restored/", "trips/reused/"];
    for (const folder of folders) await put(node, `/api/files/${folder}a`, "shared");
    const grants = folders.map((folder) => ({ folder, access: "read" }));
    await post(node, "/api/users", { name: "fred", grants });
    const { secret } = await post(node, "/api/users/fred/keys", { label: "a" });
    const links: Record<string, string> = {};
    for (const folder of folders) {
      const link = { kind: "folder", names: [folder], expires: tomorrow() };
      links[folder] = (await post(node, "/api/links", link)).url;
      const { paused } = await (await remove(node, `/api/folders?name=${folder}&pause=1`)).json();
      assert.equal(paused.length, 2);
    }
    await put(node, "/api/files/trips/reused/private", "private");
    return { secret, links };
  },
  async check({ pool }, { secret, links }) {
    const node = pool.node(1);
    const headers = { authorization: `Bearer ${secret}` };
    const read = async (folder: string, name: string) => [
      await outcomeOf(node.url + links[folder] + name),
      await outcomeOf(`${node.url}/api/files/${folder}${name}`, { headers }),
    ];
    assert.deepEqual(await read("trips/restored/", "a"), [403, 403]);
    assert.deepEqual(await read("trips/reused/", "private"), [403, 403]);
    await ask(node, "/api/trash?prefix=trips/", { method: "POST" });
    assert.deepEqual(await read("trips/restored/", "a"), ["shared", "shared"]);
    assert.deepEqual(await read("trips/reused/", "private"), [403, 403]);
  },
};
