// The real side of stories: one pool, its clock, the secrets that steps have got, and the commands
// that they have sent. Each story begins with a copy of the same data folders. That costs a
// fraction of a new pool with new users, and lets every story use the same plain names.

import { waitFor } from "../../../shared/peer/wait.ts";
import { join } from "node:path";
import { until } from "../../e2e/until.ts";
import { testToken } from "../../http/token_fetch.ts";
import { Judgments } from "../../judgments.ts";
import { LocalPool, type SavedPool } from "../local_pool.ts";
import { currentProcess, type World } from "../../sim/world/world.ts";
import { applyConditions } from "./conditions.ts";
import { checkNames, poolCheckNames } from "./judged.ts";

/** So small that 1 MiB of replaced files is a mass change. */
export const capacityBytes = 100 * 2 ** 20;
/** The nodes' hybrid clocks differ by less than the delay of a message. */
const deliveryMsMax = 100;
const capacity = `${capacityBytes / 2 ** 20}MiB`;
const flags = [`--capacity=${capacity}`];

export class Stage {
  /** The least latency of the first node. Applied by the next reset. */
  delayMs = 0;
  pool: LocalPool;
  readonly world: World;
  /** What the checks of all stories so far have judged. */
  readonly judgments: Judgments<string>;
  /** The content of each CID that this story has read. */
  readonly contents = new Map<string, string>();
  /** What a person would type to get here. */
  script: string[] = [];
  /** Secrets and ids by the shell variable that stands for them in the script. */
  #values = new Map([["TOKEN", testToken]]);
  /** The time after each step. A story overwrites those of the story before it. */
  readonly #times = new Map<number, number>();
  readonly #home = Deno.env.get("SKYRING_HOME");
  #saved: { script: string[]; values: Map<string, string>; pool: SavedPool } | undefined;

  private constructor(pool: LocalPool) {
    this.pool = pool;
    this.judgments = new Judgments([...checkNames, ...pool.nodes.length > 1 ? poolCheckNames : []]);
    this.world = pool.node(0).machine.world;
    this.#createUserFolder();
    this.script.push(`# skyring cluster --nodes ${pool.nodes.length} ${flags} --token "$TOKEN"`);
    for (const [index, node] of pool.nodes.entries()) {
      this.#values.set(`NODE${index + 1}`, node.url);
      this.script.push(`NODE${index + 1}=http://127.0.0.1:${7_000 + 2 * index}`);
    }
  }

  /**
   * Starts a pool in the current world, which it resets: no story may depend on what ran before.
   */
  static async open(nodes: number): Promise<Stage> {
    currentProcess()?.world.reset(-nodes);
    return new Stage(await LocalPool.form({ nodes, flags }));
  }

  /** Where the command line finds its files. */
  get folder(): string {
    return join(this.pool.folder, "user");
  }

  #createUserFolder(): void {
    Deno.mkdirSync(this.folder);
    // `sync` records its disks in Skyring's home.
    Deno.env.set("SKYRING_HOME", join(this.folder, "home"));
  }

  value(variable: string): string {
    return this.#values.get(variable) ?? "";
  }

  /** Keeps a value. `source` is the shell command that prints it. */
  remember(variable: string, { value, source }: { value: string; source: string }): void {
    this.#values.set(variable, value);
    this.script.push(`${variable}=$(${source})`);
  }

  /** Returns a time after all earlier changes, and before later ones. */
  async pause(): Promise<number> {
    if (this.pool.nodes.length > 1) {
      // The client's clock may be behind the pool's, so read the time from a change.
      await this.settled();
      const probe = await this.pool.running.at(-1)?.json("/api/kv/probe", {
        method: "PUT",
        body: "",
      });
      await waitFor(deliveryMsMax);
      return probe.modifiedAt;
    }
    const at = Date.now();
    await until("the clock to move", () => Date.now() > at, { everyMs: 1 });
    return at;
  }

  /**
   * Records the time at which `step` ended. Changes by later steps always have later timestamps.
   * With `isExact`, no earlier change has a later one either.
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
    this.#saved = { script: this.script, values: this.#values, pool: await this.pool.save() };
  }

  /** Restarts the world from the saved state, under the conditions that `seed` chooses. */
  async reset(seed: number): Promise<void> {
    const { script, values, pool } = this.#saved;
    this.pool = LocalPool.restore(pool, seed);
    this.#createUserFolder();
    for (const node of this.pool.nodes) {
      // Stories have few files, and a job must still need several pages.
      node.overrides = { bulkPageSize: 2, backupFolder: this.folder };
    }
    this.script = [...script, ...applyConditions(this.pool, { delayMs: this.delayMs })];
    this.#values = new Map(values);
    this.contents.clear();
    await Promise.all(this.pool.nodes.map((node) => node.start()));
    await this.settled();
  }

  /** Waits until each running node takes changes and has all names, as after a jump of time. */
  async settled(): Promise<void> {
    await this.pool.settled();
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

  async [Symbol.asyncDispose](): Promise<void> {
    await this.pool[Symbol.asyncDispose]();
    if (this.#home === undefined) Deno.env.delete("SKYRING_HOME");
    else Deno.env.set("SKYRING_HOME", this.#home);
  }
}
