// Each step that deletes by age or ends a lock waits for the trusted time, and then acts. The
// workers are tested on real nodes, in tests/pool/clock_ahead_test.ts.

import assert from "node:assert/strict";
import * as v from "valibot";
import { changeSettings } from "../../server/engine/files/buckets/settings.ts";
import { Logins } from "../../server/engine/access/auth/logins.ts";
import {
  decideDeviceLogin,
  startDeviceLogin,
} from "../../server/engine/access/people/device_logins.ts";
import {
  beginCommand,
  takeOverCommands,
} from "../../server/engine/access/people/pending_commands.ts";
import { dropOldSeeders, noteSeeder } from "../../server/engine/access/people/seeders.ts";
import { dropMovedVersions } from "../../server/engine/jobs/folders/old_versions.ts";
import { expireIn } from "../../server/engine/upkeep/lifecycle/expiry.ts";
import { Converter } from "../../server/engine/upkeep/policies/converter.ts";
import { putVersion } from "../../shared/files/entry_changes.ts";
import { decodeEntry, encodeEntry } from "../../shared/files/file_entry.ts";
import { fileKey } from "../../shared/files/file_record.ts";
import { commandFolder, jobFolder, ownFolders } from "../../shared/names/own_names.ts";
import { createFixture, now as start } from "./app_fixture.ts";
import { createFixturePool } from "./fixture_pool.ts";
import { fixtureJobs } from "./fixture_undo.ts";
import { stamped } from "./html_forms.ts";
import { createExpiryTask } from "../../server/engine/upkeep/lifecycle/expiry_task.ts";

const day = 86_400_000;

function openScene() {
  const time = { wall: start, lagMs: 0 };
  const pool = createFixturePool(() => time.wall, { replicas: () => 1 });
  const { catalog } = pool.ports;
  catalog.clock.trusted = () => time.wall - time.lagMs;
  const { services, ask } = createFixture({}, { pool, now: () => time.wall });
  const attempt = async (request: string, body?: string | object) => {
    const [method, path] = request.split(" ");
    const isJson = body?.constructor === Object;
    const length = typeof body === "string" ? { "content-length": `${body.length}` } : {};
    const headers = isJson ? { "content-type": "application/json" } : length;
    const response = await ask(path, {
      method,
      headers,
      body: isJson ? JSON.stringify(body) : body,
    });
    return { status: response.status, text: await response.text() };
  };
  const send = async (request: string, body?: string | object) => {
    const { status, text } = await attempt(request, body);
    assert.ok(status < 400, `${request}: ${text}`);
    return text.startsWith("{") ? JSON.parse(text) : undefined;
  };
  return {
    time,
    pool,
    services,
    attempt,
    send,
    entryOf: (name: string) => decodeEntry(catalog.getAny(fileKey(name)).value),
    recordsIn: (prefix: string) =>
      catalog.names("file", { prefix, after: undefined, limit: 100 }).map(({ key }) => key.name),
    /** Runs a step after a year that is not believed, and again once it is. */
    async check(step: () => Promise<unknown>, isKept: () => unknown) {
      time.wall += time.lagMs = 365 * day;
      await step();
      assert.ok(await isKept(), "it is kept while the gap is not believed");
      time.lagMs = 0;
      await step();
      assert.ok(!await isKept(), "it ends once the gap is believed");
    },
  };
}

type Scene = ReturnType<typeof openScene>;

function gapTest(subject: string, test: (scene: Scene) => Promise<void>): void {
  Deno.test(`${subject} only by the trusted time`, () => test(openScene()));
}

async function addUser({ send, services }: Scene) {
  await send("POST /api/users", { name: "anna" });
  return (await services.accounts.directory()).users.get("anna");
}

for (const change of ["a write", "a delete"]) {
  gapTest(`${change} purges expired versions`, async ({ pool, send, entryOf, check }) => {
    const names = ["in/first", "in/second"];
    for (const name of names) {
      await send(`PUT /api/files/${name}`, "old");
      await pool.remove(name);
      await send(`PUT /api/files/${name}`, "new");
    }
    const [{ cid }] = entryOf("in/first").expiring;
    let name = "";
    await check(async () => {
      name = names.shift();
      if (change === "a write") await send(`PUT /api/files/${name}`, "newest");
      else await pool.remove(name);
    }, () => entryOf(name).expiring.some((version) => version.cid === cid));
  });
}

