// Removes a dead node from the pool, after checking that no file needs it. The check reads every
// record, so it runs as a job, which shows progress, can be cancelled, and resumes after a restart.
//
// Invariant: without `force`, a node is forgotten only after a complete check has found no loss.

import type { Shaped } from "../../../../shared/api/fields.ts";
import type { forgottenAnswer, Losses } from "../../../../shared/api/job_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { toHex } from "../../../../shared/base/hash.ts";
import { asNodeId, type NodeId } from "../../../../shared/base/ids.ts";
import { silenceMsMax } from "../../../../shared/base/limits.ts";
import { counted, countedOf, listed, whole } from "../../../../shared/base/words.ts";
import { stateWord } from "../../../../shared/cluster/membership/state_word.ts";
import { isGone } from "../../../../shared/cluster/membership/status.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import type { Clock } from "../../../platform/work/clock.ts";
import type { ConsensusDriver } from "../../cluster/consensus/consensus_driver.ts";
import type { LossQuery } from "../replication/losses.ts";
import { assertDecidable } from "./hand_off.ts";
import type { JobRun } from "./jobs.ts";
import type { KnownJobPorts } from "./known_jobs.ts";
import { proposedMark, untilDecidable } from "./leave.ts";

/** The result of forgetting a node. */
export type Forgotten = Shaped<typeof forgottenAnswer> & { readonly mayBeLost: Losses };

/** A request to forget a node. */
export interface ForgetRequest {
  readonly id: NodeId;
  readonly dryRun: boolean;
  readonly force: boolean;
  /** Set by a caller that polls: it accepts the result of a job that ended since its last poll. */
  readonly isPoll?: boolean;
}

export interface ForgetPorts extends Pick<KnownJobPorts, "self" | "nodes" | "nameOf" | "jobs"> {
  readonly consensus: Pick<ConsensusDriver, "status" | "propose" | "roster" | "history">;
  readonly losses: (query: LossQuery) => Promise<Losses>;
  readonly clock: Clock;
}

interface Attempt extends PromiseWithResolvers<Forgotten> {
  readonly request: ForgetRequest;
  endedAt: number;
}

const forgetMsMax = 20_000;
const pollMs = 100;
/** A browser runs the timers of a background tab only once a minute. */
const resultKeptMs = 90_000;
/** The limit of rosters to check: each needs a placement of all slots. */
const rostersJudged = 8;
/** Files that a refusal names. */
const filesNamed = 3;
const forceAdvice = ". Start them, or if they are permanently lost, use --force, " +
  "which loses the changes that only they have";

/** Registers the job. The returned function awaits a new job, or an identical running one. */
export function registerForget(ports: ForgetPorts): (request: ForgetRequest) => Promise<Forgotten> {
  const { jobs, clock } = ports;
  const attempts = new Map<unknown, Attempt>();
  jobs.register("forget", async (run) => {
    const known = attempts.get(run.params["key"]);
    const attempt = known ?? newAttempt(resumedRequestOf(run));
    attempts.set(run.params["key"], attempt);
    attempt.resolve(
      (known ? runForget : resumeForget)(ports, attempt.request, run)
        .catch((error) => Promise.reject(run.signal.aborted ? interrupted() : error)),
    );
    await attempt.promise.finally(() => attempt.endedAt = clock.now());
  }, { mayBeLost: true });
  return async (request) => {
    const { id, dryRun, force, isPoll } = request;
    assertForgettable(ports, request);
    const key = `${id} ${dryRun} ${force}`;
    const last = attempts.get(key);
    const since = isPoll ? clock.now() - resultKeptMs : Infinity;
    if (last !== undefined && last.endedAt >= since) return await last.promise;
    const attempt = newAttempt(request);
    attempts.set(key, attempt);
    const what = `forget ${ports.nameOf(id)}${dryRun ? " (dry run)" : ""}`;
    jobs.start("forget", { what, params: { key, id, dryRun, force } }).catch(attempt.reject);
    return await attempt.promise.finally(() => attempt.endedAt = clock.now());
  };
}

/** The current roster, and the earlier ones whose voters have not handed over all records yet. */
export function unsettledRosters(consensus: ForgetPorts["consensus"]): Roster[] {
  const { settledEpoch } = consensus.status();
  return consensus.history().filter(({ epoch }) => epoch >= settledEpoch).slice(-rostersJudged);
}

function newAttempt(request: ForgetRequest): Attempt {
  return { ...Promise.withResolvers(), request, endedAt: Infinity };
}

/** A forced removal never resumes: it could split a pool whose other nodes are merely starting. */
function resumedRequestOf({ params: { id, dryRun, force } }: JobRun): ForgetRequest {
  if (typeof id !== "string" || force === true && dryRun !== true) throw interrupted();
  return { id: asNodeId(id), dryRun: dryRun === true, force: force === true };
}

async function resumeForget(
  ports: ForgetPorts,
  request: ForgetRequest,
  run: JobRun,
): Promise<Forgotten> {
  // Just after a start, this node does not know which nodes are online.
  run.report({ state: "waiting", note: "waiting until the other nodes are ready" });
  await ports.clock.sleep(silenceMsMax, run.signal);
  run.signal.throwIfAborted();
  if (!request.dryRun) await untilDecidable(ports, run);
  return await runForget(ports, request, run);
}

function interrupted(): SkyringError {
  const text = "Cannot finish forgetting the node: the job was interrupted; run the command again";
  return new SkyringError("conflict", text);
}

