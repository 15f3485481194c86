// Several real nodes in the process of a test. Inside simulatedTest(), each runs on a simulated
// machine; prefer that. Otherwise they talk over loopback, for tests that need libp2p or another
// program. Signals, installs and upgrades need processes: see tests/e2e/node_pool.ts.
//
//   Deno.test({ ...inProcess, name, fn: async () => {
//     await using pool = await LocalPool.start({ nodes: 3 });
//     await pool.node(0).json("/api/files/a", { method: "PUT", body: "text" });
//   } });

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { getPriority, setPriority, tmpdir } from "node:os";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import type { Config } from "../../server/apps/launch/config.ts";
import { readProcessConfig } from "../../server/apps/launch/process_config.ts";
import { startNode } from "../../server/apps/node/node.ts";
import type { RunningNode } from "../../server/apps/node/node_process.ts";
import { type Seat, takeSeat } from "../../server/apps/node/seat/seat.ts";
import { createLog } from "../../server/platform/work/log.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { freePort } from "../e2e/free_port.ts";
import { fetchWithToken, testToken } from "../http/token_fetch.ts";
import { type NodeLook, type SettleOptions, untilSettled } from "../settled.ts";
import { SimulatedHost } from "../sim/world/host.ts";
import { SimulatedServer } from "../sim/world/http.ts";
import { readFolder, type SavedFolder, writeFolder } from "../sim/world/saved_folder.ts";
import { currentProcess, type Machine, type Process, type World } from "../sim/world/world.ts";

/** Options for `Deno.test`: timers of libp2p may end later than their node. */
export const inProcess = { sanitizeOps: false, sanitizeResources: false } as const;

/** The secret of a pool whose nodes have no flag for one. */
export const testSecret = "the-secret-of-a-local-pool-0123456789";

/** The data folders of a simulated pool whose nodes have stopped cleanly. */
export interface SavedPool {
  readonly folders: readonly SavedFolder[];
  readonly flags: readonly string[];
  /** When they stopped, in milliseconds since the epoch. */
  readonly at: number;
}

interface PoolOptions {
  readonly nodes: number;
  readonly flags?: readonly string[];
  readonly dir?: string | undefined;
}

/** The pools that this process has formed for start(), by their size and seed. */
export const savedPools = new Map<string, SavedPool>();
/** A single node has nothing to hand over, and few tests in one process use a larger pool. */
const savedPoolSizes = [2, 3];
const logLinesMax = 500;
/** A simulated kill leaves no process, so a test lists the nodes that wait for a start. */
export const waitingInDrill = new Set<string>();
const simulatedTransports = {
  createHost: (options: never) => SimulatedHost.create(options),
  createHttpServer: (handler: never, options: never) => new SimulatedServer(handler, options),
  awaitsStart: ({ id }: { id: string }) => Promise.resolve(waitingInDrill.has(id)),
  requestStart: ({ id }: { id: string }) =>
    waitingInDrill.delete(id)
      ? Promise.resolve()
      : Promise.reject(new SkyringError("conflict", "Cannot start the node: it is not waiting")),
} as never;
/** Simulated ports are not shared with other programs, so they need no claim. */
const noClaims = { take: () => Promise.resolve(true), release: () => Promise.resolve() } as never;

function nextPort(): number {
  return currentProcess()?.world.network.freePort() ?? freePort();
}

/** One node. It keeps its folder, name and ports when it stops and starts. */
export class LocalNode {
  readonly name: string;
  readonly folder: string;
  readonly url: string;
  readonly p2pPort = nextPort();
  /** Its newest log lines from `info` on, over all its starts. */
  readonly log: string[] = [];
  /** What later starts use in place of the configuration, for values that have no flag. */
  overrides: Partial<Config> = {};
  /** The default flags that later starts omit, such as `--host`. */
  omitted: readonly string[] = [];
  readonly #machine: Machine | undefined;
  #process: Process | undefined;
  readonly #args: readonly string[];
  #started: { readonly node: RunningNode; readonly seat: Seat } | undefined;

