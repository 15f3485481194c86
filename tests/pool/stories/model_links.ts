// Where a link that follows a file points after each write and rename. Call these
// functions before the model's files change.
// Source: docs/links.md, docs/internals/history.md

import { type Content, type Credential, isLive, may, type Model } from "./model.ts";
import { type FollowedFile, type Pair, parentOf, topOf } from "./model.ts";

/** The files of all active links whose target the model knows. */
export function followedFiles(model: Model): FollowedFile[] {
  return model.credentials.flatMap((link) =>
    link.follows && !link.follows.candidates && isLive(model, link) ? link.follows : []
  );
}

/** The IDs of the contents that a link may serve. `undefined` stands for a refusal. */
export function allowedResponses(model: Model, link: Credential): (string | undefined)[] {
  const { name = "", candidates } = link.follows ?? {};
  if (candidates === undefined) return [servedAt(model, link, name)?.id];
  return [undefined, ...candidates.names.keys().map((one) => servedAt(model, link, one)?.id)];
}

/** What a link serves if its file has this name. */
function servedAt(model: Model, link: Credential, name: string): Content | undefined {
  const isInForeignHome = model.users.has(topOf(name).slice(0, -1)) &&
    ![`${link.user}/`, topOf(link.file?.name ?? "")].includes(topOf(name));
  const maker = model.credentials.find(({ id }) => id === link.maker);
  const mayRead = may(model, { ...link, folder: maker?.folder }, "read", name);
  return mayRead && !isInForeignHome ? contentAt(model, name) : undefined;
}

/**
 * Stops predicting the links of a name, after a change that may or may not keep its file ID. They
 * may then refuse, or serve one of their candidates, but never another file.
 */
export function forgetLinks(model: Model, name: string): void {
  doubtFixedLinks(model, name);
  for (const file of followedFiles(model)) {
    if (file.name === name) file.candidates = { names: new Map(), contents: new Set() };
    file.candidates?.names.set(name, model.step);
  }
  const placed = model.files.get(name)?.placed ?? new Map();
  for (const { names, contents } of allCandidates(model)) {
    if (names.has(name) || !contents.isDisjointFrom(placed)) names.set(name, model.step);
  }
  widenCandidates(model);
}

/** A restore can return a file to any name that gets one of its contents. Call it after a step. */
export function widenCandidates(model: Model): void {
  for (const { names, contents } of allCandidates(model)) {
    for (const [name, { present, placed }] of model.files) {
      if (present && contents.has(present.content.id)) names.set(name, model.step);
      if (names.has(name)) placed.forEach(({ id }) => contents.add(id));
    }
  }
}

function allCandidates({ credentials }: Model) {
  return credentials.flatMap(({ follows }) => follows?.candidates ?? []);
}

/** An overwrite and a restore keep a name's links. A new file under a reused name has none. */
export function followWrite(
  model: Model,
  { name, content, isRestore }: { name: string; content: Content; isRestore: boolean },
): void {
  const entry = model.files.get(name);
  if (entry === undefined || entry.present || isRestore) return;
  // Writing a name's earlier content counts as a restore in some APIs.
  if (entry.placed.has(content.id) || entry.mayBeSave) return forgetLinks(model, name);
  doubtFixedLinks(model, name);
  detach(model, name);
}

/**
 * Whether a rename keeps the ID of the file that it replaces. Editors save by renaming a draft over
 * the document, and clients may repeat the first of a rename's two requests.
 */
export function keepsTargetId({ files }: Model, { from, to }: Pair): boolean {
  const [original, target] = [files.get(from)?.present?.copyOf, files.get(to)];
  // A file with a document's extension is no draft, even if it is called `a copy.txt`.
  const isOtherDocument = /\.(txt|pdf)$/.test(from);
  return target?.present !== undefined &&
    (parentOf(from) === parentOf(to) && !isOtherDocument ||
      original !== undefined && original.fileId === target.fileId);
}

/** Both names must have entries. The old name loses its ID and links, even if it keeps a copy. */
export function followRename(model: Model, { from, to }: Pair): void {
  const [source, target] = [model.files.get(from), model.files.get(to)];
  if (source === undefined || target === undefined) return;
  doubtFixedLinks(model, from);
  if (target.placed.size > 0) doubtFixedLinks(model, to);
  if (!keepsTargetId(model, { from, to })) {
    detach(model, to);
    target.fileId = source.fileId;
    for (const file of followedFiles(model)) if (file.name === from) file.name = to;
  }
  target.fileId ??= `${to} ${model.step}`;
  detach(model, from);
}

/** The situations that `verb` reaches if it is applied to a followed file, or to its old name. */
export function linkSituations(
  model: Model,
  { name, verb }: { name: string; verb: "deleted" | "restored" | "moved" | "written" },
): Record<string, boolean> {
  const isFollowed = followedFiles(model).some((file) => file.name === name);
  const copies = copiesOfFollowed(model);
  return {
    [`a followed file is ${verb}`]: isFollowed,
    ...verb !== "restored" &&
      { [`the copy under a followed file's old name is ${verb}`]: copies.has(name) },
    ...verb === "deleted" &&
      { "a followed file is deleted, and its copy stays": [...copies.values()].includes(name) },
  };
}

/** Maps each copy that a rename has left of a followed file to that file's name. */
function copiesOfFollowed(model: Model): Map<string, string> {
  return new Map(
    followedFiles(model).flatMap(({ name }) =>
      [...model.files].flatMap(([copy, { present }]) =>
        name !== undefined && present?.copyOf?.name === name ? [[copy, name] as const] : []
      )
    ),
  );
}

/** A link to a fixed version need not serve another file that gets its name and content. */
function doubtFixedLinks({ credentials }: Model, name: string): void {
  for (const { file } of credentials) if (file?.name === name) file.mayBeReplaced = true;
}

/** Whether every file that ever had a content, or has taken it along in a move, is deleted. */
export function isOnlyInTrash({ files }: Model, id: string): boolean {
  const names = new Set([...files].flatMap(([name, { placed }]) => placed.has(id) ? name : []));
  for (const name of names) {
    const { present, movedTo } = files.get(name) ?? {};
    if (present !== undefined) return false;
    if (movedTo !== undefined) names.add(movedTo);
  }
  return true;
}

function detach(model: Model, name: string): void {
  Object.assign(model.files.get(name) ?? {}, { fileId: undefined });
  for (const file of followedFiles(model)) if (file.name === name) file.name = undefined;
  for (const { names } of allCandidates(model)) {
    if (names.get(name) !== model.step) names.delete(name);
  }
}

function contentAt({ files }: Model, name = ""): Content | undefined {
  return files.get(name)?.present?.content;
}
