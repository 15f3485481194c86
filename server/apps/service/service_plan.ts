// Turns the words after `skyring service install` into a service. They are checked as its
// command would check them, so a mistake is told now and not at the next boot. Paths
// become absolute, and secrets leave the command line.

import { basename, join, resolve } from "node:path";
import { sha256Text, toHex } from "../../../shared/base/hash.ts";
import { controlCharacter } from "../../../shared/base/visible.ts";
import { trimmed } from "../../../shared/base/pasted.ts";
import { blocksFolder } from "../../platform/disk/disk_space.ts";
import { readRunOptions, type RunFlags, targetOf } from "../cli/verbs/backup_flags.ts";
import { assertMayStartPlain } from "../../backup/backup_job.ts";
import { loadKey } from "../../backup/backup_target.ts";
import { backupVerb } from "../cli/verbs/backup_verb.ts";
import {
  argumentsOf,
  type CliArguments,
  flagsOf,
  parseCliArguments,
} from "../../command/cli_arguments.ts";
import { chooseMode, selectingFlags } from "../../command/modes.ts";
import type { Verb } from "../../command/verb.ts";
import { onceOnlyFlags } from "../cli/base/service_syntax.ts";
import { type SyncFlags, syncOptionsOf } from "../cli/verbs/sync_terminal.ts";
import { misuse } from "../../command/cli_failure.ts";
import { keyPathOf } from "../../transfer/s3/store_login.ts";
import { hasState } from "../../sync/state_file.ts";
import { syncVerb } from "../cli/verbs/sync_verb.ts";
import { watchedFolder, watchVerb } from "../cli/verbs/watch_verb.ts";
import {
  type Config,
  type ConfigSources,
  minioNames,
  resolveConfig,
  takeFlags,
} from "../launch/config.ts";
import { environmentName, type Setting, settingTable } from "../launch/setting_table.ts";
import { readPath, variableValue } from "../../platform/program/typed_values.ts";
import { lowPortsEnd } from "../../platform/net/sockets/bind_check.ts";
import { publicHostOf } from "../launch/https_setup.ts";
import type { Listener, Service } from "./service_manager.ts";

/** What a service depends on, beside its words. */
export interface PlanSources extends Omit<ConfigSources, "args"> {
  /** The program and arguments that stand for `skyring`. */
  readonly launcher: readonly string[];
  readonly user: string;
  readonly mountPointOf: (path: string) => string | undefined;
  readonly isLink: (path: string) => boolean;
}

/** The name of a node's service, unless the user chooses one. */
export const nodeServiceName = "skyring";

type Part = Pick<
  Service,
  | "name"
  | "kind"
  | "folder"
  | "folders"
  | "backupFolder"
  | "keyFiles"
  | "command"
  | "probe"
  | "listeners"
  | "tls"
  | "needsLowPorts"
  | "founder"
  | "secrets"
>;

const settings: readonly Setting<unknown>[] = Object.values(settingTable);
/** Files with the certificates that Deno trusts. */
const trustVariables = ["NODE_EXTRA_CA_CERTS", "DENO_CERT", "SSL_CERT_FILE"];
const folderVariables = ["DENO_DIR", "SSL_CERT_DIR"];
/** Programs read these names in both cases. */
export const proxyVariables = ["http_proxy", "https_proxy", "all_proxy"];

/**
 * Words: `[node] FLAGS...`, or those of a `sync`, `backup` or `watch` command.
 * @throws {SkyringError} bad_setting
 */
