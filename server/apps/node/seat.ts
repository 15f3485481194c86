// A starting node takes a data folder with its lock, a name, ports and secrets here. If the
// user sets nothing, the node chooses: the first free node-N under data/, the next free ports, and
// the running nodes under data/ as nodes to join.
//
// Nodes side by side under data/ share one secret, so that they admit each other, and one token, so
// that one login and one gateway serve all. When two nodes start together, the later one waits for
// the earlier one, so that they never found two groups. But a node does not wait for nodes that are
// themselves waiting for a pool on this machine: it may be the one that they are waiting for.

import { holdsDatabase } from "../../platform/disk/renewal.ts";
import { isLoopback } from "../../platform/net/loopback.ts";
import { hostname } from "node:os";
import { basename, dirname, join } from "node:path";
import { SkyringError } from "../../../shared/base/errors.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import type { Config } from "../launch/config.ts";
import { nameIn } from "./node_name.ts";
import { makeRoomToStart } from "../../platform/disk/disk_space.ts";
import {
  type FolderHolder,
  type FolderInfo,
  type FolderLock,
  hasUnnamedHolder,
  holdersIn,
  lockFolder,
  tryLockFolder,
} from "../../platform/disk/folder_lock.ts";
import {
  ensureSecret,
  readSecret,
  type SecretName,
  writeSecret,
} from "../../platform/disk/secret_file.ts";
import { founderVariable } from "../launch/supervisor.ts";
import { diskNumberVariable, siblingVariable } from "../launch/disk_plan.ts";
import { findDrillFolder } from "../launch/drill_mark.ts";
import { hostOf, machineZone } from "../launch/machine.ts";
import { PortClaims } from "./port_claims.ts";
import { isPrimaryNode } from "../launch/https_setup.ts";
import { keyIdIn } from "../../../shared/access/people/account_forms.ts";
import { choosePoolSecret } from "../../platform/disk/pool_secret.ts";
import { refuseErasedFolder } from "../../engine/cluster/membership/departed.ts";
import type { Advice } from "../../../shared/upkeep/health/problem.ts";
import {
  ensurePoolSecret,
  readGeneratedSecret,
  storeGeneratedSecret,
} from "../../platform/disk/generated_secret.ts";
import { isOwnIp } from "../../platform/net/lan_discovery.ts";
import { markIfFirstSecret } from "../../platform/disk/first_secret.ts";

const defaultPort = 8080;
const defaultP2pPort = 10_090;
const lastPort = 65_535;
/** How many names or ports a node tries on one machine. */
const seatsMax = 100;
/** This wait is long, since a node that gives up waiting founds a separate pool. */
const newNodeWaitMs = 120_000;
const neighbourWaitMs = 10_000;
const neighbourPollMs = 100;

/** Everything that a node holds before it opens a socket. */
export interface Seat {
  readonly name: string;
  readonly lock: FolderLock;
  readonly port: number;
  readonly p2pPort: number;
  readonly linePort: number | undefined;
  readonly zone: string;
  /** From --join, or the nodes under data/. A new node with any of these never founds a group. */
  readonly join: readonly string[];
  /** Addresses that are only dialled: of another disk's node, or of neighbours without a pool. */
  readonly sibling: readonly string[];
  /** Where the pool behind `join` is, for the neighbours of a node under data/. */
  readonly awaits?: FolderInfo["awaits"];
  /** As configured, newest first; a revocation overrides them. Undefined: loopback peers only. */
  readonly secrets: readonly string[] | undefined;
  readonly token: string;
  /** True when this start made the token and others can reach the node. It is printed once. */
  readonly tokenMade: boolean;
  /** This start made the token, and the node is to join a pool, whose token then replaces it. */
  readonly awaitsToken: boolean;
  /** The content of node.json. It is written again when the addresses are known. */
  readonly info: FolderInfo;
  /** What to say while this node has an empty pool, if the machine has used other folders. */
  readonly emptyPoolWarning?: Advice | undefined;
}

