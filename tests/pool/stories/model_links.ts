// Where a link that follows a file points after each write, deletion and rename. Call these
// functions before the model's files change.
// Source: docs/links.md, docs/internals/history.md

import { type Content, type Credential, isLive, may, type Model } from "./model.ts";
import { type FollowedFile, type Pair, parentOf, topOf } from "./model.ts";

/** The files of all active links whose target the model knows. */
export function followedFiles(model: Model): FollowedFile[] {
  return model.credentials.flatMap((link) =>
    link.follows && !link.follows.isUnknown && isLive(model, link) ? link.follows : []
  );
}

/** The content that a link must serve; undefined if it must refuse. */
export function servedBy(model: Model, link: Credential): Content | undefined {
  const name = link.follows?.name ?? "";
  const isInForeignHome = model.users.has(topOf(name).slice(0, -1)) &&
    ![`${link.user}/`, topOf(link.file?.name ?? "")].includes(topOf(name));
  const maker = model.credentials.find(({ id }) => id === link.maker);
  const mayRead = may(model, { ...link, folder: maker?.folder }, "read", name);
  return mayRead && !isInForeignHome ? contentAt(model, name) : undefined;
}

/** Stops predicting the links of a name, after a change that may or may not keep its file ID. */
export function forgetLinks(model: Model, name: string): void {
  for (const file of followedFiles(model)) {
    if (file.name === name || file.original === name) file.isUnknown = true;
  }
}

/** An overwrite and a restore keep a name's links. A new file under a reused name has none. */
export function followWrite(
  model: Model,
  { name, content, isRestore }: { name: string; content: Content; isRestore: boolean },
): void {
  const entry = model.files.get(name);
  if (entry === undefined) return;
  if (!entry.present && !isRestore) {
    // Writing a name's earlier content counts as a restore in some APIs.
    if (entry.placed.has(content.id)) return forgetLinks(model, name);
    entry.fileId = undefined;
    return detach(model, name);
  }
  for (const file of followedFiles(model)) {
    const isInTrash = file.name !== undefined && !contentAt(model, file.name);
    if (!isInTrash) continue;
    if (file.original === name) returnIfEqual(file, content);
    else if (thirdNames(model, file).includes(name)) {
      file.isUnknown = content.id === file.lastServed;
    }
  }
}

export function followDeletion(model: Model, name: string): void {
  for (const file of followedFiles(model).filter((file) => file.name === name)) {
    file.lastServed = contentAt(model, name)?.id;
    file.isUnknown = thirdNames(model, file).some((one) =>
      contentAt(model, one)?.id === file.lastServed
    );
    returnIfEqual(file, contentAt(model, file.original));
  }
}

/** Both names must have entries. An unfinished rename leaves the file under `from` too. */
export function followRename(
  model: Model,
  { from, to, isFinished }: Pair & { readonly isFinished: boolean },
): void {
  const [source, target] = [model.files.get(from), model.files.get(to)];
  if (source === undefined || target === undefined) return;
  const fileId = source.fileId ??= `${from} ${model.step}`;
  if (isFinished) source.fileId = undefined;
  // The manual does not say which file survives a rename between two names with one ID.
  if (target.fileId === fileId) return [from, to].forEach((name) => forgetLinks(model, name));
  // Editors save by renaming a draft over the document, which keeps its ID.
  if (target.present && parentOf(from) === parentOf(to)) {
    return isFinished ? detach(model, from) : undefined;
  }
  detach(model, to);
  target.fileId = fileId;
  for (const file of followedFiles(model)) {
    if (file.original === from && isFinished) file.original = to;
    if (file.name !== from) continue;
    file.name = to;
    if (source.present && !contentAt(model, file.original)) {
      file.original = isFinished ? undefined : from;
    }
  }
}

/** The situations that `verb` reaches if it is applied to a name that a link depends on. */
export function linkSituations(
  model: Model,
  { name, verb }: { name: string; verb: "deleted" | "restored" | "moved" | "written" },
): Record<string, boolean> {
  const files = followedFiles(model);
  const linked = files.find((file) => file.name === name);
  const left = files.find((file) => file.original === name && file.name !== undefined);
  const [own, original] = [contentAt(model, name), contentAt(model, linked?.original)];
  const isLeft = left !== undefined && (verb === "restored") !== !!contentAt(model, left.name);
  return {
    [`the old name of a link's unfinished rename is ${verb}`]: isLeft,
    ...verb === "deleted"
      ? {
        "a link returns to the old name": !!original && original.id === own?.id,
        "a link does not return to a different file": !!original && original.id !== own?.id,
        "both names of a link's file are deleted": !!linked?.original && !original,
      }
      : { [`a followed file is ${verb}`]: linked !== undefined },
  };
}

/** A link whose file is deleted returns to the old name only if that has the same content. */
function returnIfEqual(file: FollowedFile, content: Content | undefined): void {
  if (content === undefined || content.id !== file.lastServed) return;
  [file.name, file.original] = [file.original, undefined];
}

/** Further names with the file's ID. A link may return to any with the same content. */
function thirdNames({ files }: Model, { name = "", original }: FollowedFile): string[] {
  const { fileId } = files.get(name) ?? {};
  return [...files.keys()].filter((one) =>
    fileId !== undefined && files.get(one)?.fileId === fileId && one !== name && one !== original
  );
}

function detach(model: Model, name: string): void {
  for (const file of followedFiles(model)) {
    if (file.name === name) file.name = undefined;
    if (file.original === name) file.original = undefined;
  }
}

function contentAt({ files }: Model, name = ""): Content | undefined {
  return files.get(name)?.present?.content;
}
