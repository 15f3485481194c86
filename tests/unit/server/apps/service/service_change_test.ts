// `service install` over an installed service: its checks, its rollback and its secrets.

import assert from "node:assert/strict";
import { join } from "node:path";
import { launchd } from "../../../../../server/apps/service/launchd.ts";
import { applyService, checkService } from "../../../../../server/apps/service/service_change.ts";
import { writeFiles } from "../../../../../server/apps/service/service_files.ts";
import { plannedName, planService } from "../../../../../server/apps/service/service_plan.ts";
import { savedSecrets, secretsIn } from "../../../../../server/apps/service/service_secrets.ts";
import { systemd } from "../../../../../server/apps/service/systemd.ts";
import { taskScheduler } from "../../../../../server/apps/service/task_scheduler.ts";
import { lockFolder } from "../../../../../server/platform/disk/folder_lock.ts";
import { encodeInvite } from "../../../../../shared/peer/invite.ts";
import { inFolder } from "../../../../temp_folder.ts";

const commandUrl = import.meta.resolve("../../../../../server/apps/service/service_command.ts");
const token = 'hush-"$HOME"-\\&amp;<-100%-^`hush';
const invitation = encodeInvite({ group: "skyring", addresses: ["http://a:1"], secret: token });
const names = { bootId: "", name: "", group: "", id: "" };
const nodeFacts = { ...names, http: "http://a", line: null, pid: 7, p2p: [] };
const run = () => Promise.resolve("");
const managersIn = (folder: string) => [
  systemd({ isSystem: false, configFolder: folder, run }),
  launchd({ isSystem: false, library: folder, uid: 0, logs: folder, run }),
  taskScheduler({ isSystem: false, folder, logs: folder, run }),
];

function plan(home: string, words: readonly string[], environment = {}) {
  const places = { home, userFolder: home, tildeFolder: () => home, exists: () => false };
  const machine = { launcher: ["/bin/false"], user: "me", mountPointOf() {}, isLink: () => false };
  return planService(words, { ...places, ...machine, environment, readFile() {} });
}

/** Stands in for the system. Its node starts unless the service's files contain `state.fatal`. */
function machineWith(real, home: string) {
  const state = { fatal: "--zone=bad", starts: 0, lock: undefined };
  const paths = real.filesOf(plan(home, [])).map(({ path }) => path);
  const saved = () => paths.map((path) => [Deno.readFileSync(path), Deno.statSync(path).mode]);
  const stop = async () => state.lock = await state.lock?.release();
  const manager = {
    ...real,
    async start() {
      state.starts++;
      await stop();
      if (paths.some((path) => Deno.readTextFileSync(path).includes(state.fatal))) return;
      state.lock = await lockFolder(plan(home, []).folder);
      await state.lock.publish({ ...nodeFacts, startedAt: Date.now() });
    },
    stateOf: () => Promise.resolve(state.lock ? "running" : "failing"),
    followLog: () => () => Promise.resolve("skyring: Cannot listen: the port is in use"),
  };
  const install = async (...words: string[]) => {
    const account = { name: "me", homeFolder: home };
    const installation = { service: plan(home, words), manager, account };
    await checkService(installation);
    await applyService(installation);
  };
  return { state, saved, install, [Symbol.asyncDispose]: stop };
}

