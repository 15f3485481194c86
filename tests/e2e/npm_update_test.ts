// npm's registry has an unrelated package called "skyring". Both packages are stand-ins here.

import assert from "node:assert/strict";
import { npmInstallCommands } from "../../shared/base/npm_install.ts";
import { needing } from "../gate/needs.ts";
import { succeed } from "../release/releases.ts";
import { inFolder } from "../temp_folder.ts";

const manifestOf = (version: string) => ({ name: "skyring", version, bin: { skyring: "run" } });

/** Writes VERSION.tgz, whose command prints its version. */
async function pack(folder: string, version: string): Promise<void> {
  await Deno.mkdir(`${folder}/package`, { recursive: true });
  await Deno.writeTextFile(`${folder}/package/package.json`, JSON.stringify(manifestOf(version)));
  await Deno.writeTextFile(`${folder}/package/run`, `#!/bin/sh\necho ${version}`, { mode: 0o755 });
  await succeed("tar", ["czf", `${version}.tgz`, "package"], { cwd: folder });
}

function serveRegistry(folder: string, latest: string) {
  return Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async ({ url }) => {
    if (url.endsWith(".tgz")) return new Response(await Deno.readFile(`${folder}/${latest}.tgz`));
    const versions = { [latest]: { ...manifestOf(latest), dist: { tarball: `${url}/-/a.tgz` } } };
    return Response.json({ name: "skyring", "dist-tags": { latest }, versions });
  });
}

Deno.test({
  ...needing(["node", "npm"], "`npm update --global` does not replace an installed Skyring"),
  fn: () =>
    inFolder(async (home) => {
      for (const version of ["0.8.0", "0.9.0", "10.2.0"]) await pack(home, version);
      await using registry = serveRegistry(home, "10.2.0");
      const settings = {
        registry: `http://127.0.0.1:${registry.addr.port}`,
        prefix: `${home}/.local`,
        cache: `${home}/cache`,
        audit: "false",
        update_notifier: "false",
      };
      const env = { HOME: home };
      for (const [name, value] of Object.entries(settings)) {
        env[`npm_config_${name}`] = env[`NPM_CONFIG_${name.toUpperCase()}`] = value;
      }
      const run = (line: string) => succeed("sh", ["-c", line], { cwd: home, env });
      // An installed service names the second path.
      const versions = () => run(".local/bin/skyring; .local/lib/node_modules/skyring/run");

      await run("npm install --global ./0.8.0.tgz && npm update --global");
      assert.equal(await versions(), "10.2.0\n10.2.0\n", "a plain installation is replaced");
      for (const version of ["0.8.0", "0.9.0"]) {
        const { install, link } = npmInstallCommands(`./${version}.tgz`, "user");
        await run(`${install} && ${link} && npm update --global`);
        assert.equal(await versions(), `${version}\n${version}\n`);
      }
    }),
});
