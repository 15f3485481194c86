// Replaces an installation that npm has made. The new release is installed and tried beside the old
// one, which is deleted only after the services run again.

import { existsSync, readdirSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { messageOf } from "../../../../shared/base/errors.ts";
import { CliFailure, exitCodes } from "../../../command/cli_failure.ts";
import { removeIfThere } from "../../../platform/disk/durable_file.ts";
import { flushContents, flushNames } from "../../../platform/disk/flush.ts";

/** An installation, and the effects that replace it. */
export interface Swap {
  /** The package's folder, `node_modules/skyring`. */
  readonly root: string;
  /** The files below `root` that services and the command's link refer to. */
  readonly neededPaths: readonly string[];
  readonly version: string;
  /** Saves the verified archive at this path. */
  download(file: string): Promise<void>;
  /** Runs a program. @returns its output @throws if it fails */
  run(program: string, args: readonly string[]): Promise<string>;
  /** Restarts the services with whichever release is in `root`. @throws if one does not run */
  restart(): Promise<void>;
}

/** The package of a global installation. A project's must keep matching the project's lock file. */
export function globalRootOf(programFolder: string): string | undefined {
  return /^.*\/lib\/node_modules\/skyring(?=$|\/built\/skyring$)/.exec(programFolder)?.[0];
}

/** Installs the new release, or leaves the old one in place. @throws {CliFailure} */
export async function swapProgram(swap: Swap): Promise<void> {
  const { root } = swap;
  // npm ignores folders whose names start with a dot.
  const work = join(dirname(root), ".skyring-update");
  using lock = await Deno.open(`${work}.lock`, { write: true, create: true }).catch((error) => {
    if (!(error instanceof Deno.errors.PermissionDenied)) throw error;
    throw failure(
      `you may not write in ${dirname(root)}; ask its owner to install the new release`,
    );
  });
  if (!await lock.tryLock(true)) throw failure("another update is running");
  await removeIfThere(work, { recursive: true });
  await Deno.mkdir(work, { mode: 0o700 });
  const [old, failed] = [join(work, "old"), join(work, "failed")];
  try {
    const fresh = await stage(swap, work).catch((error) => {
      throw error instanceof CliFailure
        ? error
        : failure(`${messageOf(error)}. Nothing was changed`);
    });
    exchange(root, { incoming: fresh, outgoing: old });
    try {
      await flushNames([root]);
      await swap.restart();
    } catch (error) {
      exchange(root, { incoming: old, outgoing: failed });
      await flushNames([root]);
      const outcome = await swap.restart().then(
        () => "is running",
        (again) => `does not run: ${messageOf(again)}`,
      );
      throw failure(`${messageOf(error)}. The previous release was restored, and ${outcome}`);
    }
  } finally {
    if (existsSync(root)) await removeIfThere(work, { recursive: true });
  }
}

/** Installs the archive in `work`, and checks that it runs. @returns the package's folder */
async function stage(swap: Swap, work: string): Promise<string> {
  const archive = join(work, "skyring.tar");
  await swap.download(archive);
  await swap.run("npm", [
    "install",
    "--global",
    "--prefix",
    work,
    "--no-audit",
    "--no-fund",
    archive,
  ]);
  // The first use also does the work of install scripts that npm has skipped.
  const found = (await swap.run(join(work, "bin", "skyring"), ["--version"])).trim();
  if (found !== `skyring ${swap.version}`) {
    throw new Error(`the package contains ${found} instead of ${swap.version}`);
  }
  const fresh = join(work, "lib", "node_modules", "skyring");
  if (!swap.neededPaths.every((path) => existsSync(join(fresh, relative(swap.root, path))))) {
    throw new Error('the package has another layout; use the command from "Connect a device"');
  }
  const files = readdirSync(fresh, { recursive: true, withFileTypes: true })
    .flatMap((entry) => entry.isFile() ? join(entry.parentPath, entry.name) : []);
  await flushContents(files);
  await flushNames(files);
  return fresh;
}

/** It is synchronous, so that Ctrl-C cannot end the command between the two renames. */
function exchange(
  root: string,
  { incoming, outgoing }: Readonly<Record<"incoming" | "outgoing", string>>,
): void {
  Deno.renameSync(root, outgoing);
  try {
    Deno.renameSync(incoming, root);
  } catch (error) {
    Deno.renameSync(outgoing, root);
    throw error;
  }
}

function failure(reason: string): CliFailure {
  return new CliFailure(exitCodes.failed, `Cannot update: ${reason}`);
}
