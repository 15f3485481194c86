// What a service needs to know about this machine: its users, its disks and its service manager.

import { existsSync, realpathSync, statSync } from "node:fs";
import { homedir, userInfo } from "node:os";
import { dirname, isAbsolute, join } from "node:path";
import { readTextFile } from "../../platform/disk/text_file.ts";
import { misuse } from "../../command/cli_failure.ts";
import { npmCommandVariable } from "../../platform/program/program.ts";
import { launchd } from "./launchd.ts";
import type { ServiceManager, Setup } from "./service_manager.ts";
import { systemd } from "./systemd.ts";
import { taskScheduler } from "./task_scheduler.ts";

/** A user of this machine. */
export interface Account {
  readonly name: string;
  readonly homeFolder: string;
  /** Set if it is not the user of this process. */
  readonly ids?: { readonly uid: number; readonly gid: number };
}

const programMsMax = 120_000;

/** Runs a program. @returns its standard output @throws with what it said */
export async function runProgram(
  program: string,
  args: readonly string[],
): Promise<string> {
  const command = [program, ...args].join(" ");
  const signal = AbortSignal.timeout(programMsMax);
  let output: Deno.CommandOutput;
  try {
    output = await new Deno.Command(program, { args: [...args], stdin: "null", signal }).output();
  } catch (cause) {
    const reason = cause instanceof Deno.errors.NotFound ? "is not installed" : "cannot be started";
    throw new Error(`${program} ${reason}`, { cause });
  }
  const [out = "", err] = [output.stdout, output.stderr].map((bytes) =>
    new TextDecoder().decode(bytes)
  );
  if (output.success) return out;
  throw new Error(
    `${command}: ${(err || out).trim().replace(/\s*\n/g, " ") || `exit code ${output.code}`}`,
  );
}

/** The account of a name, or that of this process. @throws {SkyringError} bad_setting */
export async function accountOf(name: string | undefined): Promise<Account> {
  const isWindows = Deno.build.os === "windows";
  const own = userInfo().username;
  if (name === undefined || name === own) {
    const domain = isWindows ? Deno.env.get("USERDOMAIN") : undefined;
    return { name: domain ? `${domain}\\${own}` : own, homeFolder: homedir() };
  }
  if (isWindows) throw misuse("Cannot use --run-as on Windows: install the service as that user");
  const [program, ...args] = Deno.build.os === "darwin" ? ["id", "-P"] : ["getent", "passwd"];
  // Both print a line of passwd(5), which ends with the home folder and the shell.
  const fields = (await runProgram(program, [...args, "--", name]).catch(() => "")).trim().split(
    ":",
  );
  const [found, , uid, gid] = fields;
  const homeFolder = fields.at(-2);
  if (!found || homeFolder === undefined) {
    throw misuse(`Cannot run as ${name}: there is no such user`);
  }
  return { name: found, homeFolder, ids: { uid: Number(uid), gid: Number(gid) } };
}

/** Makes a folder for an account. One that exists keeps its owner. @throws if it may not write */
export async function makeFolderFor(account: Account, folder: string): Promise<void> {
  const { name, ids } = account;
  const make = async (path: string): Promise<void> => {
    if (existsSync(path)) return;
    await make(dirname(path));
    await Deno.mkdir(path, { mode: path === folder ? 0o700 : 0o755 });
    if (ids !== undefined) await Deno.chown(path, ids.uid, ids.gid);
  };
  await make(folder);
  if (await mayUse(account, { test: "-w", path: folder })) return;
  throw new Error(`Cannot use ${folder}: the user ${name} has no permission to write there`);
}

/** Whether an account may read (-r) or write (-w) a path, with all its groups. */
export function mayUse(
  account: Account,
  { test, path }: { readonly test: "-r" | "-w"; readonly path: string },
): Promise<boolean> {
  if (Deno.build.os === "windows") return Promise.resolve(true);
  const [program = "", ...args] = [...prefixOf(account), "test", test, path];
  // Without that program nobody knows, and the service itself will tell.
  return runProgram(program, args).then(() => true, (error) => error.cause !== undefined);
}

