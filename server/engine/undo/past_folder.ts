// Folders as they were at a time, read from this node's catalog. shared/undo/past_state.ts decides
// what each name held.

import { nothing } from "../../../shared/base/bytes.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import { tombstoneAgeMs } from "../../../shared/base/limits.ts";
import { kindOf } from "../../../shared/files/file_attributes.ts";
import { decodeEntry } from "../../../shared/files/file_entry.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import type { OpenPage } from "../../../shared/files/kept_list.ts";
import type { NameState } from "../../../shared/files/timeline.ts";
import { type FolderLevel, LevelCount } from "../../../shared/names/folder_level.ts";
import { isOwnName } from "../../../shared/names/own_names.ts";
import { compareAsListed } from "../../../shared/people/rights.ts";
import { utcText } from "../../../shared/undo/hold.ts";
import {
  changesSince,
  type Look,
  type Named,
  type PastFile,
  stateAt,
  type UndoStep,
  undoStep,
} from "../../../shared/undo/past_state.ts";
import { infoOf, ownersUsable } from "../files/file_info.ts";
import { readRecord } from "../files/file_records.ts";
import { Histories } from "../files/history_changes.ts";
import type { FileInfo, FilePage, OpenFile, Pool } from "../files/pool.ts";
import type { PoolPorts } from "../files/pool_service.ts";
import { scanCatalog } from "../names/catalog_scan.ts";

export interface PastPorts extends PoolPorts {
  /** The pool without the rights of any caller. */
  readonly pool: Pool;
}

/** A time, and who looks at it. */
export interface Viewpoint {
  /** In ms since the epoch. */
  readonly at: number;
  /** The prefixes that the caller may read. A file that was moved elsewhere is unknown. */
  readonly readable: readonly string[];
  /** As Look.author. */
  readonly author?: string | undefined;
}

/** A page of the files of a time. */
export interface PastPage extends FilePage {
  /** Names that may have had a file then, which the pool no longer knows or keeps. */
  readonly unknown: readonly string[];
}

/** One level of a time, and how many names below it have a hole there. */
export type PastLevel = FolderLevel & { readonly unknown: number };

/** A page of a list ends after so many names, also if few of them had a file. */
const scannedMax = 20_000;
/** A level is counted in part beyond so many names. */
const levelNamesMax = 100_000;
/** A record's stamp is taken before its change, which may then wait for its deciders. */
const clockSlackMs = 60_000;

/** The past of a pool, as one caller sees it. Methods throw as those of Pool. */
export class PastFolders {
  readonly #ports: PastPorts;
  readonly #histories: Histories;
  readonly #look: Omit<Look, "open">;

  constructor(ports: PastPorts, { at, readable, author }: Viewpoint) {
    this.#ports = ports;
    this.#histories = new Histories(ports);
    const now = ports.now();
    const entryOf = (name: string) =>
      !isOwnName(name) && readable.some((prefix) => name.normalize("NFC").startsWith(prefix))
        ? decodeEntry(ports.catalog.getAny(fileKey(name))?.value)
        : undefined;
    const [expiredUntil, forgottenUntil] = [now - ports.keepVersionsMs, now - tombstoneAgeMs];
    this.#look = { at, author, expiredUntil, forgottenUntil, entryOf };
  }

  /** Whether the time is so long ago that files which were deleted since may have left no trace. */
  get mayLackNames(): boolean {
    return this.#look.at <= this.#look.forgottenUntil;
  }

  /** What an undo of a folder does with a name in it. */
  async stepOf(named: Named, folder: string): Promise<UndoStep> {
    const step = await this.#decide((look) => undoStep(named, { ...look, folder }));
    const { name, entry: { current = {} } } = named;
    if (step.kind !== "newer" || !name.endsWith("/") && kindOf(current) !== "folder") return step;
    // Drives and `sync` mark a folder when its files go. Such a folder is not new.
    for await (const { names } of this.names(`${name.replace(/\/$/, "")}/`)) {
      for (const below of names) {
        const { kind } = await this.#decide((look) => stateAt(below, look));
        if (kind !== "absent") return { kind: "same" };
      }
    }
    return step;
  }

