// The settings of one start: flag, else environment, else skyring.json, else default. An error
// names the setting, its value, its origin and what is allowed. seat.ts chooses ports and folder if
// they are not set.
//
// Relative paths start at the user's folder. The default skyring.json and data/ are in the home
// folder of the program: see program.ts.

import { join, resolve } from "node:path";
import {
  type NodeSetting,
  settingCharactersMax,
} from "../../../shared/upkeep/admin/control_message.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { escaped, withoutSecrets } from "../../../shared/base/visible.ts";
import { trimmed, unquoted } from "../../../shared/base/pasted.ts";
import { decodeInvite, isInvite } from "../../../shared/peer/invite.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";
import { type Flags, hint, readArguments } from "../../platform/program/flags.ts";
import { environmentName, type Setting, type SettingKey, settingTable } from "./setting_table.ts";
import { settingsIn } from "./settings_file.ts";
import {
  type PathPlaces,
  readBoolean,
  readPath,
  variableValue,
} from "../../platform/program/typed_values.ts";
import { isPrivateName } from "../../engine/access/https/private_names.ts";

/** The value of each setting, as its `read` function returns it. */
type Values = {
  readonly [Key in SettingKey]: (typeof settingTable)[Key] extends Setting<infer T> ? T : never;
};

/** The settings of one start; `undefined` means not set. Paths are absolute. */
export interface Config extends Omit<Values, "secretFile" | "tokenFile" | "noLineAuth"> {
  /** Whether the line protocol requires the token. False only if its port is on loopback. */
  readonly lineAuth: boolean;
  /** All folders of --data, each for a node of its own. `data` is the first. */
  readonly disks: readonly string[];
  /** The pool secret in an invitation of --join. It may be outdated (pool_secret.ts). */
  readonly invitedSecret: string | undefined;
  /** The S3 key of --access-key and --secret-key. */
  readonly rootKey: { readonly id: string; readonly secret: string } | undefined;
  /** Folder that holds the data folders of nodes started without `--data`. */
  readonly dataRoot: string;
  /** Whether --log or --log-level was given, so that a terminal gets the whole log, too. */
  readonly isLogChosen: boolean;
  /** Each setting as it was given, for people. It has no secret. */
  readonly settings: readonly NodeSetting[];
  /** The names that a bulk job handles between checkpoints. No setting changes it; tests do. */
  readonly bulkPageSize?: number;
  /** From this many members on, downloads search the DHT. No setting changes it; tests do. */
  readonly largePoolNodes?: number;
}

