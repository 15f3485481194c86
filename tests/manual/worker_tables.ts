// The workers and their conditions, as the source declares them. No single node starts them all.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type Condition, requirements } from "../../shared/upkeep/worker_conditions.ts";
import { conditionsWith, troubles } from "../worker_conditions.ts";
import { root } from "./pages.ts";

export interface DeclaredWorker {
  readonly name: string;
  readonly needs: readonly Condition[];
  /** Its file, relative to server/engine/. */
  readonly path: string;
}

/** Matches `name: "x", needs: [...]`, and `name: "x", needs,` for a constant of that file. */
const declaration = /\bname: "([^"]+)",\s+(?:\/\/.*\s+)*needs(?:: \[([^\]]*)\])?,/g;
const constant = /^const needs = \[([^\]]*)\]/m;

/** All workers, sorted by name. */
export function declaredWorkers(): DeclaredWorker[] {
  const engine = join(root, "server/engine");
  return readdirSync(engine, { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".ts"))
    .flatMap((path) => {
      const text = readFileSync(join(engine, path), "utf8");
      return [...text.matchAll(declaration)].map(([, name = "", inline]) => {
        const list = inline ?? constant.exec(text)?.[1];
        assert.ok(list !== undefined, `${path} must list the conditions of "${name}"`);
        return { name, needs: (list.match(/\w+/g) ?? []) as Condition[], path };
      });
    })
    .toSorted((one, other) => one.name < other.name ? -1 : 1);
}

/** The name, requirements and reason of each condition. */
export function conditionRows(): string[][] {
  const reasons = new Map<string, string | undefined>(
    Object.entries(troubles).map(([trouble, name]) => {
      return [name, conditionsWith((one) => one === trouble).missing([name])?.reason];
    }),
  );
  const names = new Set([...reasons.keys(), ...Object.keys(requirements)] as Condition[]);
  for (const { needs } of declaredWorkers()) {
    for (const name of needs) assert.ok(names.has(name), `no trouble makes ${name} false`);
  }
  return [...names].map((
    name,
  ) => [asCode([name]), asCode(requirements[name] ?? []), reasons.get(name) ?? "-"]);
}

/** The content of a table's cell. */
export function asCode(names: readonly string[]): string {
  return names.map((name) => `\`${name}\``).join(", ") || "-";
}
