// Recognizes a deletion and a new file as a move. A move sends no bytes, keeps the file's versions
// and links, and does not count as a deletion. Identity decides before content: pairing two equal
// files crosswise would attach one file's links to the other.

import { isPrivate, kindOf } from "../files/file_attributes.ts";
import { isMass } from "./mass_deletion.ts";
import { bare, foldersAbove, isFolder, lastSegment } from "../base/paths.ts";
import { type Deed, type FileIdentity, isSameIdentity, type Sides, type Step } from "./sides.ts";

type SidesWithCids = Sides & { readonly cids: ReadonlyMap<string, readonly string[]> };

/** The same steps, with a move in the place of each such pair. */
export function pairMoves(steps: readonly Step[], sides: SidesWithCids): Step[] {
  const { here, there, common, cids } = sides;
  const files = (deed: Deed) => steps.filter((step) => step.deed === deed && !isFolder(step.name));
  const offer = (step: Step, cid: string | undefined, id: string | undefined): Offer[] => {
    const file = here.get(step.name) ?? there.get(step.name);
    if (file === undefined) return [];
    const { inode } = here.get(step.name) ?? common.get(step.name) ?? {};
    return [{ step, id, inode, content: `${kindOf(file)} ${cid}`, isEmpty: file.size === 0 }];
  };
  // Moves come before deletions, so nothing that is deleted later may lie in their way.
  const isFree = (name: string) =>
    !here.has(name) && !here.has(`${name}/`) &&
    !foldersAbove(name).some((folder) => here.has(bare(folder)));
  const local: Candidates = {
    deed: "move there",
    gone: files("delete there").flatMap((step) => {
      const base = common.get(step.name);
      return offer(step, base?.hash ?? base?.cid, diskIdOf(base));
    }),
    come: files("push").filter(({ name }) => !there.has(name)).flatMap((step) =>
      cids.get(step.name)?.flatMap((cid) => offer(step, cid, diskIdOf(here.get(step.name)))) ?? []
    ),
  };
  const remote: Candidates = {
    deed: "move here",
    gone: files("delete here")
      .flatMap((step) => offer(step, common.get(step.name)?.cid, common.get(step.name)?.id)),
    come: files("pull").filter(({ name }) => isFree(name))
      .flatMap((step) => offer(step, there.get(step.name)?.cid, there.get(step.name)?.id)),
  };
  const certain = paired(local, byIdentity, steps);
  const edited = editedMoves(withoutMoved(steps, certain), sides);
  const moves = [
    ...certain,
    ...paired(local, byContent, withoutMoved(steps, [...certain, ...edited])),
    ...paired(remote, [...byIdentity, ...byContent], steps),
  ];
  const all = [...moves, ...movedMarks(steps, { moves, sides }), ...edited];
  return [...withoutMoved(steps, all), ...all];
}

function withoutMoved(steps: readonly Step[], moves: readonly Step[]): Step[] {
  const moved = new Set(moves.flatMap(({ name, from }) => [name, from]));
  return steps.filter(({ name }) => !moved.has(name));
}

/** Ransomware renames and rewrites most files. That still counts as a mass deletion. */
function editedMoves(steps: readonly Step[], { here, there, common, unplanned }: Sides): Step[] {
  const files = steps.filter(({ name }) => !isFolder(name));
  const gone = files.filter(({ deed }) => deed === "delete there");
  const byInode = new Map(gone.map(({ name }) => [common.get(name)?.inode, name]));
  const moves = files.flatMap(({ deed, name }): Step[] => {
    const local = deed === "push" && !there.has(name) ? here.get(name) : undefined;
    const from = local && byInode.get(local.inode);
    if (!local || from === undefined || !isSameIdentity(local, common.get(from))) return [];
    byInode.delete(local.inode);
    return [{ deed: "move edited", name, from }];
  });
  return isMass(moves.length, common.size + (unplanned?.files ?? 0)) ? [] : moves;
}

/**
 * A disk without permissions does not show that a folder is private. If it is renamed there, its
 * mark follows its files, so that it stays private for the others.
 */
function movedMarks(
  steps: readonly Step[],
  { moves, sides: { here, there, common } }: { moves: readonly Step[]; sides: Sides },
): Step[] {
  const marks = new Set(
    steps.filter(({ deed, name }) =>
      deed === "delete there" && isFolder(name) && isPrivate(there.get(name) ?? {}) &&
      !isPrivate(common.get(name) ?? {})
    ).map(({ name }) => name),
  );
  const taken = new Set(steps.map(({ name }) => name));
  return moves.flatMap(({ deed, name, from = "" }) =>
    foldersAbove(from).flatMap((old): Step[] => {
      const rest = from.slice(old.length);
      const folder = name.endsWith(`/${rest}`) ? name.slice(0, -rest.length) : "";
      const isFree = here.has(folder) && !there.has(folder) && !taken.has(folder);
      if (deed !== "move there" || !isFree || !marks.delete(old)) return [];
      taken.add(folder);
      return [{ deed, name: folder, from: old }];
    })
  );
}

/** A deleted or new file that may be one end of a move. */
interface Offer {
  readonly step: Step;
  /** The file's identity on the side where it may have moved, if that is known. */
  readonly id: string | undefined;
  readonly inode: number | undefined;
  readonly content: string;
  readonly isEmpty: boolean;
}

interface Candidates {
  readonly deed: Deed;
  readonly gone: readonly Offer[];
  readonly come: readonly Offer[];
}

/** What two files must have in common besides their content; undefined if it does not apply. */
type Criterion = (offer: Offer) => string | undefined;

const baseNameOf: Criterion = ({ step: { name } }) => lastSegment(name);

/** Hard links share an identity, so their names break the tie. */
const byIdentity: readonly Criterion[] = [
  (offer) => offer.id && `${offer.id} ${baseNameOf(offer)}`,
  ({ id }) => id,
];

/** All empty files have the same content, so they must also have the same base name. */
const byContent: readonly Criterion[] = [
  baseNameOf,
  ({ isEmpty, inode }) => isEmpty || !inode ? undefined : String(inode),
  ({ isEmpty }) => isEmpty ? undefined : "",
];

/** Inodes are reused, so one identifies a file only together with its creation time. */
function diskIdOf({ inode, born }: FileIdentity = {}): string | undefined {
  return inode && born ? `${inode} ${born}` : undefined;
}

/** Pairs files of equal content by each criterion in turn. Only those in `steps` are considered. */
function paired(
  { deed, gone, come }: Candidates,
  criteria: readonly Criterion[],
  steps: readonly Step[],
): Step[] {
  const unpaired = new Set(steps);
  const moves: Step[] = [];
  for (const criterion of criteria) {
    const isOpen = (offer: Offer) => unpaired.has(offer.step) && criterion(offer) !== undefined;
    const keyOf = (offer: Offer) => `${offer.content} ${criterion(offer)}`;
    const sources = Map.groupBy(gone.filter(isOpen).reverse(), keyOf);
    for (const target of come) {
      const source = isOpen(target) ? sources.get(keyOf(target))?.pop() : undefined;
      if (source === undefined) continue;
      unpaired.delete(source.step);
      unpaired.delete(target.step);
      moves.push({ deed, name: target.step.name, from: source.step.name });
    }
  }
  return moves;
}
