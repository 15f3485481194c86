// `skyring update`: which packages it accepts, and that a failure keeps the old installation.

import assert from "node:assert/strict";
import { join } from "node:path";
import { ed25519 } from "@noble/curves/ed25519.js";
import {
  downloadOffer,
  fetchOffer,
  savePackageKey,
} from "../../server/apps/cli/base/package_trust.ts";
import { globalRootOf, type Swap, swapProgram } from "../../server/apps/cli/base/program_swap.ts";
import { packageKeyPath, readLogin, writeLogin } from "../../server/command/login_file.ts";
import { followLogin } from "../../server/command/login_proofs.ts";
import { packageClaim } from "../../shared/api/package_answers.ts";
import { toHex } from "../../shared/base/hash.ts";
import { version } from "../../shared/base/version.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { inFolder } from "../temp_folder.ts";
import { type Forge, type VerbBench, withVerbs } from "../unit/server/apps/cli/verb_bench.ts";
import { change, textsOf } from "../unit/server/sync/synced_folders.ts";
import { testToken } from "./token_fetch.ts";

Deno.test("over HTTP, update accepts only a package that the login's pool has signed", () => {
  let forge: Forge = () => undefined;
  return withVerbs(async ({ url, folder }) => {
    const client = new SkyringClient(url, { token: testToken });
    const command = { client, addresses: { urls: [url], tokens: {} } };
    await assert.rejects(fetchOffer(folder, command), /not encrypted, and this login has no key/);
    await savePackageKey(folder, { client, urls: [url], warn: assert.fail });
    const offer = await fetchOffer(folder, command);
    assert.equal(offer.version, version);
    await downloadOffer(client, { offer, file: join(folder, "good.tar") });

    const other = new Blob(["other"]).stream().pipeThrough(new CompressionStream("gzip"));
    forge = ({ url }) => url.endsWith(".tgz") ? new Response(other) : undefined;
    const file = join(folder, "bad.tar");
    await assert.rejects(downloadOffer(client, { offer, file }), /does not match its digest/);

    const recorded = { version, publicKey: "0".repeat(64), archive: offer };
    forge = ({ url }) => url.includes("/api/package") ? Response.json(recorded) : undefined;
    await assert.rejects(fetchOffer(folder, command), /signature is invalid/);

    // A forged list of addresses has led the client to a stranger, whose certificate is valid.
    const stranger = "https://stranger.invalid";
    Object.defineProperty(client, "url", { value: stranger });
    await assert.rejects(fetchOffer(folder, command), /signature is invalid/);
    command.addresses.urls = [stranger, url];
    await assert.rejects(fetchOffer(folder, command), /signature is invalid/);
    command.addresses.urls = [stranger];
    assert.equal((await fetchOffer(folder, command)).sha256, offer.sha256);
  }, (request) => forge(request));
});

/** Runs `use` with the bench's folder as Skyring's home. */
function withHome(use: (bench: VerbBench) => Promise<void>, forge: Forge): Promise<void> {
  const home = Deno.env.get("SKYRING_HOME");
  return withVerbs((bench) => {
    Deno.env.set("SKYRING_HOME", bench.folder);
    return use(bench);
  }, forge).finally(() =>
    home ? Deno.env.set("SKYRING_HOME", home) : Deno.env.delete("SKYRING_HOME")
  );
}

Deno.test("a login over HTTP never replaces the signing key of the same address", () => {
  let describe: (() => Response) | undefined;
  return withHome(async ({ run, url, folder }) => {
    const login = async () => (await run("login", url, "--token", testToken)).complaints;
    const savedKey = () => Deno.readTextFileSync(packageKeyPath(folder));
    assert.equal(await login(), "");
    const [genuine, forged] = [savedKey(), "f".repeat(64)];
    describe = () => new Response(null, { status: 404 });
    await login();
    describe = () => Response.json({ version, publicKey: forged });
    assert.match(
      await login(),
      /new signing key, which this login does not trust.*connect --force/,
    );
    assert.equal(savedKey(), genuine);

    await writeLogin(folder, { urls: ["http://127.0.0.1:1"], tokens: {} });
    assert.equal(await login(), "", "the previous login was to another pool");
    assert.equal(savedKey(), forged);
    describe = undefined;
    const client = new SkyringClient(url, { token: testToken });
    await savePackageKey(folder, { client, urls: ["https://pool.invalid"], warn: assert.fail });
    assert.equal(savedKey(), genuine);
  }, ({ url }) => url.includes("/api/package") ? describe?.() : undefined);
});

