// `skyring update`: which packages it accepts, and that a failure keeps the old installation.

import assert from "node:assert/strict";
import { join } from "node:path";
import {
  downloadOffer,
  fetchOffer,
  savePackageKey,
} from "../../server/apps/cli/base/package_trust.ts";
import { type Swap, swapProgram } from "../../server/apps/cli/base/program_swap.ts";
import { version } from "../../shared/base/version.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { inFolder } from "../temp_folder.ts";
import { type Forge, withVerbs } from "../unit/server/apps/cli/verb_bench.ts";
import { change, textsOf } from "../unit/server/sync/synced_folders.ts";
import { testToken } from "./token_fetch.ts";

Deno.test("over HTTP, update accepts only a package that the login's pool has signed", () => {
  let forge: Forge = () => undefined;
  return withVerbs(async ({ url, folder }) => {
    const client = new SkyringClient(url, { token: testToken });
    const command = { client, addresses: { urls: [url], tokens: {} } };
    await assert.rejects(fetchOffer(folder, command), /not encrypted, and this login has no key/);
    await savePackageKey(folder, client);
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
