// A simulated computer on a slow connection, which runs the real `sync` command.

import { join, relative } from "node:path";
import type { Verb } from "../../../server/command/verb.ts";
import { bare } from "../../../shared/base/paths.ts";
import { runVerb } from "../../pool/local_verbs.ts";
import { currentProcess, type Machine, type Process } from "../world/world.ts";
import { type Ledger, poolFolder } from "./ledger.ts";
import { onDisk, type Place } from "./user.ts";

/** A folder cannot take a name if a share would then apply to other files, even deleted ones. */
const takenName = /home\/(.+?): it was renamed .*(name is taken|only an admin can move)/;
/** The reasons for which a pass may fail while a node is down. */
const outageError = /not respond|not ready|is starting|quorum|cursor keeps expiring|connection/;

interface Setup {
  readonly name: string;
  readonly root: string;
  readonly url: string;
  readonly fallbacks: readonly string[];
  readonly token: string;
  readonly verb: Verb;
  readonly hasBirthTimes: boolean;
  /** Whether it runs `sync --all`, for which the pool folder is a share. */
  readonly syncsAll: boolean;
}

export class Computer {
  readonly machine: Machine;
  readonly place: Place;
  /**
   * Called at each disk write, folder listing and request of sync, with a text such as
   * "after fsync f", "list a/x" or "PUT /api/files/home/a/f".
   */
  onEvent: ((event: string) => void) | undefined;
  /** Delays a request, or the "response to" one, until the returned promise resolves. */
  stall: ((event: string) => Promise<void> | undefined) | undefined;
  /** Replaces the response to a request that the node has applied, if it returns one. */
  intercept: ((event: string) => Response | undefined) | undefined;
  /** Makes the node reject the next cursor with which a pass reads the feed. */
  isCursorExpired = false;
  /** Imitates a pool that cannot list the renames since a checkpoint. */
  lacksReplay = false;
  /** The questions that the user confirms. No simulated pool is rolled back. */
  agreesTo = /may be the last copies|(was interrupted|other readers).*Upload anyway\?/;
  /** Whether a running `sync --all`, which asks only in the dashboard, waits for an answer. */
  awaitsAnswer = false;
  /** The total length of the responses that have started to arrive. */
  requestedBytes = 0;
  lostEventAt = -Infinity;
  /** The local folders that sync has asked the user to rename. */
  readonly takenNames = new Set<string>();
  /** The folders that the user has deselected at some time. */
  readonly chosen = new Set<string>();
  /** Whether the user is waiting for a command that chooses folders. */
  isChoosing = false;
  readonly #processes = new Set<Process>();

  constructor(readonly ledger: Ledger, readonly setup: Setup) {
    const [{ world }, { name, syncsAll }] = [ledger, setup];
    const root = syncsAll ? join(setup.root, "Shared with me", bare(poolFolder)) : setup.root;
    const { disk } = this.machine = world.addMachine(name);
    Deno.mkdirSync(setup.root);
    this.place = onDisk(this.machine, root);
    world.network.uplinks.set(this.machine, { megabits: 10, delayMs: world.prng.between(5, 50) });
    disk.fsyncMs = world.prng.pick([1, 10, 50]) ?? 1;
    disk.hasBirthTimes = setup.hasBirthTimes;
    disk.onWrite = ({ phase, what }) => this.#emit(`${phase} ${what}`);
    disk.onList = (path) => this.#emit(`list ${relative(root, path)}`);
    disk.losesEvent = () => {
      const isLost = ledger.fault("lost event", 0.2);
      if (isLost) this.lostEventAt = world.now;
      return isLost;
    };
  }

  get isRunning(): boolean {
    return this.#processes.values().some(({ isAlive }) => isAlive);
  }

  /** Kills any running `sync`, and starts another. */
  sync(...flags: string[]): Promise<{ code: number; text: string }> {
    this.kill();
    return this.syncConcurrently(...flags);
  }

  /** Runs `sync` in a new process. The promise never settles if that is killed. */
  async syncConcurrently(...flags: string[]): Promise<{ code: number; text: string }> {
    const { ledger, setup: { name, root, syncsAll, ...login } } = this;
    ledger.trace(`${name} starts sync ${flags}`);
    const process = this.machine.spawn();
    this.#processes.add(process);
    process.fetch = (input, init) => this.#request(process, new URL(String(input)), init);
    const onText = (text: string) => {
      if (!process.isAlive || text === "") return;
      ledger.trace(`${name} ${text.trimEnd()}`);
      const taken = takenName.exec(text)?.[1];
      if (taken !== undefined) this.takenNames.add(taken);
      this.awaitsAnswer ||= syncsAll && /upload them (again )?with --reset/.test(text);
      const isFailure = /trying again|internal error|is damaged/.test(text);
      const isOutage = text.includes("Cannot reach") ||
        ledger.world.now < ledger.outageUntil && outageError.test(text);
      ledger.check("error", !isFailure || isOutage, text);
    };
    const words = ["sync", "--force", ...flags, root, syncsAll ? "--all" : poolFolder];
    const answer = (question: string) => this.agreesTo.test(question) ? "y" : undefined;
    const options = { ...login, folder: root, onText, answer, reconnects: true };
    const result = await process.run(() => runVerb(words, options));
    await process.sleep(0);
    if (!flags.includes("--once")) ledger.violate("error", `sync has ended: ${result.text}`);
    process.kill();
    return result;
  }