gapTest("both halves of a rename purge", async ({ time, pool, send }) => {
  await send("PUT /api/files/a", "text");
  time.wall += time.lagMs = 365 * day;
  const times: number[] = [];
  pool.ports.retention.purgeCutoff = (now) => (times.push(now), 0);
  await send("POST /api/moves", { from: "a", to: "b" });
  assert.deepEqual(times, [start, start]);
});

async function lockFile({ send, entryOf }: Scene, name: string): Promise<string> {
  await send("PUT /api/buckets/vault", { lock: { retention: { mode: "COMPLIANCE", days: 90 } } });
  await send(`PUT /api/files/${name}`, "locked");
  return entryOf(name).current.versionId;
}

gapTest("a lock ends", async (scene) => {
  const versionId = await lockFile(scene, "vault/a");
  let refusal;
  const remove = async () =>
    refusal = await scene.pool.kept.remove("vault/a", { versionId }).then(() => {}, (why) => why);
  await scene.check(remove, () => refusal?.code === "forbidden");
});

gapTest("a locked placeholder is overwritten", async ({ time, send, entryOf }) => {
  await send("PUT /api/files/a", "text");
  const before = entryOf("a");
  const retention = { mode: "COMPLIANCE", until: start + day };
  const current = { ...before.current, retention, headers: { "skyring-placeholder": "1" } };
  const put = { file: { ...before.current, versionId: "b" }, now: time.wall + 2 * day, since: 0 };
  const versionsAt = (trusted: number) =>
    putVersion({ ...before, current }, { ...put, trusted, isVersioned: true }).objectVersions
      .length;
  assert.deepEqual([versionsAt(start), versionsAt(start + day)], [1, 0]);
});

gapTest("a rename removes a locked version", async ({ pool, attempt, send, entryOf, check }) => {
  await send("PUT /api/files/a", "text");
  const entry = entryOf("a");
  const current = { ...entry.current, retention: { mode: "COMPLIANCE", until: start + day } };
  await pool.write("a", { ...encodeEntry({ ...entry, current }), stamp: [start, 0] });
  const rename = () => attempt("POST /api/moves", { from: "a", to: "b" });
  await check(rename, () => !pool.files().has("b"));
});

gapTest("a bucket with locked versions can be renamed", async (scene) => {
  await lockFile(scene, "vault/a");
  let text = "";
  const move = { from: "vault/", to: "other/" };
  const rename = async () => ({ text } = await scene.attempt("POST /api/moves", move));
  await scene.check(rename, () => text.includes("locked versions would stay"));
});

gapTest("a renamed folder's locked versions are purged", async (scene) => {
  const { pool, send, entryOf, check } = scene;
  await lockFile(scene, "vault/a");
  await send("PUT /api/files/other/a", "locked");
  await pool.remove("vault/a");
  const request = { from: "vault/", to: "other/", after: undefined, pageSize: 9 };
  await check(
    () => dropMovedVersions({ pool, clock: pool.ports.catalog.clock }, request),
    () => entryOf("vault/a").objectVersions.length === 2,
  );
});

for (const [subject, rule] of [["version", "noncurrentDays"], ["delete marker", "days"]]) {
  gapTest(`a lifecycle rule removes an old ${subject}`, async (scene) => {
    const { pool, services, send, entryOf, check } = scene;
    await send("PUT /api/buckets/logs", { versioning: "Enabled", expireDays: 30 });
    await changeSettings(services, {
      bucket: "logs",
      edit(settings) {
        const [{ days, ...first }] = settings.lifecycle;
        return { ...settings, lifecycle: [{ ...first, [rule]: days }] };
      },
    });
    await send("PUT /api/files/logs/a", "text");
    const { versionId } = entryOf("logs/a").current;
    await pool.remove("logs/a");
    if (subject === "delete marker") await pool.kept.remove("logs/a", { versionId });
    const { catalog } = pool.ports;
    const ports = { ...services, catalog, now: catalog.clock.trusted };
    const count = () => entryOf("logs/a").objectVersions.length;
    const before = count();
    const { signal } = new AbortController();
    await check(() => expireIn(ports, { bucket: "logs", signal }), () => count() === before);
  });
}

gapTest("conversion judges locks and retention", async ({ pool: { ports }, check }) => {
  const converter = new Converter(ports);
  await check(() => Promise.resolve(), () => {
    const { now, keptSince } = converter.ruleFor("a");
    assert.equal(keptSince, now - ports.retention.periodMs());
    return now === start;
  });
});

