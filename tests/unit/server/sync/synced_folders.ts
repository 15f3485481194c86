// Local folders for the tests of `sync`, `push -r` and `pull -r`, and disks that behave otherwise.

import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { kindOf } from "../../../../shared/files/file_attributes.ts";
import { StateDatabase } from "../../../../server/sync/state_database.ts";
import { loadState } from "../../../../server/sync/sync_state.ts";
import type { VerbBench } from "../apps/cli/verb_bench.ts";

/** The texts of all files below a folder, without the state of `sync`. A link is `-> target`. */
export function contentsOf(root: string, inner = ""): Map<string, string> {
  const found = new Map<string, string>();
  const entries = [...Deno.readDirSync(join(root, inner))].sort((a, b) => a.name < b.name ? -1 : 1);
  for (const { name, isDirectory, isFile, isSymlink } of entries) {
    const path = inner === "" ? name : `${inner}/${name}`;
    if (/^\.skyring-sync(-journal)?$/.test(name)) continue;
    if (isFile) found.set(path, Deno.readTextFileSync(join(root, path)));
    else if (isSymlink) found.set(path, `-> ${Deno.readLinkSync(join(root, path))}`);
    else if (isDirectory) {
      for (const [below, text] of contentsOf(root, path)) found.set(below, text);
    }
  }
  return found;
}

/** The same as an object. */
export function textsOf(root: string): Record<string, string> {
  return Object.fromEntries(contentsOf(root));
}

/** The state of a folder, as the JSON that release 0.6.0 wrote. */
export function legacyStateOf(root: string) {
  using database = new StateDatabase(join(root, ".skyring-sync"));
  const { pool, folder, hidesNames, root: identity, mounts, bootId } = loadState(database);
  const files = database.synced.where("1").map(([name, { id: _id, isRecent, ...file }]) =>
    [name, { ...file, ...isRecent && { mtime: -1, ctime: undefined } }] as const
  );
  const folders = database.folders.where("1").map(([name, { inode, born }]) => [name, inode, born]);
  const binding = { pool, folder, hidesNames, root: identity };
  return { ...binding, mounts, bootId, folders, files: Object.fromEntries(files) };
}

/** Writes a file with its folders, or without a text deletes it. */
export function change(root: string, name: string, text: string | undefined): void {
  const path = join(root, name);
  if (text === undefined) return Deno.removeSync(path);
  Deno.mkdirSync(dirname(path), { recursive: true });
  Deno.writeTextFileSync(path, text);
}

/** Rewrites a file and puts its date back, as encrypted containers and tag editors do. */
export function changeUnseen(path: string, text: string): void {
  const { mtime } = Deno.statSync(path);
  Deno.writeTextFileSync(path, text);
  Deno.utimeSync(path, new Date(), mtime ?? 0);
}

/** The names of the pool's files and links, sorted. */
export function storedNames({ pool }: Pick<VerbBench, "pool">): string[] {
  return [...pool.files().values()].filter((file) => kindOf(file) !== "folder")
    .map(({ name }) => name).sort();
}

/** Syncs the folders `one` and `two` with `shared/`, until each has all changes. */
export async function syncBoth({ run }: VerbBench, ...flags: string[]): Promise<void> {
  for (const side of ["one", "two", "one", "two"]) {
    await run("sync", "--once", ...flags, side, "shared");
  }
}

/** Runs a verb that must fail. @returns its warnings and its last words, one a line */
export async function failureOf({ run, warnings }: VerbBench, ...args: string[]): Promise<string> {
  warnings.length = 0;
  const error = await run(...args).then(() => undefined, (error: Error) => error);
  assert.ok(error !== undefined, `${args.join(" ")} did not fail`);
  return [...warnings, error.message].join("\n");
}

/** Runs a test while some functions of Deno are replaced. */
export async function withDeno(
  replaced: Partial<typeof Deno>,
  test: () => Promise<unknown>,
): Promise<void> {
  const real = Object.fromEntries(
    Object.keys(replaced).map((key) => [key, Reflect.get(Deno, key)]),
  );
  Object.assign(Deno, replaced);
  try {
    await test();
  } finally {
    Object.assign(Deno, real);
  }
}

/** Functions that change what the disk says about paths. */
export function withInfo(
  edit: (path: string, info: Deno.FileInfo) => Partial<Deno.FileInfo>,
): Partial<typeof Deno> {
  const edited = (real: typeof Deno.statSync) => (path: string | URL) => {
    const info = real(path);
    return { ...info, ...edit(String(path), info) };
  };
  return { statSync: edited(Deno.statSync), lstatSync: edited(Deno.lstatSync) };
}

/** Functions that make everything below `root` a disk that ignores capitals, and keeps them. */
export function ignoringCase(root: string): Partial<typeof Deno> {
  const real = { ...Deno };
  const found = (given: string | URL) => {
    const path = String(given);
    if (!path.startsWith(`${root}/`)) return path;
    return path.slice(root.length + 1).split("/").reduce((folder, segment) => {
      let names: string[] = [];
      try {
        names = [...real.readDirSync(folder)].map(({ name }) => name);
      } catch {
        // The call itself tells that this is no folder.
      }
      const same = names.find((name) => name.toLowerCase() === segment.toLowerCase());
      return join(folder, same ?? segment);
    }, root);
  };
  const calls = [
    ...["lstatSync", "statSync", "readDirSync", "mkdir", "mkdirSync", "open", "openSync"],
    ...["remove", "removeSync", "chmodSync", "utimeSync", "writeTextFile", "readTextFile"],
    "realPathSync",
  ];
  const replaced = calls.map((key) => [
    key,
    (path: string, ...more: unknown[]) => Reflect.get(real, key)(found(path), ...more),
  ]);
  const renameSync = (from: string | URL, to: string | URL) => {
    const respelled = join(found(dirname(String(to))), String(to).split("/").at(-1) ?? "");
    real.renameSync(found(from), found(from) === found(to) ? respelled : found(to));
  };
  return { ...Object.fromEntries(replaced), renameSync };
}
