import assert from "node:assert/strict";
import { longestFirst } from "./job_seconds.ts";
import { longTests, soakArguments } from "./long_tests.ts";
import { gateFiles, okJobs, restJobs } from "./run_suites.ts";

Deno.test("gateFiles() gives the tests under files and folders, but no long ones", () => {
  const own = "tests/gate/run_suites_test.ts";
  for (const path of [own, "tests/gate", "./tests/gate/", "."]) {
    assert.ok(gateFiles([path]).includes(own), path);
  }
  assert.ok(gateFiles(["tests/gate"]).every((file) => file.startsWith("tests/gate/")));
  assert.deepEqual(gateFiles(["tests/gat", "server", ...longTests]), []);
});

Deno.test("every test runs in exactly one half of the gate", () => {
  const [ok, rest] = [okJobs(), restJobs()];
  for (const file of gateFiles(["tests"])) {
    const runs = [ok, rest].map((jobs) =>
      jobs.filter(({ tests }) => tests?.includes(file)).map(({ needs = "all" }) => needs)
    ).join("|");
    const text = Deno.readTextFileSync(new URL(`../../${file}`, import.meta.url));
    const allowed = ["|all", "without|only", .../needing\(\s*\[/.test(text) ? [] : ["without|"]];
    assert.ok(allowed.includes(runs), `${file}: ${runs}`);
  }
});

Deno.test("okJobs() runs only the checks of the tree beside a changed test", () => {
  const changed = gateFiles(["tests/unit/shared/base"]).slice(0, 1);
  const files = okJobs(changed).flatMap(({ tests = [] }) => tests);
  assert.deepEqual(files.filter((file) => !/^tests\/(manual|tidy|gate)/.test(file)), changed);
});

Deno.test("simulated pool tests share a process, but never with nodes in real time", () => {
  const jobs = [...okJobs(), ...restJobs()];
  const filesWith = (name: string) =>
    jobs.find(({ tests }) => tests?.includes(`tests/pool/${name}_test.ts`))?.tests?.length ?? 0;
  assert.ok(filesWith("undo") > 1);
  assert.deepEqual(["large_pool", "cost/cost"].map(filesWith), [1, 1]);
});

Deno.test("longestFirst() starts with new jobs, and then with the slowest", () => {
  const jobs = ["short", "new", "long"].map((name) => ({ name }));
  const order = longestFirst(jobs, { short: 1, long: 90 }).map(({ name }) => name);
  assert.deepEqual(order, ["new", "long", "short"]);
});

Deno.test("soakArguments() passes on what follows --, with paths and without", () => {
  const own = ["--", "--seed=7", "--no-skipped"];
  assert.deepEqual(soakArguments(["a_test.ts", ...own]), ["a_test.ts", ...own]);
  assert.deepEqual(soakArguments(["--no-skipped", ...own]), [...longTests, ...own]);
  assert.deepEqual(soakArguments([]), longTests);
});

Deno.test("each path of the long tests exists", () => {
  for (const path of longTests) Deno.statSync(new URL(`../../${path}`, import.meta.url));
});
