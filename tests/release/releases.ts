// Earlier releases as programs. They are taken from this repository's history by commit, because
// tags do not travel with every clone.

import assert from "node:assert/strict";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { builtArguments } from "../e2e/built_command.ts";
import { checkout, type Program } from "../e2e/node_child.ts";
import { testToken } from "../http/token_fetch.ts";

export interface Release {
  readonly commit: string;
  readonly version: string;
  /** The command line, from the root of its checkout. */
  readonly cli: string;
}

/** The first stored format, from before the first release. It has only files. */
export const firstFormat: Release = {
  commit: "ee3bee2037218e295b777e9033b633ccd0ca4efc",
  version: "0.0.0",
  cli: "server/cli/main.ts",
};

/** The first release. It has no features. */
export const firstRelease: Release = {
  commit: "96627cd5ed1011cc79fb1058ab2dec08ada6fd11",
  version: "0.1.0",
  cli: "server/apps/cli/main.ts",
};

/** The first release with features, such as users and erasure coding. */
export const secondRelease: Release = {
  commit: "b8d1abad74887fd04bcc333daf51299c5beccf2a",
  version: "0.4.3",
  cli: "server/apps/cli/main.ts",
};

/** The first release that renames folders, and has restricted keys. */
export const thirdRelease: Release = {
  commit: "59fe9565e2593ced0030261b8790abf4d3bacaf5",
  version: "0.5.0",
  cli: "server/apps/cli/main.ts",
};

/** The last release without file IDs or a change feed. */
export const fourthRelease: Release = {
  commit: "ff8a35f4f59da5f6904987642eb31e64be497b69",
  version: "0.6.0",
  cli: "server/apps/cli/main.ts",
};

/** The last release without atomic renames or pool settings. */
export const fifthRelease: Release = {
  commit: "fc7917e66c16cb44089eb50a5a46f4ebbdd6891f",
  version: "0.7.0",
  cli: "server/apps/cli/main.ts",
};

/** The last release without revocation or paused access. */
export const sixthRelease: Release = {
  commit: "393670b4a2e3abe1ce8e25e3da7440161d6c63f1",
  version: "0.8.0",
  cli: "server/apps/cli/main.ts",
};

/** The last release that stores values which later ones refuse, such as a quota of 0. */
export const seventhRelease: Release = {
  commit: "b363468c3eca7464790cfe4853d781c85055be65",
  version: "0.9.0",
  cli: "server/apps/cli/main.ts",
};

/** The last release whose pools can lack a secret, and whose records have no checksums. */
export const eighthRelease: Release = {
  commit: "9e497119c2523f988f9c1819075acfa97ecf9efd",
  version: "0.10.0",
  cli: "server/apps/cli/main.ts",
};

/** The release before this one, with which nodes must work in one pool. */
export const lastRelease: Release = {
  commit: "b312aca636e15334f20f137d11c7043d0a805460",
  version: "0.11.0",
  cli: "server/apps/cli/main.ts",
};

/** All releases, the oldest first. */
export const releases: readonly Release[] = [
  firstRelease,
  secondRelease,
  thirdRelease,
  fourthRelease,
  fifthRelease,
  sixthRelease,
  seventhRelease,
  eighthRelease,
  lastRelease,
];

/** The node of this checkout. */
export const presentProgram: Program = { checkout, entry: "server/main.ts" };

/** The node of a release. Its files are kept for later runs, with their compiled code. */
export async function programOf({ commit, cli }: Release): Promise<Program> {
  const folder = join(tmpdir(), `skyring-release-${Deno.uid()}-${commit}`);
  const program = { checkout: folder, entry: "server/main.ts" };
  if (await Deno.stat(join(folder, program.entry)).catch(() => undefined)) return program;
  const fresh = await Deno.makeTempDir({ prefix: "skyring-release-" });
  const archive = join(fresh, "release.tar");
  await succeed("git", ["archive", `--output=${archive}`, commit], { cwd: checkout });
  await succeed("tar", ["-xf", archive], { cwd: fresh });
  await Deno.remove(archive);
  await succeed(Deno.execPath(), ["cache", "--quiet", program.entry, cli], { cwd: fresh });
  // Another test may have been faster.
  await Deno.rename(fresh, folder).catch(() => Deno.remove(fresh, { recursive: true }));
  return program;
}

/** The pool secret of the tests of stored data, and the passphrase of their encrypted files. */
export const secretFlag = "--secret=secret-of-the-release";
export const passphrase = "release";

/** Runs a verb, which must succeed. @returns what it printed */
export type Cli = (...args: string[]) => Promise<string>;

/** Someone who runs commands against a node. */
export interface User {
  readonly url: string;
  /** The working directory. */
  readonly folder: string;
  /** Where the program keeps its own files, if not in its checkout. */
  readonly home?: string;
  readonly timeoutMs?: number;
}

/** The command line of a checkout. */
export function cliOf(
  { checkout }: Program,
  { entry = lastRelease.cli, ...user }: User & { readonly entry?: string },
): Cli {
  return denoCli(["run", "--quiet", "--no-check", "-A", join(checkout, entry)], user);
}

/** The command line of this checkout, from its built package. */
export function currentCli(user: User): Cli {
  return denoCli(builtArguments("server/skyring_main.ts"), { home: user.folder, ...user });
}

function denoCli(run: readonly string[], { url, folder, home, timeoutMs }: User): Cli {
  const env = {
    SKYRING_CWD: folder,
    SKYRING_NODE: url,
    SKYRING_TOKEN: testToken,
    SKYRING_PASSPHRASE: passphrase,
    ...home && { SKYRING_HOME: home },
  };
  return (...args) => succeed(Deno.execPath(), [...run, ...args], { cwd: folder, env, timeoutMs });
}

/** Runs a program to its end. @returns its output @throws with all output unless it ends with 0 */
export async function succeed(
  program: string,
  args: readonly string[],
  { timeoutMs = 180_000, ...options }: Pick<Deno.CommandOptions, "cwd" | "env"> & {
    timeoutMs?: number;
  },
): Promise<string> {
  const signal = AbortSignal.timeout(timeoutMs);
  const { code, stdout, stderr } = await new Deno.Command(program, {
    ...options,
    args: [...args],
    stdin: "null",
    signal,
  }).output();
  const [out = "", err = ""] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes));
  assert.equal(code, 0, `${args.join(" ")} ended with ${code}\n${out}${err}`);
  return out;
}
