// Values that 0.9.0 accepted, and that then broke its lists, pages or commands. Each `store` proves
// the fault, and each `check` that the upgrade alone has repaired it. They have their own pool,
// because that release cannot store much else afterwards.

import { ListBucketsCommand } from "../../packages/aws_s3.ts";
import assert from "node:assert/strict";
import type { AccessKey } from "../../../server/engine/access/auth/derived_keys.ts";
import { MiB } from "../../../shared/base/limits.ts";
import { type Ask, teamAt } from "../../http/team.ts";
import { operate } from "../../pool/backup_fixture.ts";
import { sdkClient } from "../../pool/fetch_sdk.ts";
import { LocalPool } from "../../pool/local_pool.ts";
import { bearer, isAllowed, must } from "../../pool/revocation/credentials.ts";
import type { Kind, Kinds, Place } from "./kind.ts";

const onlyRelease = { since: "0.9.0", until: "0.9.0" } as const;
const nanoseconds = 1.8e18;
const lastName = "\u{10FFFF}.txt";
const quotas = { zero: 0, fraction: 0.4 } as const;
const oddProperties = '<\xaa\xb2 xmlns="urn:a"/><b xmlns="urn:a" c="1" c="2">kept</b>';

const teamOf = ({ pool }: Place) => teamAt(pool.node(0).url);

async function assertStatus(ask: Ask, request: string, expected: number, body?: string | object) {
  const { status, text } = await ask(request, { body });
  assert.equal(status, expected, `${request}: ${text}`);
}

async function namesIn(ask: Ask, path: string): Promise<string[]> {
  return (await must(ask, `GET ${path}`)).items.map(({ name }) => name);
}

function listDrive(ask: Ask, folder: string): ReturnType<Ask> {
  return ask(`PROPFIND /dav/${folder}`, { headers: { depth: "1" } });
}

function worksInS3({ pool }: Place, key: AccessKey): Promise<boolean> {
  return sdkClient({ ...key, endpoint: pool.node(0).url }).send(new ListBucketsCommand())
    .then(() => true, (error) => error.$metadata?.httpStatusCode !== 403 && Promise.reject(error));
}

/** A user's key with a late expiry works, and the pages that revoke it load. */
const lateUserKey: Kind = {
  ...onlyRelease,
  async store(place) {
    const { admin, add, keyOf } = teamOf(place);
    await add("kim");
    await assertStatus(admin, "GET /ui/access", 200);
    const { key } = await keyOf("kim", { expires: Number.MAX_SAFE_INTEGER });
    await assertStatus(admin, "GET /ui/access", 500);
    return { id: key.id, secret: key.secret };
  },
  async check(place, { id, secret }) {
    const [{ admin }, kim] = [teamOf(place), bearer(place.pool.node(0).url, secret)];
    await must(kim, "GET /ui/account");
    for (const page of ["access", "person?name=kim"]) {
      assert.ok((await admin(`GET /ui/${page}`)).text.includes(id), page);
    }
    await must(admin, `DELETE /api/users/kim/keys/${id}`);
    assert.equal(await isAllowed(kim, "/api/me"), false);
  },
};

/** An access key that never worked does not begin to work unseen, and another one can be made. */
const lateAccessKey: Kind = {
  ...onlyRelease,
  async store(place) {
    const { admin } = teamOf(place);
    const { id, secret } = await must(admin, "POST /api/access", { expires: nanoseconds });
    assert.equal(await worksInS3(place, await must(admin, "POST /api/access", {})), true);
    assert.equal(await worksInS3(place, { id, secret }), false);
    return { id, secret };
  },
  async check(place, old) {
    const { admin } = teamOf(place);
    const made = await must(admin, "POST /api/access", { expires: nanoseconds });
    const works = (key: AccessKey) => worksInS3(place, key);
    const ids = (await must(admin, "GET /api/access")).items.map(({ id }) => id);
    assert.deepEqual([await works(made), ids.includes(made.id)], [true, true]);
    assert.deepEqual([await works(old), ids.includes(old.id)], [false, false]);
    await must(admin, `DELETE /api/access/${made.id}`);
    assert.equal(await works(made), false);
  },
};

