// `skyring service install | status | restart | remove`. It is a program and no verb of the client,
// because it takes the flags of a node.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "../../../shared/base/errors.ts";
import { isLink } from "../launch/launch.ts";
import { readTextFile } from "../../platform/disk/text_file.ts";
import { placeOf } from "../../backup/backup_target.ts";
import { CliFailure, type ExitCode, exitCodes, misuse } from "../../command/cli_failure.ts";
import { createTerminal, type Terminal } from "../../command/terminal.ts";
import { readArguments } from "../../platform/program/flags.ts";
import { chooseMode, usageOf } from "../../command/modes.ts";
import { flagKinds, type FlagsOf, type GivenFlags, readFlags } from "../../command/verb_flags.ts";
import { helpRows, wrapped } from "../launch/help_layout.ts";
import {
  homeFolder,
  isPackage,
  isSingleFile,
  partFile,
  pathPlaces,
  storableArguments,
  userDataFolder,
  userFolder,
} from "../../platform/program/program.ts";
import { variableValue } from "../../platform/program/typed_values.ts";
import { applyService, checkService, restartService } from "./service_change.ts";
import { installedIn, removeFiles } from "./service_files.ts";
import type { Service, ServiceManager } from "./service_manager.ts";
import { nodeServiceName, plannedName, planService, serviceNameOf } from "./service_plan.ts";
import { savedSecrets, secretsIn, withoutReplaced, withTypedSecrets } from "./service_secrets.ts";
import {
  type Account,
  accountOf,
  isRefusedBySelinux,
  makeFolderFor,
  managerOf,
  mayUse,
  mountPointOf,
  npmSetup,
} from "./this_machine.ts";
import { shellCommand } from "../../../shared/base/shell.ts";
import { serviceVariable } from "../launch/start_command.ts";
import { choosePool } from "../../../shared/cluster/membership/pool_choice.ts";
import { readHomeFolders } from "../node/seat/home_folders.ts";
import { describeStart } from "../node/seat/neighbours.ts";
import { severalPoolsRefusal, stoppedPoolRefusal } from "../node/seat/pool_refusals.ts";
import { watchedFolder } from "../cli/verbs/watch_verb.ts";
import { serviceFlags, type ServiceMode, serviceSyntax } from "../cli/base/service_syntax.ts";

const details = `Runs a node, sync, backup or watch at boot or login, using systemd, launchd or
Windows Task Scheduler. A backup runs daily unless --every is given.
If a secret's value is -, as in --join -, it is read from standard input.

${helpRows(serviceFlags)}

Examples:
  skyring service install --host 0.0.0.0 --data /mnt/disk/skyring
  skyring service install sync --all Skyring
  skyring service install sync Documents
  skyring service install watch lab/runs --exec ./analyze.sh
  skyring service install backup --keep 7d,4w,12mo --key-file key /mnt/usb/pool`;

const ownFlags = flagKinds(serviceFlags);
const placeWords = { node: "data", sync: "folder", backup: "target", watch: "folder" } as const;

interface Order {
  readonly flags: GivenFlags<FlagsOf<typeof serviceFlags>>;
  /** The words after the action, without `flags`. */
  readonly words: readonly string[];
  readonly account: Account;
  readonly home: string;
  readonly isSystem: boolean;
  readonly manager: ServiceManager;
  readonly logs?: string;
  readonly terminal: Terminal;
}

type Action = (order: Order, operands: readonly string[]) => Promise<ExitCode | void>;

const actions: Readonly<Record<ServiceMode["action"], Action>> = {
  install,
  status,
  restart,
  remove: removeNamed,
  removeSync: removeAt("sync"),
  removeBackup: removeAt("backup"),
  removeWatch: (order, [name = ""]) => remove(order, serviceNameOf("watch", watchedFolder(name))),
};

