// Keeps simulated code from reaching a clock, randomness, a socket or the disk in a way that the
// simulator cannot control. A named import from a built-in module is bound to the real function.

import { basename } from "node:path";
import ts from "../packages/typescript.ts";
import { lazyModules } from "../sim/world/lazy_modules.ts";
import type { Source, Violation } from "./source_tree.ts";

const simulatedCode = [
  /^server\/(engine|sync|backup|platform\/disk|transfer\/local)\//,
  /^server\/api\/(dashboard|dav|links|rest|s3)\//,
  /^server\/platform\/net\/admission\/group_keys\.ts/,
  /^web\/client\//,
];
/** These never run in the simulator. */
const exempt =
  /^server\/(engine\/access\/https\/|.*\/libheif\.ts|platform\/disk\/direct_worker\.ts)/;
/** The names that may not be imported from each built-in module. */
const forbiddenImports: Record<string, RegExp> = {
  "node:crypto": /^(random|generate|scrypt$|pbkdf2$|hkdf$)/,
  // rmSync() removes only SQLite's derived files, which the simulated disk does not track.
  "node:fs": /^(?!(constants|existsSync|rmSync|openSync|readSync|closeSync)$)/,
  "node:net": /^(?!isIP)/,
  "node:zlib": /^(?!crc32$|constants$|\w+Sync$)/,
};
const forbiddenModules =
  /^node:(timers|fs\/promises|https?|tls|dgram|dns|child_process|worker_threads|perf_hooks)/;
/** The same for members of the runtime's objects. */
const forbiddenMembers: Record<string, RegExp> = {
  Deno: /^(connect\w|listen|serve|resolveDns|Command|create$|createSync|memoryUsage)/,
  fs: /^(?!(constants|open|read|readSync|closeSync|statfsSync)$)/,
  nodeCrypto: /^(?!scrypt$)/,
  process: /^(hrtime|uptime|cpuUsage|memoryUsage)$/,
};

/** Uses of the runtime that would make a simulated run depend on more than its seed. */
export function uncontrolledEffects(sources: readonly Source[]): Violation[] {
  const violations: Violation[] = [];
  for (const { path, tree } of sources) {
    if (!simulatedCode.some((code) => code.test(path)) || exempt.test(path)) continue;
    const visit = (node: ts.Node): void => {
      if (ts.isImportDeclaration(node) && node.importClause?.isTypeOnly) return;
      if (!isUncontrolled(node)) return ts.forEachChild(node, visit);
      const line = tree.getLineAndCharacterOfPosition(node.getStart()).line + 1;
      const message = `uses ${node.getText()}; see docs/internals/simulator.md`;
      violations.push({ path, line, message });
    };
    visit(tree);
  }
  return violations;
}

function isUncontrolled(node: ts.Node): boolean {
  const textOf = (literal?: ts.Node) => literal?.getText().slice(1, -1) ?? "";
  const matches = (table: Record<string, RegExp>, key: string, name: string) =>
    Object.hasOwn(table, key) && table[key].test(name);
  if (ts.isImportDeclaration(node)) return forbiddenModules.test(textOf(node.moduleSpecifier));
  if (ts.isImportSpecifier(node) && !node.isTypeOnly) {
    const module = textOf(node.parent.parent.parent.moduleSpecifier);
    return matches(forbiddenImports, module, (node.propertyName ?? node.name).text);
  }
  if (ts.isPropertyAccessExpression(node) && ts.isIdentifier(node.expression)) {
    return matches(forbiddenMembers, node.expression.text, node.name.text);
  }
  return ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword &&
    !lazyModules.some((name) => basename(name) === basename(textOf(node.arguments[0])));
}
