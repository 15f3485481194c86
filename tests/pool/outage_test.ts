// The stages of an outage on every node's pages, compared with the copies that really exist.

import assert from "node:assert/strict";
import { store } from "../e2e/content.ts";
import { until } from "../e2e/until.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { reactionMs, within } from "./deadlines.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";

const flags = ["--zone=desk", "--grace=10s"];

const pageOf = async (node: LocalNode, path: string) => await (await node.fetch(path)).text();
const textOf = (html = "") => html.replace(/<[^>]+>/g, " ").replace(/\s+/g, " ").trim();
const wordOf = (html: string) => /role="status"[^>]*>([^<]*)</.exec(html)?.[1] ?? "";
const headlineOf = async (node: LocalNode) =>
  textOf(/<div class="health".*?<\/div>/s.exec(await pageOf(node, "/ui/part/overview"))?.[0]);

/** Follows the header of every running node, and checks each "Healed" against the holders. */
class Dashboards {
  /** The words that each node has shown, without repetitions. */
  readonly words = new Map<string, string[]>();
  readonly #pool: LocalPool;
  readonly #copies = new Map<string, number>();

  constructor(pool: LocalPool) {
    this.#pool = pool;
  }

  async store(prefix: string, count: number): Promise<void> {
    for (let index = 0; index < count; index++) {
      await store(this.#pool.node(0), `${prefix}/${index}`, `${prefix} ${index}`.repeat(2_000));
      this.#copies.set(`${prefix}/${index}`, 3);
    }
  }

  async storeWide(name: string, copies: number): Promise<void> {
    const init = { method: "PUT", body: name.repeat(2_000) };
    await this.#pool.node(0).json(`/api/files/${name}?replicas=${copies}`, init);
    this.#copies.set(name, copies);
  }

  /** Waits until all of `nodes` show the word. */
  async reach(word: string, nodes = this.#pool.running): Promise<void> {
    await until(`"${word}"`, async () => {
      for (const node of this.#pool.running) await this.#read(node);
      return nodes.every(({ name }) => this.words.get(name)?.at(-1) === word);
    }, { everyMs: 250, detail: () => JSON.stringify([...this.words]) });
  }

  async #read(node: LocalNode): Promise<void> {
    const word = wordOf(await pageOf(node, "/ui/part/state"));
    const words = this.words.get(node.name) ?? [];
    if (word === words.at(-1)) return;
    this.words.set(node.name, [...words, word]);
    if (word !== "Healed") return;
    const running = this.#pool.running.map(({ running }) => running.id);
    for (const [name, copies] of this.#copies) {
      const { items } = await node.json(`/api/files/${name}?view=blocks`);
      assert.ok(items.length > 0, name);
      for (const { holders } of items) {
        const real = holders.filter((id: string) => running.includes(id)).length;
        assert.ok(real >= copies, `${node.name} says "Healed", but ${name} has ${real} copies`);
      }
    }
  }
}

/** Orders a drill. A simulated node leaves the exit of its process to the test. */
async function kill(victim: LocalNode, { through }: { readonly through: LocalNode }) {
  const { id, exited } = victim.running;
  await through.json(`/api/nodes/${id}/kill?force=1`, { method: "POST" });
  const acknowledgement = await headlineOf(through);
  assert.equal(await exited, "killed");
  victim.kill();
  return acknowledgement;
}

simulatedTest("every node shows a drill as Waiting, Repairing and Healed", async () => {
  await using pool = await LocalPool.start({ nodes: 4, flags });
  const [first, second] = [pool.node(0), pool.node(1)];
  const dashboards = new Dashboards(pool);
  await dashboards.store("docs", 16);
  await dashboards.reach("Healthy");
  const steps = await pageOf(first, "/ui/part/overview");
  assert.match(steps, /Add a second machine.*href="\/ui\/network">Open to my network/s);
  assert.equal(first.look().health.status, "warning", "only the dashboard calls it a step");

  dashboards.words.clear();
  const acknowledgement = await kill(pool.node(3), { through: first });
  assert.match(acknowledgement, /^Waiting You killed n3\. Repair starts in 1\d s/);
  await dashboards.reach("Waiting");
  assert.match(await headlineOf(second), /You killed n3/);
  const files = await pageOf(second, "/ui/files");
  assert.match(files, /<title>Waiting · .*rel="icon" href="data:image\/svg/s);
  await dashboards.reach("Healed");
  for (const { name } of pool.running) {
    assert.match(dashboards.words.get(name)?.join() ?? "", /Waiting,(Repairing,)?Healed$/);
  }
  assert.match(
    await headlineOf(second),
    /^Healed Every file has 3 copies again\. You killed n3\. The missing copies of \d+ blocks/,
  );

  // Three nodes are left, so the next failure cannot heal until its node returns.
  const { expelled } = first.look().health;
  pool.node(2).kill();
  const isReplaced = () => pool.running.every((node) => node.look().outage?.stage !== "healed");
  await within(reactionMs, until("the end of Healed", isReplaced));
  await dashboards.reach("Cannot heal");
  await dashboards.store("meanwhile", 4);
  await until("the removal", () => first.look().health.expelled.length > expelled.length);
  assert.match(await headlineOf(first), /2 nodes cannot hold 3 copies\..* Start n\d…$/);
  await pool.node(2).start([`--join=${first.url}`]);
  await dashboards.reach("Healed", [first, second]);
  assert.match(await headlineOf(first), /n2 is back/);
});

simulatedTest("overlapping failures heal together, once every file has its copies", async () => {
  await using pool = await LocalPool.start({ nodes: 5, flags });
  const first = pool.node(0);
  const dashboards = new Dashboards(pool);
  await dashboards.store("docs", 10);
  await dashboards.storeWide("wide", 5);
  await dashboards.reach("Healthy");
  pool.node(4).kill();
  await dashboards.reach("Cannot heal");
  assert.match(await headlineOf(first), /Some files need 5 nodes, and the pool has 4/);

  await pool.node(3).stop();
  await dashboards.reach("Waiting");
  assert.match(
    await headlineOf(first),
    /n3 is stopped\. Repair starts in 7 days ?\. n4 was removed/,
  );
  await dashboards.store("meanwhile", 6);
  for (const index of [3, 4]) await pool.node(index).start([`--join=${first.url}`]);
  await dashboards.reach("Healed", pool.nodes.slice(0, 3));
  assert.match(await headlineOf(first), /n4 and n3 are back/);
});
