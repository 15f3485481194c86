// The version rises whenever a message or a stored format changes. formats.json has a fingerprint
// of the code that defines them for each version. Comments, layout and imports do not count.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import ts from "typescript";
import { protocolOldest, version } from "../../shared/base/version.ts";
import { checkout } from "../e2e/node_child.ts";
import { needing } from "../gate/needs.ts";
import { parseSource, readTree, type Source } from "../gate/source_tree.ts";
import fingerprints from "./formats.json" with { type: "json" };
import { lastRelease, succeed } from "./releases.ts";

const formatName =
  /_(messages?|codec|record|format)\.ts$|\/(version|speech|identity|node_report)\.ts$/;
const encoder = /from "(cborg|[^"]*\/byte_writer\.ts)"/;

/** Whole files that encode something, and the tables that other files declare. */
function formatsIn({ path, text, tree }: Source): readonly ts.Statement[] {
  if (!/^(shared|server\/(platform|engine))\//.test(path)) return [];
  const code = tree.statements.filter((statement) => !ts.isImportDeclaration(statement));
  if (formatName.test(path) || encoder.test(text)) return code;
  return code.filter((statement) => /^export const \w+Migrations\b/.test(statement.getText(tree)));
}

function tokensOf(node: ts.Node, tree: ts.SourceFile): string[] {
  if (ts.isJSDoc(node) || node.kind === ts.SyntaxKind.CommaToken) return [];
  const children = node.getChildren(tree);
  return children.length === 0
    ? [node.getText(tree)]
    : children.flatMap((one) => tokensOf(one, tree));
}

function fingerprintOf(sources: readonly Source[]): string {
  const parts = sources.flatMap((source) =>
    formatsIn(source).map((statement) => tokensOf(statement, source.tree).join(" "))
  );
  return createHash("sha256").update(parts.sort().join("\n")).digest("hex").slice(0, 16);
}

const isHigher = (one: string, other: string) =>
  one.localeCompare(other, "en", { numeric: true }) > 0;

Deno.test("the version has risen with the last change of a message or a stored format", () => {
  const entries = Object.entries(fingerprints);
  const found = fingerprintOf(readTree(checkout));
  assert.deepEqual(
    entries.at(-1),
    [version, found],
    "The code of a message or a stored format has changed. Raise the version in " +
      "shared/base/version.ts and package.json, and add a line with it and the new fingerprint " +
      "to tests/release/formats.json. Never change a line there: that version may be released.",
  );
  const versions = [lastRelease.version, ...entries.map(([each]) => each)];
  for (const [at, each] of versions.slice(1).entries()) {
    assert.ok(at === 0 && each === versions[0] || isHigher(each, versions[at] ?? ""), each);
  }
});

Deno.test("the fingerprint changes with a field or a column, and not with a comment", () => {
  const of = (path: string, text: string) => fingerprintOf([parseSource(path, text)]);
  const message = (text: string) => of("shared/a/a_message.ts", text);
  assert.equal(message("const a = { b };"), message("/** Why. */\nconst a = {\n  b, // so\n};"));
  assert.notEqual(message("const a = { b };"), message("const a = { b, c };"));
  const table = (sql: string) =>
    of("server/engine/a/a.ts", `export const aMigrations = ["${sql}"];`);
  assert.notEqual(table("CREATE TABLE a (b)"), table("CREATE TABLE a (b, c)"));
});

Deno.test({
  ...needing(["git"], "this program still speaks the protocol of the last release"),
  async fn() {
    const path = `${lastRelease.commit}:shared/base/version.ts`;
    const text = await succeed("git", ["show", path], { cwd: checkout });
    assert.ok(protocolOldest <= Number(/protocolVersion = (\d+)/.exec(text)?.[1]));
    assert.ok(text.includes(`version = "${lastRelease.version}"`));
  },
});
