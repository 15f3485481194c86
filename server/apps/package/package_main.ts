// Makes the npm package of Skyring itself in `built/skyring`, or in the folder that is given. Its
// command is `skyring`, and its library `skyring/client`. npm, `deno install`, `deno compile` and
// the Docker image use this folder.
// A few places in the bundled scripts differ from the checkout: `changes` below names them.

import "../launch/task_setup_main.ts";
import { existsSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import libheif from "libheif-js" with { type: "text" };
import { version } from "../../../shared/base/version.ts";
import { denoVersion } from "../launch/deno_program.ts";
import { bundleInto, checkout, emptyFolder } from "./bundled_folder.ts";
import { bundleEntryOf, bundleNames, packagedBundleName } from "../../api/app/tab_bundle.ts";
import { listManualFiles, packagedManualFolder } from "../../platform/program/manual_files.ts";
import { builtPathOf } from "../../platform/program/built_node.ts";
import { buildIfMissing } from "./checkout_build.ts";
import { clientExports, writeClientFolder } from "./client_folder.ts";
import { type Change, lazyBuiltins } from "./lazy_builtins.ts";
import { withMergedImports } from "./merged_imports.ts";
import { minify } from "./minify.ts";

const folder = resolve(Deno.args[0] ?? join(checkout, "built/skyring"));
const workers = [
  "server/platform/disk/database_worker.ts",
  "server/platform/disk/check_worker.ts",
  "server/platform/disk/sort_worker.ts",
  "server/platform/disk/read_ahead_worker.ts",
  "server/platform/disk/reader_worker.ts",
  "server/platform/disk/direct_worker.ts",
  "server/platform/disk/watch_worker.ts",
  "server/engine/files/thumbnails/thumbnail_worker.ts",
  "server/engine/names/index/index_worker.ts",
  "server/engine/access/https/issuer_worker.ts",
  "server/api/s3/sum_worker.ts",
  "server/backup/scheduled/backup_worker.ts",
  "server/transfer/local/leaf_worker.ts",
];
// Bundling all entries together would produce many small shared files, which load slowly. Each
// group needs an entry directly in server/, because output paths start at its common directory.
const commands = [
  "server/skyring_main.ts",
  "server/apps/cli/main.ts",
  "server/apps/service/main.ts",
  "server/apps/launch/health_main.ts",
];
const servers = [
  "server/main.ts",
  "server/apps/cluster/main.ts",
  "server/apps/cluster/gateway_main.ts",
  "server/apps/gateway/main.ts",
  "server/apps/edge/main.ts",
  "server/apps/example/main.ts",
  ...workers,
];
/** Files that the program opens, and the commands that it advises. */
const changes: readonly Change[] = [
  ...workers.map((path): Change => [
    new RegExp(RegExp.escape(`"./${basename(path)}"`), "g"),
    () => path.replace(/^server(.*)\.ts$/, '".$1.js"'),
  ]),
  [/import\("libheif-js"\)/g, () => 'import("../../../libheif.js")'],
  ...lazyBuiltins,
  [/deno task cli\b/g, () => "skyring"],
  [/deno task (node|cluster|gateway|edge)\b/g, (_, program) => `skyring ${program}`],
];

await buildIfMissing("browser");
await emptyFolder(folder);
await bundleInto(folder, [commands, servers], {
  platform: "deno",
  others: bundleNames.map(bundleEntryOf),
});
const seen = new Set<RegExp>();
await adapt(folder);
const lost = changes.filter(([pattern]) => !seen.has(pattern));
if (lost.length > 0) throw new Error(`Cannot find ${lost.join(", ")} in the bundled scripts`);
await Deno.copyFile(builtPathOf(checkout, "browser"), join(folder, packagedBundleName));
await copyLibheif();
await copyManual();
await writeClientFolder(join(folder, "client"));
await Deno.writeTextFile(
  join(folder, "package.json"),
  JSON.stringify(
    {
      name: "skyring",
      version,
      description: "A peer-to-peer storage pool",
      license: "MIT",
      type: "module",
      bin: { skyring: "skyring.js" },
      exports: { "./client": clientExports("./client"), "./package.json": "./package.json" },
      dependencies: { deno: denoVersion },
      engines: { node: ">=20" },
    },
    undefined,
    2,
  ),
);
const start = `#!/usr/bin/env node
// Node.js has this function only since 20.16 and 22.3.
process.getBuiltinModule ??= (await import("node:module")).createRequire(import.meta.url);
await import("./skyring_main.js");
`;
// It comes last: npm_command.js takes a package with this file as complete.
await Deno.writeTextFile(join(folder, "skyring.js"), start, { mode: 0o755 });
console.log(`made the package skyring ${version} in ${folder}`);

/** Adds the HEIC decoder as an unmodified, separate file, with its licence and source URLs. */
async function copyLibheif(): Promise<void> {
  await Deno.writeTextFile(join(folder, "libheif.js"), libheif);
  const config = JSON.parse(await Deno.readTextFile(join(checkout, "deno.json")));
  const notice = `Skyring decodes HEIC photos with libheif.js, which contains libheif and libde265,
copyright Dirk Farin, struktur AG and contributors, under the GNU LGPL, version 3.

It is an unmodified copy of ${config.imports["libheif-js"]}.
You may replace it with your own build. For a single executable, replace it in the npm package, and
compile that as Skyring's docs/install.md describes. The library's source code is at:

  https://github.com/catdad-experiments/libheif-js
  https://github.com/strukturag/libheif
  https://github.com/strukturag/libde265

`;
  const licence = await Deno.readTextFile(new URL("LICENSE", import.meta.resolve("libheif-js")));
  await Deno.writeTextFile(join(folder, "LICENSE-libheif.txt"), notice + licence);
}

async function copyManual(): Promise<void> {
  for (const path of listManualFiles(checkout)) {
    const copy = join(folder, packagedManualFolder, path);
    await Deno.mkdir(dirname(copy), { recursive: true });
    await Deno.copyFile(join(checkout, path), copy);
  }
}

async function adapt(place: string): Promise<void> {
  for await (const { name, isDirectory } of Deno.readDir(place)) {
    const path = join(place, name);
    if (isDirectory) await adapt(path);
    if (!name.endsWith(".js")) continue;
    let text = await Deno.readTextFile(path);
    for (const [pattern, replacement] of changes) {
      if (text.search(pattern) < 0) continue;
      seen.add(pattern);
      text = text.replace(pattern, replacement);
    }
    // The bundler chooses which script starts a worker, and a missing one may fail silently.
    for (const [, worker = ""] of text.matchAll(/"(\.\/[\w/]+_worker\.js)"/g)) {
      if (!existsSync(join(place, worker))) throw new Error(`Cannot find ${worker} from ${path}`);
    }
    await Deno.writeTextFile(path, minify(withMergedImports(text)));
  }
}
