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

Deno.test("runJobs() divides the tests of a file by their needs, and skips none", () =>
  inFolder(async (folder) => {
    const file = `${folder}/mixed_test.ts`;
    await Deno.writeTextFile(
      file,
      `import { needing } from "${import.meta.resolve("./needs.ts")}";
       Deno.env.set("SKYRING_VECTORS", "here");
       for (const test of ["a", needing(["vectors"], "b")]) Deno.test(test, () => { throw 1; });`,
    );
    for (const [needs, name] of [["without", "a"], ["only", "b [needs vectors]"]] as const) {
      const report = await runJobs({ computing: [{ name, tests: [file], needs }], waiting: [] });
      assert.deepEqual([report.failed, report.skipped], [[name], []]);
      assert.ok(Number(report.cpuSeconds) > 0);
    }
  }));

Deno.test("runJobs() counts a file that cannot load as failed, and continues", async () => {
  const computing = [{ name: "missing", tests: ["missing_test.ts"] }, check("next", "0")];
  const report = await runJobs({ computing, waiting: [] });
  assert.deepEqual([report.passed, report.failed.length], [1, 1]);
  assert.match(report.errors["run of missing_test.ts"], /^exit code 1: error: .*missing_test/);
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
