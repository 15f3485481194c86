// Shortens a story to the commands that lead to some of its steps. Only the model is needed for
// that, so a rare step costs the pool a few commands instead of a whole story.

import { emptyModel, type Model } from "./model.ts";
import { prologue } from "./office.ts";
import { advance, type Command, commandsOf } from "./plot.ts";

/** The commands that a seed's story needs to do those of the `wanted` steps that it does at all. */
export function excerptOf(
  seed: number,
  { nodes, wanted }: { readonly nodes: number; readonly wanted: readonly string[] },
): Command[] {
  const office = emptyModel(nodes);
  for (const plan of prologue) advance(office, { act: plan(office), ok: true });
  const model = structuredClone(office);
  const whole = play(model, commandsOf(model, seed));
  const needed = wanted.filter((name) => whole.done.has(name));
  let { commands } = whole;
  // Source: delta debugging; Zeller and Hildebrandt, IEEE TSE 2002
  for (let size = commands.length >> 1; size > 0; size >>= 1) {
    for (let start = 0; start < commands.length;) {
      const fewer = commands.toSpliced(start, size);
      const isEnough = needed.every((name) => fewer.some(({ step }) => step.name === name)) &&
        play(structuredClone(office), fewer).done.isSupersetOf(new Set(needed));
      if (isEnough) commands = fewer;
      else start += size;
    }
  }
  return commands;
}

/** Applies commands to the model. @returns the possible ones, and the steps that succeeded */
function play(model: Model, all: Iterable<Command>): { commands: Command[]; done: Set<string> } {
  const [commands, done] = [[] as Command[], new Set<string>()];
  for (const command of all) {
    const act = command.step.plan(model, command.dice);
    if (act === undefined) continue;
    const ok = act.outcome !== "refused";
    advance(model, { act, ok });
    commands.push(command);
    if (ok) done.add(command.step.name);
  }
  return { commands, done };
}
