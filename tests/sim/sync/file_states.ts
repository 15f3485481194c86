// Checks that a finished `sync --once --json` accounts for every local file. The file is in the
// pool, or the output reports it, or it was never uploaded and a pattern on this disk matches it.

import { bare, foldersAbove, isFolder } from "../../../shared/base/paths.ts";
import type { Computer } from "./computer.ts";
import { poolFolder } from "./ledger.ts";
import { ignoreFile, nestedPattern, pattern } from "./user.ts";

/** Runs a pass, during which no user may act. `pool` has the pool's files after that pass. */
export async function syncAndCheckStates(
  computer: Computer,
  pool: () => Promise<ReadonlyMap<string, string>>,
): ReturnType<Computer["sync"]> {
  const { code, text } = await computer.sync("--once", "--json");
  const [local, remote] = [computer.place.contents(), await pool()];
  const remarked = [...text.matchAll(/(?:not sent|no longer synced): (.*?): ignored/g)]
    .flatMap(([, names = ""]) => names.split(/, | and /));
  // A long list ends in "and 3 more".
  let unnamed = remarked.reduce((sum, one) => sum + Number(/^(\d+) more$/.exec(one)?.[1] ?? 0), 0);
  for (const [name, content] of local) {
    if (isFolder(name) || remote.get(name) === content) continue;
    const tops = [...foldersAbove(name), name].map(bare);
    const hasFailed = code !== 0 && tops.some((top) => text.includes(`${poolFolder}${top}: `));
    const isMatched = !remote.has(name) &&
      [pattern, nestedPattern].some((one) =>
        name.endsWith(one.slice(1)) &&
        ["", ...foldersAbove(name)].some((folder) => local.get(folder + ignoreFile) === one)
      );
    const isRemarked = remarked.some((one) => tops.includes(bare(one)));
    const isExplained = hasFailed || isMatched || isRemarked || unnamed-- > 0;
    computer.ledger.check(
      "state",
      isExplained,
      `${name} is not synced, and sync only reports ${text}`,
    );
  }
  return { code, text };
}
