// Makes the npm package of the client library in `built/client`, or in the folder that is given. It
// needs no other package, because what it uses is inside, with the licences. The code is split:
// a program loads the encryption only when it encrypts.

import { dirname, join, relative, resolve } from "node:path/posix";
import { fileURLToPath } from "node:url";
import ts from "../packages/typescript.ts";
import { version } from "../../shared/base/version.ts";
import { bundleInto, checkout, emptyFolder } from "../../server/apps/package/bundled_folder.ts";

const folder = resolve(Deno.args[0] ?? join(checkout, "built/client"));
/** The types of results are inferred from the schemas of the API, so they refer to valibot's. */
const valibotTypes = fileURLToPath(import.meta.resolve("valibot")).replace(/\.mjs$/, ".d.mts");
const entry = "web/client/skyring_client.ts";

await emptyFolder(folder);
await bundleInto(folder, [[entry]], { platform: "browser" });
await writeTypes();
await Deno.writeTextFile(
  join(folder, "package.json"),
  JSON.stringify(
    {
      name: "skyring-client",
      version,
      description: "Files, keys and file sets of a Skyring pool, for Node.js, Deno and browsers",
      license: "MIT",
      type: "module",
      exports: {
        types: `./types/${entry.replace(/\.ts$/, ".d.ts")}`,
        default: "./skyring_client.js",
      },
      sideEffects: false,
      engines: { node: ">=20.16" },
    },
    undefined,
    2,
  ),
);
console.log(`made the npm package skyring-client ${version} in ${folder}`);

/** Writes the declarations of the entry and of all files that they refer to. */
async function writeTypes(): Promise<void> {
  const program = ts.createProgram([join(checkout, entry)], {
    strict: true,
    exactOptionalPropertyTypes: true,
    declaration: true,
    emitDeclarationOnly: true,
    noCheck: true,
    allowImportingTsExtensions: true,
    target: ts.ScriptTarget.ESNext,
    module: ts.ModuleKind.Preserve,
    lib: ["lib.esnext.d.ts", "lib.dom.d.ts"],
    types: [],
    paths: { valibot: [valibotTypes] },
  });
  const specifier = /(from |import\()"(\.{1,2}\/[^"]+)\.ts"/g;
  const paths = new Set([entry]);
  for (const path of paths) {
    let text = "";
    const source = program.getSourceFile(join(checkout, path));
    const { diagnostics = [] } = source
      ? program.emit(source, (_name, written) => text = written)
      : {};
    if (text === "") {
      const reason = ts.flattenDiagnosticMessageText(diagnostics[0]?.messageText, "\n");
      throw new Error(`Cannot write the types of ${path}: ${reason}`);
    }
    for (const [, , to] of text.matchAll(specifier)) {
      paths.add(`${join(dirname(path), to ?? "")}.ts`);
    }
    const target = join(folder, "types", path.replace(/\.ts$/, ".d.ts"));
    await Deno.mkdir(dirname(target), { recursive: true });
    const valibot = `"${relative(dirname(path), "valibot.js")}"`;
    await Deno.writeTextFile(
      target,
      text.replace(specifier, '$1"$2.js"').replaceAll('"valibot"', valibot),
    );
  }
  await Deno.copyFile(valibotTypes, join(folder, "types/valibot.d.ts"));
}