/**
 * Runs a command as a service of an account would, without the variables of this shell.
 * @returns its standard error if it fails
 */
export async function errorsAs(
  account: Account,
  { command, environment }: {
    readonly command: readonly string[];
    readonly environment: Readonly<Record<string, string>>;
  },
): Promise<string | undefined> {
  const [program = "", ...args] = [...prefixOf(account), ...command];
  const { success, stderr } = await new Deno.Command(program, {
    args,
    // A task of Windows has the variables of its user, and programs there need some of them.
    clearEnv: Deno.build.os !== "windows",
    env: { PATH: Deno.env.get("PATH") ?? "", HOME: account.homeFolder, ...environment },
    stdin: "null",
    signal: AbortSignal.timeout(programMsMax),
  }).output();
  return success ? undefined : new TextDecoder().decode(stderr);
}

/** The words before a command that make it run as an account. */
function prefixOf({ name, ids }: Account): string[] {
  if (ids === undefined) return [];
  return Deno.build.os === "darwin"
    ? ["sudo", "--preserve-env", "-u", name]
    : ["setpriv", `--reuid=${ids.uid}`, `--regid=${ids.gid}`, "--init-groups"];
}

/**
 * If npm has installed Skyring: its command, which at each use makes what npm's install scripts
 * would have made.
 */
export async function npmSetup(): Promise<Setup | undefined> {
  const [node, called]: string[] = JSON.parse(Deno.env.get(npmCommandVariable) ?? "[]");
  if (node === undefined || called === undefined) return undefined;
  const script = realpathSync(called);
  const { uid, gid } = statSync(script);
  const user = Deno.build.os === "linux" ? String(uid) : undefined;
  // An owner without an account is no user of this machine, such as that of an unpacked archive.
  const owner = await accountOf(user).catch(() => undefined);
  const command = [node, script, "--version"];
  return owner && { command, owner: { uid, gid, homeFolder: owner.homeFolder } };
}

/** Whether SELinux keeps systemd from starting this program for a service of the system. */
export function isRefusedBySelinux(
  program: string,
  mode: () => string | undefined = () => readTextFile("/sys/fs/selinux/enforce"),
): boolean {
  return /^(?:\/var)?\/(?:home|root|roothome)\//.test(program) && mode()?.trim() === "1";
}

/**
 * On Linux, the mount point of the disk of a path, unless the user's home is on it, too.
 * Source: proc_pid_mountinfo(5)
 */
export function mountPointOf(path: string, { homeFolder }: Account): string | undefined {
  if (Deno.build.os !== "linux") return undefined;
  const real = (at: string): string => existsSync(at) ? realpathSync(at) : real(dirname(at));
  const points = new Set(
    (readTextFile("/proc/self/mountinfo") ?? "").split("\n").map((line) =>
      line.split(" ")[4]?.replace(
        /\\([0-7]{3})/g,
        (_, code) => String.fromCharCode(parseInt(code, 8)),
      )
    ),
  );
  const above = (at: string): string => at === "/" || points.has(at) ? at : above(dirname(at));
  const point = above(real(path));
  return point === "/" || point === above(real(homeFolder)) ? undefined : point;
}

/** The service manager of this system. Where it keeps no log, Skyring's `home` gets one. */
export function managerOf(
  { isSystem, home }: { readonly isSystem: boolean; readonly home: string },
): { readonly manager: ServiceManager; readonly logs?: string } {
  const [run, logs] = [runProgram, join(home, "logs")];
  if (Deno.build.os === "windows") {
    const folder = join(home, isSystem ? "boot-tasks" : "logon-tasks");
    return { manager: taskScheduler({ isSystem, folder, logs, run }), logs };
  }
  if (Deno.build.os === "darwin") {
    const library = join(isSystem ? "/" : homedir(), "Library");
    return { manager: launchd({ isSystem, library, uid: Deno.uid() ?? 0, logs, run }), logs };
  }
  const given = Deno.env.get("XDG_CONFIG_HOME") ?? "";
  const own = isAbsolute(given) ? given : join(homedir(), ".config");
  return { manager: systemd({ isSystem, configFolder: isSystem ? "/etc" : own, run }) };
}
