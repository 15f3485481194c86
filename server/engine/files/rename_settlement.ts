// Finishes or cancels the renames that a request finds in a file's record. Any node can do this,
// any number of times. Only the node that began a rename can commit it (atomic_rename.ts).
//
// Invariant: a target keeps its receipt until the source has been cleared. So if a source is still
// marked, and its target has no receipt, the rename has not committed.

import { compareBallots } from "../../../shared/cluster/consensus/ballot.ts";
import type { Value } from "../../../shared/cluster/consensus/value.ts";
import {
  decodeCurrent,
  decodeEntry,
  encodeEntry,
  type FileEntry,
  markIn,
  noEntry,
} from "../../../shared/files/file_entry.ts";
import { fileKey, type FileRecord } from "../../../shared/files/file_record.ts";
import type { RenameMark, RenameReceipt } from "../../../shared/files/rename_marks.ts";
import { asCopy, clearSource } from "../../../shared/jobs/folders/cleared_source.ts";
import type { Catalog } from "../names/catalog.ts";
import type { RecordRead, RecordWrite } from "../names/records.ts";
import type { HistoryChange } from "./entry_edits.ts";
import { changeRecord, readRecord } from "./file_records.ts";
import { requireCurrent } from "./pool_reads.ts";
import { isRefusal, SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import type { PoolPorts } from "./pool_ports.ts";

type Change = (name: string, change: HistoryChange) => Promise<RecordWrite>;

/** A write lets a running rename finish for about a second, and then cancels it. */
const patienceMs = [10, 30, 100, 300, 600];

/**
 * Whether a catalog shows that the file in this record has moved, so that listings must omit it.
 */
export function hasLeft(catalog: Pick<Catalog, "getAny">, body: Uint8Array): boolean {
  const mark = markIn(body);
  return mark !== undefined && !mark.keepsCopy &&
    hasCommitted(mark, catalog.getAny(fileKey(mark.to))?.value);
}

/** The file that listings show for a record: a committed rename counts as already cleared. */
export function listedFile(
  catalog: Pick<Catalog, "getAny">,
  { name, body }: { readonly name: string; readonly body: Uint8Array },
): FileRecord | undefined {
  const [file, mark] = [decodeCurrent(body), markIn(body)];
  if (file === undefined || mark === undefined) return file;
  const target = catalog.getAny(fileKey(mark.to))?.value;
  if (!hasCommitted(mark, target)) return file;
  return mark.keepsCopy ? asCopy(file, { name, mark, target: decodeEntry(target) }) : undefined;
}

/** Reports a failure at a rename's other name under `name`, since the other name may be private. */
export function underName<Result>(name: string, work: Promise<Result>): Promise<Result> {
  return work.catch((error) => {
    if (!isRefusal(error) || !error.retriable || (error.data["name"] ?? name) === name) throw error;
    const text =
      `Cannot complete the request for file ${name}: its last rename cannot be confirmed now`;
    throw new SkyringError(error.code, text, { data: { name }, retriable: true });
  });
}

function hasCommitted({ id }: RenameMark, target: Value | undefined): boolean {
  return decodeEntry(target).receipt?.id === id;
}

/** Settles renames. Its methods throw as those of Pool. */
export class RenameSettlement {
  readonly #ports: PoolPorts;
  readonly #change: Change;

  constructor(ports: PoolPorts, change: Change) {
    this.#ports = ports;
    this.#change = change;
  }

  /** Reads a record from a quorum. A mark in the result belongs to an uncommitted rename. */
  async read(name: string): Promise<RecordRead> {
    for (let uncommitted: string | undefined;;) {
      // The second read rules out that the rename finished, and its receipt was dropped, in
      // between.
      const read = await readRecord(this.#ports, name);
      const mark = read.value && markIn(read.value.body);
      if (mark === undefined || mark.id === uncommitted || read.stale) return read;
      const target = await undefinedIf(
        "no_quorum",
        underName(name, readRecord(this.#ports, mark.to)),
      );
      if (hasCommitted(mark, target?.last)) await this.clear(name, mark, decodeEntry(target?.last));
      else if (target?.stale !== false) return { ...read, stale: true };
      else uncommitted = mark.id;
    }
  }

  /** Whether this node's catalog already shows that a receipt's source has been cleared. */
  isCleared({ id, from, version }: RenameReceipt): boolean {
    const source = this.#ports.catalog.getAny(fileKey(from))?.value;
    return source !== undefined && compareBallots(source.version, version) > 0 &&
      markIn(source.body)?.id !== id;
  }

  /** Settles the rename from or to a name, so that its record can be changed. */
  async settle(name: string, entry: FileEntry): Promise<void> {
    const { mark, receipt } = entry;
    if (mark !== undefined) {
      for (const pauseMs of patienceMs) {
        await this.#ports.clock.sleep(pauseMs);
        if (decodeEntry((await this.read(name)).value).mark?.id !== mark.id) return;
      }
      await this.cancel(name, mark);
    } else if (receipt !== undefined) {
      const { value, stale } = await readRecord(this.#ports, receipt.from);
      requireCurrent({ name, stale });
      const { mark: left } = decodeEntry(value);
      if (left?.id === receipt.id) await this.clear(receipt.from, left, entry);
    }
  }

  /**
   * Cancels a rename by raising its target's version. One that has committed is finished instead.
   */
  async cancel(name: string, mark: RenameMark): Promise<void> {
    let target: Value | undefined;
    const { ok: isCancelled } = await changeRecord(this.#ports, {
      name: mark.to,
      keepsTime: true,
      edit(_, last) {
        target = last;
        const { deleted, body } = last ?? encodeEntry(noEntry);
        return hasCommitted(mark, last) ? undefined : { deleted, body };
      },
    });
    await (isCancelled ? this.unmark(name, mark) : this.clear(name, mark, decodeEntry(target)));
  }

  /** Removes the mark of a rename that can no longer commit. */
  async unmark(name: string, { id }: RenameMark): Promise<void> {
    await this.#change(name, { edit: (entry) => entry, endsMark: id, isSilent: true });
  }

  /** Removes a file from its old name after the commit. `target` is the new name's entry. */
  async clear(name: string, mark: RenameMark, target: FileEntry): Promise<void> {
    const { catalog, relocateLinks, now: clock, retention } = this.#ports;
    const { to, by, keyId, operation } = mark;
    const fileId = target.current?.fileId;
    if (fileId) await relocateLinks?.(catalog, { fileId, name: to, from: name });
    const since = retention.purgeCutoff(catalog.clock.trusted());
    const clearing = { name, mark, target, now: clock(), since };
    let takesVersions = false;
    const change: HistoryChange = {
      edit(source, open) {
        const { entry, skipsTrash } = clearSource(source, { ...clearing, open });
        takesVersions = skipsTrash;
        return entry;
      },
      cause: () => ({ by, keyId, operation, other: to, takesVersions }),
      endsMark: mark.id,
      isSilent: mark.keepsCopy,
    };
    const { value } = await this.#change(name, { ...change, mark: mark.request });
    // A register skips the edit if it has seen this request before.
    if (value && markIn(value.body)?.id === mark.id) await this.#change(name, change);
  }
}
