// A catalog can learn that a file has left its old name before it receives the new name. Until
// then, the file is in no listing, and nothing references its blocks.
//
// Catching up with the other nodes closes that gap for earlier renames. This watch closes it for
// those that arrive later, so start it before catching up.

import { isRefusal } from "../../../shared/base/errors.ts";
import type { RecordKey } from "../../../shared/cluster/consensus/value.ts";
import { decodeEntry } from "../../../shared/files/file_entry.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import { hasFile, type NameState } from "../../../shared/files/timeline.ts";
import type { CatalogEntry } from "../../../shared/names/catalog_entry.ts";
import { forEachConcurrent } from "../../platform/work/semaphore.ts";
import type { Catalog, CatalogChange } from "./catalog.ts";

export interface RenameTargetPorts {
  readonly catalog: Pick<Catalog, "onChange" | "getAny" | "whenCached">;
  /** Reads a record from a quorum into the catalog. */
  readonly fetchRecord: (key: RecordKey) => Promise<{ readonly stale: boolean }>;
}

/** A file that has left the name `from`, which had it since the time `since`. */
interface Departure {
  readonly from: string;
  readonly to: string;
  readonly since: number;
}

const readsAtOnce = 32;
/** A fetched target may have been renamed again, and more renames arrive during each round. */
const roundsMax = 16;

/** Collects the renames that reach the catalog until it is disposed. */
export class RenameTargets implements Disposable {
  readonly #ports: RenameTargetPorts;
  readonly #listener: Disposable;
  readonly #departures: Departure[] = [];

  constructor(ports: RenameTargetPorts) {
    this.#ports = ports;
    this.#listener = ports.catalog.onChange((changes) => {
      for (const change of changes) this.#departures.push(...departuresIn(change));
    });
  }

  /** Fetches the new names that the catalog lacks. @returns false if some may still be missing */
  async fetch(): Promise<boolean> {
    const { catalog, fetchRecord } = this.#ports;
    let isComplete = true;
    for (let round = 0; round < roundsMax && isComplete && this.#departures.length > 0; round++) {
      await forEachConcurrent(this.#departures.splice(0), readsAtOnce, async (departure) => {
        const key = fileKey(departure.to);
        const target = await catalog.whenCached(() => catalog.getAny(key));
        if (!isComplete || hasArrived(target, departure)) return;
        try {
          if ((await fetchRecord(key)).stale) isComplete = false;
        } catch (error) {
          if (!isRefusal(error)) throw error;
          isComplete = false;
        }
      });
    }
    return isComplete && this.#departures.length === 0;
  }

  [Symbol.dispose](): void {
    this.#listener[Symbol.dispose]();
  }
}

/** The names to which a record's files, or their trash, have moved. */
export function newNamesIn(entry: CatalogEntry): string[] {
  return statesOf(entry).flatMap((state) =>
    hasFile(state) ? [] : state.other ?? state.keptAt ?? []
  );
}

function departuresIn({ entry, before }: CatalogChange): Departure[] {
  const states = statesOf(entry);
  return states.flatMap((state, index) => {
    const to = hasFile(state) ? undefined : state.other;
    if (to === undefined || state.from < (statesOf(before)[0]?.from ?? 0)) return [];
    return [{ from: entry.key.name, to, since: (states[index + 1] ?? state).from }];
  });
}

function hasArrived(target: CatalogEntry | undefined, { from, since }: Departure): boolean {
  return statesOf(target)
    .some((state) =>
      hasFile(state) && !state.isCopy && state.other === from && state.from >= since
    );
}

function statesOf(entry: CatalogEntry | undefined): readonly NameState[] {
  return entry?.key.kind === "file" ? decodeEntry(entry.value).timeline ?? [] : [];
}