Deno.test("once the pool shows another signing key, update refuses the old key's packages", () =>
  withHome(async ({ run, url, folder }) => {
    await run("login", url, "--token", testToken);
    const login = readLogin(folder);
    const { onChange } = followLogin(folder, { login });
    const client = new SkyringClient(url, { token: testToken });
    const offer = () => fetchOffer(folder, { client, addresses: login });
    const list = { urls: [url], id: "a".repeat(32), secret: "b".repeat(64) };
    const learn = (packageKey) =>
      onChange({ ...list, packageKey, source: url, retired: [], first: list });
    const old = Deno.readTextFileSync(packageKeyPath(folder));
    for (const unchanged of [old, undefined]) learn(unchanged);
    assert.equal((await offer()).version, version);

    // From here on, the server stands for the lost machine, which still has the old key.
    learn("c".repeat(64));
    learn(old);
    await run("login", url, "--token", testToken);
    await assert.rejects(offer(), /signing key has changed since this login.*connect --force/);
  }, () => undefined));

Deno.test("update never installs an older release, even if the pool has signed it", () => {
  const secretKey = ed25519.utils.randomSecretKey();
  const publicKey = toHex(ed25519.getPublicKey(secretKey));
  const requested: string[] = [];
  let [signed, shown] = ["", ""];
  return withHome(async ({ run, folder }) => {
    Deno.writeTextFileSync(packageKeyPath(folder), publicKey);
    // As text, 0.9.0 would come after 0.10.0.
    for (const older of ["0.9.0", "0.10.0"]) {
      signed = shown = older;
      assert.match((await run("update")).said, /^keeping skyring .* newer than the pool's/);
    }
    shown = "100.0.0";
    await assert.rejects(run("update"), /signature is invalid/);
    signed = shown;
    await assert.rejects(run("update"), /npm did not install this program|on Windows/);
    assert.deepEqual(new Set(requested), new Set(["/api/package"]));
  }, ({ url }) => {
    const { pathname, searchParams } = new URL(url);
    if (!pathname.startsWith("/api/package")) return undefined;
    requested.push(pathname);
    const [sha256, nonce] = ["0".repeat(64), searchParams.get("nonce") ?? ""];
    const signature = toHex(
      ed25519.sign(packageClaim({ version: signed, sha256, nonce }), secretKey),
    );
    const archive = { path: "/api/package/a/skyring.tgz", sha256, signature };
    const headers = { "skyring-version": version };
    return Response.json({ version: shown, publicKey, archive }, { headers });
  });
});

Deno.test("update replaces a global installation, but not a project's dependency", () => {
  const root = "/home/anna/.local/opt/skyring/lib/node_modules/skyring";
  for (const folder of [root, `${root}/built/skyring`]) assert.equal(globalRootOf(folder), root);
  assert.equal(globalRootOf("/home/anna/app/node_modules/skyring"), undefined);
});

Deno.test("a failed update leaves the old release installed and running", () =>
  inFolder(async (folder) => {
    const root = join(folder, "skyring");
    change(root, "main.js", "old");
    const started: string[] = [];
    const attempt = (fault?: string) => {
      const failAt = (step: string) => assert.notEqual(step, fault, `${step} failed`);
      const swap: Swap = {
        root,
        version: "9.0.0",
        neededPaths: [join(root, "main.js")],
        download: () => Promise.try(failAt, "download"),
        run: (program, args) =>
          Promise.try(() => {
            if (program !== "npm") return fault === "version" ? "skyring 0.1.0" : "skyring 9.0.0\n";
            const name = fault === "layout" ? "other.js" : "main.js";
            change(
              args[args.indexOf("--prefix") + 1] ?? "",
              `lib/node_modules/skyring/${name}`,
              "new",
            );
            failAt("npm");
            return "";
          }),
        restart: () =>
          Promise.try(() => {
            started.push(textsOf(root)["main.js"] ?? "");
            if (started.at(-1) === "new") failAt("restart");
          }),
      };
      return swapProgram(swap);
    };
    const installed = (text: string) => ({ ".skyring-update.lock": "", "skyring/main.js": text });
    for (const fault of ["download", "npm", "version", "layout"]) {
      await assert.rejects(attempt(fault), /Nothing was changed/);
      assert.deepEqual([textsOf(folder), started], [installed("old"), []]);
    }
    await assert.rejects(attempt("restart"), /restart failed.*was restored, and is running/);
    assert.deepEqual([textsOf(folder), started.splice(0)], [installed("old"), ["new", "old"]]);
    await attempt();
    assert.deepEqual([textsOf(folder), started], [installed("new"), ["new"]]);
  }));
