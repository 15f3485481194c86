// Three members with one address post each problem once, whoever of them stops.

import assert from "node:assert/strict";
import { backupProblems } from "../../../../../shared/upkeep/health/backup_problems.ts";
import { Notices } from "../../../../../shared/upkeep/health/notices.ts";
import { type Problem, problem } from "../../../../../shared/upkeep/health/problem.ts";
import type { ProblemCode } from "../../../../../shared/upkeep/health/problem_kinds.ts";
import { named, poolOf } from "./sample_pool.ts";

const about = (code: ProblemCode, name = "x") =>
  problem(code, { nodes: [named(name)], message: "", action: "" });

function createPool() {
  const nodes = new Map([..."abc"].map((id) => [id, new Notices([])]));
  const [down, failing] = [new Set<string>(), new Set<string>()];
  let now = 0;
  /** Lets time pass with these problems. @returns the posts */
  const pass = (seconds: number, problems: readonly Problem[]) => {
    const posts: string[] = [];
    for (const end = now + seconds * 1_000; now < end; now += 1_000) {
      // Profiles are a second old.
      const told = [...nodes].map(([id, node]) => {
        return {
          id,
          isAlive: !down.has(id),
          isFailing: failing.has(id),
          posted: node.postedKeys(),
        };
      });
      for (const self of told.filter(({ isAlive }) => isAlive)) {
        const node = nodes.get(self.id) as Notices;
        const others = told.filter((one) => one !== self);
        for (const notice of node.due({ now, problems, self, others })) {
          if (self.isFailing) continue;
          node.delivered(notice);
          const codes = [notice, ...notice.related ?? []].map(({ problem }) => problem.code);
          posts.push(`${self.id} ${notice.event} ${codes.join(" ")}`);
        }
      }
    }
    return posts;
  };
  const restart = (id: string) => nodes.set(id, new Notices(nodes.get(id)?.posted() ?? []));
  return { pass, down, failing, restart };
}

Deno.test("a problem is posted once and ended once, and a short or harmless one never", () => {
  const { pass, restart } = createPool();
  assert.deepEqual(pass(5, [about("disk_slow")]), []);
  assert.deepEqual(pass(60, [about("counting")]), []);
  assert.deepEqual(pass(60, [about("disk_slow")]), ["a problem disk_slow"]);
  assert.deepEqual(pass(5, []), []);
  restart("a");
  assert.deepEqual(pass(15, [about("starting")]), []);
  assert.deepEqual(pass(60, [about("disk_slow")]), []);
  assert.deepEqual(pass(60, []), ["a resolved disk_slow"]);
});

Deno.test("a backup's problem is posted although another backup has the same one", () => {
  const { pass } = createPool();
  const overdue = { since: 0, everyMs: 1_000, hasSucceeded: true, runs: [] };
  const interrupted = { id: "a", state: "running", startedAt: 0, seenAt: 0 } as const;
  const reports = { overdue, failed: { ...overdue, runs: [interrupted] } };
  for (const [kind, report] of Object.entries(reports)) {
    const problemsOf = (...targets: string[]) =>
      backupProblems({ ...poolOf("a"), backups: targets.map((target) => ({ ...report, target })) });
    assert.deepEqual(pass(20, problemsOf("usb")), [`a problem backup_${kind}`]);
    assert.deepEqual(pass(20, problemsOf("usb", "cloud")), [`a problem backup_${kind}`]);
    assert.deepEqual(pass(20, []), Array(2).fill(`a resolved backup_${kind}`));
  }
});

Deno.test("the next member ends what a dead one has posted, and posts that death", () => {
  const { pass, down, restart } = createPool();
  const slow = about("disk_slow");
  assert.deepEqual(pass(20, [slow]), ["a problem disk_slow"]);
  down.add("a");
  assert.deepEqual(pass(60, [slow, about("node_down", "a")]), ["b problem node_down"]);
  down.delete("a");
  restart("a");
  assert.deepEqual(pass(60, [slow]), ["b resolved node_down"]);
  down.add("a");
  assert.deepEqual(pass(60, []), ["b resolved disk_slow"]);
});

Deno.test("a restart is one message, and its end another once the copies are complete", () => {
  const { pass } = createPool();
  const missing = about("copies_missing");
  assert.deepEqual(pass(16, [about("node_stopped"), missing]), ["a problem node_stopped"]);
  assert.deepEqual([...pass(20, [about("counting")]), ...pass(60, [missing])], []);
  assert.deepEqual(pass(60, []), ["a resolved node_stopped"]);
});

Deno.test("nodes that fail together share a message, and their removal sends none", () => {
  const { pass } = createPool();
  const [x, y] = [about("node_down", "x"), about("node_down", "y")];
  assert.deepEqual(pass(3, [x]), []);
  assert.deepEqual(pass(60, [x, y, about("names_blocked")]), [
    "a problem names_blocked node_down node_down",
  ]);
  const removed = [about("node_expelled", "x"), about("few_copies"), about("copies_missing")];
  assert.deepEqual(pass(600, removed), []);
  assert.deepEqual(pass(60, []), ["a resolved names_blocked node_down node_down"]);
});

Deno.test("an outage hides neither a second failure nor a repair that does not end", () => {
  const { pass } = createPool();
  const [x, y, missing] = [
    about("node_down", "x"),
    about("node_down", "y"),
    about("copies_missing"),
  ];
  pass(60, [x, missing]);
  assert.deepEqual(pass(60, [x, y, missing]), ["a problem node_down"]);
  assert.deepEqual(pass(60, [x, missing]), ["a resolved node_down"]);
  assert.deepEqual(pass(3_700, [missing]), ["a resolved node_down", "a problem copies_missing"]);
});

Deno.test("a member that cannot deliver leaves it to the next one", () => {
  const { pass, failing } = createPool();
  failing.add("a");
  assert.deepEqual(pass(60, [about("disk_full")]), ["b problem disk_full"]);
  failing.delete("a");
  assert.deepEqual(pass(60, [about("disk_full")]), []);
});

Deno.test("a node without a majority posts only that, and ends nothing", () => {
  const { pass, down } = createPool();
  pass(20, [about("disk_slow")]);
  down.add("b").add("c");
  const problems = [about("no_quorum"), about("node_down", "b"), about("node_down", "c")];
  assert.deepEqual(pass(60, problems), ["a problem no_quorum"]);
});

Deno.test("each mass change is posted, and harmless ones never keep an alarm waiting", () => {
  const { pass } = createPool();
  const change = (id: number, severity: Problem["severity"]): Problem => ({
    ...problem("mass_change", { files: ["office/"], message: "", action: "" }),
    id: String(id),
    severity,
  });
  const calm = Array.from({ length: 30 }, (_, id) => change(id, "info"));
  assert.deepEqual(pass(20, calm.slice(0, 1)), ["a problem mass_change"]);
  assert.ok(pass(20, calm).length > 0);
  assert.deepEqual(pass(20, [...calm, change(99, "warning")]), ["a problem mass_change"]);
  assert.deepEqual(pass(20, [change(99, "info")]), [], "the alarm was undone");
  assert.deepEqual(pass(20, []), ["a resolved mass_change"]);
});

Deno.test("copies in one place are not resolved when the pool shrinks to one node", () => {
  const { pass } = createPool();
  assert.deepEqual(pass(20, [about("single_zone")]), ["a problem single_zone"]);
  assert.deepEqual(pass(20, [about("few_copies")]), ["a problem few_copies"]);
  assert.deepEqual(pass(20, []), ["a resolved single_zone", "a resolved few_copies"]);
});
