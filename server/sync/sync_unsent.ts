// Keeps `sync` from sending what the lists of unsent_list.ts name. It still brings what the pool
// has under such a name.

import { bare, foldersAbove, lastSegment, outermostIn } from "../../shared/base/paths.ts";
import type { Hold, Step } from "../../shared/sync/sides.ts";
import { type SyncPlan, unknownToPool } from "../../shared/sync/sync_plan.ts";
import { someOf } from "../command/question.ts";
import { ignoreFileName } from "../transfer/local/ignore_rules.ts";
import { patternSources, shortenLists } from "../transfer/local/pattern_changes.ts";
import {
  formerPatternFinder,
  listFaultAbove,
  type UnsentList,
  whyUnsent,
} from "../transfer/local/unsent_list.ts";
import type { Survey } from "./sync_survey.ts";

/** The largest ignore file that may be downloaded into the disk space that sync keeps free. */
const smallBytesMax = 65_536;
const localDeeds: ReadonlySet<Step["deed"]> = new Set(
  ["pull", "keep both", "delete here", "move here", "respell", "set aside"] as const,
);

/**
 * The steps after which other names may be ignored, by their name, each with the folders concerned.
 * Such a step changes an ignore file, or renames a folder that patterns may name.
 */
export function patternChanges(
  steps: readonly Step[],
  { here, left }: Survey,
): Map<string, string[]> {
  const folderOf = (name: string) => name.slice(0, -ignoreFileName.length);
  const linked = [...here.values(), ...left]
    .filter(({ inner }) => lastSegment(inner) === ignoreFileName)
    .flatMap(({ inner, path }) =>
      patternSources(path).slice(1).map((source) => ({ source, folder: folderOf(inner) }))
    );
  const changes = new Map<string, string[]>();
  for (const { deed, name, from = name } of steps.filter(({ deed }) => localDeeds.has(deed))) {
    const folders = [name, from].flatMap((each) => [
      ...lastSegment(each) === ignoreFileName ? [folderOf(each)] : [],
      ...deed === "respell" || deed === "set aside" ? [`${bare(each)}/`] : [],
      ...linked.filter(({ source }) => source === lastSegment(each)).map(({ folder }) => folder),
    ]);
    if (folders.length > 0) changes.set(name, folders);
  }
  return changes;
}

/** Whether a step downloads an ignore file, and must therefore precede all uploads. */
export function bringsPatterns({ deed, name }: Step, { here }: Survey): boolean {
  return ["pull", "keep both", "move here"].includes(deed) &&
    lastSegment(name) === ignoreFileName &&
    !foldersAbove(name).some((folder) => here.has(bare(folder)));
}

/** Whether a download may use the disk's reserve, because uploads wait for its patterns. */
export function isSmallIgnoreFile(name: string, size = 0): boolean {
  return lastSegment(name) === ignoreFileName && size <= smallBytesMax;
}

/** Turns the upload of each new file into a fault while a pattern above it is unusable. */
export function withoutUnfiltered(plan: SyncPlan, { rules, there }: Survey): SyncPlan {
  const faults = plan.steps.flatMap(({ deed, name }) => {
    const why = deed === "push" && !there.has(name) ? rules.faultAbove(name) : undefined;
    return why === undefined ? [] : [{ name, why }];
  });
  const names = new Set(faults.map(({ name }) => name));
  const steps = plan.steps.filter(({ deed, name }) => deed !== "push" || !names.has(name));
  return { ...plan, steps, faults: [...plan.faults, ...faults] };
}

/** Holds what must not be sent, and shortens the lists. `remarks` tell what stays here. */
export function holdUnsent(survey: Survey): Pick<Survey, "held" | "remarks"> {
  const { here, rules, unsent } = survey;
  const remarks = [...survey.remarks];
  // A synced ignore file that matches its own name is still updated from the pool, and never sent.
  const spared = [...here.keys()]
    .filter((name) => lastSegment(name) === ignoreFileName && rules.lists(name));
  if (unsent.length + spared.length === 0) return { held: survey.held, remarks };
  const unknown = unknownToPool(survey);
  const withheld = new Map<string, Hold>();
  for (const name of spared) if (unknown.has(name)) withheld.set(name, {});
  const listed = new Map(
    unsent.flatMap((list) => list.names.map((name) => [list.above + name, list] as const)),
  );
  const findPattern = formerPatternFinder(unsent);
  const shown = new Map<string, UnsentList>();
  for (const name of unknown) {
    const fault = listFaultAbove(unsent, name);
    if (fault !== undefined && outermostIn(name, withheld) === undefined) {
      withheld.set(bare(name), { why: fault, isFault: true });
    }
    const named = outermostIn(name, listed) ?? "";
    // An edit of a synced file is not new, and must reach the pool although a pattern matches it.
    const matched = listed.has(named) || survey.common.has(name) ? undefined : findPattern(name);
    const { top, list } = matched ?? { top: named, list: listed.get(named) };
    if (list === undefined || outermostIn(name, withheld) !== undefined) continue;
    const why = `the pool has different content, and the local file was ${whyUnsent(list)}`;
    withheld.set(bare(name), { why });
    shown.set(top, list);
  }
  for (const [list, names] of Map.groupBy([...shown.keys()].sort(), (name) => shown.get(name))) {
    if (list !== undefined) remarks.push(`not sent: ${someOf(names)}: ${whyUnsent(list)}`);
  }
  // What was synced before it was ignored, and has not changed, has nothing to hide.
  const topsOf = (names: readonly string[]) =>
    new Set(names.flatMap((name) => outermostIn(name, listed) ?? []));
  const formerly = [...survey.common].flatMap(([name, { wasIgnored }]) => wasIgnored ? [name] : []);
  const released = topsOf(formerly).difference(topsOf([...unknown, ...survey.held.keys()]));
  const inPool = topsOf([...survey.there.keys()]);
  remarks.push(...shortenLists({ ...survey, released, inPool }));
  const others = [...survey.held].filter(([name]) => outermostIn(name, withheld) === undefined);
  return { held: new Map([...others, ...withheld]), remarks };
}
