// Finds the files in a folder that each author recently replaced, renamed or deleted. New files
// have lost nothing and are skipped, so that a large import does not slow down every later scan.

import { decodeEntry, type FileEntry } from "../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import {
  type Amount,
  type Counted,
  extensionOf,
  Losses,
  lossesOf,
  type MassChange,
  noAmount,
  type Overwrite,
  Repositories,
  sumOf,
} from "../../../../shared/jobs/undo/mass_change.ts";
import type { Named } from "../../../../shared/jobs/undo/past_state.ts";
import { type ChangedScanPorts, countFiles, scanChanged } from "../../names/changed_scan.ts";

/** What a scan has found in a folder. */
export interface FolderCount {
  /** Its files, with those that were renamed or deleted in the counted time. */
  readonly folder: Amount;
  readonly authors: ReadonlyMap<string | null, AuthorCount>;
}

/** What a scan has found about one author. */
export interface AuthorCount {
  /** All losses, including those that the work of git or restic explains for now. */
  readonly lost: Amount;
  readonly change: MassChange | undefined;
  /** An even sample of their changes. A file that was replaced twice has two. */
  readonly overwrites: readonly Overwrite[];
  /** How many changes each of those samples stands for. */
  readonly stride: number;
  /** Finds when they created their first file with each extension. This reads all new files. */
  readonly readFirstCreated: () => Promise<ReadonlyMap<string, number>>;
}

interface LossQuery extends Counted {
  readonly folder: string;
  readonly signal: AbortSignal | undefined;
}

const [overwritesMax, extensionsMax] = [2_048, 256];

/** Counts the losses of a folder. @throws as scanCatalog() */
export async function countLosses(ports: ChangedScanPorts, query: LossQuery): Promise<FolderCount> {
  const { folder: prefix, signal, ...counted } = query;
  const repositories = await readRepositories(ports, query);
  const tallies = new Map<string | null, AuthorTally>();
  const tallyOf = (by: string | null = null) => {
    const tally = tallies.get(by) ?? new AuthorTally();
    tallies.set(by, tally);
    return tally;
  };
  let [changed, changedNow] = [noAmount, noAmount];
  const revised = { prefix, since: counted.from, skipsNew: true, signal };
  for await (const page of scanChanged(ports, revised)) {
    for (const { key: { name }, value } of page) {
      const entry = decodeEntry(value);
      const losses = readLosses(ports, { name, entry }, counted);
      const file = entry.current;
      const bytes = losses[0]?.bytes ?? file?.size;
      if (bytes === undefined || name.endsWith("/")) continue;
      changed = sumOf(changed, { files: 1, bytes });
      if (file) changedNow = sumOf(changedNow, { files: 1, bytes: file.size });
      for (const [by, own] of Map.groupBy(losses, ({ by }) => by)) {
        tallyOf(by).add(own, repositories);
      }
    }
  }
  // Count the folder's files after the scan. Otherwise a file deleted during the scan would count
  // twice, which inflates the folder's size and delays the detection of a mass change.
  const { files, bytes } = await countFiles(ports, { prefix, signal });
  const folder = sumOf(changed, {
    files: Math.max(0, files - changedNow.files),
    bytes: Math.max(0, bytes - changedNow.bytes),
  });
  const authors = new Map<string | null, AuthorCount>();
  for (const [by, tally] of tallies) {
    authors.set(by, {
      ...tally.count(),
      readFirstCreated: () => readFirstCreated(ports, { ...query, by }),
    });
  }
  return { folder, authors };
}

async function readRepositories(
  ports: ChangedScanPorts,
  { folder, from, signal }: LossQuery,
): Promise<Repositories> {
  const repositories = new Repositories(from);
  const read = async (range: { readonly prefix: string; readonly skipsNew?: boolean }) => {
    for await (const page of scanChanged(ports, { ...range, since: repositories.from, signal })) {
      for (const { key: { name }, value } of page) {
        if (repositories.needs(name, value.stamp[0])) {
          repositories.add({ name, entry: decodeEntry(value) });
        }
      }
    }
  };
  await read({ prefix: folder, skipsNew: true });
  for (const prefix of repositories.pruneFolders) await read({ prefix });
  return repositories;
}

async function readFirstCreated(
  ports: ChangedScanPorts,
  { folder: prefix, signal, by, ...counted }: LossQuery & { readonly by: string | null },
): Promise<Map<string, number>> {
  const times = new Map<string, number>();
  for await (const page of scanChanged(ports, { prefix, since: counted.from, signal })) {
    for (const { key: { name }, value } of page) {
      const entry = decodeEntry(value);
      const [state] = entry.current && !name.endsWith("/") ? timelineOf(entry) : [];
      if (!state || state.isRoutine || (state.by ?? null) !== by) continue;
      if (!counted.counts(by, state.from) || lossesOf({ name, entry }, counted).length > 0) {
        continue;
      }
      const known = times.get(extensionOf(name));
      if (known === undefined ? times.size < extensionsMax : state.from < known) {
        times.set(extensionOf(name), state.from);
      }
    }
  }
  return times;
}

/**
 * Lists a file's overwrites, deletions and renames. A rename has two steps: it writes the new name,
 * then deletes the old one. It is listed with the time of the first step, because a restore to a
 * time between the steps would leave the file under both names.
 */
export function readLosses(
  { catalog }: ChangedScanPorts,
  named: Named,
  counted: Counted,
): Overwrite[] {
  const entryAt = (name: string): FileEntry => decodeEntry(catalog.getAny(fileKey(name))?.value);
  return lossesOf(named, counted, entryAt).map((loss) => {
    if (loss.renamedTo === undefined) return loss;
    const arrival = timelineOf(entryAt(loss.renamedTo))
      .find(({ other, from }) => other === named.name && from <= loss.at);
    return arrival && counted.counts(loss.by ?? null, arrival.from)
      ? { ...loss, at: arrival.from }
      : loss;
  });
}

/** Adds up one author's changes in bounded memory. */
class AuthorTally {
  readonly #losses = new Losses();
  #lost = noAmount;
  #overwrites: Overwrite[] = [];
  #seen = 0;
  #stride = 1;

  /** Adds the losses of one name, which counts once. */
  add(losses: readonly Overwrite[], repositories: Repositories): void {
    this.#lost = sumOf(this.#lost, { files: 1, bytes: losses[0]?.bytes ?? 0 });
    const unexplained = losses.filter((loss) => !repositories.explains(loss.name, loss));
    const [first] = unexplained;
    if (first !== undefined) this.#losses.add(first);
    for (const loss of unexplained) {
      if (this.#seen++ % this.#stride === 0) this.#overwrites.push(loss);
      if (this.#overwrites.length < overwritesMax) continue;
      this.#overwrites = this.#overwrites.filter((_, at) => at % 2 === 0);
      this.#stride *= 2;
    }
  }

  count(): Omit<AuthorCount, "readFirstCreated"> {
    return {
      lost: this.#lost,
      change: this.#losses.total(),
      stride: this.#stride,
      overwrites: this.#overwrites,
    };
  }
}