/**
 * Takes a seat. `now` in ms since the epoch.
 * @throws {SkyringError} locked, bad_setting, disk_failed
 */
export async function takeSeat(
  config: Config,
  now: () => number,
  claims = new PortClaims(),
): Promise<Seat> {
  const { index, lock: folderLock } = await takeFolder(config);
  const release = () => claims.release().then(folderLock.release);
  const lock = { ...folderLock, release };
  try {
    await refuseErasedFolder(lock.folder);
    await makeRoomToStart(lock.folder);
    const name = await nameIn(lock.folder, config);
    const info: FolderInfo = {
      pid: Deno.pid,
      // Identifies this start until the node's identity has a better one.
      bootId: crypto.randomUUID(),
      name,
      group: config.group,
      id: "",
      http: null,
      p2p: [],
      line: null,
      startedAt: now(),
    };
    await lock.publish(info);
    const place = { claims, host: config.host };
    const port = await choosePort("port", config.port, { ...place, from: defaultPort + index });
    // It opens only with the first block, so this is the moment to say that it is taken.
    if (config.blockPort) await requirePort("block-port", config.blockPort, place);
    return {
      name,
      lock,
      port,
      p2pPort: await choosePort("p2p-port", config.p2pPort, {
        ...place,
        from: defaultP2pPort + index,
        taken: port,
      }),
      linePort: config.linePort === undefined
        ? undefined
        : await requirePort("line-port", config.linePort, { claims, host: config.lineHost }),
      zone: config.zone ?? machineZone(config.advertise),
      ...await choosePeers(config, { ...info, folder: lock.folder }),
      // After the neighbours have started, because they have their tokens by then.
      ...await takeSecrets(config, lock.folder),
      info,
    };
  } catch (error) {
    await lock.release();
    throw error;
  }
}

/** The seat for a restart within the process. The node may have a new name or secret by then. */
export async function renewSeat(seat: Seat, config: Config): Promise<Seat> {
  const { folder } = seat.lock;
  const name = await nameIn(folder, config);
  const stored = await readSecret(folder, "secret");
  const secrets = config.secrets ?? (stored === undefined ? seat.secrets : [stored]);
  return { ...seat, name, secrets, tokenMade: false, info: { ...seat.info, name } };
}

/** `index`: how many nodes of this machine have taken their places before. */
async function takeFolder(
  { data, name, dataRoot }: Config,
): Promise<{ index: number; lock: FolderLock }> {
  const chosen = data ?? (name === undefined ? undefined : join(dataRoot, name));
  if (chosen !== undefined) {
    // So a disk keeps its ports, also when an earlier one is missing.
    const index = Number(Deno.env.get(diskNumberVariable) ?? 1) - 1;
    return { index, lock: await lockFolder(chosen) };
  }
  // The folders of a cluster's nodes do not have the nodes' names.
  const elsewhere = new Set(
    (await holdersIn(dataRoot)).filter(({ name, folder }) => name !== basename(folder))
      .map(({ name }) => name),
  );
  // The first free folder may belong to another node, which was stopped on purpose.
  const returning = findDrillFolder(dataRoot);
  let index = 0;
  for (let count = 1; index < seatsMax; count++) {
    const folder = `node-${count}`;
    if (elsewhere.has(folder)) continue;
    const isSkipped = returning !== undefined && count < returning;
    const lock = isSkipped ? undefined : await tryLockFolder(join(dataRoot, folder));
    if (lock) return { index, lock };
    index++;
  }
  throw new SkyringError(
    "locked",
    `Cannot start node: ${seatsMax} nodes are already running on this machine`,
  );
}

