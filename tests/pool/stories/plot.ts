// Decides the steps of a story, and applies them to the model. None of this needs a pool, so a
// story can be rehearsed in milliseconds to find out which situations it reaches.

import { appendSteps } from "./append_steps.ts";
import { bucketSteps } from "./bucket_steps.ts";
import { computerSteps } from "./computer_steps.ts";
import { crashSteps } from "./crash_steps.ts";
import { Dice } from "./dice.ts";
import { estimateSteps } from "./estimate_steps.ts";
import { fileSteps } from "./file_steps.ts";
import { type Focus, focusOf } from "./focus.ts";
import { folderSteps } from "./folder_steps.ts";
import { fullPoolSteps } from "./full_pool_steps.ts";
import { heirSteps } from "./heir_steps.ts";
import { holdSteps } from "./hold_steps.ts";
import { keySteps } from "./key_steps.ts";
import { linkSteps } from "./link_steps.ts";
import { loginSteps } from "./login_steps.ts";
import { type Content, emptyModel, type Model } from "./model.ts";
import { deleteFile, expireFiles, giveUpVersions, putFile, usage } from "./model_files.ts";
import { forgetLinks, widenCandidates } from "./model_links.ts";
import { addPoint } from "./model_past.ts";
import { prologue } from "./office.ts";
import { pageSteps } from "./page_steps.ts";
import { peopleSteps } from "./people_steps.ts";
import { photoSteps } from "./photo_steps.ts";
import { poolSteps } from "./pool_steps.ts";
import { renameCrashSteps } from "./rename_crash_steps.ts";
import { reportSteps } from "./report_steps.ts";
import { revertSteps } from "./revert_steps.ts";
import { shareSteps } from "./share_steps.ts";
import type { Act, Step } from "./step.ts";
import { undoSteps } from "./undo_steps.ts";
import { versionSteps } from "./version_steps.ts";
import { writeSteps } from "./write_steps.ts";
import { pauseSteps } from "./pause_steps.ts";
import { updateSight } from "./model_sight.ts";

/** These change no permission and no setting, so the checks after them are shorter. */
export const stepsOnFiles = [
  ...writeSteps,
  ...fileSteps,
  ...versionSteps,
  ...holdSteps,
  ...estimateSteps,
  ...photoSteps,
  ...pageSteps,
];
export const allSteps: readonly Step[] = [
  ...stepsOnFiles,
  ...undoSteps,
  ...folderSteps,
  ...reportSteps,
  ...revertSteps,
  ...pauseSteps,
  ...peopleSteps,
  ...shareSteps,
  ...computerSteps,
  ...keySteps,
  ...loginSteps,
  ...appendSteps,
  ...linkSteps,
  ...heirSteps,
  ...bucketSteps,
  ...poolSteps,
  ...crashSteps,
  ...renameCrashSteps,
  ...fullPoolSteps,
];

const storySteps = 36;
/** In each step, a focused story forgets this share of the situations that it has reached. */
const forgottenShare = 0.1;
const recentNamesMax = 3;
/** A story opens with up to this many settings, so that most of its steps happen under them. */
const settingsMax = 4;
/** Each step is the best of this many candidates. */
const candidates = 6;
/** A story seeks out steps with a lower weight as it does situations. */
const rareWeight = 1;

/** A step with its choices. It can be planned again after shrinking has changed the model. */
export interface Command {
  readonly step: Step;
  readonly dice: Dice;
}

/** The commands of a story. The caller applies each one to `model` before it takes the next. */
export function commandsOf(model: Model, seed: number): Generator<Command> {
  const focus = focusOf(seed);
  return focus ? focusedCommands(model, { seed, focus }) : broadCommands(model, seed);
}

/** A plot of only these steps, first in order and then at random. Repeat one to favor it. */
export function plotOf(steps: readonly string[]): typeof commandsOf {
  const weightOf = (step: string) => steps.filter((one) => one === step).length;
  const focus = { top: "team/", opening: steps, weightOf };
  return (model, seed) => focusedCommands(model, { seed, focus });
}

function* focusedCommands(
  model: Model,
  { seed, focus }: { seed: number; focus: Focus },
): Generator<Command> {
  const enabled = allSteps.filter(({ name }) => focus.weightOf(name) > 0);
  const reached = new Set<string>();
  for (let position = 0; position < storySteps; position++) {
    // Seek some situations again, so that they also occur in other orders.
    const memory = new Dice(seed, `${seed} ${position}`);
    for (const name of reached) if (memory.chance(name, forgottenShare)) reached.delete(name);
    const opening = enabled.filter(({ name }) => name === focus.opening[position]);
    const command = chooseCommand(model, {
      dice: Array.from(
        { length: 2 * candidates },
        (_, attempt) => new Dice(seed, `${seed} ${position} ${attempt}`, focus.top),
      ),
      steps: opening.length > 0 ? opening : enabled,
      weight: ({ name }) => focus.weightOf(name),
      // Passes of `sync` are slow, and frequent enough without being sought.
      isWanted: (name, step) => name !== step.name && !name.startsWith("sync "),
      reached,
    });
    if (command) yield command;
  }
}

