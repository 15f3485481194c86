// Most disks of macOS and Windows take `Notes` and `notes` as one name, and the pool does not. If
// one side has only changed the capitals of a name, the other follows. Two names that are really
// different are left alone, because each would replace or swallow the other.

import { bare, foldersAboveAll, outermostIn } from "../base/paths.ts";
import type { Hold, Sides, Step } from "./sides.ts";

/** Names to leave alone in this round, and local names that get the pool's capitals. */
export interface CaseClashes {
  readonly held: ReadonlyMap<string, Hold>;
  readonly steps: readonly Step[];
}

/** The form in which a disk that ignores capitals compares a name. */
export function foldCase(name: string): string {
  // One character at a time, because disks do not take ß for SS, but do take ς for σ.
  return name.normalize("NFC").toLowerCase().replace(/[^\0-\x7f]/gu, (character) => {
    const upper = character.toUpperCase();
    return upper.length === character.length ? upper.toLowerCase() : character;
  });
}

/** Why one of two names is left alone. */
export function clashWith(other: string): string {
  return `this file system cannot distinguish it from ${other}; rename one of them`;
}

/** Compares the spellings of all names. `followsPool` takes back a local change of capitals. */
export function findCaseClashes(
  sides: Sides & { readonly ignoresCase: (name: string) => boolean },
  { followsPool = false } = {},
): CaseClashes {
  const spellingsOf = (side: ReadonlyMap<string, unknown>) => {
    const names = [...side.keys()].filter(sides.ignoresCase);
    const all = new Set([...names, ...foldersAboveAll(names)].map(bare));
    return Map.groupBy([...all].sort(), foldCase);
  };
  const [onDisk, inCommon] = [spellingsOf(sides.here), spellingsOf(sides.common)];
  const held = new Map<string, Hold>();
  const steps: Step[] = [];
  const isFree = (name: string) =>
    (outermostIn(name, held) ?? outermostIn(name, sides.held)) === undefined;
  // A folder comes before what lies in it.
  const groups = [...spellingsOf(sides.there)].sort(([one], [other]) => one.length - other.length);
  for (const [folded, spellings] of groups) {
    const [local, ...moreLocal] = onDisk.get(folded) ?? [];
    const [first, ...others] = spellings.filter(isFree);
    if (first === undefined || moreLocal.length > 0) continue;
    if (others.length === 0 && (local === undefined || local === first)) continue;
    const known = (followsPool ? onDisk : inCommon).get(folded) ?? [];
    if (others.length === 0 && local !== undefined && known.length === 1) {
      if (known[0] === first || !isFree(local)) continue;
      if (known[0] === local) {
        steps.push({ deed: "respell", name: first, from: local });
        held.set(local, {}).set(first, {});
        continue;
      }
    }
    const remote = [first, ...others];
    const kept = local ?? remote.find((name) => known.includes(name)) ?? first;
    if (!remote.includes(kept)) held.set(kept, {});
    for (const name of remote) {
      if (name !== kept) held.set(name, { why: clashWith(kept), isFault: true });
    }
  }
  return { held, steps };
}
