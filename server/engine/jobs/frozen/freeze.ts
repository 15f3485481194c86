// Makes a data set: a copy of a folder at one moment, whose records have a label (frozen.ts).
//
//   1. write the marker, without a CID     from now on, nobody else can add a file
//   2. copy the files, with their labels   those in another layout are stored again
//   3. complete the marker                 it gets the directory blocks, the CID and the totals
//
// Invariant: the marker gets a CID only if every file of the moment has been copied.

import { nothing } from "../../../../shared/base/bytes.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { chunkBytesLarge } from "../../../../shared/base/limits.ts";
import { bare, isFolder } from "../../../../shared/base/paths.ts";
import { dateOf } from "../../../../shared/files/file_attributes.ts";
import { isImplied, labelsOfContent } from "../../../../shared/files/file_labels.ts";
import {
  depthIn,
  type FrozenLabel,
  headersOfLabel,
  labelOf,
} from "../../../../shared/files/frozen.ts";
import { Semaphore } from "../../../platform/work/semaphore.ts";
import { folderMode } from "../../files/folder_marks.ts";
import type { KnownFile } from "../../files/read_results.ts";
import type { NameOptions } from "../../files/write_options.ts";
import { nameTaken } from "../bulk/file_transfer.ts";
import type { Transferred } from "../bulk/move_pages.ts";
import { step } from "../bulk/runner.ts";
import { changeEach, currentOf, isCounted } from "../bulk/work.ts";
import type { FolderWork, OperationKind } from "../folders/operation_kind.ts";
import type { MomentRequest } from "../folders/transfers.ts";
import type { PastPorts } from "../undo/past_folder.ts";
import { storeDirectories } from "./directory_blocks.ts";
import { type FreezePlan, planFreeze } from "./freeze_plan.ts";
import { momentPass } from "./moments.ts";
import { profileLinkOf } from "./profile_layout.ts";

/** What a freeze needs of its node. */
export interface FreezePorts extends PastPorts {
  /** Waits until every member that responds has this name's record. */
  readonly spread?: ((name: string) => Promise<unknown>) | undefined;
}

interface Freezing {
  readonly engine: FreezePorts;
  readonly work: FolderWork;
  readonly plan: FreezePlan;
  /** Limits the files that are stored again at once, since each has blocks in memory. */
  readonly uploads: Semaphore;
}

const uploadsAtOnce = 8;

/** The checks and passes of a freeze. Its tally's `bytes` are those that it has stored again. */
export function freezeKind(engine: FreezePorts): OperationKind<MomentRequest, FreezePlan> {
  return {
    verb: "frozen",
    plan: (check, request) => planFreeze(engine, { check, request }),
    claim: ({ to, id }) => ({ folders: [to], goal: `freeze ${id}` }),

    passes(work, plan) {
      const freezing = { engine, work, plan, uploads: new Semaphore(() => uploadsAtOnce) };
      const handle = (items: readonly Transferred[]) => freezePage(freezing, items);
      return [
        step(() => begin(freezing), { commits: true }),
        momentPass(engine, { work, moment: plan, handle }),
        step(() => complete(freezing)),
      ];
    },

    cancellationNote: (_, { to }) => `${to} is unfinished, and has no CID. Delete it to try again`,

    async remarks({ pool }, { plan: { to, id, at, warnings } }) {
      const label = labelOf(await currentOf(pool, to));
      const content = label?.id === id ? label.content : undefined;
      return content ? { frozen: { ...content, at, warnings } } : {};
    },
  };
}

async function begin({ engine, work, plan }: Freezing): Promise<void> {
  const { to, id, begunAt } = plan;
  const options = { ...newName(work, plan, to), mode: folderMode, mtime: begunAt };
  const labels = () => ({ headers: headersOfLabel({ id, depth: 0 }) });
  const write = () => work.pool.push(nothing(), { ...options, labels, contentLength: 0 });
  await once(work, { name: to, id, write });
  // Other nodes refuse new names only once their catalogs have the marker.
  await engine.spread?.(to);
}

