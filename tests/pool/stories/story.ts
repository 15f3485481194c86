// Tells a random story to the model and to a real pool, checks the invariants after each step, and
// shrinks a story that fails. All of a story follows from its seed and the number of nodes.
//
//   office.ts         where every story begins       plot.ts     which steps follow
//   *_steps.ts        what people do, by each way    model*.ts   what must be true
//   checks.ts         whether the pool matches it    stage.ts    the real pool
//   focus.ts          the few steps and names that most stories keep to
//   expectations.ts   what people expect in addition to the manual

import { until } from "../../e2e/until.ts";
import { checkAccess, checkContents, checkFiles, checkIndex, checkKeys } from "./checks.ts";
import { checkPast, checkQuotas, checkSettings, checkUnchanged, findResults } from "./checks.ts";
import { checkDates, type Reads, type Scene } from "./checks.ts";
import { Dice } from "./dice.ts";
import { checkEvictions, surveySpares } from "./evictions.ts";
import { checkMovedId, checkUniqueIds } from "./identity_checks.ts";
import { checkFollowingLinks, checkLinkIds, checkLinkMark } from "./link_checks.ts";
import { checkExpectations, noteNames, type SeenNames } from "./expectations.ts";
import { copyOf, emptyModel, isLive, type Model, token, topOf } from "./model.ts";
import { hasExactTime } from "./model_past.ts";
import { prologue } from "./office.ts";
import { advance, type Command, commandsOf, situationsOf, stepsOnFiles } from "./plot.ts";
import { checkExposure } from "./access_checks.ts";
import { checkRetention, type Deletions, deletionsIn } from "./retention_checks.ts";
import { checkReported } from "./safety_checks.ts";
import { Stage } from "./stage.ts";
import { type Act, invariants, Violation } from "./step.ts";
import { type Survey, surveyAudit, surveyFiles } from "./survey.ts";
import { Visitor, wordsOf } from "./visitor.ts";
import { checkFeeds, type Mirrors } from "./feeds.ts";
import { realNow } from "../../sim/world/clock.ts";

interface Turn {
  readonly stage: Stage;
  readonly model: Model;
  readonly dice: Dice;
}

/** One run of a story. */
interface Telling {
  readonly mirrors: Mirrors;
  readonly commands: Command[];
  readonly told: string[];
  readonly seen: SeenNames;
  /** The ID of the file that each link was made for, by the link's ID. */
  readonly linkedIds: Map<string, string>;
  readonly deletions: Deletions;
  survey: Survey;
}

interface Failure extends Pick<Telling, "commands" | "told"> {
  readonly error: unknown;
  readonly script: readonly string[];
}

/** A pool of some nodes that has heard the prologue. */
export class Storyteller {
  /** The steps that the pool has accepted in some story, and the situations that were reached. */
  readonly reached = new Set<string>();
  /** The number of steps in all stories so far. */
  steps = 0;
  readonly #stage: Stage;
  readonly #model: Model;

  private constructor(stage: Stage) {
    this.#stage = stage;
    this.#model = emptyModel(stage.pool.nodes.length);
  }

  get judgments(): Stage["judgments"] {
    return this.#stage.judgments;
  }

