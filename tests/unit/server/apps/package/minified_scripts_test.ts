// minify() has no parser, so a real one checks its output for all code that the programs contain.

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import ts from "../../../../packages/typescript.ts";
import { checkout } from "../../../../../server/apps/package/bundled_folder.ts";
import { minify } from "../../../../../server/apps/package/minify.ts";
import { inFolder } from "../../../../temp_folder.ts";

/** Lists the nodes of a script's syntax tree in order, with everything that gives them meaning. */
function flatten(script: string): string[] {
  const file = ts.createSourceFile("script.js", script, {
    languageVersion: ts.ScriptTarget.Latest,
    jsDocParsingMode: ts.JSDocParsingMode.ParseNone,
  });
  assert.deepEqual(file.parseDiagnostics.map(({ messageText }) => messageText), []);
  const nodes: string[] = [];
  const visit = (node: ts.Node): void => {
    const declared = node.flags & ts.NodeFlags.BlockScoped;
    nodes.push(`${ts.SyntaxKind[node.kind]} ${declared} ${node.operator ?? ""} ${textOf(node)}`);
    node.forEachChild(visit);
    nodes.push("end");
  };
  file.forEachChild(visit);
  return nodes;
}

function textOf(node: ts.Node): string {
  // A tag such as String.raw sees escape sequences as they were written.
  if (ts.isTaggedTemplateExpression(node)) {
    const { head = node.template, templateSpans = [] } = node.template;
    return [head, ...templateSpans.map(({ literal }) => literal)].map((one) => one.rawText).join();
  }
  if (!ts.isRegularExpressionLiteral(node)) return node.text ?? "";
  return node.text.replace(
    /\\u(?!00[0-7])([0-9a-f]{4})|\\./gi,
    (escape, code) => code ? String.fromCharCode(parseInt(code, 16)) : escape,
  );
}

/** @returns the number of nodes that were compared */
function assertSameTree(script: string, minified: string): number {
  const expected = flatten(script);
  const actual = flatten(minified);
  const at = expected.findIndex((node, index) => node !== actual[index]);
  const around = (nodes: string[]) => nodes.slice(Math.max(0, at - 20), at + 20);
  if (at >= 0) assert.deepEqual(around(actual), around(expected));
  assert.equal(actual.length, expected.length);
  return expected.length / 2;
}

Deno.test("the comparison of syntax trees notices a change of meaning", () => {
  const changes = [
    ["String.raw`é`", "String.raw`\\u00e9`"],
    ["if (a) / x/.test(b);", "if(a)/x/.test(b);"],
    ["a + ++b", "a+++b"],
    ["() => { return\na }", "()=>{return a}"],
    ["`a  ${b}`", "`a ${b}`"],
  ];
  for (const [script, changed] of changes) {
    assert.throws(() => assertSameTree(script, changed), assert.AssertionError, script);
  }
});

Deno.test("minify() keeps the syntax tree of every program and worker", () =>
  inFolder(async (folder) => {
    const entries = readdirSync(join(checkout, "server"), { recursive: true })
      .filter((path) => /(main|_worker)\.ts$/.test(path) && !/package.\w+\.ts$/.test(path))
      .map((path) => join("server", path));
    const flags = ["--quiet", "--platform=deno", "--code-splitting", `--outdir=${folder}`];
    const args = ["bundle", ...flags, ...entries];
    const built = await new Deno.Command(Deno.execPath(), { args, cwd: checkout }).output();
    assert.ok(built.success, new TextDecoder().decode(built.stderr));
    let compared = 0;
    for (const path of readdirSync(folder, { recursive: true })) {
      if (!path.endsWith(".js")) continue;
      const script = await Deno.readTextFile(join(folder, path));
      compared += assertSameTree(script, minify(script));
    }
    assert.ok(compared > 500_000, `${compared} nodes`);
  }));
