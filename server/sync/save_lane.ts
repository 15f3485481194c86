// Syncs small files that are saved, here or in the pool, while a round is busy with long transfers.
// The lane runs short rounds of its own, which only upload and download.
//
// Invariants: it skips the names that the busy round has yet to finish, and all renamed folders. It
// reads the feed with a copy of the state, so the next ordinary round still sees every change.

import { SkyringError } from "../../shared/base/errors.ts";
import { MiB } from "../../shared/base/limits.ts";
import { waitFor, workIsOver } from "../../shared/peer/wait.ts";
import { independentSteps } from "../../shared/sync/independent_steps.ts";
import { bare, isFolder } from "../../shared/base/paths.ts";
import { type Hold, isSameIdentity, isSameStamp, type Step } from "../../shared/sync/sides.ts";
import { reportedMax } from "./local_scanner.ts";
import { RemoteTree } from "./remote_tree.ts";
import type { StateDatabase } from "./state_database.ts";
import { runSteps } from "./step_runner.ts";
import { renamedFolders } from "./sync_folders.ts";
import type { Pass } from "./sync_pass.ts";
import { requirePresent, requireSameRoot } from "./sync_root.ts";
import type { Survey } from "./sync_survey.ts";
import { bringsPatterns } from "./sync_unsent.ts";
import { hiddenProgress } from "../command/progress.ts";

const checkMs = 1_000;
/** Limits each batch of small files, because the next saved file has to wait for it. */
const [bytesMax, filesMax] = [8 * MiB, 100];
const attemptsMax = 3;

/** A round in the lane: what to plan, and how to run the plan. */
export interface LaneRound {
  readonly pass: Pass;
  readonly names: readonly string[];
  readonly held: Survey["held"];
  readonly run: (steps: readonly Step[], survey: Survey) => Promise<void>;
}

interface BusyRound {
  readonly survey: Survey;
  readonly unfinished: ReadonlySet<string>;
  readonly runRound: (round: LaneRound) => Promise<void>;
}

/** Syncs small files beside the long transfers of one sync pass. */
export class SaveLane {
  readonly #pass: Pass;
  /** The names that have changed since the lane was first opened, oldest first. */
  readonly #changed = new Set<string>();
  readonly #attempts = new Map<string, number>();

  constructor(pass: Pass) {
    this.#pass = pass;
  }

  /** Starts syncing saves. @returns a function that stops it, and throws any fatal error */
  open(busy: BusyRound): () => Promise<void> {
    const [{ context, state }, changed, stop] = [this.#pass, this.#changed, new AbortController()];
    state.database.onSet = (name) => {
      if (changed.add(name).size > reportedMax) this.#drop([...changed].slice(0, reportedMax / 2));
    };
    // These include the files that were still being written when the round was planned.
    for (const [name, { why }] of busy.survey.held) if (why === undefined) changed.add(name);
    const ended = Promise.allSettled([
      this.#run(busy, AbortSignal.any([context.signal, stop.signal])),
    ]);
    return async () => {
      stop.abort(workIsOver);
      const [result] = await ended;
      if (result.status === "rejected") throw result.reason;
    };
  }

  async #run(busy: BusyRound, signal: AbortSignal): Promise<void> {
    const pass = forkPass(this.#pass);
    // After a gap in the feed, any folder may have been renamed.
    while (!pass.state.hasFeedGap) {
      await waitFor(checkMs, signal);
      if (signal.aborted) return;
      await this.#syncSaves(pass, busy).catch((error) => {
        // The next check retries, and the next ordinary round reports a lasting error.
        if (!(error instanceof SkyringError)) throw error;
      });
    }
  }

  async #syncSaves(pass: Pass, busy: BusyRound): Promise<void> {
    // Copy the names first: the change feed and disk scan below may miss a transfer that ends
    // while they run, so its file must stay excluded.
    const unfinished = new Set(busy.unfinished);
    await pass.remote.update();
    requirePresent(pass);
    requireSameRoot(pass.root, pass.seen);
    pass.scheduleScan?.();
    pass.scanner.update(pass.state);
    const names = this.#nextSaves(unfinished);
    if (names.length === 0 || pass.state.hasFeedGap) return;
    const skipped = [...unfinished, ...renamedFolders(pass.state)];
    const held = new Map<string, Hold>(skipped.map((name) => [bare(name), {}]));
    // A file that is renamed during its upload must be renamed in the pool, not uploaded twice.
    const busyFiles = [...unfinished].flatMap((name) => busy.survey.here.get(name) ?? []);
    const run: LaneRound["run"] = async (planned, survey) => {
      const [{ database, suspects, common }, attempts] = [pass.state, this.#attempts];
      const patterns = planned.filter((one) => bringsPatterns(one, survey)).map(({ name }) => name);
      const allowed = (patterns.length > 0 ? patterns : names).filter((name) =>
        (attempts.get(name) ?? 0) < attemptsMax && !suspects.includes(name) &&
        !isRenamedFile(database, name) &&
        !busyFiles.some((file) => isSameIdentity(file, survey.here.get(name)))
      );
      const steps = independentSteps(planned, { names: allowed, common });
      if (steps.length === 0) this.#drop(names);
      else await runSteps(pass, { survey, steps, attempts, isNested: true });
    };
    await busy.runRound({ pass, names, held, run });
  }

  /** Returns the newest changed files that are ready, and forgets those that need no lane. */
  #nextSaves(unfinished: ReadonlySet<string>): string[] {
    const { isRestless, state: { database, common } } = this.#pass;
    const names: string[] = [];
    let bytes = 0;
    for (const name of [...this.#changed.difference(unfinished)].reverse()) {
      const [local, remote] = [database.local.get(name), database.remote.get(name)];
      const size = Math.max(local?.size ?? 0, remote?.size ?? 0);
      const isSynced = [common.get(name), database.synced.get(name)]
        .some((base) => base && local && isSameStamp(local, base) && base.cid === remote?.cid);
      if (isSynced || isFolder(name) || local?.skipped || size > bytesMax) this.#drop([name]);
      else if (local === undefined || !isRestless({ ...local, inner: name })) {
        bytes += size;
        if (bytes > bytesMax || names.push(name) === filesMax) break;
      }
    }
    return names;
  }

  #drop(names: readonly string[]): void {
    for (const name of names) {
      this.#changed.delete(name);
      this.#attempts.delete(name);
    }
  }
}

/** Copies a pass. The copy shares the database and the scanner, and shows no progress. */
function forkPass(pass: Pass): Pass {
  const { client, signal } = pass.context;
  const context = {
    ...pass.context,
    // A new client has its own upload window, which the long transfers do not fill.
    client: client.withSignal(signal),
    startProgress: hiddenProgress,
  };
  const state = { ...pass.state, renames: [...pass.state.renames] };
  return {
    ...pass,
    context,
    state,
    remote: new RemoteTree(context, { folder: pass.folder, state, closesGaps: false }),
    host: { ...pass.host, onStatus: () => undefined },
    failures: new Map(),
    // Planning must not hash large files.
    isRestless: (entry) => entry.size > bytesMax || pass.isRestless(entry),
    commit: () => {
      pass.state.mounts = state.mounts;
      pass.commit();
    },
  };
}

/** Whether a file was synced under another name. The planner misses that if that name is held. */
function isRenamedFile({ local, remote, synced }: StateDatabase, name: string): boolean {
  const { inode, born } = local.get(name) ?? {};
  const identity = [inode || null, born || null, remote.get(name)?.id ?? null];
  return synced.names("(inode = ? AND born = ? OR id = ?)", ...identity).some((one) =>
    one !== name
  );
}
