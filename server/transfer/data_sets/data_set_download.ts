// Downloads a data set into a new folder. The files collect in a staging folder, which the next run
// resumes, and get their place only when all of them are verified and on disk.
//
//   .skyring-part-HASH/lock     held by the process that downloads
//   .skyring-part-HASH/files/   becomes the target

import { basename, dirname, join } from "node:path";
import type { Cid } from "../../../shared/base/ids.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { counted } from "../../../shared/base/words.ts";
import type { TreeStep } from "../../../shared/blocks/tree_walk.ts";
import { CliFailure, exitCodes } from "../../command/cli_failure.ts";
import { hiddenProgress, type Progress } from "../../command/progress.ts";
import { flushContents, flushNames } from "../../platform/disk/flush.ts";
import { nextTurn } from "../../platform/work/clock.ts";
import { infoAt, realPathOf } from "../local/local_entry.ts";
import { partName } from "../local/local_name.ts";
import { tryLock } from "../local/part_file.ts";
import { measureSpace } from "../local/space_budget.ts";
import type { TransferContext } from "../transfer_context.ts";
import { after, type DataSetLink, type Position, readDataSet } from "./data_set_stream.ts";
import type { FolderSum } from "./local_cid.ts";
import { StageCheck, StageWriter } from "./staged_files.ts";

/** Hashing and writing do not wait, so Ctrl-C needs a pause after this many steps. */
const stepsPerTurn = 64;
const flushedAtOnce = 4_096;

type Context = Pick<TransferContext, "signal" | "startProgress">;

/** One download, as far as it has come. */
interface Download extends Context {
  readonly link: DataSetLink;
  /** The staged counterpart of the target. */
  readonly staged: string;
  cid: Cid | undefined;
  progress: Progress;
  done: Position;
  files: number;
  bytes: number;
}

/** What was downloaded. `resumedBytes` were there from an earlier run. */
export interface DownloadedSet extends FolderSum {
  readonly resumedBytes: number;
}

/**
 * Downloads the link's folder to `target`, which must be absent or empty.
 * @throws {CliFailure}, {SkyringError} as readDataSet(); the system's error
 */
export async function downloadDataSet(
  link: DataSetLink,
  { target: given, ...context }: Context & { readonly target: string },
): Promise<DownloadedSet> {
  const target = realPathOf(given);
  const part = partOf(link, target);
  const staged = join(part, "files");
  Deno.mkdirSync(staged, { recursive: true });
  const lock = Deno.openSync(join(part, "lock"), { write: true, create: true });
  if (!tryLock(lock)) {
    lock.close();
    throw new CliFailure(exitCodes.failed, `Cannot download to ${target}: another process does`);
  }
  const start = { done: { steps: 0, leaves: 0 }, files: 0, bytes: 0, progress: hiddenProgress() };
  const download: Download = { ...context, ...start, link, staged, cid: undefined };
  try {
    if (!isEmpty(staged)) await checkStaged(download);
    const resumedBytes = download.bytes;
    await fetchRest(download);
    await flushTree(staged, context.signal);
    await moveIntoPlace(staged, target);
    const { cid = link.root, files, bytes } = download;
    return { cid, files, bytes, resumedBytes };
  } finally {
    download.progress.end();
    lock.close();
    if (infoAt(staged) === undefined || isEmpty(staged)) Deno.removeSync(part, { recursive: true });
  }
}

/** The staging folder. An existing target may be a mount point, so it holds its own. */
function partOf({ root, segments }: DataSetLink, target: string): string {
  const name = partName([basename(target), root, ...segments].join("/"));
  const info = infoAt(target);
  const part = join(info === undefined ? dirname(target) : target, name);
  const isFree = info === undefined ||
    info.isDirectory && Iterator.from(Deno.readDirSync(target)).every((one) => one.name === name);
  // A resumed download deletes what it does not expect, so it must not follow a symbolic link.
  const isPlain = (path: string): boolean => infoAt(path)?.isDirectory !== false;
  if (isFree && isPlain(part) && isPlain(join(part, "files"))) return part;
  const text = `Cannot download to ${target}: it is not an empty folder; choose another, or ` +
    "check it with `skyring verify`";
  throw new CliFailure(exitCodes.failed, text);
}

/** Keeps the staged files up to the first byte that is missing or wrong. */
async function checkStaged(download: Download): Promise<void> {
  const check = new StageCheck(download.staged);
  for await (const step of stepsOf(download, undefined)) {
    if (!check.confirm(step)) break;
    if (step.kind === "leaf") download.progress.skip(step.size);
    await count(download, step);
  }
  check.prune();
}

async function fetchRest(download: Download): Promise<void> {
  using writer = new StageWriter(download.staged);
  for await (const step of stepsOf(download, download.done)) {
    writer.write(step);
    if (step.kind === "leaf") download.progress.add(step.size);
    await count(download, step);
  }
}

function stepsOf(
  download: Download,
  contentFrom: Position | undefined,
): ReturnType<typeof readDataSet> {
  return readDataSet(download.link, {
    signal: download.signal,
    contentFrom,
    onRetry: () => download.progress.wait("reconnecting"),
    onRoot({ cid, bytes: total }) {
      if (contentFrom !== undefined) requireSpace(download.staged, total - download.bytes);
      if (download.cid !== undefined) return;
      download.cid = cid;
      download.progress = download.startProgress({ label: "downloading", total });
    },
  });
}

async function count(download: Download, step: TreeStep): Promise<void> {
  download.done = after(download.done, step);
  if (step.kind === "leaf") {
    download.files += Number(step.offset === 0);
    download.bytes += step.size;
  }
  if (download.done.steps % stepsPerTurn !== 0) return;
  download.progress.label(counted(download.files, "file"));
  await nextTurn();
  download.signal.throwIfAborted();
}

function requireSpace(path: string, bytes: number): void {
  const { free } = measureSpace(path);
  if (bytes <= free) return;
  const text = `Cannot download the data set: it needs ${formatSize(bytes)} more, and this disk ` +
    `has ${formatSize(free)} free`;
  throw new CliFailure(exitCodes.notEnough, text);
}

async function flushTree(root: string, signal: AbortSignal): Promise<void> {
  const batch: string[] = [];
  for (const path of pathsIn(root)) {
    if (batch.push(path) < flushedAtOnce) continue;
    signal.throwIfAborted();
    await flushContents(batch.splice(0));
  }
  await flushContents(batch);
}

function* pathsIn(folder: string): Generator<string> {
  yield folder;
  for (const { name, isDirectory } of Deno.readDirSync(folder)) {
    if (isDirectory) yield* pathsIn(join(folder, name));
    else yield join(folder, name);
  }
}

async function moveIntoPlace(staged: string, target: string): Promise<void> {
  if (dirname(dirname(staged)) !== target) Deno.renameSync(staged, target);
  else {
    for (const { name } of [...Deno.readDirSync(staged)]) {
      const path = join(target, name);
      if (infoAt(path) !== undefined) {
        throw new CliFailure(exitCodes.failed, `Cannot write ${path}: it was created meanwhile`);
      }
      Deno.renameSync(join(staged, name), path);
    }
    await flushContents([target]);
  }
  await flushNames([target]);
}

function isEmpty(folder: string): boolean {
  return !Iterator.from(Deno.readDirSync(folder)).some(() => true);
}
