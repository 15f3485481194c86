// Implements the pool on top of the engines. A push stores blocks and then decides the name. A pull
// reads the name through a quorum and then streams blocks.

import { hasCode, isRefusal, SkyringError, undefinedIf } from "../../../shared/base/errors.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { heldWords } from "../../../shared/jobs/undo/hold.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { requireVersion } from "../../../shared/files/entry_changes.ts";
import { decodeEntry } from "../../../shared/files/file_entry.ts";
import { fileKey, type FileRecord } from "../../../shared/files/file_record.ts";
import { checkedForm } from "../../../shared/upkeep/policies/form.ts";
import { hasVersions, type Value } from "../../../shared/cluster/consensus/value.ts";
import type { CopyCount } from "../blocks/holders.ts";
import { createCopyCounts } from "./copy_counts.ts";
import { countExactly, estimateCopies, isQuickToCount } from "./file_copies.ts";
import { entryOf } from "./file_records.ts";
import { blockRows } from "./block_rows.ts";
import { fileOf, infoOf, ownersUsable } from "./file_info.ts";
import { changeForm, prepare } from "./file_forms.ts";
import { createFileRemoval } from "./file_removal.ts";
import { createFileLists } from "./file_lists.ts";
import type { OpenFile, StatOptions, Viewer } from "./read_results.ts";
import type { Pool } from "./pool.ts";
import { requireCurrent } from "./pool_reads.ts";
import { createIndexedReads } from "./indexed_reads.ts";
import { createTrashViews } from "./trash_views.ts";
import { createPastFiles, readByContent } from "./past_files.ts";
import { fetchBlock, type OpenDag, openDag } from "../blocks/pull.ts";
import { pieceBytes } from "../blocks/store/block_sums.ts";
import { storeBlocks } from "../blocks/store_blocks.ts";
import { createFileWrites } from "./file_writes.ts";
import { type FilePorts, Histories } from "./history_changes.ts";
import { TrashMoves } from "./trash_moves.ts";
import { createFileHeaders, createVersionChanges } from "./version_changes.ts";
import { createVersionLists } from "./version_lists.ts";
import type { PoolPorts } from "./pool_ports.ts";
import { noSpace } from "../../../shared/files/space_usage.ts";

/** Creates the pool on top of its engines. */
export function createPool(given: PoolPorts): Pool {
  const ports = { ...given, histories: new Histories(given) };
  const trashMoves = new TrashMoves(ports);
  const loadInner = (cid: Cid) => fetchBlock(ports, cid);
  const read = (name: string) => readVersion(ports, { name });

  const copyCounts = createCopyCounts(ports);

  async function countOf(
    file: FileRecord,
    { copies = "exact", signal }: StatOptions,
  ): Promise<CopyCount> {
    if (copies === "none") return estimateCopies(ports, file);
    if (copies === "exact" || isQuickToCount([file])) {
      return await countExactly(ports, file, { signal });
    }
    const [count] = await copyCounts([file]);
    return count as CopyCount;
  }

  const open: Pool["open"] = async (name, options = {}) => {
    const startedAt = performance.now();
    const { file, value, stale } = await readVersion(ports, { ...options, name });
    requireCurrent({ name, stale }, options);
    const info = infoOf(name, { file, value, stale, copies: ownersUsable(ports, file) });
    const earlier = () => decodeEntry(value).expiring;
    return { info, earlier, ...contentOf(ports, { file, startedAt }) };
  };

  const pastFiles = {
    ...createPastFiles(ports, trashMoves),
    ...createTrashViews(ports, trashMoves),
  };
  const refuse = async (error: unknown): Promise<never> => {
    throw await withSpaceAdvice(error, { ...ports, space: pastFiles.space });
  };
  const lists = createFileLists(ports, copyCounts);
  const writes = createFileWrites(ports, { open, peek: lists.peek });

  return {
    ...writes,

    ...createFileRemoval(ports, { ...lists, push: writes.push }),

    async push(body, options) {
      const startedAt = performance.now();
      try {
        const result = await writes.push(body, options);
        ports.timings.push.add(performance.now() - startedAt);
        return result;
      } catch (error) {
        return await refuse(error);
      }
    },

    async storeBlocks(blocks, { replicas = ports.replicas(), need, contentLength, signal }) {
      await ports.assertReadable();
      ports.assertWritable();
      try {
        ports.assertRoom(contentLength);
        if (need !== undefined && need > 1) {
          await prepare(ports, checkedForm({ need, replicas }), { need, signal });
        }
        const work = () => storeBlocks(ports, blocks, { replicas, need, signal });
        await ports.activity.imports.store(() => ports.activity.countPush(work));
      } catch (error) {
        await refuse(error);
      }
    },

    open,

    async openCid(cid, signal, { bySums } = {}) {
      const startedAt = performance.now();
      await ports.assertReadable();
      const dag = await openDag(ports, cid, { signal, bySums });
      const known = { cid, size: dag.size, blocks: 0, chunkBytes: 0, replicas: ports.replicas() };
      const file: FileRecord = { ...known, writer: "" };
      const copies = ownersUsable(ports, file);
      const info = infoOf("", { file, value: undefined, stale: false, copies });
      return { info, ...contentOf(ports, { file, startedAt, dag }) };
    },

    async stat(name, options = {}) {
      const { file, value, stale } = options.version === undefined
        ? await read(name)
        : await readByContent(ports, { name, cid: options.version });
      requireCurrent({ name, stale }, options);
      return infoOf(name, { file, value, stale, copies: await countOf(file, options) });
    },

    async setReplicas(name, replicas, caller = {}) {
      const before = entryOf(ports, name).current;
      const change = () => changeForm(ports, { ...caller, name, replicas });
      const { file, value } = fileOf(name, await ports.activity.countPush(change));
      // Repair has not made the additional copies yet, nor have the members reported them missing.
      const stored = before && before.need === file.need ? before.replicas : file.replicas;
      const copies = await countOf({ ...file, replicas: stored }, { copies: "estimate" });
      return infoOf(name, { file, value, stale: false, copies });
    },

    ...lists,

    ...createFileHeaders(ports.histories),

    kept: {
      ...createVersionLists(ports),
      ...createVersionChanges(ports),
    },

    ...createIndexedReads(ports),

    ...pastFiles,
    moveTrash: (move, after) => trashMoves.movePage(move, after),

    async blocks(name, page) {
      const { file, stale } = await read(name);
      requireCurrent({ name, stale }, page);
      return { ...await blockRows(ports, { file, ...page, loadInner }), cid: file.cid, stale };
    },

    async block(cid, signal, { isSentOnce, bySums } = {}) {
      await ports.assertReadable();
      const summed = bySums && await ports.getSummed?.({ cid });
      const bytes = summed ?? await fetchBlock(ports, cid, { signal });
      if (isSentOnce) ports.buffers?.handOver(bytes);
      return bytes;
    },

    async smallBlocks(cids, bytesMax) {
      await ports.assertReadable();
      const found = await ports.getSmall?.(cids, bytesMax) ?? new Map();
      ports.activity.readOn();
      return found;
    },
  };
}