  constructor(folder: string, { name, flags }: { name: string; flags: readonly string[] }) {
    const port = nextPort();
    this.#machine = currentProcess()?.world.addMachine(name);
    this.name = name;
    this.folder = join(folder, name);
    this.url = `http://127.0.0.1:${port}`;
    this.#args = [
      ...[`--name=${name}`, `--data=${this.folder}`, `--token=${testToken}`, "--no-mdns"],
      ...[`--port=${port}`, `--p2p-port=${this.p2pPort}`, "--host=127.0.0.1", ...flags],
    ];
  }

  /** Its simulated machine, with its clock and disk. */
  get machine(): Machine {
    assert.ok(this.#machine, `${this.name} is not simulated`);
    return this.#machine;
  }

  get isRunning(): boolean {
    return this.#started !== undefined;
  }

  /** Its id, its view of the pool, and `exited`, which resolves when it has left. */
  get running(): RunningNode {
    assert.ok(this.#started, `${this.name} is stopped`);
    return this.#started.node;
  }

  /** Its view of the pool, by its own clock. */
  look(): ReturnType<RunningNode["look"]> {
    return this.#process?.run(this.running.look) ?? this.running.look();
  }

  /** What the barrier needs. A request would keep an idle node awake, and count as its work. */
  report(): NodeLook {
    const { view } = this.running;
    const read = () => ({
      refusal: view.ready().reason,
      status: view.status(),
      nodes: view.nodes(),
    });
    return this.#process?.run(read) ?? read();
  }

  /** Starts it, and returns when it listens. `flags` count for this start alone. */
  async start(flags: readonly string[] = []): Promise<void> {
    const process = this.#process = this.#machine?.spawn();
    if (process === undefined) return await this.#start(flags);
    process.cleanups.add(() => this.#started = undefined);
    try {
      await process.call(() => this.#start(flags, process));
    } catch (error) {
      process.kill();
      throw error;
    }
  }

  async #start(flags: readonly string[], process?: Process): Promise<void> {
    const args = this.#args.filter((arg) => !this.omitted.includes(arg.replace(/=.*/, "")));
    const given = readProcessConfig([...args, ...flags]);
    const isNew = ["secret", "skyring.db"].every((name) => !existsSync(join(this.folder, name)));
    // Each node has a home of its own, so a new one gets the secret as if from an invitation.
    const config = {
      ...given,
      dataRoot: `${this.folder}-home`,
      invitedSecret: given.invitedSecret ?? (isNew && !given.secrets ? testSecret : undefined),
      ...this.overrides,
    };
    const seat = await takeSeat(config, Date.now, process && noClaims);
    const write = (line: string) => {
      if (process?.isAlive === false) return;
      if (this.log.push(line) > logLinesMax) this.log.shift();
    };
    const log = createLog({ format: "text", level: "info", write, now: Date.now });
    try {
      const transports = process && simulatedTransports;
      const node = await startNode({ config, seat, log, transports });
      this.#started = { seat, node };
      // Nodes under data/ find each other by this file.
      if (this.overrides.dataRoot) {
        await seat.lock.publish({ ...seat.info, id: node.id, http: node.http, p2p: [...node.p2p] });
      }
    } catch (error) {
      await seat.lock.release();
      throw error;
    }
  }

  /** Stops it cleanly, if it runs. */
  async stop(): Promise<void> {
    const [started, process] = [this.#started, this.#process];
    if (started === undefined) return;
    this.#started = undefined;
    const stop = () => started.node.stop().then(started.seat.lock.release);
    await (process?.call(stop) ?? stop());
    process?.kill();
  }

  /** Waits until the node asks for a restart, and performs it as the node's process would. */
  async restartOnRequest(flags: readonly string[] = []): Promise<void> {
    assert.equal(await this.running.exited, "again");
    await this.stop();
    await this.start(flags);
  }

  /** Ends a simulated node as `kill -9` does. */
  kill(): void {
    for (const process of this.machine.processes) process.kill();
  }

  /** A request with the admin token, unless it has another credential. */
  fetch(path: string, init?: RequestInit): Promise<Response> {
    return fetchWithToken(`${this.url}${path}`, init);
  }

  /** The name that NodeChild has for fetch(), so that helpers work with both. */
  readonly request = this.fetch;

  /** The JSON of a request that must succeed; undefined if the answer is empty. */
  async json(path: string, init?: RequestInit) {
    const answer = await this.fetch(path, init);
    const text = await answer.text();
    assert.ok(answer.ok, `${init?.method ?? "GET"} ${path}: ${answer.status} ${text}`);
    return text === "" ? undefined : JSON.parse(text);
  }
}

/**
 * Raises this process's priority on an overloaded machine, if permitted. All nodes run on one
 * thread, so together they would otherwise get only the CPU time of one node process.
 */
function claimCpuShares(nodes: number): void {
  if ((Deno.loadavg()[0] ?? 0) < 6 * navigator.hardwareConcurrency) return;
  // Each step of niceness changes a thread's share of the CPU by a quarter.
  const niceness = -Math.round(Math.log(nodes) / Math.log(1.25));
  try {
    setPriority(Math.min(getPriority(), niceness));
  } catch {
    // Only root may raise a priority. For other users, the test runs more slowly.
  }
}

/** A pool of nodes named n0, n1 and so on, in a temporary folder. */
export class LocalPool {
  readonly nodes: LocalNode[] = [];
  readonly folder: string;
  readonly #flags: readonly string[];

  constructor(folder: string, flags: readonly string[]) {
    this.folder = folder;
    this.#flags = flags;
  }

  /**
   * Starts `nodes` nodes, each with `flags`, and waits until they are one pool. If this call begins
   * a simulatedTest() and gives no flags, two or three nodes restart from a saved pool instead.
   * Patch the product only afterwards, or use form(): a patch must not reach the saved pool.
   */
  static async start(options: PoolOptions): Promise<LocalPool> {
    const { nodes, flags = [], dir } = options;
    const world = currentProcess()?.world;
    const isCommon = savedPoolSizes.includes(nodes) && flags.length === 0 && dir === undefined;
    if (!isCommon || world?.savedPoolSeed === undefined || !world.isUnused) {
      return await LocalPool.form(options);
    }
    const { seed } = world;
    const pool = LocalPool.restore(await findOrSavePool(world, nodes), seed);
    await Promise.all(pool.nodes.map((node) => node.start()));
    await pool.settled();
    return pool;
  }

  /** Like start(), but always with new nodes. */
  static async form({ nodes, flags = [], dir = tmpdir() }: PoolOptions): Promise<LocalPool> {
    const pool = new LocalPool(await Deno.makeTempDir({ dir, prefix: "skyring-pool-" }), flags);
    try {
      await pool.add();
      const added = await Promise.allSettled(Array.from({ length: nodes - 1 }, () => pool.add()));
      for (const result of added) if (result.status === "rejected") throw result.reason;
      await pool.settled();
      return pool;
    } catch (error) {
      await pool[Symbol.asyncDispose]();
      throw error;
    }
  }

  /**
   * Resets the world, so that what follows depends only on the arguments.
   * @returns a copy of the saved pool, whose nodes have not started
   */
  static restore({ folders, flags, at }: SavedPool, seed: number): LocalPool {
    currentProcess()?.world.reset(seed, at + 1_000);
    const prefix = `skyring-restored-${folders.length}-`;
    const pool = new LocalPool(Deno.makeTempDirSync({ prefix }), flags);
    for (const saved of folders) writeFolder(pool.define().folder, saved);
    return pool;
  }

  /** Stops all nodes of a simulated pool, and copies their folders. */
  async save(): Promise<SavedPool> {
    await Promise.all(this.nodes.map((node) => node.stop()));
    // The stopped nodes' last promise callbacks must not draw from the next seed.
    await waitFor(1);
    const folders = this.nodes.map(({ folder }) => readFolder(folder));
    return { folders, flags: this.#flags, at: Date.now() };
  }

  node(index: number): LocalNode {
    const node = this.nodes[index];
    assert.ok(node, `the pool has no node ${index}`);
    return node;
  }

  /** The nodes that run. */
  get running(): LocalNode[] {
    return this.nodes.filter((node) => node.isRunning);
  }

  /** Starts a new node that joins the first running one. It does not wait for `settled()`. */
  async add(flags: readonly string[] = []): Promise<LocalNode> {
    const joins = this.running.slice(0, 1).map(({ url }) => `--join=${url}`);
    const node = this.define(flags);
    await node.start(joins);
    return node;
  }

  /** Adds a node without starting it. */
  define(flags: readonly string[] = []): LocalNode {
    const name = `n${this.nodes.length}`;
    const node = new LocalNode(this.folder, { name, flags: [...this.#flags, ...flags] });
    this.nodes.push(node);
    claimCpuShares(this.nodes.length);
    return node;
  }

  /** Waits until the running nodes are a settled pool. */
  async settled(options: SettleOptions = {}): Promise<void> {
    const look = () => this.running.map((node) => node.report());
    await untilSettled(look, { ...options, detail: () => this.logs() });
  }

  /** The last lines of each node's log, for the message of a failure. */
  logs(lines = 15): string {
    return this.nodes.flatMap(({ name, log }) => log.slice(-lines).map((one) => `${name} ${one}`))
      .join("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop()));
    await Deno.remove(this.folder, { recursive: true });
  }
}

/** A saved pool has its own seed, so it is the same whichever test needs it first. */
async function findOrSavePool(world: World, nodes: number): Promise<SavedPool> {
  const key = `${nodes} nodes, seed ${world.savedPoolSeed}`;
  if (!savedPools.has(key)) {
    world.reset(crc32(key));
    savedPools.set(key, await (await LocalPool.form({ nodes })).save());
  }
  return savedPools.get(key);
}