async function runForget(
  ports: ForgetPorts,
  request: ForgetRequest,
  run: JobRun,
): Promise<Forgotten> {
  const { consensus } = ports;
  const { id, dryRun, force } = request;
  const before = assertForgettable(ports, request);
  const { readOnly } = consensus.status();
  const roster = (): Roster => consensus.roster() ?? before;
  // Earlier rosters decide what is lost: the next one no longer has the node.
  const rosters = unsettledRosters(consensus);
  const onProgress: LossQuery["onProgress"] = (work, unit) =>
    run.report({
      state: "running",
      note: `checked ${countedOf(work, unit)}`,
      work,
    });
  let gone = new Set<NodeId>();
  let losses: Losses | undefined;
  // A result is valid until another operator forgets a further node.
  const check = async (): Promise<Losses> => {
    while (losses === undefined || roster().lost.some((lost) => !gone.has(lost))) {
      gone = new Set([...roster().lost, id]);
      losses = await ports.losses({ ...run, rosters, gone, onProgress });
    }
    return losses;
  };
  if (!dryRun) {
    if (!force) assertNothingLost(ports.nameOf(id), await check());
    await run.setMark(proposedMark, { final: true });
    // The node may have returned during the check.
    assertForgettable(ports, request);
    await removeFromRoster(ports, { id, forced: readOnly, signal: run.signal });
  }
  const mayBeLost = await check();
  const affected = counted(mayBeLost.filesLost + mayBeLost.filesUnknown, "file");
  run.report({ note: mayBeLost.complete ? `${affected} affected` : "some files were not checked" });
  const { epoch, lineage } = roster();
  return { id, done: !dryRun, epoch, lineage, forced: readOnly, mayBeLost };
}

/** @returns the current roster @throws {SkyringError} conflict, not_ready, read_only */
function assertForgettable(
  { self, nodes, nameOf, consensus }: ForgetPorts,
  { id, dryRun, force }: ForgetRequest,
): Roster {
  const row = nodes().find((one) => one.id === id);
  const name = row?.name ?? nameOf(id);
  if (id === self) {
    throw new SkyringError("conflict", `Cannot forget ${name}: a node cannot forget itself`);
  }
  if (row !== undefined && !isGone(row.state)) {
    const advice = row.state === "alive"
      ? "use `skyring leave`, or if it has just failed, wait a few seconds"
      : "wait until it is shown as offline";
    throw new SkyringError(
      "conflict",
      `Cannot forget ${name}: it is ${stateWord(row.state)}; ${advice}`,
    );
  }
  const { roster, readOnly, member } = consensus.status();
  if (roster === undefined || !member) {
    throw new SkyringError(
      "not_ready",
      `Cannot forget ${name}: this node is not a member of a pool`,
    );
  }
  if (!dryRun && !force) assertDecidable({ readOnly }, `forget ${name}`, forceAdvice);
  return roster;
}

async function removeFromRoster(
  { consensus, clock, nameOf }: ForgetPorts,
  { id, forced, signal }: { id: NodeId; forced: boolean; signal: AbortSignal },
): Promise<void> {
  if (forced) {
    const salt = toHex(crypto.getRandomValues(new Uint8Array(16)));
    consensus.propose({ kind: "force", lost: [id], foundedAt: Math.floor(clock.now()), salt });
  } else {
    consensus.propose({ kind: "forget", id });
  }
  const deadline = clock.now() + forgetMsMax;
  while (!isForgotten(consensus.roster(), id)) {
    if (clock.now() > deadline) {
      const text = `Cannot forget ${nameOf(id)}: too few nodes confirmed the change in time`;
      const data = { withinMs: forgetMsMax };
      throw new SkyringError("no_quorum", text, { data, retriable: true });
    }
    await clock.sleep(pollMs, signal);
    signal.throwIfAborted();
  }
}

/** A node may hold the only copy of something. @throws {SkyringError} conflict */
function assertNothingLost(name: string, losses: Losses): void {
  const { filesLost, blocksLost, filesUnknown, historiesLost, silent, complete } = losses;
  if (blocksLost > 0) {
    const files = losses.files.slice(0, filesNamed);
    const text = `Cannot forget ${name}: ${describeFiles(files, filesLost)} would be incomplete ` +
      "without it; start the node, or upload the files again";
    throw new SkyringError("conflict", text, { data: { files, filesLost, blocksLost } });
  }
  if (complete && filesUnknown === 0) {
    if (historiesLost === 0) return;
    const histories = losses.histories.slice(0, filesNamed);
    const text = `Cannot forget ${name}: ${describeFiles(histories, historiesLost)} may lose ` +
      "earlier versions or a copy in the trash; start the node";
    throw new SkyringError("conflict", text, { data: { histories, historiesLost } });
  }
  const reason = silent.length === 0
    ? "this node cannot update its list of files right now"
    : `${listed(silent)} ${silent.length === 1 ? "does" : "do"} not respond`;
  const which = complete ? counted(filesUnknown, "file") : "all files";
  const text =
    `Cannot forget ${name}: ${reason}, so it is unknown whether ${which} would stay complete`;
  throw new SkyringError("conflict", text, { data: { filesUnknown, silent } });
}

function describeFiles(first: readonly string[], count: number): string {
  const more = count > first.length ? ` and ${whole(count - first.length)} more` : "";
  return `${counted(count, "file")} (${first.join(", ")}${more})`;
}

function isForgotten(roster: Roster | undefined, id: NodeId): boolean {
  return roster !== undefined && roster.lost.includes(id) &&
    !roster.members.some((member) => member.id === id);
}
