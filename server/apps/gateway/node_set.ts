// The nodes that a gateway knows: the given ones, and those in their netmaps. The gateway polls
// each node, and reads the netmap of one. It stores nothing.
//
// Any member can put any address into a netmap. So the gateway uses an address only after it has
// proved in a recent poll that it has the nodes' token (token_proof.ts). An address from the user
// may work without, until its first proof, because the node may not know that name.
//
// After the pool's token has changed, the earlier one must not lead to the new one: it may be
// stolen. So the new one comes from the operator, and counts once a node has proved that it has it.
//
// Invariants: ready, live nodes are chosen first, and one that has just missed a poll last.
// `quiet` aborts at the first poll that only this node misses, so that reads move on; `gone` aborts
// after several, so that nothing waits longer. Neither ends an answer whose bytes still come.

import { messageOf } from "../../../shared/base/errors.ts";
import { sha256Text, toHex } from "../../../shared/base/hash.ts";
import {
  gatewayGonePolls,
  gatewayNodesMax,
  gatewayPollMs,
  gatewayPollTimeoutMs,
} from "../../../shared/base/limits.ts";
import {
  type Challenge,
  challengeHeader,
  newChallenge,
  proofHeader,
  TokenProver,
} from "../../api/http/token_proof.ts";
import { httpsOnlyHeader, plainTextReason } from "../../api/http/plain_refusal.ts";
import { unreachable } from "../../../web/client/answer_error.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";
import type { Log } from "../../platform/work/log.ts";
import { orAborted } from "../../../shared/peer/wait.ts";
import { within } from "../../platform/work/until_aborted.ts";
import { type ListedNode, netmapPath, readNetmap } from "./listed_nodes.ts";
import { NodeConnections } from "./node_connections.ts";
import { PollDeadline } from "./poll_deadline.ts";

/** One node as the gateway sees it. */
export interface KnownNode {
  /** HTTP origin, without a slash at its end. */
  readonly base: string;
  /** From the settings: never forgotten. */
  readonly given: boolean;
  readonly answers: boolean;
  readonly ready: boolean;
  /** Its state in the netmap; undefined before a netmap names it. */
  readonly state: string | undefined;
  readonly listed?: ListedNode | undefined;
  /** Requests that it is answering. */
  readonly active: number;
  /** Aborts when it misses a poll that others answer; replaced when it answers again. */
  readonly quiet: AbortSignal;
  /** Aborts when it has not answered for a while; replaced when it answers again. */
  readonly gone: AbortSignal;
  readonly deadline: Pick<PollDeadline, "allowanceMs">;
  /** Connections that wait for the next request. */
  readonly connections: NodeConnections;
}

interface Entry extends KnownNode {
  /** Its rank among the nodes. Each gateway ranks them differently. */
  readonly weight: string;
  answers: boolean;
  ready: boolean;
  /** It may answer without a proof, because the user named it. */
  trusted: boolean;
  /** What its last answer proved. "lost": the gateway's token at first, and another one now. */
  proof: "none" | "own" | "other" | "lost";
  /** Whether the log already says that it gave no valid proof. */
  isDoubted: boolean;
  state: string | undefined;
  listed?: ListedNode | undefined;
  active: number;
  failures: number;
  readonly deadline: PollDeadline;
  /**
   * Whether the node's polls time out, but not yet often enough to consider it offline.
   * Such a node gets requests only as a last resort.
   */
  isLate: boolean;
  /** The poll in progress. For a distant node, it can outlast several polling intervals. */
  polling: Promise<void> | undefined;
  /** The same for lastResort(). It rejects unless the node proves itself. */
  checking?: Promise<KnownNode> | undefined;
  silence: AbortController;
  leaving: AbortController;
}

type Netmap = ReadonlyMap<string, ListedNode>;
type PollAnswer = { readonly challenge: Challenge; readonly headers: Headers };

/** How a gateway follows a change of the pool's token. */
export interface TokenSource {
  /** The tokens that the operator has put where this gateway can read them. */
  read(): Promise<readonly string[]>;
  changed(token: string): Promise<void>;
}

