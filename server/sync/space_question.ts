// Asks before `sync` starts to download a share that does not fit on the disk.

import { formatSize } from "../../shared/base/units.ts";
import type { Step } from "../../shared/sync/sides.ts";
import { CliFailure, exitCodes } from "../command/cli_failure.ts";
import { usableBytes } from "../transfer/local/space_budget.ts";
import { rangeOf } from "./state_database.ts";
import type { Pass } from "./sync_pass.ts";
import { isSmallIgnoreFile } from "./sync_unsent.ts";

const choices = [
  { value: "deselect", label: "Do not sync it here" },
  { value: "download", label: "Download what fits" },
];

/** Holds back the new files of a newly selected share until they fit, or the user has decided. */
export async function withSpaceConsent(
  { context, root, folder, host, questions, state, state: { database } }: Pass,
  steps: readonly Step[],
): Promise<{ readonly allowed: readonly Step[]; readonly refusal?: CliFailure }> {
  if (host.deselect === undefined || !state.needsSpaceCheck) return { allowed: steps };
  const missingIn = (inner: string) =>
    database.number(
      `SELECT total(size) FROM remote
      WHERE name >= ? AND name < ? AND name NOT IN (SELECT name FROM local)`,
      ...rangeOf(inner),
    );
  const needed = state.deselected.reduce((sum, one) => sum - missingIn(one), missingIn(""));
  const usable = usableBytes(root);
  // The text omits the free space, since each change of it would be stored in the pool.
  const text = `The share ${folder}/ needs ${formatSize(needed)}, which does not fit on this ` +
    "disk. Deselect some of its subfolders, or free up space";
  const prompt = () => questions.confirms(context, `${text}. Download what fits?`);
  const answer = needed <= usable || context.options.isForced ? "download" : await questions.ask(
    { kind: "space", text, names: [], choices },
    async () => await prompt() ? "download" : undefined,
  );
  if (answer === "download") {
    state.needsSpaceCheck = false;
    return { allowed: steps };
  }
  const allowed = steps.filter(({ deed, name }) =>
    deed !== "pull" || database.local.has(name) ||
    isSmallIgnoreFile(name, database.remote.get(name)?.size)
  );
  if (answer === undefined) {
    const advice = "Until then, its new files are not downloaded; see --folders and --deselect";
    return { allowed, refusal: new CliFailure(exitCodes.failed, `${text}. ${advice}`) };
  }
  host.deselect();
  return { allowed };
}
