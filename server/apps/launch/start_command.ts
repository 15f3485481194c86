// Records how a machine's nodes were started, and derives commands that change that start.
// The record has no secrets, because the dashboard shows it. Node.js runs this file, too.

import { basename, dirname, isAbsolute, join, relative, resolve, sep } from "node:path";
import process from "node:process";
import { flagsFor } from "../../../shared/upkeep/admin/access_recipes.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { shellCommand, shellWord } from "../../../shared/base/shell.ts";
import { controlCharacter } from "../../../shared/base/visible.ts";
import {
  type NodeSetting,
  settingCharactersMax,
} from "../../../shared/upkeep/admin/control_message.ts";
import type { CallOutput, StartCommand } from "../../../shared/upkeep/admin/node_calls.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";
import { homeFolder, pathPlaces } from "../../platform/program/program.ts";
import { readPath } from "../../platform/program/typed_values.ts";
import { commandLine, type Config, isPinned, minioNames } from "./config.ts";
import { environmentName, type Setting, settingTable } from "./setting_table.ts";
import { supervisedVariable } from "./supervisor.ts";
import {
  type NodeStart,
  reportedCommandCharactersMax,
} from "../../../shared/cluster/membership/node_report.ts";
import { isUnmarkedService } from "../../../shared/formats/v0_8/service_settings.ts";

/** The launcher's Start as JSON. The node of one disk sees only its own folder, name and ports. */
export const startVariable = "SKYRING_START";
/** The flags of `service install` that identify an installed service, separated by commas. */
export const serviceVariable = "SKYRING_SERVICE_FLAGS";

/** What is needed to repeat a start. */
export interface Start extends Pick<StartCommand, "variables"> {
  readonly kind: StartCommand["kind"] | "cluster";
  /** All flags except --data. */
  readonly flags: readonly string[];
  /** Empty if the node uses its default folder. */
  readonly disks: readonly string[];
  /** SKYRING_HOME, if it was set. */
  readonly home: string | undefined;
}

type Environment = Readonly<Record<string, string | undefined>>;

const omittedFlags = ["data", "renew", "new-pool", "group"];
const programs = {
  terminal: "deno task node",
  service: "skyring service install --keep-secrets",
  "older service": "skyring service install --keep-secrets",
  container: "node",
} as const;

/** Describes the start of this process, or of its launcher if that runs several disks. */
export function startOf(config: Config, environment: Environment = process.env): Start {
  const inherited = environment[startVariable];
  if (inherited !== undefined) return JSON.parse(inherited);
  const kind = kindOf(config, environment);
  // A container keeps its variables when its command changes.
  const repeatsVariables = kind !== "container";
  const given = config.settings.filter(({ flag, origin }) =>
    !omittedFlags.includes(flag) &&
    (origin === commandLine || repeatsVariables && origin?.startsWith("environment "))
  );
  // The settings have no value for a secret, and a long value may be truncated.
  const isKnown = ({ value }: NodeSetting): boolean =>
    value !== null && value.length < settingCharactersMax / 4;
  const joins = given.some(({ flag }) => flag === "join");
  // A service keeps its secrets, which sudo would log if the command passed them on. MinIO's two
  // variables are read only as a pair.
  const isKept = ({ value, origin }: NodeSetting): boolean =>
    kind.endsWith("service") && (value === null || origin === `environment ${minioNames[0]}`);
  const others = given.filter((setting) => setting.flag !== "join" && !isKept(setting));
  return {
    kind,
    flags: [
      ...environment[serviceVariable]?.split(",") ?? [],
      ...others.filter(isKnown).map(flagOf),
      // These replace an invitation, whose secret is in the data folder by now.
      ...joins ? [`--join=${config.join.join()}`] : [],
      ...config.group === settingTable.group.fallback ? [] : [`--group=${config.group}`],
    ],
    variables: others.filter((setting) => !isKnown(setting)).map(({ flag }) =>
      environmentName(flag)
    ),
    disks: config.disks,
    home: repeatsVariables && environment["SKYRING_HOME"] ? homeFolder() : undefined,
  };
}

/**
 * The command that starts the same nodes, and one more in `added`. `current` is the node's folder,
 * and `capacities` has the bytes of all folders that do not use --capacity.
 * @throws {SkyringError} bad_setting
 */
