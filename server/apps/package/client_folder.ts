// Writes the client library as a folder of scripts and type declarations that needs no other
// package. It is `skyring/client` in Skyring's package, and all of the package `skyring-client`.
// The scripts are not minified, so that stack traces in Node.js are readable.

import { existsSync } from "node:fs";
import { join, posix } from "node:path";
import { fileURLToPath } from "node:url";
import { libraryEntry, libraryName } from "../../api/app/tab_bundle.ts";
import { bundleInto, checkout, emptyFolder } from "./bundled_folder.ts";

/**
 * It has a lock file of its own, because every `deno task` downloads all packages in deno.lock.
 * `deno transpile` would need no package, but takes three times as long and 500 MB of memory.
 */
const compiler = "npm:typescript@6.0.3/tsc";
const compilerLock = "server/apps/package/compiler.lock";
/** The types of results are inferred from the schemas of the API, so they refer to valibot's. */
const valibotTypes = fileURLToPath(import.meta.resolve("valibot")).replace(/\.mjs$/, ".d.mts");
const importPattern = /(from |import\()"(\.{1,2}\/[^"]+)\.ts"/g;

/** The `exports` of a package.json for the library in `folder`, such as "./client". */
export function clientExports(folder: string): Record<"types" | "default", string> {
  return {
    types: `${folder}/types/${declarationOf(libraryEntry)}`,
    default: `${folder}/${libraryName}`,
  };
}

/** Replaces the folder's content. @throws if the bundler or the compiler fails */
export async function writeClientFolder(folder: string): Promise<void> {
  await emptyFolder(folder);
  await bundleInto(folder, [[libraryEntry]], { platform: "browser" });
  const scratch = await Deno.makeTempDir({ dir: folder });
  const diagnostics = await compileDeclarations(scratch);
  // The loop also visits the paths that it adds: the files that the public types refer to.
  const paths = new Set([libraryEntry]);
  for (const path of paths) {
    const compiled = join(scratch, declarationOf(path));
    if (!existsSync(compiled)) throw new Error(`Cannot write the types of ${path}: ${diagnostics}`);
    const text = await Deno.readTextFile(compiled);
    const parent = posix.dirname(path);
    for (const [, , to] of text.matchAll(importPattern)) paths.add(posix.join(parent, `${to}.ts`));
    const valibot = `"${posix.relative(parent, "valibot.js")}"`;
    await Deno.mkdir(join(folder, "types", parent), { recursive: true });
    await Deno.writeTextFile(
      join(folder, "types", declarationOf(path)),
      text.replace(importPattern, '$1"$2.js"').replaceAll('"valibot"', valibot),
    );
  }
  await Deno.copyFile(valibotTypes, join(folder, "types/valibot.d.ts"));
  await Deno.remove(scratch, { recursive: true });
}

/** Returns the compiler's output. It skips the files that it reports, which may be internal. */
async function compileDeclarations(outDir: string): Promise<string> {
  const compilerOptions = {
    strict: true,
    exactOptionalPropertyTypes: true,
    declaration: true,
    emitDeclarationOnly: true,
    noCheck: true,
    // A member whose type comes from another package must be marked as internal.
    stripInternal: true,
    allowImportingTsExtensions: true,
    target: "esnext",
    module: "preserve",
    lib: ["esnext", "dom"],
    types: [],
    paths: { valibot: [valibotTypes] },
    rootDir: checkout,
    outDir,
  };
  const project = join(outDir, "tsconfig.json");
  const files = [join(checkout, libraryEntry)];
  await Deno.writeTextFile(project, JSON.stringify({ compilerOptions, files }));
  const flags = ["--quiet", "--allow-all", "--no-config", "--frozen", `--lock=${compilerLock}`];
  const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", ...flags, compiler, "--project", project],
    cwd: checkout,
    stdin: "null",
  }).output();
  return [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes)).join("");
}

function declarationOf(source: string): string {
  return source.replace(/\.ts$/, ".d.ts");
}