Deno.test("applyService() restores a running service whose successor fails, on each system", () =>
  Promise.all([0, 1, 2].map((index) =>
    inFolder(async (home) => {
      await using machine = machineWith(managersIn(home)[index], home);
      const { install, saved, state } = machine;
      await assert.rejects(install("--zone=bad"), /is installed, but does not work: Cannot listen/);
      await install("--token", token);
      const before = saved();
      await assert.rejects(install("--zone=bad"), /port is in use\. The previous .* is running/);
      assert.deepEqual(saved(), before);
      assert.ok(state.lock);
      state.fatal = "--log";
      await assert.rejects(install(), /could not be restored \(Cannot listen/);
    })
  )).then(() => undefined));

Deno.test("applyService() restores a service in which one of several disks had failed", () =>
  inFolder(async (home) => {
    const disks = ["a", "b", "dead"].map((name) => `--data=${join(home, name)}`);
    const locks = await Promise.all(["a", "b"].map((name) => lockFolder(join(home, name))));
    const listen = () =>
      Promise.all(locks.map((lock) => lock.publish({ ...nodeFacts, startedAt: Date.now() })));
    let starts = 0;
    const manager = {
      ...managersIn(home)[0],
      start: () => Promise.resolve(void starts++),
      // The dead disk fails at once, whereas the others listen only after the first look.
      async stateOf() {
        if (starts === 2) await listen();
        return "running";
      },
      followLog: () => () => Promise.resolve("skyring: Cannot open the dead disk"),
    };
    try {
      await writeFiles(manager.filesOf(plan(home, disks)));
      await listen();
      const service = plan(home, [...disks, "--zone=new"]);
      await assert.rejects(
        applyService({ service, manager, account: { name: "me", homeFolder: home } }),
        /dead disk\. The previous service was restored/,
      );
    } finally {
      for (const lock of locks) await lock.release();
    }
  }));

Deno.test("checkService() refuses what cannot work, and leaves the service running", () =>
  inFolder(async (home) => {
    await using machine = machineWith(managersIn(home)[0], home);
    const { install, saved, state } = machine;
    await install();
    const before = saved();
    await Deno.writeTextFile(join(home, "empty"), "");
    const { listen } = Deno;
    Deno.listen = ({ hostname, port }) => {
      if (hostname === "192.0.2.1") throw new Deno.errors.AddrNotAvailable();
      if (port > 0 && port < 1024) throw new Deno.errors.PermissionDenied();
      throw new Deno.errors.AddrInUse();
    };
    try {
      for (
        const [words, reason] of [
          ["--https=a.example", /may not listen on port 443 \(--https-port\).*Nothing was changed/],
          ["--https=a.example --https-port=8443", /port 80 \(--redirect-port\)/],
          ["--line-port=23", /port 23 \(--line-port\)/],
          ["--host=192.0.2.1", /has no address 192\.0\.2\.1/],
          ["--tls-cert=missing --tls-key=empty", /missing: no such file/],
          ["--tls-cert=empty --tls-key=empty", /--tls-cert is empty/],
        ]
      ) await assert.rejects(install(...words.split(" ")), reason);
      assert.deepEqual([saved(), state.starts], [before, 1]);
      // The running node may be what uses the port.
      await install("--port=8080");
    } finally {
      Deno.listen = listen;
    }
  }));

Deno.test("checkService() tests a new login before it replaces a running sync", () =>
  inFolder(async (home) => {
    const manager = { ...managersIn(home)[0], stateOf: () => Promise.resolve("running") };
    const service = plan(home, ["sync", "a"]);
    const installation = { service, manager, account: { name: "me", homeFolder: home } };
    await checkService(installation);
    await writeFiles(manager.filesOf(service));
    await assert.rejects(checkService(installation), /not responding\. Nothing was changed/);
  }));

Deno.test("savedSecrets() reads back the secrets, and no other setting, on each system", () =>
  inFolder(async (home) => {
    const secrets = { SKYRING_TOKEN: token, SKYRING_JOIN: invitation, https_proxy: "http://a:b@c" };
    for (const manager of managersIn(home)) {
      assert.throws(() => savedSecrets(manager, "skyring"), /skyring is not installed/);
      await writeFiles(manager.filesOf(plan(home, [], { ...secrets, SKYRING_HTTPS_LAN: "1" })));
      assert.deepEqual(savedSecrets(manager, "skyring"), secrets);
    }
    for (const words of [["--name=a"], ["sync", "a", "b"], ["backup", "--files-only", "a"]]) {
      assert.equal(plannedName(words, home), plan(home, words).name);
    }
  }));

Deno.test("secretsIn() tells an invitation from an address", () => {
  const found = (join: string) => secretsIn(`install --join ${join}`, { SKYRING_JOIN: join });
  assert.deepEqual(
    [found(`http://a:1,${invitation}`), found("http://a:1")],
    [["SKYRING_JOIN"], []],
  );
});

Deno.test("install refuses a new disk alone beside a stopped pool", () =>
  inFolder(async (folder) => {
    await Deno.writeTextFile(join(folder, "systemctl"), "#!/bin/sh\necho failed", { mode: 0o755 });
    const [used, disk] = [join(folder, "home/data/kitchen"), join(folder, "disk")];
    await Deno.mkdir(used, { recursive: true });
    await Deno.writeTextFile(join(used, "skyring.db"), "used");
    const script = `import { runService } from ${JSON.stringify(commandUrl)};
      await runService(["install", "--user", "--data", Deno.args[0]]);`;
    const { stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["eval", "--no-check", script, "--", disk],
      env: { PATH: folder, XDG_CONFIG_HOME: folder, SKYRING_HOME: join(folder, "home") },
    }).output();
    const said = new TextDecoder().decode(stderr);
    assert.ok(said.includes(`service install --data=${used} --data=${disk}`), said);
    await assert.rejects(Deno.stat(join(folder, "systemd")), Deno.errors.NotFound);
  }));