/** Adds to a full pool's refusal what uses the space that can be freed, and how to free it. */
async function withSpaceAdvice(
  error: unknown,
  pool: Pick<Pool, "space"> & Pick<PoolPorts, "holds" | "measureUnused">,
): Promise<unknown> {
  if (!hasCode(error, "full") || "quota" in error.data) return error;
  const space = await undefinedIf(isRefusal, pool.space(""));
  const { trash, versions } = space?.bytes ?? noSpace;
  const unused = (await pool.measureUnused?.().catch(() => undefined))?.bytes ?? 0;
  const isHeld = (trash + versions > 0 || !space?.isWhole) && pool.holds.isAny();
  if (trash + versions + unused === 0 && !isHeld) return error;
  const message = [
    error.message,
    unused > 0 &&
    `${formatSize(unused)} of unused blocks await deletion on this node, which an admin can ` +
      "start on the Space page",
    trash > 0 && `the trash holds ${formatSize(trash)}, which emptying it frees`,
    versions > 0 &&
    `earlier versions use ${formatSize(versions)}, which you can purge on the Space page`,
    isHeld && heldWords,
  ].filter(Boolean).join("; ");
  const data = {
    ...error.data,
    trashBytes: trash,
    versionBytes: versions,
    ...isHeld && { held: true },
  };
  return new SkyringError("full", message, { data, cause: error });
}

/** The present file, or a kept version. @throws {SkyringError} not_found, no_quorum */
async function readVersion(
  ports: FilePorts,
  { name, versionId, mayRead }: Viewer & {
    readonly name: string;
    readonly versionId?: string | undefined;
  },
): Promise<{ file: FileRecord; value: Value; stale: boolean }> {
  const { value, last, stale } = await ports.histories.renames.read(name).catch((error) => {
    // Without a majority, the catalog still knows the kept versions of a deleted file.
    const known = ports.catalog.getAny(fileKey(name))?.value;
    const isKept = versionId !== undefined && known !== undefined && hasVersions(known.body);
    if (!isKept || !hasCode(error, "no_quorum")) throw error;
    return { value: undefined, last: known, stale: true };
  });
  if (last === undefined || (value !== undefined && versionId === undefined)) {
    return { ...fileOf(name, value), stale };
  }
  const { version } = await ports.histories.withPages((open) =>
    requireVersion(decodeEntry(last), { name, versionId, open, mayRead })
  ).catch((error) => {
    // Only a majority can say that a version does not exist.
    if (!stale || !hasCode(error, "not_found") || "marker" in error.data) throw error;
    const text = `Cannot find version ${versionId} of ${name} now: too few nodes responded`;
    throw new SkyringError("no_quorum", text, { retriable: true });
  });
  return { file: version, value: last, stale };
}

/** The bytes of a file, opened when they are needed. */
function contentOf(
  ports: PoolPorts,
  { file: { cid, size, replicas, need = 1 }, startedAt, dag }: {
    readonly file: FileRecord;
    readonly startedAt: number;
    readonly dag?: OpenDag;
  },
): Pick<OpenFile, "load" | "read"> {
  const opened = async (signal?: AbortSignal) =>
    dag ??= await openDag(ports, cid, { replicas, need, signal, bySums: size >= pieceBytes });
  return {
    load: async (signal) => void await opened(signal),
    async *read(range, signal) {
      let isFirst = true;
      for await (const piece of (await opened(signal)).read(range, signal)) {
        if (isFirst) ports.timings.first_byte.add(performance.now() - startedAt);
        isFirst = false;
        ports.activity.readOn();
        yield piece;
      }
      ports.timings.pull.add(performance.now() - startedAt);
    },
  };
}