/** Runs the command. @throws {CliFailure} or an error that failureOf() reads */
export async function runService(args: readonly string[]): Promise<ExitCode> {
  if (args.length === 0 || args.some((arg) => arg === "--help" || arg === "-h")) {
    const usages = serviceSyntax.modes.map((mode, index) =>
      wrapped(`${index === 0 ? "Usage:" : "      "} skyring service `, usageOf(serviceSyntax, mode))
    );
    console.log([...usages, "", details].join("\n"));
    return args.length === 0 ? exitCodes.usage : exitCodes.done;
  }
  const { texts, others } = takeOwnFlags(args);
  const { mode, operands } = chooseMode(serviceSyntax, { operands: others, texts });
  const flags: Order["flags"] = readFlags(serviceFlags, texts);
  const isRoot = Deno.uid() === 0;
  const isSystem = flags.has("system") || flags.has("run-as") || (isRoot && !flags.has("user"));
  const caller = isSystem && isRoot ? Deno.env.get("SUDO_USER") || undefined : undefined;
  const account = await accountOf(flags.get("run-as") ?? caller);
  const isOthers = account.ids !== undefined && homeFolder() === userDataFolder();
  const home = isOthers ? userDataFolder(account.homeFolder) : homeFolder();
  const terminal = createTerminal({ json: flags.has("json"), quiet: false });
  const order = {
    flags,
    words: others.slice(1),
    account,
    home,
    isSystem,
    terminal,
    ...managerOf({ isSystem, home }),
  };
  return await actions[mode.action](order, operands) ?? exitCodes.done;
}

function takeOwnFlags(
  args: readonly string[],
): { texts: ReadonlyMap<string, string>; others: string[] } {
  const own: string[] = [];
  const others: string[] = [];
  for (const [index, arg] of args.entries()) {
    const isValue = ownFlags[/^--(.*)/.exec(args[index - 1] ?? "")?.[1] ?? ""] === "value";
    const isOwn = isValue || Object.hasOwn(ownFlags, /^--([^=]*)/.exec(arg)?.[1] ?? "");
    (isOwn ? own : others).push(arg);
  }
  return { texts: readArguments(own, ownFlags).flags, others };
}

async function install(order: Order): Promise<void> {
  const { flags, manager, terminal, account } = order;
  const words = await withTypedSecrets(order.words);
  const service = { ...serviceOf({ ...order, words }), setup: await npmSetup() };
  warnOfLoggedSecrets(order, service);
  const { name, folder, kind, command: [program = ""] } = service;
  if (order.isSystem && isRefusedBySelinux(program)) {
    const advice = "install Skyring in /usr/local, or install the service with --user";
    terminal.warn(`SELinux does not let systemd start ${program} in a home folder: ${advice}`);
  }
  if (flags.has("print")) return print(order, service);
  requireRights(order);
  await manager.assertAvailable?.().catch((cause) => {
    const text = `Cannot install ${name}: no service manager is available (${messageOf(cause)}). ` +
      `Nothing was changed. To run it in the foreground: ${foregroundCommand(words, service)}`;
    throw new Error(text, { cause });
  });
  await checkService({ service, manager, account });
  await refuseSecondPool(service);
  await prepareAccount(order, service);
  await applyService({ service, manager, account });
  const [file, log] = [manager.filesOf(service)[0]?.path ?? "", manager.logOf(name)];
  const variables = Object.keys(service.secrets);
  terminal.say(`installed ${name}`);
  terminal.table([
    ["  runs", `as ${service.user}, ${manager.runsWhen}`],
    [`  ${placeWords[kind]}`, service.folders.join(", ") || folder],
    ["  file", file],
    ...variables.length > 0 ? [["  variables", variables.join(", ")]] : [],
    ["  log", log],
  ], { name, user: service.user, folder, file, variables, log });
  if (manager.caveat !== undefined) terminal.warn(`${manager.caveat}. The program is ${program}`);
}

/** The node would refuse to start too, but would say so only in the system log. */
async function refuseSecondPool({ home, folder, folders, founder }: Service): Promise<void> {
  if (founder === undefined) return;
  const starts = await Promise.all(folders.map((disk) => describeStart(founder, disk)));
  if (starts[0] === undefined || starts.some(({ isNew }) => !isNew)) return;
  const place = { dataRoot: join(home, "data"), group: founder.group, folder };
  const choice = choosePool(starts[0], await readHomeFolders(place));
  if (choice.kind === "ambiguous") throw severalPoolsRefusal(folder, choice.folders);
  if (choice.kind !== "stopped") return;
  const commandOf = (disks: readonly string[]): string =>
    `${shellCommand("skyring service install", [], disks.map((disk) => `--data=${disk}`))} ` +
    "(and your other flags)";
  throw stoppedPoolRefusal(place, { folders: choice.folders, commandOf });
}

