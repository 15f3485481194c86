// Loads a copy of the sources with a rule broken on purpose: some texts are replaced. The copy is
// loaded beside the real files, so the product does not know of it. Only the patched files and
// their importers are copied: the other modules are already compiled and optimized.

import { dirname, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

/** Replaces a text that must occur exactly once. */
export interface Patch {
  /** Path from the folder `patched`. */
  readonly file: string;
  readonly from: string;
  readonly to: string;
}

const root = fileURLToPath(new URL("../..", import.meta.url));
const relativeImport = /(?<= from ")\.[^"]+/g;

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
    const sources = readSources(options.files, options.folders);
    const patched = options.patches.map(({ file }) => join(options.patched, file));
    const copied = new Set([...options.files, ...patched]);
    for (const path of copied) {
      for (const [importer, imports] of sources) if (imports.includes(path)) copied.add(importer);
    }
    for (const path of copied) {
      const text = readSource(path).replace(relativeImport, (specifier) => {
        const target = join(dirname(path), specifier);
        return copied.has(target) ? specifier : pathToFileURL(join(root, target)).href;
      });
      Deno.mkdirSync(dirname(join(copy, path)), { recursive: true });
      Deno.writeTextFileSync(join(copy, path), text);
    }
    for (const patch of options.patches) await apply(patch, join(copy, options.patched));
    const load = (file: string): Promise<object> => import(pathToFileURL(join(copy, file)).href);
    return await Promise.all(options.files.map(load));
  } finally {
    await Deno.remove(copy, { recursive: true });
  }
}

/** Checks a mutant without the cost of loading it. @throws {Error} when a patch does not fit */
export function assertPatchesFit(patches: readonly Patch[], patched: string): void {
  for (const [file, ofFile] of Map.groupBy(patches, ({ file }) => file)) {
    ofFile.reduce(patchedText, readSource(join(patched, file)));
  }
}

function readSource(path: string): string {
  return Deno.readTextFileSync(join(root, path));
}

/** The modules in `folders` that `files` load at run time, each with those that it imports. */
function readSources(files: readonly string[], folders: readonly string[]): Map<string, string[]> {
  const sources = new Map(files.map((file) => [file, [] as string[]]));
  for (const [path, imports] of sources) {
    const text = readSource(path).replace(/^import type [^;]+;/gm, "");
    for (const [specifier] of text.matchAll(relativeImport)) {
      const target = join(dirname(path), specifier);
      if (!folders.some((folder) => target.startsWith(`${folder}/`))) continue;
      imports.push(target);
      if (!sources.has(target)) sources.set(target, []);
    }
  }
  return sources;
}

async function apply(patch: Patch, folder: string): Promise<void> {
  const path = join(folder, patch.file);
  await Deno.writeTextFile(path, patchedText(await Deno.readTextFile(path), patch));
}

function patchedText(text: string, { file, from, to }: Patch): string {
  const count = text.split(from).length - 1;
  if (count !== 1) {
    throw new Error(`Cannot break ${file}: found ${count} times: ${from}`);
  }
  return text.replace(from, () => to);
}
