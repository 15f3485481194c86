// What writes, deletes and moves do with the files of the model, and what they count for a quota.
// Source: docs/files.md, docs/buckets.md

import {
  audienceOf,
  type Content,
  type Credential,
  dayMs,
  type Entry,
  may,
  type Model,
  type Pair,
  parentOf,
  topOf,
  type Version,
} from "./model.ts";
import { followRename, followWrite, forgetLinks } from "./model_links.ts";
import { carrySight, witness } from "./model_sight.ts";

/** Earlier versions and the trash last 30 days. The model claims a day less. */
export const keepMs = 29 * dayMs;
/** The pool thins out a longer list. */
export const expiringMax = 18;

export function entryOf({ files }: Model, name: string): Entry {
  const entry = files.get(name) ??
    { kept: [], expiring: [], placed: new Map(), trashed: new Set(), departed: new Map() };
  files.set(name, entry);
  return entry;
}

/** The present files that have a prefix. */
export function filesBelow({ files }: Model, prefix = ""): Map<string, Content> {
  const found = new Map<string, Content>();
  for (const [name, { present }] of files) {
    if (present && name.startsWith(prefix)) found.set(name, present.content);
  }
  return found;
}

/** All that the pool must have under a name. */
export function contentsOf({ now }: Model, { present, kept, expiring }: Entry): Content[] {
  return [...present ? [present] : [], ...kept, ...expiring.filter(({ until }) => now < until)]
    .map(({ content }) => content);
}

export function putFile(model: Model, name: string, content: Content): void {
  followWrite(model, { name, content, isRestore: false });
  store(model, name, content);
}

/** Stores a file that the admin token writes during another user's step. */
export function putFileAsAdmin(model: Model, name: string, content: Content): void {
  putFile(model, name, content);
  Object.assign(entryOf(model, name).present ?? {}, { author: "" });
}

/** Brings a deleted file back with its ID, and so with its links. */
export function restoreFile(model: Model, name: string, content: Content): void {
  followWrite(model, { name, content, isRestore: true });
  entryOf(model, name).trashed.delete(content.id);
  store(model, name, content);
}

function store(model: Model, name: string, content: Content): void {
  const entry = entryOf(model, name);
  // Editors save by renaming, so a name gets the versions of the file that left it in its folder.
  if (entry.movedTo !== undefined && parentOf(entry.movedTo) === parentOf(name)) {
    bringPast(model, { from: entry.movedTo, to: name });
  }
  displace(entry, content);
  retire(model, name);
  const { versioning, lockDays = 0 } = model.buckets.get(topOf(name)) ?? {};
  const lockedUntil = model.now + lockDays * dayMs;
  const { now: writtenAt, step } = model;
  entry.present = { content, hasId: versioning === "Enabled", writtenAt, lockedUntil, step };
  place(entry, content);
  witness(model, name, content.id);
}

/** A deleted file stays in the trash when other content takes its name. Source: docs/files.md */
function displace(entry: Entry, content: Content): void {
  const isKnown = entry.placed.has(content.id);
  const isOther = entry.present === undefined && entry.deleted?.id !== content.id;
  entry.wasReused ||= entry.present === undefined &&
    entry.placed.keys().some((id) => id !== content.id);
  for (const version of entry.kept) {
    version.isDisplaced ||= isOther && version.content.id !== content.id;
  }
  const isSure = !isKnown && !entry.mayBeSave && !entry.hasMarker;
  entry.expiring = entry.expiring.map((version) => {
    // Earlier content may bring a displaced file back.
    if (version.displaced) return isKnown ? { ...version, displaced: "maybe" } : version;
    if (!isOther) return version;
    const isDeleted = version.content.id === entry.deleted?.id;
    return { ...version, displaced: isSure && isDeleted ? "surely" : "maybe" };
  });
}

/** From now on, everyone who can read a name may see this content. */
export function place({ placed, departed }: Entry, content: Content): void {
  placed.set(content.id, content);
  departed.delete(content.id);
}

export function deleteFile(model: Model, name: string): void {
  const entry = entryOf(model, name);
  const content = entry.present?.content;
  retire(model, name);
  entry.deleted = content;
  if (content) entry.trashed.add(content.id);
  entry.deletion = { step: model.step, audience: audienceOf(model, name) };
}

