import assert from "node:assert/strict";
import { inFolder } from "../temp_folder.ts";
import { type Job, runJobs } from "./jobs.ts";

const check = (name: string, code: string): Job => ({ name, check: ["eval", code] });

Deno.test("runJobs() runs every job once, and counts those that fail", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const marks = (name: string, end = "") =>
      check(name, `Deno.writeTextFileSync("${folder}/${name}", "x", { createNew: true }); ${end}`);
    const report = await runJobs({
      computing: [marks("a"), marks("b", "Deno.exit(3)"), marks("c")],
      waiting: [marks("d"), marks("e")],
    });
    assert.deepEqual([report.passed, report.failed], [4, ["b"]]);
    assert.deepEqual([...Deno.readDirSync(folder)].map(({ name }) => name).sort(), [..."abcde"]);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("runJobs() loads a module once for all files of a job", async () => {
  const folder = await Deno.makeTempDir();
  try {
    await Deno.writeTextFile(`${folder}/once.ts`, `Deno.mkdirSync("${folder}/loaded");`);
    const file = (name: string, fails: boolean) => {
      const test = `import "./once.ts"; Deno.test("${name}", () => { if (${fails}) throw 1; });`;
      Deno.writeTextFileSync(`${folder}/${name}_test.ts`, test);
      return `${folder}/${name}_test.ts`;
    };
    const tests = [file("one", false), file("two", true), file("three", false)];
    const report = await runJobs({ computing: [{ name: "all", tests }], waiting: [] });
    assert.deepEqual([report.passed, report.failed], [2, ["two"]]);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

Deno.test("runJobs() divides the tests of a file between the halves, and skips none", () =>
  inFolder(async (folder) => {
    const file = `${folder}/mixed_test.ts`;
    await Deno.writeTextFile(
      file,
      `import { needing } from "${import.meta.resolve("./needs.ts")}";
       Deno.env.set("SKYRING_VECTORS", "here");
       const fn = () => { throw 1; };
       Deno.test("a", fn);
       Deno.test(needing(["vectors"], "b"), fn);
       Deno.test({ name: "c", fn });
       Deno.test("d", { ignore: true }, fn);`,
    );
    const cases = [
      [{ half: "ok" }, ["a"], ["d"]],
      [{ half: "rest" }, ["b [needs vectors]", "c"], []],
      [{ filter: "a" }, ["a"], []],
    ];
    for (const [selection, failed, skipped] of cases) {
      const job = { name: "mixed", tests: [file], slow: { [file]: ["c"] }, ...selection };
      const report = await runJobs({ computing: [job], waiting: [] });
      assert.deepEqual([report.failed, report.skipped], [failed, skipped]);
    }
  }));

Deno.test("runJobs() accounts for all of a job's CPU time, by file and test", () =>
  inFolder(async (folder) => {
    const tests = ["a", "b"].map((name) => `${folder}/${name}_test.ts`);
    for (const [index, file] of tests.entries()) {
      await Deno.writeTextFile(file, `Deno.test("test ${index}", () => {});`);
    }
    const { times, cpuSeconds } = await runJobs({ computing: [{ name: "a", tests }], waiting: [] });
    assert.deepEqual(times.map(({ file, name }) => [tests.indexOf(file), name]), [
      [0, "test 0"],
      [1, "test 1"],
      [0, undefined],
      [1, undefined],
    ]);
    assert.ok(cpuSeconds > 0);
    assert.equal(times.reduce((sum, { cpu }) => sum + cpu, 0).toFixed(4), cpuSeconds.toFixed(4));
  }));

Deno.test("runJobs() counts a file that cannot load as failed, and continues", async () => {
  const computing = [{ name: "missing", tests: ["missing_test.ts"] }, check("next", "0")];
  const report = await runJobs({ computing, waiting: [] });
  assert.deepEqual([report.passed, report.failed.length], [1, 1]);
  assert.match(Object.values(report.errors).join(), /Module not found .*missing_test/);
});

Deno.test("runJobs() reports the error and cause of a failed test or step", () =>
  inFolder(async (folder) => {
    const file = `${folder}/a_test.ts`;
    await Deno.writeTextFile(
      file,
      `Deno.test("a", () => { throw new Error("x".repeat(9999), { cause: new Error("<why>") }); });
       Deno.test("b", (test) => test.step("step", () => { throw new Error("one\\ntwo"); }));`,
    );
    const { errors } = await runJobs({ computing: [{ name: "a", tests: [file] }], waiting: [] });
    assert.match(errors.a, /^Error: x{9,400} \(a_test.ts:1\)\nCaused by: Error: <why> /);
    assert.match(errors.b, /\n> step: Error: one two \(a_test.ts:2\)$/);
  }));