export function commandWithDisk(
  start: Start,
  { current, added, capacities = new Map() }: {
    readonly current: string;
    readonly added: string;
    readonly capacities?: ReadonlyMap<string, number>;
  },
): StartCommand {
  const { kind } = start;
  const disks = start.disks.length > 0 ? start.disks : [current];
  if (kind === "cluster") {
    const text = 'Cannot add a disk to a cluster: use "Add a machine" to run a node on that disk';
    throw new SkyringError("bad_setting", text);
  }
  requireNewFolder(added, disks);
  const { flag } = settingTable.diskCapacities;
  const sizes = [...capacities].map(([folder, bytes]) => `${resolve(folder)}=${exactSize(bytes)}`);
  return commandOf({
    ...start,
    kind,
    disks: [...disks, resolve(added)],
    flags: start.flags.filter((one) => !one.startsWith(`--${flag}=`))
      .concat(sizes.length === 0 ? [] : `--${flag}=${sizes.join()}`),
    variables: start.variables.filter((name) => name !== environmentName(flag)),
  });
}

/** The command with the same flags for other data folders, which keep their nodes' names. */
export function commandWithFolders(start: Start, disks: readonly string[]): string {
  const flags = start.flags.filter((flag) => !flag.startsWith("--name="));
  const kind = start.kind === "cluster" ? "terminal" : start.kind;
  return commandOf({ ...start, kind, flags, disks }).command;
}

/**
 * The command that installs a service in place of a start in a terminal. The installed command has
 * another home than a checkout, so this names the data folder and the settings file.
 */
export function serviceCommandOf(
  start: Start,
  { config, folder, port }: Parameters<typeof pinnedStart>[1] & { readonly config: Config },
): string {
  const file = join(dirname(config.dataRoot), "skyring.json");
  const needsFile = config.settings.some(({ origin }) => origin === file) &&
    !start.flags.some((flag) => flag.startsWith("--config="));
  const { flags, disks } = withSeat(start, { folder, port });
  return commandOf({
    ...start,
    kind: "service",
    flags: needsFile ? [...flags, `--config=${file}`] : flags,
    disks: disks.length > 0 ? disks : [folder],
  }, "skyring service install").command;
}

/** A size in the largest unit that needs no rounding. */
function exactSize(bytes: number): string {
  const units = { TiB: 2 ** 40, TB: 1e12, GiB: 2 ** 30, GB: 1e9, MiB: 2 ** 20, MB: 1e6 };
  const [unit, size] = Object.entries(units).find(([, size]) => bytes % size === 0) ?? ["", 1];
  return `${bytes / size}${unit}`;
}

/**
 * Makes a start name its node. Without --data or --name, a command takes the first free folder and
 * port, which may belong to another stopped node.
 */
export function pinnedStart(
  start: Start,
  { folder, port }: { readonly folder: string; readonly port: number },
): Start {
  return basename(folder) === "node-1" ? start : withSeat(start, { folder, port });
}

function withSeat(start: Start, { folder, port }: Parameters<typeof pinnedStart>[1]): Start {
  const has = (name: string): boolean => start.flags.some((flag) => flag.startsWith(`--${name}=`));
  if (start.disks.length > 0 || has("name")) return start;
  const flags = has("port") ? start.flags : [...start.flags, `--port=${port}`];
  return { ...start, flags, disks: [folder] };
}

/** How an admin starts exactly this node again, whichever others are stopped by then. */
export function nodeStartOf(start: Start, seat: Parameters<typeof pinnedStart>[1]): NodeStart {
  const { kind, flags, disks } = start;
  if (kind === "cluster" || kind === "container") return { kind };
  if (kind === "older service") return { kind: "service" };
  const name = flags.find((flag) => flag.startsWith("--service="))?.split("=")[1] ?? "skyring";
  const program = `${flags.includes("--system") ? "sudo " : ""}skyring service restart`;
  const command = kind === "service"
    ? shellCommand(program, [name], [])
    : commandOf({ ...withSeat(start, seat), kind }).command;
  return {
    kind,
    ...command.length <= reportedCommandCharactersMax && { command },
    ...disks.length > 1 && { isShared: true },
  };
}

