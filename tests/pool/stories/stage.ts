// The real side of stories: one pool, its clock, the secrets that steps have got, and the commands
// that they have sent. Each story begins with a copy of the same data folders. That costs a
// fraction of a new pool with new users, and lets every story use the same plain names.

import { cpSync, existsSync, rmSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../e2e/until.ts";
import { testToken } from "../../http/token_fetch.ts";
import { LocalPool } from "../local_pool.ts";
import { delaySockets } from "../socket_delay.ts";
import { MovedClock } from "./moved_clock.ts";

/** So small that 1 MiB of replaced files is a mass change. */
export const capacityBytes = 100 * 2 ** 20;
const capacity = `${capacityBytes / 2 ** 20}MiB`;
/** How far each node's clock is ahead of the clients'. The pool allows 30 seconds. */
const skewsMs = [0, 25_000, 5_000];

export class Stage {
  /** The latency added to traffic from other nodes to the first node. Applied by the next reset. */
  delayMs = 0;
  readonly pool: LocalPool;
  readonly clock = new MovedClock();
  /** Where the command line finds its files. */
  readonly folder: string;
  /** What a person would type to get here. */
  script: string[] = [];
  /** Secrets and ids by the shell variable that stands for them in the script. */
  #values = new Map([["TOKEN", testToken]]);
  /** The time after each step. A story overwrites those of the story before it. */
  readonly #times = new Map<number, number>();
  /** The largest difference between two nodes' clocks. Zero until reset() first skews them. */
  #skewMs = 0;
  #delay: Disposable | undefined;
  readonly #home = Deno.env.get("SKYRING_HOME");
  #saved: {
    readonly script: string[];
    readonly values: Map<string, string>;
    readonly aheadMs: number;
  } | undefined;

  private constructor(pool: LocalPool) {
    this.pool = pool;
    this.folder = join(pool.folder, "user");
    Deno.mkdirSync(this.folder);
    // `sync` records its disks in Skyring's home.
    Deno.env.set("SKYRING_HOME", join(this.folder, "home"));
    const flags = `--nodes ${pool.nodes.length} --capacity ${capacity}`;
    this.script.push(`# skyring cluster ${flags} --token "$TOKEN"`);
    // Stories have few files, and a job must still need several pages.
    for (const node of pool.nodes) node.overrides = { bulkPageSize: 2, backupFolder: this.folder };
    for (const [index, node] of pool.nodes.entries()) {
      const skewMs = skewsMs[index] ?? 0;
      node.aroundStart = (start) => this.clock.withSkew(skewMs, start);
      if (skewMs > 0) this.script.push(`# The clock of node ${index + 1} is ${skewMs} ms ahead.`);
      this.#values.set(`NODE${index + 1}`, node.url);
      this.script.push(`NODE${index + 1}=http://127.0.0.1:${7_000 + 2 * index}`);
    }
  }

  static async open(nodes: number): Promise<Stage> {
    return new Stage(
      await LocalPool.start({ nodes, dir: findRamDisk(), flags: [`--capacity=${capacity}`] }),
    );
  }

  #delayFirstNode(): void {
    const ports = this.pool.nodes.map(({ p2pPort }) => p2pPort);
    this.#delay?.[Symbol.dispose]();
    this.#delay = this.delayMs === 0
      ? undefined
      : delaySockets(this.delayMs, (socket) =>
        this.clock.skewOf(socket) === skewsMs[0] &&
        ports.some((port) => port === socket.localPort || port === socket.remotePort));
  }

  value(variable: string): string {
    return this.#values.get(variable) ?? "";
  }

  /** Keeps a value. `source` is the shell command that prints it. */
  remember(variable: string, { value, source }: { value: string; source: string }): void {
    this.#values.set(variable, value);
    this.script.push(`${variable}=$(${source})`);
  }

  /** Waits out the clock skew. @returns a time after all earlier changes, and before later ones */
  async pause(): Promise<number> {
    if (this.#skewMs > 0) {
      this.script.push(`sleep ${this.#skewMs / 1_000 + 1}`);
      this.clock.aheadMs += this.#skewMs + 1_000;
      await this.settled();
    }
    const at = Date.now();
    await until("the clock to move", () => Date.now() > at, { everyMs: 1 });
    return at;
  }

  /**
   * Records the time at which `step` ended. Changes by later steps always have later timestamps.
   * With `isExact`, first waits out the clock skew, so that no earlier change has a later one.
   */
  async markTime(step: number, { isExact }: { readonly isExact: boolean }): Promise<void> {
    this.#times.set(step, isExact ? await this.pause() : Date.now() - 1);
    this.script.push(`T${step}=$(date +%s%3N)`);
  }

  /** The time after a step, in milliseconds since the epoch. */
  timeOf(step: number): string {
    const at = String(this.#times.get(step));
    this.#values.set(`T${step}`, at);
    return at;
  }

  /** Makes a worker of each running node take its next turn at once. */
  async wake(worker: string): Promise<void> {
    for (const node of this.pool.running) {
      for (const verb of ["pause", "resume"]) {
        await node.json(`/api/workers/${worker}/${verb}`, { method: "POST" });
      }
    }
  }

  /** Words as a shell needs them, with variables in the place of their values. */
  quoted(words: readonly string[]): string {
    const whole = words.join(" ");
    const values = [...this.#values].filter(([, value]) => whole.includes(value))
      .sort(([, one], [, other]) => other.length - one.length);
    return words.map((word) => {
      const text = values.reduce(
        (text, [name, value]) => text.replaceAll(value, `\${${name}}`),
        word,
      )
        .replace(/\$\{(\w+)\}(?!\w)/g, "$$$1");
      if (/^[\w@%+=:,./$-]+$/.test(text)) return text;
      return text.includes("$") ? `"${text.replaceAll('"', '\\"')}"` : `'${text}'`;
    }).join(" ");
  }

  /** Makes the present state the one that `reset()` goes back to. */
  async save(): Promise<void> {
    await this.#stopAll();
    for (const { folder } of this.pool.nodes) {
      cpSync(folder, `${folder}.saved`, { recursive: true });
    }
    this.#saved = { script: this.script, values: this.#values, aheadMs: this.clock.aheadMs };
  }

  async reset(): Promise<void> {
    await this.#stopAll();
    for (const { folder } of this.pool.nodes) {
      rmSync(folder, { recursive: true });
      cpSync(`${folder}.saved`, folder, { recursive: true });
    }
    rmSync(this.folder, { recursive: true });
    Deno.mkdirSync(this.folder);
    this.script = [...this.#saved?.script ?? []];
    this.#values = new Map(this.#saved?.values);
    this.clock.aheadMs = this.#saved?.aheadMs ?? 0;
    this.#skewMs = Math.max(...skewsMs.slice(0, this.pool.nodes.length));
    this.#delayFirstNode();
    await Promise.all(this.pool.nodes.map((node) => node.start()));
    await this.settled();
  }

  /** Waits until each running node takes changes and has all names, as after a jump of time. */
  async settled(): Promise<void> {
    await this.pool.formed();
    for (const node of this.pool.running) {
      const accepts = async (path: string, init?: RequestInit) => {
        const answer = await node.fetch(path, init);
        await answer.body?.cancel();
        return answer.ok;
      };
      const isSettled = async () =>
        await accepts("/api/kv/probe", { method: "PUT", body: "" }) &&
        await accepts("/api/backup/records?limit=1");
      await until(`${node.name} to settle`, isSettled, { detail: () => this.pool.logs() });
    }
  }

  async #stopAll(): Promise<void> {
    await Promise.all(this.pool.nodes.map((node) => node.stop()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.pool[Symbol.asyncDispose]();
    this.clock[Symbol.dispose]();
    this.#delay?.[Symbol.dispose]();
    if (this.#home === undefined) Deno.env.delete("SKYRING_HOME");
    else Deno.env.set("SKYRING_HOME", this.#home);
  }
}

/**
 * Returns the path of a RAM disk, which makes fsync cheap; stories simulate no power loss. Returns
 * undefined if the RAM disk is missing or too small, like Docker's default of 64 MB.
 */
function findRamDisk(): string | undefined {
  const { bavail = 0, bsize = 0 } = existsSync("/dev/shm") ? statfsSync("/dev/shm") : {};
  return bavail * bsize > 4e9 ? "/dev/shm" : undefined;
}
