// The plan of a storage policy in words, for the dashboard and the command line alike.

import { formatSize } from "../base/units.ts";
import { counted, listed, percent } from "../base/words.ts";
import { formWords } from "../upkeep/policies/form.ts";
import type { Outlook, PolicyPlan } from "../upkeep/health/policy_plan.ts";
import type { VotersState, Writing } from "../upkeep/policies/writing.ts";

/** More zones than this are not named one by one. */
const zonesNamed = 4;

/** What a policy is for. */
export function placeWords(folder: string): string {
  return folder === "" ? "the whole pool" : folder;
}

/** The state of a policy whose erasure code needs more nodes than the pool has. */
export function missingNodesWords(nodesMissing: number): string {
  return `needs ${counted(nodesMissing, "more node")}; until then, files may be stored as copies`;
}

/** Each fact of a plan, with its value now and after the change. */
export function planRows({ before, after }: Pick<PolicyPlan, "before" | "after">): string[][] {
  const row = (
    label: string,
    words: (outlook: Outlook) => string,
  ) => [label, words(before), words(after)];
  return [
    row("stored as", formWords),
    row("disk space per GB of files", ({ cost }) => `${Number(cost.toFixed(2))} GB`),
    row("pool capacity", ({ room }) => formatSize(room)),
    ...(before.limitedBy ?? after.limitedBy) === null
      ? []
      : [row("limiting node", ({ limitedBy }) => limitedBy ?? "-")],
    row("node failures that the data survives", failWords),
    row("zone failure that the data survives", zoneWords),
    ...writingRows([before.writing, after.writing]),
  ];
}

/** What may fail while reads and writes continue, with a column for each state. */
export function writingRows(states: readonly Writing[]): string[][] {
  return [
    ["voters per file name", ...states.map(({ voters }) => String(voters))],
    ["node failures that requests tolerate", ...states.map(failWords)],
    ["zone failures that requests tolerate", ...states.map(writingZoneWords)],
  ];
}

/** What an operator should know beside the rows. */
export function votersRemarks(state: VotersState): string[] {
  const { count, whyNotFive, pending, waitsFor, offline } = state;
  return [
    ...offline.length === 0
      ? []
      : [`Already offline, which reduces fault tolerance: ${listed(offline)}`],
    ...whyNotFive === null ? [] : [
      count === 5
        ? `Five voters are set, but ${whyNotFive}`
        : `More voters are not possible: ${whyNotFive}`,
    ],
    ...pending.length === 0 ? [] : [
      waitsFor.length === 0
        ? `The change takes effect shortly, when ${listed(pending)} can vote again`
        : `The change is not in effect yet: the new voters are waiting for ${listed(waitsFor)}. ` +
          "See skyring health",
    ],
  ];
}

function writingZoneWords({ zonesMayFail, zonesNeeded, zonesMayFailTogether }: Writing): string {
  const all = zonesMayFail.length + zonesNeeded.length;
  if (zonesMayFail.length === 0) return all === 1 ? "none (one zone)" : "none";
  if (zonesMayFailTogether.length === all) return "any two";
  const one = zonesNeeded.length === 0
    ? "any one"
    : zonesNeeded.length > zonesNamed
    ? `one of ${zonesMayFail.length} zones`
    : `not ${listed(zonesNeeded, "or")}`;
  const { length } = zonesMayFailTogether;
  if (length === 0) return one;
  const named = length > zonesNamed ? `${length} zones` : listed(zonesMayFailTogether);
  return `${one}; together ${length === 2 ? named : `any two of ${named}`}`;
}

/** How many nodes may fail. */
export function failWords({ nodesMayFail }: Pick<Outlook, "nodesMayFail">): string {
  return nodesMayFail === 0 ? "none" : `any ${nodesMayFail}`;
}

/** Which zone may fail. */
export function zoneWords({ zones }: Outlook): string {
  const [safe, needed] = [
    zones.filter(({ lost }) => lost === 0),
    zones.filter(({ lost }) => lost > 0),
  ];
  if (safe.length === 0) return zones.length === 1 ? "none (one zone)" : "none";
  if (needed.length === 0) return "any one";
  if (needed.length > zonesNamed) return `${safe.length} of ${zones.length}`;
  const named = needed.map(({ zone, lost }) => `${zone} (${percent(lost)} lost)`);
  return `not ${listed(named, "or")}`;
}

/** What is to convert. */
export function storedWords({ stored }: Pick<PolicyPlan, "stored">): string {
  const { files, bytes, diskBefore, diskAfter, isComplete } = stored;
  if (files === 0) {
    return isComplete ? "No stored files need conversion." : "Not all stored files were counted.";
  }
  return `To convert: ${isComplete ? "" : "at least "}${counted(files, "file")} (${
    formatSize(bytes)
  }). ` +
    `On the disks: ${formatSize(diskBefore)} now, ${formatSize(diskAfter)} afterwards` +
    `${files > 1 ? ", or less if the files share blocks" : ""}.`;
}

/** What a pool of copies would gain by a code. */
export function gainWords({ before, after }: Pick<PolicyPlan, "before" | "after">): string {
  return `With the erasure code ${formWords(after)}, this pool would hold ${
    formatSize(after.room)
  } ` +
    `instead of ${formatSize(before.room)}, and any ${
      counted(after.nodesMayFail, "node")
    } could still fail without data loss.`;
}
