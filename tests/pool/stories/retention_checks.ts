// The check "Retention" (safety_checks.ts), after every step. It follows the files that leave the
// pool's listing, and not the model, which promises nothing once a quota may have overflowed.

import type { Scene } from "./checks.ts";
import { type Model, topOf } from "./model.ts";
import { keepMs } from "./model_files.ts";
import { type Act, Violation } from "./step.ts";
import { contentIn, earlierOf, type Survey } from "./survey.ts";

/** The deleted files that must still exist, by CID. `at` is the model's time of the deletion. */
export type Deletions = Map<string, { readonly name: string; readonly at: number }>;

/** Source: docs/files.md, "Trash" */
const laterFilesMax = 20;

/** The files that are in the trash when a story begins. */
export function deletionsIn({ trash }: Survey, { now }: Model): Deletions {
  return new Map(trash.flatMap(({ name, cid }) => cid === null ? [] : [[cid, { name, at: now }]]));
}

/** Adds what a step has deleted to `deletions`, and fails if any of them is gone too early. */
export async function checkRetention(
  { admin, model, survey }: Scene,
  { deletions, act, before, known }: {
    readonly deletions: Deletions;
    readonly act: Act;
    /** The model and the survey before the step. */
    readonly before: Model;
    readonly known: Survey;
  },
): Promise<void> {
  const names = new Set(survey.files.map(({ name }) => name));
  for (const { name, cid } of known.files) {
    if (cid !== null && !names.has(name)) deletions.set(cid, { name, at: before.now });
  }
  for (const { cid } of [...survey.files, ...survey.kept]) deletions.delete(cid ?? "");
  const candidates = [
    ...known.trash,
    ...survey.trash,
    ...known.files.filter(({ cid }) => deletions.has(cid ?? "")),
  ];
  for (const [cid, { name, at }] of deletions) {
    admin.stage.judgments.count("retention: a deleted file outlasts every step");
    const row = survey.trash.find((one) => one.cid === cid);
    if (row !== undefined) {
      deletions.set(cid, { name: row.name, at });
      continue;
    }
    deletions.delete(cid);
    // A renamed folder takes its trash along.
    const places = [
      name,
      ...act.renames ? [act.renames.to + name.slice(act.renames.from.length)] : [],
    ];
    const isExcused = model.now - at >= keepMs || act.purges?.(name) ||
      places.some((place) =>
        (model.files.get(place)?.placed.size ?? 0) > laterFilesMax ||
        trashBytes(candidates, [name, place]) > quotaOf([before, model], place)
      );
    if (isExcused) continue;
    const id = admin.stage.contents.get(cid) ?? await contentIn(admin, cid).catch(() => cid);
    if (await isVersion({ admin, model }, { cid, id })) continue;
    throw new Violation("retention", `the deleted ${name} with ${id} is gone`);
  }
}

/** The size of the deleted files in the top folders of some names. */
function trashBytes(rows: Survey["trash"], names: readonly string[]): number {
  const within = rows.filter((row) => names.some((name) => topOf(name) === topOf(row.name)));
  return new Map(within.map(({ cid, size }) => [cid, size])).values()
    .reduce((sum, size) => sum + size, 0);
}

function quotaOf(models: readonly Model[], name: string): number {
  return Math.min(...models.map(({ buckets }) => buckets.get(topOf(name))?.quota ?? Infinity));
}

/** The limit "Saved file": the content is now an earlier version of the file that took its name. */
async function isVersion(
  { admin, model }: Pick<Scene, "admin" | "model">,
  { cid, id }: { readonly cid: string; readonly id: string },
): Promise<boolean> {
  for (const [name, { placed }] of model.files) {
    if (placed.has(id) && (await earlierOf(admin, name)).some((one) => one.cid === cid)) {
      return true;
    }
  }
  return false;
}
