// Each tidy rule finds what it is there to find, and leaves alone what is allowed.

import assert from "node:assert/strict";
import {
  deadFiles,
  directoryCycles,
  importCycles,
  staleEntries,
  upwardImports,
} from "./import_rules.ts";
import { deadExports, missingExports } from "./export_rules.ts";
import {
  badFiles,
  emptyCatches,
  impureCore,
  longFunctions,
  oversizeFiles,
  spreadLiterals,
  undocumentedExports,
} from "./shape_rules.ts";
import { parseSource, type Source, type Violation } from "./source_tree.ts";
import { uncontrolledEffects } from "./effect_rules.ts";
import { machineDependence } from "./timing_rules.ts";

function tree(files: Record<string, string>): Source[] {
  return Object.entries(files).map(([path, text]) => parseSource(path, text));
}

function found(violations: readonly Violation[]): string[] {
  return violations.map(({ path, line }) => `${path}:${line}`);
}

Deno.test("upwardImports() finds a layer that names a layer above it", () => {
  const sources = tree({
    "shared/base/a.ts": 'import { b } from "../../server/b.ts";',
    "web/a.ts": 'import type { b } from "../server/b.ts";',
    "server/a.ts": '\nconst b = await import("../tests/b.ts");',
    "server/b.ts": 'import { a } from "../shared/base/a.ts";',
    "tests/a.ts": 'import { a } from "../server/a.ts";',
  });
  assert.deepEqual(found(upwardImports(sources)), [
    "shared/base/a.ts:1",
    "web/a.ts:1",
    "server/a.ts:2",
  ]);
});

Deno.test("upwardImports() finds a floor of server that names one above it", () => {
  const sources = tree({
    "server/platform/net/a.ts": 'import type { b } from "../../engine/names/b.ts";',
    "server/engine/names/b.ts": 'import { a } from "../../platform/net/a.ts";',
    "server/apps/cli/c.ts": 'import { b } from "../../engine/names/b.ts"; import "../../odd/o.ts";',
    "server/odd/o.ts": 'import { a } from "../platform/net/a.ts";',
    "server/main.ts": 'import { c } from "./apps/cli/c.ts";',
    "server/engine/names/d.ts": 'import { o } from "../../../package.json";',
  });
  assert.deepEqual(found(upwardImports(sources)), [
    "server/platform/net/a.ts:1",
    "server/apps/cli/c.ts:1",
    "server/odd/o.ts:1",
    "server/engine/names/d.ts:1",
  ]);
});

Deno.test("upwardImports() finds a pure room that needs shared/peer", () => {
  const sources = tree({
    "shared/ring/s.ts": 'import { l } from "../peer/l.ts";',
    "shared/peer/l.ts": 'import { b } from "../base/b.ts";',
  });
  assert.deepEqual(found(upwardImports(sources)), ["shared/ring/s.ts:1"]);
});

Deno.test("directoryCycles() finds rooms that import each other, also through a third", () => {
  const sources = tree({
    "shared/ring/a.ts": 'import { b } from "../names/b.ts";',
    "shared/names/c.ts": 'import { d } from "../peer/d.ts";',
    "shared/peer/d.ts": 'import type { e } from "../ring/e.ts";',
    "server/engine/files/f.ts": 'import { g } from "./push/g.ts"; import "../../main.ts";',
  });
  assert.equal(directoryCycles(sources).length, 1);
  assert.deepEqual(directoryCycles(sources.filter(({ path }) => path !== "shared/peer/d.ts")), []);
});

Deno.test("directoryCycles() finds folders of one room that import each other", () => {
  const sources = tree({
    "server/apps/cli/main.ts": 'import { a } from "./verbs/a.ts";',
    "server/apps/cli/verbs/a.ts": 'import { b } from "../sync/b.ts";',
    "server/apps/cli/sync/c.ts": 'import { d } from "../verbs/d.ts";',
  });
  assert.deepEqual(found(directoryCycles(sources)), ["server/apps/cli/sync/c.ts:1"]);
  assert.deepEqual(directoryCycles(sources.filter(({ path }) => !path.endsWith("/c.ts"))), []);
});

Deno.test("importCycles() finds a cycle through types and a file that imports itself", () => {
  const sources = tree({
    "server/a.ts": 'import { b } from "./b.ts";',
    "server/b.ts": 'import { c } from "./c.ts";',
    "server/c.ts": 'import type { a } from "./a.ts";',
    "server/d.ts": 'import { d } from "./d.ts";',
    "server/e.ts": 'import { c } from "./c.ts";',
  });
  const violations = importCycles(sources);
  assert.deepEqual(found(violations), ["server/c.ts:1", "server/d.ts:1"]);
  assert.match(
    violations[0]?.message ?? "",
    /server\/a\.ts -> server\/b\.ts -> server\/c\.ts -> server\/a\.ts/,
  );
});

