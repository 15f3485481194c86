// The office of the campaign: its machines, calendar and daily work, and a model of its files.

import assert from "node:assert/strict";
import { join } from "node:path";
import { waitFor } from "../../../shared/peer/wait.ts";
import { until } from "../../e2e/until.ts";
import { testToken } from "../../http/token_fetch.ts";
import type { World } from "../../sim/world/world.ts";
import { type LocalNode, LocalPool } from "../local_pool.ts";
import { runVerb } from "../local_verbs.ts";
import { askBy } from "../../http/html_forms.ts";
import { startBackup, testTarget } from "../backup_setup.ts";

export const dayMs = 86_400_000;
export const copies = 3;
/** Every file has this size, which tells its block from those of internal records. */
export const fileBytes = 5_003;
/** Each day of the calendar begins at 09:00 UTC. */
const morningMs = 9 * 3_600_000;

export class Office {
  /** The content of each current file. No two are equal. */
  readonly files = new Map<string, string>();
  readonly replaced: { name: string; at: number; isDeleted: boolean }[] = [];
  /** Contents that every node stores and nobody reads, so only a scrub finds damage in them. */
  readonly archive: string[] = [];
  /** The pool's members. The first is the server, and the last is the desktop. */
  readonly nodes: LocalNode[] = [];
  readonly #firstDayAt = Date.now() + morningMs;
  #contents = 0;
  #rounds = 0;

  constructor(readonly world: World, readonly pool: LocalPool) {}

  static async open(world: World, nodes: number): Promise<Office> {
    const pool = new LocalPool(await Deno.makeTempDir({ prefix: "skyring-years-" }), []);
    const office = new Office(world, pool);
    for (let at = 0; at < nodes; at++) {
      office.nodes.push(await pool.add([`--zone=z${at}`, `--backup-folder=${pool.folder}`]));
    }
    await pool.settled({ membersOnly: true });
    await office.run("settings set grace 4d");
    for (let at = 0; at < 8; at++) office.archive.push(await office.put(`archive/${at}`, nodes));
    await office.put("project-0/plan");
    await office.#scheduleBackup();
    return office;
  }

  get server(): LocalNode {
    return this.nodes[0];
  }

  get desktop(): LocalNode {
    return this.nodes.at(-1);
  }

