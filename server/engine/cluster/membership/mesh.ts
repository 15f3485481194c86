// Keeps this node connected to every member of its roster. Without connections it looks for its
// group: at the addresses to join, at known addresses, and by mDNS. Consensus decides who belongs.

import { backoffMs } from "../../../../shared/base/backoff.ts";
import { handshakeMsMax } from "../../../../shared/base/connection_limits.ts";
import { counted } from "../../../../shared/base/words.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import { hasCode, messageOf } from "../../../../shared/base/errors.ts";
import { addressesMax } from "../../../../shared/base/limits.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import type { Database, Migrations, Statement } from "../../../platform/disk/database.ts";
import type { Log } from "../../../platform/work/log.ts";
import { isBusy } from "../../../platform/net/dial_refusal.ts";
import type { Network } from "../../../platform/net/network.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";

export interface MeshOptions {
  readonly network: Network;
  readonly database: Database;
  readonly log: Log;
  /** URLs and multiaddrs of nodes to join. */
  readonly join: readonly string[];
  /**
   * The addresses of the pool's other nodes in this home. They help if the members have new ports,
   * or if the nodes to join have no pool either.
   */
  readonly neighbours: () => Promise<readonly string[]>;
  /** Other members of the present roster; empty while this node is in none. */
  readonly members: () => readonly NodeId[];
  readonly isMember: () => boolean;
  /** The addresses in a member's profile. */
  readonly addressesOf: (id: NodeId) => readonly string[];
  /** Members of another pool that this node must meet, since the two pools will join. */
  readonly toMeet: () => readonly NodeId[];
  /** Asks other members for the addresses of a peer. */
  readonly find: (id: NodeId, signal: AbortSignal) => Promise<readonly string[]>;
}

const everyMs = 2_000;
const joinBackoff = { firstMs: everyMs / 2, maxMs: 15_000 };
/** A service repeats its --join for years, long after that address may have gone. */
const lateJoinBackoff = { firstMs: everyMs, maxMs: 60_000 };
const dialTimeoutMs = 5_000;
/** Nodes that start together listen within moments of each other, so first dials come sooner. */
const earlyMs = 2_000;
const earlyEveryMs = 100;
/** Steps without a connection before the log gives advice. Other machines may still start. */
const aloneSteps = 5;
/** A peer that has a pool, or founds one, has shown its roster by then. */
const poollessMs = 10_000;
const aloneAdvice =
  "No other node in the pool is responding. If the others have new addresses, start this " +
  "node once with --join and the address of one of them.";

/** An address through which this node tries to join. */
interface JoinTarget {
  /** The node that answered there. */
  id?: NodeId;
  /** Infinity while a dial is running. */
  retryAt: number;
  /** Consecutive dials that found the node overloaded. */
  timeouts: number;
  /** Consecutive failed dials since this node has had no need to join there. */
  lateFailures?: number;
}

/** The loop that keeps the connections. */
export class Mesh {
  readonly #options: MeshOptions;
  readonly #known: Map<NodeId, readonly string[]>;
  readonly #kept = new Map<NodeId, string>();
  readonly #targets = new Map<string, JoinTarget>();
  #stepsAlone = 0;
  /** Since when this node has had peers, but no pool. */
  #poollessSince: number | undefined;
  #earlyUntil = 0;
  #wake: () => void = () => undefined;

  constructor(options: MeshOptions) {
    this.#options = options;
    this.#known = readAddresses(options.database);
  }

  /** The worker that dials. Start it at once, after the network. */
  worker(): WorkerOptions {
    this.#earlyUntil = performance.now() + earlyMs;
    const step = (signal: AbortSignal) => this.#step(signal);
    return { name: "mesh", needs: [], everyMs, step, onStart: (wake) => this.#wake = wake };
  }

  /** Looks again soon, since the roster or addresses changed. */
  wake(): void {
    this.#wake();
  }

  /** Dials a peer of the group that was found on the local network. */
  discovered({ id, addresses }: { id: NodeId; addresses: readonly string[] }): void {
    this.#dial(addresses[0] ?? "", AbortSignal.timeout(dialTimeoutMs)).catch((error) =>
      this.#options.log.debug("mesh.discovered_unreachable", { id, error: messageOf(error) })
    );
  }

