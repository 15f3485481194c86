// "Undo" after a deletion or a move.

import type { Caller } from "../../../../shared/access/people/rights.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { counted } from "../../../../web/pages/base/words.ts";
import { undoForm } from "../../../../web/pages/files/list_forms.ts";
import { authorOf } from "../../../engine/access/people/guarded_pool.ts";
import { keepFolder } from "../../../engine/files/folder_marks.ts";
import { isFolder } from "../../../../shared/base/paths.ts";
import { hasFolder } from "../../../engine/jobs/bulk/work.ts";
import type { Operation, Outcome } from "../../../engine/jobs/folders/operations.ts";
import type { App } from "../../app/routes.ts";
import { queryTime } from "../../http/requests.ts";
import type { Ui } from "../base/page_routes.ts";
import { type FormInput, serveForm } from "../base/serve_form.ts";
import { releaseRestored } from "./holds.ts";
import { cancelJob, consentError, runOrShowJob } from "./jobs.ts";
import { changeWords, stillPausedWords } from "./outcome_words.ts";
import { listAfter, type OrderDone, picksOf } from "./selections.ts";

type Input = FormInput<typeof undoForm>;

/** Adds the form. */
export function routeReverts(app: App, ui: Ui): void {
  serveForm(app, { ui, spec: undoForm, access: "member", run: (input) => revert(ui, input) });
}

async function revert(ui: Ui, input: Input): Promise<OrderDone> {
  const { subject: { folder }, values: { files: offered, job, to }, page } = input;
  const { pool, caller } = ui.services;
  const picks = await picksOf(input.values, pool);
  const operation = revertingOperation(input, caller);
  const isMove = operation.kind !== "restore";
  const verb = isMove ? "moved back" : "restored";
  if (job !== undefined) await cancelJob(ui, job);
  const answer = async (change: Outcome): Promise<OrderDone> => {
    const missing = offered - change.files - change.failed;
    // An empty folder does not go to the trash.
    for (const pick of isMove || missing > 0 || change.failed > 0 ? [] : picks.filter(isFolder)) {
      if (!await hasFolder(pool, pick)) await keepFolder(pick.slice(0, -1), pool);
    }
    const isEmptyFolder = missing <= 0 && job === undefined && picks.some(isFolder);
    const done = change.files + change.failed === 0 && !isEmptyFolder
      ? `Nothing was ${verb}.`
      : changeWords(change, verb, picks);
    const result = {
      row: to[0] ?? picks[0],
      told: done + missingWords(missing, { isMove }) + stillPausedWords(change) +
        (change.shortfall ? ` ${change.shortfall}.` : "") +
        (isMove ? "" : await releaseRestored(ui.services, folder)),
      isIncomplete: change.shortfall !== undefined || change.failed > 0 || missing > 0,
    };
    return { next: listAfter(page, folder), result };
  };
  return await runOrShowJob(ui, operation, { folder, answer }).catch((error) => {
    // No consent overrides the other obstacles of a move back.
    const isFinal = isMove && !(hasCode(error, "conflict") && error.data["hasLaterWork"]);
    throw isFinal ? error : consentError(error, verb);
  });
}

/** The operation that the form describes. @throws {SkyringError} bad_request, bad_setting */
export function revertingOperation(
  { subject: { folder }, values, force: isConfirmed }: Pick<Input, "subject" | "values" | "force">,
  caller: Caller,
): Operation {
  const { pick: picks, to: targets, merged } = values;
  const operation = values.operation || undefined;
  const since = queryTime(values.since ?? values.begun ?? "0", "since");
  if (values.since !== undefined) {
    const common = picks.every((pick) => pick.startsWith(folder)) ? folder : "";
    const prefix = picks.length === 1 ? picks[0] ?? "" : common;
    // Without an operation ID, the deletion's time and author select the files.
    const by = authorOf(caller) ?? "";
    return { kind: "restore", prefix, picks, operation, since, by, isConfirmed };
  }
  if (targets.length !== picks.length || operation === undefined) {
    throw new SkyringError("bad_request", "Cannot undo: the form is incomplete");
  }
  const moved = picks.map((to, index) => ({ from: targets[index] ?? "", to }));
  return { kind: "revert", moved, merged, operation, since, isConfirmed };
}

function missingWords(files: number, { isMove }: { readonly isMove: boolean }): string {
  if (files <= 0) return "";
  if (isMove) return ` ${counted(files, "file", "was")} moved or deleted in the meantime.`;
  return ` ${counted(files, "file", "is")} no longer in the trash, or someone else has since ` +
    `deleted ${files === 1 ? "a newer version of it" : "newer versions of them"}.`;
}