export interface NodeSetOptions {
  /** Identifies this gateway, so that each one prefers another node. */
  readonly self: string;
  /** HTTP origins. */
  readonly given: readonly string[];
  /** The user named them, perhaps under names that the nodes do not know. They need no proof. */
  readonly trustGiven: boolean;
  /** The pool's token at the start. */
  readonly token: string;
  readonly tokenSource?: TokenSource | undefined;
  readonly log: Log;
  /** Allows a loopback node to be treated as distant, for tests that emulate slow networks. */
  readonly mayLoopbackBeDistant?: boolean;
  /** Shorter, for tests. */
  readonly waits?: { readonly pollMs: number; readonly timeoutMs: number };
}

/** A gateway that starts with its nodes looks more often at first. */
const earlyMs = 10_000;
const earlyPollMs = 250;

/** Which node a caller wants. */
export interface Choice {
  /** True: the least busy one. False: the same one as long as it works. */
  readonly spread: boolean;
  readonly except: ReadonlySet<KnownNode>;
}

/** Tracks which nodes answer, and chooses one. No method throws. */
export class NodeSet {
  readonly #options: NodeSetOptions;
  readonly #entries = new Map<string, Entry>();
  readonly #stopping = new AbortController();
  #polling: Promise<void> = Promise.resolve();
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** The latest request for the node list. It is kept until read, so a late reply is not lost. */
  #netmap: Promise<{ readonly learned: Netmap | undefined }> | undefined;
  #turn = 0;
  readonly #earlyUntil = performance.now() + earlyMs;
  #isTold = true;
  #token: string;
  #prover: TokenProver;
  /** A node that is not upgraded keeps its token, and must not lead the gateway back to it. */
  readonly #ended = new Set<string>();

  constructor(options: NodeSetOptions) {
    this.#options = options;
    this.#token = options.token;
    this.#prover = new TokenProver(options.token);
    for (const base of options.given) this.#add(base, true);
  }

  /** The token that clients show, and that of the gateway's own requests. */
  get token(): string {
    return this.#token;
  }

  /** Whether a node proves that it has this token, which the gateway has not had before. */
  async isNewToken(token: string): Promise<boolean> {
    if (token === this.#token || this.#ended.has(token)) return false;
    const prover = new TokenProver(token);
    const proofs = [...this.#entries.keys()].map(async (base) => {
      const { challenge, headers } = await this.#challenge(base);
      if (!await prover.isProven(challenge, ...proofsIn(headers))) throw new Error("no proof");
    });
    return await Promise.any(proofs).then(() => true, () => false);
  }