Deno.test("deadFiles() finds a file that only tests or itself import", () => {
  const sources = tree({
    "server/main.ts": 'import { used } from "./used.ts";',
    "server/used.ts": 'const u = new URL("./worker.ts", import.meta.url);',
    "server/worker.ts": "",
    "server/dead.ts": 'import { x } from "./dead.ts";',
    "tests/dead_test.ts": 'import { x } from "../server/dead.ts";',
  });
  assert.deepEqual(found(deadFiles(sources, new Set(["server/main.ts"]))), ["server/dead.ts:1"]);
});

Deno.test("deadExports() finds values that only tests import", () => {
  const sources = tree({
    "server/a.ts": 'import { used as other } from "./b.ts"; import type { T } from "./b.ts";',
    "server/b.ts": "export const used = 1;\nexport const own = 2, x = own;\n" +
      "export function dead() {}\nexport type T = 1;\nexport type Unused = 2;",
    "tests/c.ts": 'import { dead } from "../server/b.ts";',
  });
  assert.deepEqual(found(deadExports(sources, new Set())), ["server/b.ts:2", "server/b.ts:3"]);
  assert.deepEqual(deadExports(sources, new Set(["server/b.ts"])), []);
});

Deno.test("missingExports() finds imports of private types and of missing files", () => {
  const sources = tree({
    "server/a.ts": "export const [a] = [1]; export interface B {} type C = 1; export { a as d };",
    "tests/b.ts": 'import { a, type B, d } from "../server/a.ts"; import { e } from "library";\n' +
      'import type { F } from "./gone.ts";',
    "tests/c.ts": 'import type { C } from "../server/a.ts";',
  });
  assert.deepEqual(found(missingExports(sources)), ["tests/b.ts:2", "tests/c.ts:1"]);
});

Deno.test("staleEntries() finds an entry that is gone", () => {
  const entries = new Set(["server/main.ts", "server/gone.ts"]);
  assert.deepEqual(found(staleEntries(tree({ "server/main.ts": "" }), entries)), [
    "server/gone.ts:1",
  ]);
});

Deno.test("oversizeFiles() finds long files and wide lines, but no links", () => {
  const sources = tree({
    "server/long.ts": "x();\n".repeat(501),
    "server/fits.ts": "/**\n * What.\n */\n// Why.\nx();\n\n".repeat(500),
    "server/wide.ts": `// ${"x".repeat(98)}\n// https://example.com/${"x".repeat(98)}\n`,
  });
  assert.deepEqual(found(oversizeFiles(sources)), ["server/long.ts:501", "server/wide.ts:1"]);
});

Deno.test("longFunctions() finds functions over 70 lines, named inner ones counted apart", () => {
  const body = "  x();\n".repeat(69);
  const half = "  x();\n".repeat(40);
  const sources = tree({
    "server/a.ts": `function long() {\n${body}}\n`,
    "server/b.ts": `const long = () => {\n${body}};\n`,
    "server/c.ts": `class C {\n  m() {\n${body}  }\n}\n`,
    "server/d.ts": `function fits() {\n${"  x();\n".repeat(68)}}\n`,
    "server/e.ts": `function factory() {\n  const f = () => {\n${half}  };\n` +
      `  function g() {\n${half}  }\n  return { f, g, h() {\n${half}  } };\n}\n`,
    "server/f.ts": `function nested() {\n  x(() => {\n${half}  });\n  x(() => {\n${half}  });\n}\n`,
  });
  assert.deepEqual(found(longFunctions(sources)), [
    "server/a.ts:1",
    "server/b.ts:1",
    "server/c.ts:2",
    "server/f.ts:1",
  ]);
});

Deno.test("emptyCatches() finds blocks and handlers that say nothing", () => {
  const sources = tree({
    "server/a.ts": "try { x(); } catch { }\n",
    "server/b.ts": "try { x(); } catch {\n  // Gone already: that is what was wanted.\n}\n",
    "server/c.ts": "x().catch(() => {});\n",
    "server/d.ts": "x().catch((error) => log(error));\n",
  });
  assert.deepEqual(found(emptyCatches(sources)), ["server/a.ts:1", "server/c.ts:1"]);
});

Deno.test("spreadLiterals() finds literals that are spread at once", () => {
  const sources = tree({
    "server/a.ts": "const a = { ...{ b, c }, d };",
    "server/b.ts": "const a = { ...b, ...(c ? { d } : {}) };",
    "web/c.tsx": "const a = <B {...{ c, d }} />;",
    "web/d.ts": "const a = { ...{ b } as const };",
    "web/e.ts": "const a = [...[b, c], d];",
    "web/f.ts": "a(...([b, c] as const));",
    "web/g.ts": "const a = [...[b, c].map(d), ...(e ? [f] : [])];",
    "tests/h.ts": 'run([...["--port", a], b]);',
  });
  assert.deepEqual(found(spreadLiterals(sources)), [
    "server/a.ts:1",
    "web/c.tsx:1",
    "web/d.ts:1",
    "web/e.ts:1",
    "web/f.ts:1",
  ]);
});