export function planService(words: readonly string[], sources: PlanSources): Service {
  const { home, user, userFolder, launcher } = sources;
  const part = words[0] === "sync"
    ? planSync(words, sources)
    : words[0] === "backup"
    ? planBackup(words, sources)
    : words[0] === "watch"
    ? planWatch(words, sources)
    : planNode(words.slice(words[0] === "node" ? 1 : 0), sources);
  const { mountPointOf, isLink } = sources;
  const innerPaths = (part.kind === "node" ? part.folders : []).flatMap((folder) => {
    const blocks = blocksFolder(folder);
    return isLink(blocks) || mountPointOf(blocks) !== mountPointOf(folder) ? [blocks] : [];
  });
  const mountPoints = [...part.folders, ...innerPaths].flatMap((path) => mountPointOf(path) ?? []);
  const trusted = pathsOf(trustVariables, sources);
  const service: Service = {
    ...part,
    keyFiles: [...part.keyFiles ?? [], ...Object.values(trusted).filter(sources.exists)],
    ...part.probe && { probe: [...launcher, ...part.probe] },
    secrets: { ...part.secrets, ...proxyOf(sources) },
    home,
    user,
    innerPaths,
    mountPoints: [...new Set(mountPoints)],
    command: [...launcher, ...part.command],
    // Relative paths in skyring.json keep the meaning that they had when they were checked.
    environment: {
      SKYRING_HOME: home,
      SKYRING_CWD: userFolder,
      ...trusted,
      ...pathsOf(folderVariables, sources),
      ...variablesOf(["DENO_TLS_CA_STORE"], sources),
      // The program of --exec must find what it found when the user tried it.
      ...part.kind === "watch" && variablesOf(["PATH"], sources),
    },
  };
  const texts = [service.command, Object.values({ ...service.environment, ...service.secrets })];
  if (texts.flat().some((text) => controlCharacter(text) !== undefined)) {
    throw misuse("Cannot install the service: a path or a value has a control character");
  }
  return service;
}

/** The name that planService() gives a service. It needs no secrets. @throws as that does */
export function plannedName(words: readonly string[], userFolder: string): string {
  if (words[0] === "sync") {
    const { operands: [dir = ""] } = serviceArguments(syncVerb, words);
    return serviceNameOf("sync", resolve(userFolder, dir));
  }
  if (words[0] === "watch") {
    const { operands: [name = ""] } = serviceArguments(watchVerb, words);
    return serviceNameOf("watch", watchedFolder(name));
  }
  if (words[0] !== "backup") return nodeServiceName;
  const args = serviceArguments<RunFlags>(backupVerb, words);
  return serviceNameOf("backup", targetOf({ args, userFolder, signal: AbortSignal.abort() }).name);
}

/** The name of the service for a folder or a target. Two may have one name, but not one path. */
export function serviceNameOf(kind: Exclude<Service["kind"], "node">, path: string): string {
  const readable = basename(path).replace(/[^A-Za-z0-9]+/g, "-").slice(0, 40);
  return `skyring-${kind}-${readable}-${toHex(sha256Text(path)).slice(0, 6)}`.replace(/-+/g, "-");
}

function planNode(args: readonly string[], sources: PlanSources): Part {
  const config = resolveConfig({ ...sources, args });
  const flags = new Map(takeFlags(args, {}).flags);
  refuseOnceOnly(flags);
  const lasting = settings.filter(({ flag }) => !onceOnlyFlags.includes(flag));
  const secrets = variablesOf(
    [...lasting.map(({ flag }) => environmentName(flag)), ...minioNames],
    sources,
  );
  for (const { flag, takes, isSecret } of settings) {
    const text = flags.get(flag);
    if (text === undefined) continue;
    const read = ["FILE", "DIR"].includes(takes) ? readPath(text, sources) : undefined;
    flags.set(flag, read !== undefined && "path" in read ? read.path : oneLine(text));
    // An invitation holds the group's secret.
    if (isSecret || flag === "join") {
      secrets[environmentName(flag)] = oneLine(text);
      flags.delete(flag);
    }
  }
  // Without its folder, it would start as a second node if one runs in a terminal.
  const folder = config.data ?? join(config.dataRoot, config.name ?? "node-1");
  flags.set("data", folder);
  // The plain welcome has the invitation, which must not get into the system's log.
  if (!flags.has("log")) flags.set("log", "json");
  const folders = [folder, ...config.disks.slice(1)];
  const moreDisks = folders.slice(1).map((disk) => ["data", disk]);
  const command = ["node", ...[...flags, ...moreDisks].map(([flag, text]) => `--${flag}=${text}`)];
  const listeners = listenersOf(config);
  const hasLowPort = listeners.some(({ port }) => port > 0 && port < lowPortsEnd);
  const { tlsCert, tlsKey } = config;
  const secretFiles = ["secret-file", "token-file"].map((flag) => flags.get(flag));
  return {
    name: nodeServiceName,
    kind: "node",
    folder,
    folders,
    backupFolder: config.backupFolder,
    command,
    secrets,
    keyFiles: [tlsCert, tlsKey, ...secretFiles].filter((path) => path !== undefined),
    listeners,
    tls: { tlsCert, tlsKey },
    ...hasLowPort && { needsLowPorts: true },
    ...config.join.length === 0 && { founder: config },
  };
}

