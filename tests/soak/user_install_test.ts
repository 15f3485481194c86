// A user who is not root installs the command in each way that the manual names, and uses it from
// another folder after the sources are gone. npm gets Deno from a registry on this machine, and
// Deno builds from a copy of its cache, so nothing is downloaded.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { needing } from "../gate/needs.ts";
import { tempFolder } from "../temp_folder.ts";
import { freePort } from "../e2e/free_port.ts";
import { checkout } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import { serveDenoRegistry } from "./deno_registry.ts";

const nobody = 65_534;
const commandMsMax = 280_000;
const sources = "package.json deno.json deno.lock LICENSE .gitignore docs server shared web " +
  "ARCHITECTURE.md CHANGELOG.md CONTRIBUTING.md README.md SECURITY.md";
/** It notes its calls, and says that each unit runs. The test starts the unit's command. */
const systemctl = '#!/bin/sh\necho "$@" >> "$HOME/systemctl.log"\necho running\n';

function shell(script: string, options: Deno.CommandOptions): Deno.Command {
  const signal = AbortSignal.timeout(commandMsMax);
  const streams = { stdin: "null", stdout: "piped", stderr: "piped" } as const;
  return new Deno.Command("bash", { args: ["-ec", script], signal, ...streams, ...options });
}

async function outputOf(command: Deno.Command): Promise<string> {
  const { success, stdout, stderr } = await command.output();
  const text = new TextDecoder().decode(stdout);
  assert.ok(success, text + new TextDecoder().decode(stderr));
  return text;
}

/** A home with a repository, Deno and its cache. */
async function furnish(home: string): Promise<void> {
  await Deno.mkdir(join(home, "tools"));
  await Deno.writeTextFile(join(home, "tools/systemctl"), systemctl, { mode: 0o755 });
  const info = await outputOf(new Deno.Command(Deno.execPath(), { args: ["info", "--json"] }));
  const env = { from: checkout, deno: Deno.execPath(), cache: JSON.parse(info).denoDir };
  await outputOf(shell(
    `mkdir repository deno cache here there
    cp "$deno" deno/deno
    cp -r "$cache/npm" "$cache/dl" cache
    tar c -C "$from" ${sources} | tar x -C repository
    git -C repository init --quiet
    git -C repository add --all
    git -C repository -c user.name=a -c user.email=a@example.org commit --quiet --message a
    [ "$(id -u)" != 0 ] || chown -R ${nobody}:${nobody} .`,
    { cwd: home, env },
  ));
}

Deno.test({
  ...needing(
    ["node", "npm", "git"],
    "a user installs by git URL, by package and with Deno, and runs a service",
  ),
  fn: async () => {
    await using temp = await tempFolder();
    const home = temp.path;
    await furnish(home);
    await using registry = await serveDenoRegistry({
      hostname: "127.0.0.1",
      deno: join(home, "deno/deno"),
    });
    const asUser = (script: string) =>
      shell(script, {
        cwd: home,
        clearEnv: true,
        env: {
          HOME: home,
          PATH: `${home}/tools:${Deno.env.get("PATH")}`,
          DENO_DIR: join(home, "cache"),
          DENO_NO_UPDATE_CHECK: "1",
          npm_config_registry: `http://127.0.0.1:${registry.addr.port}`,
          npm_config_audit: "false",
          npm_config_update_notifier: "false",
        },
        ...Deno.uid() === 0 ? { uid: nobody, gid: nobody } : {},
      });
    const run = (script: string) => outputOf(asUser(script));
    await run("npm install --global --prefix ~/opt git+file://$HOME/repository");
    await run(
      "npm install --global --prefix ~/by-git --ignore-scripts ~/opt/lib/node_modules/skyring",
    );
    await run(
      'npm install --global --prefix ~/by-package "$(npm pack --silent ./by-git/lib/node_modules/skyring/built/skyring)"',
    );
    await run("cd repository; PATH=~/deno:$PATH deno task --quiet install --root ~/by-deno");
    assert.equal(await run("git -C repository status --porcelain"), "");
    assert.ok(!existsSync(join(home, "repository/node_modules")));
    await run("rm -rf repository .npm");

    const flags = `--data '~/disk/node' --port ${freePort()} --p2p-port 0 --no-mdns --name one`;
    const installed = asUser(`by-git/bin/skyring service install ${flags}`).output();
    await until("the start", () => run("grep restart systemctl.log").then(Boolean, () => false));
    const unit = Deno.readTextFileSync(join(home, ".config/systemd/user/skyring.service"));
    const [, start] = /^ExecStart=(.*)$/m.exec(unit) ?? [];
    const variables = [...unit.matchAll(/^Environment=(.*)$/gm)].map(([, pair]) => pair).join(" ");
    const node = asUser(`cd /; exec env -i HOME=$HOME ${variables} ${start} &> ~/node.log`).spawn();
    const ended = node.output();
    let hasEnded = false;
    void ended.then(() => hasEnded = true);
    const skyring = (way: string, words: string) =>
      run(`PATH=$PATH:~/deno; ~/by-${way}/bin/skyring ${words} --node ~/disk/node`);
    try {
      const said = new TextDecoder().decode((await installed).stdout);
      assert.match(said, /^installed skyring\n/, Deno.readTextFileSync(join(home, "node.log")));
      await until("the node", () => skyring("git", "ls").then(() => true, () => hasEnded));
      await run("echo Hello > here/a.txt");
      await skyring("git", "push here/a.txt a.txt");
      for (const way of ["package", "deno"]) {
        await skyring(way, `pull a.txt there/${way}`);
        assert.equal(Deno.readTextFileSync(join(home, "there", way)), "Hello\n");
      }
      assert.match(await run("by-package/bin/skyring service status"), /\nskyring +user +running/);
    } finally {
      if (!hasEnded) node.kill("SIGTERM");
      await ended;
    }
    assert.equal((await ended).code, 0);
    await run("by-git/bin/skyring service remove");
    assert.deepEqual([...Deno.readDirSync(join(home, ".config/systemd/user"))], []);
    assert.ok(existsSync(join(home, "disk/node/token")));
    const calls = (await run("grep -v show systemctl.log")).replaceAll("--user ", "").trim();
    assert.deepEqual(calls.split("\n"), [
      "daemon-reload",
      "enable skyring.service",
      "restart skyring.service",
      "disable --now skyring.service",
      "daemon-reload",
    ]);
  },
});
