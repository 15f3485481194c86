// Copies a folder as it was at an earlier time. It is a job kind of its own, so that no node of the
// previous release resumes it as a copy of the current files.

import { hasFolder } from "../bulk/work.ts";
import { nameTaken } from "../bulk/file_transfer.ts";
import { step } from "../bulk/runner.ts";
import { copyPage, reportMissing } from "../folders/folder_copies.ts";
import { assertNoFrozenMerge } from "../folders/frozen_checks.ts";
import { type OperationKind, type Plan, shownNames } from "../folders/operation_kind.ts";
import type { MomentRequest } from "../folders/transfers.ts";
import type { PastPorts } from "../undo/past_folder.ts";
import { chooseMoment, type Moment, momentPass, surveyMoment } from "./moments.ts";

interface PastCopyPlan extends Plan, Moment {
  readonly replaces: boolean;
}

/** The checks and passes of such a copy. */
export function pastCopyKind(engine: PastPorts): OperationKind<MomentRequest, PastCopyPlan> {
  return {
    verb: "copied",

    async plan(check, request) {
      const { ports: { pool }, names } = check;
      const moment = await chooseMoment(check, request);
      const { from, to } = moment;
      const { replaces = false } = request;
      const begunAt = names.catalog.clock.cutoff();
      const isMerge = await hasFolder(pool, to);
      if (isMerge && !replaces) throw nameTaken(to);
      await assertNoFrozenMerge(check, { from, to, kind: "copy", onTaken: "replace" });
      const { files: total, bytes } = await surveyMoment(engine, { check, moment, verb: "copy" });
      // A merge may replace as much as it adds, so each of its files is checked when it is copied.
      if (!isMerge) await pool.checkWrite(to, { bytes });
      const what = `copy ${shownNames([from])} to ${shownNames([to])}`;
      return { ...moment, what, total, begunAt, replaces };
    },

    passes: (work, { replaces, ...moment }) => [
      momentPass(engine, { work, moment, handle: (items) => copyPage(work, { items, replaces }) }),
      step(() => Promise.resolve(reportMissing(work, { ...moment, files: [], folders: [moment] }))),
    ],
  };
}
