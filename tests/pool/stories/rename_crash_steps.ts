// Steps in which a node crashes while it renames one file. No job resumes such a rename: the next
// request or the sweep settles it. It must then have happened completely, or not at all. Only the
// dashboard's list moves a file in a job, which must finish once the node has restarted.
// Source: docs/internals/history.md

import { waitFor } from "../../../shared/peer/wait.ts";
import { until } from "../../e2e/until.ts";
import { Crash } from "./crash.ts";
import { playCrash } from "./crash_steps.ts";
import type { Dice } from "./dice.ts";
import { beginRename, fromList, move } from "./file_steps.ts";
import { checkMovedId, checkUniqueIds, fileAt } from "./identity_checks.ts";
import { type Content, type Model, type Pair, token, topOf } from "./model.ts";
import { putFile } from "./model_files.ts";
import type { Stage } from "./stage.ts";
import { type Act, filePath, queryOf, type Step, Violation } from "./step.ts";
import { listFiles, type Survey } from "./survey.ts";
import { Visitor, wordsOf } from "./visitor.ts";

const settlers = [
  "the sweep",
  "a read",
  "a write to the old name",
  "a write to the new name",
] as const;
/** More sweeps than a node waits before it cancels a rename. */
const sweeps = 8;
const sweepMs = 300;
/** Many acts are unfit for a crash, such as those that the pool may refuse. */
const attempts = 4;
/** The form's receipt and the job's record. */
const writesBeforeJob = 2;

interface Plot extends Pair {
  readonly act: Act;
  readonly writes: number;
  readonly settler: typeof settlers[number];
  readonly write: { readonly name: string; readonly content: Content } | undefined;
}

export const renameCrashSteps: Step[] = [move, beginRename].map((step) => ({
  name: `${step.name}, with a crash`,
  weight: step === move ? 1.5 : 0.4,
  plan(model, dice) {
    const plot = Array(attempts).keys()
      .map((attempt) => plotOf(model, { step, dice: dice.fork(`${attempt}`) })).find(Boolean);
    if (plot === undefined) return;
    const { act, writes, settler, write } = plot;
    if (act.variant === fromList) return withCrashInJob(act, writes + writesBeforeJob);
    // A rehearsal assumes that the second write is the commit.
    let hasMoved = writes > 1;
    const situation = model.nodes > 1
      ? "a file rename is settled in a pool of three"
      : `${settler} settles a file rename`;
    return {
      ...act,
      says: `${act.says}; the node crashes after ${writes} write(s), and ${settler} follows`,
      moves: undefined,
      situations: { [situation]: writes === 1 || writes === 2 },
      async perform(visitor) {
        const watch = new RenameWatch(model, plot, await listFiles(visitor.admin));
        const hasCrashed = await crashDuring(visitor, plot);
        watch.hasMoved = !hasCrashed;
        await settle(visitor, { plot, watch });
        hasMoved = watch.hasMoved;
        return { ok: true, isMissed: !hasCrashed };
      },
      apply(model) {
        if (hasMoved) act.apply(model);
        if (write) putFile(model, write.name, write.content);
      },
    };
  },
}));

function withCrashInJob(act: Act, writes: number): Act {
  return {
    ...act,
    says: `${act.says}; the node crashes after ${writes} write(s), and restarts`,
    situations: { "a crash interrupts a move from the list": true },
    async perform(visitor) {
      const { isMissed } = await playCrash(visitor, {
        act,
        writes,
        isJob: true,
        ending: "restart",
      });
      return { ok: true, isMissed };
    },
  };
}

function plotOf(model: Model, { step, dice }: { step: Step; dice: Dice }): Plot | undefined {
  if (model.stoppedNode !== undefined || model.nodes > 1 && model.needsAllNodes) return;
  const act = step.plan(model, dice);
  const isOneRequest = act?.way !== "sync" && act?.variant !== "in two requests";
  if (act?.moves === undefined || act.outcome !== "done" || !isOneRequest) return;
  const settler = dice.oneOf("settler", settlers);
  const name = settler.startsWith("a write")
    ? act.moves[settler.includes("old") ? "from" : "to"]
    : undefined;
  if (name !== undefined && model.buckets.get(topOf(name))?.quota !== undefined) return;
  const content = { id: `content-${model.step}z`, size: 1_000, isLabelled: false };
  // Links and folder markers can add to the three writes of the rename itself.
  const writes = dice.oneOf("writes", [0, 1, 1, 1, 2, 2, 2, 3, 3, 4]);
  return { ...act.moves, act, writes, settler, write: name ? { name, content } : undefined };
}

