// Checks which earlier versions and deleted files an upload purges in a folder with a quota.
// A deleted file may be an only copy, so it must outlast every earlier version.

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
  /** Whether the trash shows it as a deleted file. */
  readonly isTrash: boolean;
}

/** The pool rounds ages, so versions whose ages differ by less than this share have no order. */
const ageTolerance = 1 / 64;
/** Source: docs/files.md, "Trash" */
const saveMsMax = 30_000;

/** Lists the versions that a quota may purge; none if the folder cannot have reached its limit. */
export async function surveySpares(
  { admin, model, survey }: Omit<Scene, "names">,
  top: string,
): Promise<Spare[]> {
  if (!mayOverflow(model, top) || mayBeHeld(model, top)) return [];
  const spares: Spare[] = [];
  const { items: trash } = await admin.get(`/api/trash?prefix=${encodeURIComponent(top)}`);
  for (const name of model.files.keys().filter((name) => name.startsWith(top))) {
    for (const { cid, size, replacedAt } of await earlierOf(admin, name)) {
      if (cid === null || survey.kept.some((row) => row.name === name && row.cid === cid)) continue;
      const isTrash = trash.some((row) => row.name === name && row.cid === cid);
      spares.push({ name, id: await contentIn(admin, cid), size, replacedAt, isTrash });
    }
  }
  return spares;
}

/** After a write, the remaining versions are about the quota in size, and are the newest ones. */
export async function checkEvictions(
  scene: Scene,
  { top, written, before }: {
    readonly top: string;
    readonly written: readonly string[];
    readonly before: readonly Spare[];
  },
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
  // The pool's clock may be ahead of the client's.
  const now = Math.max(Date.now(), ...scene.survey.files.map(({ modifiedAt }) => modifiedAt));
  // Drives save by deleting and writing, so this write may have made a deleted file its version.
  const maybeSaved = before.filter(({ name, isTrash, replacedAt }) =>
    isTrash && written.includes(name) && now - replacedAt <= saveMsMax
  ).map(({ id }) => id);
  const trash = new Map(before.filter(({ isTrash }) => isTrash).map((one) => [one.id, one]));
  const trashBytes = trash.values().reduce((sum, { size }) => sum + size, 0);
  const lost = trash.values().find(({ id, name }) =>
    !sizes.has(id) && !usedIds.includes(id) && !maybeSaved.includes(id) &&
    before.filter((other) => other.name === name).length < expiringMax
  );
  if (lost !== undefined && trashBytes <= quota) {
    const text = `the deleted ${lost.name} was purged, although the trash had only ${trashBytes}`;
    throw new Violation("kept", `${text} of ${quota} bytes`);
  }
  // A link postpones the eviction of its version, and a long list is thinned out by other rules.
  const ordered = before.filter(({ name, id }) =>
    !maybeSaved.includes(id) &&
    !model.credentials.some(({ file, follows }) => !follows && file?.content.id === id) &&
    before.filter((other) => other.name === name).length < expiringMax
  );
  const remaining = ordered.filter(({ id, replacedAt }) =>
    after.some((one) => one.id === id && one.replacedAt === replacedAt)
  );
  const needless = ordered.find(({ id }) => !sizes.has(id) && !usedIds.includes(id));
  if (needless !== undefined && bytes + largestIn(model, top) <= quota) {
    const text = `${needless.id} of ${needless.name} was purged, although only ${bytes} bytes stay`;
    throw new Violation("kept", `${text} in a quota of ${quota}`);
  }
  for (const purged of ordered.filter(({ id }) => !sizes.has(id))) {
    admin.stage.judgments.count("kept: a quota purges the oldest versions first", remaining.length);
    const older = remaining.find(({ id, replacedAt }) =>
      trash.has(id) === trash.has(purged.id) &&
      purged.replacedAt - replacedAt > (now - replacedAt) * ageTolerance
    );
    if (older === undefined) continue;
    const text = `${purged.id} of ${purged.name} was purged before ${older.id} of ${older.name}`;
    throw new Violation("kept", text);
  }
}