/** A member who has filled their record with keys can be invited, suspended and removed. */
const fullUserRecord: Kind = {
  ...onlyRelease,
  async store(place) {
    const { admin, add } = teamOf(place);
    const fay = await add("fay");
    // Each refusal shortens the next key, until the last bytes are filled.
    for (let length = 1_000; length > 0;) {
      const prefixes = ["a", "b"].map((letter) => `fay/${letter.repeat(length)}`);
      const grants = prefixes.map((prefix) => ({ prefix, actions: ["read"] }));
      const { status } = await fay("POST /api/users/fay/keys", { body: { label: "a", grants } });
      if (status !== 201) length -= 4;
    }
    await assertStatus(admin, "PATCH /api/users/fay", 413, { suspended: true });
    await assertStatus(admin, "POST /api/users/fay/invitation", 413);
    return fay.key.secret;
  },
  async check(place, secret) {
    const [{ admin }, fay] = [teamOf(place), bearer(place.pool.node(0).url, secret)];
    await must(admin, "POST /api/users/fay/invitation");
    await must(admin, "POST /api/users/fay/password-reset", { revokeSessions: true });
    assert.equal(await isAllowed(fay, "/api/me"), true);
    await place.cli("user", "suspend", "fay");
    assert.equal(await isAllowed(fay, "/api/me"), false);
    await must(admin, "DELETE /api/users/fay?folder=trash");
  },
};