Deno.test("install reads secrets from standard input, and keeps them if asked", () =>
  inFolder(async (folder) => {
    await Deno.writeTextFile(join(folder, "systemctl"), "#!/bin/sh\necho failed", { mode: 0o755 });
    const script = `import { runService } from ${JSON.stringify(commandUrl)};
      const file = ${JSON.stringify(join(folder, "skyring/skyring.env"))};
      for (const words of JSON.parse(Deno.args[0])) {
        Deno.env.set("SUDO_COMMAND", words.join(" "));
        await runService(["install", "--user", ...words]).catch((e) => console.log(e.message));
        console.log(Deno.readTextFileSync(file).match(/^SKYRING.*/gm)?.join() ?? "");
      }`;
    const [first, second] = ["first".repeat(4), "second".repeat(3)];
    const installs = [
      ["--join", "-", "--token=-"],
      ["--keep-secrets", "--zone=a"],
      ["--keep-secrets", "--token", second],
      [],
    ];
    const child = new Deno.Command(Deno.execPath(), {
      args: ["eval", "--no-check", script, "--", JSON.stringify(installs)],
      env: { PATH: folder, XDG_CONFIG_HOME: folder, SKYRING_HOME: join(folder, "home") },
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    await new Blob([`${invitation}\r\n${first}\n`]).stream().pipeTo(child.stdin);
    const { stdout, stderr } = await child.output();
    const [said, warnings] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
    const saved = said.split("\n").filter((_, index) => index % 2 === 1);
    const both = (text: string) => [`SKYRING_JOIN="${invitation}"`, `SKYRING_TOKEN="${text}"`];
    assert.deepEqual(
      saved.map((line) => line.split(",").sort()),
      [both(first), both(first), both(second), [""]],
      said + warnings,
    );
    assert.equal(warnings.match(/sudo logs its commands/g)?.length, 1, warnings);
  }));

Deno.test("--keep-secrets keeps a whole S3 key, and yields to a secret's other variables", () =>
  inFolder(async (folder) => {
    await Deno.writeTextFile(join(folder, "systemctl"), "#!/bin/sh\necho failed", { mode: 0o755 });
    const [text, path] = ["secret".repeat(4), join(folder, "value")];
    await Deno.writeTextFile(path, text);
    const script = `import { runService } from ${JSON.stringify(commandUrl)};
      const file = ${JSON.stringify(join(folder, "skyring/skyring.env"))};
      for (const [index, variables] of JSON.parse(Deno.args[0]).entries()) {
        for (const [name, value] of Object.entries(variables)) Deno.env.set(name, value);
        // The stand-in reports a failed start, but the install has written its files by then.
        await runService(["install", "--user", ...index ? ["--keep-secrets"] : []]).catch(() => {});
        console.log(Deno.readTextFileSync(file).match(/^(SKYRING|MINIO)\\w*/gm).sort().join());
        for (const name of Object.keys(variables)) Deno.env.delete(name);
      }`;
    const key = { SKYRING_ACCESS_KEY: "backups", SKYRING_SECRET_KEY: text };
    const files = { SKYRING_TOKEN_FILE: path, SKYRING_SECRET_FILE: path };
    const minio = { MINIO_ROOT_USER: "backups", MINIO_ROOT_PASSWORD: text };
    const installs = [{ ...key, SKYRING_TOKEN: text, SKYRING_SECRET: text }, files, minio];
    const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["eval", "--no-check", script, "--", JSON.stringify(installs)],
      env: { PATH: folder, XDG_CONFIG_HOME: folder, SKYRING_HOME: join(folder, "home") },
    }).output();
    assert.deepEqual(
      new TextDecoder().decode(stdout).trim().split("\n"),
      [installs[0], { ...key, ...files }, { ...files, ...minio }]
        .map((variables) => Object.keys(variables).sort().join()),
      new TextDecoder().decode(stderr),
    );
  }));
