// `sync` as a way to write, delete and rename: a computer syncs a folder, its user changes the
// local copy, and it syncs again. Each act starts from a new local folder, so it has no conflicts.

import { dirname, join } from "node:path";
import type { Dice } from "./dice.ts";
import { type Content, may, type Model, type Pair, parentOf, topOf } from "./model.ts";
import { type Actor, Violation } from "./step.ts";
import { type Answer, textsIn, type Visitor } from "./visitor.ts";

type Change =
  | { readonly write: string; readonly content: Content }
  | { readonly remove: string }
  | Pair;

/** Turns some acts of the command line into acts of `sync`, if the actor can sync all `names`. */
export function orSync(
  model: Model,
  { dice, actor, names, needsQuota = true }: {
    dice: Dice;
    actor: Actor | undefined;
    names: readonly string[];
    needsQuota?: boolean;
  },
): Actor | undefined {
  const root = commonFolder(names);
  // With a quota, a pass may do a part of its work.
  const canSync = actor?.way === "cli" && root !== "" && may(model, actor.who, "write", root) &&
    (!needsQuota || model.buckets.get(topOf(root))?.quota === undefined);
  return canSync && dice.chance("sync", 0.6) ? { ...actor, way: "sync" } : actor;
}

/** Makes a change to a file or folder on disk. @returns the answer of the pass that sends it */
export async function bySync(visitor: Visitor, change: Change): Promise<Answer> {
  const { stage, lines } = visitor;
  const root = commonFolder(Object.values(change).filter((one) => typeof one === "string"));
  const local = `synced-${stage.script.length}`;
  const first = await visitor.cli("sync", "--once", local, root);
  if (!first.ok) throw new Violation("result", `the first sync of ${root} fails: ${first.text}`);
  const pathOf = (name: string) => join(local, name.slice(root.length)).replace(/\/$/, "");
  const onDisk = (name: string) => join(stage.folder, pathOf(name));
  if ("write" in change) {
    visitor.file(change.content, pathOf(change.write));
  } else if ("remove" in change) {
    lines.push(`rm -r ${pathOf(change.remove)}`);
    Deno.removeSync(onDisk(change.remove), { recursive: true });
  } else {
    const { from, to } = change;
    lines.push(`mkdir -p ${dirname(pathOf(to))}; mv -T ${pathOf(from)} ${pathOf(to)}`);
    Deno.mkdirSync(dirname(onDisk(to)), { recursive: true });
    Deno.renameSync(onDisk(from), onDisk(to));
  }
  return await visitor.cli("sync", "--once", local, root);
}

/** Syncs a folder to a new computer. The answer's text is all that has arrived there. */
export async function readBySync(visitor: Visitor, folder: string): Promise<Answer> {
  const local = `read-${crypto.randomUUID()}`;
  const answer = await visitor.cli("sync", "--once", local, folder);
  return { ...answer, ok: true, text: textsIn(join(visitor.stage.folder, local)).join("\n") };
}

/** The deepest folder that contains all names; "" if they are in different top folders. */
function commonFolder([first = "", ...others]: readonly string[]): string {
  let folder = parentOf(first);
  while (!others.every((name) => parentOf(name).startsWith(folder))) folder = parentOf(folder);
  return folder;
}
