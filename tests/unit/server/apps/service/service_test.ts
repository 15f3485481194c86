// What `service install` plans, and the files that it makes for each system. The files are read
// back by programs that know their formats.

import assert from "node:assert/strict";
import { join } from "node:path";
import { launchd } from "../../../../../server/apps/service/launchd.ts";
import {
  installedIn,
  removeFiles,
  writeFiles,
} from "../../../../../server/apps/service/service_files.ts";
import { planService, type PlanSources } from "../../../../../server/apps/service/service_plan.ts";
import { faultOfStart, lastErrorIn } from "../../../../../server/apps/service/service_start.ts";
import { systemd } from "../../../../../server/apps/service/systemd.ts";
import { taskScheduler } from "../../../../../server/apps/service/task_scheduler.ts";
import { accountOf, isRefusedBySelinux } from "../../../../../server/apps/service/this_machine.ts";
import { encodeInvite } from "../../../../../shared/peer/invite.ts";
import { freePort } from "../../../../e2e/free_port.ts";
import { needing } from "../../../../gate/needs.ts";
import { inFolder, tempFolder } from "../../../../temp_folder.ts";

const commandUrl = import.meta.resolve("../../../../../server/apps/service/service_command.ts");
const token = 'hush-"$HOME"-\\&-100%-hush';
const data = '/mnt/my disk/100% "Küche" & $x';

function plan(words: readonly string[], sources: Partial<PlanSources> = {}) {
  return planService(words, {
    environment: {},
    userFolder: "/site",
    tildeFolder: () => "/home/me",
    exists: () => false,
    readFile: () => undefined,
    home: "/home/me/skyring",
    launcher: ["/bin/true"],
    user: "nobody",
    mountPointOf: (path) => path.startsWith("/mnt/") ? "/mnt/my disk" : undefined,
    isLink: () => false,
    ...sources,
  });
}

const odd = plan(["--data", data, "--token", token]);

/** Stands in for the programs of a system, and notes their calls. */
function recorder(answer: (call: string) => string = () => "") {
  const calls: string[] = [];
  const run = async (program: string, args: readonly string[]) => {
    calls.push([program, ...args].join(" "));
    return await Promise.resolve(answer(calls.at(-1) ?? ""));
  };
  return { calls, run };
}

async function outputOf(program: string, args: string[], env = {}): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(program, { args, env }).output();
  const text = new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
  assert.ok(success, text);
  return text;
}

Deno.test("planService() makes paths absolute, and keeps secrets off the command line", () => {
  const invite = encodeInvite({ group: "skyring", addresses: ["http://a:1"], secret: token });
  const environment = {
    SKYRING_ZONE: "attic\r",
    SKYRING_PUBLIC: "",
    SKYRING_RENEW: "1",
    PATH: "/",
  };
  const words = ["node", "--data", "pool", "--tls-cert=~/c", "--tls-key=k", "--join", invite];
  const { command, secrets, folder } = plan([...words, "--token", token], { environment });
  assert.deepEqual(command.slice(1), [
    "node",
    "--data=/site/pool",
    "--tls-cert=/home/me/c",
    "--tls-key=/site/k",
    "--log=json",
  ]);
  assert.deepEqual(secrets, { SKYRING_ZONE: "attic", SKYRING_JOIN: invite, SKYRING_TOKEN: token });
  assert.equal(folder, "/site/pool");
});

Deno.test("planService() finds the data folder wherever it is set", () => {
  assert.equal(plan([]).folder, "/home/me/skyring/data/node-1");
  assert.equal(plan(["--name=a"]).folder, "/home/me/skyring/data/a");
  const { mountPoints } = plan([], { environment: { SKYRING_DATA: "/mnt/a" } });
  assert.deepEqual(mountPoints, ["/mnt/my disk"]);
  assert.equal(plan([], { readFile: () => '{"data": "/mnt/b"}' }).folder, "/mnt/b");
});

