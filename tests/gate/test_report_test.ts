import assert from "node:assert/strict";
import { inFolder } from "../temp_folder.ts";
import { emptyReport, joinReports, parseJunit, summaryLine } from "./test_report.ts";
import { isPresent, needing, programPath, remedyOf } from "./needs.ts";

const xml = `<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="deno test" tests="5" failures="1" errors="0" time="0.010">
    <testsuite name="./a_test.ts" tests="5" disabled="1" errors="0" failures="1">
        <testcase name="a &lt;b&gt; [needs strace]" classname="./a_test.ts" time="0.000">
            <skipped/>
        </testcase>
        <testcase name="b" classname="./a_test.ts" time="0.001" line="2" col="6">
        </testcase>
        <testcase name="c" classname="./a_test.ts" time="0.003" line="3" col="6">
            <failure message="Uncaught Error: boo">Error: boo</failure>
        </testcase>
        <testcase name="one &gt; two is two" classname="./a_test.ts" time="0.003"/>
    </testsuite>
    <testsuite name="./steps.ts" tests="1" disabled="0" errors="0" failures="0">
        <testcase name="b &gt; inner" classname="./a_test.ts" time="0.000" line="2" col="37">
        </testcase>
    </testsuite>
</testsuites>`;

Deno.test("parseJunit() counts tests, not their steps", () => {
  assert.deepEqual(parseJunit(xml), {
    passed: 2,
    failed: ["c"],
    errors: { c: "Error: boo" },
    skipped: ["a <b> [needs strace]"],
  });
});

Deno.test("parseJunit() refuses what is no report", () => {
  assert.throws(() => parseJunit("ok | 3 passed"), /no <testsuites>/);
});

Deno.test("summaryLine() names skipped tests only when there are any", () => {
  const report = { ...emptyReport, passed: 2, failed: ["c"] };
  assert.equal(summaryLine(report), "2 passed, 1 failed");
  const joined = joinReports(report, { ...emptyReport, passed: 1, skipped: ["d"] });
  assert.equal(summaryLine(joined), "3 passed, 1 failed, 1 skipped");
});

function withVariables(variables: Record<string, string>, test: () => void): void {
  const before = Deno.env.toObject();
  for (const [name, value] of Object.entries(variables)) Deno.env.set(name, value);
  try {
    test();
  } finally {
    for (const name of Object.keys(variables)) Deno.env.set(name, before[name] ?? "");
  }
}

Deno.test("programPath() takes Chrome for Chromium", () =>
  inFolder(async (folder) => {
    const chrome = `${folder}/google-chrome`;
    await Deno.writeTextFile(chrome, "");
    withVariables({ PATH: folder }, () => assert.equal(programPath("chromium"), chrome));
  }));

Deno.test("needing() ignores a test when what it needs is missing, and says the remedy", () => {
  withVariables({ PATH: "/nowhere", SKYRING_VECTORS: "" }, () => {
    const test = needing(["strace", "vectors"], "kill() kills");
    assert.deepEqual(test, { name: "kill() kills [needs strace, vectors]", ignore: true });
    assert.match(remedyOf(test.name) ?? "", /package strace, and the public test vectors/);
    assert.equal(remedyOf("plain() test"), undefined);
    Deno.env.set("SKYRING_VECTORS", "/somewhere");
    assert.equal(isPresent("vectors"), true);
    assert.equal(needing(["vectors"], "x").ignore, false);
  });
});
