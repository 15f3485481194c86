import assert from "node:assert/strict";
import {
  type BudgetLimits,
  type Demand,
  MemoryBudget,
  shareWaitMsMax,
  type Verdict,
} from "../../../../../shared/access/memory/memory_budget.ts";
import {
  baseShareBytes,
  budgetLimitsOf,
} from "../../../../../shared/access/memory/request_shares.ts";
import { fc } from "../../../../property.ts";

const limits: BudgetLimits = {
  bytes: 100,
  sharesMax: 12,
  waitingMax: 8,
  requestsMax: 16,
  openMax: 8,
};

/** A client's name starts with the letter of its owner. A stranger's is "s", network, "/", link. */
function demandOf(client: string, bytes: number): Demand {
  return { owner: client[0], group: client.split("/")[0], client, bytes };
}

/** A budget, and what a server would know of it from the verdicts alone. */
function observed(given: BudgetLimits = limits) {
  const budget = new MemoryBudget<number>(given);
  const [waiting, running] = [
    new Map<number, Demand & { since: number }>(),
    new Map<number, Demand>(),
  ];
  const ended: Verdict<number>[] = [];
  const state = { now: 0, keys: 0 };
  const obey = (verdicts: readonly Verdict<number>[]): void => {
    for (const { kind, key } of verdicts) {
      const demand = waiting.get(key);
      assert.ok((kind === "evict" ? running : waiting).delete(key), `${kind} fits its request`);
      if (kind !== "start") ended.push({ kind, key });
      else if (demand !== undefined) {
        const earlier = [...waiting].filter(([at, { client }]) =>
          at < key && client === demand.client
        );
        assert.deepEqual(earlier, [], "a client's requests start in order");
        running.set(key, demand);
      }
    }
  };
  return {
    budget,
    waiting,
    running,
    ended,
    state,
    ask(client: string, bytes: number): number {
      const key = state.keys++;
      waiting.set(key, { ...demandOf(client, Math.min(bytes, given.bytes / 2)), since: state.now });
      obey(budget.ask(key, { demand: demandOf(client, bytes), now: state.now }));
      return key;
    },
    settle(key: number, bytes: number): void {
      running.set(key, { ...running.get(key) as Demand, bytes });
      obey(budget.settle(key, bytes));
    },
    release(key: number): void {
      waiting.delete(key);
      running.delete(key);
      obey(budget.release(key));
    },
    step(ms: number, stalled: readonly number[] = []): void {
      obey(budget.step({ stalled, now: state.now += ms }));
    },
    bytesOf: (prefix: string): number =>
      running.values().reduce(
        (sum, { client, bytes }) => sum + (client.startsWith(prefix) ? bytes : 0),
        0,
      ),
  };
}

const clients = fc.constantFrom("a1", "a2", "a3", "b1", "b2", "c1", "s1/a", "s1/b", "s2/a");
const sizes = fc.oneof(fc.integer({ min: 1, max: 10 }), fc.integer({ min: 1, max: 200 }));
const steps = fc.array(
  fc.record({
    kind: fc.constantFrom("ask", "ask", "ask", "ask", "release", "shrink", "grow", "check"),
    client: clients,
    bytes: sizes,
    pick: fc.nat(),
  }),
  { maxLength: 80, size: "max" },
);

Deno.test("MemoryBudget keeps its limits, and answers every request in time", () =>
  fc.assert(fc.property(steps, (all) => {
    const seen = observed();
    const { budget, waiting, running } = seen;
    for (const { kind, client, bytes, pick } of all) {
      const [key, share] = [...running][pick % running.size] ?? [];
      if (kind === "ask") seen.ask(client, bytes);
      else if (kind === "release") seen.release(pick % (seen.state.keys + 1));
      else if (kind === "check") {
        const [stalled, before] = [
          [...running.keys()].filter((one) => (pick >> one % 30) & 1),
          seen.ended.length,
        ];
        seen.step(pick % shareWaitMsMax, stalled);
        for (const { kind, key } of seen.ended.slice(before)) {
          assert.ok(kind !== "evict" || stalled.includes(key));
        }
        for (const { since } of waiting.values()) {
          assert.ok(seen.state.now - since < shareWaitMsMax);
        }
      } else if (key === undefined || share === undefined) continue;
      else if (kind === "shrink") seen.settle(key, Math.min(bytes, share.bytes));
      else if (budget.grow(key, { ...share, bytes })) {
        running.set(key, {
          ...share,
          bytes: Math.max(share.bytes, Math.min(bytes, limits.bytes / 2)),
        });
      }
      assert.equal(budget.heldBytes, seen.bytesOf(""));
      assert.equal(budget.waiting, waiting.size);
      assert.ok(budget.heldBytes <= limits.bytes && running.size <= limits.sharesMax);
      assert.ok(
        waiting.size <= limits.waitingMax && waiting.size + running.size <= limits.requestsMax,
      );
      assert.ok(seen.bytesOf(client[0]) <= 0.75 * limits.bytes, "an owner leaves a quarter");
      assert.ok(waiting.size === 0 || running.size > 0, "nobody waits for an idle budget");
    }
    const refused = seen.ended.length;
    for (const key of running.keys()) seen.release(key);
    assert.deepEqual([budget.heldBytes, budget.waiting, seen.ended.length], [0, 0, refused]);
  })));

Deno.test("MemoryBudget serves a newcomer, however many others have stalled", () =>
  fc.assert(
    fc.property(
      fc.array(fc.tuple(clients, sizes), { maxLength: 60, size: "max" }),
      sizes,
      (load, bytes) => {
        const seen = observed();
        for (const [client, size] of load) seen.ask(client, size);
        const key = seen.ask("z1", bytes);
        // Each owner that arrived earlier and has nothing may go first, and stall too.
        for (let check = 0; check < 5 && !seen.running.has(key); check++) {
          seen.step(1_000, [...seen.running.keys()]);
        }
        assert.ok(seen.running.has(key));
      },
    ),
  ));

