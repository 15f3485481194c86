// Which logins a continuous `sync` accepts for a folder. It runs as a process with a saved login.

import assert from "node:assert/strict";
import { join } from "node:path";
import { writeLogin } from "../../server/command/login_file.ts";
import { checkout } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import { tempFolder } from "../temp_folder.ts";
import { change, legacyStateOf } from "../unit/server/sync/synced_folders.ts";
import { type Office, withCommandLine, withOffice } from "./office.ts";

const folder = "team/offers";
const revokedKey = "a-key-that-no-longer-works";
const refusal = /another pool or user|another ID|cannot be verified/;

/** Anna's computer. Her folder is synced, except for the new file `unsent`. */
async function laptopIn(office: Office) {
  const cleanup = new AsyncDisposableStack();
  const { path: home } = cleanup.use(await tempFolder());
  const [root, url] = [join(home, "offers"), office.endpoint];
  await withCommandLine({ ...office, person: office.anna }, async ({ run }) => {
    await run("sync", "--once", root, folder);
  });
  change(root, "unsent", "unsent");
  let log = "";
  const detail = () => log;
  const isUploaded = async () => (await office.names()).includes(`${folder}/unsent`);
  return {
    logIn: (key: string) => writeLogin(home, { urls: [url], tokens: { [url]: key } }),
    downgradeState: (changes: object = {}) =>
      change(root, ".skyring-sync", JSON.stringify({ ...legacyStateOf(root), ...changes })),
    untilRetrying: () => until("a retry", () => log.includes("trying again"), { detail }),
    untilUploaded: () => until("the upload", isUploaded, { detail }),
    async assertRefused() {
      await until("a decision", () => refusal.test(log) || isUploaded(), { detail });
      assert.equal(await isUploaded(), false, log);
    },
    /** Starts `sync`. @returns a function that stops it */
    start(...flags: string[]) {
      log = "";
      const main = join(checkout, "server/skyring_main.ts");
      const child = new Deno.Command(Deno.execPath(), {
        args: [
          "run",
          "-qA",
          main,
          "sync",
          ...flags,
          root,
          ...flags.includes("--all") ? [] : [folder],
        ],
        env: { SKYRING_HOME: home, SKYRING_NODE: "", SKYRING_TOKEN: "" },
        stdin: "null",
        stdout: "null",
        stderr: "piped",
      }).spawn();
      const logged = child.stderr.pipeThrough(new TextDecoderStream())
        .pipeTo(new WritableStream({ write: (text) => void (log += text) }));
      const stop = async () => void await Promise.all([child[Symbol.asyncDispose](), logged]);
      cleanup.defer(stop);
      return stop;
    },
    [Symbol.asyncDispose]: () => cleanup.disposeAsync(),
  };
}

Deno.test("a sync that starts with a revoked key accepts only its own user's new login", () =>
  withOffice(async (office) => {
    await using laptop = await laptopIn(office);
    await laptop.logIn(revokedKey);
    laptop.start();
    await laptop.untilRetrying();
    await laptop.logIn(office.bob.key.secret);
    await laptop.assertRefused();
    await laptop.logIn(office.anna.key.secret);
    await laptop.untilUploaded();
  }));

Deno.test("a sync of one folder refuses to start with another user's saved login", () =>
  withOffice(async (office) => {
    await using laptop = await laptopIn(office);
    await laptop.logIn(office.bob.key.secret);
    laptop.start();
    await laptop.assertRefused();
  }));

Deno.test("sync --all refuses to start with another user's saved login", () =>
  withOffice(async (office) => {
    await using laptop = await laptopIn(office);
    await laptop.logIn(office.bob.key.secret);
    laptop.start("--all");
    await laptop.assertRefused();
    assert.deepEqual((await office.names()).filter((name) => name.endsWith("/unsent")), []);
  }));

Deno.test("a folder is merged into another pool only with --reset", () =>
  withOffice(async (office) => {
    await using laptop = await laptopIn(office);
    laptop.downgradeState({ pool: "fedcba9876543210" });
    await laptop.logIn(office.anna.key.secret);
    const stop = laptop.start();
    await laptop.assertRefused();
    await stop();
    laptop.start("--reset");
    await laptop.untilUploaded();
  }));

Deno.test("a state without a user works with the login at startup, but not with a later one", () =>
  withOffice(async (office) => {
    await using laptop = await laptopIn(office);
    laptop.downgradeState();
    await laptop.logIn(revokedKey);
    const stop = laptop.start();
    await laptop.untilRetrying();
    await laptop.logIn(office.bob.key.secret);
    await laptop.assertRefused();
    await stop();
    await laptop.logIn(office.anna.key.secret);
    laptop.start();
    await laptop.untilUploaded();
  }));
