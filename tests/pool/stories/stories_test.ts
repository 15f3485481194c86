// Stories with fixed seeds. The gate's stories do every step, since some steps have no other test
// on a real node. An exhaustive run continues until the stories have reached every situation that a
// step declares, and every check has judged something.
//
// One node is enough for most faults in a sequence of steps, and is much quicker than three.

import assert from "node:assert/strict";
import { repetitions } from "../../repetitions.ts";
import { simulatedTest } from "../../sim/world/simulate.ts";
import type { World } from "../../sim/world/world.ts";
import { excerptOf } from "./excerpt.ts";
import { subjects } from "./focus.ts";
import { poolCheckNames, stepsForRareChecks } from "./judged.ts";
import { allSteps, commandsOf, plotOf } from "./plot.ts";
import { Seeds } from "./seeds.ts";
import { Storyteller } from "./story.ts";

interface Story {
  readonly seed: number;
  readonly plot?: typeof commandsOf;
}

const isExhaustive = repetitions({ gate: false, exhaustive: true });
const storiesMax = 48;
const extraStoriesMax = 24;
const shrinkMs = 120_000;
/** The beginning of a story about links, renames and the trash. */
const shortStory: Story = { seed: 6, plot: (model, seed) => commandsOf(model, seed).take(12) };
/** The first half of a story of all steps. */
const halfStory: Story = { seed: 5, plot: (model, seed) => commandsOf(model, seed).take(18) };

simulatedTest("a short story holds, and depends only on its seed", async (_, world) => {
  await using teller = await Storyteller.open(1);
  await tell(teller, shortStory);
  assert.ok(!teller.judgments.idle.includes("kept: a name has its acknowledged contents"));
  await assertRepeats(teller, { story: shortStory, trace: world.trace, world });
});

simulatedTest("the stories hold on one node, and do every step", async (_, world) => {
  await using teller = await Storyteller.open(1);
  // One story for each subject, and one of all steps.
  for (let seed = 1; seed <= subjects.length + 1; seed++) await tell(teller, { seed });
  await doEveryStep(teller, 1);
  await approachIdleChecks(teller);
  if (!isExhaustive) return;
  await cover(teller, { nodes: 1, firstSeeds: 80, world });
  await exerciseEveryCheck(teller);
});

simulatedTest(
  "the stories hold on three nodes, and do every step that needs three",
  async (_, world) => {
    await using teller = await Storyteller.open(3);
    if (isExhaustive) await cover(teller, { nodes: 3, firstSeeds: 30, world });
    await tell(teller, halfStory);
    await doEveryStep(teller, 3);
    if (!isExhaustive) return;
    const plot = plotOf(["write", "stop a node", "write", "start the node"]);
    const idle = () => poolCheckNames.filter((name) => teller.judgments.idle.includes(name));
    for (let seed = 1; seed <= extraStoriesMax && idle().length > 0; seed++) {
      await tell(teller, { seed, plot });
    }
    assert.deepEqual(idle(), [], "some checks have judged nothing");
  },
);

async function tell(teller: Storyteller, { seed, plot }: Story): Promise<void> {
  const failure = await teller.tell(seed, { shrinkMs, plot });
  if (failure !== undefined) assert.fail(failure);
}

/** Tells only those parts of further stories that lead to a step that no story has done. */
async function doEveryStep(teller: Storyteller, nodes: number): Promise<void> {
  const seeds = new Seeds(nodes, { firstSeeds: 0, isForSteps: true });
  for (let told = 0; told < allSteps.length; told++) {
    const seed = seeds.takeBest(teller.reached);
    if (seed === undefined) break;
    const commands = excerptOf(seed, { nodes, wanted: seeds.missing(teller.reached) });
    await tell(teller, { seed, plot: () => commands.values() });
  }
  assert.deepEqual(seeds.missing(teller.reached), [], "no story has done these steps");
}

/** Does the steps that lead to each rare check once. Whether they reach it depends on the seed. */
async function approachIdleChecks(teller: Storyteller): Promise<void> {
  for (const [check, steps] of Object.entries(stepsForRareChecks)) {
    if (!teller.judgments.idle.includes(check)) continue;
    const plot: Story["plot"] = (model, seed) => plotOf(steps)(model, seed).take(2 * steps.length);
    await tell(teller, { seed: 1, plot });
  }
}

/** Tells stories until they have reached every step and situation. */
async function cover(
  teller: Storyteller,
  { nodes, firstSeeds, world }: { nodes: number; firstSeeds: number; world: World },
): Promise<void> {
  const seeds = new Seeds(nodes, { firstSeeds });
  const told: { story: Story; trace: number }[] = [];
  while (told.length < storiesMax) {
    const seed = seeds.takeBest(teller.reached);
    if (seed === undefined) break;
    await tell(teller, { seed });
    told.push({ story: { seed }, trace: world.trace });
  }
  assert.deepEqual(seeds.missing(teller.reached), [], "no story has reached these");
  await assertRepeats(teller, { ...told[0], world });
}

async function assertRepeats(
  teller: Storyteller,
  { story, trace, world }: { story: Story; trace: number; world: World },
): Promise<void> {
  await tell(teller, story);
  assert.equal(world.trace, trace, `story ${story.seed} depends on more than its seed`);
}

/** A rehearsal cannot tell what the checks will judge, so this adds stories for any idle one. */
async function exerciseEveryCheck(teller: Storyteller): Promise<void> {
  const { judgments } = teller;
  for (let seed = 1; seed <= extraStoriesMax && judgments.idle.length > 0; seed++) {
    const steps = stepsForRareChecks[judgments.idle[0]];
    await tell(teller, { seed, plot: steps && plotOf(steps) });
  }
  assert.deepEqual(judgments.idle, [], `some checks have judged nothing:\n${judgments}`);
}
