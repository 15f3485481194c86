// Steps in which the serving node crashes after some of their writes. Other people then continue to
// work, and the operation is finished. The result must be that of the same step without a crash,
// except that a file which somebody changed in the meantime keeps that change.
// Source: docs/folders.md

import { until } from "../../e2e/until.ts";
import { isOwnName, jobFolder } from "../../../shared/names/own_names.ts";
import { takeOverAfterMs } from "../../../server/engine/jobs/bulk/bulk_jobs.ts";
import { Crash } from "./crash.ts";
import type { Dice } from "./dice.ts";
import { fileSteps } from "./file_steps.ts";
import { folderSteps } from "./folder_steps.ts";
import { checkSplitFolder, checkUniqueIds } from "./identity_checks.ts";
import { type Content, copyOf, type Model, token, topOf } from "./model.ts";
import { bringPast, entryOf, filesBelow, place, putFile, versionsToMove } from "./model_files.ts";
import type { Allowed } from "./model_past.ts";
import { deleteAround, settlePaused } from "./model_pauses.ts";
import { peopleSteps } from "./people_steps.ts";
import { shareSteps } from "./share_steps.ts";
import { type Act, filePath, type Step, Violation } from "./step.ts";
import { contentsIn, earlierOf, listFiles } from "./survey.ts";
import { undoSteps } from "./undo_steps.ts";
import { versionSteps } from "./version_steps.ts";
import { Visitor } from "./visitor.ts";
import { writeSteps } from "./write_steps.ts";
import { witness } from "./model_sight.ts";

const endings = {
  restart: "the node restarts",
  takeover: "another node takes over",
  repeat: "the command is repeated",
  sweep: "the pool finishes the command",
} as const;
type Ending = keyof typeof endings;

const asJob = ["restart", "takeover"] as const;
/** Only the dashboard runs these as jobs. The other clients ask for one page after the other. */
const inTrash = ({ way }: Act) => way === "dashboard" ? asJob : ["repeat"] as const;

/** The steps with several writes, and what can finish each after a crash. */
const endingsOf: Readonly<Record<string, (act: Act) => readonly Ending[]>> = {
  "rename a folder": () => [...asJob, "repeat"],
  "copy a folder": () => asJob,
  "delete a folder": () => asJob,
  "restore an earlier time": () => asJob,
  "restore from the trash": inTrash,
  "empty the trash": inTrash,
  "end a share": () => ["repeat", "sweep"],
  "remove a user": () => ["repeat", "sweep"],
};
/** People change the files of these steps while their jobs are interrupted. */
const withLaterChanges = [...folderSteps, ...undoSteps];

/** Many acts are unfit for a crash, such as those that the pool may refuse. */
const attempts = 12;
/** The records of the job and of the rename, and two folder markers. */
const writesUntilMarked = 4;
/** Longer than any node waits before it takes over a job or a command. */
const takeOverMs = 61_000;

/** The admin writes or deletes a file of the operation while its job is interrupted. */
interface LaterChange {
  readonly name: string;
  /** undefined deletes the file. */
  readonly content: Content | undefined;
  /** The name and, in a rename or copy, its counterpart in the other folder. */
  readonly allowed: Allowed;
  /** The file that the operation was about to move, which must not get lost. */
  readonly original: Content | undefined;
}

interface Plot {
  readonly act: Act;
  readonly isJob: boolean;
  readonly writes: number;
  readonly ending: Ending;
  /** An ordinary step elsewhere in the pool. */
  readonly other?: Act | undefined;
  readonly later?: LaterChange | undefined;
  /** In a rename, the IDs of the contents that each file must take along, by its old name. */
  readonly versions?: ReadonlyMap<string, readonly string[]> | undefined;
}

/** Which parts of a plot took place. The node does not crash if the act needs too few writes. */
type Course = Partial<Pick<Plot, "other" | "later">> & {
  readonly isMissed: boolean;
  /** The name of the later change, if a rename has moved it as a conflict copy. */
  readonly conflictCopy?: string | undefined;
};

