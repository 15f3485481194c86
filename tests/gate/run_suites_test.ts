import assert from "node:assert/strict";
import { longTests, soakArguments } from "./long_tests.ts";
import { exhaustiveJobs, gateFiles, longestFirst, okJobs, restJobs } from "./run_suites.ts";
import { stressJobs } from "./stress.ts";
import { recordedTimes } from "./test_times.ts";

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
  const { slow } = recordedTimes();
  for (const file of gateFiles(["tests"])) {
    const runs = [ok, rest].map((jobs) =>
      jobs.filter(({ tests }) => tests?.includes(file)).map(({ half = "all" }) => half)
    ).join("|");
    const text = Deno.readTextFileSync(new URL(`../../${file}`, import.meta.url));
    const isDivided = file in slow || /needing\(\s*\[/.test(text);
    const isInOk = /^tests\/(unit\/|gate\/|manual\/|tidy_test|e2e\/smoke_test)/.test(file);
    const allowed = isInOk ? ["ok|rest", ...isDivided ? [] : ["ok|"]] : ["|all"];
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
  assert.ok(filesWith("undo") > 1 && filesWith("revocation/survivors") > 1);
  assert.deepEqual(["large_pool", "revocation/handshake", "cost/cost"].map(filesWith), [1, 1, 1]);
});

Deno.test("longestFirst() starts with new jobs, and then with the slowest", () => {
  const jobs = [{ name: "short" }, { name: "new" }, { name: "long", tests: ["a", "b", "c"] }];
  const order = longestFirst(jobs, { short: [9, 3], a: [1, 2], b: [1, 2] }).map(({ name }) => name);
  assert.deepEqual(order, ["new", "long", "short"]);
});

Deno.test("exhaustiveJobs() runs all tests of each file that takes a sample", () => {
  const jobs = exhaustiveJobs(["tests"]);
  assert.ok(jobs.every(({ half, env }) => half === undefined && env.SKYRING_EXHAUSTIVE === "1"));
  const files = jobs.flatMap(({ tests = [] }) => tests);
  const sampling = gateFiles(["tests"]).filter((file) =>
    /\/repetitions\.ts"/.test(Deno.readTextFileSync(new URL(`../../${file}`, import.meta.url)))
  );
  assert.ok(sampling.length > 0);
  assert.deepEqual(sampling.filter((file) => !files.includes(file)), []);
  assert.deepEqual(exhaustiveJobs(["tests/manual"]), []);
});

Deno.test("stressJobs() repeats real time under load, and simulations with other seeds", () => {
  const countsOf = (name: string) => {
    const { loaded, seeded } = stressJobs(gateFiles([`tests/${name}_test.ts`]));
    const seeds = [...loaded, ...seeded].map(({ env }) => env.SKYRING_SIM_SEED);
    return [loaded.length, seeded.length, new Set(seeds).size];
  };
  assert.deepEqual(countsOf("e2e/smoke"), [5, 0, 5]);
  assert.deepEqual(countsOf("pool/readiness"), [0, 20, 20]);
  assert.deepEqual(countsOf("sim/sync/simulator"), [5, 15, 20]);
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