Deno.test("planService() gives each synced folder a service of its own", () => {
  const one = plan(["sync", "--token", token, "a/Briefe ü", "Post", "--node=a:1"]);
  assert.deepEqual(one.command.slice(1), ["sync", "/site/a/Briefe ü", "Post", "--node=a:1"]);
  assert.deepEqual(one.secrets, { SKYRING_TOKEN: token });
  assert.match(one.name, /^skyring-sync-Briefe-[0-9a-f]{6}$/);
  assert.notEqual(plan(["sync", "b/Briefe ü"]).name, one.name);
  const all = plan(["sync", "--all", "a/Briefe ü"]);
  assert.deepEqual(all.command.slice(1), ["sync", "--all", "/site/a/Briefe ü"]);
  assert.equal(all.name, one.name, "it replaces the service that synced only the home folder");
  assert.throws(() => plan(["sync", "--all", "a", "Post"]), /usage is sync --all DIR/);
});

Deno.test("planService() schedules a backup whose keys it can read", async () => {
  await using temp = await tempFolder();
  const [key, secret] = [join(temp.path, "key"), join(temp.path, "secret")];
  const words = [
    "backup",
    "--key-file",
    "key",
    "--id=a",
    "--secret-file=secret",
    "s3://h.test/b/pool/",
  ];
  const planned = (...more: string[]) => plan([...words, ...more], { userFolder: temp.path });
  Deno.writeTextFileSync(secret, "hush");
  assert.throws(() => planned(), /Cannot read the key/);
  Deno.writeTextFileSync(key, "0".repeat(64));
  const { name, command, secrets, folders } = planned("--keep", "7d", "--check", "--token", token);
  assert.deepEqual(command.slice(1), [
    ...["backup", "--every=1d", `--key-file=${key}`, "--id=a", `--secret-file=${secret}`],
    ...["--keep=7d", "--check", "https://h.test/b/pool"],
  ]);
  assert.deepEqual([secrets, folders], [{ SKYRING_TOKEN: token }, []]);
  assert.match(name, /^skyring-backup-pool-[0-9a-f]{6}$/);
  for (const flag of ["--new-key", "--restore"]) assert.throws(() => planned(flag), /by hand/);
  assert.throws(() => planned("--keep=7x"), /expected a value such as 7d,4w,12mo/);
});

Deno.test("planService() refuses a new backup without a key, whose runs would all fail", () => {
  assert.throws(() => plan(["backup", "b"]), /without a key.*--new-key.*--files-only/);
});

Deno.test("planService() gives a watch its program's PATH, and hides its token", () => {
  const words = ["watch", "lab/runs/", "--exec", "analyze 'a b'", "--token", token];
  const { name, command, secrets, environment } = plan(words, { environment: { PATH: "/opt" } });
  assert.deepEqual(command.slice(1), ["watch", "--exec=analyze 'a b'", "--", "lab/runs"]);
  assert.deepEqual([secrets, environment["PATH"]], [{ SKYRING_TOKEN: token }, "/opt"]);
  assert.match(name, /^skyring-watch-runs-[0-9a-f]{6}$/);
  assert.throws(() => plan([...words, "--once"]), /by hand/);
  assert.throws(() => plan([...words, "--settle=soon"]), /expected a duration/);
});

Deno.test("planService() keeps the trusted certificates and the proxy of the shell", () => {
  const proxy = { https_proxy: "http://me:hush@proxy:3128", NO_PROXY: "attic" };
  const environment = { NODE_EXTRA_CA_CERTS: "ca.pem", ...proxy };
  for (const words of [[], ["sync", "a"], ["backup", "--files-only", "b"]]) {
    const service = plan(words, { environment, exists: (path) => path === "/site/ca.pem" });
    assert.equal(service.environment["NODE_EXTRA_CA_CERTS"], "/site/ca.pem");
    assert.deepEqual([service.keyFiles, service.secrets], [["/site/ca.pem"], proxy]);
  }
  assert.deepEqual(plan([], { environment: { NO_PROXY: "localhost" } }).secrets, {});
  const minio = { MINIO_ROOT_USER: "admin", MINIO_ROOT_PASSWORD: "a long password" };
  assert.deepEqual(plan([], { environment: minio }).secrets, minio);
});