  /** Ends the present token. The next poll finds the nodes that have the new one. */
  async takeToken(token: string): Promise<void> {
    if (token === this.#token) return;
    const { tokenSource, log } = this.#options;
    this.#ended.add(this.#token);
    [this.#token, this.#prover] = [token, new TokenProver(token)];
    for (const entry of this.#entries.values()) [entry.proof, entry.isDoubted] = ["none", false];
    log.info("token_changed", {});
    await tokenSource?.changed(token).catch((error) => log.warn("token_not_saved", { error }));
  }

  /** Asks all nodes once, then repeatedly. Resolves after the first answers. @throws never */
  async start(): Promise<void> {
    await this.poll();
    this.#schedule();
  }

  async stop(): Promise<void> {
    clearTimeout(this.#timer);
    this.#stopping.abort();
    for (const entry of this.#entries.values()) {
      this.#giveUp(entry);
      entry.connections.stop();
    }
    await this.#polling;
    await Promise.all([this.#netmap, ...this.#entries.values().map(({ polling }) => polling)]);
  }

  /** Asks every node now. @throws never */
  poll(): Promise<void> {
    this.#polling = this.#polling.then(() =>
      this.#stopping.signal.aborted ? undefined : this.#round()
    );
    return this.#polling;
  }

  /** The node for a request; undefined when no node is left that answers. @throws never */
  choose(choice: Choice): KnownNode | undefined {
    const untried = [...this.#entries.values()].filter((entry) =>
      !choice.except.has(entry) && entry.state !== "left"
    );
    const prompt = untried.filter(({ answers }) => answers);
    const left = prompt.length > 0 ? prompt : untried.filter(({ isLate }) => isLate);
    const usable = left.filter(({ ready, state }) => ready && state !== "dead");
    // Nodes that are not ready can still read, and they explain why they refuse writes.
    const candidates = usable.length > 0 ? usable : left;
    if (!choice.spread) return candidates.sort((a, b) => a.weight < b.weight ? -1 : 1)[0];
    const least = Math.min(...candidates.map(({ active }) => active));
    const idle = candidates.filter(({ active }) => active === least);
    return idle[this.#turn++ % Math.max(1, idle.length)];
  }

  /** Yields each node at most once, choosing anew after every failed attempt. */
  *candidates({ spread }: Pick<Choice, "spread">): Generator<KnownNode> {
    const except = new Set<KnownNode>();
    for (let node; (node = this.choose({ spread, except })); except.add(node)) yield node;
  }

  /** Counts a request at a node until the caller calls the returned function. */
  occupy(node: KnownNode): () => void {
    const entry = this.#entries.get(node.base);
    if (entry === undefined) return () => undefined;
    entry.active += 1;
    let open = true;
    return () => {
      if (open) entry.active -= 1;
      open = false;
    };
  }

  /** A connection to the node failed. A busy node closes some, too, so a poll decides. */
  failed(node: KnownNode): void {
    const entry = this.#entries.get(node.base);
    if (entry !== undefined && !this.#stopping.signal.aborted) void this.#ask(entry);
  }

  /**
   * For a request that has no other node left: asks the nodes again, and returns the first that
   * proves itself, however slowly. A node that is gone gets only the usual time. @throws never
   */
  lastResort(except: ReadonlySet<KnownNode>): Promise<KnownNode | undefined> {
    const checks = [...this.#entries.values()].filter((one) => !except.has(one)).map((entry) => {
      const extraMs = entry.gone.aborted ? 0 : gatewayGonePolls * this.#lanTimeoutMs;
      return entry.checking ??= this.#challenge(entry.base, extraMs)
        .then(async (answer) => await this.#acceptLate(entry, answer) ? entry : Promise.reject())
        .finally(() => entry.checking = undefined);
    });
    return Promise.any(checks).catch(() => undefined);
  }

  /** Whether an origin belongs to a node that answers. */
  hasOrigin(origin: string): boolean {
    return this.#entries.get(origin)?.answers === true;
  }

  all(): readonly KnownNode[] {
    return [...this.#entries.values()];
  }

  /** Whether some node answers and is ready. */
  get ready(): boolean {
    return this.all().some(({ answers, ready, state }) => answers && ready && state !== "dead");
  }

  /** Whether all nodes of the settings were ready when they were last polled. */
  get areGivenReady(): boolean {
    return this.all().every(({ given, answers, ready }) => !given || answers && ready);
  }

  get #lanTimeoutMs(): number {
    return this.#options.waits?.timeoutMs ?? gatewayPollTimeoutMs;
  }

  #add(base: string, given: boolean): Entry | undefined {
    if (this.#entries.has(base) || this.#entries.size >= gatewayNodesMax) return undefined;
    const weight = toHex(sha256Text(`${this.#options.self} ${base}`));
    const isLocal = isLoopback(new URL(base).hostname) && !this.#options.mayLoopbackBeDistant;
    const entry: Entry = {
      weight,
      base,
      given,
      answers: false,
      ready: false,
      state: undefined,
      active: 0,
      failures: 0,
      deadline: new PollDeadline(this.#lanTimeoutMs, { isLocal }),
      isLate: false,
      polling: undefined,
      trusted: given && this.#options.trustGiven,
      proof: "none",
      isDoubted: false,
      connections: new NodeConnections(base),
      silence: new AbortController(),
      leaving: new AbortController(),
      get quiet() {
        return this.silence.signal;
      },
      get gone() {
        return this.leaving.signal;
      },
    };
    this.#entries.set(base, entry);
    return entry;
  }

  #schedule(): void {
    this.#timer = setTimeout(async () => {
      await this.poll();
      if (!this.#stopping.signal.aborted) this.#schedule();
    }, this.#options.waits?.pollMs ?? (this.#awaitsNodes() ? earlyPollMs : gatewayPollMs));
  }

  /** Whether it has only just started, and some of its nodes are not ready yet. */
  #awaitsNodes(): boolean {
    return performance.now() < this.#earlyUntil && this.all().some(({ ready }) => !ready);
  }

  async #round(): Promise<void> {
    const entries = [...this.#entries.values()];
    const choice = { spread: true, except: new Set<KnownNode>() };
    const told = this.choose(choice);
    const asking = entries.map((entry) => this.#ask(entry));
    // This runs beside the polls, so a node that hangs delays one wait, not two.
    const telling = told === undefined ? undefined : this.#netmapOf(told);
    await Promise.all(asking);
    if (await this.#followToken(entries)) await Promise.all(entries.map((one) => this.#ask(one)));
    // If no other node answers, a slow answer is better than none.
    if (entries.some(({ answers }) => answers)) {
      for (const entry of entries.filter(({ answers }) => !answers)) {
        entry.silence.abort();
        entry.isLate &&= entry.deadline.isDistant;
      }
    }
    const teller = this.choose(choice);
    if (teller === undefined) return;
    const learned = await (telling ?? this.#netmapOf(teller));
    if (learned === undefined) return;
    const fresh = [...learned.keys()].flatMap((base) => this.#add(base, false) ?? []);
    for (const [base, entry] of this.#entries) {
      entry.listed = learned.get(base);
      entry.state = entry.listed?.state;
      if (!entry.given && !learned.has(base) && !entry.answers) this.#entries.delete(base);
    }
    await Promise.all(fresh.map((entry) => this.#ask(entry)));
  }

  /** Looks for a new token if the nodes seem to have one. @returns whether it took one */
  async #followToken(entries: readonly Entry[]): Promise<boolean> {
    const proofs = new Set(entries.map(({ proof }) => proof));
    if (!proofs.has("lost") && (proofs.has("own") || !proofs.has("other"))) return false;
    // The operator may be writing the file just now. The next poll reads it again.
    for (const token of new Set(await this.#options.tokenSource?.read().catch(() => []))) {
      if (!await this.isNewToken(token)) continue;
      await this.takeToken(token);
      return true;
    }
    return false;
  }

  async #challenge(base: string, extraMs = 0) {
    const challenge = { text: newChallenge(), host: new URL(base).host };
    const allowanceMs = (this.#entries.get(base)?.deadline.allowanceMs ?? 0) + extraMs;
    const headers = { [challengeHeader]: challenge.text };
    const response = await this.#fetch(`${base}/ready`, headers, allowanceMs);
    await response.body?.cancel();
    return { challenge, headers: response.headers, status: response.status };
  }

  /**
   * Polls a node, and waits at most the LAN timeout. A slower poll continues in the background, so
   * that a distant node does not delay the polling of other nodes.
   */
  async #ask(entry: Entry): Promise<void> {
    entry.polling ??= this.#pollNode(entry).finally(() => entry.polling = undefined);
    await (entry.deadline.allowanceMs > 0
      ? within(entry.polling, this.#lanTimeoutMs)
      : entry.polling);
  }

  async #pollNode(entry: Entry): Promise<void> {
    const sentAt = performance.now();
    const overdue = AbortSignal.timeout(this.#lanTimeoutMs + entry.deadline.allowanceMs);
    const response = this.#challenge(entry.base, gatewayGonePolls * this.#lanTimeoutMs);
    try {
      const answer = await orAborted(response, overdue);
      entry.deadline.noteResponse({ sentAt, now: performance.now() });
      const isNode = await this.#believes(entry, answer);
      // A stopped node is back. If it is the only one, no other node can report that.
      if (isNode && !entry.answers && entry.state === "left") entry.state = undefined;
      entry.answers = isNode;
      entry.isLate = false;
      entry.ready = answer.status === 200;
    } catch (error) {
      const failure = unreachable(entry.base, error);
      // Nobody listens while a node starts. Any other failure may need the operator.
      const isNews = entry.answers || (entry.failures === 0 && failure.data["refused"] === false);
      if (isNews) this.#log("gateway_node_silent", entry, failure);
      const isTimeout = error instanceof DOMException && error.name === "TimeoutError";
      if (isTimeout) {
        entry.deadline.noteTimeout();
        // A poll that never gets a response needs no further handling: its timeout counts below.
        response.then((late) => this.#acceptLate(entry, late)).catch(() => undefined);
      }
      const mayBeQueued = isTimeout && entry.deadline.isDistant;
      // File transfers can fill the connection to a distant node and make its polls time out. Do
      // not count such a timeout as a failure if data has moved since the poll was sent.
      if (!mayBeQueued || entry.connections.progressAt < sentAt) entry.failures += 1;
      entry.isLate = isTimeout && (entry.answers || entry.isLate) &&
        entry.failures < gatewayGonePolls;
      entry.answers = false;
      if (entry.failures >= gatewayGonePolls) this.#giveUp(entry);
    }
  }

  /** Makes a node a last resort, even if it was offline: it may never meet a poll's deadline. */
  async #acceptLate(entry: Entry, answer: PollAnswer): Promise<boolean> {
    const isNode = await this.#believes(entry, answer);
    entry.isLate = isNode && !entry.answers;
    return isNode;
  }

  /** Whether the answer came from a node of the pool, and not from another server. */
  async #believes(entry: Entry, answer: PollAnswer): Promise<boolean> {
    const proofs = proofsIn(answer.headers);
    const isProven = await this.#prover.isProven(answer.challenge, ...proofs);
    const httpsUrl = answer.headers.get(httpsOnlyHeader);
    const isNode = answer.headers.has("skyring-version") && httpsUrl === null;
    const hasProof = proofs.length > 0;
    if (isProven) [entry.trusted, entry.proof] = [false, "own"];
    else if (hasProof) entry.proof = ["own", "lost"].includes(entry.proof) ? "lost" : "other";
    const isBelieved = isProven || (isNode && !hasProof && entry.trusted);
    // The node is not frozen, so requests keep waiting for it. One may have changed its token.
    if (isBelieved || entry.proof === "lost") this.#resetFailures(entry);
    if (isBelieved) return true;
    const why = httpsUrl !== null
      ? plainTextReason(httpsUrl)
      : hasProof
      ? "it has a different token"
      : "it did not prove that it has the admin token";
    if (!entry.isDoubted) this.#log("gateway_node_not_believed", entry, new Error(why));
    entry.isDoubted = true;
    return false;
  }

  #resetFailures(entry: Entry): void {
    entry.failures = 0;
    if (entry.silence.signal.aborted) entry.silence = new AbortController();
    if (entry.leaving.signal.aborted) entry.leaving = new AbortController();
  }

  /** Its connections stay: one may carry a download, and idle ones end by themselves. */
  #giveUp({ silence, leaving }: Entry): void {
    silence.abort();
    leaving.abort();
  }

  /**
   * Fetches the node list. After the LAN timeout it returns undefined, but the request continues,
   * and a later call returns its result.
   */
  async #netmapOf(node: KnownNode): Promise<Netmap | undefined> {
    // The request carries the admin token, so the node must have proved itself in its last poll.
    if (!node.answers) return undefined;
    this.#netmap ??= this.#fetchNetmap(node).then((learned) => ({ learned }));
    const result = await within(this.#netmap, this.#lanTimeoutMs);
    if (result !== undefined) this.#netmap = undefined;
    return result?.learned;
  }

  async #fetchNetmap(node: KnownNode): Promise<Netmap | undefined> {
    try {
      const headers = { authorization: `Bearer ${this.#token}` };
      const response = await this.#fetch(
        node.base + netmapPath,
        headers,
        node.deadline.allowanceMs,
      );
      const listed = await readNetmap(response, node.base);
      this.#isTold = true;
      return listed;
    } catch (error) {
      // Logged once, because without the token every poll would fail in the same way.
      if (this.#isTold) this.#log("gateway_netmap_failed", node, unreachable(node.base, error));
      this.#isTold = false;
      return undefined;
    }
  }

  async #fetch(url: string, headers: Record<string, string>, allowanceMs = 0): Promise<Response> {
    return await fetch(url, {
      headers,
      redirect: "error",
      signal: AbortSignal.any([
        this.#stopping.signal,
        AbortSignal.timeout(this.#lanTimeoutMs + allowanceMs),
      ]),
    });
  }

  #log(event: string, node: { readonly base: string }, error: unknown): void {
    if (this.#stopping.signal.aborted) return;
    this.#options.log.warn(event, { node: node.base, error: messageOf(error) });
  }
}

function proofsIn(headers: Headers): string[] {
  return headers.get(proofHeader)?.split(",") ?? [];
}
