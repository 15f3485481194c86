// Walks every form of the dashboard as a browser without scripts would, and checks the rules of
// rules.ts. It fails for a POST route that no scene reaches: add a scene, or a page to one.
//
// SKYRING_FORMS is a regular expression that selects forms by their actions.

import assert from "node:assert/strict";
import { createFixture } from "../../http/app_fixture.ts";
import { simulate } from "../../sim/world/simulate.ts";
import { LocalPool } from "../local_pool.ts";
import { offersIn } from "./filling.ts";
import { type Target, Trial } from "./rules.ts";
import { neverAccepted, notForms } from "./samples.ts";
import { type Pages, type SavedOffice, saveOffice, type Scene, scenes } from "./scenes.ts";
import { type Role, Stage } from "./stage.ts";
import { visitorForms } from "./visitor_forms.ts";

const seed = 1;
/** How many addresses with the same path and the same parameters a crawl opens. */
const variantsMax = 2;
const selection = Deno.env.get("SKYRING_FORMS");

const isListed = (reasons: Readonly<Record<string, RegExp>>, path: string): boolean =>
  Object.values(reasons).some((pattern) => pattern.test(path));

/** A scene that starts anew when an earlier form has spoiled it for the next one. */
class Rehearsal {
  readonly #office: SavedOffice;
  readonly #scene: Scene;
  #stage: Stage | undefined;
  #isFresh = false;
  pages: Pages = {};

  constructor(office: SavedOffice, scene: Scene) {
    [this.#office, this.#scene] = [office, scene];
  }

  /** The same seed gives the same IDs, so the addresses of its pages stay valid. */
  async restart(): Promise<Stage> {
    await this.#stage?.[Symbol.asyncDispose]();
    const pool = LocalPool.restore(this.#office.pool, seed);
    this.#stage = new Stage(pool, this.#office);
    this.#scene.configure?.(pool);
    await pool.node(0).start();
    await pool.settled();
    this.pages = await this.#scene.prepare(this.#stage);
    this.#isFresh = true;
    return this.#stage;
  }

  /** Only a failure on an untouched scene counts. */
  async run<Result>(check: (stage: Stage) => Promise<Result>): Promise<Result> {
    const isFresh = this.#isFresh;
    this.#isFresh = false;
    try {
      return await check(this.#stage ?? assert.fail());
    } catch (error) {
      if (isFresh) throw error;
      await this.restart();
      return await this.run(check);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stage?.[Symbol.asyncDispose]();
  }
}

/** The forms on these pages, and with `isCrawled` on those to which their links lead. */
async function findForms(
  stage: Stage,
  { role, starts, isCrawled }: { role: Role; starts: readonly string[]; isCrawled?: boolean },
): Promise<Target[]> {
  const [pages, targets] = [new Set(starts), new Array<Target>()];
  const kindOf = (page: string) => page.replace(/=[^&]*/g, "").replace(/^(\/ui\/nodes)\/.*/, "$1/");
  for (const from of pages) {
    const { text } = await stage.browser(role)(`GET ${from}`);
    for (const action of offersIn(text).keys()) targets.push({ role, action, from });
    for (const [, link] of isCrawled ? text.matchAll(/href="(\/ui\/[^"#]*)/g) : []) {
      const page = link.replaceAll("&amp;", "&");
      // The scene of three nodes has the orders that would end this one.
      if (/^\/ui\/(help|docs|events|node\?|.*\.(js|svg)$)/.test(page)) continue;
      const variants = [...pages].filter((one) => kindOf(one) === kindOf(page));
      if (variants.length < variantsMax) pages.add(page);
    }
  }
  return targets;
}

/** @returns the forms on the page that follows */
async function tryForm(stage: Stage, target: Target): Promise<Target[]> {
  const trial = new Trial(stage, target);
  const offer = await trial.open();
  await trial.checkRefusal(offer);
  if (isListed(neverAccepted, target.action)) return [];
  const next = await trial.checkRepeat(offer);
  if (offer.isMain && offer.fields.has("_shown")) await trial.checkStalePage();
  return [...offersIn(next).keys()].map((action) => ({ role: target.role, action, from: target }));
}

Deno.test("every form keeps refused input, acts once, saves only edits, and keeps the place", async () => {
  const { app } = createFixture();
  const routes = app.routes.filter(({ method, path }) =>
    method === "POST" && !app.operations.some(({ at }) => at === `POST ${path}`)
  ).map(({ path }) => path);
  const [tried, faults] = [new Set<string>(), new Array<string>()];
  const attempt = async <Result>(name: string, check: () => Promise<Result>) => {
    if (tried.has(name)) return undefined;
    tried.add(name);
    if (selection && !RegExp(selection).test(name)) return undefined;
    return await check().catch((error) => void faults.push(`${name}: ${error.message}`));
  };
  await simulate(seed, async () => {
    const office = await saveOffice();
    for (const scene of scenes) {
      await using rehearsal = new Rehearsal(office, scene);
      const stage = await rehearsal.restart();
      const targets: Target[] = [];
      for (const [role, starts] of Object.entries(rehearsal.pages)) {
        targets.push(...await findForms(stage, { ...scene, role: role as Role, starts }));
      }
      for (const [route, check] of Object.entries(visitorForms)) {
        await attempt(`${route} as visitor`, () => rehearsal.run(check));
      }
      for (const target of targets) {
        if (scene.leavesOut?.test(target.action)) continue;
        const check = () => rehearsal.run((stage) => tryForm(stage, target));
        targets.push(...await attempt(`${target.action} as ${target.role}`, check) ?? []);
      }
    }
  });
  const reached = new Set([...tried].map((name) => name.split(" ")[0]));
  const unreached = routes.filter((path) => !reached.has(path) && !isListed(notForms, path));
  if (!selection) faults.push(...unreached.map((path) => `${path}: no scene reaches it`));
  assert.ok(faults.length === 0, faults.join("\n"));
});