Deno.test("lastErrorIn() finds why a node, a verb or Deno has ended", () => {
  const failed = JSON.stringify({ event: "failed", error: "conflict: Cannot listen:\n  taken" });
  assert.equal(lastErrorIn(`{"event":"phase"}\n${failed}\nlater\n`), "Cannot listen: taken");
  assert.equal(lastErrorIn("keeps a\r\nskyring: Cannot sync a\r\n"), "Cannot sync a");
  assert.equal(lastErrorIn("error: Module not found\n"), "error: Module not found");
  assert.equal(lastErrorIn('{"event":"phase"}\n', true), undefined);
  assert.equal(lastErrorIn("skyring 0.5.0\n"), undefined);
});

Deno.test("faultOfStart() does not take a proxy's refusal for the pool of a sync", async () => {
  await using temp = await tempFolder();
  const address = { hostname: "127.0.0.1", port: freePort() };
  await using _proxy = Deno.serve(
    { ...address, onListen: () => undefined },
    () => new Response("<h1>Forbidden</h1>", { status: 403 }),
  );
  const main = new URL("../../../../../server/skyring_main.ts", import.meta.url).pathname;
  const service = plan(["sync", "a", `--node=http://127.0.0.1:${address.port}`, "--token=t"], {
    environment: { DENO_DIR: Deno.env.get("DENO_DIR") },
    home: temp.path,
    launcher: [Deno.execPath(), "run", "--quiet", "-A", main],
  });
  const manager = systemd({ isSystem: false, configFolder: "/", ...recorder(() => "running") });
  const account = await accountOf(undefined);
  const start = { service, manager, account, at: 0, log: () => Promise.resolve("") };
  assert.match((await faultOfStart(start))?.reason ?? "", /the server responded with 403/);
});

Deno.test("isRefusedBySelinux() tells of a program in a home folder, where SELinux enforces", () => {
  assert.ok(isRefusedBySelinux("/home/me/.deno/bin/deno", () => "1"));
  assert.ok(!isRefusedBySelinux("/home/me/.deno/bin/deno", () => "0"));
  assert.ok(!isRefusedBySelinux("/root/.deno/bin/deno", () => undefined));
  assert.ok(!isRefusedBySelinux("/usr/local/bin/deno", () => "1"));
});

Deno.test("launchd runs the setup of npm first, and the program even if that fails", async () => {
  const manager = launchd({
    isSystem: false,
    library: "/",
    uid: 0,
    logs: "/",
    run: recorder().run,
  });
  const setup = {
    command: ["/bin/sh", "-c", "echo 'set' \"$0\"; exit 1", "it's up"],
    owner: { uid: 0, gid: 0, homeFolder: "/" },
  };
  const [plist] = manager.filesOf({ ...odd, setup, command: ["/bin/echo", "a  $b"] });
  const list = /<array>(.*)<\/array>/s.exec(plist?.text ?? "")?.[1] ?? "";
  const [program = "", ...args] = [...list.matchAll(/<string>(.*)</g)].map(([, text = ""]) => text);
  assert.equal(await outputOf(program, args), "set it's up\na  $b\n");
});

Deno.test("launchd sets no file limit for a daemon, where it would apply to the whole Mac", () => {
  for (const isSystem of [true, false]) {
    const manager = launchd({ isSystem, library: "/", uid: 0, logs: "/", run: recorder().run });
    assert.equal(manager.filesOf(odd)[0]?.text.includes("NumberOfFiles"), !isSystem);
    assert.equal(manager.caveat?.includes("Local Network"), !isSystem);
  }
});