function listenersOf(config: Config): Listener[] {
  const { host, lineHost } = config;
  const hasHttps = config.https.length > 0;
  const publicHost = publicHostOf(config) ?? "0.0.0.0";
  const all = [
    ["port", host, config.port ?? 0],
    ["p2p-port", host, config.p2pPort],
    ["block-port", host, config.blockPort],
    ["line-port", lineHost, config.linePort],
    ["https-port", publicHost, hasHttps ? config.httpsPort : undefined],
    ["redirect-port", publicHost, hasHttps ? config.redirectPort : undefined],
  ] as const;
  return all.flatMap(([flag, host, port]) => port === undefined ? [] : [{ flag, host, port }]);
}

/** Checks the words of a client command, whose mode must be able to keep running. */
function serviceArguments<Values>(verb: Verb, words: readonly string[]): CliArguments<Values> {
  const args = parseCliArguments<Values>(words, { [verb.name]: verb });
  const { mode } = chooseMode(verb, args);
  refuseOnceOnly(args.texts, mode.keepsRunning ? [] : selectingFlags(mode));
  return args;
}

function planSync(words: readonly string[], sources: PlanSources): Part {
  const args = serviceArguments<SyncFlags>(syncVerb, words);
  const { texts: flags, operands: [dir = "", name] } = args;
  syncOptionsOf({ args, userFolder: sources.userFolder });
  const secrets = loginOf(flags, sources);
  const folder = resolve(sources.userFolder, dir);
  const kept = words.slice(1).filter((word, index) =>
    !/^--token(?:=|$)/.test(word) && words[index] !== "--token"
  );
  // The name of the folder may also be the value of a flag.
  const isOnce = kept.indexOf(dir) === kept.lastIndexOf(dir);
  const command = ["sync", ...kept.map((word) => isOnce && word === dir ? folder : word)];
  return {
    name: serviceNameOf("sync", folder),
    kind: "sync",
    folder,
    folders: [folder],
    command,
    // With --all or a remembered pool folder, test the login with `jobs`, which needs no folder.
    probe: flags.has("all") || name === undefined && hasState(folder)
      ? ["jobs", ...nodeFlagOf(flags)]
      : probeOf(flags, `${(name ?? basename(folder)).replace(/\/+$/, "")}/`),
    secrets,
  };
}

