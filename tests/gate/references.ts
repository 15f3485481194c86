// Which files a test can reach. Any quoted path counts, not only an import, because tests also
// start workers and programs, and read pages of the manual.

import { existsSync } from "node:fs";
import { dirname, join } from "node:path";

const relativePath = /["'`](\.\.?\/[\w./-]+\.\w+)["'`]/;
const pathFromRoot = /["'`/]((?:server|shared|web|tests|docs)\/[\w./-]+\.\w+|[A-Z]+\.md)\b/;
const quotedPath = new RegExp(`${relativePath.source}|${pathFromRoot.source}`, "g");
const isModule = (path: string): boolean => /\.tsx?$/.test(path);

/** Those of `files` that are one of the `targets`, or lead to one. Paths start at `root`. */
export function filesReaching(
  files: readonly string[],
  { targets, root }: { readonly targets: readonly string[]; readonly root: string },
): string[] {
  const referrers = new Map(files.map((file) => [file, [] as string[]]));
  for (const file of referrers.keys()) {
    if (!isModule(file) || !existsSync(join(root, file))) continue;
    const text = Deno.readTextFileSync(join(root, file)).replace(/^import type [^;]+;/gm, "");
    for (const [, relative = "", fromRoot] of text.matchAll(quotedPath)) {
      const path = fromRoot ?? join(dirname(file), relative);
      if (!referrers.has(path)) referrers.set(path, []);
      referrers.get(path)?.push(file);
    }
  }
  const reaching = new Set(targets);
  for (const path of reaching) for (const file of referrers.get(path) ?? []) reaching.add(file);
  return files.filter((file) => reaching.has(file));
}

/** The `files` that a change can affect. Configuration and test data can affect all of them. */
export function affectedFiles(
  files: readonly string[],
  { changed, root }: { readonly changed: readonly string[]; readonly root: string },
): readonly string[] {
  const isTraceable = changed.every((path) => isModule(path) || path.endsWith(".md"));
  return isTraceable ? filesReaching(files, { targets: changed, root }) : files;
}

/** Files that differ from where HEAD branched off `base`, or are new. @throws if git fails */
export function changedFiles(base: string, root: string): string[] {
  return [
    ["diff", "--name-only", "--no-renames", "-z", "--merge-base", base, "--"],
    ["ls-files", "--others", "--exclude-standard", "-z"],
  ].flatMap((args) => {
    const { success, stdout, stderr } = new Deno.Command("git", { args, cwd: root }).outputSync();
    const text = new TextDecoder().decode(success ? stdout : stderr);
    if (!success) throw new Error(`Cannot list the changes since ${base}: ${text.trim()}`);
    return text.split("\0").filter(Boolean);
  });
}