  async #step(signal: AbortSignal): Promise<StepReport> {
    const members = this.#options.members();
    await this.#learn(members);
    for (const id of members) this.#keep(id);
    for (const id of this.#kept.keys()) {
      if (members.includes(id)) continue;
      this.#kept.delete(id);
      this.#options.network.forget(id);
    }
    const connected = this.#options.network.connected();
    this.#stepsAlone = connected.length === 0 && members.length > 0 ? this.#stepsAlone + 1 : 0;
    if (this.#stepsAlone === aloneSteps) {
      this.#options.log.warn("mesh.alone", { advice: aloneAdvice });
    }
    // New nodes may be connected only to each other, and none of them can admit the others.
    const isInPool = connected.length > 0 && this.#options.isMember();
    const isPoolless = connected.length > 0 && !isInPool && members.length === 0;
    this.#poollessSince = isPoolless ? this.#poollessSince ?? performance.now() : undefined;
    const isStuck = this.#stepsAlone > 0 ||
      performance.now() - (this.#poollessSince ?? Infinity) > poollessMs;
    this.#joinSome(signal, { isInPool, more: isStuck ? await this.#options.neighbours() : [] });
    const strangers = this.#options.toMeet().filter((id) => !connected.includes(id));
    await Promise.all(strangers.map((id) => this.#meet(id, signal)));
    const reached = members.filter((id) => connected.includes(id)).length;
    return {
      more: false,
      progress: `${reached} of ${counted(members.length, "member")} connected`,
    };
  }

  /** Stores new addresses from profiles, and deletes those of nodes that left. */
  async #learn(members: readonly NodeId[]): Promise<void> {
    const statements = [];
    for (const id of members) {
      const addresses = this.#options.addressesOf(id).slice(0, addressesMax);
      const known = this.#known.get(id) ?? [];
      if (addresses.length === 0 || addresses.join() === known.join()) continue;
      this.#known.set(id, addresses);
      statements.push(putAddresses(id, addresses));
    }
    for (const id of members.length === 0 ? [] : [...this.#known.keys()]) {
      if (members.includes(id)) continue;
      this.#known.delete(id);
      statements.push(dropAddresses(id));
    }
    if (statements.length > 0) await this.#options.database.write(statements);
  }

  #keep(id: NodeId): void {
    const addresses = this.#known.get(id) ?? [];
    const text = addresses.join();
    if (addresses.length === 0 || this.#kept.get(id) === text) return;
    this.#kept.set(id, text);
    this.#options.network.keep(id, addresses);
  }

  /** Connects to a member of another pool, at an address that our members know. */
  async #meet(id: NodeId, signal: AbortSignal): Promise<void> {
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(dialTimeoutMs)]);
    try {
      const [address] = await this.#options.find(id, deadline);
      if (address !== undefined) await this.#dial(address, deadline);
    } catch (error) {
      signal.throwIfAborted();
      this.#options.log.debug("mesh.stranger_unreachable", { id, error: messageOf(error) });
    }
  }

  /**
   * Starts a dial to each known address that is due. A node in a pool dials only the addresses to
   * join that have never answered: they may lead to members on new ports, or to more nodes.
   */
  #joinSome(
    signal: AbortSignal,
    { isInPool, more }: { readonly isInPool: boolean; readonly more: readonly string[] },
  ): void {
    const { join, network, log } = this.#options;
    const known = [...this.#known.values()].flatMap((addresses) => addresses.slice(0, 1));
    const connected = network.connected();
    // The only member of a pool still dials those that have gone, but does not wait for them.
    const isSoleMember = this.#options.isMember() && this.#options.members().length === 0;
    for (const address of isInPool ? join : [...join, ...known, ...more]) {
      const target = this.#targets.get(address) ?? { retryAt: 0, timeouts: 0 };
      this.#targets.set(address, target);
      const named = connected.find((id) => address.endsWith(`/p2p/${id}`));
      if (named !== undefined) target.id ??= named;
      if (isInPool && target.id !== undefined) continue;
      const isLate = isInPool || isSoleMember && !join.includes(address);
      if (!isLate && target.lateFailures) Object.assign(target, { retryAt: 0, lateFailures: 0 });
      // libp2p would break a second connection off, which the other side logs as a bad message.
      if (performance.now() < target.retryAt || connected.some((id) => id === target.id)) continue;
      const { lateFailures = 0 } = target;
      Object.assign(target, { retryAt: Infinity, lateFailures: 0 });
      const deadline = AbortSignal.any([signal, AbortSignal.timeout(handshakeMsMax)]);
      this.#dialEarly(address, deadline).then(
        (id) => this.#targets.set(address, { id, retryAt: 0, timeouts: 0 }),
        (error) => {
          // A refusal has been logged with its remedy.
          const isQuiet = isLate || hasCode(error, "not_admitted") && !isBusy(error);
          log[isQuiet ? "debug" : "info"]("mesh.join_failed", { address, error: messageOf(error) });
          // Dialling an absent node costs it nothing, and its return must be noticed quickly.
          target.timeouts = isBusy(error) ? target.timeouts + 1 : 0;
          target.lateFailures = isLate ? lateFailures + 1 : 0;
          target.retryAt = performance.now() +
            (isLate
              ? backoffMs(lateFailures, lateJoinBackoff)
              : backoffMs(target.timeouts, joinBackoff));
        },
      );
    }
  }

  /** Dials, and again while nobody listens there and this node has only just started. */
  async #dialEarly(address: string, signal: AbortSignal): Promise<NodeId> {
    for (;;) {
      try {
        return await this.#dial(address, signal);
      } catch (error) {
        if (!hasCode(error, "unreachable") || performance.now() > this.#earlyUntil) throw error;
        await waitFor(earlyEveryMs, signal);
        if (signal.aborted || this.#options.network.connected().length > 0) throw error;
      }
    }
  }

  async #dial(address: string, signal: AbortSignal): Promise<NodeId> {
    return await this.#options.network.dial(address, signal);
  }
}

/** The address book's table, for openDatabase(). */
export const addressMigrations: Migrations = {
  name: "addresses",
  steps: [
    "CREATE TABLE member_address (id TEXT PRIMARY KEY, addresses TEXT NOT NULL) WITHOUT ROWID",
  ],
};

/** All known addresses, by member. */
export function readAddresses(database: Database): Map<NodeId, readonly string[]> {
  const rows = database.readMemoized<{ id: NodeId; addresses: string }>(
    "SELECT id, addresses FROM member_address",
  );
  return new Map(rows.map(({ id, addresses }) => [id, JSON.parse(addresses) as string[]]));
}

/** Stores a member's addresses. */
export function putAddresses(id: NodeId, addresses: readonly string[]): Statement {
  return {
    sql: "INSERT OR REPLACE INTO member_address (id, addresses) VALUES (?, ?)",
    params: [id, JSON.stringify(addresses)],
  };
}

/** Deletes the addresses of a member that left the roster. */
export function dropAddresses(id: NodeId): Statement {
  return { sql: "DELETE FROM member_address WHERE id = ?", params: [id] };
}