function* broadCommands(model: Model, seed: number): Generator<Command> {
  const taste = new Dice(seed, "story");
  const settings = taste.pick("settings", Array(settingsMax + 1).keys()) ?? 0;
  // Each story prefers some steps, so that rare ones meet. Source: Swarm Testing, ISSTA 2012
  const isFeatured = (step: Step) => features(seed, step);
  const liking = (step: Step) =>
    isFeatured(step)
      ? Math.max(step.weight, 20)
      : step.weight * (step.name !== "write" && taste.favours(step.name, 0.2) ? 4 : 1);
  const weights = new Map(allSteps.map((step) => [step, liking(step)]));
  const reached = new Set<string>();
  for (let position = 0; position < storySteps; position++) {
    const command = chooseCommand(model, {
      dice: Array.from(
        { length: candidates },
        (_, attempt) => new Dice(seed, `${seed} ${position} ${attempt}`),
      ),
      steps: position < settings ? bucketSteps : allSteps,
      weight: (step) => weights.get(step) ?? 0,
      isWanted: (name, step) =>
        isFeatured(step) ||
        (name !== step.name || step.weight < rareWeight) && taste.favours(`reach ${name}`, 0.4),
      reached,
    });
    if (command) yield command;
  }
}

/**
 * Plans one candidate for each of the dice, and takes the first that reaches a new and wanted step
 * or situation, or else the first that is possible. Adds what it reaches to `reached`.
 */
function chooseCommand(
  model: Model,
  { dice: rolls, steps, weight, isWanted, reached }: {
    readonly dice: readonly Dice[];
    readonly steps: readonly Step[];
    readonly weight: (step: Step) => number;
    readonly isWanted: (name: string, step: Step) => boolean;
    readonly reached: Set<string>;
  },
): Command | undefined {
  let best: Command & { readonly names: string[] } | undefined;
  for (const dice of rolls) {
    const step = dice.pick("step", steps, { key: ({ name }) => name, weight });
    const act = step?.plan(model, dice);
    if (step === undefined || act === undefined) continue;
    const ok = act.outcome !== "refused";
    const names = [...ok ? [step.name] : [], ...situationsOf(act, { ok })];
    const isNew = names.some((name) => !reached.has(name) && isWanted(name, step));
    if (best === undefined || isNew) best = { step, dice, names };
    if (isNew) break;
  }
  for (const name of best?.names ?? []) reached.add(name);
  return best;
}

/** Whether a story does this step often, and seeks out all its situations. */
export function features(seed: number, { name }: Step): boolean {
  const focus = focusOf(seed);
  if (focus) return focus.weightOf(name) > 0;
  return new Dice(seed, "story").favours(`feature ${name}`, 0.08);
}

/** The situations that an act has reached, given whether the pool accepted it. */
export function situationsOf(act: Act, { ok }: { readonly ok: boolean }): string[] {
  return Object.entries((ok ? act.situations : act.refusals) ?? {})
    .flatMap(([name, isReached]) => isReached ? [name] : []);
}

/**
 * Applies an act to the model. `found` has the pool's choice among the results that the act allows.
 * @returns the files that expire as a result
 */
export function advance(
  model: Model,
  { act, ok, found }: {
    readonly act: Act;
    readonly ok: boolean;
    readonly found?: ReadonlyMap<string, Content | undefined> | undefined;
  },
): string[] {
  const quotas = new Map([...model.buckets].map(([top, { quota }]) => [top, quota]));
  if (ok) act.apply(model);
  model.recentNames = [...new Set([...act.names, ...model.recentNames])].slice(0, recentNamesMax);
  for (const [name, [usual]] of ok && act.allows?.() || []) {
    forgetLinks(model, name);
    const content = found === undefined ? usual : found.get(name);
    if (content?.id === model.files.get(name)?.present?.content.id) continue;
    if (content === undefined) deleteFile(model, name);
    else putFile(model, name, content);
  }
  for (const [top, { quota }] of model.buckets) {
    if (quota !== quotas.get(top)) model.usedWhenLimited.set(top, usage(model, top).most);
  }
  widenCandidates(model);
  updateSight(model);
  const expired = expireFiles(model);
  giveUpVersions(model, { only: act.names.length === 1 ? act.names[0] : undefined });
  addPoint(model, act.who);
  model.step++;
  return expired;
}

/** What a story would do, by the model alone. The pool may differ where two answers are allowed. */
export interface Rehearsal {
  /** The steps that succeed, and the situations that it reaches. */
  readonly reached: Set<string>;
  /** All situations that its acts declare, each with its step. */
  readonly declared: Map<string, Step>;
}

export function rehearse(seed: number, nodes: number): Rehearsal {
  const model = emptyModel(nodes);
  for (const plan of prologue) advance(model, { act: plan(model), ok: true });
  const { reached, declared }: Rehearsal = { reached: new Set(), declared: new Map() };
  for (const { step, dice } of commandsOf(model, seed)) {
    const act = step.plan(model, dice);
    if (act === undefined) continue;
    const ok = act.outcome !== "refused";
    for (const name in { ...act.situations, ...act.refusals }) declared.set(name, step);
    for (const name of [...ok ? [step.name] : [], ...situationsOf(act, { ok })]) reached.add(name);
    advance(model, { act, ok });
  }
  return { reached, declared };
}