export const crashSteps: Step[] = [
  ...[...folderSteps, ...undoSteps, ...versionSteps, ...shareSteps, ...peopleSteps],
].filter(({ name }) => name in endingsOf).map((step) => ({
  name: `${step.name}, with a crash`,
  weight: withLaterChanges.includes(step) ? 1.5 : 0.6,
  plan(model, dice) {
    const plot = Array(attempts).keys()
      .map((attempt) => plotOf(model, { step, dice: dice.fork(`${attempt}`) })).find(Boolean);
    if (plot === undefined) return;
    const { act, writes, ending } = plot;
    let course: Course = { ...plot, isMissed: false };
    const where = model.nodes > 1 ? "in a pool of three" : "";
    const kind = plot.isJob ? "job" : "command";
    return {
      ...act,
      says: `${act.says}; the node crashes after ${writes} write(s)` +
        (plot.other ? `, ${plot.other.who.title} ${plot.other.says}` : "") +
        (plot.later ? `, the admin changes ${plot.later.name}` : "") + `, and ${endings[ending]}`,
      names: [...act.names, ...plot.other?.names ?? []],
      // The expectations would blame the restore for the later change.
      restores: plot.later ? undefined : act.restores,
      refusals: {},
      situations: {
        // Only a takeover needs the slower pool of three.
        ...(!where || ending === "takeover") &&
          { [`a crash in a ${kind}, and ${endings[ending]} ${where}`.trim()]: true },
        ...!where && { [`a crash in "${step.name}"`]: true },
        ...!where && withLaterChanges.includes(step) &&
          { [`a later change in "${step.name}"`]: plot.later?.content !== undefined },
      },
      async perform(visitor) {
        course = await playCrash(visitor, plot);
        if (step.name === "delete a folder") {
          await settlePaused(visitor, { folder: act.names[0], choice: "revoke" });
        }
        return { ok: true, isMissed: course.isMissed };
      },
      apply(model) {
        if (step.name === "delete a folder" && course.later?.content) {
          deleteAround(model, course.later.name, act.apply);
        } else act.apply(model);
        course.other?.apply(model);
        for (const name of course.other?.names ?? []) {
          const entry = model.files.get(name);
          if (entry?.deleted) entry.deletedBy ??= course.other?.who.user ?? "";
          if (entry?.present?.content.id === `content-${model.step}`) {
            entry.present.author = course.other?.who.user ?? "";
          }
        }
        // Which versions these names have depends on the moment of the crash.
        for (const [name, contents] of course.later?.allowed ?? []) {
          const entry = entryOf(model, name);
          Object.assign(entry, { present: undefined, deleted: undefined, expiring: [] });
          Object.assign(entry, { isEmptied: false, hasArrival: true });
          for (const one of contents.filter((one) => one !== undefined)) {
            place(entry, one);
            entry.trashed.add(one.id);
            witness(model, name, one.id, { isSure: false });
          }
          entry.wasReused = true;
          // A file that stays under its old name keeps its versions there.
          if (contents.some(Boolean)) entry.departed.clear();
        }
        const { later, conflictCopy } = course;
        if (conflictCopy === undefined || later?.content === undefined) return;
        putFile(model, conflictCopy, later.content);
        bringPast(model, { from: later.name, to: conflictCopy });
      },
      allows: () => new Map([...act.allows?.() ?? [], ...course.later?.allowed ?? []]),
    };
  },
}));

function plotOf(model: Model, { step, dice }: { step: Step; dice: Dice }): Plot | undefined {
  const act = step.plan(model, dice);
  if (act?.outcome !== "done" || act.way === "sync" || model.stoppedNode !== undefined) return;
  const settings = act.names.map((name) => model.buckets.get(topOf(name)));
  // A repeated write may exceed a quota, or add a version.
  if (settings.some((one) => one?.quota ?? one?.versioning)) return;
  if (model.nodes > 1 && model.needsAllNodes) return;
  const possible = endingsOf[step.name]?.(act) ?? [];
  const weight = (one: Ending) =>
    one === "takeover" ? (model.nodes > 1 ? 6 : 0) : one === "restart" ? 2 : 1;
  const ending = dice.pick("ending", possible, { weight }) ?? "repeat";
  const isJob = possible.includes("restart");
  // On the only node, the resumed job may end before the repeat, which is then a new operation.
  const mayJoin = ending !== "repeat" || model.nodes > 1;
  // After a later change, WebDAV keeps a folder's shares, and does not replace the folder.
  const mayChange = withLaterChanges.includes(step) && mayJoin && act.way !== "dav" &&
    settings.every((one) => one === undefined) && dice.chance("later change", 0.85);
  // Records and markers need about this many writes, so that most crashes are inside the act.
  const marks = filesBelow(model, act.names[0]).size;
  const overhead = act.renames ? 7 + marks : isJob ? 2 : possible.includes("sweep") ? 4 : 0;
  const writes = dice.pick("writes", Array(changesOf(model, act) + overhead).keys().drop(1));
  if (writes === undefined) return;
  const later = mayChange ? laterChange(model, { act, dice }) : undefined;
  // Until both folders are marked, a new file under the new name rightly makes the rename fail.
  const takesTarget = act.renames && later?.content && later.name.startsWith(act.renames.to);
  return {
    act,
    ending,
    isJob,
    writes,
    versions: act.renames && versionsToMove(model, act.renames),
    other: isJob ? otherAct(model, { act, dice: dice.fork("other") }) : undefined,
    later: takesTarget && writes < writesUntilMarked ? undefined : later,
  };
}