  /** The changes of a name since the time, the newest first. */
  changesOf(named: Named): readonly NameState[] {
    return changesSince(named, this.#look);
  }

  /** Runs pure work on the past, which may need pages of kept versions. */
  #decide<Result>(work: (look: Look) => Result): Promise<Result> {
    return this.#histories.withPages((open: OpenPage) => work({ ...this.#look, open }));
  }

  /** The names below a prefix, in pages. With `isChanged`, only those that changed since then. */
  async *names(
    prefix: string,
    { after, isChanged = false, signal }: {
      readonly after?: string | undefined;
      readonly isChanged?: boolean;
      readonly signal?: AbortSignal | undefined;
    } = {},
  ): AsyncGenerator<{ readonly names: readonly Named[]; readonly last: string }> {
    const start = after?.startsWith(prefix) ? fileKey(after) : undefined;
    if (after !== undefined && start === undefined && compareAsListed(after, prefix) > 0) return;
    const range = { kind: "file", prefix, after: start, signal } as const;
    for await (const page of scanCatalog(this.#ports, range)) {
      const names = page
        .filter(({ key, value }) =>
          !isOwnName(key.name) && (!isChanged || value.stamp[0] > this.#look.at - clockSlackMs)
        )
        .map(({ key, value }) => ({ name: key.name, entry: decodeEntry(value) }));
      yield { names, last: page.at(-1)?.key.name ?? prefix };
    }
  }

  /** A file as it was. @throws {SkyringError} not_found */
  async open(name: string): Promise<OpenFile> {
    const ports = this.#ports;
    // A quorum cannot tell a renamed file's new name, so the catalog must be up to date.
    const [{ last, stale }] = await Promise.all([readRecord(ports, name), ports.freshCatalog()]);
    const state = await this.#decide((look) => stateAt({ name, entry: decodeEntry(last) }, look));
    if (state.kind !== "file") {
      const why = state.kind === "absent" ? "there was none" : "its history has a gap at that time";
      const text = `Cannot find file ${name} as of ${utcText(this.#look.at)}: ${why}`;
      throw new SkyringError("not_found", text, { data: { name } });
    }
    const info = { ...this.#infoOf(name, state), stale };
    if (info.size === 0) return { info, load: () => Promise.resolve(), read: nothing };
    let opened: Promise<OpenFile> | undefined;
    const content = (signal?: AbortSignal) => opened ??= ports.pool.openCid(info.cid, signal);
    return {
      info,
      load: async (signal) => await (await content(signal)).load(signal),
      async *read(range, signal) {
        yield* (await content(signal)).read(range, signal);
      },
    };
  }

  /** A page of the files below some prefixes, which are in the order of lists. */
  async list(
    prefixes: readonly string[],
    { after, limit }: { readonly after: string | undefined; readonly limit: number },
  ): Promise<PastPage> {
    await this.#ports.assertReadable();
    const stale = after === undefined && !await this.#ports.freshCatalog();
    const [items, unknown]: [FileInfo[], string[]] = [[], []];
    let scanned = 0;
    for (const prefix of prefixes) {
      for await (const { names } of this.names(prefix, { after })) {
        for (const named of names) {
          const state = await this.#decide((look) => stateAt(named, look));
          if (state.kind === "file") items.push(this.#infoOf(named.name, state));
          if (state.kind === "unknown") unknown.push(named.name);
          const isFull = items.length + unknown.length >= limit || ++scanned >= scannedMax;
          if (isFull) return { items, unknown, next: named.name, stale };
        }
      }
    }
    return { items, unknown, next: null, stale };
  }

  /** The folders and files directly below a folder. `prefixes` are its readable parts. */
  async level(folder: string, prefixes: readonly string[]): Promise<PastLevel> {
    const count = new LevelCount(folder);
    let [after, left]: [string | undefined, number] = [undefined, levelNamesMax];
    let unknown = 0;
    do {
      const page: PastPage = await this.list(prefixes, { after, limit: 1_000 });
      for (const { name, size, mtime = 0 } of page.items) {
        count.add({ name, size, changedAt: mtime });
      }
      unknown += page.unknown.length;
      [after, left] = [page.next ?? undefined, left - page.items.length];
    } while (after !== undefined && left > 0);
    return { ...count.result(after === undefined), unknown };
  }

  #infoOf(name: string, { file, from }: PastFile): FileInfo {
    const copies = ownersUsable(this.#ports, file);
    return infoOf(name, { file, value: { stamp: [from, 0] }, stale: false, copies });
  }
}
