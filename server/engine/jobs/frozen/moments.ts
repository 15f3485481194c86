// Reads a folder as it was at one moment, for a job that copies it. A listing of the past shows
// what it knows, but a copy must have every file or fail. So whatever may be missing is reported.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { showsVersion } from "../../../../shared/access/people/past_rights.ts";
import type { Caller } from "../../../../shared/access/people/rights.ts";
import type { FileEntry } from "../../../../shared/files/file_entry.ts";
import { isImplied, moveHeader } from "../../../../shared/files/file_labels.ts";
import { isChangedAfter } from "../../../../shared/files/later_changes.ts";
import { addFailure } from "../../../../shared/files/tally.ts";
import { utcText } from "../../../../shared/jobs/undo/hold.ts";
import type { Named, PastState } from "../../../../shared/jobs/undo/past_state.ts";
import { requireWhole } from "../../files/pool_reads.ts";
import type { FileInfo } from "../../files/read_results.ts";
import { checkedTarget } from "../bulk/file_transfer.ts";
import { type Transferred, withTargets } from "../bulk/move_pages.ts";
import type { Pass } from "../bulk/runner.ts";
import { isCounted, type Pair } from "../bulk/work.ts";
import { assertCopyable } from "../folders/folder_copies.ts";
import { assertNoFrozenChange } from "../folders/frozen_checks.ts";
import type { CheckPorts, FolderWork } from "../folders/operation_kind.ts";
import { assertNotSplit } from "../folders/split_folders.ts";
import { inStoredForm, type MomentRequest } from "../folders/transfers.ts";
import { PastFolder, type PastPorts } from "../undo/past_folder.ts";
import { pastInfo, viewpointOf } from "../undo/past_pool.ts";
import { assertMay } from "../../access/people/guarded_pool.ts";
import { Findings } from "./findings.ts";

/** A folder at one moment, and the name of its copy. */
export interface Moment extends Pair {
  /** In ms since the epoch. */
  readonly at: number;
  /** True if that is when the job began. */
  readonly isStart: boolean;
}

/** A name at that moment. Without `file`, nobody knows what it held. */
interface Found extends Named {
  readonly file: FileInfo | undefined;
  /** Whether the caller must not learn the name. */
  readonly isSecret: boolean;
}

/** What a scan has found. `files` excludes folders. */
export interface Survey {
  readonly files: number;
  readonly bytes: number;
}

const gapText = "its content at that time is no longer kept, or is hidden from you";

/** Checks the two names, and fixes the moment. @throws {SkyringError} as an operation's plan */
export async function chooseMoment(check: CheckPorts, request: MomentRequest): Promise<Moment> {
  const { ports, ports: { pool, caller }, names } = check;
  const pair = await inStoredForm({ ...request, to: checkedTarget(request.to, true) }, pool);
  assertCopyable(caller, pair);
  if (pair.to.startsWith(pair.from) || pair.from.startsWith(pair.to)) {
    const text = `Cannot copy ${pair.from} to ${pair.to}: one folder contains the other`;
    throw new SkyringError("bad_request", text);
  }
  await pool.checkWrite(pair.to);
  requireWhole(await pool.find([]));
  const now = names.catalog.clock.cutoff();
  const at = Math.min(request.at ?? now, now);
  const version = { replacedAt: at };
  if (at < now && !showsVersion(caller.permissions, { name: pair.from, version })) {
    const text = `Cannot read ${pair.from} as of ${utcText(at)}: your permission does not ` +
      "include its earlier versions from that time";
    throw new SkyringError("forbidden", text, { data: { name: pair.from } });
  }
  await assertNotSplit(ports, pair.from);
  await assertNoFrozenChange(check, { added: [pair.to] });
  return { ...pair, at, isStart: at === now };
}

/**
 * Passes every file and folder marker of the moment to `visit`, which may add to the findings.
 * @throws {SkyringError} not_found, not_ready; conflict if there are findings
 */