/** How to restart the same nodes for a way of network access, and their ports afterwards. */
export function restartForAccess(
  choice: Parameters<typeof flagsFor>[0],
  { config, start, mayBindLowPorts }: {
    readonly config: Config;
    readonly start: Start;
    /** Whether this process may. A system service gets the permission when it needs it. */
    readonly mayBindLowPorts: boolean;
  },
): Pick<CallOutput<"https.command">, "restart" | "ports"> {
  const current = { redirectPort: config.redirectPort, httpsPort: config.httpsPort };
  const { add, remove, ports = current } = flagsFor(choice, {
    host: isLoopback(config.host) ? undefined : config.host,
    names: config.https,
    proxies: config.proxyProtocol,
    advertised: config.advertise,
    ports: current,
    mayBindLowPorts: mayBindLowPorts || start.flags.includes("--system"),
  });
  const conflicts = config.settings.filter(({ flag, origin }) =>
    origin !== null && remove.includes(flag)
  );
  if (add.length === 0 && conflicts.length === 0) return { restart: null, ports };
  const { kind } = start;
  const nameOf = (flag: string): string => flag.replace(/^--|=.*/gs, "");
  const replaced = [...remove, ...add.map(nameOf)];
  const kept = start.flags.filter((flag) => !replaced.includes(nameOf(flag)));
  const restart = {
    flags: add,
    unset: conflicts.flatMap((setting) => {
      const { flag, origin } = setting;
      if (origin === commandLine) return kind === "cluster" ? [`--${flag}`] : [];
      return isPinned(setting)
        ? `the variable ${environmentName(flag)}`
        : `"${flag}" from ${origin}`;
    }),
    start: kind === "cluster" ? null : commandOf({ ...start, kind, flags: [...kept, ...add] }),
  };
  return { restart, ports };
}

function commandOf(
  { kind, flags, disks, variables, home }: Start & Pick<StartCommand, "kind">,
  program: string = programs[kind],
): StartCommand {
  const data = disks.map((disk) => `--data=${disk}`);
  const command = shellCommand(program, [], [...flags, ...data]);
  if (kind === "container") return { kind, variables, command };
  if (process.platform === "win32") {
    return {
      kind,
      command,
      variables: home === undefined ? variables : [...variables, "SKYRING_HOME"],
    };
  }
  const prefix = [
    ...flags.includes("--system") ? ["sudo"] : [],
    ...home === undefined ? [] : [`SKYRING_HOME=${shellWord(home)}`],
    // The shell refuses the command while a variable is unset. A placeholder that was pasted
    // unchanged would become the new secret.
    ...variables.map((name) => `${name}="\${${name}:?}"`),
  ];
  return { kind, variables, command: [...prefix, command].join(" ") };
}

/** Whether this node would be started again after a timed drill. A cluster has its own Start. */
export function isRestartable(config: Config): boolean {
  return process.env[supervisedVariable] === "launcher" || startOf(config).kind.endsWith("service");
}

/** Whether nothing would start this node again after its machine has restarted. */
export function isStartedByHand(config: Config): boolean {
  // These variables show another service manager, unless a desktop's terminal has inherited them.
  const isManaged = !process.stderr.isTTY &&
    ["INVOCATION_ID", "KUBERNETES_SERVICE_HOST", "SUPERVISOR_ENABLED"].some((name) =>
      process.env[name]
    );
  return ["terminal", "cluster"].includes(startOf(config).kind) && !isManaged;
}

function kindOf({ stayDown, log, data }: Config, environment: Environment): Start["kind"] {
  if (environment[supervisedVariable] === "1") return "cluster";
  if (environment[serviceVariable] !== undefined) return "service";
  if (stayDown && environment["SKYRING_STAY_DOWN"]) return "container";
  return isUnmarkedService({ log, data }, environment) ? "older service" : "terminal";
}

/** Paths become absolute, so that the command works in any directory. */
function flagOf({ flag, value }: NodeSetting): string {
  const settings: readonly Setting<unknown>[] = Object.values(settingTable);
  const takes = settings.find((setting) => setting.flag === flag)?.takes;
  if (takes === "switch" && value === "true") return `--${flag}`;
  const read = takes === "FILE" || takes === "DIR"
    ? readPath(value ?? "", pathPlaces())
    : undefined;
  return `--${flag}=${read !== undefined && "path" in read ? read.path : value}`;
}

function requireNewFolder(folder: string, disks: readonly string[]): void {
  if (!isAbsolute(folder) || controlCharacter(folder) !== undefined) {
    throw new SkyringError("bad_setting", "Cannot use that folder: enter its full path");
  }
  const used = disks.find((disk) => {
    const path = relative(disk, folder);
    return !isAbsolute(path) && path.split(sep)[0] !== "..";
  });
  if (used === undefined) return;
  throw new SkyringError("bad_setting", `Cannot use that folder: a node already uses ${used}`);
}