Deno.test("MemoryBudget gives one client half of the bytes and of the shares", () => {
  for (const [bytes, started] of [[10, 5], [1, 6]]) {
    const seen = observed();
    for (let count = 0; count < 20; count++) seen.ask("a1", bytes);
    assert.equal(seen.running.size, started);
    assert.ok(seen.running.has(seen.ask("a2", bytes)), "another key of the same user starts");
    assert.ok(seen.running.has(seen.ask("b1", bytes)), "and so does another user");
  }
});

Deno.test("MemoryBudget gives freed memory to the client that holds least", () => {
  const seen = observed({ ...limits, waitingMax: 99, requestsMax: 99 });
  for (const client of ["a1", "b1"]) for (let count = 0; count < 30; count++) seen.ask(client, 10);
  for (let count = 0; count < 12; count++) seen.release([...seen.running.keys()][0]);
  assert.ok(Math.abs(seen.bytesOf("a") - seen.bytesOf("b")) <= 10);
});

Deno.test("MemoryBudget does not evict a client's slow requests for its own waiting ones", () => {
  const seen = observed();
  for (let count = 0; count < 8; count++) seen.ask("a1", 10);
  seen.step(1_000, [...seen.running.keys()]);
  assert.deepEqual(seen.ended, []);
});

Deno.test("MemoryBudget serves a visitor while one network invents any number of links", () => {
  for (const [bytes, wanted] of [[1, 1], [10, 5], [10, 30]]) {
    const seen = observed();
    let links = 0;
    const flood = () => {
      for (let count = 0; count < 40; count++) seen.ask(`s1/${links++}`, bytes);
    };
    flood();
    const key = seen.ask("s2/album", wanted);
    // Its transfers never stall, and it replaces each one that ends.
    for (const ended of [...seen.running.keys()].filter((one) => one !== key)) {
      flood();
      seen.release(ended);
    }
    assert.ok(seen.running.has(key), `${wanted} bytes among shares of ${bytes}`);
  }
});

Deno.test("MemoryBudget evicts the stalled requests of the client that holds most", () => {
  const seen = observed();
  const video = seen.ask("a1", 5);
  for (const client of ["b1", "b2", "c1"]) {
    for (let count = 0; count < 3; count++) seen.ask(client, 10);
  }
  const key = seen.ask("z1", 40);
  assert.ok(seen.waiting.has(key));
  seen.step(1_000, [...seen.running.keys()]);
  assert.deepEqual([seen.running.has(key), seen.running.has(video)], [true, true]);
});

Deno.test("MemoryBudget lets a client copy, however many downloads or uploads it opens first", () => {
  for (const isUpload of [false, true]) {
    const budget = new MemoryBudget<number>({ ...limits, waitingMax: 99, requestsMax: 99 });
    const starts = (key: number, demand: Demand) =>
      budget.ask(key, { demand, now: 0 }).some((one) => one.kind === "start" && one.key === key);
    // Its owner's other clients are at their limits too.
    for (let key = 0; key < 30; key++) starts(key, { ...demandOf(`a${key % 3}`, 10), isUpload });
    const opposite = { ...demandOf("a1", 10), isUpload: !isUpload };
    assert.deepEqual([starts(30, opposite), starts(31, opposite)], [true, false]);
    assert.deepEqual(budget.release(30), [{ kind: "start", key: 31 }]);
  }
});

Deno.test("MemoryBudget limits and counts each owner's polls, and never evicts them", () => {
  const seen = observed();
  let key = 100;
  const opened = (owner: string): number =>
    Array.from({ length: 20 }, () => seen.budget.open(key++, { kind: "poll", owner })[0])
      .filter(({ kind }) => kind === "start").length;
  assert.deepEqual([opened("a"), opened("b"), opened("c"), opened("d")], [4, 2, 1, 1]);
  for (let count = 0; count < 40; count++) seen.ask(`${"efgh"[count % 4]}1`, 1);
  assert.ok(seen.running.size > 0);
  assert.equal(seen.running.size + seen.waiting.size, limits.requestsMax - limits.openMax);
  assert.deepEqual(seen.budget.step({ stalled: [100, 101], now: 1 }), []);
  for (const open of [100, 101, 102, 103]) seen.release(open);
  assert.equal(opened("a"), 2);
});

Deno.test("MemoryBudget keeps places free while owners stall and poll with many keys", () => {
  const budget = new MemoryBudget<number>(budgetLimitsOf(Infinity).clients);
  let key = 0;
  const ask = (client: string) =>
    budget.ask(key, { demand: demandOf(client, baseShareBytes), now: 0 })
      .find((verdict) => verdict.key === key)?.kind;
  const flood = (owner: string): void => {
    for (const end = key + 700; key < end; key++) {
      if (ask(`${owner}${key % 50}`) !== "start") budget.release(key);
    }
    for (const kind of ["poll", "stream"] as const) {
      for (let count = 0; count < 700; count++) budget.open(key++, { kind, owner });
    }
  };
  flood("a");
  assert.equal(ask("z"), "start");
  budget.release(key++);
  for (const owner of "bcdefghijklm") flood(owner);
  assert.equal(ask("z"), undefined, "it waits");
  const verdicts = budget.step({ stalled: [...budget.holders()], now: 1 });
  assert.deepEqual(verdicts.at(-1), { kind: "start", key });
});
