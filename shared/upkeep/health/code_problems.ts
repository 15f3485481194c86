// Problems of erasure codes that no repair can end: a pool that has fewer members than a code has
// shards, and a zone that has more shards of a block than the code can lose.

import { capital, counted, listed, percent } from "../../base/words.ts";
import { evenZoneCopies } from "../../cluster/ring/fair_shares.ts";
import { formText, nodesOfForm } from "../policies/form.ts";
import type { CodeFacts, MemberFacts } from "./facts.ts";
import { shareOf } from "./layout.ts";
import { type Problem, problem } from "./problem.ts";
import { isFull } from "./room.ts";
import { namesOf, type Survey, verbFor } from "./survey.ts";
import { withZoneNames } from "../../cluster/membership/zone_names.ts";
import { links, orAccept, tools } from "./remedy.ts";
import { switchAdvice } from "./zones_first.ts";

/** Folders in one sentence. */
const namedMax = 3;

/** Codes of policies or of single files for which the pool has become too small. */
export function narrowProblems({ codes, members, copies }: Survey): Problem[] {
  const [widest] = codes.filter((code) => nodesOfForm(code) > members.length)
    .sort((one, other) => nodesOfForm(other) - nodesOfForm(one));
  const narrow = copies?.narrow;
  const needed = Math.max(widest ? nodesOfForm(widest) : 0, narrow?.nodes ?? 0);
  if (needed <= members.length) return [];
  const add = `Add ${counted(needed - members.length, "more node")}`;
  if (widest === undefined) {
    return [problem("code_too_wide", {
      message:
        `${counted(narrow?.blocks ?? 0, "block", "uses")} an erasure code that needs ${needed} ` +
        `nodes, but the pool has ${members.length}. The affected files can survive fewer node ` +
        "failures than intended.",
      action: [`${add}, or convert the files with `, tools.policy, "."],
    })];
  }
  const spare = members.length - widest.need;
  // A policy may be all that there is, as after the restore of a backup into a small pool.
  const stored = narrow === undefined
    ? ""
    : `existing files ${spare < 0 ? "cannot be read" : "are lost if any node fails"}, and `;
  const state = spare > 0
    ? `the affected files can survive the loss of only ${counted(spare, "node")}`
    : `${stored}new files are stored as copies`;
  return [problem("code_too_wide", {
    message: `Erasure code ${formText(widest)}${usedIn(widest)} needs ${nodesOfForm(widest)} ` +
      `nodes, but the pool has ${members.length}. ${capital(state)}.`,
    action: spare < 0 && narrow !== undefined
      ? "Restart the removed nodes with their original disks."
      : [`${add}, or choose a smaller code with `, tools.policy, "."],
  })];
}

/** Zones whose loss leaves fewer than k shards of some blocks. */
export function codeZoneProblems({ codes, members, pendingSwitch }: Survey): Problem[] {
  const zones = Map.groupBy(members, ({ zone }) => zone);
  // Other problems say enough of a single zone, and of a pool that is too small.
  const fitting = codes.filter((code) => zones.size > 1 && nodesOfForm(code) <= members.length);
  const full = members.filter(isFull);
  return [...zones].flatMap(([zone, nodes]) => {
    const ids = new Set(nodes.map(({ id }) => id));
    const [worst] = fitting.map((code) => {
      const lost = code.layout.owners.filter((group) =>
        group.nodes.filter((id) => ids.has(id)).length >= code.replicas
      );
      return { code, share: shareOf(lost) };
    }).sort((one, other) => other.share - one.share);
    const place = withZoneNames(`zone ${zone}`, nodes);
    if (worst === undefined || worst.share === 0) {
      const code = full.length > 0 && fitting.find((code) => takesStandIns(zone, { code, zones }));
      return !code ? [] : [problem("zone_breaks_code", {
        nodes,
        message: `${describeCode(code)}, but ${place} may store more than that, because ` +
          `${namesOf(full)} ${verbFor(full, ["is", "are"])} full. If that zone fails, the ` +
          "affected files are lost.",
        link: links.capacities,
        action: [
          `Enlarge ${namesOf(full)}, start a node on another machine, or delete files.`,
          orAccept,
        ],
      })];
    }
    return [problem("zone_breaks_code", {
      nodes,
      message: `${describeCode(worst.code)}, but ${place} stores more than that for ` +
        `${percent(worst.share)} of the blocks. If that zone fails, the affected files are lost.`,
      action:
        pendingSwitch && evenZoneCopies(members, nodesOfForm(worst.code)) < worst.code.replicas
          ? [switchAdvice(pendingSwitch), orAccept]
          : [
            `Add nodes outside of ${place}, or choose another code with `,
            tools.policy,
            ".",
            orAccept,
          ],
    })];
  });
}

/** Whether the shards of full nodes have too few safe places, and this zone can take too many. */
function takesStandIns(
  zone: string,
  { code, zones }: {
    readonly code: CodeFacts;
    readonly zones: ReadonlyMap<string, readonly MemberFacts[]>;
  },
): boolean {
  const takersIn = (nodes: readonly MemberFacts[] = []): number =>
    nodes.filter((node) => !isFull(node)).length;
  const safePlaces = [...zones.values()]
    .reduce((sum, nodes) => sum + Math.min(takersIn(nodes), code.replicas - 1), 0);
  return safePlaces < nodesOfForm(code) && takersIn(zones.get(zone)) >= code.replicas;
}

function describeCode(code: CodeFacts): string {
  return `Erasure code ${formText(code)}${usedIn(code)} can lose ` +
    `${counted(code.replicas - 1, "shard")} per block`;
}

function usedIn({ folders }: CodeFacts): string {
  if (folders.includes("")) return ", the pool's default,";
  const named = folders.length > namedMax ? [...folders.slice(0, namedMax), "others"] : folders;
  return `, used in ${listed(named)},`;
}
