// npm runs this after it has installed the sources: see npm_build.js.
//
// For a git URL, npm first runs `npm install` in a temporary clone. That run inherits --global, and
// puts a link to the clone in the place of the package. npm would then unpack the package into the
// clone, delete the clone, and report success. So that run builds nothing, and takes the link away.

import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { build, root } from "./npm_build.js";

const { _PACOTE_NO_PREPARE_: clones, npm_config_global_prefix: prefix = "" } = process.env;

/** npm hides a script's output unless it fails, so this writes to the terminal itself. */
function tell(text) {
  try {
    writeFileSync(process.platform === "win32" ? "\\\\.\\CONOUT$" : "/dev/tty", `\r${text}\n`, {
      flag: "r+",
    });
  } catch {
    console.error(text);
  }
}

if (clones === undefined) {
  tell("Skyring: downloading Deno, and building the command. This can take a minute or two.");
  try {
    build();
  } catch (error) {
    console.error(`Cannot build Skyring: ${error.message}`);
    process.exit(1);
  }
} else {
  const place = join(prefix, process.platform === "win32" ? "" : "lib", "node_modules", "skyring");
  if (existsSync(place) && lstatSync(place).isSymbolicLink() && realpathSync(place) === root) {
    unlinkSync(place);
    mkdirSync(place);
  }
}