const uploadSteps = {
  "the expiry task": ({ services, pool: { ports: { catalog } } }: Scene) =>
    createExpiryTask({ ...services, catalog, now: catalog.clock.trusted })
      .step(new AbortController().signal, false),
  "the Space page": ({ send }: Scene) =>
    send("POST /ui/forms/space/uploads", stamped({ folder: "" })),
};
for (const [name, step] of Object.entries(uploadSteps)) {
  gapTest(`${name} discards idle uploads`, async (scene) => {
    const { id } = await scene.send("POST /api/parts", { name: "docs/idle" });
    const exists = async () => (await scene.attempt(`GET /api/parts/${id}`)).status === 200;
    await scene.check(() => step(scene), exists);
  });
}

Deno.test("an old upload is not idle while it has a recent part", async () => {
  const { time, send } = openScene();
  const { id } = await send("POST /api/parts", { name: "docs/slow" });
  time.wall += 0.9 * day;
  await send(`PUT /api/parts/${id}/1`, "part");
  time.wall += 0.9 * day;
  await send("POST /api/parts", { name: "docs/other" });
  assert.equal((await send(`GET /api/parts/${id}`)).parts.length, 1);
});

for (const change of ["a login", "a logout"]) {
  gapTest(`${change} forgets revoked sessions`, async (scene) => {
    const user = await addUser(scene);
    const logins = new Logins(scene.services.own, () => scene.time.wall);
    const begin = () => logins.begin(user, { address: "", browser: "" });
    await begin();
    const [{ id }] = await logins.of(user);
    await logins.end(user.stored.id, [id]);
    await scene.check(
      change === "a login" ? begin : () => logins.end(user.stored.id, []),
      () => logins.hasEnded(user.stored.id, id),
    );
  });
}

gapTest("a tab's user is forgotten", async (scene) => {
  const { services, recordsIn, check } = scene;
  await noteSeeder({ ...services, caller: (await addUser(scene)).caller }, "tab");
  const isKept = () => recordsIn(`${ownFolders.secret}seeders/`).length === 1;
  await check(() => dropOldSeeders(services.accounts), isKept);
});

gapTest("a tab's login is forgotten", async ({ services: { accounts: { tabLogins } }, check }) => {
  await tabLogins.note("tab", { session: "a" });
  await check(() => tabLogins.dropOld(), () => tabLogins.find("tab"));
});

gapTest("expired keys make room for a new one", async (scene) => {
  await addUser(scene);
  const path = "POST /api/users/anna/keys";
  for (let key = 0; key < 50; key++) await scene.send(path, { label: "a", expires: start + day });
  let status = 0;
  const add = async () => ({ status } = await scene.attempt(path, { label: "b" }));
  await scene.check(add, () => status === 413);
});

gapTest("the decision about a computer's login is forgotten", async (scene) => {
  const ports = { ...scene.services, caller: (await addUser(scene)).caller };
  const deny = () => {
    const { request } = startDeviceLogin(ports, { computer: "laptop", from: "here" });
    return decideDeviceLogin(ports, { ...request, code: undefined });
  };
  const decisions = () => scene.recordsIn(`${ownFolders.secret}device-logins/`);
  await deny();
  const [first] = decisions();
  await scene.check(deny, () => decisions().includes(first));
});

gapTest("a failed command is forgotten", async ({ services, recordsIn, check }) => {
  await beginCommand(services, { key: ["a"], deed: { action: "key.create", subject: "a" } });
  const kind = { folder: commandFolder, shape: v.any() };
  const id = recordsIn(commandFolder)[0].slice(commandFolder.length);
  await services.own.change(kind, { id, edit: (pending) => ({ ...pending, hasFailed: true }) });
  const sweep = () => takeOverCommands(services, () => assert.fail("it has failed already"));
  await check(sweep, () => recordsIn(commandFolder).length === 1);
});

gapTest("a job's result is forgotten", async ({ pool, services: { own }, recordsIn, check }) => {
  const { bulkJobs } = fixtureJobs(pool.ports, { pool, own });
  const kind = { folder: `${jobFolder}running/`, shape: v.any() };
  const record = { kind: "delete", what: "", node: "a", params: {}, ended: { at: start } };
  await own.change(kind, { id: "job", edit: () => record });
  await check(() => bulkJobs.sweep({ isOnDuty: true }), () => recordsIn(kind.folder).length === 1);
});