export function moveFile(model: Model, { from, to }: Pair): void {
  const source = entryOf(model, from);
  if (source.present === undefined) return;
  writeNewName(model, { from, to });
  source.present.copyOf = undefined;
  // For a writer who cannot follow the file, the move is a deletion.
  const losesFile = (who: Credential) =>
    may(model, who, "write", from) && !may(model, who, "write", to);
  if (model.credentials.some(losesFile)) source.trashed.add(source.present.content.id);
  retire(model, from);
  source.expiring = source.expiring.filter(({ displaced }) => displaced === "surely");
  source.movedTo = to;
}

/**
 * The first of a rename's two requests: the file moves, and its old name keeps a separate copy. A
 * file takes its earlier versions along, but not its bucket's or those of an earlier folder.
 */
export function writeNewName(model: Model, rename: Pair): void {
  const [source, target] = [entryOf(model, rename.from), entryOf(model, rename.to)];
  if (source.present === undefined) return;
  followRename(model, rename);
  store(model, rename.to, source.present.content);
  bringPast(model, rename);
  carrySight(model, rename);
  target.expiring.push(...ownVersionsOf(source));
  for (const version of [source.present, target.present]) if (version) version.isRenamed = true;
  source.present.copyOf = { name: rename.to, fileId: target.fileId };
}

/**
 * A name without a file takes its trash along when its folder is renamed. With `mayStay`, the trash
 * may be under either name.
 */
export function moveTrash(model: Model, { from, to, mayStay }: Pair & { mayStay?: boolean }): void {
  const [source, target] = [entryOf(model, from), entryOf(model, to)];
  if (mayStay) Object.assign(source, { expiring: [], deleted: undefined, isEmptied: false });
  target.wasReused ||= target.placed.size > 0;
  if (source.deleted) carrySight(model, { from, to });
  const isVersioned = source.hasMarker || model.buckets.get(topOf(to))?.versioning !== undefined;
  // Of two deleted files with one name, the model does not work out which a restore brings back.
  const isSure = !isVersioned && target.placed.size === 0;
  if (!isVersioned && source.movedTo === undefined) target.expiring.push(...ownVersionsOf(source));
  if (isSure && source.deleted) followRename(model, { from, to });
  else for (const name of target.present ? [from] : [from, to]) forgetLinks(model, name);
  target.deletion = undefined;
  target.deleted = isSure ? source.deleted : undefined;
  target.deletedBy = isSure ? source.deletedBy : undefined;
  target.isEmptied = false;
  bringPast(model, { from, to });
  Object.assign(source, { expiring: [], deleted: undefined, deletedBy: undefined });
}

/** From now on, a name may show all that another one has had. */
export function bringPast(model: Model, { from, to }: Pair): void {
  const target = entryOf(model, to);
  target.hasArrival = true;
  for (const id of entryOf(model, from).trashed) target.trashed.add(id);
  // A name lists a content once, even if it is both a deleted file and another file's version.
  target.expiring = target.expiring.map((version) =>
    entryOf(model, from)[version.displaced ? "placed" : "trashed"].has(version.content.id)
      ? { ...version, displaced: "maybe" }
      : version
  );
  for (const content of entryOf(model, from).placed.values()) place(entryOf(model, to), content);
}

/** The IDs of the contents that each file of a folder must take along in a rename, by old name. */
export function versionsToMove(model: Model, { from, to }: Pair): Map<string, string[]> {
  return new Map(
    filesBelow(model, from).keys().map((name) => {
      const [source, target] = [
        entryOf(model, name),
        model.files.get(to + name.slice(from.length)),
      ];
      const mayBeThinned = source.placed.size + (target?.placed.size ?? 0) > expiringMax;
      const versions = mayBeThinned
        ? []
        : ownVersionsOf(source).filter(({ until }) => model.now < until);
      return [name, versions.map(({ content }) => content.id)];
    }),
  );
}

function ownVersionsOf({ expiring, departed }: Entry): Entry["expiring"] {
  return expiring.filter(({ content, displaced }) => !departed.has(content.id) && !displaced);
}

/** Adds an earlier version to a name. */
export function expire(
  model: Model,
  name: string,
  { content, isDisplaced }: Pick<Version, "content" | "isDisplaced">,
): void {
  const version = { content, until: model.now + keepMs, step: model.step };
  entryOf(model, name).expiring.push(isDisplaced ? { ...version, displaced: "maybe" } : version);
}