/** Claims a port from the settings. @throws {SkyringError} bad_setting if it is in use */
async function requirePort(
  setting: string,
  asked: number,
  { claims, host }: { readonly claims: PortClaims; readonly host: string },
): Promise<number> {
  await claims.take(host, asked);
  const port = openPort(host, asked);
  if (port !== undefined) return port;
  const text = `Cannot listen on ${setting} ${asked} at ${host}: the port is in use`;
  throw new SkyringError("bad_setting", text, { data: { setting, port: asked, host } });
}

/** The port from the settings or, if none is set, the first free one. */
async function choosePort(
  setting: string,
  asked: number | undefined,
  options: Parameters<typeof requirePort>[2] & { readonly from: number; readonly taken?: number },
): Promise<number> {
  if (asked !== undefined) return await requirePort(setting, asked, options);
  const last = Math.min(lastPort, options.from + seatsMax);
  for (let candidate = options.from; candidate <= last; candidate++) {
    if (candidate === options.taken) continue;
    const port = openPort(options.host, candidate);
    if (port !== undefined && await options.claims.take(options.host, port)) return port;
  }
  throw new SkyringError(
    "bad_setting",
    `Cannot choose --${setting}: all ports from ${options.from} to ${last} are in use`,
  );
}

/**
 * The port, or any free one for 0, when it can be opened now; undefined when it is in use.
 * @throws {SkyringError} bad_setting
 */
export function openPort(hostname: string, port: number): number | undefined {
  try {
    const listener = Deno.listen({ hostname, port });
    const found = listener.addr.port;
    listener.close();
    return found;
  } catch (error) {
    if (error instanceof Deno.errors.AddrInUse) return undefined;
    throw new SkyringError(
      "bad_setting",
      `Cannot listen on ${hostname}:${port}: the operating system refused`,
      {
        cause: error,
        data: { host: hostname, port },
      },
    );
  }
}

/** The nodes to join, and those that are only dialled. */
async function choosePeers(
  config: Config,
  own: FolderHolder,
): Promise<Pick<Seat, "join" | "sibling" | "awaits">> {
  const sibling = Deno.env.get(siblingVariable)?.split(",") ?? [];
  if (config.join.length > 0) {
    const awaits = config.join.every(isOnThisMachine) ? "local pool" : "remote pool";
    return { join: config.join, sibling, awaits: isBesideOthers(config) ? awaits : undefined };
  }
  const neighbours = (await findNeighbours(config, own)).filter(({ p2p }) => p2p.length > 0);
  const addresses = neighbours.flatMap(({ p2p }) => p2p);
  if (neighbours.every(({ awaits }) => awaits === "local pool")) {
    return { join: [], sibling: [...sibling, ...addresses] };
  }
  const isRemote = neighbours.some(({ awaits }) => awaits === "remote pool");
  return { join: addresses, sibling, awaits: isRemote ? "remote pool" : "local pool" };
}

/** The group's nodes under data/. It waits for nodes that started earlier. */
async function findNeighbours(config: Config, own: FolderHolder): Promise<readonly FolderHolder[]> {
  if (!isBesideOthers(config) || Deno.env.get(founderVariable) === "1") return [];
  const waitMs = await holdsDatabase(own.folder) ? neighbourWaitMs : newNodeWaitMs;
  const began = performance.now();
  while (true) {
    // It may have started earlier, and would not wait for this node then. It may also be no node.
    const isUnsure = performance.now() - began < neighbourWaitMs &&
      await hasUnnamedHolder(config.dataRoot);
    const others = await neighboursOf(config, own.folder);
    const waiting = isUnsure ||
      others.some((other) => other.p2p.length === 0 && !other.isDown && startedEarlier(other, own));
    if (!waiting || performance.now() - began > waitMs) return others;
    await waitFor(neighbourPollMs);
  }
}

/** The group's other running nodes under data/; none if `folder` is elsewhere. */
export async function neighboursOf(config: Config, folder: string): Promise<FolderHolder[]> {
  if (!isBesideOthers(config)) return [];
  return (await holdersIn(config.dataRoot))
    .filter((other) => other.group === config.group && other.folder !== folder);
}

