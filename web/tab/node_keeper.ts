// Keeps a tab connected: always to the origin of its page, and to a few more nodes if the browser
// allows it. Each place dials again after a growing delay. The other places take a different node
// each time from a permit, which is renewed because nodes change and tickets expire after a day.
//
// The worker's policy lists the nodes that were alive when it was loaded. Only a new worker can
// dial later ones, or a node that refuses this worker's release, so the keeper reports both.

import { backoffMs } from "../../shared/base/backoff.ts";
import { isSkyringError, messageOf, undefinedIf } from "../../shared/base/errors.ts";
import { socketUrl } from "../../shared/peer/socket_address.ts";
import type { NodeApi, Permit } from "./node_api.ts";
import type { TabNetwork } from "./tab_network.ts";
import { waitFor } from "../../shared/peer/wait.ts";

/** Besides the origin. Any one of them may end, and a phone can still handle them. */
const othersMax = 4;
const backoff = { firstMs: 500, maxMs: 20_000 };
const dialMs = 10_000;
/** If there is no other node to dial, a place tries again after this time. */
const idleMs = 5_000;
/** An older permit is renewed before it is searched for another node. */
const permitFreshMs = 15_000;

export interface NodeKeeperOptions {
  readonly api: NodeApi;
  readonly peer: string;
  /** Multiaddr of the page's origin. */
  readonly origin: string;
  /** Other WebSocket URLs that the policy allows. */
  readonly reach: ReadonlySet<string>;
  /** The network. The first permit creates it, because it names the group. */
  readonly network: (permit: Permit) => Promise<TabNetwork>;
  readonly onChange: () => void;
  /** Called with what only a new worker could reach: the URLs of nodes, or a node's release. */
  readonly onBeyond: (targets: readonly string[]) => void;
  readonly now: () => number;
}

/** Keeps connections until `signal` aborts. */
export function keepNodes(options: NodeKeeperOptions, signal: AbortSignal): NodeKeeper {
  const keeper = new NodeKeeper(options, signal);
  keeper.run();
  return keeper;
}

/** The result of one dial. */
type OtherEnd = "no node to connect to" | "refused" | "closed";

/** What the keeper knows. */
export class NodeKeeper {
  readonly #options: NodeKeeperOptions;
  readonly #signal: AbortSignal;
  readonly #names = new Map<string, string>();
  readonly #dialling = new Set<string>();
  #latest: Permit | undefined;
  #latestAt = 0;
  #asking: Promise<Permit> | undefined;
  #waker = new AbortController();
  /** Why the origin does not answer; null while it does. */
  trouble: string | null = null;

  constructor(options: NodeKeeperOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
  }

  /** The number of nodes that this tab knows, including the origin. */
  get known(): number {
    return this.#names.size;
  }

  nameOf(id: string): string {
    return this.#names.get(id) ?? "a node";
  }

  /** Dials all waiting places at once, because the machine is awake or online again. */
  wake(): void {
    this.#waker.abort();
    this.#waker = new AbortController();
  }

  run(): void {
    void this.#keepOrigin();
    for (let place = 0; place < othersMax; place++) void this.#keepOther();
  }

  async #keepOrigin(): Promise<void> {
    for (let failures = 0; !this.#signal.aborted; failures++) {
      try {
        // A new permit for each dial lists the present nodes and has a new expiry.
        const { origin, network } = this.#options;
        const permit = await this.permit();
        const outcome = await (await network(permit))
          .dial(origin, permit.ticket, this.#dialSignal());
        if (outcome.ok) {
          failures = 0;
          this.#say(null);
          await outcome.closed;
          this.#say("the connection was closed");
        } else if (outcome.why === "connected already") this.#say(null);
        else {
          this.#say(outcome.why);
          if (outcome.otherVersion !== undefined) this.#options.onBeyond([outcome.otherVersion]);
        }
      } catch (error) {
        this.#say(messageOf(error));
      }
      await this.#backOff(failures);
    }
  }

  /**
   * A new permit, with the nodes that live now. Callers that ask at the same time get the same one.
   * @throws {SkyringError} when there is none
   */
  permit(): Promise<Permit> {
    const { api, peer, now } = this.#options;
    this.#asking ??= api.permit(peer, this.#signal).then((permit) => {
      this.#latest = permit;
      this.#latestAt = now();
      for (const { id, name } of permit.nodes) this.#names.set(id, name);
      return permit;
    }).finally(() => this.#asking = undefined);
    return this.#asking;
  }

  async #keepOther(): Promise<void> {
    for (let failures = 0; !this.#signal.aborted; failures++) {
      let ended: OtherEnd = "refused";
      try {
        ended = await this.#tryOther();
      } catch (error) {
        this.#say(messageOf(error)); // the origin's place reports this error too
      }
      if (ended !== "refused") failures = 0;
      await (ended === "no node to connect to" ? this.#pause(idleMs) : this.#backOff(failures));
    }
  }

  /** Dials another node and resolves when its connection has ended. */
  async #tryOther(): Promise<OtherEnd> {
    const next = await this.#nextOther();
    if (next === undefined) return "no node to connect to";
    try {
      const outcome = await next.network.dial(next.address, next.ticket, this.#dialSignal());
      if (!outcome.ok) return "refused";
      await outcome.closed;
      return "closed";
    } finally {
      this.#dialling.delete(next.id);
    }
  }

  /** A random node that is not connected and that the policy allows. It counts as dialled. */
  async #nextOther() {
    // The origin's place gets the first permit, and reports errors.
    if (this.#latest === undefined) return undefined;
    const isOld = this.#options.now() - this.#latestAt > permitFreshMs;
    const renewed = isOld ? await undefinedIf(isSkyringError, this.permit()) : undefined;
    const permit = renewed ?? this.#latest;
    const network = await this.#options.network(permit);
    const taken = new Set<string>([...network.links().map(({ id }) => id), ...this.#dialling]);
    // The first node made the permit: it is the origin.
    const free = permit.nodes.slice(1).filter(({ id }) => !taken.has(id));
    const open = free.flatMap(({ id, addresses }) => {
      const address = addresses.find((each) => this.#options.reach.has(socketUrl(each) ?? ""));
      return address === undefined ? [] : [{ id, address }];
    });
    const chosen = open[Math.floor(Math.random() * open.length)];
    if (chosen === undefined) {
      this.#tellBeyond(free);
      return undefined;
    }
    // Marked at once, because other places wait for the same permit.
    this.#dialling.add(chosen.id);
    return { ...chosen, network, ticket: permit.ticket };
  }

  #tellBeyond(nodes: Permit["nodes"]): void {
    const urls = nodes.flatMap(({ addresses }) => addresses.map(socketUrl));
    const beyond = urls.filter((url) => url !== undefined);
    if (beyond.length > 0) this.#options.onBeyond(beyond);
  }

  #dialSignal(): AbortSignal {
    return AbortSignal.any([this.#signal, AbortSignal.timeout(dialMs)]);
  }

  #backOff(failures: number): Promise<void> {
    const longest = backoffMs(failures, backoff);
    return this.#pause(longest * (0.5 + Math.random() / 2));
  }

  #pause(ms: number): Promise<void> {
    return waitFor(ms, AbortSignal.any([this.#signal, this.#waker.signal]));
  }

  #say(trouble: string | null): void {
    this.trouble = trouble;
    this.#options.onChange();
  }
}