Deno.test("planService() refuses what would fail or do harm at each boot", () => {
  assert.throws(() => plan(["--capacity=lots"]), /Cannot use capacity/);
  assert.throws(() => plan(["--new-pool"]), /run the command with --new-pool once/);
  assert.throws(() => plan(["sync", "a", "--force"]), /run the command with --force once/);
  assert.throws(() => plan(["sync"]), /usage is sync/);
  assert.throws(() => plan(["sync", "a", "--unexclude=b"]), /with --unexclude once/);
  assert.throws(() => plan(["sync", "a", "--hide-names"]), /Cannot use --hide-names/);
  assert.throws(() => plan(["sync", "a\nUser=root"]), /control character/);
});

Deno.test({
  ...needing(["systemd-analyze"], "systemd reads the units as they are meant"),
  fn: async () => {
    await using temp = await tempFolder();
    for (const isSystem of [true, false]) {
      const manager = systemd({ isSystem, configFolder: temp.path, run: recorder().run });
      for (const service of [odd, plan(["sync", data])]) {
        const files = manager.filesOf(service);
        await writeFiles(files);
        const [unit = "", secrets = ""] = files.map(({ path }) => path);
        assert.equal((Deno.statSync(secrets).mode ?? 0) & 0o077, 0);
        assert.ok(!Deno.readTextFileSync(unit).includes("hush"));
        const verify = ["verify", "--man=no", "--generators=no", "--recursive-errors=no", unit];
        const warnings = (await outputOf("systemd-analyze", verify)).split("\n");
        assert.deepEqual(warnings.filter((line) => line !== "" && !/nobody/.test(line)), []);
        if (!isSystem) continue;
        const read = await outputOf("systemd-analyze", verify, { SYSTEMD_LOG_LEVEL: "debug" });
        assert.match(files[0]?.text ?? "", /^Wants=.* mnt-my\\x20disk\.mount$/m);
        assert.doesNotMatch(read, /Requires\w*: \/?mnt/);
        assert.match(read, /ReadWritePaths: .*\/mnt\/my disk\/100% "Küche" & \$x /);
        assert.match(read, /Command Line: \S*findmnt .*--mountpoint "\/mnt\/my disk"/);
      }
    }
    const file = join(temp.path, "skyring/skyring.env");
    assert.equal(await outputOf("sh", ["-c", `. ${file}; printf %s "$SKYRING_TOKEN"`]), token);
  },
});

Deno.test({
  ...needing(["python3"], "the property list of launchd has the command and the secrets"),
  fn: async () => {
    await using temp = await tempFolder();
    let isLoaded = true;
    const { calls, run } = recorder((call) => {
      if (call.includes("bootout")) isLoaded = false;
      else if (call.includes("print") && !isLoaded) throw new Error("not found");
      return "\tstate = running\n";
    });
    const manager = launchd({ isSystem: true, library: temp.path, uid: 0, logs: "/logs", run });
    await writeFiles(manager.filesOf(odd));
    const path = join(temp.path, "LaunchDaemons/skyring.plist");
    const script =
      "import json,plistlib,sys; print(json.dumps(plistlib.load(open(sys.argv[1],'rb'))))";
    const job = JSON.parse(await outputOf("python3", ["-c", script, path]));
    assert.deepEqual(job.ProgramArguments, odd.command);
    assert.equal(job.EnvironmentVariables.SKYRING_TOKEN, token);
    assert.deepEqual([job.UserName, job.KeepAlive], ["nobody", { SuccessfulExit: false }]);
    assert.equal(await manager.stateOf("skyring"), "running");
    await manager.start("skyring");
    assert.deepEqual(calls.filter((call) => !call.includes("print")), [
      "launchctl bootout system/skyring",
      "launchctl enable system/skyring",
      `launchctl bootstrap system ${path}`,
    ]);
  },
});

