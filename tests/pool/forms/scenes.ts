// The states of a pool in which its forms appear. Each scene begins with a saved office.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { valueHeader } from "../../../shared/names/own_names.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { until } from "../../e2e/until.ts";
import { recoveryCodePattern, totpCode } from "../../http/authenticator.ts";
import { waitingSync } from "../../http/computer_bench.ts";
import { withProvider } from "../../http/fake_provider.ts";
import { sendForm } from "../../http/html_forms.ts";
import { testToken } from "../../http/token_fetch.ts";
import { recoveryKeyIn, startBackup, testTarget } from "../backup_setup.ts";
import { LocalPool, type SavedPool, waitingInDrill } from "../local_pool.ts";
import { runVerb } from "../local_verbs.ts";
import { password } from "./samples.ts";
import { type Role, Stage } from "./stage.ts";
import { asking } from "../../http/team.ts";
import { noise } from "../../unit/shared/jobs/undo/damaged_files.ts";
import { Records } from "../../../server/engine/names/records.ts";

/** The pages on which to look for forms, by role. */
export type Pages = Partial<Record<Role, readonly string[]>>;

export interface Scene {
  readonly name: string;
  /** Whether the links on its pages are followed too. */
  readonly isCrawled?: true;
  /** The forms that it shows, but that only a later scene can accept. */
  readonly leavesOut?: RegExp;
  /** Runs before the office's node starts. */
  readonly configure?: (pool: LocalPool) => void;
  readonly prepare: (stage: Stage) => Promise<Pages>;
}

export type SavedOffice = Pick<Stage, "jars" | "values"> & { readonly pool: SavedPool };

/** Enough files for a mass change. */
const many = Array.from({ length: 101 }, (_, index) => `anna/many/${index}.txt`);
/** The crawl would begin with the home folder's row, which cannot be renamed or moved. */
const filePages = [
  "/ui/files?prefix=anna/",
  "/ui/file?name=anna/a.txt",
  "/ui/files/menu?name=anna/a.txt&folder=anna/",
  "/ui/freeze?folder=anna/docs/",
  ...["copy", "move"].map((kind) =>
    `/ui/files/target?kind=${kind}&folder=anna/&pick=anna/a.txt&open=anna/spare/`
  ),
];

/** A node with the member anna, and one of everything that has a form. */
export async function saveOffice(): Promise<SavedOffice> {
  await using pool = await LocalPool.form({ nodes: 1 });
  const stage = new Stage(pool);
  const admin = (request: string, body?: string | object) => stage.must("admin", request, body);
  const anna = (request: string, body?: string | object) => stage.must("member", request, body);
  await admin("PUT /api/buckets/team", { versioning: "Enabled" });
  const grants = [{ folder: "team", access: "write" }];
  await admin("POST /api/users", { name: "anna", password, grants });
  for (const name of ["carl", "dave"]) await admin("POST /api/users", { name });
  await admin("PATCH /api/users/dave", { suspended: true });
  await admin("PATCH /api/groups/staff", { add: ["anna"] });
  await admin("POST /api/users/anna/keys", { label: "laptop" });
  await admin("POST /api/access", { rights: "read" });
  await admin("POST /api/edge-keys", { name: "cdn" });
  await admin("PUT /api/kv/key", "x");
  await admin("POST /api/sets/set/files/0", { content: "0x", setCount: 2 });
  await admin("PUT /api/settings/away", { value: "9d" });
  const setting = { page: "/ui/node/settings", action: "/ui/forms/nodes/save-setting" };
  await sendForm(stage.browser("admin"), { ...setting, edits: { flag: "keep", value: 2 } });
  for (const role of ["visitor", "member"] as const) {
    await stage.must(role, "POST /login", { name: "anna", password });
  }
  stage.jars.visitor = {};
  const settings = { isPaused: false, rate: 0, applied: [], deselected: [] };
  await anna("POST /api/syncs", {
    ...waitingSync,
    folder: "anna",
    details: { ...waitingSync.details, settings },
  });
  for (const text of ["old", "new"]) {
    for (const name of ["anna/docs/a.txt", "anna/a.txt", "team/a.txt", "anna/deleted.txt"]) {
      await anna(`PUT /api/files/${name}`, text);
    }
  }
  await anna("PUT /api/files/anna/spare/b.txt", "b");
  await anna("DELETE /api/files/anna/deleted.txt");
  await anna("PUT /api/rights", { folder: "anna/docs/", user: "carl", access: "read" });
  const link = async (wish: object) => {
    const expires = Date.now() + 86_400_000;
    return (await anna("POST /api/links", { names: ["anna/docs/"], expires, ...wish })).url;
  };
  Object.assign(stage.values, {
    link: await link({ kind: "folder", password }),
    uploadLink: await link({ kind: "upload", bytesMax: 10_000 }),
    invitation: (await admin("POST /api/users/carl/invitation")).url,
  });
  return { jars: stage.jars, values: stage.values, pool: await pool.save() };
}

