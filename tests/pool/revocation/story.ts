// A random story of credentials, revocations, decisions and restarts, checked against the table in
// docs/lost-machine.md. It has its own pool, because a revocation replaces the admin token.

import assert from "node:assert/strict";
import { createPrng } from "../../../shared/base/prng.ts";
import { until } from "../../e2e/until.ts";
import { testToken } from "../../http/token_fetch.ts";
import { LocalPool } from "../local_pool.ts";
import { addPeople, bearer, isAllowed, makeAll, makers, must, secretFlag } from "./credentials.ts";

const alwaysKept = ["fixed link", "list link", "password link", "computer"];

function stateAfter(kind: string, keepAccess: boolean): string {
  if (kind === "session") return "dead";
  return alwaysKept.includes(kind) || keepAccess && kind !== "admin's key" ? "working" : "paused";
}

/** After a first revocation, each round takes every step once, in a random order. */
export async function tellRevocationStory(seed: number, rounds: number): Promise<void> {
  const prng = createPrng(seed);
  await using pool = await LocalPool.start({ nodes: 3, flags: [secretFlag] });
  const tokens = [testToken];
  const admin = (node = prng.pick(pool.nodes)) => bearer(node.url, tokens.at(-1));
  await addPeople(admin());
  const model = Object.entries(await makeAll(admin(), pool.node(0).url))
    .map(([kind, held]) => ({ ...held, kind, state: "working" }));
  const paused = () => model.filter(({ state }) => state === "paused");

  async function revoke({ keepAccess = false, cutsPower = false }): Promise<void> {
    const token = `the-token-of-revocation-${tokens.length}`;
    const { url } = prng.pick(pool.nodes);
    const sent = bearer(url, tokens.at(-1))("POST /api/revocation", { body: { token, keepAccess } })
      .catch((error) => error);
    tokens.push(token);
    if (cutsPower) {
      const isBegun = async () => (await bearer(url, token)("GET /api/revocation")).status === 200;
      await until("the new token", isBegun, { everyMs: 2 });
      for (const node of pool.nodes) node.machine.cutPower();
      await Promise.all(pool.nodes.map((node) => node.start()));
      await pool.settled({ membersOnly: true });
    } else assert.equal((await sent).json.state, "finished", (await sent).text);
    for (const one of model) {
      if (one.state === "working") one.state = stateAfter(one.kind, keepAccess);
    }
  }

  async function decide(action: string): Promise<void> {
    const one = prng.pick(paused());
    if (one === undefined) return;
    const { status } = await admin()("POST /api/revocation/decisions", {
      body: { id: one.id, action },
    });
    const isRefused = action === "keep" && one.kind === "admin's key";
    assert.equal(status, isRefused ? 403 : 204);
    if (isRefused) return;
    one.state = action === "keep" ? "working" : "dead";
    // A discarded link lives on under a new URL, which the model does not follow.
    if (action === "discard" && one.kind.endsWith("link")) {
      await must(admin(), `DELETE /api/links/${one.id}`);
    }
  }

  async function check(step: string): Promise<void> {
    const node = prng.pick(pool.nodes);
    const status = await until("the end of the revocation", async () => {
      const { json } = await admin(node)("GET /api/revocation");
      return json.state === "finished" && json;
    });
    for (const { kind, state, works } of model) {
      assert.equal(await works(node.url), state === "working", `${state} ${kind} after ${step}`);
    }
    const ids = (rows) => rows.map(({ id }) => id).sort();
    assert.deepEqual(ids(status.paused), ids(paused()), step);
    for (const old of tokens.slice(0, -1)) assert.ok(!await isAllowed(bearer(node.url, old)), step);
  }

  async function create(): Promise<void> {
    const kind = prng.pick(Object.keys(makers));
    model.push({ ...await makers[kind](admin(), pool.node(0).url), kind, state: "working" });
  }

  const steps = {
    create,
    "keep": () => decide("keep"),
    "discard": () => decide("discard"),
    "revoke --keep-access": () => revoke({ keepAccess: true }),
    "revoke, with a power failure": () => revoke({ keepAccess: prng.chance(0.5), cutsPower: true }),
  };
  await revoke({});
  await check("revoke");
  for (let round = 0; round < rounds; round++) {
    const names = Object.keys(steps);
    while (names.length > 0) {
      const [name] = names.splice(prng.int(names.length), 1);
      await steps[name]();
      await check(`${name} (seed ${seed})`);
    }
  }
}
