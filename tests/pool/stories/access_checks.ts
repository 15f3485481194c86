// The check "Access" (safety_checks.ts), after every step. Whatever a step could have exposed is
// tried with every credential: the files that it changed, those that someone has lost access to,
// and the past. Files of one folder have the same readers, so one of them stands for the others.

import type { Scene } from "./checks.ts";
import type { Dice } from "./dice.ts";
import { type Credential, isLive, may, type Model, parentOf } from "./model.ts";
import { filesBelow } from "./model_files.ts";
import { maySee } from "./model_sight.ts";
import { readAs, readPastAs } from "./reads.ts";
import { Visitor } from "./visitor.ts";

/** A step, and the model before it. */
interface Change {
  readonly before: Model;
  readonly dice: Dice;
}

/** Nobody reads what this step has changed or withdrawn, unless it is shared with them. */
export async function checkExposure(scene: Scene, change: Change): Promise<void> {
  const { model, admin: { stage, url } } = scene;
  const { before, dice } = change;
  for (const who of model.credentials.filter(({ kind }) => kind !== "token")) {
    const visitor = () => new Visitor(stage, { who, url });
    const former = before.credentials.find(({ id }) => id === who.id);
    const asked = { who, former, before, model };
    for (const name of oneInEachFolder(closedNames(asked), dice)) {
      stage.judgments.count("access: nobody else reads what a step changes or closes");
      await readAs(visitor(), { model, name, dice, isDirect: true });
    }
    if (who.user === undefined || who.kind === "link" || !isLive(model, who)) continue;
    const hidden = hiddenPast(asked);
    for (const name of oneInEachFolder([...hidden.keys()], dice)) {
      stage.judgments.count("access: a reader loses what a step withdraws");
      const at = stage.timeOf(hidden.get(name) ?? 0);
      await readPastAs(visitor(), { model, name, at });
    }
  }
}

/** One credential before and after a step. `former` is undefined if the step has created it. */
interface Reader {
  readonly who: Credential;
  readonly former: Credential | undefined;
  readonly before: Model;
  readonly model: Model;
}

/** The current files that a credential may not read, and could try for the first time. */
function closedNames({ who, former, before, model }: Reader): string[] {
  return [...filesBelow(model)].filter(([name, { id }]) =>
    !may(model, who, "read", name) &&
    (former === undefined || may(before, former, "read", name) ||
      before.files.get(name)?.present?.content.id !== id)
  ).map(([name]) => name);
}

/**
 * The readable names whose past has a content that must stay hidden, if the step has ended that
 * content or changed the access. Each comes with the last step after which it was current.
 */
function hiddenPast({ who, former, before, model }: Reader): Map<string, number> {
  const hidden = new Map<string, number>();
  for (const [name, { placed, expiring }] of model.files) {
    if (!may(model, who, "read", name)) continue;
    const isNewAccess = former === undefined || model.lastExposure === before.step ||
      !may(before, former, "read", name) ||
      may(before, former, "write", name) !== may(model, who, "write", name);
    const last = before.files.get(name)?.present?.content.id;
    const id = [...placed.keys()].findLast((id) =>
      (isNewAccess || id === last) && !maySee(model, who, id)
    );
    if (id === undefined) continue;
    const endedIn = expiring.find(({ content }) => content.id === id)?.step ?? before.step;
    hidden.set(name, endedIn - 1);
  }
  return hidden;
}

function oneInEachFolder(names: readonly string[], dice: Dice): string[] {
  return [...Map.groupBy(names, parentOf)]
    .flatMap(([folder, some]) => dice.pick(`exposed in ${folder}`, some) ?? []);
}