/** The command that does the service's work in a terminal, without its secrets. */
function foregroundCommand(words: readonly string[], { kind, secrets }: Service): string {
  const shown = (words[0] === kind ? words.slice(1) : words).map((word) => {
    const secret = Object.values(secrets).find((text) => text !== "" && word.endsWith(text));
    return secret === undefined ? word : `${word.slice(0, -secret.length)}SECRET`;
  });
  return shellCommand(`skyring ${kind}`, [], shown);
}

function warnOfLoggedSecrets({ terminal }: Order, { secrets }: Service): void {
  if (secretsIn(Deno.env.get("SUDO_COMMAND") ?? "", secrets).length === 0) return;
  terminal.warn(
    "sudo logs its commands, and this one contains a secret. Give - as the value instead, as in " +
      "--join -. If others can read this machine's log, replace that secret",
  );
}

function serviceOf(order: Order): Service {
  const environment = Deno.env.toObject();
  if (!order.flags.has("keep-secrets")) return serviceWith(order, environment);
  requireRights(order);
  const name = order.flags.get("service") ?? plannedName(order.words, userFolder());
  const given = Object.fromEntries(
    Object.entries(environment).filter(([, text]) => variableValue(text) !== undefined),
  );
  const saved = savedSecrets(order.manager, name);
  // These do not read a node's variables, so SKYRING_TOKEN_FILE would leave them without a token.
  const isClient = ["sync", "backup", "watch"].includes(order.words[0] ?? "");
  return serviceWith(order, { ...isClient ? saved : withoutReplaced(saved, given), ...given });
}

function serviceWith(
  { flags, words, account, home, isSystem }: Order,
  variables: Readonly<Record<string, string>>,
): Service {
  const script = storableArguments(partFile("server/skyring_main.ts"), ["--allow-all"]);
  const service = planService(words, {
    ...pathPlaces(),
    tildeFolder: () => account.homeFolder,
    environment: variables,
    readFile: readTextFile,
    home,
    // A service has no PATH on which it would find Node.js or Deno.
    launcher: [Deno.execPath(), ...isSingleFile ? [] : script],
    user: account.name,
    mountPointOf: (path) => mountPointOf(path, account),
    isLink,
  });
  // A folder that is missing is a typing error, or lies on a disk that is not mounted.
  if (service.kind !== "node" && !service.folders.every((folder) => existsSync(folder))) {
    const verb = service.kind === "sync" ? "sync" : "back up to";
    throw misuse(`Cannot ${verb} ${service.folder}: there is no such folder; create it first`);
  }
  // Only a checkout needs the packages in its user's cache. Nothing else may write to that cache.
  const cache = service.environment["DENO_DIR"] ??
    (isPackage ? join(home, "cache") : join(account.homeFolder, ".cache/deno"));
  const name = flags.get("service") ?? service.name;
  if (/^skyring[\w-]{0,60}$/.test(name)) {
    const identity = [
      ...isSystem ? ["--system", `--run-as=${account.name}`] : ["--user"],
      ...flags.has("service") ? [`--service=${name}`] : [],
    ];
    const environment = {
      ...service.environment,
      ...service.kind === "node" && { [serviceVariable]: identity.join() },
    };
    return { ...service, name, environment, ...!isSingleFile && { cache } };
  }
  throw misuse(
    `Cannot use --service ${name}: expected 'skyring' followed by letters, digits, '_' or '-'`,
  );
}

function print({ manager, terminal }: Order, service: Service): void {
  const secrets = Object.fromEntries(
    Object.keys(service.secrets).map((name) => [name, "(not shown)"]),
  );
  const files = manager.filesOf({ ...service, secrets }).map(({ path, text }) => ({ path, text }));
  for (const { path, text } of files) {
    for (const line of [`# ${path}`, ...text.split(/\r?\n/)]) terminal.say(line);
  }
  terminal.give({ files });
}

function requireRights({ isSystem }: Order): void {
  if (!isSystem || Deno.build.os === "windows" || Deno.uid() === 0) return;
  throw new CliFailure(exitCodes.notAllowed, "Cannot change a system service: use sudo");
}