/** @returns false if the rename finished before the crash was due */
async function crashDuring(visitor: Visitor, { act, writes }: Plot): Promise<boolean> {
  const { stage, lines } = visitor;
  const node = stage.pool.nodes.find(({ url }) => url === visitor.url) ?? stage.pool.node(0);
  using crash = Crash.after(node, writes);
  const { signal } = crash;
  const result = await act.perform(new Visitor(stage, { ...visitor, signal })).catch((error) => {
    if (!signal.aborted) throw error;
  });
  await until("the crash", () => crash.isOver);
  if (!signal.aborted && !result?.ok) {
    throw new Violation("result", "the last step must be done, but was refused before any crash");
  }
  if (signal.aborted) {
    lines.push(`# Kill ${node.name} after these writes: ${crash.written.join(", ")}`);
  }
  return signal.aborted;
}

/** Settles the rename through the other nodes, if there are any, and restarts the crashed one. */
async function settle(
  { stage, lines }: Visitor,
  { plot, watch }: { plot: Plot; watch: RenameWatch },
): Promise<void> {
  const { pool } = stage;
  const admins = () =>
    pool.running.map(({ url }) => new Visitor(stage, { who: token, url, lines }));
  if (pool.running.length === 0) await pool.node(0).start();
  await stage.settled();
  for (const admin of admins()) await watch.list(admin);
  if (plot.write) await watch.write(admins()[0], plot.write);
  if (plot.settler === "the sweep") await sweep(stage);
  for (const admin of admins()) {
    if (plot.settler === "a read") await watch.read(admin);
    await checkTotal(admin, { top: topOf(plot.from), files: await watch.list(admin) });
  }
  const crashed = pool.nodes.find((node) => !node.isRunning);
  if (crashed === undefined) return await watch.read(admins()[0]);
  lines.push(`# Start ${crashed.name}.`);
  await crashed.start();
  await stage.settled();
  // A commit that only the crashed node has accepted can take effect until the rename is cancelled.
  if (plot.settler === "a read") await sweep(stage);
  for (const admin of admins()) {
    await watch.read(admin);
    await watch.list(admin);
  }
}

async function sweep(stage: Stage): Promise<void> {
  stage.script.push("sleep 40");
  for (let round = 0; round < sweeps; round++) {
    await stage.wake("jobs");
    await waitFor(sweepMs);
  }
}

/** A folder's total counts a moved file until its source is cleared. */
async function checkTotal(
  admin: Visitor,
  { top, files }: { top: string; files: Survey["files"] },
): Promise<void> {
  const listed = files.filter(({ name }) => name.startsWith(top)).length;
  const counted = (await admin.get(`/api/folders${queryOf({ name: top })}`))?.files ?? 0;
  if (counted === listed) return;
  throw new Violation(
    "identity",
    `the rename is not settled: ${top} counts ${counted} of ${listed} files`,
  );
}

/** Checks that each response shows the state before a rename or after it, and never goes back. */
class RenameWatch {
  hasMoved = false;
  readonly #model: Model;
  readonly #pair: Pair;
  readonly #before: Survey["files"];
  #written: Survey["files"] = [];

  constructor(model: Model, { from, to }: Pair, before: Survey["files"]) {
    this.#model = model;
    this.#pair = { from, to };
    this.#before = before;
  }

  async list(admin: Visitor): Promise<Survey["files"]> {
    const files = await listFiles(admin);
    this.#check(files);
    return files;
  }

  async read(admin: Visitor): Promise<void> {
    const files = [];
    for (const name of Object.values(this.#pair)) {
      files.push(await admin.get(filePath(name, { view: "info" })));
    }
    this.#check(files.filter(Boolean));
  }

  async write(admin: Visitor, { name, content }: NonNullable<Plot["write"]>): Promise<void> {
    const answer = await admin.api("PUT", filePath(name), { body: content });
    if (!answer.ok) throw new Violation("result", `cannot write ${name}: ${wordsOf(answer)}`);
    this.#written = [JSON.parse(answer.text)];
  }

  #check(after: Survey["files"]): void {
    const [{ from, to }, before] = [this.#pair, this.#before];
    checkUniqueIds(after);
    const hasMoved = fileAt(after, from)?.id !== fileAt(before, from)?.id;
    if (this.hasMoved && !hasMoved) throw new Violation("identity", `${from} has returned`);
    this.hasMoved = hasMoved;
    if (hasMoved) checkMovedId(this.#model, { from, to, before, after });
    const wanted = fileAt(this.#written, to) ?? fileAt(before, hasMoved ? from : to);
    if (fileAt(after, to)?.cid === wanted?.cid) return;
    throw new Violation(
      "identity",
      `${from} has ${hasMoved ? "" : "not "}moved, but ${to} is ${
        JSON.stringify(fileAt(after, to))
      }`,
    );
  }
}