export async function surveyMoment(
  engine: PastPorts,
  { check: { ports }, moment, verb, visit }: {
    readonly check: CheckPorts;
    readonly moment: Moment;
    readonly verb: string;
    readonly visit?: (found: { file: FileInfo; entry: FileEntry; faults: Findings }) => void;
  },
): Promise<Survey> {
  const { from, at, isStart } = moment;
  const source = isStart ? from : `${from} as of ${utcText(at)}`;
  const faults = new Findings();
  let [files, bytes, isEmpty] = [0, 0, true];
  for await (const { name, entry, file, isSecret } of namesAt(engine, { ...ports, moment })) {
    isEmpty = false;
    if (entry.current?.headers?.[moveHeader] !== undefined) await assertNotSplit(ports, name);
    if (file === undefined) faults.add(isSecret ? "a file" : name, gapText);
    else visit?.({ file, entry, faults });
    if (file !== undefined && isCounted(file)) [files, bytes] = [files + 1, bytes + file.size];
  }
  if (faults.count > 0) {
    const text = `Cannot ${verb} ${source}: ${faults.lines().join("; ")}`;
    throw new SkyringError("conflict", text, { data: { name: from } });
  }
  if (!isEmpty) return { files, bytes };
  const text = `Cannot find folder ${source}: it ${isStart ? "has" : "had"} no files`;
  throw new SkyringError("not_found", text, { data: { name: from } });
}

/** The pass that gives the files of a moment to `handle`, page by page, with their new names. */
export function momentPass(
  engine: PastPorts,
  { work, moment, handle }: {
    readonly work: FolderWork;
    readonly moment: Moment;
    readonly handle: (items: readonly Transferred[]) => Promise<void>;
  },
): Pass {
  return {
    async page(after) {
      const { caller } = work.ports;
      assertMay(caller, "read", moment.from);
      assertMay(caller, "create", moment.to);
      requireWhole(await work.pool.find([]));
      const page: Found[] = [];
      for await (const found of namesAt(engine, { caller, moment, after })) {
        if (page.push(found) >= work.pageSize) break;
      }
      await handle(withTargets(page.flatMap(({ file }) => file ?? []), moment));
      for (const { name, isSecret } of page.filter(({ file }) => file === undefined)) {
        const shown = isSecret ? moment.from : name;
        const detail = `Cannot copy ${isSecret ? "a file" : name}: ${gapText}`;
        addFailure(work.tally, { name: shown, code: "not_found", detail });
      }
      return page.length < work.pageSize ? null : page.at(-1)?.name ?? null;
    },
  };
}

/** The names that had a file at the moment, or may have had one, in the order of a listing. */
async function* namesAt(
  engine: PastPorts,
  { caller, moment: { from: folder, at, isStart }, after }: {
    readonly caller: Caller;
    readonly moment: Moment;
    readonly after?: string | undefined;
  },
): AsyncGenerator<Found> {
  // A job keeps the files that had these names at its start, whatever is renamed while it runs.
  const view = { folder, at, isLiteral: isStart };
  const past = await PastFolder.open(engine, { ...viewpointOf({ caller, at }, folder), ...view });
  if (past.mayLackNames) {
    const text = `Cannot read ${folder} as of ${utcText(at)}: the pool no longer knows which ` +
      "files were deleted that long ago";
    throw new SkyringError("conflict", text, { data: { name: folder } });
  }
  const whole = caller.role === "admin"
    ? past
    : await PastFolder.open(engine, { ...view, readable: [""], owned: [""] });
  for await (const page of whole.pages(folder, { after })) {
    for (const name of page) {
      const named = past.named(name);
      let state = isStart && currentState(named, { at, now: engine.now() }) ||
        await past.stateOf(named);
      // A version that is hidden from the caller reads as absent.
      const isHidden = state.kind === "absent" && whole !== past &&
        (await whole.stateOf(whole.named(name))).kind !== "absent";
      if (isHidden) state = { kind: "unknown" };
      if (state.kind === "absent" || state.kind === "file" && isImplied(state.file)) continue;
      const file = state.kind === "file"
        ? { ...pastInfo(engine, name, state), isUnkept: state.isUnkept }
        : undefined;
      yield { ...named, file, isSecret: !file && (isHidden || past.isSecret(named)) };
    }
  }
}

/** The file that a name still has. Unlike its timeline, this includes one with a future date. */
function currentState(
  { entry }: Named,
  since: { readonly at: number; readonly now: number },
): PastState | undefined {
  if (isChangedAfter(entry, since)) return undefined;
  const { current: file, changedAt: from } = entry;
  return file === undefined ? { kind: "absent" } : { kind: "file", file, from };
}
