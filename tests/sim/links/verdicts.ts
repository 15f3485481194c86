// What forwarding must achieve in a scene, compared with the same uploads without orders.

import assert from "node:assert/strict";
import { quantile } from "../../bench/report.ts";
import type { product } from "./link_pool.ts";
import { faultyScenes, gainingScenes, neutralScenes, runScene, type Scene } from "./scenes.ts";

/** All scenes by name. */
export const scenes: Readonly<Record<string, Scene>> = {
  ...gainingScenes,
  ...neutralScenes,
  ...faultyScenes,
};

const [speedUpMin, gainMin, uplinkCopiesMax] = [0.95, 1.4, 1.2];
/** Half of this scene's short upload passes before both routes are known. */
const homeCopiesMax = 1.4;

/** Runs a scene with and without orders, for the seeds from 1 to `seeds`. */
export async function compare(
  name: string,
  { seeds, parts }: { readonly seeds: number; readonly parts?: typeof product },
) {
  const runs = [];
  for (let seed = 1; seed <= seeds; seed++) {
    const direct = await runScene(scenes[name], { seed, forwards: false });
    const forwarded = await runScene(scenes[name], { seed, forwards: true, parts });
    runs.push({ ...forwarded, seed, direct, speedUp: direct.ms / forwarded.ms });
  }
  return runs;
}

/** @throws if forwarding costs copies or time in this scene, or misses its gain */
export async function judge(name: string, options: Parameters<typeof compare>[1]): Promise<void> {
  const runs = await compare(name, options);
  const isGaining = name in gainingScenes;
  const seedsOf = (chosen: typeof runs) => chosen.map(({ seed }) => seed);
  const fewer = seedsOf(runs.filter(({ least, direct }) => least < direct.least));
  const more = seedsOf(runs.filter(({ least, direct }) => least > direct.least));
  // Where an owner barely keeps up even without orders, any change of timing decides single seeds.
  const toleratedSeeds = isGaining ? 0 : more.length;
  assert.ok(fewer.length <= toleratedSeeds, `${name}: fewer copies with the seeds ${fewer}`);
  const speedUp = quantile(runs.map((run) => run.speedUp), 0.5);
  assert.ok(speedUp >= (isGaining ? gainMin : speedUpMin), `${name}: ${speedUp} times as fast`);
  if (!isGaining) return;
  const copies = quantile(runs.map(({ sent }) => sent[0]), 0.5);
  const copiesMax = name === "home" ? homeCopiesMax : uplinkCopiesMax;
  assert.ok(copies <= copiesMax, `${name}: ${copies} copies on the uplink`);
}
