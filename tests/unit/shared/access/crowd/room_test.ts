// The rules of a room, with simulated pages that report once a second.

import assert from "node:assert/strict";
import { fc } from "../../../../property.ts";
import type { CrowdReport, ParentFailure } from "../../../../../shared/api/crowd_answers.ts";
import { childrenMax, servedMax } from "../../../../../shared/base/crowd_limits.ts";
import { Room } from "../../../../../shared/access/crowd/room.ts";
import { seeded } from "../../../../hostile_input.ts";

const leaves = 40;

/** `frozen` pages do nothing; `stuck` ones report and send heartbeats, but move no bytes. */
type Fault = "frozen" | "stuck" | "corrupt" | "isolated";

interface SimPage {
  readonly id: string;
  have: number;
  fromNeighbours: number;
  fault?: Fault;
  readsNode: boolean;
  parent: { pair: string; offer?: string; failure?: ParentFailure } | null;
  children: { pair: string; answer: string }[];
  probe?: number | undefined;
}

/** The node delivers one leaf a second to each reader, and a neighbour two. */
class Crowd {
  readonly pages = new Map<string, SimPage>();
  now = 0;
  leavesFromNode = 0;
  #pairs = 0;
  #joined = 0;
  room = this.#newRoom();

  join(have = 0): SimPage {
    const id = `visitor-${this.#joined++}`;
    const page: SimPage = {
      id,
      have,
      fromNeighbours: 0,
      readsNode: false,
      parent: null,
      children: [],
    };
    this.pages.set(id, page);
    this.exchange(page);
    return page;
  }

  leave(page: SimPage, { isAnnounced }: { readonly isAnnounced: boolean }): void {
    this.pages.delete(page.id);
    if (isAnnounced) this.room.report({ ...reportOf(page), isLeaving: true }, this.now);
  }

  restartNode(): void {
    this.room = this.#newRoom();
  }

  parentOf({ parent }: SimPage): SimPage | undefined {
    const isParent = ({ children }: SimPage) => children.some(({ pair }) => pair === parent?.pair);
    return [...this.pages.values()].find(isParent);
  }

  run(seconds: number): void {
    for (let second = 0; second < seconds; second++) {
      this.now += 1_000;
      const awake = [...this.pages.values()].filter(({ fault }) => fault !== "frozen");
      for (let round = 0; round < 4; round++) for (const page of awake) this.exchange(page);
      for (const page of awake) this.#transfer(page);
      this.#checkTree(awake);
    }
  }

  exchange(page: SimPage): void {
    this.room.report(reportOf(page), this.now);
    const { parent, offers, probe } = this.room.answer(page.id, { now: this.now, isBroken: false });
    page.probe ??= probe;
    page.readsNode = parent === null;
    if (parent?.pair !== page.parent?.pair) {
      page.parent = parent && { pair: parent.pair, offer: "o" };
    } else if (page.parent && parent?.answer !== undefined) delete page.parent.offer;
    const open = new Set([...this.pages.values()].map(({ parent }) => parent?.pair));
    page.children = page.children.filter(({ pair }) => open.has(pair))
      .concat(offers.map(({ pair }) => ({ pair, answer: "a" })));
  }

  #transfer(page: SimPage): void {
    if (page.have === leaves || page.fault === "stuck") return;
    if (page.readsNode) [page.have, this.leavesFromNode] = [page.have + 1, this.leavesFromNode + 1];
    if (page.parent === null || page.parent.offer !== undefined) return;
    const parent = this.parentOf(page);
    if (parent === undefined || parent.fault === "frozen") page.parent.failure = "lost";
    else if ([page.fault, parent.fault].includes("isolated")) page.parent.failure = "unreachable";
    else if (parent.fault === "corrupt") page.parent.failure = "corrupt";
    else if (parent.fault !== "stuck") {
      const gain = Math.max(0, Math.min(parent.have - page.have, 2));
      [page.have, page.fromNeighbours] = [page.have + gain, page.fromNeighbours + gain];
    }
  }

  #checkTree(awake: readonly SimPage[]): void {
    for (const page of awake) {
      assert.ok(awake.filter((one) => this.parentOf(one) === page).length <= servedMax);
      let [ancestor, depth] = [this.parentOf(page), 0];
      while (ancestor !== undefined && ancestor.fault !== "frozen") {
        assert.ok(depth++ < this.pages.size, "the parents form a cycle");
        ancestor = this.parentOf(ancestor);
      }
    }
  }

  #newRoom(): Room {
    return new Room({ leaves, newId: () => `pair-${this.#pairs++}` });
  }
}

