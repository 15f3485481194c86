// Changes the history of a name. The edit of a record cannot wait, so when it needs a page that was
// not read yet, it stops. The page is read, and the edit is made again.
//
// Invariant: a page is stored before a record names it, and only in the place of versions that the
// record still lists unchanged. Its versions' blocks are therefore referenced all the time.

import { assert } from "../../../shared/base/assert.ts";
import { joined } from "../../../shared/base/bytes.ts";
import { isRefusal, SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { RecentMap } from "../../../shared/base/recent_map.ts";
import { hasVersions } from "../../../shared/cluster/consensus/value.ts";
import {
  decodeEntry,
  encodeEntry,
  type FileEntry,
  noEntry,
  pinDates,
} from "../../../shared/files/file_entry.ts";
import { folded, foldsOf } from "../../../shared/files/file_history.ts";
import { fileIdBytes, withFileId } from "../../../shared/files/file_ids.ts";
import { fileKey } from "../../../shared/files/file_record.ts";
import {
  type CodedPart,
  decodeList,
  encodeList,
  factsOfPage,
  type OpenPage,
  type Version,
  type VersionPage,
} from "../../../shared/files/kept_list.ts";
import { assertHistory } from "../../../shared/files/history_invariants.ts";
import type { Lineage } from "../../../shared/files/lineage.ts";
import { withLinkedVersions } from "../../../shared/files/linked_versions.ts";
import { keepHeld } from "../../../shared/files/held_versions.ts";
import { hasPrivatePast } from "../../../shared/files/record_features.ts";
import { withTimeline } from "../../../shared/files/timeline_changes.ts";
import { isOwnName } from "../../../shared/names/own_names.ts";
import { blocksOf } from "../blocks/dag_blocks.ts";
import { joinContent, type JoinedPart } from "../blocks/join.ts";
import { fetchBlock, openDag, type PullPorts } from "../blocks/pull.ts";
import { pushBytes } from "../blocks/push.ts";
import type { RecordWrite } from "../names/records.ts";
import { changeRecord } from "./file_records.ts";
import { randomBytes } from "../../platform/work/random.ts";
import type { EntryEdit, HistoryChange } from "./entry_edits.ts";
import { RenameSettlement, underName } from "./rename_settlement.ts";
import { sameBallot } from "../../../shared/cluster/consensus/ballot.ts";
import { upgradeForChange } from "../../../shared/formats/v0_7/timed_traces.ts";
import type { PoolPorts } from "./pool_ports.ts";
import { withDisplacedFiles } from "../../../shared/files/displaced_files.ts";
import type { FrozenFolder } from "../../../shared/files/frozen.ts";
import { guardFrozen, isFrozenError } from "../../../shared/files/frozen_rules.ts";
import { frozenAbove, isStillFrozen } from "./frozen_folders.ts";

/** What the parts of a pool share: its node's ports, and one cache of histories. */
export interface FilePorts extends PoolPorts {
  readonly histories: Histories;
}

type Opened = Map<Cid, readonly Version[]>;

/** One run of a change's edit. `now` is the time of its stamp, and `newId` is for a new file. */
interface HistoryStep {
  readonly name: string;
  readonly change: HistoryChange;
  readonly lineage: Lineage;
  readonly newId: string;
  readonly now: number;
}

/** Lists of pages that stay in memory, by their stored bytes. */
const cachedBytesMax = 4 * 2 ** 20;
/** A record is folded after other changes than new versions only above this size. */
const unfoldedBytesMax = 256 * 1024;

/** Ends work that needs a page which was not read. */
class ClosedPage extends Error {
  readonly page: VersionPage;

  constructor(page: VersionPage) {
    super(`Cannot use version list ${page.cid}: it has not been loaded`);
    this.page = page;
  }
}

/** Ends an edit of a record that is part of an unsettled rename. */
class Unsettled extends Error {}

/** Ends an edit whose result needs the feature `private-past`, which is not enabled yet. */
class FeatureOff extends Error {}

/** The histories of a pool's names. Methods throw as those of Pool. */
export class Histories {
  readonly renames: RenameSettlement;
  readonly #ports: PoolPorts;
  readonly #lists = new RecentMap<Cid, readonly Version[]>(cachedBytesMax);
  readonly #folding = new Map<string, Promise<void>>();

  constructor(ports: PoolPorts) {
    this.#ports = ports;
    this.renames = new RenameSettlement(ports, (name, change) => this.change(name, change));
  }

  /** The versions in a page. @throws {SkyringError} unavailable, corrupt */
  async versionsOf(page: VersionPage): Promise<readonly Version[]> {
    const known = this.#lists.get(page.list.cid);
    if (known !== undefined) return known;
    const read = await readPage(this.#ports, page);
    this.#lists.set(page.list.cid, read, page.list.size);
    return read;
  }

  /** Runs pure work, again after each page that it needs was read. */
  withPages<Result>(work: (open: OpenPage) => Result, opened?: Opened): Promise<Result> {
    return withPagesOf((page) => this.versionsOf(page), work, opened);
  }

  /**
   * Edits a file's record, and keeps its file ID and version history up to date. Earlier versions
   * that a hold protects after a mass change are kept, unless `overridesHold` is set. A rename from
   * or to this name is settled first. A data set refuses the change (frozen_rules.ts).
   */
  change(name: string, change: HistoryChange): Promise<RecordWrite> {
    // A rename was checked when it marked its source. After its commit, nothing may refuse it.
    if (change.endsMark !== undefined || isOwnName(name)) return this.#change(name, change);
    const guarded = (above: FrozenFolder | undefined): Promise<RecordWrite> => {
      const edit: EntryEdit = (entry, open) => {
        const next = change.edit(entry, open);
        return next && guardFrozen(entry, next, { name, wholeFolder: change.wholeFolder, above });
      };
      return this.#change(name, change, edit);
    };
    return this.#ports.frozen?.isOn() ? this.#withDataSet(name, guarded) : guarded(undefined);
  }

  /** Runs a change with the data set around its name, and again if that no longer exists. */
  async #withDataSet(
    name: string,
    guarded: (above: FrozenFolder | undefined) => Promise<RecordWrite>,
  ): Promise<RecordWrite> {
    const above = await frozenAbove(this.#ports, name);
    try {
      return await guarded(above);
    } catch (error) {
      if (!above || !isFrozenError(error) || await isStillFrozen(this.#ports, above)) throw error;
      return await guarded(undefined);
    }
  }

  async #change(
    name: string,
    change: HistoryChange,
    edit: EntryEdit = change.edit,
  ): Promise<RecordWrite> {
    const { ifVersion, endsMark, isSilent, keepsTime = isSilent } = change;
    const opened: Opened = new Map();
    const open = openerOf(opened);
    // An unreadable rename record must not block writes. lineage() only loads the records here.
    if (!isOwnName(name)) await undefinedIf("corrupt", this.#ports.renames.lineage());
    const lineage = isOwnName(name) ? undefined : this.#ports.renames.intactLineage();
    const newId = isSilent ? "" : randomBytes(fileIdBytes).toString("hex");
    const { privatePast } = this.#ports;
    let settled: string | undefined;
    for (let seen = noEntry;;) {
      try {
        return await changeRecord(this.#ports, {
          name,
          keepsTime,
          mark: change.mark,
          signal: change.signal,
          sleptMs: change.sleptMs,
          wasChecked: change.wasChecked,
          lock: { ...change.lock, open },
          edit: (_, last, stampMs) => {
            if (ifVersion !== undefined && !sameBallot(last?.version ?? null, ifVersion)) return;
            const { mark, receipt } = seen = decodeEntry(last);
            if (endsMark !== undefined && mark?.id !== endsMark) return;
            const isOpen = receipt && receipt.id !== settled && !this.renames.isCleared(receipt);
            if (endsMark === undefined && (mark || isOpen)) throw new Unsettled();
            if (mark || receipt) seen = { ...seen, mark: undefined, receipt: undefined };
            if (lineage !== undefined) {
              seen = upgradeForChange(seen, { name, lineage });
            }
            const next = edit(seen, open);
            const result = next && lineage !== undefined && !isSilent
              ? this.#withHistory(seen, next, { name, change, lineage, newId, now: stampMs })
              : next;
            if (result && hasPrivatePast(result) && privatePast?.isOn() === false) {
              throw new FeatureOff();
            }
            return result && encodeEntry(result);
          },
        });
      } catch (error) {
        if (error instanceof Unsettled) {
          await underName(name, this.renames.settle(name, seen));
          settled = seen.receipt?.id;
          continue;
        }
        if (error instanceof FeatureOff) {
          await privatePast?.enable();
          continue;
        }
        if (!(error instanceof ClosedPage)) throw error;
        opened.set(error.page.cid, await this.versionsOf(error.page));
        // A search may need many pages. They are all read before the deciders are asked again.
        await this.withPages((open) => edit(seen, open), opened);
      }
    }
  }

  /** Adds what the history of a name must say about a change to its result. */
  #withHistory(before: FileEntry, after: FileEntry, step: HistoryStep): FileEntry {
    const { name, change, lineage, newId, now } = step;
    const { provenance = { kind: "restored" }, overridesHold, keepsTime = false } = change;
    const { takesVersions, ...cause } = change.cause?.() ?? {};
    const heldSince = this.#ports.holds.since(name);
    const context = { now, heldSince, name, cause, provenance, lineage, newId, keepsTime };
    const kept = takesVersions || overridesHold ? after : keepHeld(before, after, context);
    const marked = withDisplacedFiles(before, withFileId(before, kept, context), context);
    const dated = withTimeline(before, marked, context);
    const result = withLinkedVersions(dated, { name, lookUp: this.#ports.linkedUntil });
    assertHistory(before, result, provenance);
    return result;
  }

  /**
   * Moves older versions into pages if the record has grown. If that fails, the record just stays
   * larger. `isLazy` leaves a few unfolded pages, since their other versions often go next.
   */
  async fold(name: string, { isLazy = false, keepsTime = false } = {}): Promise<void> {
    const body = this.#ports.catalog.getAny(fileKey(name))?.value.body;
    if (body === undefined || !hasVersions(body)) return;
    if (isLazy && body.length < unfoldedBytesMax) return;
    const running = this.#folding.get(name) ??
      this.#fold(name, { body, keepsTime }).finally(() => this.#folding.delete(name));
    this.#folding.set(name, running);
    await undefinedIf(isRefusal, running);
  }

  async #fold(
    name: string,
    { body, keepsTime }: { readonly body: Uint8Array; readonly keepsTime: boolean },
  ): Promise<void> {
    const kept = decodeEntry({ body }).objectVersions;
    for (const { items, pages: lists } of await this.withPages((open) => foldsOf(kept, open))) {
      await this.#ports.activity.countPush(async () => {
        const pages: VersionPage[] = [];
        for (const versions of lists) pages.push(await this.#store(versions));
        const edit: EntryEdit = (entry) => {
          const objectVersions = folded(entry.objectVersions, { items, pages });
          if (objectVersions === entry.objectVersions) return undefined;
          return { ...keepsTime ? entry : pinDates(entry), objectVersions };
        };
        await this.change(name, { edit, keepsTime });
      });
    }
  }

  async #store(versions: readonly Version[]): Promise<VersionPage> {
    const ports = this.#ports;
    const facts = factsOfPage(versions, ports.replicas());
    const { replicas } = facts;
    const bytes = encodeList(versions);
    const stream = ReadableStream.from([bytes]);
    const { root } = await pushBytes(ports, stream, { replicas, contentLength: bytes.length });
    const list = { cid: root, size: bytes.length };
    const files = versions.filter((version) => version.kind === "file");
    const coded: CodedPart[] = [];
    for (const [need, some] of Map.groupBy(files, (file) => file.need)) {
      if (need === undefined) continue;
      const most = Math.max(...some.map((file) => file.replicas));
      coded.push({ ...await this.#join(some, most), replicas: most, need });
    }
    const copied = files.filter((file) => file.need === undefined);
    const whole = await this.#join([...copied, list], replicas);
    this.#lists.set(root, versions, bytes.length);
    return { ...facts, ...whole, list, ...coded.length > 0 && { coded } };
  }

  /** Stores the inner blocks of one file that has all these contents. */
  async #join(contents: readonly JoinedPart[], replicas: number): Promise<JoinedPart> {
    const ports = this.#ports;
    const [first, ...others] = new Map(contents.map((one) => [one.cid, one])).values();
    assert(first !== undefined, "a file is joined from one part at least");
    const parts = [first, ...others] as const;
    const cid = await joinContent(ports, { parts, replicas, keepsRoots: true });
    const size = parts.reduce((sum, part) => sum + part.size, 0);
    // A page that no node could walk, such as one that is too deep, would keep nothing.
    const blocks = blocksOf({ root: cid, size }, (inner) => fetchBlock(ports, inner));
    while (!(await blocks.next()).done);
    return { cid, size };
  }
}

/** The versions in a page, from its blocks. @throws {SkyringError} unavailable, corrupt */
export async function readPage(ports: PullPorts, page: VersionPage): Promise<readonly Version[]> {
  const { list: { cid, size }, replicas } = page;
  const dag = await openDag(ports, cid, { replicas });
  const read = decodeList(joined(await Array.fromAsync(dag.read({ start: 0, end: size }))), page);
  if (read !== undefined) return read;
  throw new SkyringError("corrupt", `Cannot read the versions in ${cid}: it is not a version list`);
}

/** Runs work that changes nothing when `open` throws, again after each page that it needs. */
export async function withPagesOf<Result>(
  read: (page: VersionPage) => Promise<readonly Version[]>,
  work: (open: OpenPage) => Result | Promise<Result>,
  opened: Opened = new Map(),
): Promise<Result> {
  for (;;) {
    try {
      return await work(openerOf(opened));
    } catch (error) {
      if (!(error instanceof ClosedPage)) throw error;
      opened.set(error.page.cid, await read(error.page));
    }
  }
}

function openerOf(opened: Opened): OpenPage {
  return (page) => {
    const versions = opened.get(page.cid);
    if (versions === undefined) throw new ClosedPage(page);
    return versions;
  };
}
