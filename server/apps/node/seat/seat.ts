// A starting node takes a data folder with its lock, a name, ports and secrets here. If the
// user sets nothing, the node chooses: the first free node-N under data/, the next free ports, and
// the running nodes of its home as nodes to join (neighbours.ts).
//
// Every node has a pool secret. The nodes of one home share it, so that they admit each other, and
// one token, so that one login and one gateway serve all.

import { openPort, wouldShadow } from "../../../platform/net/sockets/free_port.ts";
import { isLoopback } from "../../../platform/net/addresses/loopback.ts";
import { basename, dirname, join } from "node:path";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { Config } from "../../launch/config.ts";
import { nameIn } from "./node_name.ts";
import { makeRoomToStart } from "../../../platform/disk/disk_space.ts";
import {
  type FolderInfo,
  type FolderLock,
  foldersIn,
  holdersIn,
  lockFolder,
  tryLockFolder,
} from "../../../platform/disk/folder_lock.ts";
import {
  ensureSecret,
  readSecret,
  requirePrivateFolder,
  writeSecret,
} from "../../../platform/disk/secret_file.ts";
import { diskNumberVariable } from "../../launch/disk_plan.ts";
import { findDrillFolder } from "../../launch/drill_mark.ts";
import { machineZone } from "../../launch/machine.ts";
import { PortClaims } from "./port_claims.ts";
import { keyIdIn } from "../../../../shared/access/people/account_forms.ts";
import {
  emptyOutdatedFolder,
  hasDeparted,
  refuseDepartedFolder,
} from "../../../engine/cluster/membership/departed.ts";
import { takePoolSecret } from "./secret_choice.ts";
import { hasBeenInPool, recordGroup } from "./home_folders.ts";
import { choosePeers, type Peers } from "./neighbours.ts";

const defaultPort = 8080;
const defaultP2pPort = 10_090;
const lastPort = 65_535;
/** How many data folders a node tries on one machine. */
const seatsMax = 100;
/** Windows reserves ranges of 100 ports, often several in a row. */
const portsMax = 1_000;