/** The sources of the settings. `readFile` returns undefined when there is no such file. */
export interface ConfigSources extends PathPlaces {
  readonly args: readonly string[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The folder of data/ and skyring.json; absolute. */
  readonly home: string;
  readonly readFile: (path: string) => string | undefined;
}

/** A setting's text with its origin, for messages. A request has the empty origin. */
interface Given {
  readonly text: string;
  readonly origin: string;
  /** What messages call the setting, instead of its flag. */
  readonly label?: string | undefined;
}

type GivenSettings = Partial<Record<SettingKey, Given>>;

/** The origin of a setting that a flag has set. */
export const commandLine = "the command line";
const keys = Object.keys(settingTable) as SettingKey[];
const keyOfFlag = new Map<string, SettingKey>(keys.map((key) => [settingTable[key].flag, key]));

/** Resolves and checks all settings. @throws {SkyringError} bad_setting: name, value, origin */
export function resolveConfig(sources: ConfigSources): Config {
  const flags = readFlags(sources.args);
  const variables = keys.map((key) => [key, environmentName(settingTable[key].flag)] as const);
  const environment = readVariables(sources.environment, variables);
  const file = readSettingsFile({ ...environment, ...flags }, sources);
  const { data, ...others } = override(override(file, environment), flags);
  const given: GivenSettings = others;
  const disks = readDisks(data, sources);
  if (!given.accessKey && !given.secretKey) Object.assign(given, readMinioKey(sources.environment));
  const values = Object.fromEntries(
    keys.map((key) => [key, readValue(key, given[key], sources)]),
  ) as Values;
  const { secretFile, tokenFile, noLineAuth, ...rest } = values;
  const invited = acceptInvites(values.join, given.group && values.group);
  // What was typed for --join may hold an invite or a token.
  const joined = given.join && { ...given.join, text: invited.addresses.join(", ") };
  const shown = { ...given, data, join: joined };
  const config: Config = {
    ...rest,
    data: disks[0],
    capacity: (disks[0] && values.diskCapacities.get(resolve(disks[0]))) || values.capacity,
    disks,
    group: invited.group ?? values.group,
    join: invited.addresses,
    allowHosts: [...values.allowHosts, ...values.https],
    secrets: values.secrets ?? fromFile("secrets", secretFile, sources),
    invitedSecret: invited.secret,
    token: values.token ?? fromFile("token", tokenFile, sources),
    rootKey: rootKeyOf(values),
    lineAuth: values.lineAuth || !noLineAuth,
    dataRoot: join(sources.home, "data"),
    isLogChosen: given.log !== undefined || given.logLevel !== undefined,
    settings: keys.map((key) => shownSetting(settingTable[key], shown[key])),
  };
  checkTogether(config);
  return config;
}

/** Whether a flag or an environment variable sets a setting, so that no file can override it. */
export function isPinned({ flag, origin }: NodeSetting): boolean {
  return origin === commandLine || origin === `environment ${environmentName(flag)}`;
}

function shownSetting({ flag, help, isSecret }: Setting<unknown>, given?: Given): NodeSetting {
  if (given === undefined) return { flag, help, value: null, origin: null };
  // A character has up to four bytes.
  const fitting = (text: string) => [...text].slice(0, settingCharactersMax / 4).join("");
  const value = isSecret ? null : fitting(given.text.trim().replaceAll("\n", ", "));
  return { flag, help, value, origin: fitting(given.origin) };
}

/** The variables with the root key in a compose file that was written for MinIO. */
export const minioNames = ["MINIO_ROOT_USER", "MINIO_ROOT_PASSWORD"] as const;

function readMinioKey(environment: ConfigSources["environment"]): GivenSettings {
  return readVariables(environment, [["accessKey", minioNames[0]], ["secretKey", minioNames[1]]]);
}

function rootKeyOf({ accessKey: id, secretKey: secret }: Values): Config["rootKey"] {
  if (id !== undefined && secret !== undefined) return { id, secret };
  if (id === undefined && secret === undefined) return undefined;
  throw badUse(
    "Cannot use the S3 key: access-key and secret-key must be given together",
    "access-key",
  );
}

/** Replaces lower settings by higher ones. A secret and its file count as one setting. */
function override(lower: GivenSettings, higher: GivenSettings): GivenSettings {
  const kept = { ...lower };
  for (const pair of [["secrets", "secretFile"], ["token", "tokenFile"]] as const) {
    if (pair.some((key) => higher[key])) { for (const key of pair) delete kept[key]; }
  }
  return { ...kept, ...higher };
}

/** The flags of all settings. */
export const settingFlags: Flags = Object.fromEntries(
  Object.values(settingTable).map(({ flag, takes }) => [
    flag,
    takes === "switch" ? "toggle" : flag === "data" ? "values" : "value",
  ]),
);

/**
 * Reads a command line that has settings and a program's own flags.
 * @returns all flags, and `rest`, the arguments for resolveConfig()
 * @throws {SkyringError} bad_setting
 */
export function takeFlags(
  args: readonly string[],
  own: Flags,
): { readonly flags: ReadonlyMap<string, string>; readonly rest: readonly string[] } {
  const { flags, operands } = readArguments(args, { ...settingFlags, ...own });
  const settings = [...flags].filter(([flag]) => !Object.hasOwn(own, flag));
  return { flags, rest: [...operands, ...settings.map(([flag, text]) => `--${flag}=${text}`)] };
}

function readFlags(args: readonly string[]): GivenSettings {
  const { flags, operands: [stray] } = readArguments(args, settingFlags);
  if (stray !== undefined) {
    const shown = withoutSecrets(stray);
    const advice = readBoolean(stray) === undefined
      ? "a flag begins with --, and a value with spaces needs quotes"
      : `a switch takes its value after "=", as in --public=${shown}`;
    throw badUse(`Cannot use argument "${shown}": ${advice}`, shown);
  }
  return Object.fromEntries(
    [...flags].map(([flag, text]) => [keyOfFlag.get(flag), { text, origin: commandLine }]),
  );
}

function readVariables(
  environment: ConfigSources["environment"],
  names: readonly (readonly [SettingKey, string])[],
): GivenSettings {
  const given: GivenSettings = {};
  for (const [key, name] of names) {
    const text = variableValue(environment[name]);
    // Kubernetes sets SKYRING_PORT=tcp://... in all pods beside a service named skyring.
    if (text === undefined || (name.endsWith("_PORT") && text.startsWith("tcp://"))) continue;
    given[key] = { text, origin: `environment ${name}` };
  }
  return given;
}

function readSettingsFile(given: GivenSettings, sources: ConfigSources): GivenSettings {
  const asked = readValue("config", given.config, sources);
  const path = asked ?? join(sources.home, "skyring.json");
  const text = sources.readFile(path);
  if (text === undefined) {
    if (asked === undefined) return {};
    throw badUse(`Cannot read settings file ${path}: no such file`, path);
  }
  const found: GivenSettings = {};
  for (const [name, value] of settingsIn(text, path)) {
    const key = keyOfFlag.get(name);
    if (key === undefined || key === "config") {
      const near = hint(name, Object.keys(settingFlags));
      throw badUse(`Cannot use "${name}" in ${path}: unknown${near}`, name);
    }
    if (value !== undefined) found[key] = { text: value, origin: path };
  }
  return found;
}

/** Parses and checks one setting. @throws {SkyringError} bad_setting */
export function readValue<Key extends SettingKey>(
  key: Key,
  given: Given | undefined,
  places: PathPlaces,
): Values[Key] {
  const setting: Setting<unknown> = settingTable[key];
  if (given === undefined) return setting.fallback as Values[Key];
  let text = setting.isSecret ? trimmed(given.text) : unquoted(given.text);
  if (["FILE", "DIR"].includes(setting.takes)) {
    const read = readPath(given.text, places);
    if ("doubt" in read) throw badValue(setting, given, read.doubt);
    text = read.path;
  }
  const value = setting.read(text);
  if (value === undefined) throw badValue(setting, given, setting.doubt?.(text));
  return value as Values[Key];
}

/** The folders of --data, which come one a line. */
function readDisks(given: Given | undefined, places: PathPlaces): string[] {
  if (given === undefined) return [];
  const disks = given.text.replace(/[\r\n]+$/, "").split("\n")
    .flatMap((text) => readValue("data", { ...given, text }, places) ?? []);
  const twice = disks.find((disk, index) =>
    disks.findIndex((one) => resolve(one) === resolve(disk)) !== index
  );
  if (twice === undefined) return disks;
  throw badUse(`Cannot use data folder ${twice}: it is given twice`, twice);
}

function fromFile<Key extends "secrets" | "token">(
  key: Key,
  path: string | undefined,
  sources: ConfigSources,
): Values[Key] | undefined {
  if (path === undefined) return undefined;
  const text = sources.readFile(path);
  if (text !== undefined) return readValue(key, { text, origin: path }, sources);
  throw badUse(`Cannot use --${settingTable[key].flag}-file ${path}: no such file`, path);
}

/** Takes addresses, group and secret from the invite tokens in `join`. */
function acceptInvites(
  join: readonly string[],
  givenGroup: string | undefined,
): { addresses: string[]; group: string | undefined; secret: string | undefined } {
  const addresses: string[] = [];
  let group: string | undefined;
  let secret: string | undefined;
  for (const item of join) {
    if (!isInvite(item)) {
      addresses.push(item);
      continue;
    }
    const read = decodeInvite(item);
    if (!read.ok) throw badUse(read.message, "join");
    const wanted = givenGroup ?? group ?? read.invite.group;
    if (wanted !== read.invite.group) {
      throw badUse(
        `Cannot join pool ${read.invite.group}: this node is set to join ${wanted}`,
        wanted,
      );
    }
    group = read.invite.group;
    secret ??= read.invite.secret;
    addresses.push(...read.invite.addresses);
  }
  return { addresses, group, secret };
}

function checkTogether(config: Config): void {
  if ((config.tlsCert === undefined) !== (config.tlsKey === undefined)) {
    throw badUse("Cannot serve HTTPS: tls-cert and tls-key must be given together", "tls-cert");
  }
  if (config.tlsCert !== undefined && (config.https.length > 0 || config.httpsLan)) {
    throw badUse("Cannot serve HTTPS: tls-cert excludes https and https-lan", "https");
  }
  const tunnel = config.proxyProtocol.find((range) => isLoopback(range.replace(/\/\d+$/, "")));
  if (tunnel !== undefined && config.https.length === 0) {
    const reason = "on this machine, it applies only to the ports of --https";
    throw badUse(`Cannot use --proxy-protocol ${tunnel}: ${reason}`, tunnel);
  }
  const local = config.https.find(isPrivateName);
  if (local !== undefined && config.acmeDirectory === settingTable.acmeDirectory.fallback) {
    throw badUse(`Cannot use --https ${local}: it is not a public name; use --https-lan`, local);
  }
  if (!config.lineAuth && !isLoopback(config.lineHost)) {
    const reason = `--line-host ${config.lineHost} lets other machines connect`;
    throw badUse(`Cannot use --no-line-auth: ${reason}`, "no-line-auth");
  }
  const ports = [config.port, config.p2pPort, config.blockPort, config.linePort]
    .filter((port) => port !== undefined && port !== 0);
  if (new Set(ports).size !== ports.length) {
    throw badUse(
      "Cannot listen: port, p2p-port, block-port and line-port must differ",
      String(ports),
    );
  }
  if (config.edge) {
    throw badUse("Cannot run as edge node: use `deno task edge` for that", "edge");
  }
}

function badValue(
  { flag, allowed, isSecret }: Setting<unknown>,
  { text, origin, label = flag }: Given,
  doubt: string | undefined,
): SkyringError {
  // An error never contains a secret, because logs and terminals show it.
  const shown = isSecret ? "(not shown)" : `"${escaped(withoutSecrets(text))}"`;
  return new SkyringError(
    "bad_setting",
    `Cannot use ${label} ${shown}${origin && ` from ${origin}`}: ${doubt ?? `expected ${allowed}`}`,
    { data: { setting: flag, value: shown, origin, allowed } },
  );
}

function badUse(message: string, value: string): SkyringError {
  return new SkyringError("bad_setting", message, { data: { value } });
}

/** The address that people use, if --advertise names one. */
export function publicUrlOf({ advertise }: Pick<Config, "advertise">): string | undefined {
  return advertise.find((address) => address.startsWith("http"));
}

/**
 * The HTTPS origin of the first domain in --https. Several nodes can share that domain, so use
 * publicUrlOf() instead for a URL that must reach this particular node.
 */
export function httpsUrlOf(
  { https: [name], httpsPort, advertise }: Pick<Config, "https" | "httpsPort" | "advertise">,
): string | undefined {
  if (name === undefined) return undefined;
  // Prefer a matching --advertise URL, which has the external port behind port forwarding.
  const forwarded = advertise.find((url) =>
    url.startsWith("https:") && new URL(url).hostname === name
  );
  return new URL(forwarded ?? `https://${name}:${httpsPort}`).origin;
}
