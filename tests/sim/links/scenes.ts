// Uploads on modelled links. forwarding_test.ts judges them, and main.ts prints their figures.

import { MiB } from "../../../shared/base/limits.ts";
import { createPrng } from "../../../shared/base/prng.ts";
import { simulateClock } from "../world/clock.ts";
import { Overrides } from "../world/overrides.ts";
import { World } from "../world/world.ts";
import { delay, type SiteLink } from "./fluid_network.ts";
import { type Fault, LinkPool, type product } from "./link_pool.ts";

const MB = 1e6;
/** Each seed changes the rates a little, so that no result depends on a coincidence of times. */
const rateSpread = 0.08;

/** A pool's links and a workload. A first upload of a quarter of `bytes` is not measured. */
export interface Scene {
  /** The downlink and uplink of each site in Mbit/s, the entry first. */
  readonly links: readonly (readonly [down: number, up: number])[];
  /** The size of each file. By default 40 MB. */
  readonly bytes?: number;
  readonly files?: number;
  readonly atOnce?: number;
  readonly roundTripMs?: number;
  readonly queueMs?: number;
  /** Skips the first upload. */
  readonly isCold?: boolean;
  /** What node 1 suffers from, from the start or so long after the measured upload began. */
  readonly fault?: { readonly kind: Fault; readonly afterMs?: number };
  /** New links for node 1, so long after the measured upload began. */
  readonly change?: { readonly down: number; readonly up: number; readonly afterMs: number };
}

/** What one run measured. */
export interface Outcome {
  readonly ms: number;
  /** The fewest copies of a block in any answer. */
  readonly least: number;
  /** The bytes that each site sent, per byte uploaded. */
  readonly sent: readonly number[];
  readonly orders: number;
}

const equal = (count: number, mbit = 20) => Array(count).fill([mbit, mbit]) as Scene["links"];
const office: Scene["links"] = [[100, 100], [16, 2], [16, 2]];
const home: Scene["links"] = [[50, 10], [100, 100], [16, 2]];
const faulty = (kind: Fault, afterMs?: number, links = equal(3)): Scene => ({
  links,
  fault: { kind, afterMs },
});

/** Scenes in which the entry's uplink is the limit, and the owners can pass blocks on. */
export const gainingScenes = {
  equal: { links: equal(3) },
  five: { links: equal(5) },
  home: { links: home, bytes: 20 * MB },
  photos: { links: equal(3), bytes: 4 * MB, files: 24, atOnce: 4 },
  far: { links: equal(3), roundTripMs: 150 },
  bloated: { links: equal(3), queueMs: 400 },
  narrow: { links: equal(3, 4) },
  wide: { links: equal(3, 100), bytes: 100 * MB },
  "old owner": faulty("old"),
  "relayed owner": faulty("relayed"),
} satisfies Record<string, Scene>;

/** Scenes in which forwarding cannot gain much, and must not cost. */
export const neutralScenes = {
  cold: { links: equal(3), bytes: 10 * MB, isCold: true },
  office: { links: office, bytes: 20 * MB },
  "office, long": { links: office, bytes: 100 * MB },
  "office, photos": { links: office, bytes: 4 * MB, files: 24, atOnce: 4 },
  "office, fast homes": { links: [[100, 100], [20, 20], [20, 20]] },
  "slow owner": { links: [[100, 100], [20, 20], [4, 4]], bytes: 20 * MB },
  "slow owner, photos": { links: [[100, 100], [20, 20], [4, 4]], bytes: 4 * MB, files: 10 },
  "slow owner, shared": { links: [[20, 20], [20, 20], [4, 4]] },
  "slower owner": { links: [[100, 100], [20, 20], [12, 12]], bytes: 100 * MB },
  "slower owner, shared": { links: [[20, 20], [20, 20], [7, 7]], bytes: 100 * MB },
  "two thirds as fast": { links: [[20, 20], [20, 20], [13, 13]], bytes: 100 * MB },
  "half as fast": { links: [[20, 20], [20, 20], [11, 11]], bytes: 100 * MB },
  "slow one of five": { links: [...equal(4), [3, 3]] },
  "homes only": { links: [[50, 10], [16, 2], [16, 2]], bytes: 20 * MB },
  "weak uplinks": { links: [[20, 20], [50, 6], [50, 6]] },
  "one block": { links: equal(3), bytes: MiB, files: 12 },
  "two blocks": { links: equal(3), bytes: 2 * MiB, files: 12 },
  gigabit: { links: equal(3, 1_000), bytes: 100 * MB },
} satisfies Record<string, Scene>;

/** Scenes in which a source fails while it is forwarding. */
export const faultyScenes = {
  dies: faulty("dead", 4_000),
  "dies, five": faulty("dead", 4_000, equal(5)),
  freezes: faulty("frozen", 4_000),
  "freezes, five": faulty("frozen", 4_000, equal(5)),
  lies: faulty("lying", 3_000),
  "cut off": faulty("mute", 3_000),
  "cut off, home": faulty("mute", 3_000, home),
  "cut off, narrow": faulty("mute", 12_000, [[50, 3], [100, 100], [16, 1]]),
  "fills up": faulty("full", 3_000),
  "uplink collapses": { links: equal(3), change: { down: 20, up: 1, afterMs: 3_000 } },
  "link collapses": { links: equal(3), change: { down: 3, up: 3, afterMs: 3_000 } },
} satisfies Record<string, Scene>;

/** Runs a scene in virtual time. @throws if an upload fails, or an invariant is violated */
export async function runScene(
  scene: Scene,
  options: { seed: number; forwards: boolean; parts?: typeof product },
): Promise<Outcome> {
  const { bytes = 40 * MB, files = 1, atOnce = 1, roundTripMs = 30, queueMs = 60 } = scene;
  const prng = createPrng(-options.seed);
  const about = (mbit: number) => mbit * prng.between(1 - rateSpread, 1 + rateSpread);
  const sites = scene.links.map(([down, up]): SiteLink => (
    { downMbit: about(down), upMbit: about(up), queueMs, delayMs: roundTripMs / 4 }
  ));
  using overrides = new Overrides();
  simulateClock(overrides);
  return await new World().run(async () => {
    const pool = new LinkPool(sites, options);
    if (scene.fault && scene.fault.afterMs === undefined) pool.inject(1, scene.fault.kind);
    if (!scene.isCold) await pool.upload(Math.min(10 * MB, bytes * files / 4));
    await delay(3_000);
    schedule(scene, pool);
    const [startedAt, before] = [performance.now(), [...pool.network.sentBytes]];
    let [least, left] = [Infinity, files];
    await Promise.all(Array.from({ length: atOnce }, async () => {
      while (left-- > 0) {
        const copies = await pool.upload(bytes);
        least = Math.min(least, copies);
      }
    }));
    const sent = pool.network.sentBytes.map((now, at) => (now - before[at]) / (files * bytes));
    return { ms: performance.now() - startedAt, least, sent, orders: pool.orders };
  });
}

function schedule({ fault, change }: Scene, pool: LinkPool): void {
  if (fault?.afterMs !== undefined) setTimeout(() => pool.inject(1, fault.kind), fault.afterMs);
  if (change === undefined) return;
  setTimeout(() => {
    Object.assign(pool.network.sites[1], { downMbit: change.down, upMbit: change.up });
    pool.network.update();
  }, change.afterMs);
}