Deno.test({
  ...needing(["python3"], "the task of Windows is XML in UTF-16, and its batch file is escaped"),
  fn: async () => {
    await using temp = await tempFolder();
    const folder = join(temp.path, "R&D");
    const manager = taskScheduler({ isSystem: false, folder, logs: "/logs", run: recorder().run });
    await writeFiles(
      manager.filesOf({ ...odd, command: ["C:\\a b\\deno.exe", "D:\\50% & more\\"] }),
    );
    const script = "import sys,xml.etree.ElementTree as t; task = t.parse(sys.argv[1])\n" +
      "for tag in sys.argv[2:]: print(task.find('.//{*}' + tag).text)";
    const tags = ["WorkingDirectory", "ExecutionTimeLimit", "LogonTrigger/{*}UserId"];
    const read = await outputOf("python3", ["-c", script, join(folder, "skyring.xml"), ...tags]);
    assert.equal(read, `${folder}\nPT0S\nnobody\n`);
    const lines = Deno.readTextFileSync(join(folder, "skyring.cmd")).split("\r\n");
    assert.ok(lines.includes('set SKYRING_TOKEN=hush-^"$HOME^"-\\^&-100%%-hush'));
    assert.ok(
      lines.includes(
        '"C:\\a b\\deno.exe" ^"D:\\50%% ^& more\\\\^" >"/logs/skyring.log.start" 2>&1',
      ),
    );
    assert.ok(lines.includes("set SKYRING_SERVICE_LOG=/logs/skyring.log"));
    assert.deepEqual(installedIn(manager), ["skyring"]);
    await removeFiles(manager, "skyring");
    assert.deepEqual([...Deno.readDirSync(folder)], []);
  },
});

Deno.test("replacing or removing a Windows task kills its processes, and no others", async () => {
  const shellOf = (name: string) => `cmd.exe  /d /c .\\${name}.cmd`;
  const shells = new Map([[1, shellOf("skyring-2")], [2, "cmd.exe"], [3, shellOf("skyring")]]);
  let [nextPid, isDenied] = [4, false];
  // As on Windows, /End leaves the shell running.
  const { calls, run } = recorder((call) => {
    if (call.startsWith("schtasks /Run")) shells.set(nextPid++, shellOf("skyring"));
    if (call.startsWith("taskkill /T /F")) {
      if (isDenied) throw new Error("Access is denied");
      for (const [pid] of call.matchAll(/\d+/g)) shells.delete(Number(pid));
    }
    return [...shells].map((shell) => `${shell.join(" ")}\r\n`).join("");
  });
  await using temp = await tempFolder();
  const manager = taskScheduler({ isSystem: false, folder: temp.path, logs: "/logs", run });
  await manager.start("skyring");
  assert.deepEqual([...shells.keys()], [1, 2, 4]);
  isDenied = true;
  await assert.rejects(manager.start("skyring"), /process 4 cannot be stopped/);
  await assert.rejects(manager.stop("skyring"), /process 4 cannot be stopped/);
  assert.equal(calls.at(-1), "schtasks /Delete /TN skyring /F");
  isDenied = false;
  await manager.stop("skyring");
  assert.deepEqual([...shells.keys()], [1, 2]);
});

Deno.test("writeFiles() leaves a unit alone that somebody else wrote", async () => {
  await using temp = await tempFolder();
  const manager = systemd({ isSystem: true, configFolder: temp.path, run: recorder().run });
  await Deno.mkdir(manager.folder, { recursive: true });
  await Deno.writeTextFile(join(manager.folder, "skyring.service"), "[Service]\n");
  await assert.rejects(writeFiles(manager.filesOf(odd)), /this command did not create it/);
  assert.deepEqual(installedIn(manager), []);
});

