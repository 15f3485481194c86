// Rewrites a bundled script's imports of built-in modules, so that they load on first use. Few
// commands and worker threads use them, and loading them is a quarter of a short command's work.

/** A pattern in bundled scripts, and a function that returns the replacement for each match. */
export type Change = readonly [RegExp, (match: string, ...groups: string[]) => string];

const builtin = (name: string): string => `globalThis.process.getBuiltinModule("node:${name}")`;

/** The changes, for a script as the bundler writes it. */
export const lazyBuiltins: readonly Change[] = [
  [
    /import \{ createRequire as (\w+) \} from "node:module";\s+var __require = \1.*/g,
    () => `var __require = (name) => ${builtin("module")}.createRequire(import.meta.url)(name);`,
  ],
  // Importing node:process makes Node.js open all standard streams, which a launcher never uses.
  [/import (process\d*) from "node:process";/g, (_, name) => `var ${name} = globalThis.process;`],
  // A default import becomes a Proxy, so scripts can read its exports but not list or replace them.
  [
    /import (\w+) from "node:(fs|crypto)";/g,
    (_, name, module) =>
      `var ${name} = new Proxy({}, { get: (_, key) => ${builtin(module)}[key] });`,
  ],
  // Only functions can be wrapped, so an import with a class or a constant is left unchanged.
  [
    /import \{ ((?:(?:\w+Sync|isatty)(?: as \w+)?,? )+)\} from "node:(fs|tty|child_process)";/g,
    (_, list, module) =>
      list.trim().split(", ").map((entry) => {
        const [name, alias = name] = entry.split(" as ");
        return `function ${alias}(...args) { return ${builtin(module)}.${name}(...args); }`;
      }).join("\n"),
  ],
];

/** Applies them to a script. */
export function withLazyBuiltins(script: string): string {
  return lazyBuiltins.reduce((text, [pattern, replace]) => text.replace(pattern, replace), script);
}
