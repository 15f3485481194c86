// Real pools whose voters change: five of them bear two absent nodes, and voters that follow zones
// bear the loss of a machine with three disks.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";
import { type LocalNode, LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { stamped } from "../http/html_forms.ts";

const numbers = Array.from({ length: 30 }, (_, at) => at);

function verb({ url, folder }: LocalNode, ...words: string[]) {
  return runVerb(words, { url, token: testToken, folder });
}

/** Repeats a request while the node says that it may be repeated. */
function sent(node: LocalNode, path: string, init?: RequestInit) {
  return until(`an answer to ${path}`, async () => {
    const answer = await node.fetch(path, init);
    const text = await answer.text();
    return answer.status !== 503 && { ok: answer.ok, text };
  });
}

async function writeAll(node: LocalNode, word: string) {
  const answers = await Promise.all(
    numbers.map((at) => sent(node, `/api/files/f/${at}`, { method: "PUT", body: `${word} ${at}` })),
  );
  for (const { ok, text } of answers) assert.ok(ok, text);
  return answers.map(({ text }) => JSON.parse(text));
}

async function readAll(node: LocalNode, word: string) {
  for (const at of numbers) {
    assert.equal((await sent(node, `/api/files/f/${at}`)).text, `${word} ${at}`);
  }
}

function healthSays(node: LocalNode, words: RegExp) {
  return until(`health to say ${words}`, () => words.test(node.look().health.summary));
}

function votersAt(node: LocalNode, count: number) {
  return until(`${count} voters`, async () => {
    const state = await node.json("/api/voters");
    return state.writing.voters === count && state.pending.length === 0 && state;
  });
}

simulatedTest(
  "five voters take every write while two nodes are off, and a smaller pool has three",
  async (test) => {
    await using pool = await LocalPool.start({ nodes: 1, flags: [] });
    const first = pool.node(0);

    await test.step("too few nodes and other numbers are refused", async () => {
      assert.match((await verb(first, "voters", "5")).text, /need five nodes, and the pool has 1/);
      assert.equal((await verb(first, "voters", "4")).code, 2);
      assert.match((await verb(first, "voters", "3")).text, /need three nodes, and the pool has 1/);
    });

    await Promise.all(["b", "c", "d", "e"].map((zone) => pool.add([`--zone=${zone}`])));
    await pool.settled();
    await writeAll(first, "three");

    await test.step("the plan of a code offers five voters, and a dry run sets none", async () => {
      await until("a plan with the whole council", async () => {
        const plan = await verb(first, "voters", "5", "--dry-run");
        return /zone failures that requests tolerate +any one +any two/.test(plan.text);
      });
      const { text } = await verb(first, "policy", "3+2", "--dry-run");
      assert.match(text, /the data survives +any 2 +any 2/);
      assert.match(text, /node failures that requests tolerate +any 1 +any 1/);
      assert.match(text, /Run `skyring voters 5` to prevent that/);
      assert.equal((await first.json("/api/voters")).count, 3);
      assert.equal((await verb(first, "policy", "e/", "3")).text.match(/need.* conv/g)?.length, 1);
    });

    await test.step("names keep their values, and two nodes may stop", async () => {
      const { code, text } = await verb(pool.node(1), "voters", "5");
      assert.equal(code, 0, text);
      assert.equal((await first.json("/api/ring/lookup?key=f/1")).owners.length, 5);
      await healthSays(first, /Any two nodes can be offline/);
      await Promise.all([pool.node(3).stop(), pool.node(4).stop()]);
      await readAll(first, "three");
      await writeAll(pool.node(1), "five");
      const listed = await verb(pool.node(2), "download", "-r", "f", "saved");
      assert.equal(listed.code, 0, listed.text);
      const codes = first.look().health.problems.map(({ code }) => code);
      assert.ok(!codes.includes("names_blocked"), codes.join());
      assert.match((await verb(first, "voters")).text, /fault tolerance: n\d and n\d/);
      const back = await verb(first, "voters", "3");
      assert.match(back.text, /could then not be saved until n\d or n\d is back/);
      assert.equal((await first.json("/api/voters")).count, 5);
    });

    await test.step("with four members it has three, also those that missed writes", async () => {
      await Promise.all([pool.node(3).start(), pool.node(4).start()]);
      await pool.settled({ membersOnly: true });
      const left = await verb(first, "leave", "n1");
      assert.equal(left.code, 0, left.text);
      const { count, whyNotFive } = await votersAt(pool.node(4), 3);
      assert.deepEqual([count, typeof whyNotFive], [5, "string"]);
      await pool.node(1).stop();
      await readAll(pool.node(4), "five");
      await healthSays(first, /three voters instead of five/);
    });

    await test.step("a fifth member brings five back, and an order three", async () => {
      await pool.add(["--zone=f"]);
      await pool.settled();
      await votersAt(first, 5);
      await healthSays(first, /Any two nodes can be offline/);
      const form = { method: "POST", body: stamped({ count: "3" }) };
      const answer = await first.fetch("/ui/forms/voters/set", { ...form, redirect: "manual" });
      assert.equal(answer.status, 303, await answer.text());
      assert.ok(first.look().isReady, "a load balancer must find a node meanwhile");
      assert.equal((await votersAt(first, 3)).count, 3);
      await readAll(pool.node(5), "five");
    });
  },
);

simulatedTest(
  "a machine with three disks has one vote, and never all copies while another is off",
  async () => {
    await using pool = await LocalPool.start({ nodes: 3 });
    const [b, c] = [await pool.add(["--zone=b"]), await pool.add(["--zone=c"])];
    await pool.settled();
    await until("each machine to be dispensable", async () => {
      const { writing, pending } = await b.json("/api/voters");
      return writing.zonesMayFail.length === 3 && pending.length === 0;
    });
    assert.match((await verb(b, "voters", "5")).text, /would have three of the five votes/);

    await c.stop();
    for (const { replicas } of await writeAll(b, "without c")) assert.equal(replicas.zones, 2);
    await c.start();
    await pool.settled({ membersOnly: true });

    await Promise.all([0, 1, 2].map((index) => pool.node(index).stop()));
    await writeAll(b, "without three disks");
    await readAll(c, "without three disks");
  },
);