Deno.test({
  ...needing(["systemd-analyze"], "a service waits for all its disks, and needs none of several"),
  fn: async () => {
    await using temp = await tempFolder();
    const manager = systemd({ isSystem: true, configFolder: temp.path, run: recorder().run });
    const read = async (service: ReturnType<typeof plan>) => {
      const files = manager.filesOf(service);
      await writeFiles(files);
      const verify = ["verify", "--man=no", "--generators=no", "--recursive-errors=no"];
      const unit = files[0]?.path ?? "";
      const debug = { SYSTEMD_LOG_LEVEL: "debug" };
      return files[0]?.text + await outputOf("systemd-analyze", [...verify, unit], debug);
    };
    const disks = ["/mnt/a", "/mnt/my-dïsk 2"];
    const mountPointOf = (path: string) => disks.find((disk) => path.startsWith(disk));
    const several = await read(plan(disks.map((disk) => `--data=${disk}/x`), { mountPointOf }));
    for (const disk of disks) {
      const unit = (await outputOf("systemd-escape", ["--path", "--suffix=mount", disk])).trim();
      const ties = several.split("\n").filter((line) => line.split(" ").includes(unit));
      assert.deepEqual(ties.map((line) => line.split("=")[0]), ["Wants", "After"]);
    }
    assert.match(several, /ReadWritePaths: .* -\/mnt\/a\/x -\/mnt\/my-dïsk 2\/x /);
    assert.doesNotMatch(several, /RequiresMountsFor: \/mnt|--mountpoint/);

    const isLink = (path: string) => path === "/ssd/blocks";
    const large = (path: string) => isLink(path) ? "/mnt/large" : undefined;
    const linked = await read(plan(["--data=/ssd"], { isLink, mountPointOf: large }));
    assert.match(linked, /ReadWritePaths: .* \/ssd\/blocks /);
    assert.match(linked, /ExecStartPre=\+findmnt .*--mountpoint \/mnt\/large/);

    const backup = await read(
      plan(["--data=/ssd", "--backup-folder=/mnt/a/my backups"], { mountPointOf }),
    );
    assert.match(backup, /ReadWritePaths: .* -\/mnt\/a\/my backups /);
    assert.doesNotMatch(backup, /--mountpoint/, "the node starts without its backup disk");
  },
});

Deno.test("install without systemd writes nothing, and suggests the foreground command", () =>
  inFolder(async (folder) => {
    const script = `import { runService } from ${JSON.stringify(commandUrl)};
      await runService(Deno.args).catch((error) => console.log(error.message));`;
    const words = ["install", "--user", "sync", folder, "my files", "--token", "hush"];
    const { stdout } = await new Deno.Command(Deno.execPath(), {
      args: ["eval", "--no-check", script, "--", ...words],
      env: { PATH: folder, XDG_CONFIG_HOME: folder, SKYRING_HOME: join(folder, "home") },
      stderr: "inherit",
    }).output();
    const message = new TextDecoder().decode(stdout).trim();
    assert.match(message, /no service manager is available \(systemctl is not installed\)/);
    assert.ok(message.endsWith(`skyring sync ${folder} 'my files' --token SECRET`), message);
    assert.deepEqual([...Deno.readDirSync(folder)], []);
  }));

Deno.test("planService() asks for low ports only if the node listens on one", () => {
  assert.equal(plan(["--https=a.example"]).needsLowPorts, true);
  assert.equal(plan(["--https-lan", "--port=8080"]).needsLowPorts, undefined);
});

Deno.test("launchd does not throttle a node, and advises sudo without a desktop login", async () => {
  const run = () => Promise.reject(new Error("125: Domain does not support specified action"));
  const manager = launchd({ isSystem: false, library: "/", uid: 501, logs: "/", run });
  for (const kind of ["node", "backup"] as const) {
    const text = manager.filesOf({ ...odd, kind })[0]?.text ?? "";
    assert.equal(/ProcessType<\/key>\s*<string>Interactive/.test(text), kind === "node");
  }
  await assert.rejects(manager.start("skyring"), /not logged in at the Mac's desktop.*sudo/);
});