/** The number of files that an act writes, deletes or purges. */
function changesOf(model: Model, act: Act): number {
  if (act.allows) return act.allows().size;
  const after = copyOf(model);
  act.apply(after);
  const stateIn = ({ files }: Model, name: string) =>
    `${files.get(name)?.present?.step} ${files.get(name)?.deleted?.id}`;
  return [...after.files.keys()].filter((name) => stateIn(model, name) !== stateIn(after, name))
    .length;
}

function otherAct(model: Model, { act, dice }: { act: Act; dice: Dice }): Act | undefined {
  const steps = [...writeSteps, ...fileSteps]
    .filter(({ name }) => ["write", "copy", "move", "delete"].includes(name));
  const other = dice.pick("step", steps, { key: ({ name }) => name })?.plan(model, dice);
  const isApart = other?.names.every((name) => !act.names.some((one) => name.startsWith(one)));
  return isApart && other?.outcome === "done" ? other : undefined;
}

function laterChange(
  model: Model,
  { act, dice }: { act: Act; dice: Dice },
): LaterChange | undefined {
  const [from = "", to] = act.names;
  const source = dice.pick("changed", act.allows?.().keys() ?? filesBelow(model, from).keys());
  if (source === undefined) return;
  const target = to === undefined ? source : to + source.slice(from.length);
  const [name, counterpart] = dice.chance("target", 0.5) ? [target, source] : [source, target];
  const content = dice.chance("deletes", 0.35)
    ? undefined
    : { id: `content-${model.step}z`, size: 1_000, isLabelled: false };
  const after = copyOf(model);
  act.apply(after);
  const [usual, before] = [after, model].map((one) => filesBelow(one).get(counterpart));
  const allowed = new Map([[name, [content]]]);
  if (act.renames && name === source) {
    // A write changes the file before it moves, or else adds a new one. checkKept() tells which.
    allowed.set(source, [undefined, content]);
    allowed.set(target, content ? [content, usual] : [before]);
  } else if (act.renames) {
    // A file stays behind only if a write has taken its new name.
    allowed.set(source, content ? [undefined, before] : [undefined]);
    // In a merge, a deletion may hit the file that was about to be replaced.
    if (!content && filesBelow(model).has(target)) allowed.set(target, [undefined, before]);
  } else if (counterpart !== source) {
    allowed.set(target, [usual, before, content ?? before]);
  }
  return { name, content, allowed, original: act.renames && filesBelow(model).get(source) };
}

/**
 * Starts an operation, crashes the node that serves it, and lets the pool finish the operation. All
 * nodes are running again afterwards.
 */
export async function playCrash(
  visitor: Visitor,
  plot: Omit<Plot, "act"> & { readonly act: Pick<Act, "perform" | "renames"> },
): Promise<Course> {
  const { stage, who, lines } = visitor;
  const { act, writes } = plot;
  const node = stage.pool.nodes.find(({ url }) => url === visitor.url) ?? stage.pool.node(0);
  const before = act.renames ? await listFiles(visitor.admin) : [];
  using crash = Crash.after(node, writes);
  const { signal } = crash;
  const result = await act.perform(new Visitor(stage, { ...visitor, signal })).catch((error) => {
    if (!signal.aborted) throw error;
  });
  // A job removes its record after the client has seen its result.
  await until("the end of the job", () => crash.isOver);
  if (!signal.aborted) {
    if (result?.ok) return { isMissed: true };
    throw new Violation("result", "the last step must be done, but was refused before any crash");
  }
  lines.push(`# Kill ${node.name} after these writes: ${crash.written.join(", ")}`);
  if (plot.isJob) checkIntent(crash);
  const resume = stage.pool.running.length === 0 ? await crash.restartWithoutJobs() : undefined;
  await stage.settled();
  const { url } = stage.pool.running[0] ?? node;
  const as = (who: typeof token) => new Visitor(stage, { who, url, lines, heard: visitor.heard });
  for (const { url } of stage.pool.running) {
    const admin = new Visitor(stage, { who: token, url });
    if (act.renames) {
      await checkSplitFolder(admin, { ...act.renames, before, versions: plot.versions });
    } else checkUniqueIds(await listFiles(admin));
  }
  // Without a job, the repeat is a new operation, and rightly covers the other step's files.
  const other = crash.openJobs.size > 0 ? plot.other : undefined;
  if (other !== undefined && !(await other.perform(as(other.who))).ok) {
    throw new Violation("result", `after the crash, nobody ${other.says}`);
  }
  // Without a record in the pool the operation is over, and only a repeat can finish it.
  const isOpen = (plot.isJob ? crash.openJobs : crash.openCommands).size > 0;
  const changed = isOpen && plot.later && await change(as(token), plot.later) || undefined;
  const later = changed && plot.later;
  const ending = isOpen ? plot.ending : "repeat";
  resume?.();
  if (ending === "repeat") await act.perform(as(who));
  if (ending === "takeover" || ending === "sweep") await letPoolFinish(as(token), crash);
  // The repeat of a rename joins its job, and finishes it at once.
  if (ending === "repeat" && act.renames) await untilJobsEnd(as(token), crash);
  lines.push(`# Start ${node.name}, and wait until no job is running.`);
  if (!node.isRunning) await node.start();
  await stage.settled();
  await untilJobsEnd(as(token), crash);
  const source = before.find(({ name }) =>
    name.startsWith(act.renames?.from ?? "") && later?.allowed.has(name)
  );
  const ids = { written: changed?.id, moved: source?.id };
  const conflictCopy = later && await checkKept(as(token).admin, later, ids);
  const isMissed = ending !== plot.ending || later !== plot.later;
  return { other, later, conflictCopy, isMissed };
}