  /** Runs `sync --once` until it ends or is killed, and lets the node finish its requests. */
  async syncUntilExit(...flags: string[]): Promise<void> {
    void this.sync("--once", ...flags);
    while (this.isRunning) await this.ledger.world.root.sleep(200);
    await this.ledger.world.root.sleep(500);
  }

  /** Runs `sync --once`, and kills it at the first event that matches. */
  async syncUntilKilled(wanted: RegExp, ...flags: string[]): Promise<void> {
    this.onEvent = (event) => {
      if (!wanted.test(event)) return;
      this.onEvent = undefined;
      this.kill();
    };
    await this.syncUntilExit(...flags);
    if (this.onEvent !== undefined) throw new Error(`No event has matched ${wanted}`);
  }

  kill(): void {
    if (this.isRunning) this.ledger.trace(`${this.setup.name} is killed`);
    this.takenNames.clear();
    this.awaitsAnswer = false;
    for (const process of this.#processes) process.kill();
    this.#processes.clear();
    this.isChoosing = false;
  }

  /** Edits that were neither flushed nor uploaded may be lost, since sync could not save them. */
  cutPower(): void {
    const { ledger, place } = this;
    const before = new Set(place.contents().values());
    this.machine.cutPower();
    this.isChoosing = false;
    const after = place.contents();
    const lost = before.difference(new Set(after.values()));
    ledger.trace(`${place.owner} loses power, and keeps ${[...after].map((one) => one.join(" "))}`);
    for (const text of lost.difference(ledger.stored)) ledger.wanted.delete(text);
  }

  #emit(event: string): void {
    const process = currentProcess();
    if (!process?.isAlive || !this.#processes.has(process)) return;
    this.ledger.world.root.run(() => this.onEvent?.(event));
  }

  async #request(process: Process, url: URL, init: RequestInit = {}): Promise<Response> {
    const { ledger, setup: { name } } = this;
    const event = `${init.method} ${decodeURIComponent(url.pathname)}`;
    const travel = () => {
      this.#emit(event);
      process.assertAlive();
      const isLostLookup = url.searchParams.get("view") === "info" &&
        ledger.fault("lost lookup", 0.3);
      if (!isLostLookup && !ledger.fault("lost request", 0.02)) return;
      ledger.trace(`${name} loses ${event}`);
      throw new TypeError("fetch failed", { cause: new Error("connection reset") });
    };
    const inspect = async (message: Response) => {
      const bytes = await message.bytes();
      const hasContent = /(secret|public) \d/.test(new TextDecoder().decode(bytes));
      ledger.check("transfer", !hasContent, `${name} needed ${event}`);
      return bytes;
    };
    ledger.hotName = event.split(`/api/files/${poolFolder}`)[1] ?? ledger.hotName;
    travel();
    if (this.isCursorExpired && url.searchParams.get("wait") === "0") {
      this.isCursorExpired = false;
      ledger.trace(`${name} has an expired cursor`);
      url.searchParams.set("cursor", "expired");
    }
    if (this.lacksReplay) url.searchParams.delete("replay");
    if (!ledger.allowsTransfers && init.body) {
      init = { ...init, body: await inspect(new Response(init.body)) };
    }
    if (ledger.fault("delayed request", 0.6)) await process.sleep(ledger.world.prng.int(500));
    await this.stall?.(event);
    // Other files are synced beside a slow transfer, whose request or response may be late.
    const linger = async () => {
      const isSlow = /^(PUT|GET|POST) .api.(files.|uploads)/.test(event) &&
        ledger.fault("slow transfer", 0.2);
      if (isSlow) await process.sleep(ledger.world.prng.int(7_000));
    };
    await linger();
    const own = process.fetch;
    process.fetch = undefined;
    const sent = fetch(url.href, init);
    process.fetch = own;
    const response = await sent;
    if (init.method === "GET") {
      this.requestedBytes += Number(response.headers.get("content-length"));
    }
    await this.stall?.(`response to ${event}`);
    await linger();
    init.signal?.throwIfAborted();
    travel();
    if (!ledger.allowsTransfers) await inspect(response.clone());
    return this.intercept?.(event) ?? response;
  }
}