function isBesideOthers({ data, dataRoot }: Config): boolean {
  return data === undefined || dirname(data) === dataRoot;
}

function startedEarlier(other: FolderInfo, own: FolderInfo): boolean {
  return other.startedAt < own.startedAt ||
    (other.startedAt === own.startedAt && other.name < own.name);
}

async function takeSecrets(
  config: Config,
  folder: string,
): Promise<Pick<Seat, "secrets" | "token" | "tokenMade" | "awaitsToken">> {
  const others = [...config.join, ...config.advertise];
  // With --https, generate a pool secret, which remote browser peers need. Do so only for a new
  // pool, because the other nodes of an existing pool would refuse this one.
  const isNewPublicPool = config.https.length > 0 && config.join.length === 0 && isPrimaryNode() &&
    (await readSecret(folder, "token") ?? await secretOfNeighbours("token", config)) === undefined;
  const beyond = isNewPublicPool || !isLoopback(config.host) ||
    others.some((address) => !joinsLoopback(address));
  if (
    beyond || config.secrets || config.invitedSecret || await secretOfNeighbours("secret", config)
  ) {
    await markIfFirstSecret(folder, Date.now());
  }
  const secret = await choosePoolSecret(folder, config) ?? await inheritSecret(config, folder) ??
    (beyond ? await ensurePoolSecret(folder, Date.now()) : undefined);
  // The command line reads SKYRING_TOKEN too, so a shell may have a member's key in it.
  if (keyIdIn(config.token ?? "") && config.token !== await readSecret(folder, "token")) {
    const text = "Cannot use a user's key as the admin token: unset SKYRING_TOKEN, or omit --token";
    throw new SkyringError("bad_setting", text);
  }
  const token = config.token ?? await readSecret(folder, "token") ??
    await secretOfNeighbours("token", config);
  if (token !== undefined) await keepSecret(folder, "token", token);
  const { text, made } = await ensureSecret(folder, "token");
  const isShown = !isLoopback(config.host) ||
    (config.linePort !== undefined && !isLoopback(config.lineHost));
  const awaitsToken = made && config.join.length > 0 && config.control === "any";
  return {
    awaitsToken,
    secrets: config.secrets ?? (secret === undefined ? undefined : [secret]),
    token: text,
    tokenMade: made && isShown && !awaitsToken,
  };
}

/**
 * The secret or token of the group's nodes under data/. They share the secret, so they admit each
 * other, and the token, so a login or gateway serves all.
 */
async function secretOfNeighbours(name: SecretName, config: Config): Promise<string | undefined> {
  if (!isBesideOthers(config)) return undefined;
  for (const { group, folder } of await holdersIn(config.dataRoot)) {
    const text = group === config.group ? await readSecret(folder, name) : undefined;
    if (text !== undefined) return text;
  }
  return undefined;
}

/** Stores and returns a neighbour's pool secret. A generated one is recorded as such. */
async function inheritSecret(config: Config, folder: string): Promise<string | undefined> {
  for (const neighbour of await neighboursOf(config, folder)) {
    const generated = await readGeneratedSecret(neighbour.folder);
    const secret = generated?.secret ?? await readSecret(neighbour.folder, "secret");
    if (secret === undefined) continue;
    if (generated === undefined) await writeSecret(folder, "secret", secret);
    else await storeGeneratedSecret(folder, { ...generated, members: undefined });
    return secret;
  }
  return undefined;
}

async function keepSecret(folder: string, name: SecretName, text: string): Promise<void> {
  if (await readSecret(folder, name) !== text) await writeSecret(folder, name, text);
}

function joinsLoopback(address: string): boolean {
  return isLoopback(hostOf(address));
}

function isOnThisMachine(address: string): boolean {
  const host = hostOf(address);
  return isLoopback(host) || isOwnIp(host) ||
    host.replace(/\.local$/, "") === hostname().toLowerCase().replace(/\.local$/, "");
}