  static async open(nodes: number): Promise<Storyteller> {
    const teller = new Storyteller(await Stage.open(nodes));
    const [stage, model] = [teller.#stage, teller.#model];
    try {
      await stage.settled();
      for (const plan of prologue) {
        const act = plan(model);
        const { ok, answer } = await perform(act, { stage, model, dice: new Dice(0, "prologue") });
        if (!ok) throw new Error(`Cannot set up the office: ${act.says}: ${answer}`);
      }
      await stage.save();
      return teller;
    } catch (error) {
      await stage[Symbol.asyncDispose]();
      throw error;
    }
  }

  /**
   * Tells the story of a seed. Shrinking ends after `shrinkMs`.
   * @returns undefined if all holds, or else the shortest story that fails, with its commands
   */
  async tell(
    seed: number,
    { shrinkMs, delayMs = 0, plot = commandsOf }: {
      shrinkMs: number;
      delayMs?: number;
      plot?: typeof commandsOf;
    },
  ): Promise<string | undefined> {
    this.#stage.delayMs = delayMs;
    let failure = await this.#run(seed, (model) => plot(model, seed));
    if (failure === undefined) return undefined;
    const endsAt = realNow() + shrinkMs;
    // Source: delta debugging; Zeller and Hildebrandt, IEEE TSE 2002
    for (let size = failure.commands.length >> 1; size > 0; size >>= 1) {
      for (let start = 0; start + size < failure.commands.length && realNow() < endsAt;) {
        const fewer: Command[] = failure.commands.toSpliced(start, size);
        const next = await this.#run(seed, () => fewer);
        if (next !== undefined && kindOf(next.error) === kindOf(failure.error)) failure = next;
        else start += size;
      }
    }
    return report(failure, {
      seed,
      nodes: this.#model.nodes,
      delayMs,
      isRandom: plot === commandsOf,
    });
  }

  async #run(
    seed: number,
    commandsFor: (model: Model) => Iterable<Command>,
  ): Promise<Failure | undefined> {
    const stage = this.#stage;
    await stage.reset(seed);
    const turn = { stage, model: structuredClone(this.#model), dice: new Dice(seed, "end") };
    const { model } = turn;
    const survey = await look(turn);
    const telling: Telling = {
      commands: [],
      told: [],
      seen: new Map(),
      mirrors: new Map(),
      linkedIds: new Map(),
      deletions: deletionsIn(survey, model),
      survey,
    };
    noteNames(telling.seen, { model, survey: telling.survey });
    try {
      for (const command of commandsFor(model)) await this.#take(command, { model, telling });
      const scene = sceneOf(turn, { survey: telling.survey, names: [...model.files.keys()] });
      await check(scene, { dice: turn.dice, tries: 2, share: 1 });
      await checkSettings(scene);
      await checkFeeds(scene, { mirrors: telling.mirrors, dice: turn.dice, share: 1 });
    } catch (error) {
      return { ...telling, error, script: stage.script };
    }
  }

  async #take(
    command: Command,
    { model, telling }: { readonly model: Model; readonly telling: Telling },
  ): Promise<void> {
    const { step, dice } = command;
    const act = step.plan(model, dice);
    if (act === undefined) return;
    const turn = { stage: this.#stage, model, dice };
    const [before, known, { told }] = [copyOf(model), telling.survey, telling];
    const variant = act.variant?.includes(" ") ? `, ${act.variant}` : "";
    telling.commands.push(command);
    told.push(`${act.who.title} ${act.says} (${act.way}${variant})`);
    this.#stage.script.push("", `# ${told.length}. ${told.at(-1)}`);
    this.steps++;
    const logged = act.logs && await surveyAudit(adminOf(turn));
    const top = topOf(act.names[0] ?? "");
    const spares = step.name === "write" &&
      await surveySpares(sceneOf(turn, { survey: known, names: [] }), top);
    const { ok, isMissed, answer, heard, served } = await perform(act, turn);
    if (!ok) told.push(`${told.pop()}: refused`);
    const isOnFiles = stepsOnFiles.includes(step);
    // A link to a file leaves the list when a quota or a purge removes its content.
    const keepsCredentials = isOnFiles &&
      !model.credentials.some(({ file, follows }) => file && !follows);
    const credentials = keepsCredentials ? known.credentials : undefined;
    const survey = telling.survey = await surveyFiles(adminOf(turn), credentials);
    checkOutcome(turn, { act, ok, answer, before, known, survey });
    const scene = sceneOf(turn, { survey, names: namesToCheck(act, turn) });
    await checkExposure(scene, { before, dice });
    await checkRetention(scene, { deletions: telling.deletions, act, before, known });
    await checkLinkIds(scene, { served, fileIds: telling.linkedIds });
    // A focused story saves time on the checks that every other story makes after each step.
    const isThorough = !dice.focus || dice.chance("thorough", 0.08);
    if (isThorough) {
      await check(scene, { dice, tries: 1, share: isOnFiles ? 0.4 : 1 });
      await checkFeeds(scene, { mirrors: telling.mirrors, dice, share: 0.25 });
    } else await checkFiles(scene);
    if (!isOnFiles) await checkSettings(scene);
    checkKeys(scene);
    if (dice.chance("link mark", 0.2)) await checkLinkMark(scene);
    if (ok && spares) await checkEvictions(scene, { top, written: act.names, before: spares });
    const done = ok ? act : undefined;
    noteNames(telling.seen, { ...scene, renames: done?.renames });
    await checkExpectations({
      ...scene,
      dice,
      before,
      logged,
      done,
      heard,
      seen: telling.seen,
    });
    if (ok) this.reached.add(step.name);
    if (!isMissed) situationsOf(act, { ok }).forEach((name) => this.reached.add(name));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stage[Symbol.asyncDispose]();
  }
}

/** Does an act in the pool, and in the model unless the pool refuses. */
async function perform(act: Act, turn: Turn) {
  const { stage, model } = turn;
  const url = nodeFor(turn, "acts");
  const visitor = new Visitor(stage, { who: act.who, url, lines: stage.script });
  const { ok, isMissed } = await act.perform(visitor);
  const found = ok && act.allows ? await findResults(adminOf(turn), act.allows()) : undefined;
  if (found) checkReported(visitor, { act, found });
  const expired = advance(model, { act, ok, found });
  if (expired.length > 0) {
    await until(`the expiry of ${expired}`, async () => {
      await stage.wake("expiry");
      return !(await look(turn)).files.some(({ name }) => expired.includes(name));
    }, { withinMs: 60_000 });
  }
  const isPredicted = act.outcome !== (ok ? "refused" : "done");
  const served = isPredicted ? await checkFollowingLinks(stage, model) : [];
  await stage.markTime(model.step - 1, { isExact: hasExactTime(model, model.step - 1) });
  const answer = visitor.last ? wordsOf(visitor.last) : "no answer";
  return { ok, isMissed, answer, served, heard: visitor.heard.join("\n") };
}

/** Checks the response to an act. `before` and `known` are the model and survey before it. */
function checkOutcome({ stage, model }: Turn, { act, ok, answer, before, known, survey }): void {
  if (!ok) {
    stage.judgments.count("refusal: nothing has changed");
    checkUnchanged(known, { after: survey, answer });
  }
  checkQuotas(stage, model);
  if (act.outcome !== "either") stage.judgments.count("result: the outcome is the predicted one");
  if (act.outcome === (ok ? "refused" : "done")) {
    const invariant = ok && !isLive(before, act.who) ? "ended" : "result";
    throw new Violation(invariant, `the last step must be ${act.outcome}, but got ${answer}`);
  }
  stage.judgments.count("identity: IDs are unique", survey.files.length);
  checkUniqueIds(survey.files);
  if (ok && act.moves) {
    stage.judgments.count("identity: a rename keeps the ID");
    checkMovedId(before, { ...act.moves, before: known.files, after: survey.files });
  }
}

/** The files that an act is about, or a sample of them. The end of a story checks all files. */
function namesToCheck({ names }: Act, { model, dice }: Turn): string[] {
  const meant = [...new Set([...model.files.keys(), ...names])].filter((name) =>
    !name.endsWith("/") && (names.length === 0 || names.some((one) => name.startsWith(one)))
  );
  const share = (names.length === 0 ? 3 : 8) / meant.length;
  return meant.filter((name) => dice.chance(`check ${name}`, share));
}

function sceneOf(turn: Turn, given: Pick<Scene, "survey" | "names">): Scene {
  return { admin: adminOf(turn), model: turn.model, ...given };
}

async function check(scene: Scene, reads: Reads): Promise<void> {
  const { names, model } = scene;
  await checkFiles(scene);
  await checkIndex(scene);
  await checkContents(scene);
  await checkDates(scene);
  await checkAccess(names.length > 0 ? scene : { ...scene, names: [...model.files.keys()] }, reads);
  await checkPast(scene, reads.dice);
}

function look(turn: Turn): Promise<Survey> {
  return surveyFiles(adminOf(turn));
}

function adminOf(turn: Turn): Visitor {
  return new Visitor(turn.stage, { who: token, url: nodeFor(turn, "checks") });
}

function nodeFor({ stage: { pool }, dice }: Turn, question: string): string {
  return dice.pick(question, pool.running, { key: ({ name }) => name })?.url ?? "";
}

function kindOf(error: unknown): string {
  return error instanceof Violation ? error.invariant : String(error).slice(0, 24);
}

function report(
  { error, told, script }: Failure,
  { seed, nodes, delayMs, isRandom },
): string {
  const isViolation = error instanceof Violation;
  const broken = isViolation ? invariants[error.invariant] : "a step";
  const flags = `--seed=${seed} --nodes=${nodes} --delay=${delayMs} --stories=1`;
  return [
    `Story ${seed} with ${nodes} node(s) breaks: ${broken}`,
    ...told.map((line, index) => `  ${index + 1}. ${line}`),
    `  Then: ${isViolation ? error.message : error instanceof Error ? error.stack : error}`,
    isRandom
      ? `Again: deno task soak tests/soak/stories_test.ts -- ${flags}`
      : "Again: repeat this test",
    "Or by hand, in bash:",
    ...script,
    ...isViolation && error.lines.length > 0 ? ["", "# This shows it.", ...error.lines] : [],
  ].join("\n");
}