async function freezePage(freezing: Freezing, items: readonly Transferred[]): Promise<void> {
  const { work, plan } = freezing;
  await requireMarker(freezing);
  const named = items.map((item) =>
    isCounted(item.file) ? item : { ...item, to: `${bare(item.to)}/` }
  );
  await changeEach(work, named.filter(({ to }) => to !== plan.to), async (item) => {
    const isStoredAgain = await freezeFile(freezing, item);
    if (!isFolder(item.to)) work.tally.files++;
    if (isStoredAgain) work.tally.bytes += item.file.size;
  });
}

/** @returns whether the file needed another layout */
async function freezeFile(freezing: Freezing, { file, to: name }: Transferred): Promise<boolean> {
  const { engine, work, work: { pool, signal }, plan, plan: { id }, uploads } = freezing;
  const { etag, headers } = labelsOfContent(file);
  const label = headersOfLabel({ id, depth: depthIn(plan.to, name) });
  const labels = () => ({ etag, headers: { ...headers, ...label } });
  const options = { ...newName(work, plan, name), labels };
  const hasLayout = await profileLinkOf(engine, { ...file, signal }) !== undefined;
  const storeAgain = async (): Promise<unknown> => {
    const { cid, size, mode } = file;
    const bytes = (await engine.pool.openCid(cid, signal)).read({ start: 0, end: size }, signal);
    const content = { chunkBytes: chunkBytesLarge, contentLength: size };
    return await pool.push(bytes, { ...options, ...content, mtime: dateOf(file), mode });
  };
  const write = hasLayout ? () => pool.copy(file, options) : () => uploads.run(storeAgain);
  await once(work, { name, id, write });
  return !hasLayout;
}

async function complete(freezing: Freezing): Promise<void> {
  const { engine, work, work: { pool, tally, signal }, plan, plan: { to, id } } = freezing;
  if (tally.failed > 0 || (await requireMarker(freezing)).content !== undefined) return;
  // An earlier state follows its folder through renames, which may take it away during the job.
  if (!plan.isStart && tally.files !== plan.total) throw interrupted(plan, `${plan.from} changed`);
  // Until the marker names the directory blocks, only a running push protects them from collection.
  await engine.activity.countPush(async () => {
    const { blocks, content } = await storeDirectories(engine, { work, root: to, id });
    if (content.files !== tally.files) throw interrupted(plan, "some of its files were removed");
    const replicas = { wanted: engine.replicas() };
    await pool.copy(
      { name: to, cid: blocks, modifiedAt: plan.begunAt, replicas },
      {
        name: to,
        mode: folderMode,
        labels: () => ({ headers: headersOfLabel({ id, depth: 0, content }) }),
        condition: { kind: "judged", allows: (current) => labelOf(current)?.id === id },
        wholeFolder: to,
        signal,
      },
    );
  });
  await engine.spread?.(to);
}

/** The options for a name that the data set does not have yet. */
function newName({ signal }: FolderWork, { to }: FreezePlan, name: string): NameOptions {
  const allows = (current: KnownFile | undefined) => current === undefined || isImplied(current);
  const condition = { kind: "judged", allows } as const;
  return { name, condition, wholeFolder: to, skipsEarlyRead: true, signal };
}

/** Writes a new name, unless an earlier run of the job has written it. */
async function once(
  { pool, isResumed }: FolderWork,
  { name, id, write }: { name: string; id: string; write: () => Promise<unknown> },
): Promise<void> {
  if (isResumed && labelOf(await pool.peek(name))?.id === id) return;
  try {
    await write();
  } catch (error) {
    if (!hasCode(error, "precondition_failed", "full")) throw error;
    if (labelOf(await currentOf(pool, name))?.id === id) return;
    throw error.code === "full" ? error : nameTaken(name);
  }
}

async function requireMarker({ work: { pool }, plan }: Freezing): Promise<FrozenLabel> {
  const label = labelOf(await currentOf(pool, plan.to));
  if (label?.id !== plan.id) throw interrupted(plan, "it was deleted or renamed");
  return label;
}

function interrupted({ to }: FreezePlan, why: string): SkyringError {
  const text = `Cannot finish the data set ${to}: ${why} in the meantime`;
  return new SkyringError("conflict", text, { data: { name: to } });
}
