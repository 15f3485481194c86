// The past of the model: a point in time after each step, and the holds that protect versions.
// Source: docs/undo.md

import { type Content, type Credential, isLive, may, type Model } from "./model.ts";
import { type Pair, type Point, token, topOf } from "./model.ts";
import { contentsOf, entryOf } from "./model_files.ts";

/** What each name may contain after a step; undefined is no file. The usual result is first. */
export type Allowed = ReadonlyMap<string, readonly (Content | undefined)[]>;

/** Somebody who reads: a user with all their permissions, or a link to a folder. */
export interface Reader {
  /** The user's name, or the link's shell variable. */
  readonly id: string;
  readonly who: Credential;
}

export function readersIn(model: Model): Reader[] {
  const links = model.credentials.filter((one) =>
    one.kind === "link" && one.folder !== undefined && isLive(model, one)
  );
  return [
    ...[...model.users.keys()].map((user) => ({ id: user, who: { ...token, user, title: user } })),
    ...links.map((who) => ({ id: who.id, who })),
  ];
}

/** Records who made the changes of the current step, and adds the point in time after it. */
export function addPoint(model: Model, who: Credential): void {
  const { step } = model;
  const user = who.kind === "link" ? undefined : who.user;
  const point: Point = {
    step,
    files: new Map(),
    readers: new Map(),
    doubtful: new Set(),
    purged: new Set(),
    renames: [],
  };
  const readers = readersIn(model);
  for (const [name, entry] of model.files) {
    if (entry.deleted) entry.deletedBy ??= user ?? "";
    if (entry.present === undefined) continue;
    if (entry.present.content.id === `content-${step}`) entry.present.author ??= user;
    point.files.set(name, entry.present);
    const allowed = readers.filter((reader) => may(model, reader.who, "read", name));
    point.readers.set(name, allowed.map(({ id }) => id));
  }
  const kept = new Map([...model.files].map(([name, entry]) => [name, contentsOf(model, entry)]));
  for (const { files, doubtful } of model.points) {
    for (const [name, { content }] of files) {
      if (!kept.get(name)?.some(({ id }) => id === content.id)) doubtful.add(name);
    }
  }
  if (model.wasRestored) model.points = [];
  else if (hasExactTime(model, step)) model.points.push(point);
}

/**
 * Whether the story reads the pool's time after this step. That also lets the nodes catch up, which
 * would hide races if it followed every step.
 */
export function hasExactTime({ nodes }: Model, step: number): boolean {
  return nodes === 1 || step % 5 === 0;
}

/** Call this after a purge, to mark the past files that the name no longer stores. */
export function notePurge(model: Model, name: string): void {
  const stored = contentsOf(model, entryOf(model, name)).map(({ id }) => id);
  for (const { files, renames, purged } of model.points) {
    for (const [old, { content }] of files) {
      if (renames.reduce(follow, old) === name && !stored.includes(content.id)) purged.add(old);
    }
  }
}

/** A name after the rename of a folder. */
export function follow(name: string, { from, to }: Pair): string {
  return name.startsWith(from) ? to + name.slice(from.length) : name;
}

/** Whether a folder rename since that point concerns a name, a part of it, or a parent of it. */
export function isRenamedSince({ renames }: Point, name: string): boolean {
  return renames.flatMap(({ from, to }) => [from, to])
    .some((folder) => name.startsWith(folder) || folder.startsWith(name));
}

/** What the restore of a folder to a point may do with each name that has changed since. */
export function resultsOfRestore(
  model: Model,
  { folder, point, trashNewer }: { folder: string; point: Point; trashNewer: boolean },
): Allowed {
  const allowed = new Map<string, (Content | undefined)[]>();
  for (const [name, { present, placed, hasArrival }] of model.files) {
    const [then, now] = [point.files.get(name)?.content, present?.content];
    if (!name.startsWith(folder) || then?.id === now?.id) continue;
    if (then !== undefined) allowed.set(name, point.doubtful.has(name) ? [then, now] : [then]);
    // The new name of a renamed file goes only if the file returns to its old name.
    else if (hasArrival) allowed.set(name, [undefined, now]);
    else if (!trashNewer) allowed.set(name, [now]);
    else allowed.set(name, placed.size === 1 ? [undefined] : [undefined, now]);
  }
  return allowed;
}

/** The step that raised the hold on a name's top folder; undefined if it may have no hold. */
export function heldSince(model: Model, name: string): number | undefined {
  const hold = model.holds.get(topOf(name));
  return hold !== undefined && model.now < hold.until ? hold.step : undefined;
}

/** Whether a hold is sure to keep the deleted file of this name. */
export function isHeld(model: Model, name: string): boolean {
  const since = heldSince(model, name) ?? Infinity;
  const { deleted, expiring } = entryOf(model, name);
  return expiring.some(({ content, step }) => content.id === deleted?.id && step >= since);
}

/** Whether a top folder has ever had enough files and bytes for a mass change. */
export function mayBeHeld({ files }: Model, top: string): boolean {
  const entries = [...files].filter(([name]) => name.startsWith(top));
  const sizes = entries.flatMap(([, { placed }]) => [...placed.values()].map(({ size }) => size));
  // A name counts once for each author who changed it.
  return sizes.length >= 10 && sizes.reduce((sum, size) => sum + size, 0) >= 2 ** 20;
}