function reportOf({ id: visitor, have, fromNeighbours, parent, children }: SimPage): CrowdReport {
  const counts = { have, received: have, fromNode: 0, fromNeighbours };
  return structuredClone({ visitor, serial: 0, cid: "", ...counts, parent, children });
}

function classOf(size: number): { crowd: Crowd; root: SimPage; pages: SimPage[] } {
  const crowd = new Crowd();
  const root = crowd.join();
  const pages = Array.from({ length: size - 1 }, () => crowd.join());
  crowd.run(10);
  return { crowd, root, pages };
}

const areComplete = (pages: readonly SimPage[]) => pages.every(({ have }) => have === leaves);

Deno.test("a room of 30 reads one copy from the node, through a shallow tree", () => {
  const { crowd, root, pages } = classOf(30);
  const depthOf = (page?: SimPage): number => page ? 1 + depthOf(crowd.parentOf(page)) : 0;
  assert.equal(Math.max(...pages.map(depthOf)), 4);
  assert.equal(root.children.length, childrenMax);
  crowd.run(35);
  assert.ok(areComplete(pages));
  assert.equal(crowd.leavesFromNode, leaves);
  const late = crowd.join();
  crowd.run(21);
  assert.deepEqual([late.have, crowd.leavesFromNode], [leaves, leaves]);
});

Deno.test("a root that leaves, freezes or stalls costs at most a few leaves", () => {
  const faults: Record<string, (crowd: Crowd, root: SimPage) => void> = {
    leaves: (crowd, root) => crowd.leave(root, { isAnnounced: true }),
    vanishes: (crowd, root) => crowd.leave(root, { isAnnounced: false }),
    freezes: (_, root) => root.fault = "frozen",
    stalls: (_, root) => root.fault = "stuck",
    corrupts: (_, root) => root.fault = "corrupt",
  };
  for (const [name, cause] of Object.entries(faults)) {
    const { crowd, root, pages } = classOf(30);
    cause(crowd, root);
    crowd.run(55);
    assert.ok(areComplete(pages), name);
    assert.ok(crowd.leavesFromNode <= leaves + 4, `${name}: ${crowd.leavesFromNode}`);
  }
});

Deno.test("visitors keep their parents when they rejoin at another node, in any order", () => {
  const { crowd, pages } = classOf(12);
  const before = pages.map(({ parent }) => parent?.pair);
  crowd.restartNode();
  for (const page of pages.toReversed()) crowd.exchange(page);
  crowd.run(1);
  assert.deepEqual(pages.map(({ parent }) => parent?.pair), before);
  assert.ok(crowd.join().parent !== null);
});

Deno.test("a visitor reads from the node after two failed parents", () => {
  const { crowd } = classOf(8);
  const isolated = Object.assign(crowd.join(), { fault: "isolated" });
  crowd.run(2);
  assert.equal(isolated.readsNode, false);
  crowd.run(1);
  assert.equal(isolated.readsNode, true);
  const next = crowd.join();
  crowd.run(1);
  assert.notEqual(crowd.parentOf(next), isolated);
});

Deno.test("failed parents count only until another one has delivered", () => {
  const { crowd, pages } = classOf(12);
  const page = pages.at(-1) ?? assert.fail();
  for (let round = 0; round < 3; round++) {
    Object.assign(page.parent ?? assert.fail("it reads from the node"), { failure: "lost" });
    crowd.run(4);
  }
  assert.equal(page.readsNode, false);
});

