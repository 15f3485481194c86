// Makes the npm package of the client library in `built/client`, or in the folder that is given. It
// needs no other package, because what it uses is inside, with the licences. The code is split:
// a program loads the encryption only when it encrypts.

import { dirname, join, normalize, resolve } from "node:path/posix";
import ts from "../packages/typescript.ts";
import { version } from "../../shared/base/version.ts";
import { bundleInto, checkout, emptyFolder } from "../../server/apps/package/bundled_folder.ts";

const folder = resolve(Deno.args[0] ?? join(checkout, "built/client"));
const entry = "web/client/skyring_client.ts";

await emptyFolder(folder);
await bundleInto(folder, [[entry]], { platform: "browser" });
await writeTypes(entry);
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

/** Writes the declarations of a file and of all local files that they refer to. */
async function writeTypes(path: string, written = new Set<string>()): Promise<void> {
  if (written.has(path)) return;
  written.add(path);
  const text = await Deno.readTextFile(join(checkout, path));
  const { outputText } = ts.transpileDeclaration(text, {
    fileName: path,
    compilerOptions: { strict: true, target: ts.ScriptTarget.ESNext },
  });
  const target = join(folder, "types", path.replace(/\.ts$/, ".d.ts"));
  await Deno.mkdir(dirname(target), { recursive: true });
  const specifier = /(from |import\()"(\.{1,2}\/[^"]+)\.ts"/g;
  await Deno.writeTextFile(target, outputText.replace(specifier, '$1"$2.js"'));
  for (const [, , to] of outputText.matchAll(specifier)) {
    await writeTypes(`${normalize(join(dirname(path), to ?? ""))}.ts`, written);
  }
}