/** The page of a computer loads, although a conflict's name has half a surrogate pair. */
const halfSurrogate: Kind = {
  ...onlyRelease,
  async store(place) {
    const sam = await teamOf(place).add("sam");
    const conflicts = { conflicts: ["sam/notes\ud83d"], conflictCount: 1 };
    const empty = { errors: [], failedFolders: 0, notes: [], questions: [] };
    const details = { root: "/home/sam", ...conflicts, ...empty };
    const report = { id: "a1", computer: "desk", folder: "sam/", isContinuous: true, failed: 0 };
    await must(sam, "POST /api/syncs", { ...report, details });
    const [page] = /\/ui\/computer\?name=[^"]+/.exec((await sam("GET /ui/devices")).text);
    await assertStatus(sam, `GET ${page}`, 500);
    return { page, secret: sam.key.secret };
  },
  async check({ pool }, { page, secret }) {
    const { status, text } = await bearer(pool.node(0).url, secret)(`GET ${page}`);
    assert.equal(status, 200, text);
    assert.match(text, /notes\ufffd/);
  },
};

/** A WebDAV list is well-formed, although a file has properties that are not. */
const illFormedXml: Kind = {
  ...onlyRelease,
  async store(place) {
    const { admin } = teamOf(place);
    await must(admin, "PUT /api/files/drive/a", "a");
    const update = `<set><prop>${oddProperties}</prop></set>`;
    const body = `<propertyupdate xmlns="DAV:">${update}</propertyupdate>`;
    await must(admin, "PROPPATCH /dav/drive/a", body);
    const { text } = await listDrive(admin, "drive/");
    assert.match(text, /<\xaa\xb2 .*c="1" c="2"/);
  },
  async check(place) {
    const { text } = await listDrive(teamOf(place).admin, "drive/");
    assert.match(text, /<__ xmlns="urn:a"><\/__><b xmlns="urn:a" c="2">kept<\/b>/);
  },
};

/** A quota of 0, in the pool or in a backup, refuses new content and purges nothing. */
const zeroQuota: Kind = {
  ...onlyRelease,
  async store(place) {
    const { admin, add } = teamOf(place);
    const secrets: Record<string, string> = {};
    for (const name of Object.keys(quotas)) {
      const user = await add(name);
      secrets[name] = user.key.secret;
      for (const text of ["first", "second"]) await must(user, `PUT /api/files/${name}/a`, text);
      for (const file of ["b", "c"]) await must(user, `PUT /api/files/${name}/${file}`, file);
      await must(user, `DELETE /api/files/${name}/c`);
    }
    const { id } = await must(admin, "POST /api/parts", {
      name: "zero/d",
      size: 1,
      partBytes: MiB,
    });
    const { cid } = await must(admin, `PUT /api/parts/${id}/1`, "d");
    // The node stores the quota, and then fails to read it for its response.
    for (const [name, quota] of Object.entries(quotas)) {
      await assert.rejects(place.cli("user", "set", name, `--quota=${quota}`), /unknown format/);
    }
    await place.cli("user", "add", "guest", "--quota=0").catch(({ message }) => {
      assert.match(message, /unknown format/);
    });
    await assertStatus(admin, "GET /api/users", 500);
    await place.cli("backup", "--new-key", "--key-file=key", "vault");
    return { secrets, upload: { id, cid } };
  },
  async check(place, { secrets, upload }) {
    // Only a write purges. This one succeeds, because its part was counted before.
    await must(teamOf(place).admin, `POST /api/parts/${upload.id}`, { parts: [upload.cid] });
    await checkZeroQuotas(place.pool.node(0).url, secrets);
    await using fresh = await LocalPool.start({ nodes: 1 });
    await operate(fresh, place.folder).run("backup --restore --key-file=key vault");
    await checkZeroQuotas(fresh.node(0).url, secrets);
  },
};

async function checkZeroQuotas(url: string, secrets: Record<string, string>): Promise<void> {
  const { admin } = teamAt(url);
  await assertListsEnd(url);
  for (const name of Object.keys(quotas)) {
    const user = bearer(url, secrets[name]);
    assert.equal((await must(admin, `GET /api/users/${name}`)).quota, 0);
    await must(user, `GET /ui/files?prefix=${name}/`);
    for (const file of ["new", "a"]) {
      await assertStatus(user, `PUT /api/files/${name}/${file}`, 507, "x");
    }
    await must(user, `DELETE /api/files/${name}/b`);
    const trash = await namesIn(user, `/api/trash?prefix=${name}/`);
    assert.deepEqual(trash.sort(), [`${name}/b`, `${name}/c`]);
    const { items } = await must(user, `GET /api/files/${name}/a?view=versions`);
    assert.deepEqual(items.map(({ size }) => size), ["first".length]);
  }
  await must(admin, "PATCH /api/users/zero", { quota: 5e9 });
  await must(bearer(url, secrets["zero"]), "PUT /api/files/zero/new", "x");
  for (const name of ["fraction", "guest"]) {
    await must(admin, `DELETE /api/users/${name}?folder=trash`);
  }
}

/** Requests the lists of folders and users, as the admin. */
async function assertListsEnd(url: string): Promise<void> {
  const { admin } = teamAt(url);
  for (const path of ["ui/people", "ui/files", "ui/buckets", "api/users", "api/buckets"]) {
    await must(admin, `GET /${path}`);
  }
  assert.equal((await listDrive(admin, "")).status, 207);
  const client = sdkClient({ ...await must(admin, "POST /api/access", {}), endpoint: url });
  const { Buckets } = await client.send(new ListBucketsCommand());
  assert.equal(Buckets.filter(({ Name }) => Name === "zero").length, 1);
}

/** A name that begins with the last code point is listed once, and the lists above it end. */
const lastCodePoint: Kind = {
  ...onlyRelease,
  async store(place) {
    const { admin } = teamOf(place);
    await must(admin, `PUT /api/files/drive/${lastName}`, "last");
    assert.deepEqual(await namesIn(admin, "/api/files?prefix=drive/"), ["drive/a"]);
  },
  async check(place) {
    const { admin } = teamOf(place);
    const names = await namesIn(admin, "/api/files?prefix=drive/");
    assert.deepEqual(names, ["drive/a", `drive/${lastName}`]);
    assert.equal((await listDrive(admin, "drive/")).text.match(/<D:href>/g).length, 3);
    await assertListsEnd(place.pool.node(0).url);
  },
};

export const harmfulValueKinds: Kinds = {
  lateUserKey,
  lateAccessKey,
  fullUserRecord,
  halfSurrogate,
  illFormedXml,
  zeroQuota,
  lastCodePoint,
};
