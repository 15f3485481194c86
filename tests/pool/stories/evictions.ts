// Checks which earlier versions and deleted files an upload purges in a folder with a quota.
// Source: docs/buckets.md

import type { Scene } from "./checks.ts";
import { expiringMax, largestIn, mayOverflow } from "./model_files.ts";
import { mayBeHeld } from "./model_past.ts";
import { Violation } from "./step.ts";
import { contentIn, contentsIn, earlierOf } from "./survey.ts";

/** An earlier version or a deleted file that no bucket keeps. */
interface Spare {
  readonly name: string;
  readonly id: string;
  readonly size: number;
  readonly replacedAt: number;
}

/** The pool rounds ages, so versions whose ages differ by less than this share have no order. */
const ageTolerance = 1 / 64;

/** Lists the versions that a quota may purge; none if the folder cannot have reached its limit. */
export async function surveySpares(
  { admin, model, survey }: Omit<Scene, "names">,
  top: string,
): Promise<Spare[]> {
  if (!mayOverflow(model, top) || mayBeHeld(model, top)) return [];
  const spares: Spare[] = [];
  for (const name of model.files.keys().filter((name) => name.startsWith(top))) {
    for (const { cid, size, replacedAt } of await earlierOf(admin, name)) {
      if (cid === null || survey.kept.some((row) => row.name === name && row.cid === cid)) continue;
      spares.push({ name, id: await contentIn(admin, cid), size, replacedAt });
    }
  }
  return spares;
}

/** After a write, the remaining versions are about the quota in size, and are the newest ones. */
export async function checkEvictions(
  scene: Scene,
  { top, before }: { readonly top: string; readonly before: readonly Spare[] },
): Promise<void> {
  const { admin, model } = scene;
  const after = await surveySpares(scene, top);
  // A renamed file and the copy under its old name list the same versions, which are stored once.
  const sizes = new Map(after.map(({ id, size }) => [id, size]));
  // Content that the folder still uses takes no space as a version, so it does not count.
  const inUse = [...scene.survey.files, ...scene.survey.kept].filter(({ name }) =>
    name.startsWith(top)
  );
  const usedIds = await contentsIn(scene.admin, inUse);
  const bytes = [...sizes].reduce((sum, [id, size]) => usedIds.includes(id) ? sum : sum + size, 0);
  const quota = model.buckets.get(top)?.quota ?? Infinity;
  if (bytes > 0) admin.stage.judgments.count("quota: trash and versions fit");
  if (bytes > 1.1 * quota + largestIn(model, top)) {
    const text = `the trash and versions of ${top} have ${bytes} bytes, its quota ${quota}`;
    throw new Violation("quota", text);
  }
  // A link postpones the eviction of its version, and a long list is thinned out by other rules.
  const ordered = before.filter(({ name, id }) =>
    !model.credentials.some(({ file, follows }) => !follows && file?.content.id === id) &&
    before.filter((other) => other.name === name).length < expiringMax
  );
  const remaining = ordered.filter(({ id, replacedAt }) =>
    after.some((one) => one.id === id && one.replacedAt === replacedAt)
  );
  // The pool's clock may be ahead of the client's.
  const now = Math.max(Date.now(), ...scene.survey.files.map(({ modifiedAt }) => modifiedAt));
  for (const purged of ordered.filter(({ id }) => !sizes.has(id))) {
    admin.stage.judgments.count("kept: a quota purges the oldest versions first", remaining.length);
    const older = remaining.find(({ replacedAt }) =>
      purged.replacedAt - replacedAt > (now - replacedAt) * ageTolerance
    );
    if (older === undefined) continue;
    const text = `${purged.id} of ${purged.name} was purged before ${older.id} of ${older.name}`;
    throw new Violation("kept", text);
  }
}