/** Everything that a node holds before it opens a socket. */
export interface Seat extends Omit<Peers, "source"> {
  readonly name: string;
  readonly lock: FolderLock;
  readonly port: number;
  readonly p2pPort: number;
  readonly linePort: number | undefined;
  readonly zone: string;
  /** The folder of the node whose pool this new node joins although nobody has named it. */
  readonly joinedFolder?: string | undefined;
  /** This start deleted the data of the folder's former node, which had left its pool. */
  readonly wasEmptied?: boolean;
  /** As configured, newest first, and at least one; a revocation overrides them. */
  readonly secrets: readonly string[];
  readonly token: string;
  /** True when this start made the token and others can reach the node. It is printed once. */
  readonly tokenMade: boolean;
  /** This start made the token, and the node is to join a pool, whose token then replaces it. */
  readonly awaitsToken: boolean;
  /** The content of node.json. It is written again when the addresses are known. */
  readonly info: FolderInfo;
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
    await refuseDepartedFolder(lock.folder);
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
    await requirePrivateFolder(lock.folder);
    const place = { claims, host: config.host };
    const port = await choosePort("port", config.port, { ...place, from: defaultPort + index });
    // It opens only with the first block, so this is the moment to say that it is taken.
    if (config.blockPort) await requirePort("block-port", config.blockPort, place);
    const ports = {
      port,
      p2pPort: await choosePort("p2p-port", config.p2pPort, {
        ...place,
        from: defaultP2pPort + index,
        taken: port,
      }),
      linePort: config.linePort === undefined
        ? undefined
        : await requirePort("line-port", config.linePort, { claims, host: config.lineHost }),
    };
    const { source, ...peers } = await choosePeers(config, { ...info, folder: lock.folder });
    const hasPool = peers.join.length > 0 || config.newPool;
    const wasEmptied = await emptyOutdatedFolder(lock.folder, { hasPool });
    // The host name may have changed since this machine's other nodes got their zone.
    const inherited = await hasBeenInPool(lock.folder) ? undefined : source?.holder?.zone;
    const zone = config.zone ?? inherited ?? machineZone(config.advertise);
    await recordGroup({ ...config, folder: lock.folder });
    const isSurprise = config.join.length === 0 && peers.join.length > 0 &&
      (wasEmptied || !source?.isBeside);
    return {
      name,
      lock,
      ...ports,
      zone,
      ...peers,
      wasEmptied,
      joinedFolder: isSurprise ? source?.folder : undefined,
      secrets: await takePoolSecret(config, { folder: lock.folder, source: source?.folder }),
      ...await takeToken(config, { folder: lock.folder, source }),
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
  const info = { ...seat.info, name };
  return { ...seat, name, secrets, tokenMade: false, wasEmptied: false, info };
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
    if (elsewhere.has(folder) || await isPassedOver(join(dataRoot, folder))) continue;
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

/**
 * Whether a folder's node has left, while another under data/ is still a member. If all have left,
 * the usual command must be refused: in a new folder, it could rejoin or found an empty pool.
 */
async function isPassedOver(folder: string): Promise<boolean> {
  if (!await hasDeparted(folder)) return false;
  for (const other of await foldersIn(dirname(folder))) {
    if (!await hasDeparted(other) && await hasBeenInPool(other)) return true;
  }
  return false;
}

/** Claims a port from the settings. @throws {SkyringError} bad_setting if it is in use */
async function requirePort(
  setting: string,
  asked: number,
  { claims, host }: { readonly claims: PortClaims; readonly host: string },
): Promise<number> {
  await claims.take(host, asked);
  const port = await freePort(host, asked);
  if (port !== undefined) return port;
  const text = `Cannot listen on ${setting} ${asked} at ${host}: the port is in use` +
    (Deno.build.os === "windows" ? ", or reserved by Windows" : "");
  throw new SkyringError("bad_setting", text, { data: { setting, port: asked, host } });
}

/** The port from the settings or, if none is set, the first free one. */
async function choosePort(
  setting: string,
  asked: number | undefined,
  options: Parameters<typeof requirePort>[2] & { readonly from: number; readonly taken?: number },
): Promise<number> {
  if (asked !== undefined) return await requirePort(setting, asked, options);
  const last = Math.min(lastPort, options.from + portsMax);
  for (let candidate = options.from; candidate <= last; candidate++) {
    if (candidate === options.taken) continue;
    const port = await freePort(options.host, candidate);
    if (port !== undefined && await options.claims.take(options.host, port)) return port;
  }
  throw new SkyringError(
    "bad_setting",
    `Cannot choose --${setting}: all ports from ${options.from} to ${last} are in use`,
  );
}

async function freePort(hostname: string, port: number): Promise<number | undefined> {
  const found = openPort(hostname, port);
  return found === undefined || await wouldShadow({ hostname, port }) ? undefined : found;
}

async function takeToken(
  config: Config,
  { folder, source }: Pick<Peers, "source"> & { readonly folder: string },
): Promise<Pick<Seat, "token" | "tokenMade" | "awaitsToken">> {
  const stored = await readSecret(folder, "token");
  // The command line reads SKYRING_TOKEN too, so a shell may have a member's key in it.
  if (keyIdIn(config.token ?? "") && config.token !== stored) {
    const text = "Cannot use a user's key as the admin token: unset SKYRING_TOKEN, or omit --token";
    throw new SkyringError("bad_setting", text);
  }
  const mayInherit = config.join.length === 0 || source?.isBeside;
  const token = config.token ?? stored ?? (mayInherit ? source?.tokens[0] : undefined);
  if (token !== undefined && token !== stored) await writeSecret(folder, "token", token);
  const { text, made } = await ensureSecret(folder, "token");
  const isShown = !isLoopback(config.host) ||
    (config.linePort !== undefined && !isLoopback(config.lineHost));
  const awaitsToken = made && config.join.length > 0 && config.control === "any";
  return { awaitsToken, token: text, tokenMade: made && isShown && !awaitsToken };
}
