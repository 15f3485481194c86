// Inspects the destination of a move that is being undone: first for other people's work that would
// move too, and afterwards for moved content that is still readable there.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { counted } from "../../../../shared/base/words.ts";
import type { FileEntry } from "../../../../shared/files/file_entry.ts";
import { isArrival } from "../../../../shared/files/move_leftovers.ts";
import { shortCid } from "../../../../shared/files/renames.ts";
import { hasFile, type NameState } from "../../../../shared/files/timeline.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import { may } from "../../../../shared/access/people/rights.ts";
import { isFolder, parentOf } from "../../../../shared/base/paths.ts";
import { entriesAt, type NamePorts, type Pair } from "../bulk/work.ts";
import { authorOf } from "../../access/people/guarded_pool.ts";
import type { CheckPorts } from "./operation_kind.ts";
import { entryOf } from "../../files/file_records.ts";
import { authorName } from "../../../../shared/jobs/undo/authors.ts";

/** A moved file or folder. */
export interface Destination extends Pair {
  /** When the move began, in ms since the epoch. */
  readonly since: number;
  /** True if the undo takes the whole folder, rather than only the files that the move brought. */
  readonly isWhole: boolean;
}

interface AffectedFile {
  readonly name: string;
  readonly origin: string;
  readonly entry: FileEntry;
  /** The entry in the destination path's history that records the move, if there is one. */
  readonly arrival: NameState | undefined;
  /** The history entries of the destination path that follow the move, newest first. */
  readonly later: readonly NameState[];
}

const namesShownMax = 10;

/**
 * Refuses an undo that would take other people's work to a different parent folder, which may have
 * different readers.
 * @throws {SkyringError} conflict, with `data.obstacles` and `data.hasLaterWork`
 */
export async function assertNoLaterWork(
  { names, ports: { caller } }: CheckPorts,
  destinations: readonly Destination[],
): Promise<void> {
  const obstacles: string[] = [];
  let count = 0;
  for (const destination of destinations) {
    if (parentOf(destination.from) === parentOf(destination.to)) continue;
    for await (const { name, origin, entry, later } of affectedFiles(names, destination)) {
      if (!destination.isWhole && !later.every(hasFile)) continue;
      const work = later.find((state) => hasFile(state) && state.by !== authorOf(caller));
      if (work === undefined) continue;
      count++;
      // Name only existing files in the error. A deleted file may belong to a previous folder with
      // the same path, which the caller may have no permission to read.
      if (entry.current && may(caller, "list", name) && obstacles.length < namesShownMax) {
        obstacles.push(`${name} (${authorName(work.by ?? "an admin")}) moves to ${origin}`);
      }
    }
  }
  if (count === 0) return;
  const summary = `${counted(count, "file")} that others added or edited since would move too, ` +
    "which may change who can read their work";
  const data = { obstacles: [summary, ...obstacles], hasLaterWork: true };
  throw new SkyringError("conflict", `Cannot undo without confirmation: ${summary}`, { data });
}

/** Describes what an undo has left readable at the destination; undefined if there is nothing. */
export async function describeLeftovers(
  { names, ports: { caller } }: CheckPorts,
  destinations: readonly Destination[],
): Promise<string | undefined> {
  let [count, place] = [0, ""];
  for (const destination of destinations) {
    const parent = parentOf(destination.to);
    for await (const { origin, entry, arrival, later } of affectedFiles(names, destination)) {
      const moved = new Set([arrival?.content, ...contentsOf(entryOf(names, origin))]);
      for (const state of timelineOf(entry)) {
        // Do not report content that another user uploaded directly to the destination. That user
        // chose to share it with the destination's readers, so the move did not expose it.
        if (state.other === undefined && state.by !== authorOf(caller)) moved.delete(state.content);
      }
      const { other = origin } = arrival && later.findLast((state) => !hasFile(state)) || {};
      const isRenamed = other !== origin && other.startsWith(parent) &&
        entryOf(names, other).current;
      if (!isRenamed && !contentsOf(entry).some((content) => moved.has(content))) continue;
      count++;
      place = destinations.length === 1 && isFolder(destination.to) && !isRenamed
        ? destination.to
        : parent;
    }
  }
  if (count === 0) return undefined;
  return `The undo is incomplete: ${counted(count, "file", "is")} still readable in ` +
    `${place || "the top folder"}. Check its files, earlier versions and trash. The folder's ` +
    "owner or an admin can purge copies that are not locked";
}

function contentsOf({ current, expiring, objectVersions }: FileEntry): string[] {
  const kept = objectVersions.filter((item) => item.kind === "file");
  return [...current ? [current] : [], ...expiring, ...kept].map(({ cid }) => shortCid(cid));
}

async function* affectedFiles(
  names: NamePorts,
  { from, to, since, isWhole }: Destination,
): AsyncGenerator<AffectedFile> {
  for await (const [name, entry] of entriesAt(names, to)) {
    if (isFolder(name) || entry.changedAt < since) continue;
    const origin = from + name.slice(to.length);
    const states = timelineOf(entry).filter((state) => state.from >= since);
    const at = states.findIndex((state) => isArrival(state) && state.other === origin);
    if (at === -1 && !isWhole) continue;
    const later = at === -1 ? states : states.slice(0, at);
    yield { name, origin, entry, arrival: states[at], later };
  }
}
