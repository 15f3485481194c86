// Random orders of clock steps, restarts, reboots and new disks. No node may believe a wrong time
// while any member knows better, and every node must believe the true time in the end.

import assert from "node:assert/strict";
import { createPrng, type Prng } from "../../shared/base/prng.ts";
import { repetitions } from "../repetitions.ts";
import { testSeed } from "../seed.ts";
import { ClockNode, ClockPool, type Host } from "./clock_pool.ts";

const [minute, hour, day] = [60_000, 3_600_000, 86_400_000];
const wrongMs = 45 * day;

/** One random story. Its model imports no product code. */
class Story {
  readonly pool = new ClockPool();
  readonly log: string[] = [];
  /** The nodes that ran while their clock was set ahead, or met a right clock with a wrong one. */
  readonly knowers = new Set<ClockNode>();
  /** Whether nobody could tell the wrong time from a holiday. */
  isExcused = false;
  judged = 0;

  constructor(readonly prng: Prng) {
    const { pool } = this;
    const hosts = Array.from({ length: 1 + prng.int(4) }, (_, index) => (
      { skewMs: 0, bootedAt: pool.trueMs - (index + 1) * day, boots: 0 }
    ));
    const containers = Array.from({ length: prng.int(2) + +(hosts.length === 1) }, () => hosts[0]);
    for (const [index, host] of [...hosts, ...containers].entries()) {
      const uptimeOffsetMs = index < hosts.length ? 0 : prng.int(2) * index * hour;
      const options = { id: `n${index}`, host, uptimeOffsetMs };
      pool.nodes.push(new ClockNode(pool, options));
      this.log.push(`n${index} on host ${hosts.indexOf(host)}`);
    }
  }

  nodesOn(host: Host): ClockNode[] {
    return this.pool.nodes.filter(({ options }) => options.host === host);
  }

  /** Lets time pass. The running nodes then compare their clocks in a random order. */
  async pass(ms: number): Promise<void> {
    this.pool.trueMs += ms;
    for (const node of this.prng.shuffle(this.pool.running)) {
      await node.compare();
      const meetsRight = this.pool.running.some((other) => other.wall() < node.wall());
      if (meetsRight) this.knowers.add(node);
      this.judge(node);
    }
  }

  judge(node: ClockNode): void {
    const { nodes, running, trueMs } = this.pool;
    const isWrong = (one: ClockNode) => one.wall() > trueMs;
    const hosts = new Set(nodes.map(({ options }) => options.host));
    this.isExcused ||= hosts.size > 1 && this.knowers.size === 0 &&
      running.length === nodes.length && nodes.every(isWrong);
    if (this.isExcused || !node.mayDelete || running.length * 2 <= nodes.length) return;
    if (isWrong(node)) this.judged++;
    for (const time of [node.clock.trusted(), node.clock.strict()]) {
      assert.ok(time <= trueMs, `${node.options.id} believes a wrong time`);
    }
  }

  async stop(node: ClockNode): Promise<void> {
    if (node.clock) await node.stop({ crashes: this.prng.chance(0.5) });
  }

  async reboot(host: Host, skewMs: number): Promise<void> {
    for (const node of this.nodesOn(host)) await this.stop(node);
    Object.assign(host, { skewMs, bootedAt: this.pool.trueMs, boots: host.boots + 1 });
    if (skewMs === 0) { for (const node of this.nodesOn(host)) this.knowers.delete(node); }
  }

  setClock(host: Host, skewMs: number): void {
    for (const node of this.nodesOn(host)) {
      if (skewMs === 0) this.knowers.delete(node);
      else if (node.clock && host.skewMs === 0) this.knowers.add(node);
    }
    host.skewMs = skewMs;
  }

  async playEvent(): Promise<void> {
    const { prng, pool } = this;
    const node = prng.pick(pool.nodes);
    const { id, host } = node.options;
    const skewMs = prng.chance(0.85) ? wrongMs : 0;
    const event = prng.pick(["set", "stop", "reboot", "reboot", "start", "start", "new disk"]);
    this.log.push(`${event} ${id} ${skewMs / day}`);
    if (event === "set") this.setClock(host, skewMs);
    if (event === "stop") await this.stop(node);
    if (event === "reboot") await this.reboot(host, skewMs);
    // A new folder joins through all other nodes. It takes its own first time on trust, so only
    // one clock is ever wrong from the start.
    if (event === "new disk" && pool.running.length === pool.nodes.length && this.#mayReplace) {
      this.#mayReplace = false;
      await this.stop(node);
      node.saved = undefined;
      this.knowers.delete(node);
    }
    const starts = event === "reboot" ? prng.chance(0.7) : event !== "stop" && event !== "set";
    if (starts && !node.clock) node.start();
    await this.pass(minute + prng.int(10 * minute));
  }

  #mayReplace = true;

  async startAll(): Promise<void> {
    for (const node of this.prng.shuffle(this.pool.nodes)) {
      if (!node.clock) node.start();
      await this.pass(minute);
    }
    await this.pass(minute);
  }

  assertAllBelieve(when: string): void {
    for (const { clock, options } of this.pool.nodes) {
      assert.equal(clock.trusted(), this.pool.trueMs, `${options.id} still waits ${when}`);
    }
  }
}

/** All machines are off for weeks, and come back with the true time. */
async function takeHoliday(story: Story): Promise<void> {
  const { pool } = story;
  const hosts = new Set(pool.nodes.map(({ options }) => options.host));
  for (const node of pool.nodes) await story.stop(node);
  pool.trueMs += 20 * day;
  for (const host of hosts) {
    await story.reboot(host, 0);
    pool.trueMs += minute;
  }
  story.log.push("holiday");
  await story.startAll();
  if (hosts.size > 1) story.assertAllBelieve("after a holiday");
}

async function play(story: Story): Promise<void> {
  await story.startAll();
  await story.pass(day);
  if (story.prng.chance(0.3)) await takeHoliday(story);
  // Together they take less than the day after which a node believes any time.
  for (let events = 0; events < 30; events++) await story.playEvent();
  // An excused pool has believed the wrong time, so its evidence needs a day to recover.
  for (const { options } of story.pool.nodes) story.setClock(options.host, 0);
  story.log.push("all clocks are corrected");
  await story.startAll();
  for (let hours = 0; hours < 26; hours += 2) await story.pass(2 * hour);
  story.assertAllBelieve("after a day with the true time");
}

Deno.test("no order of clock steps and restarts makes a node believe a wrong time", async () => {
  let [judged, excused] = [0, 0];
  const count = repetitions({ gate: 150, exhaustive: 3_000 });
  for (let seed = testSeed() * count; seed < (testSeed() + 1) * count; seed++) {
    const story = new Story(createPrng(seed));
    await play(story).catch((cause) => {
      throw new Error(`story ${seed}:\n${story.log.join("\n")}`, { cause });
    });
    judged += story.judged;
    excused += +story.isExcused;
  }
  assert.ok(judged > 10 * count && excused < count / 3, `${judged} judged, ${excused} excused`);
});