/** @returns the ID of a written file; undefined if the file to delete is not there */
async function change(admin: Visitor, later: LaterChange): Promise<{ id?: string } | undefined> {
  const { name, content: body } = later;
  const { ok, status, text } = await admin.api(body ? "PUT" : "DELETE", filePath(name), { body });
  if (ok) return body ? JSON.parse(text) : {};
  if (status === 404 && body === undefined) return;
  throw new Violation("result", `after the crash, the admin cannot change ${name}: ${text}`);
}

/** Nothing may change before the pool has a record of the job. */
function checkIntent({ written }: Crash): void {
  // A WebDAV client creates the parent folders first.
  const first = written.find((name) =>
    name.startsWith(jobFolder) || !isOwnName(name) && !name.endsWith("/")
  );
  if (first === undefined || first.startsWith(jobFolder)) return;
  throw new Violation("result", `${first} was changed before the pool had a record of the job`);
}

async function letPoolFinish(admin: Visitor, crash: Crash): Promise<void> {
  const { stage, lines } = admin;
  lines.push(`sleep ${takeOverMs / 1_000}`);
  // A node counts the time from when it first sees that nobody runs the job.
  await stage.wake("jobs");
  stage.world.epochMs += takeOverMs;
  await stage.settled();
  await until("the pool to finish the interrupted work", async () => {
    for (const worker of ["jobs", "commands"]) await stage.wake(worker);
    return crash.openJobs.size + crash.openCommands.size === 0;
  }, { detail: () => stage.pool.logs() });
}

/** The limit is shorter than the wait for a takeover, which would hide a job that is stuck. */
async function untilJobsEnd({ stage }: Visitor, crash: Crash): Promise<void> {
  const isOver = async () => {
    await stage.wake("jobs");
    for (const node of crash.openJobs.size === 0 ? stage.pool.running : []) {
      const { items } = await node.json("/api/jobs");
      const isBusy = (job: Record<string, string>) =>
        job.name === node.name && job.state === "running";
      if (items.some(isBusy)) return false;
    }
    return crash.openJobs.size === 0;
  };
  await until("the end of the interrupted job", isOver, {
    withinMs: takeOverAfterMs - 2_000,
    detail: () => stage.pool.logs(),
  });
}

/**
 * The later change is still current, and the file that was about to move is not lost.
 * @returns the name of the written file, if it has become a conflict copy
 */
async function checkKept(
  admin: Visitor,
  { name, allowed, content, original }: LaterChange,
  ids: Readonly<Record<"written" | "moved", string | undefined>>,
): Promise<string | undefined> {
  const [names, files] = [[...allowed.keys()], await listFiles(admin)];
  const rows = files.filter(({ name }) => allowed.has(name));
  const earlier = await Promise.all(names.map((name) => earlierOf(admin, name)));
  if (original && !(await contentsIn(admin, [...rows, ...earlier.flat()])).includes(original.id)) {
    throw new Violation("kept", `neither of ${names} has ${original.id}`);
  }
  if (content === undefined) return;
  if (ids.moved !== undefined && !rows.some(({ id }) => id === ids.moved)) {
    throw new Violation("identity", `neither of ${names} has the ID of the renamed file`);
  }
  const written = files.find(({ id }) => id === ids.written);
  if (written === undefined || (await contentsIn(admin, [written]))[0] !== content.id) {
    throw new Violation("kept", `the file that was written to ${name} has lost ${content.id}`);
  }
  if (allowed.has(written.name)) return;
  const taken = written.name.replace(/ \(conflict [\d -]+\)(?=[^(]*$)/, "");
  if (taken !== name && rows.some(({ name, id }) => name === taken && id === ids.moved)) {
    return written.name;
  }
  throw new Violation("result", `the file that was written to ${name} is now ${written.name}`);
}
