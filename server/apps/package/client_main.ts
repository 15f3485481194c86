// Makes the npm package `skyring-client` in `built/client`, or in the folder that is given. It has
// the files of `skyring/client`, for projects that do not want the command and its copy of Deno.

import "../launch/task_setup_main.ts";
import { join, resolve } from "node:path";
import { version } from "../../../shared/base/version.ts";
import { checkout } from "./bundled_folder.ts";
import { clientExports, writeClientFolder } from "./client_folder.ts";

const folder = resolve(Deno.args[0] ?? join(checkout, "built/client"));
const manifest = {
  name: "skyring-client",
  version,
  description: "Files, keys and file sets of a Skyring pool, for Node.js, Deno and browsers",
  license: "MIT",
  type: "module",
  exports: clientExports("."),
  sideEffects: false,
  engines: { node: ">=20.16" },
};

await writeClientFolder(folder);
await Deno.writeTextFile(join(folder, "package.json"), JSON.stringify(manifest, undefined, 2));
console.log(`made the npm package skyring-client ${version} in ${folder}`);
