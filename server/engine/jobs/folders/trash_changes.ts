// Restores or purges the trash below a prefix, or a selection of it.

import { pickedName, type TrashSelection } from "../../../../shared/files/trash_level.ts";
import {
  assertMayPurgeHeld,
  changeFilter,
  changeTrashPage,
  parseTrashCursor,
  readTrash,
  trashCursorText,
  trashPages,
} from "../bulk/trash_pages.ts";
import type { Pass } from "../bulk/runner.ts";
import { purgeFiles } from "../bulk/purges.ts";
import { isAfter, isCounted, isLater, listPage } from "../bulk/work.ts";
import type { FolderPorts } from "./attachments.ts";
import {
  type CheckPorts,
  type FolderWork,
  type OperationKind,
  type Plan,
  shownNames,
  type SkippedFiles,
} from "./operation_kind.ts";
import { assertNoObstacles, WithheldFiles } from "./restore_access.ts";
import { findFormerFolder, findOlderTrash, type OlderTrash } from "./last_deletion.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { allowed, checkMark } from "../../../../shared/base/name.ts";
import { isFolder, overlaps } from "../../../../shared/base/paths.ts";
import { assertMay } from "../../access/people/guarded_pool.ts";
import { requireWhole } from "../../files/pool_reads.ts";
import { entryOf } from "../../files/file_records.ts";
import { assertNoFrozenChange } from "./frozen_checks.ts";
import { stillPaused, withResumedAccess } from "./resumed_access.ts";
import { endTimeOf } from "../../../../shared/files/version_fates.ts";

/** Which part of the trash to restore, or to delete permanently. */
export interface TrashRequest extends TrashSelection {
  readonly kind: "restore" | "purge";
  readonly prefix: string;
  /** Of a purge: whether the earlier versions of current files go too. */
  readonly includesVersions?: boolean | undefined;
  /** As TrashPageChange.includesHeld. */
  readonly includesHeld?: boolean | undefined;
  /** Of a restore: whether to continue although it shows files to new people. */
  readonly isConfirmed?: boolean | undefined;
  /** As TrashPageChange.to. */
  readonly to?: string | undefined;
  /** Makes a restore skip and list files that need a confirmation or whose names are in use. */
  readonly listsSkipped?: boolean | undefined;
}

/** The total only scales the progress bar. */
const countedMax = 20_000;
const skippedText =
  "Some files stay in the trash: their names are in use, or they need a confirmation";

type TrashPlan = Plan & TrashRequest & Partial<Pick<OlderTrash, "older">>;

/** Restores deleted files whose names are free, or purges deleted files, as a request says. */
export function trashKind(verb: string): OperationKind<TrashRequest, TrashPlan> {
  return {
    verb,
    async plan({ ports, ports: { pool }, names }, given) {
      const { kind, prefix, picks, operation } = given;
      assertMayPurgeHeld(ports.caller, given);
      const { stale = false } = await pool.deleted({ prefix, limit: 1, fresh: true });
      if (kind === "restore") requireWhole({ stale });
      const request = kind === "restore" ? await planRestore({ ports, names }, given) : given;
      if (kind === "restore" && !request.isConfirmed && !request.listsSkipped) {
        const { obstacles = [] } = await listSelected(ports, request);
        assertNoObstacles("these files", obstacles);
      }
      const total = (picks ?? request.since ?? operation) === undefined
        ? (await pool.trashSize(prefix, { skipsMarkers: true })).files
        : (await readTrash(pool, { prefix, limit: countedMax })).files
          .filter(changeFilter(request)).filter(isCounted).length;
      return {
        ...request,
        what: picks
          ? `${kind} ${shownNames(picks.map(pickedName))} from the trash`
          : `${kind} the trash${prefix && ` of ${shownNames([prefix])}`}`,
        total,
        begunAt: names.catalog.clock.cutoff(),
      };
    },
    passes: (
      work,
      plan,
    ) => [trashPass(work, plan), ...plan.includesVersions ? [purgeVersions(work, plan)] : []],
    // A job's record has no space for all skipped names, but the trash still lists them.
    remarks: async (ports, { plan, shortfall }) => ({
      ...shortfall && { skipped: await listSelected(ports, plan) },
      ...plan.kind === "restore" && plan.to === undefined &&
        { paused: await stillPaused(ports, plan) },
      ...plan.older && { olderTrash: { since: plan.since ?? 0, older: plan.older } },
    }),
  };
}

