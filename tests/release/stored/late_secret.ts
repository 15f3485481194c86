// What a pool of 0.10.0 stores if it begins without a secret. It then derives its signing keys from
// its ID, and the credentials of that time must outlast its first secret. One frozen pool still has
// no secret. In the other, that release has generated one and handed it to all members.

import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { NodeChild } from "../../e2e/node_child.ts";
import type { NodePool } from "../../e2e/node_pool.ts";
import { until } from "../../e2e/until.ts";
import { asking } from "../../http/team.ts";
import { testToken } from "../../http/token_fetch.ts";
import { ask, get, outcomeOf, post, put, withJson } from "../requests.ts";
import { credentials, people } from "./access.ts";
import { type Kind, type Kinds, tomorrow } from "./kind.ts";
import { folderLink, linksWithRecords, shareLink } from "./links.ts";
import { chosen, chosenKey, objectsAndUploads } from "./s3.ts";
import { sameNodes } from "./settings.ts";

/** Every pool of a later release begins with a secret. */
const onlyRelease = { since: "0.10.0", until: "0.10.0" } as const;

/** A running `sync` holds such a cursor. If it were refused, sync would miss folder renames. */
const changeCursor: Kind = {
  ...onlyRelease,
  async store({ pool }) {
    const { cursor } = await get(pool.node(0), "/api/changes");
    await put(pool.node(0), "/api/files/changed/a", "a");
    return cursor;
  },
  async check({ pool }, cursor) {
    await ask(pool.node(0), `/api/changes?${new URLSearchParams({ cursor })}`);
  },
};

/** The nodes keep the generated secret, which has signed a link of its own. */
const firstSecret: Kind = {
  ...onlyRelease,
  async store(place) {
    const pool = place.pool as NodePool;
    await ask(pool.node(0), "/ui/network/secret", { method: "POST", body: new URLSearchParams() });
    const pathOf = ({ data }: NodeChild) => join(data, "secret");
    await until("the hand-over", () => pool.nodes.map(pathOf).every(existsSync));
    await pool.settled();
    const link = { names: ["linked/a"], expires: tomorrow() };
    const { url } = await post(pool.node(1), "/api/links", link);
    return { url, secret: readFileSync(pathOf(pool.node(0)), "utf8") };
  },
  async check({ pool }, { url, secret }) {
    for (const node of pool.nodes) {
      const folder = "data" in node ? node.data : node.folder;
      assert.equal(readFileSync(join(folder, "secret"), "utf8"), secret);
      assert.equal(await outcomeOf(node.url + url), "linked");
    }
  },
};

/** A suspension may exceed the size limit of a record, which 0.10.0 is the first to allow. */
const recordInReserve: Kind = {
  ...onlyRelease,
  async store({ pool }) {
    const node = pool.node(0);
    const admin = asking(node.url, { authorization: `Bearer ${testToken}` });
    await post(node, "/api/users", { name: "gil" });
    const { secret } = await post(node, "/api/users/gil/keys", { label: "a" });
    // Each refusal shortens the next permission, until the last bytes are filled.
    for (let length = 900, count = 0; length > 0; count++) {
      const folder = `f${count}` + "a".repeat(length).replace(/.{200}(?=.)/g, "$&/");
      const body = { grants: [{ folder, access: "read" }] };
      const { status, text } = await admin("PATCH /api/users/gil", { body });
      assert.ok(status === 200 || status === 413, text);
      if (status === 413) length = Math.floor(length * 0.7);
    }
    const beyondLimit = { displayName: "a".repeat(60), suspended: true };
    await ask(node, "/api/users/gil", withJson("PATCH", beyondLimit));
    return { secret, grants: (await get(node, "/api/users/gil")).grants.length };
  },
  async check({ pool }, { secret, grants }) {
    const node = pool.node(1);
    const gil = asking(node.url, { authorization: `Bearer ${secret}` });
    assert.equal((await get(node, "/api/users/gil")).grants.length, grants);
    assert.equal((await gil("GET /api/me")).status, 401);
    await ask(node, "/api/users/gil", withJson("PATCH", { suspended: false }));
    assert.equal((await gil("GET /api/me")).status, 200);
  },
};

/** The secret of this access key is encrypted with a key from before the first secret. */
const sealedKey: Kind = {
  ...chosenKey,
  async store({ pool }) {
    await put(pool.node(0), "/api/files/app/a", "a");
    await post(pool.node(0), "/api/access", { ...chosen, bucket: "app", rights: "write" });
  },
};

const signedKinds: Kinds = {
  sameNodes,
  shareLink,
  folderLink,
  linksWithRecords,
  credentials,
  objectsAndUploads,
  changeCursor,
};

export const noSecretKinds: Kinds = ofOnlyRelease({ ...signedKinds, people, chosenKey });

export const firstSecretKinds: Kinds = ofOnlyRelease({
  ...signedKinds,
  sealedKey,
  recordInReserve,
  firstSecret,
});

function ofOnlyRelease(kinds: Kinds): Kinds {
  return Object.fromEntries(
    Object.entries(kinds).map(([name, kind]) => [name, { ...kind, ...onlyRelease }]),
  );
}