/** Whether the trash and the earlier versions of a top folder may have grown beyond its quota. */
export function mayOverflow(model: Model, top: string): boolean {
  const quota = model.buckets.get(top)?.quota;
  if (quota === undefined) return false;
  const past = [...model.files].filter(([name]) => name.startsWith(top))
    .flatMap(([, { placed, present }]) =>
      [...placed.values()].filter(({ id }) => id !== present?.content.id)
    );
  return sum(past) > quota;
}

/**
 * The pool gives up the oldest earlier versions of a long list, and those beyond a quota. The model
 * does not work out which, and claims only the one that a step with one file has just left.
 */
export function giveUpVersions(model: Model, { only }: { only: string | undefined }): void {
  for (const [name, entry] of model.files) {
    if (entry.placed.size <= expiringMax && !mayOverflow(model, topOf(name))) continue;
    const newest = entry.expiring.filter(({ step }) => name === only && step === model.step);
    const quota = model.buckets.get(topOf(name))?.quota ?? Infinity;
    // The trash comes first, so a replaced version is sure to stay only in what that leaves.
    const room = entry.present === undefined ? quota : quota - trashAtMost(model, topOf(name));
    entry.expiring = sum(newest.map(({ content }) => content)) <= room ? newest.slice(-1) : [];
    if (entry.expiring.length === 0) entry.deleted = undefined;
  }
}

/** The size of the deleted files that the trash may still have. Content in use takes no space. */
function trashAtMost(model: Model, top: string): number {
  const trash = new Map<string, Content>();
  for (const [name, { placed, trashed }] of model.files) {
    for (const [id, content] of name.startsWith(top) ? placed : []) {
      if (trashed.has(id)) trash.set(id, content);
    }
  }
  for (const { id } of filesBelow(model, top).values()) trash.delete(id);
  return sum(trash.values());
}

/** Takes the present file from its name, and keeps it as the bucket's settings say. */
function retire(model: Model, name: string): void {
  const entry = entryOf(model, name);
  const isEnabled = model.buckets.get(topOf(name))?.versioning === "Enabled";
  const all = [...entry.kept, ...entry.present ? [entry.present] : []];
  entry.kept = all.filter(({ hasId }) => isEnabled || hasId);
  for (const version of all) {
    if (!entry.kept.includes(version)) expire(model, name, version);
  }
  entry.present =
    entry.deleted =
    entry.deletedBy =
    entry.movedTo =
      undefined;
  entry.isEmptied = entry.mayBeSave = false;
  entry.hasMarker = model.buckets.get(topOf(name))?.versioning !== undefined;
}

/** Deletes the files that are older than their bucket allows. @returns their names */
export function expireFiles(model: Model): string[] {
  const due = [...model.files].filter(([name, { present }]) => {
    const days = model.buckets.get(topOf(name))?.expireDays ?? Infinity;
    return present !== undefined && model.now - present.writtenAt > days * dayMs;
  }).map(([name]) => name);
  for (const name of due) {
    deleteFile(model, name);
    entryOf(model, name).deletedBy = "";
  }
  return due;
}

/**
 * The bytes that count for the quota of a top folder. `least` has each present file, and each other
 * content of a kept version once. Identical renamed files count once (shared/files/quota.ts).
 * `most` has every version and every open upload.
 */
export function usage(model: Model, top: string): { least: number; most: number } {
  const present = [...filesBelow(model, top).values()];
  const kept = [...model.files].filter(([name]) => name.startsWith(top))
    .flatMap(([, entry]) => entry.kept.map(({ content }) => content));
  const others = new Map(kept.map((content) => [content.id, content]));
  for (const { id } of present) others.delete(id);
  const open = model.uploads.filter(({ name }) => name.startsWith(top)).map((one) => one.content);
  const distinct = new Map(
    [...filesBelow(model, top)].map((
      [name, content],
    ) => [model.files.get(name)?.present?.isRenamed ? content.id : name, content]),
  );
  return {
    least: sum(distinct.values()) + sum(others.values()),
    most: sum([...present, ...kept, ...open]) + model.restoredBytes,
  };
}

function sum(contents: Iterable<Content>): number {
  return [...contents].reduce((bytes, { size }) => bytes + size, 0);
}

/** The size of the largest content that a top-level folder has ever had. */
export function largestIn({ files }: Model, top: string): number {
  const contents = [...files].flatMap(([name, { placed }]) =>
    name.startsWith(top) ? [...placed.values()] : []
  );
  return Math.max(0, ...contents.map(({ size }) => size));
}
