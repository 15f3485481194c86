// The two environments for randomized rename tests. One is the fast in-process HTTP fixture. The
// other has three real nodes, which the test can crash or keep offline during a rename.

import assert from "node:assert/strict";
import { withOffice } from "../../http/office.ts";
import { dropPermissionTimes } from "../../http/past_steps.ts";
import type { Ask } from "../../http/team.ts";
import { playCrash } from "./crash_steps.ts";
import type { Dice } from "./dice.ts";
import { type Pair, token } from "./model.ts";
import { MovedClock } from "./moved_clock.ts";
import { Stage } from "./stage.ts";
import { Visitor } from "./visitor.ts";

/** The environment of a rename test: an initially empty pool with the users anna, bob and carl. */
export interface Venue extends Readonly<Record<"admin" | "bob" | "carl", Ask>> {
  /** Chooses the node that serves the next requests. @returns a description of the choice */
  chooseNode(dice: Dice): Promise<string>;
  /**
   * Renames or merges a folder as the user bob, and awaits completion. `say` logs injected faults.
   */
  rename(
    pair: Pair,
    options: { dice: Dice; files: number; say(text: string): void },
  ): Promise<void>;
  /** Returns a time after all earlier changes, and before later ones */
  pause(): Promise<number>;
  /** Makes carl's permissions like those of 0.10.0, which show the whole past. */
  readonly backdate?: () => Promise<void>;
  /** Whether the node runs a release in which every permission shows the past. */
  readonly isOldRelease?: boolean;
}

const merging = { replace: true, confirm: true };
/** A folder rename performs about this many writes as fixed overhead, plus three per file. */
const writesPerRename = 9;

/** Runs each request under one of three clocks, as if three nodes served them. */
export async function withFixtureVenue(use: (venue: Venue) => Promise<void>): Promise<void> {
  using clock = new MovedClock();
  let elapsedMs = 0;
  await withOffice(async (office) => {
    for (const name of await office.names()) await office.order(`DELETE /api/files/${name}`);
    await use({
      ...office,
      chooseNode(dice) {
        const skewMs = dice.pick("clock", [0, 5_000, 30_000]) ?? 0;
        clock.aheadMs = elapsedMs + skewMs;
        return Promise.resolve(`+${skewMs / 1_000}s`);
      },
      rename: (pair) => renameAs(office.bob, pair),
      backdate: () => dropPermissionTimes(office, "carl"),
      pause() {
        clock.aheadMs = elapsedMs += 41_000;
        return Promise.resolve(Date.now() - 1_000);
      },
    });
  });
}

/** Three nodes with their own clocks. Call reset() before each story. */
export class PoolVenue implements Venue {
  readonly admin = this.#askAs(token.id);
  readonly bob = this.#askAs("bob");
  readonly carl = this.#askAs("carl");
  /** How many renames were interrupted by a crash. */
  crashes = 0;
  readonly stage: Stage;
  #serving = 0;

  private constructor(stage: Stage) {
    this.stage = stage;
  }

  static async open({ delayMs = 0 } = {}): Promise<PoolVenue> {
    await using onFailure = new AsyncDisposableStack();
    const stage = onFailure.use(await Stage.open(3));
    const venue = new PoolVenue(stage);
    for (const name of ["anna", "bob", "carl"]) {
      await venue.admin("POST /api/users", { body: { name } });
      const key = await venue.admin(`POST /api/users/${name}/keys`, { body: { label: "story" } });
      stage.remember(name, { value: key.json.secret, source: "" });
    }
    await stage.save();
    stage.delayMs = delayMs;
    onFailure.move();
    return venue;
  }

  reset(seed: number): Promise<void> {
    return this.stage.reset(seed);
  }

  async chooseNode(dice: Dice): Promise<string> {
    const { nodes } = this.stage.pool;
    const stopped = nodes.findIndex((node) => !node.isRunning);
    // Restart any stopped node and send it the next request, to test a node that missed a rename.
    await nodes[stopped]?.start();
    this.#serving = stopped === -1 ? dice.oneOf("node", [0, 1, 2]) : stopped;
    return `n${this.#serving}`;
  }

  async rename(pair: Pair, { dice, files, say }: Parameters<Venue["rename"]>[1]): Promise<void> {
    const stage = this.stage;
    const [crashes, isMissed] = [dice.chance("crash", 0.2), dice.chance("missed", 0.08)];
    if (crashes || isMissed) await stage.settled();
    if (crashes) {
      const writes = dice.pick("writes", Array(3 * files + writesPerRename).keys().drop(1)) ?? 1;
      const ending = dice.oneOf("ending", ["restart", "takeover", "repeat"]);
      say(`(crash after ${writes} writes, ${ending})`);
      const perform = (bob: Visitor) => bob.json("POST", "/api/moves", { ...pair, ...merging });
      const plot = { act: { perform, renames: pair }, isJob: true, writes, ending };
      if (!(await playCrash(this.#visitor("bob"), plot)).isMissed) this.crashes++;
      return;
    }
    if (isMissed) {
      const absent = stage.pool.node((this.#serving + dice.oneOf("absent", [1, 2])) % 3);
      say(`(without ${absent.name})`);
      await absent.stop();
      await stage.settled();
    }
    await renameAs(this.bob, pair);
  }

  pause(): Promise<number> {
    return this.stage.pause();
  }

  #visitor(id: string): Visitor {
    const { url } = this.stage.pool.node(this.#serving);
    return new Visitor(this.stage, { who: { ...token, id }, url });
  }

  #askAs(id: string): Ask {
    return async (request, { body } = {}) => {
      const [visitor, [method = "", path = ""]] = [this.#visitor(id), request.split(" ")];
      const answer = typeof body === "object"
        ? await visitor.json(method, path, body)
        : await visitor.api(method, path, { body });
      return { ...answer, json: JSON.parse(answer.text || "{}") };
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stage[Symbol.asyncDispose]();
  }
}

async function renameAs(ask: Ask, pair: Pair): Promise<void> {
  const { json, text } = await ask("POST /api/moves", { body: { ...pair, ...merging } });
  assert.deepEqual(json.stayed, [], text);
}
