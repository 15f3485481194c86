// Checks that a file has exactly one name, and keeps its ID, even in an interrupted rename.
// Source: docs/internals/history.md

import type { Model, Pair } from "./model.ts";
import { keepsTargetId } from "./model_links.ts";
import { filePath, Violation } from "./step.ts";
import { contentsIn, earlierOf, listFiles, type Survey } from "./survey.ts";
import type { Visitor } from "./visitor.ts";

type Files = Survey["files"];

export function fileAt(files: Files, name: string): Files[number] | undefined {
  return files.find((file) => file.name === name);
}

export function checkUniqueIds(files: Files): void {
  for (const [id, rows] of Map.groupBy(files, ({ id }) => id)) {
    if (rows.length === 1) continue;
    throw new Violation("identity", `${rows.map(({ name }) => name).join(" and ")} have ID ${id}`);
  }
}

/** The new name has the file's ID, and any file under the old name a new one. */
export function checkMovedId(
  modelBefore: Model,
  { from, to, before, after }: Pair & { readonly before: Files; readonly after: Files },
): void {
  const origin = keepsTargetId(modelBefore, { from, to }) ? to : from;
  if (fileAt(after, to)?.id !== fileAt(before, origin)?.id) {
    throw new Violation("identity", `${to} must have the ID that ${origin} had`);
  }
  if (before.some(({ id }) => id === fileAt(after, from)?.id)) {
    throw new Violation("identity", `the file under the old name ${from} must have a new ID`);
  }
}

/** Each file of an interrupted folder rename has one of its two names, with its ID and versions. */
export async function checkSplitFolder(
  admin: Visitor,
  { from, to, before, versions }: Pair & {
    readonly before: Files;
    readonly versions: ReadonlyMap<string, readonly string[]> | undefined;
  },
): Promise<void> {
  const files = await listFiles(admin);
  checkUniqueIds(files);
  for (const { name, id, cid } of before.filter(({ name }) => name.startsWith(from))) {
    const fail = (text: string) =>
      new Violation("identity", `after the crash, ${name} ${text}`, admin.lines);
    const newName = to + name.slice(from.length);
    const [source, target] = [fileAt(files, name), fileAt(files, newName)];
    const file = source ?? target;
    admin.stage.judgments.count("identity: an interrupted folder rename keeps IDs");
    if (file?.id !== id || file.cid !== cid) throw fail(`is listed as ${JSON.stringify(file)}`);
    if (source && target && target.id !== fileAt(before, newName)?.id) throw fail("has both names");
    const wanted = versions?.get(name) ?? [];
    if (wanted.length === 0) continue;
    // A read can complete a commit that the crash has left in doubt.
    const isLeft = source && await admin.get(filePath(name, { view: "info" }));
    const found = await contentsIn(admin, [
      file,
      ...await earlierOf(admin, isLeft ? name : newName),
    ]);
    const lost = wanted.filter((one) => !found.includes(one));
    if (lost.length > 0) throw fail(`lacks the versions ${lost}`);
  }
}
