// Remembers file sets in a file, for Node.js and Deno. It takes the file system at the first use,
// so browsers and their bundlers can load this module.

import { SkyringError } from "../../shared/base/errors.ts";
import type { SetRoot, SetStore } from "./set_store.ts";

/** The functions in use of `node:fs/promises`. */
interface FileSystem {
  readFile(path: string, encoding: "utf8"): Promise<string>;
  writeFile(path: string, text: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  open(path: string, flags: "r+"): Promise<{ sync(): Promise<void>; close(): Promise<void> }>;
}

/** A store in the JSON file at `path`. One program at a time may use it. */
export function fileStore(path: string): SetStore {
  let last: Promise<unknown> = Promise.resolve();
  /** One step after another, so that no change is lost. */
  const step = <T>(work: (files: FileSystem) => Promise<T>): Promise<T> => {
    const next = last.then(() => work(fileSystem()));
    last = next.catch(() => undefined); // its caller gets the error
    return next;
  };
  const change = (edit: (roots: Map<string, SetRoot>) => void) =>
    step(async (files) => {
      const roots = await read(files, path);
      edit(roots);
      await files.writeFile(`${path}.new`, JSON.stringify(Object.fromEntries(roots), undefined, 1));
      // Flush the new file before renaming it over the old one. Otherwise, a power failure could
      // leave an empty file, and lose the saved Merkle roots of all file sets.
      const written = await files.open(`${path}.new`, "r+");
      await written.sync().finally(() => written.close());
      await files.rename(`${path}.new`, path);
    });
  return {
    get: (id) => step(async (files) => (await read(files, path)).get(id)),
    set: (id, root) => change((roots) => roots.set(id, root)),
    delete: (id) => change((roots) => roots.delete(id)),
  };
}

function fileSystem(): FileSystem {
  const { process } = globalThis as {
    readonly process?: { getBuiltinModule?: (name: string) => unknown };
  };
  const files = process?.getBuiltinModule?.("node:fs/promises");
  if (files !== undefined) return files as FileSystem;
  throw new SkyringError(
    "bad_setting",
    "Cannot use fileStore(): it needs Deno, or Node.js 20.16 or later",
  );
}

async function read(files: FileSystem, path: string): Promise<Map<string, SetRoot>> {
  try {
    return new Map(Object.entries<SetRoot>(JSON.parse(await files.readFile(path, "utf8"))));
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return new Map();
    throw error;
  }
}
