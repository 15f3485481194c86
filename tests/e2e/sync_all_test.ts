// `sync --all` as a process with a saved login, on current nodes and on the last release.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { writeLogin } from "../../server/command/login_file.ts";
import { needing } from "../gate/needs.ts";
import { textOn, waitingSync } from "../http/computer_bench.ts";
import { type Ask, asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";
import { lastRelease, programOf } from "../release/releases.ts";
import { tempFolder } from "../temp_folder.ts";
import { skyringCommand } from "./built_command.ts";
import { NodePool } from "./node_pool.ts";
import { until } from "./until.ts";

const adminAt = (url: string): Ask => asking(url, { authorization: `Bearer ${testToken}` });

/** Syncs a shared folder in both directions, replacing the login key midway, then runs `check`. */
async function syncThrough(url: string, check: () => Promise<unknown>): Promise<void> {
  await using temp = await tempFolder();
  const [admin, home] = [adminAt(url), join(temp.path, "home")];
  const local = (name: string) => join(temp.path, "Skyring/Shared with me/office", name);
  const grants = [{ folder: "office", access: "write" }];
  for (const name of ["dora", "emil"]) await admin("POST /api/users", { body: { name, grants } });
  const logIn = async (name: string): Promise<string> => {
    const { json } = await admin(`POST /api/users/${name}/keys`, { body: { label: "laptop" } });
    await writeLogin(home, { urls: [url], tokens: { [url]: json.secret } });
    return json.id;
  };
  const firstKey = await logIn("dora");
  const syncCommand = (...flags: string[]) =>
    skyringCommand(["sync", "--all", join(temp.path, "Skyring"), ...flags], {
      home,
      stdout: "null",
    });
  const child = syncCommand().spawn();
  let log = "";
  const logged = child.stderr.pipeThrough(new TextDecoderStream())
    .pipeTo(new WritableStream({ write: (text) => void (log += text) }));
  const detail = () => log;
  const receive = async (name: string) => {
    await admin(`PUT /api/files/office/${name}`, { body: name });
    await until(`the download of ${name}`, () => existsSync(local(name)), { detail });
  };
  try {
    for (const name of ["a", "b"]) await receive(name);
    await admin(`DELETE /api/users/dora/keys/${firstKey}`);
    Deno.writeTextFileSync(local("mine"), "mine");
    await logIn("emil");
    await until("the refusal", () => log.includes("another pool or user"), { detail });
    const isStored = async () => (await admin("GET /api/files/office/mine")).text === "mine";
    assert.equal(await isStored(), false);
    await logIn("dora");
    await until("the upload with the new key", isStored, { detail });
    await receive("c");
    await check();
    const control = async (...flags: string[]) => {
      const { success, stderr } = await syncCommand(...flags).output();
      assert.ok(success, new TextDecoder().decode(stderr));
    };
    await receive("films/a");
    await control("--free=office/films");
    await control("--pause");
    await until("the pause", () => log.includes("is paused"), { detail });
    await control("--resume");
    await receive("resumed");
    assert.equal(existsSync(local("films")), false);
    assert.equal((await admin("GET /api/files/office/films/a")).text, "films/a");
    // A FIFO blocks the file watcher, which must not keep the process from exiting.
    await new Deno.Command("mkfifo", { args: [local("pipe")] }).output();
    await receive("d");
  } finally {
    child.kill("SIGTERM");
    await Promise.all([child.status, logged]);
  }
}

Deno.test("sync --all adopts a new login, and every node shows its state", inProcess, async () => {
  await using pool = await LocalPool.start({ nodes: 2 });
  const shows = (text: string) =>
    until(
      text,
      async () => (await textOn(adminAt(pool.node(1).url), "/ui/computers")).includes(text),
    );
  await syncThrough(pool.node(0).url, () => shows("is up to date"));
  const progress = { files: 1, filesTotal: 2, bytes: 1, bytesTotal: 2 };
  const details = { ...waitingSync.details, questions: [], progress };
  await adminAt(pool.node(0).url)("POST /api/syncs", { body: { ...waitingSync, details } });
  await shows("laptop is syncing");
});

Deno.test({
  ...needing(["git"], `sync --all works with a node of ${lastRelease.version}`),
  async fn() {
    const program = await programOf(lastRelease);
    await NodePool.with({ nodes: 1, program }, async (pool) => {
      const { url } = pool.node(0);
      await syncThrough(url, async () => {
        const { json } = await adminAt(url)("POST /api/users/dora/keys", { body: { label: "a" } });
        const dora = asking(url, { authorization: `Bearer ${json.secret}` });
        await until(
          "the report",
          async () => /Your computers/.test(await textOn(dora, "/ui/devices")),
        );
      });
    });
  },
});
