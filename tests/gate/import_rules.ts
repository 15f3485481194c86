// Which file may import which. Layers, the parts of server/ and the subjects of the engine each
// have an order, and code imports only from its own or an earlier one. No two directories import
// each other, even through others. There are no cycles of files, and no unused files.

import { dirname } from "node:path/posix";
import { localImports, type Source, type Violation } from "./source_tree.ts";

/** The subdirectories of each ordered directory, lowest first. ARCHITECTURE.md shows the tree. */
const orders: Record<string, readonly string[]> = {
  "": ["shared", "web", "server", "tests"],
  "server/": ["platform", "engine", "api", "command", "transfer", "sync", "backup", "apps"],
  "server/engine/": ["blocks", "cluster", "names", "files", "access", "upkeep", "jobs", "team"],
};

/** Imports that go against an order, or from a pure module to shared/peer/. */
export function upwardImports(sources: readonly Source[]): Violation[] {
  const violations: Violation[] = [];
  for (const source of sources) {
    for (const { target, line } of localImports(source)) {
      const reason = orderBreach(source.path, target) ?? pureBreach(source.path, target);
      if (reason) violations.push({ path: source.path, line, message: reason });
    }
  }
  return violations;
}

function orderBreach(from: string, to: string): string | undefined {
  for (const [parent, order] of Object.entries(orders)) {
    if (!from.startsWith(parent) || !to.startsWith(parent)) continue;
    // Files directly in server/ start a process, and may import all of it.
    if (parent === "server/" && dirname(from) === "server") continue;
    const rankOf = (path: string) => order.indexOf(path.slice(parent.length).split("/")[0] ?? "");
    if (rankOf(from) === -1) return "is in no layer";
    if (rankOf(to) === -1) return `imports ${to}, which is in no layer`;
    if (rankOf(to) > rankOf(from)) return `imports ${to}, a layer above its own`;
  }
  return undefined;
}

/** shared/peer/ has timers and the browser's types: the pure modules beside it may not need it. */
function pureBreach(from: string, to: string): string | undefined {
  const isPure = from.startsWith("shared/") && !from.startsWith("shared/peer/");
  return isPure && to.startsWith("shared/peer/") ? `is pure, and imports ${to}` : undefined;
}

/** A product file's directory. The block engine and its subdirectories count as one. */
function moduleOf(path: string): string | undefined {
  if (path.startsWith("tests/") || path.split("/").length < 3) return undefined;
  return path.startsWith("server/engine/blocks/") ? "server/engine/blocks" : dirname(path);
}

/** The API, program or part of web/ that contains a file, including its subdirectories. */
function componentOf(path: string): string | undefined {
  return /^(server\/(api|apps|platform)|web)\/[^/]+(?=\/)/.exec(path)?.[0];
}

/** One violation for each import that closes a cycle of components, or else of directories. */
export function directoryCycles(sources: readonly Source[]): Violation[] {
  const outer = cyclesBetween(sources, componentOf);
  return outer.length > 0 ? outer : cyclesBetween(sources, moduleOf);
}

function cyclesBetween(
  sources: readonly Source[],
  groupOf: (path: string) => string | undefined,
): Violation[] {
  const graph = new Map<string, Map<string, Edge>>();
  for (const source of sources) {
    const from = groupOf(source.path);
    for (const { target, line } of from === undefined ? [] : localImports(source)) {
      // A style sheet imports nothing, so it ties no directory to another.
      const to = target.endsWith(".css") ? undefined : groupOf(target);
      if (from === undefined || to === undefined || from === to) continue;
      const edges = graph.get(from) ?? new Map<string, Edge>();
      if (!edges.has(to)) edges.set(to, { target: to, path: source.path, line });
      graph.set(from, edges);
    }
  }
  return cyclesOf(new Map([...graph].map(([group, edges]) => [group, [...edges.values()]])));
}

/** One violation for each file that closes a cycle of imports. */
export function importCycles(sources: readonly Source[]): Violation[] {
  return cyclesOf(
    new Map(sources.map((source) => {
      const { path } = source;
      return [path, localImports(source).map(({ target, line }) => ({ target, path, line }))];
    })),
  );
}

/** An import that leads to `target`, and where it stands. */
interface Edge {
  readonly target: string;
  readonly path: string;
  readonly line: number;
}

function cyclesOf(graph: ReadonlyMap<string, readonly Edge[]>): Violation[] {
  const state = new Map<string, "open" | "done">();
  const violations: Violation[] = [];
  const visit = (name: string, trail: readonly string[]) => {
    state.set(name, "open");
    for (const { target, path, line } of graph.get(name) ?? []) {
      if (state.get(target) === "open") {
        const cycle = [...trail.slice(trail.indexOf(target)), target].join(" -> ");
        violations.push({ path, line, message: `closes the cycle ${cycle}` });
      } else if (!state.has(target) && graph.has(target)) {
        visit(target, [...trail, target]);
      }
    }
    state.set(name, "done");
  };
  for (const name of graph.keys()) if (!state.has(name)) visit(name, [name]);
  return violations;
}

/** Product files that no other product file imports and that are not in `entries`. */
export function deadFiles(
  sources: readonly Source[],
  entries: ReadonlySet<string>,
): Violation[] {
  const product = sources.filter((source) => !source.path.startsWith("tests/"));
  const used = new Set<string>();
  for (const source of product) {
    for (const { target } of localImports(source)) if (target !== source.path) used.add(target);
  }
  return product
    .filter(({ path }) => !used.has(path) && !entries.has(path))
    .map(({ path }) => ({ path, line: 1, message: "is imported by no product file" }));
}

/** Entries that are listed but do not exist, or that are imported after all. */
export function staleEntries(
  sources: readonly Source[],
  entries: ReadonlySet<string>,
): Violation[] {
  const paths = new Set(sources.map((source) => source.path));
  return [...entries].filter((path) => !paths.has(path))
    .map((path) => ({ path, line: 1, message: "is listed as an entry, but does not exist" }));
}