async function prepareAccount(
  { account, logs, terminal }: Order,
  { home, folders, backupFolder, command, keyFiles = [] }: Service,
): Promise<void> {
  if (account.ids !== undefined) {
    const scripts = isSingleFile ? [] : [partFile("server/skyring_main.ts")];
    for (const path of [command[0] ?? "", ...scripts]) {
      if (await mayUse(account, { test: "-r", path })) continue;
      const advice = "install Skyring for all users, such as in /usr/local";
      throw new Error(
        `Cannot run as ${account.name}, who has no permission to read ${path}: ${advice}`,
      );
    }
    for (const path of keyFiles) {
      if (await mayUse(account, { test: "-r", path })) continue;
      throw new Error(`Cannot run as ${account.name}, who has no permission to read ${path}`);
    }
  }
  for (const path of [home, ...folders, ...logs === undefined ? [] : [logs]]) {
    await makeFolderFor(account, path);
  }
  // The backup folder is not created: if its disk is unplugged, backups would fill the system disk.
  if (backupFolder !== undefined && !await mayUse(account, { test: "-w", path: backupFolder })) {
    terminal.warn(
      `the backup folder ${backupFolder} is missing, or ${account.name} cannot write to it. ` +
        "Fix that and restart the service before you back up to it",
    );
  }
}

/** The exit code is 0 only if there are services, and all of them run. */
async function status({ flags, isSystem, home, terminal }: Order): Promise<ExitCode> {
  // A service may have been installed with sudo, or by root with --user.
  const scopes = flags.has("system") || flags.has("user") ? [isSystem] : [false, true];
  const items = [];
  for (const isSystem of scopes) {
    const { manager } = managerOf({ isSystem, home });
    for (const name of installedIn(manager)) {
      const state = await manager.stateOf(name).catch((error) => {
        terminal.warn(messageOf(error));
        return "unknown";
      });
      items.push({ name, scope: isSystem ? "system" : "user", state, log: manager.logOf(name) });
    }
  }
  if (items.length === 0) {
    terminal.report("no service is installed; see skyring service --help", { items });
    return exitCodes.notFound;
  }
  const rows = items.map(({ name, scope, state, log }) => [name, scope, state, log]);
  terminal.table([["NAME", "OF", "STATE", "LOG"], ...rows], { items });
  return items.every(({ state }) => state === "running") ? exitCodes.done : exitCodes.failed;
}

async function restart(order: Order, [name = ""]: readonly string[]): Promise<void> {
  const { manager, terminal } = order;
  if (!installedIn(manager).includes(name)) {
    throw misuse("Cannot run service restart: expected one name from skyring service status");
  }
  requireRights(order);
  await restartService(manager, name);
  terminal.report(`restarted ${name}`, { name });
}

function removeNamed(order: Order, [name = "node"]: readonly string[]): Promise<ExitCode> {
  return remove(order, order.flags.get("service") ?? (name === "node" ? nodeServiceName : name));
}

/** Removes the service of a synced folder, or of a backup's target. */
function removeAt(kind: "sync" | "backup"): Action {
  return (order, [path = ""]) =>
    remove(order, serviceNameOf(kind, placeOf(path, userFolder()).name));
}

async function remove(order: Order, name: string): Promise<ExitCode> {
  const { manager, terminal } = order;
  const names = installedIn(manager);
  if (!names.includes(name)) {
    const scope = order.isSystem ? "the system" : "this user";
    const message =
      `Cannot remove ${name}: ${scope} has no such service; see skyring service status`;
    throw new CliFailure(exitCodes.notFound, message);
  }
  requireRights(order);
  // Where the service manager does not run, the files must go all the same.
  const faults: string[] = [];
  await manager.stop(name).catch((error) => faults.push(messageOf(error)));
  await removeFiles(manager, name);
  await manager.forget?.().catch((error) => faults.push(messageOf(error)));
  terminal.report(`removed ${name}; its data is kept`, { name });
  if (name.startsWith("skyring-backup-")) {
    terminal.remark(
      "the pool will warn about a missing backup until you run: skyring backup --forget TARGET",
    );
  }
  if (faults.length === 0) return exitCodes.done;
  terminal.warn(`${name} may still be running: ${faults[0]}`);
  return exitCodes.failed;
}