Deno.test("a visitor that resumes far ahead becomes the root, and does not wait", () => {
  const { crowd, root } = classOf(4);
  const ahead = crowd.join(30);
  crowd.run(1);
  assert.deepEqual([ahead.readsNode, crowd.parentOf(root)], [true, ahead]);
});

Deno.test("one child probes the root, and a slow root loses its place", () => {
  const { crowd, root, pages } = classOf(10);
  const [prober, ...others] = pages.filter(({ probe }) => probe !== undefined);
  assert.ok(prober?.parent && others.length === 0);
  assert.deepEqual([prober.probe, crowd.parentOf(prober)], [10, root]);
  prober.parent.failure = "slow";
  crowd.run(2);
  assert.equal(root.children.length, 0);
  assert.equal([root, ...pages].filter(({ readsNode }) => readsNode).length, 1);
});

Deno.test("each child of a slow visitor in the middle of the tree gets to probe it", () => {
  const crowd = new Crowd();
  crowd.join(leaves);
  const pages = Array.from({ length: childrenMax + 2 }, () => crowd.join());
  const settle = () => [...crowd.pages.values()].forEach((page) => crowd.exchange(page));
  for (let round = 0; round < 4; round++) settle();
  const children = pages.slice(childrenMax);
  const slow = crowd.parentOf(children[0] ?? assert.fail()) ?? assert.fail();
  assert.ok(pages.includes(slow) && children.every((one) => crowd.parentOf(one) === slow));
  for (const page of pages.slice(0, childrenMax)) if (page !== slow) page.have = leaves;
  for (let step = 0; step < 20; step++) {
    crowd.now += 5_000;
    for (const page of [slow, ...children]) page.have += 1;
    settle();
  }
  assert.ok(children.every(({ probe }) => probe !== undefined));
  Object.assign(children[0]?.parent ?? assert.fail(), { failure: "slow" });
  for (let round = 0; round < 4; round++) settle();
  assert.deepEqual(children.map((one) => crowd.parentOf(one)?.have), [leaves, leaves]);
});

Deno.test("a visitor can write only to its parent and its children", () => {
  const crowd = new Crowd();
  const [root, child, other] = [crowd.join(), crowd.join(), crowd.join()];
  crowd.exchange(child);
  const pair = child.parent?.pair ?? "";
  const forged = {
    parent: { pair, failure: "corrupt" },
    children: [{ pair, answer: "x" }],
  } as const;
  crowd.room.report({ ...reportOf(other), ...forged }, crowd.now);
  assert.equal(crowd.room.hasNews(child.id), false);
  crowd.run(1);
  assert.deepEqual([child.parent?.pair, crowd.parentOf(child)], [pair, root]);
});

Deno.test("after random joins, exits and faults, every working visitor finishes", () => {
  const kinds = ["join", "join", "join", "leave", "vanish", "restart"] as const;
  const faults = ["frozen", "stuck", "corrupt", "isolated"] as const;
  const event = fc.tuple(fc.constantFrom(...kinds, ...faults), fc.nat(99), fc.nat(3));
  fc.assert(
    fc.property(fc.array(event, { minLength: 10, maxLength: 40 }), (events) => {
      const crowd = new Crowd();
      for (const [kind, pick, seconds] of events) {
        const page = [...crowd.pages.values()][pick % crowd.pages.size];
        if (kind === "join" || page === undefined) crowd.join(pick < 80 ? 0 : pick - 80);
        else if (kind === "restart") crowd.restartNode();
        else if (kind === "leave" || kind === "vanish") {
          crowd.leave(page, { isAnnounced: kind === "leave" });
        } else page.fault = kind;
        crowd.run(seconds);
      }
      const working = [...crowd.pages.values()]
        .filter(({ fault }) => fault !== "frozen" && fault !== "stuck");
      for (let second = 0; second < 150 && !areComplete(working); second++) crowd.run(1);
      assert.ok(areComplete(working));
    }),
    seeded(40),
  );
});