function planBackup(words: readonly string[], sources: PlanSources): Part {
  const { userFolder } = sources;
  const args = serviceArguments<RunFlags>(backupVerb, words);
  const flags = new Map([["every", "1d"], ...args.texts]);
  readRunOptions(argumentsOf<RunFlags>(backupVerb, { ...args, texts: flags }));
  if (flags.has("id") && !flags.has("secret-file")) {
    throw misuse("Cannot use --id: a service must read the key's secret from --secret-file");
  }
  const { name, inBucket, encrypted } = targetOf({ args, userFolder, signal: AbortSignal.abort() });
  if (encrypted !== undefined) loadKey(encrypted.key);
  else assertMayStartPlain(name, flags.has("files-only"));
  const keyFiles = ["key-file", "secret-file"].filter((flag) => flags.has(flag)).map((flag) => {
    const path = keyPathOf(flags.get(flag) ?? "", userFolder);
    flags.set(flag, path);
    return path;
  });
  const secrets = loginOf(flags, sources);
  return {
    name: serviceNameOf("backup", name),
    kind: "backup",
    folder: name,
    folders: inBucket === undefined ? [name] : [],
    keyFiles,
    command: ["backup", ...savedFlags(backupVerb, flags), name],
    probe: probeOf(flags),
    secrets,
  };
}

function planWatch(words: readonly string[], sources: PlanSources): Part {
  const { texts: flags, operands: [name = ""] } = serviceArguments(watchVerb, words);
  const folder = watchedFolder(name);
  return {
    name: serviceNameOf("watch", folder),
    kind: "watch",
    folder,
    folders: [],
    command: ["watch", ...savedFlags(watchVerb, flags), "--", folder],
    probe: probeOf(flags, `${folder}/`),
    secrets: loginOf(flags, sources),
  };
}

/** The flags of a service's command line, which everybody on the machine can read. */
function savedFlags(verb: Verb, flags: ReadonlyMap<string, string>): string[] {
  const known = flagsOf(verb);
  return [...flags].filter(([flag]) => flag !== "token")
    .map(([flag, text]) => `--${flag}${known[flag] === "value" ? `=${text}` : ""}`);
}

/** Lists names in a folder of the pool, which needs the right to it. None is likely to match. */
function probeOf(flags: ReadonlyMap<string, string>, folder = ""): string[] {
  return [
    "ls",
    ...nodeFlagOf(flags),
    ...folder.startsWith("-") ? ["--"] : [],
    `${folder}.skyring-probe`,
  ];
}

function nodeFlagOf(flags: ReadonlyMap<string, string>): string[] {
  return flags.has("node") ? [`--node=${flags.get("node")}`] : [];
}

/** The address of a proxy may have a password. */
function proxyOf(sources: PlanSources): Record<string, string> {
  const read = (names: readonly string[]) =>
    variablesOf(names.flatMap((name) => [name, name.toUpperCase()]), sources);
  const proxies = read(proxyVariables);
  return Object.keys(proxies).length === 0 ? {} : { ...proxies, ...read(["no_proxy"]) };
}

/** A service starts in another folder, so relative paths would lead nowhere. */
function pathsOf(names: readonly string[], sources: PlanSources): Record<string, string> {
  const given = Object.entries(variablesOf(names, sources));
  return Object.fromEntries(given.map(([name, path]) => [name, resolve(sources.userFolder, path)]));
}

/** The variables by which a verb finds its pool. */
function loginOf(flags: ReadonlyMap<string, string>, sources: PlanSources): Record<string, string> {
  const token = flags.get("token");
  return {
    ...variablesOf(["SKYRING_NODE", "SKYRING_TOKEN"], sources),
    ...token !== undefined && { SKYRING_TOKEN: trimmed(token) },
  };
}

function refuseOnceOnly(flags: ReadonlyMap<string, string>, more: readonly string[] = []): void {
  const flag = [...more, ...onceOnlyFlags].find((name) => flags.has(name));
  if (flag === undefined) return;
  throw misuse(`Cannot use --${flag} in a service: run the command with --${flag} once, by hand`);
}

/** A service does not inherit the variables of this shell, so it gets a copy. */
function variablesOf(
  names: readonly string[],
  { environment }: PlanSources,
): Record<string, string> {
  return Object.fromEntries(names.flatMap((name) => {
    const text = variableValue(environment[name]);
    return text === undefined ? [] : [[name, oneLine(text)]];
  }));
}

function oneLine(text: string): string {
  return trimmed(text).replace(/[\r\n\t]+/g, " ");
}
