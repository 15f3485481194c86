// Bugs that are injected into a copy of the sync engine. The simulator must catch each of them.

import type { Verb } from "../../../server/command/verb.ts";
import { assertPatchesFit, loadBroken, type Patch } from "../broken_copy.ts";
import type { Invariant } from "./ledger.ts";

interface Mutant extends Patch {
  readonly invariant: Invariant;
  /** The scenario in which it violates the invariant, whatever the seed. */
  readonly scenario: string;
  /** Disables the other safeguards that would make this bug harmless. */
  readonly also?: readonly Patch[];
}

const patched = "server/sync";
const smallBatches = { file: "sync_pass.ts", from: "batchSize: 1_500", to: "batchSize: 6" };
const noGuard = { file: "upload_guard.ts", from: "!isSendable", to: "false" };
const noCommitCheck = {
  file: "step_transfers.ts",
  from: "isExcluded(round, outgoing)",
  to: "false",
};
const twoWayPlan = { file: "sync_rounds.ts", from: "direction: state.direction,", to: "" };
const loaded = new Map<Patch, Verb>();

export const syncMutants: Readonly<Record<string, Mutant>> = {
  "trust-the-plan": {
    ...noGuard,
    also: [noCommitCheck],
    invariant: "ignored",
    scenario: "pattern-added-after-planning",
  },
  "replace-unchecked": {
    file: "step_transfers.ts",
    from: "await requireContent(context, { path: sideOf(survey.here, name).path, content });",
    to: "",
    invariant: "loss",
    scenario: "edit-during-download",
  },
  "upload-unconditionally": {
    file: "step_transfers.ts",
    from: 'old === undefined ? "absent" as const : { cid: old.cid }',
    to: "undefined",
    invariant: "loss",
    scenario: "edit-during-upload",
  },
  "skip-flush": {
    file: "sync_durability.ts",
    from: "import { flushContents, flushesAtOnce, flushNames } from",
    to:
      "const flushNames = async () => {}, flushContents = flushNames;\nimport { flushesAtOnce } from",
    invariant: "loss",
    scenario: "power-failure-after-upload",
  },
  "ignore-pool-renames": {
    file: "pool_renames.ts",
    from: "to !== null && await applyRename",
    to: "next.isOwn && await applyRename",
    invariant: "audience",
    scenario: "swap-while-offline",
  },
  "no-second-look": {
    file: "local_scanner.ts",
    from: "const secondLooksMax = 8;",
    to: "const secondLooksMax = 0;",
    invariant: "share",
    scenario: "rename-during-scan",
  },
  "compare-by-name": {
    file: "sync_rounds.ts",
    from: "isPaused: rounds.restores.isHolding || state.isUnapproved",
    to: "isPaused: true",
    invariant: "identity",
    scenario: "kills-while-names-are-reused",
  },
  "trust-any-mtime": {
    file: "interrupted_steps.ts",
    from: "hasWriteTime && found",
    to: "found",
    invariant: "loss",
    scenario: "same-mtime-after-kill",
  },
  "no-local-content": {
    file: "step_transfers.ts",
    from: "source: round.sources.pathFor(name),",
    to: "",
    invariant: "transfer",
    scenario: "copy-in-pool",
  },
  "forget-deletions": {
    file: "state_database.ts",
    from: "    if (this.#marksDirty) {",
    to: "    if (false) {",
    invariant: "convergence",
    scenario: "delete-old-file",
  },
  "upload-before-flushing-folders": {
    file: "sync_durability.ts",
    from: "flushNames(files.map(({ path }) => path))",
    to: "flushNames([])",
    invariant: "loss",
    scenario: "power-failure-after-upload-error",
  },
  "forget-operation": {
    file: "step_transfers.ts",
    from: "operation: round.operation",
    to: "operation: undefined",
    invariant: "choice",
    scenario: "deleted-after-killed-upload",
  },
  "log-no-transfers": {
    file: "step_runner.ts",
    from: "log.add(step);",
    to: "",
    invariant: "choice",
    scenario: "deleted-after-killed-download",
  },
  "upload-despite-rename": {
    file: "remote_tree.ts",
    from: "return { unlessRenamed: cursor };",
    to: "return {};",
    invariant: "audience",
    scenario: "swap-during-upload",
  },
  "save-despite-rename": {
    file: "save_lane.ts",
    from: ", ...renamedFolders(pass.state)",
    to: "",
    invariant: "audience",
    scenario: "swap-and-saves-during-upload",
    also: [noGuard, noCommitCheck],
  },
  "saves-wait": {
    file: "step_runner.ts",
    from: "turn === transferTurn",
    to: "false",
    invariant: "delay",
    scenario: "saves-during-upload",
  },
  "overlook-feed-gap": {
    file: "remote_tree.ts",
    from: "state.hasFeedGap = true;",
    to: "",
    invariant: "audience",
    scenario: "swap-with-expired-cursor",
    also: [{ file: "replaced_folders.ts", from: "added.length > 0", to: "false" }],
  },
  "distrust-expired-deletions": {
    file: "sync_proofs.ts",
    from: "if (!state.isUnbound && !isAllGone) return;",
    to: "state.isUnbound = true;",
    invariant: "deletion",
    scenario: "long-absence",
  },
  "replay-twice": {
    file: "remote_tree.ts",
    from: "seen.has(rename.id)",
    to: "false",
    invariant: "choice",
    scenario: "swap-is-replayed-once",
  },
  "withhold-nothing": {
    file: "sync_rounds.ts",
    from: "...holdUnsent(checked)",
    to: "",
    invariant: "ignored",
    scenario: "pattern-removed",
    also: [noGuard, noCommitCheck],
  },
  "ignore-silently": {
    file: "sync_rounds.ts",
    from: "...stopped, ",
    to: "",
    invariant: "state",
    scenario: "pattern-stops-synced-file",
  },
  "upload-renamed-twice": {
    file: "save_lane.ts",
    from: "busyFiles.some(",
    to: "[].some(",
    invariant: "identity",
    scenario: "name-taken-during-upload",
  },
  "free-unchecked": {
    file: "free_space.ts",
    from: "await requireContent(pass.context, { path, content });",
    to: "",
    invariant: "state",
    scenario: "free-and-rename",
  },
  "free-with-outdated-state": {
    file: "free_space.ts",
    from: "pass.store.emptyIfOutdated();",
    to: "",
    invariant: "loss",
    scenario: "free-on-full-disk",
  },
  "recover-freed-upload": {
    file: "free_space.ts",
    from: "await discardPlan(pass);",
    to: "",
    invariant: "loss",
    scenario: "all-freed-after-upload-error",
  },
  "upload-before-patterns": {
    file: "sync_rounds.ts",
    from: "patterns.length > 0 ? patterns : open",
    to: "open",
    invariant: "ignored",
    scenario: "pattern-added",
    also: [noGuard, noCommitCheck],
  },
  "free-nothing": {
    file: "free_space.ts",
    from: "Deno.removeSync(path);\n  return content.size;",
    to: "return content.size;",
    invariant: "choice",
    scenario: "free-and-rename",
  },
  "mistake-empty-file-for-damage": {
    file: "sync_durability.ts",
    from: "empty.get(local.inode)?.some(wasEmpty)",
    to: "false",
    invariant: "sole writer",
    scenario: "empty-file-with-same-mtime",
  },
  "flush-downloads-twice": {
    file: "sync_durability.ts",
    from: "!file.isFlushed && ",
    to: "",
    invariant: "cost",
    scenario: "power-failure-after-download",
  },
  "upload-both-ways": { ...twoWayPlan, invariant: "upload only", scenario: "upload-only" },
  "download-both-ways": { ...twoWayPlan, invariant: "download only", scenario: "download-only" },
  "remove-unchecked": {
    file: "stored_files.ts",
    from: "await requireContent(context, { path, content });",
    to: "",
    also: [{ file: "stored_files.ts", from: "  requireAsFound(path,", to: "  void (path," }],
    invariant: "loss",
    scenario: "edit-before-removal",
  },
  "report-pause-as-failure": {
    file: "sync_loop.ts",
    from: "if (interrupt?.aborted) continue;",
    to: "",
    invariant: "error",
    scenario: "pause-during-transfers",
  },
};

/** @throws {Error} if a patch of any mutant no longer fits */
export function assertSyncMutantsFit(): void {
  for (const mutant of Object.values(syncMutants)) {
    assertPatchesFit([mutant, ...mutant.also ?? []], patched);
  }
}

/** Loads the `sync` command with one bug. @throws {Error} if its patch no longer fits */
export function syncMutant(name: string): Promise<Verb> {
  const patch = syncMutants[name];
  if (!patch) throw new Error(`Cannot inject ${name}: expected one of ${Object.keys(syncMutants)}`);
  return syncWith(patch);
}

/** Loads a correct `sync` command that needs several batches even for a few files. */
export function syncInSmallBatches(): Promise<Verb> {
  return syncWith(smallBatches);
}

async function syncWith(patch: Patch & Partial<Mutant>): Promise<Verb> {
  if (!loaded.has(patch)) {
    const [module] = await loadBroken({
      name: "sync",
      folders: ["server/sync"],
      patched,
      patches: [patch, ...patch.also ?? []],
      files: ["server/apps/cli/verbs/sync_verb.ts"],
    });
    loaded.set(patch, (module as { syncVerb: Verb }).syncVerb);
  }
  return loaded.get(patch) as Verb;
}
