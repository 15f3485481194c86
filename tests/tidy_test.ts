// The style that a machine can see, held over the whole tree. The rules and their own tests lie
// in tests/gate/; the order of layers is told in ARCHITECTURE.md.

import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import {
  deadFiles,
  directoryCycles,
  importCycles,
  staleEntries,
  upwardImports,
} from "./gate/import_rules.ts";
import { deadExports, missingExports } from "./gate/export_rules.ts";
import {
  badFiles,
  emptyCatches,
  impureCore,
  longFunctions,
  oversizeFiles,
  spreadLiterals,
  undocumentedExports,
} from "./gate/shape_rules.ts";
import { readTree, type Violation } from "./gate/source_tree.ts";
import { entryPoints } from "./gate/entry_points.ts";
import { uncontrolledEffects } from "./gate/effect_rules.ts";
import { machineDependence } from "./gate/timing_rules.ts";
import { migrations, oldReleases } from "./gate/release_rules.ts";
import { oldestPeerVersion } from "../shared/base/version.ts";

const sources = readTree(fileURLToPath(new URL("..", import.meta.url)));
/** The attackers of SECURITY.md, each with the prevented attacks and the names of their tests. */
const threats: Record<string, Record<string, string[]>> = JSON.parse(
  await Deno.readTextFile(new URL("threats.json", import.meta.url)),
);
const security = await Deno.readTextFile(new URL("../SECURITY.md", import.meta.url));

Deno.test("the tree imports only downwards", () => holds(upwardImports(sources)));
Deno.test("the sync engine uses neither flags nor a terminal", () =>
  holds(
    sources.filter(({ path, text }) =>
      path.startsWith("server/sync/") && /\b(Command|CliArguments|Terminal)\b/.test(text)
    ).map(({ path }) => ({ path, line: 1, message: "must use SyncContext instead" })),
  ));
Deno.test("only the sources of trusted time turn a number into one", () => {
  const casts = /\bas ?(Trusted|Strict)Time\b/;
  const casting = sources.filter(({ path, text }) =>
    !path.startsWith("tests/") && casts.test(text)
  );
  assert.deepEqual(casting.map(({ path }) => path).sort(), [
    "server/apps/node/engines/node_catalog.ts",
    "server/engine/cluster/consensus/trusted_clock.ts",
    "shared/base/trusted_time.ts",
    "shared/cluster/consensus/clock.ts",
    "shared/cluster/consensus/consensus_core.ts",
  ]);
});
Deno.test("no script serializes parsed HTML, in which older browsers unescape users' text", () =>
  holds(
    sources.filter(({ path, text }) =>
      path.startsWith("web/") &&
      /\.(inner|outer)HTML\b(?! =\s)|XMLSerializer|\.getHTML\(/.test(text)
    ).map(({ path }) => ({ path, line: 1, message: "must move or clone the nodes instead" })),
  ));
Deno.test("the tree has no import cycles", () => holds(importCycles(sources)));
Deno.test("no two directories import each other", () => holds(directoryCycles(sources)));
Deno.test("the tree has no dead files", () => holds(deadFiles(sources, entryPoints)));
Deno.test("the tree has no dead exports", () => holds(deadExports(sources, entryPoints)));
Deno.test("every imported name is exported", () => holds(missingExports(sources)));
Deno.test("the list of entry points is true", () => holds(staleEntries(sources, entryPoints)));
Deno.test("files and lines keep to their sizes", () => holds(oversizeFiles(sources)));
Deno.test("functions fit a screen", () => holds(longFunctions(sources)));
Deno.test("no catch is empty", () => holds(emptyCatches(sources)));
Deno.test("no object literal is spread", () => holds(spreadLiterals(sources)));
Deno.test("the pure modules of shared have neither clock, randomness nor I/O", () =>
  holds(impureCore(sources)));
Deno.test("simulated code has only effects that the simulator controls", () =>
  holds(uncontrolledEffects(sources)));
Deno.test("tests of the gate do not measure their machine", () =>
  holds(machineDependence(sources)));
Deno.test("files have a header and a name of their own", () => holds(badFiles(sources)));
Deno.test("only formats and migrations name a release before the previous one", () =>
  holds(oldReleases(sources, { previous: oldestPeerVersion, allowed: migrations })));
Deno.test("exports say what they do", () => holds(undocumentedExports(sources)));

Deno.test("tests import fast-check only through tests/property.ts, which fixes its seed", () => {
  const importers = sources.filter(({ text }) => /^import .*\/fast_check\.ts"/m.test(text));
  assert.deepEqual(importers.map(({ path }) => path), ["tests/property.ts"]);
});

Deno.test("every test that the threat model names is there", () => {
  const attackers = [...security.matchAll(/^### (.*)$/gm)].map(([, attacker]) => attacker);
  assert.deepEqual(Object.keys(threats), attackers);
  const names = Object.values(threats).flatMap((attacks) => Object.values(attacks).flat());
  assert.ok(names.length > 30, `${names.length} names`);
  const tests = sources.filter(({ path }) => path.endsWith("_test.ts")).map(({ text }) => text);
  assert.deepEqual(names.filter((name) => !tests.some((text) => text.includes(name))), []);
});

function holds(violations: readonly Violation[]): void {
  const lines = violations.map(({ path, line, message }) => `${path}:${line} ${message}`);
  assert.deepEqual(lines, []);
}
