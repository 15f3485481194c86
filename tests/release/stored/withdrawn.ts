// What a pool stores so that deleted and replaced files stay private: paused access, the times of
// permissions, displaced files, and the audiences of moved versions.

import assert from "node:assert/strict";
import { type Ask, asking } from "../../http/team.ts";
import { HeadObjectCommand } from "../../packages/aws_s3.ts";
import { sdkClient } from "../../pool/fetch_sdk.ts";
import { type AnyNode, ask, get, outcomeOf, post, put, remove, withJson } from "../requests.ts";
import { type Kind, tomorrow } from "./kind.ts";

const since = "0.11.0";

/** No access to a deleted bucket applies to a new one with its name, until it is resumed. */
export const pausedKeysAndPublicAccess: Kind = {
  since,
  async store({ pool }) {
    const node = pool.node(0);
    for (const name of ["site/a", "other/a"]) await put(node, `/api/files/${name}`, name);
    await ask(node, "/api/buckets/site", withJson("PATCH", { public: "download" }));
    const keyOf = async (limits: object) => {
      const { id, secret } = await post(node, "/api/access", limits);
      return { id, secret };
    };
    const grants = ["site/", "other/"].map((prefix) => ({ prefix, actions: ["list", "read"] }));
    const derived = await keyOf({ bucket: "site", rights: "read" });
    const stored = await keyOf({ grants });
    await post(node, "/api/users", { name: "root", role: "admin" });
    const ofUser = await post(node, "/api/users/root/keys", { label: "a", folder: "site" });
    await remove(node, "/api/folders?name=site");
    return { derived, stored, userKey: ofUser.secret };
  },
  async check({ pool }, { derived, stored, userKey }) {
    const node = pool.node(1);
    const readsByS3 = (key, Bucket: string, Key: string) =>
      sdkClient({ ...key, endpoint: node.url }).send(new HeadObjectCommand({ Bucket, Key }))
        .then(() => true, (error) => (assert.equal(error.$metadata.httpStatusCode, 403), false));
    const readers = async () => [
      await outcomeOf(`${node.url}/site/new`) === "new",
      await readsByS3(derived, "site", "new"),
      await readsByS3(stored, "site", "new"),
      (await withKey(node, userKey)("GET /api/files/site/new")).text === "new",
    ];
    await put(node, "/api/files/site/new", "new");
    assert.deepEqual(await readers(), [false, false, false, false]);
    assert.ok(await readsByS3(stored, "other", "a"), "a key keeps its other grants");
    await ask(node, "/api/attachments/resume?folder=site", { method: "POST" });
    assert.deepEqual(await readers(), [true, true, true, true]);
  },
};

/** A group's permission is paused, except for the member who deleted its folder. */
export const permissionKeptForOne: Kind = {
  since,
  until: "0.11.0",
  async store({ pool }) {
    const node = pool.node(0);
    const keys = [await addUser(node, "anna"), await addUser(node, "ben")];
    await put(node, "/api/files/work/team/a", "a");
    const group = { add: ["anna", "ben"], grants: [{ folder: "work/team", access: "write" }] };
    await ask(node, "/api/groups/office", withJson("PATCH", group));
    assert.equal((await withKey(node, keys[0])("DELETE /api/folders?name=work/team")).status, 200);
    return keys;
  },
  async check({ pool }, keys) {
    const [anna, ben] = keys.map((key) => withKey(pool.node(1), key));
    assert.equal((await anna("PUT /api/files/work/team/new", { body: "new" })).status, 201);
    assert.equal((await ben("GET /api/files/work/team/new")).status, 403);
  },
};

/** A permission shows only what was deleted after it was given. */
export const timeOfPermission: Kind = {
  since,
  async store({ pool }) {
    const node = pool.node(0);
    const key = await addUser(node, "carl");
    for (const name of ["before", "after", "stays"]) {
      await put(node, `/api/files/trip/${name}`, name);
    }
    await remove(node, "/api/files/trip/before");
    await allowWrites(node, { user: "carl", folder: "trip" });
    await remove(node, "/api/files/trip/after");
    return key;
  },
  async check({ pool }, key) {
    const [node, path] = [pool.node(1), "/api/trash?prefix=trip/"];
    assert.deepEqual(namesIn(await get(node, path)), ["trip/after", "trip/before"]);
    assert.deepEqual(namesIn((await withKey(node, key)(`GET ${path}`)).json), ["trip/after"]);
  },
};

/** The users of a folder cannot see the versions that a file has brought into it. */
export const audienceOfVersion: Kind = {
  since,
  async store({ pool }) {
    const node = pool.node(0);
    const key = await addUser(node, "dora");
    await put(node, "/api/files/outbox/stays", "stays");
    await allowWrites(node, { user: "dora", folder: "outbox" });
    const { cid } = await (await put(node, "/api/files/drafts/offer", "secret")).json();
    await put(node, "/api/files/drafts/offer", "redacted");
    await post(node, "/api/moves", { from: "drafts/offer", to: "outbox/offer", confirm: true });
    return { key, cid };
  },
  async check({ pool }, { key, cid }) {
    const [node, path] = [pool.node(1), "/api/files/outbox/offer"];
    const dora = withKey(node, key);
    assert.equal(await (await ask(node, `${path}?version=${cid}`)).text(), "secret");
    assert.equal((await dora(`GET ${path}`)).text, "redacted");
    assert.equal((await dora(`GET ${path}?version=${cid}`)).status, 404);
  },
};

/** A deleted file stays in the trash when its name is reused, apart from the new file. */
export const displacedFile: Kind = {
  since,
  async store({ pool }) {
    const [node, path] = [pool.node(0), "/api/files/reused/a"];
    await put(node, path, "first");
    await remove(node, path);
    await put(node, path, "second");
  },
  async check({ pool }) {
    const [node, path] = [pool.node(1), "/api/files/reused/a"];
    assert.deepEqual((await get(node, `${path}?view=versions`)).items, []);
    const [{ name, cid }, ...others] = (await get(node, "/api/trash?prefix=reused/")).items;
    assert.deepEqual([name, others], ["reused/a", []]);
    assert.equal(await (await ask(node, `/ipfs/${cid}`)).text(), "first");
  },
};

export const linkOfDeletedFile: Kind = {
  since,
  async store({ pool }) {
    const node = pool.node(0);
    await put(node, "/api/files/linked/a", "withdrawn");
    const { url } = await post(node, "/api/links", { names: ["linked/a"], expires: tomorrow() });
    await remove(node, "/api/files/linked/a");
    return url;
  },
  async check({ pool }, url) {
    const node = pool.node(1);
    assert.equal((await asking(node.url)(`GET ${url}`)).json.fault, "deleted");
    await ask(node, "/api/trash?prefix=linked/", { method: "POST" });
    assert.equal(await outcomeOf(node.url + url), "withdrawn");
  },
};

/** @returns the secret of the new user's key */
async function addUser(node: AnyNode, name: string): Promise<string> {
  await post(node, "/api/users", { name });
  return (await post(node, `/api/users/${name}/keys`, { label: "laptop" })).secret;
}

async function allowWrites(node: AnyNode, { user, folder }): Promise<void> {
  await ask(
    node,
    `/api/users/${user}`,
    withJson("PATCH", { grants: [{ folder, access: "write" }] }),
  );
}

function withKey({ url }: AnyNode, secret: string): Ask {
  return asking(url, { authorization: `Bearer ${secret}` });
}

function namesIn({ items }): string[] {
  return items.map(({ name }) => name).sort();
}