  get today(): number {
    return (Date.now() - this.#firstDayAt) / dayMs;
  }

  /**
   * Moves the clocks to that day. The skipped time fires no timers, so this gives some workers a
   * turn instead of waiting for it. They still decide for themselves whether anything is due.
   */
  async skipTo(day: number, workers: readonly string[] = []): Promise<void> {
    assert.ok(day > this.today);
    this.world.epochMs += Math.round((day - this.today) * dayMs);
    await waitFor(1_500);
    for (const node of this.pool.running) {
      for (const worker of ["catalog sync", ...workers]) {
        await node.json(`/api/workers/${worker}/resume`, { method: "POST" });
      }
    }
    await waitFor(500);
    await until(
      "the clocks to be accepted",
      () => this.pool.running.every((node) => node.look().isReady),
    );
  }

  async run(line: string): Promise<void> {
    const { folder } = this.pool;
    const words = line.split(" ").map((word) => word.replace(/^\.\//, `${folder}/`));
    const { code, text } = await runVerb(words, { url: this.server.url, token: testToken, folder });
    assert.equal(code, 0, `skyring ${line}: ${text}`);
  }

  async put(name: string, replicas = copies): Promise<string> {
    const body = this.#newContent(name);
    await this.#anyNode().json(`/api/files/${name}?replicas=${replicas}`, { method: "PUT", body });
    return body;
  }

  async remove(name: string): Promise<void> {
    this.files.delete(name);
    this.replaced.push({ name, at: Date.now(), isDeleted: true });
    await this.#anyNode().json(`/api/files/${name}`, { method: "DELETE" });
  }

  /** One round of changes, which leaves the amount of current data unchanged. */
  async work(): Promise<void> {
    const round = this.#rounds++;
    await this.put("work/sheet");
    await this.put(`work/letter-${round}`);
    if (round >= 2) await this.remove(`work/letter-${round - 2}`);
  }

  /** A link that expires, an upload that is abandoned, and a request that is refused. */
  async leaveLitter(): Promise<void> {
    const expires = Date.now() + 7 * dayMs;
    await this.#post("/api/links", { kind: "files", names: ["work/sheet"], expires });
    await this.#post("/api/parts", { name: `abandoned-${this.#rounds}` });
    const refused = await this.server.fetch(`/api/files/none-${this.#rounds}`, {
      method: "DELETE",
    });
    assert.equal(refused.status, 404, await refused.text());
  }

  async renameProject(from: number): Promise<void> {
    const move = { from: `project-${from}/`, to: `project-${from + 1}/` };
    await this.#post("/api/moves", move);
    this.files.set(`${move.to}plan`, this.files.get(`${move.from}plan`));
    this.files.delete(`${move.from}plan`);
  }

  /** The laptop returns with an edit, and syncs `work/`. */
  async syncLaptop(): Promise<void> {
    const folder = join(this.pool.folder, "laptop");
    await Deno.mkdir(folder, { recursive: true });
    await Deno.writeTextFile(join(folder, "notes"), this.#newContent("work/notes"));
    await this.run("sync --once ./laptop work");
  }

  /** Shuts a machine down or cuts its power, at random. */
  async switchOff(node: LocalNode): Promise<void> {
    if (this.world.prng.int(2) === 0) await node.stop();
    else node.machine.cutPower();
  }

  async switchAllOn(): Promise<void> {
    const stopped = this.nodes.filter(({ isRunning }) => !isRunning);
    for (const [at, node] of this.world.prng.shuffle(stopped).entries()) {
      // Machines that boot in the same second confirm no time for each other. They would need a day
      // of running time for each skip, which the campaign does not simulate.
      if (at > 0) await waitFor(3_000);
      await node.start();
    }
    await this.pool.settled({ membersOnly: true });
  }

  /** Sets these clocks 4 to 54 days ahead for a minute, and then corrects them. */
  async jumpClocks(nodes: readonly LocalNode[]): Promise<void> {
    const aheadMs = (4 + this.world.prng.int(2) * 40 + this.world.prng.int(11)) * dayMs;
    for (const { machine } of nodes) machine.skewMs = aheadMs;
    await waitFor(60_000);
    for (const { machine } of nodes) machine.skewMs = 0;
    await Promise.all(nodes.map((node) => node.restartOnRequest()));
    await this.pool.settled({ membersOnly: true });
  }

  /** Follows the manual's steps for a dead disk. */
  async replaceDisk(): Promise<void> {
    const { machine, name } = this.nodes[1];
    machine.cutPower();
    await until(
      "the failure",
      () => this.server.look().nodes.some(({ state }) => state === "dead"),
    );
    await this.run(`forget ${name}`);
    this.nodes[1] = await this.pool.add(["--zone=z1"]);
    await this.pool.settled({ membersOnly: true });
    await waitFor(10_000);
  }

  #newContent(name: string): string {
    if (this.files.has(name)) this.replaced.push({ name, at: Date.now(), isDeleted: false });
    const content = `content ${this.#contents++} `.padEnd(fileBytes, "text ");
    this.files.set(name, content);
    return content;
  }

  #anyNode(): LocalNode {
    return this.world.prng.shuffle(this.pool.running)[0];
  }

  #post(path: string, body: object) {
    const headers = { "content-type": "application/json" };
    return this.server.json(path, { method: "POST", headers, body: JSON.stringify(body) });
  }

  async #scheduleBackup(): Promise<void> {
    const ask = askBy((path, init) => this.server.fetch(path, init));
    const page = await testTarget(ask, { target: "vault", everyMs: 7 * dayMs });
    const { key } = await startBackup(ask, page);
    await Deno.writeTextFile(join(this.pool.folder, "key"), key);
  }
}
