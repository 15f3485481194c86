// Bugs that are injected into a copy of the sync engine. The simulator must catch each of them.

import { loadBroken, type Patch } from "../broken_copy.ts";
import type { simulateSync } from "./run.ts";

/**
 * The injected bugs by name, each with the invariant that it violates and a seed that exposed it.
 */
export const syncMutants: Readonly<Record<string, Patch & { invariant: string; seed: number }>> = {
  "replace-unchecked": {
    file: "sync_steps.ts",
    from: "await requireContent(command, { path: sideOf(survey.here, name).path, content });",
    to: "",
    invariant: "loss",
    seed: 35,
  },
  "upload-unconditionally": {
    file: "sync_steps.ts",
    from: "encrypt: undefined, onlyIf,",
    to: "encrypt: undefined,",
    invariant: "loss",
    seed: 125,
  },
  "skip-flush": {
    file: "sync_durability.ts",
    from: "import { flushContents, flushesAtOnce, flushNames } from",
    to:
      "const flushNames = async () => {}, flushContents = flushNames;\nimport { flushesAtOnce } from",
    invariant: "loss",
    seed: 5,
  },
  "ignore-pool-renames": {
    file: "pool_renames.ts",
    from: "to !== null && await applyRename",
    to: "next.isOwn && await applyRename",
    invariant: "audience",
    seed: 47,
  },
  "no-second-look": {
    file: "local_scanner.ts",
    from: "const secondLooksMax = 8;",
    to: "const secondLooksMax = 0;",
    invariant: "share",
    seed: 67,
  },
  "no-local-content": {
    file: "sync_steps.ts",
    from: "source: round.sources.pathFor(name),",
    to: "",
    invariant: "transfer",
    seed: 8,
  },
  "forget-deletions": {
    file: "state_database.ts",
    from: "    if (this.#marksDirty) {",
    to: "    if (false) {",
    invariant: "convergence",
    seed: 3,
  },
};

/** Loads the simulator with one bug. @throws {Error} if its patch no longer fits */
export async function simulatorWith(patch: Patch): Promise<typeof simulateSync> {
  const patched = "server/sync";
  const [run] = await loadBroken({
    name: "sync",
    folders: [patched, "tests/sim/sync"],
    patched,
    patches: [patch],
    files: ["tests/sim/sync/run.ts"],
  });
  return (run as typeof import("./run.ts")).simulateSync;
}
