// Checks that the clients' histories are linearizable, and prints the shortest one that is not.

import assert from "node:assert/strict";
import type { Asked, Histories } from "./name_clients.ts";
import type { Question } from "./name_history.ts";
import { judgeHistory } from "./order_search.ts";
import { shortestHistory } from "./shortest_history.ts";

/** @returns the number of names with each result @throws if any history is impossible */
export function judge({ names, lies }: Histories): Map<string, number> {
  const results = new Map<string, number>();
  for (const lie of lies) console.log(`  LIE ${lie}`);
  for (const [name, history] of names) {
    const { result, searched } = judgeHistory(history);
    results.set(result, (results.get(result) ?? 0) + 1);
    if (result === "linearizable") continue;
    console.log(`  ${result.toUpperCase()} ${name}, ${history.length} answers, ${searched} places`);
    if (result === "undecided") continue;
    const shown = new Set(shortestHistory(history).map(({ id }) => id));
    for (const asked of history.filter(({ id }) => shown.has(id))) {
      console.log(`    ${lineOf(asked)}`);
    }
  }
  console.log(`  names: ${listed(results)}`);
  assert.deepEqual([lies.length, results.get("violation") ?? 0], [0, 0]);
  assert.ok((results.get("linearizable") ?? 0) > 0, "no history could be judged");
  return results;
}

function lineOf({ id, question, answer, start, end, node, note }: Asked): string {
  const time = `${Math.round(start)}-${answer.kind === "unknown" ? "?" : Math.round(end)} ms`;
  const saw = answer.kind === "saw" ? ` ${short(answer.state)}` : "";
  return `${time}  ${node}  #${id} ${textOf(question)} -> ${answer.kind}${saw} (${note})`;
}

function textOf(question: Question): string {
  if (question.kind === "get") return "get";
  const { condition } = question;
  const demand = condition?.kind === "tag" ? ` if ${short(condition.tag)}` : " if nothing";
  const tag = question.kind === "put" ? ` ${short(question.tag)}` : "";
  return `${question.kind}${tag}${condition === undefined ? "" : demand}`;
}

const short = (tag: string | null) => tag === null ? "nothing" : `...${tag.slice(-6)}`;

export const listed = (counts: ReadonlyMap<string, number>) =>
  [...counts].toSorted().map(([what, count]) => `${count} ${what}`).join(", ");
