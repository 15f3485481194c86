// Loads a copy of the sources with a rule broken on purpose: some texts are replaced. The copy is
// loaded beside the real files, so the product does not know of it.

import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

/** Replaces a text that must occur exactly once. */
export interface Patch {
  /** Path from the folder `patched`. */
  readonly file: string;
  readonly from: string;
  readonly to: string;
}

const root = fileURLToPath(new URL("../..", import.meta.url));

/** Loads `files` from a changed copy of `folders`. @throws {Error} when a patch does not fit */
export async function loadBroken(options: {
  readonly name: string;
  readonly folders: readonly string[];
  readonly patched: string;
  readonly patches: readonly Patch[];
  readonly files: readonly string[];
}): Promise<readonly object[]> {
  const copy = await Deno.makeTempDir({ prefix: `skyring-${options.name}-` });
  try {
    for (const folder of options.folders) {
      await copyFolder(folder, { copy, folders: options.folders });
    }
    for (const patch of options.patches) await apply(patch, join(copy, options.patched));
    const load = (file: string): Promise<object> => import(pathToFileURL(join(copy, file)).href);
    return await Promise.all(options.files.map(load));
  } finally {
    await Deno.remove(copy, { recursive: true });
  }
}

/** Copies a source folder. Imports of files that are not copied are redirected to the originals. */
async function copyFolder(
  folder: string,
  { copy, folders }: { readonly copy: string; readonly folders: readonly string[] },
): Promise<void> {
  await Deno.mkdir(join(copy, folder), { recursive: true });
  for await (const { name, isDirectory } of Deno.readDir(join(root, folder))) {
    const path = join(folder, name);
    if (isDirectory) await copyFolder(path, { copy, folders });
    else if (name.endsWith(".ts")) {
      const text = (await Deno.readTextFile(join(root, path))).replace(
        /(?<= from ")\.[^"]+/g,
        (specifier) => {
          const target = join(folder, specifier);
          const isCopied = folders.some((copied) => target.startsWith(`${copied}/`));
          return isCopied ? specifier : pathToFileURL(join(root, target)).href;
        },
      );
      await Deno.writeTextFile(join(copy, path), text);
    }
  }
}

async function apply({ file, from, to }: Patch, folder: string): Promise<void> {
  const path = join(folder, file);
  const text = await Deno.readTextFile(path);
  const count = text.split(from).length - 1;
  if (count !== 1) {
    throw new Error(`Cannot break ${file}: found ${count} times: ${from}`);
  }
  await Deno.writeTextFile(path, text.replace(from, () => to));
}