/** In the order in which they are walked. A form is tried in the first scene that shows it. */
export const scenes: readonly Scene[] = [{
  name: "an office",
  isCrawled: true,
  leavesOut: /\/(reset-factor|sso\/change|backup\/test|test-notify)$/,
  prepare: () =>
    Promise.resolve({
      member: [...filePages, "/ui/files", "/ui/file?name=team/a.txt"],
      admin: [
        ...filePages,
        ...["/", "/ui/person?name=anna", "/ui/person?name=dave", "/ui/key?key=key", "/ui/revoke"],
        ...["/ui/trash?prefix=anna/", "/ui/set?id=set", "/ui/policies/plan?folder=team&form=2"],
        "/ui/network?way=proxy&name=files.example.org",
      ],
    }),
}, {
  name: "deleted folders that were shared",
  async prepare(stage) {
    const member = stage.browser("member");
    const edits = { pick: "anna/docs/" };
    const form = { page: "/ui/files", action: "/ui/forms/files/delete", edits, accepts: true };
    await sendForm(member, form);
    await stage.must("member", "PUT /api/files/anna/docs/new.txt", "new");
    const grants = [{ folder: "empty", access: "read" }];
    await stage.must("admin", "PATCH /api/users/carl", { grants });
    return { member: ["/ui/files?prefix=anna/docs/"], admin: ["/ui/files?prefix=empty/"] };
  },
}, {
  name: "a data set",
  async prepare(stage) {
    await stage.must("member", "POST /api/freeze", { from: "anna/docs/", to: "anna/cited/" });
    return { member: ["/ui/sharing?name=anna/cited/"] };
  },
}, {
  name: "a hold after an attack",
  async prepare(stage) {
    await changeMany(stage, (name) => Buffer.from(noise(name)).toString("base64"));
    return { member: ["/ui/undo?folder=anna/"] };
  },
}, {
  name: "a hold after ordinary edits",
  async prepare(stage) {
    await changeMany(stage, (name) => `${name}, edited`);
    return { member: ["/ui/files?prefix=anna/"] };
  },
}, {
  name: "a folder with recent changes",
  async prepare(stage) {
    const at = Date.now();
    await waitFor(5_000);
    await stage.must("member", "PUT /api/files/anna/a.txt", "changed");
    const pages = [`/ui/undo?folder=anna/&at=${at}`];
    return { member: pages, admin: pages };
  },
}, {
  name: "a slow deletion",
  async prepare(stage) {
    const names = many.slice(0, 3);
    for (const name of names) await stage.must("member", `PUT /api/files/${name}`, name);
    const { change } = Records.prototype;
    stage.servers.defer(() => void (Records.prototype.change = change));
    Records.prototype.change = async function (key, ...rest) {
      if (names.includes(key.name)) await waitFor(25_000);
      return await change.call(this, key, ...rest);
    };
    const edits = { pick: "anna/many/" };
    const form = {
      page: "/ui/files?prefix=anna/",
      action: "/ui/forms/files/delete",
      edits,
      accepts: true,
    };
    const { location } = await sendForm(stage.browser("member"), form);
    return { member: [location?.replace(/&sent=.*/, "") ?? ""] };
  },
}, {
  name: "a computer that asks for a login",
  async prepare(stage) {
    const { url, userCode } = await stage.must("visitor", "POST /api/device-logins", {
      computer: "desk",
    });
    stage.values["userCode"] = userCode;
    return { member: [url, "/ui/connect"] };
  },
}, {
  name: "a second factor",
  async prepare(stage) {
    const member = stage.browser("member");
    const form = { page: "/ui/account", action: "/ui/forms/second-factor/setup" };
    const { text: page } = await sendForm(member, { ...form, edits: { old: password } });
    const secret = /secret=(\w+)/.exec(page)?.[1] ?? assert.fail(page);
    const edits = { code: totpCode(secret) };
    const { text } = await sendForm(member, { page, action: "/login", edits });
    stage.values["recoveryCode"] = text.match(recoveryCodePattern)?.[0] ?? assert.fail(text);
    return { member: ["/ui/account"], admin: ["/ui/person?name=anna"] };
  },
}, {
  name: "single sign-on and notifications",
  async prepare(stage) {
    const [admin, stranger] = [stage.browser("admin"), stage.browser("visitor")];
    const [ready, end] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const team = { admin, stranger, endpoint: stage.pool.node(0).url };
    const serving = withProvider(team, () => (ready.resolve(), end.promise));
    stage.servers.defer(() => (end.resolve(), serving));
    await Promise.race([ready.promise, serving]);
    const listen = { hostname: "127.0.0.1", port: 0, onListen() {} };
    const { addr } = stage.servers.use(Deno.serve(listen, () => new Response()));
    const edits = { url: `http://127.0.0.1:${addr.port}/` };
    await sendForm(admin, { page: "/ui/settings", action: "/ui/forms/settings/notify", edits });
    return { admin: ["/ui/people", "/ui/person?name=anna", "/ui/settings"] };
  },
}, {
  name: "backups",
  configure(pool) {
    pool.node(0).overrides = { backupFolder: join(pool.folder, "usb") };
    Deno.mkdirSync(join(pool.folder, "usb"));
  },
  async prepare(stage) {
    const [admin, { pool }] = [stage.browser("admin"), stage];
    const page = await testTarget(admin, { target: "first" });
    await startBackup(admin, page, recoveryKeyIn(page));
    const { id } = await until("the first run", async () => {
      const [backup] = (await stage.must("admin", "GET /api/backups")).items;
      return backup?.condition === "ok" && backup;
    });
    const at = await until(
      "the run's files",
      async () => /at=(\d+)/.exec((await admin(`GET /ui/backup/browse?id=${id}`)).text)?.[1],
    );
    const options = { url: pool.node(0).url, token: testToken, folder: pool.folder };
    await runVerb(["backup", "--files-only", "manual"], options);
    const pages = ["", "/new?kind=disk", `/edit?id=${id}`, `/restore?id=${id}&at=${at}&name=`];
    return { admin: pages.map((one) => `/ui/backup${one}`) };
  },
}, {
  name: "a locked version",
  async prepare(stage) {
    const lock = { retention: { mode: "GOVERNANCE", days: 1 } };
    await stage.must("admin", "PUT /api/buckets/safe?force=1", { versioning: "Enabled", lock });
    await stage.must("admin", "PUT /api/files/safe/a.txt", "a");
    return { admin: ["/ui/versions?prefix=safe/"] };
  },
}, {
  name: "an unreadable record",
  async prepare(stage) {
    const record = { name: ".skyring/records/buckets/odd", madeAt: 1, content: "" };
    const headers = { [valueHeader]: '{"quota":"much"}' };
    await stage.must("admin", "POST /api/records", { ...record, headers });
    return { admin: ["/ui/records"] };
  },
}, {
  name: "a pool that only its machine reaches",
  configure: (pool) => void (pool.node(0).omitted = ["--host"]),
  prepare: () => Promise.resolve({ admin: ["/ui/network/change?network=on"] }),
}, {
  name: "a pool that was opened to its network",
  configure: (pool) => void (pool.node(0).omitted = ["--host"]),
  async prepare(stage) {
    const node = stage.pool.node(0);
    const restart = node.restartOnRequest();
    const form = { page: "/ui/network/change?network=on", action: "/ui/forms/network/change" };
    const { location } = await sendForm(stage.browser("admin"), form);
    await restart;
    const page = location?.replace(/&sent=.*/, "") ?? "";
    await until(
      "the end of the job",
      async () => /is open/.test((await stage.browser("admin")(`GET ${page}`)).text),
    );
    return { admin: [page] };
  },
}, {
  name: "three nodes",
  async prepare({ pool }) {
    const [{ running: { id } }] = [await pool.add(), await pool.add()];
    await pool.settled();
    const orders = ["resize&size=3GB", "stop", "kill", "leave"];
    const pages = orders.map((order) => `/ui/node?node=${id}&order=${order}`);
    return { admin: ["/ui/voters/plan?count=3", ...pages] };
  },
}, {
  name: "a dead node",
  async prepare({ pool, servers }) {
    const [, dead] = [await pool.add(), await pool.add()];
    await pool.settled();
    const { id } = dead.running;
    dead.kill();
    waitingInDrill.add(id);
    servers.defer(() => void waitingInDrill.delete(id));
    await waitFor(15_000);
    return { admin: [`/ui/node/start?node=${id}`, "/", `/ui/node?node=${id}&order=forget`] };
  },
}, {
  name: "a running job",
  async prepare(stage) {
    // The test does not restart the node that this asks for, so the job keeps waiting.
    const node = (await stage.pool.add()).running.id;
    await stage.pool.settled();
    const form = { page: `/ui/node/restart?node=${node}`, action: "/ui/forms/nodes/restart" };
    await sendForm(stage.browser("admin"), form);
    return { admin: ["/ui/jobs"] };
  },
}];

/** Overwrites many files with a key of anna, and waits for the hold. */
async function changeMany(stage: Stage, contentOf: (name: string) => string): Promise<void> {
  const node = stage.pool.node(0);
  const { secret } = await stage.must("admin", "POST /api/users/anna/keys", { label: "desk" });
  const desk = asking(node.url, { authorization: `Bearer ${secret}` });
  for (const name of many) await stage.must("member", `PUT /api/files/${name}`, name);
  await waitFor(40_000);
  for (const name of many) await desk(`PUT /api/files/${name}`, { body: contentOf(name) });
  await until(
    "the hold",
    () => node.look().health.problems.some(({ code }) => code === "mass_change"),
  );
}
