// Makes the command after npm has installed the sources, as it does from a git URL. Node.js runs
// this, so it is JavaScript. It fetches Deno into built/node_modules, which makes built/skyring.
//
// package.json names no dependency on Deno: each `deno task` of a checkout would then download it.

import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { delimiter, dirname, join, resolve } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";

/** The folder of package.json. */
export const root = resolve(fileURLToPath(new URL("../../..", import.meta.url)));
const built = join(root, "built");
/** The script that a build makes last. */
export const commandPath = join(built, "skyring", "skyring.js");

/** Builds the command. It needs the npm registry. @throws when a step fails */
export function build() {
  const { files, config } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const deno = fetchDeno(config.deno);
  // Deno ignores a deno.json below node_modules, so the build runs in a copy.
  const copy = mkdtempSync(join(tmpdir(), "skyring-build-"));
  try {
    for (const name of [...files, "LICENSE"]) {
      cpSync(join(root, name), join(copy, name), { recursive: true });
    }
    const env = {
      // The packages are needed only once. A company's own authority may sign its registry.
      DENO_DIR: join(copy, "cache"),
      DENO_CERT: process.env.NODE_EXTRA_CA_CERTS || process.env.npm_config_cafile || undefined,
      DENO_TLS_CA_STORE: "mozilla,system",
      ...process.env,
      PATH: dirname(deno) + delimiter + process.env.PATH,
    };
    run(deno, ["task", "--quiet", "package", dirname(commandPath)], { cwd: copy, env });
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}

function fetchDeno(version) {
  mkdirSync(built, { recursive: true });
  const manifest = join(built, "package.json");
  writeFileSync(manifest, JSON.stringify({ private: true, dependencies: { deno: version } }));
  // This npm inherits the flags of the one that runs this script, such as --global.
  const here = ["--global=false", "--location=project", "--prefix=.", "--include=optional"];
  const quietly = ["--ignore-scripts", "--no-package-lock", "--no-audit", "--no-fund"];
  run("npm", ["install", ...here, ...quietly], { cwd: built, shell: process.platform === "win32" });
  return createRequire(manifest)("deno/install_api.cjs").runInstall();
}

function run(program, args, options) {
  // Standard output belongs to the verb that may follow.
  const { status, error } = spawnSync(program, args, { ...options, stdio: ["ignore", 2, 2] });
  if (status !== 0) throw error ?? new Error(`${program} ${args[0]} failed; see above`);
}