Deno.test("impureCore() finds clock, randomness and I/O in shared only", () => {
  const sources = tree({
    "shared/base/a.ts": "const a = Date.now();",
    "shared/base/b.ts": "const b = Math.random();",
    "shared/base/c.ts": "const c = new Date();",
    "shared/base/d.ts": "const d = performance.now();",
    "shared/base/e.ts": "crypto.getRandomValues(bytes);",
    "shared/base/f.ts": 'import { readFile } from "node:fs";',
    "shared/base/g.ts": "const g = new Date(now).toISOString(); const x = { crypto: 1 };",
    "server/h.ts": "const h = Date.now();",
  });
  assert.deepEqual(found(impureCore(sources)), [
    "shared/base/a.ts:1",
    "shared/base/b.ts:1",
    "shared/base/c.ts:1",
    "shared/base/d.ts:1",
    "shared/base/e.ts:1",
    "shared/base/f.ts:1",
  ]);
});

Deno.test("badFiles() finds drawers, barrels, other names and missing headers", () => {
  const header = "// What this is,\n// and why.\n";
  const sources = tree({
    "server/utils.ts": `${header}const a = 1;`,
    "server/camelCase.ts": `${header}const a = 1;`,
    "server/bare.ts": "const a = 1;",
    "server/endless.ts": "// More.\n".repeat(16),
    "server/barrel.ts": `${header}export { a } from "./a.ts";`,
    "server/good_file.ts": `/// <reference lib="webworker" />\n${header}const a = 1;`,
    "tests/some_test.ts": "const a = 1;",
  });
  assert.deepEqual(found(badFiles(sources)), [
    "server/utils.ts:1",
    "server/camelCase.ts:1",
    "server/bare.ts:1",
    "server/endless.ts:1",
    "server/barrel.ts:1",
  ]);
});

Deno.test("undocumentedExports() finds silent and default exports", () => {
  const sources = tree({
    "server/a.ts": "export function a() {}",
    "server/b.ts": "/** Says it. */\nexport function b() {}",
    "server/c.ts": "function c() {}\nexport default c;",
    "server/d.ts": "/** D. */\nexport default function d() {}",
    "server/e.ts": "export class E {}",
    "tests/f.ts": "export function f() {}",
  });
  assert.deepEqual(found(undocumentedExports(sources)), [
    "server/a.ts:1",
    "server/c.ts:2",
    "server/d.ts:2",
    "server/e.ts:1",
  ]);
});

Deno.test("upwardImports() keeps the order of the engine's subjects", () => {
  const sources = tree({
    "server/engine/names/a.ts": 'import "../files/b.ts";',
    "server/engine/files/b.ts": 'import "../names/a.ts";',
    "server/backup/c.ts": 'import "../apps/cli/d.ts";',
  });
  assert.deepEqual(found(upwardImports(sources)), [
    "server/engine/names/a.ts:1",
    "server/backup/c.ts:1",
  ]);
});

Deno.test("uncontrolledEffects() finds timers, randomness and I/O that bypass the simulator", () => {
  const text = [
    'import { createHash } from "node:crypto"; await import("otpauth"); Deno.openSync("a");',
    'import { setImmediate as turn } from "node:timers/promises";',
    'import { hash, randomBytes } from "node:crypto";',
    'import fs from "node:fs"; fs.statfsSync("a"); fs.writeFileSync("a", "");',
    "await Deno.connectTls({});",
    'await import("yaml");',
  ].join("\n");
  const sources = tree({ "server/engine/files/a.ts": text, "server/platform/net/a.ts": text });
  assert.deepEqual(uncontrolledEffects(sources).map(({ line }) => line), [2, 3, 4, 5, 6]);
});

Deno.test("machineDependence() finds measurements and short timeouts in the gate only", () => {
  const elapsed = "assert.ok(performance.now() - startedAt < 20);";
  const sources = tree({
    "tests/a_test.ts": `${elapsed}\nprocess.cpuUsage();\nDeno.memoryUsage();`,
    "tests/b_test.ts": "AbortSignal.timeout(5_000);\nAbortSignal.timeout(60_000);",
    "tests/c_test.ts": `import "./sim/world/simulate.ts";\n${elapsed}`,
    "tests/soak/d_test.ts": elapsed,
  });
  assert.deepEqual(found(machineDependence(sources)), [
    ...[1, 2, 3].map((line) => `tests/a_test.ts:${line}`),
    "tests/b_test.ts:1",
  ]);
});