/** Leaves out the older trash of deleted folders, unless the request selects files by itself. */
async function planRestore(
  { ports, names }: Pick<CheckPorts, "ports" | "names">,
  given: TrashRequest,
): Promise<TrashRequest & Partial<TrashPlan>> {
  const request = { ...given, to: await checkedTarget(ports, given) };
  await assertNoFrozenChange({ ports, names }, { added: request.to ? [request.to] : [] });
  const { prefix, picks, since, operation } = request;
  if ((since ?? operation) !== undefined) return request;
  if (picks === undefined) {
    const former = request.to &&
      await findFormerFolder({ pool: ports.pool, catalog: names.catalog }, prefix);
    return { ...request, ...former || await findOlderTrash(ports.pool, prefix) };
  }
  const found: (OlderTrash | undefined)[] = [];
  for (const pick of picks) found.push(await findOlderTrash(ports.pool, pick));
  return {
    ...request,
    pickedSince: found.map((one) => one?.since ?? 0),
    older: found.reduce((sum, one) => sum + (one?.older ?? 0), 0),
  };
}

/** @throws {SkyringError} bad_name, bad_request, forbidden, not_found, exists */
async function checkedTarget(
  { caller, pool }: FolderPorts,
  { prefix, to: given }: TrashRequest,
): Promise<string | undefined> {
  if (given === undefined) return undefined;
  const to = allowed(checkMark(given));
  const refusal = (code: SkyringError["code"], why: string) =>
    new SkyringError(code, `Cannot restore ${prefix} to ${to}: ${why}`, { data: { name: to } });
  if (!isFolder(prefix)) throw refusal("bad_request", "only a folder can get another name");
  if (overlaps(prefix, to)) throw refusal("bad_request", "choose a name outside of that folder");
  assertMay(caller, "create", to);
  if ((await pool.trashSize(prefix)).files === 0) throw refusal("not_found", "its trash is empty");
  if ((await pool.entries({ prefix: to, limit: 1, fresh: true })).items.length === 0) return to;
  throw refusal("exists", "that folder already exists");
}

function trashPass(work: FolderWork, plan: TrashPlan): Pass {
  return {
    async page(after) {
      const withheld = new WithheldFiles(work.ports, plan);
      const taken: string[] = [];
      const next = await changeTrashPage(work, {
        ...plan,
        ...plan.listsSkipped && { isWithheld: withheld.check, onTaken: (name) => taken.push(name) },
        purger: work.ports,
        ...plan.to === undefined &&
          { withResumedAccess: (restore) => withResumedAccess(work, plan, restore) },
        after: parseTrashCursor(after),
        isLater({ name, cid }) {
          const entry = entryOf(work.names, name);
          // A displaced file's record also changes with the other files of its name.
          const displaced = entry.expiring.find((one) => one.cid === cid && one.displacedId);
          if (displaced) {
            return isAfterStart(endTimeOf(displaced) ?? 0, { ports: work.ports, plan });
          }
          // A folder rename can bring in old deleted files while this job runs. The job must
          // skip them, and only their records' write time shows that they are new.
          return isLater(work, entry) || isAfterStart(entry.changedAt, { ports: work.ports, plan });
        },
      });
      if (withheld.addTo(taken).taken.length > 0) work.tally.shortfall = skippedText;
      return trashCursorText(next);
    },
  };
}

/** Lists the selected files that are in the trash, except those deleted after a job began. */
async function listSelected(
  ports: FolderPorts,
  request: TrashRequest & Partial<TrashPlan>,
): Promise<SkippedFiles> {
  const [withheld, isSelected] = [new WithheldFiles(ports, request), changeFilter(request)];
  const others: string[] = [];
  for await (const { items } of trashPages(ports.pool, request.prefix)) {
    for (const file of items.filter(isSelected)) {
      if (isAfterStart(file.deletedAt, { ports, plan: request })) continue;
      if (!await withheld.check(file)) others.push(file.name);
    }
  }
  return withheld.addTo(others);
}

/** Purges the versions of current files that were replaced before the job began, and by `until`. */
function purgeVersions(work: FolderWork, plan: TrashPlan): Pass {
  const folder = plan.prefix;
  return {
    async page(after) {
      const { files, next } = await listPage(work, { folder, after });
      const due = files.flatMap(({ name }) => {
        const { expiring } = entryOf(work.names, name);
        const size = expiring.reduce((sum, version) => sum + version.size, 0);
        const times = expiring.map(({ replacedAt }) => replacedAt)
          .filter((time) => time <= (plan.until ?? Infinity))
          .filter((time) => !isAfterStart(time, { ports: work.ports, plan }));
        return times.length === 0 ? [] : [{ name, size, until: Math.max(...times) }];
      });
      await purgeFiles(work, { purger: work.ports, prefix: folder, files: due });
      return next;
    },
  };
}

function isAfterStart(
  time: number,
  { ports, plan }: { readonly ports: FolderPorts; readonly plan: Partial<TrashPlan> },
): boolean {
  const cutoff = plan.begunAt ?? Infinity;
  return isAfter(time, { cutoff, now: ports.own.clock.now() });
}
