// Operations on many files in the dashboard. A short one is answered with its result, and a long
// one with the page that follows its job.

import { hasCode, undefinedIf } from "../../../../shared/base/errors.ts";
import {
  fileJobHref,
  FileJobPage,
  FileJobPart,
  type FileJobView,
} from "../../../../web/pages/files/job.tsx";
import { folderAbove } from "../../../engine/jobs/folders/move_leftovers.ts";
import type { Operation, Outcome } from "../../../engine/jobs/folders/operations.ts";
import { readForm } from "../../app/form_fields.ts";
import { seeOther, uiResponse } from "../../app/page_answer.ts";
import { type App, openTo } from "../../app/routes.ts";
import { routeLive, type Ui } from "../base/page_routes.ts";
import { undoForm } from "./undo_offers.ts";
import { ConfirmationPage } from "../../../../web/pages/files/confirmation.tsx";
import { jobEnded } from "../../../../shared/upkeep/admin/job.ts";
import type { Pair } from "../../../engine/jobs/bulk/work.ts";

/** By this time a job is listed, so its page can show it. */
const firstWaitMs = 1_500;
/** So few files take longer only on a busy node. Their result says more than the job's page. */
const [fewFilesMax, fewFilesWaitMs] = [200, 15_000];

/** Adds the routes. */
export function routeFileJobs(app: App, ui: Ui): void {
  const { nodeActions: actions, operations, caller } = ui.services;
  const read = async ({ url }: Request): Promise<FileJobView> => {
    const query = new URL(url).searchParams;
    const job = await actions.job(query.get("id") ?? "");
    const folder = query.get("folder") ?? "";
    const offer = await operations.undoOf(caller, job.id);
    const isDone = job.state === "done";
    if (offer === undefined || isDone && !offer.isExact) return { folder, job };
    const { moved = [], moved: [first] = [] } = offer;
    const split = jobEnded(job) && !isDone ? await firstUnfinished(ui, moved) : undefined;
    const isRename = moved.length === 1 && first?.from.endsWith("/") && !offer.merged?.length;
    if (isRename && job.state === "cancelled" && !split) return { folder, job, isSuperseded: true };
    const form = {
      folder: first ? folderAbove(first.from) : folder,
      files: isDone ? job.blocks.done : 0,
    };
    return { folder, job, split, undo: `${undoForm(offer, form)}&job=${job.id}` };
  };
  routeLive(app, ui, { path: "job", access: "member", read, Page: FileJobPage, Part: FileJobPart });
  openTo(app, "member").post("/ui/job/cancel", async ({ req }) => {
    const fields = await readForm(req.raw);
    const id = fields.get("id") ?? "";
    await cancelJob(ui, id);
    return seeOther(fileJobHref(fields.get("folder") ?? "", id));
  });
}

async function firstUnfinished(
  { services }: Ui,
  moves: readonly Pair[],
): Promise<Pair | undefined> {
  for (const pair of moves) if (await services.own.facts.haveSameMove(pair)) return pair;
  return undefined;
}

/** Cancels a job, unless it has ended since its page was shown. */
export async function cancelJob({ services: { nodeActions } }: Ui, id: string): Promise<void> {
  const isRunning = async () => (await undefinedIf("not_found", nodeActions.job(id)))?.cancellable;
  try {
    if (await isRunning()) await nodeActions.cancel(id);
  } catch (error) {
    if (await isRunning()) throw error;
  }
}

/** Runs an operation. The job's page leads to `folder`, and `answer` gets a finished result. */
export async function runOrShowJob(
  { services: { operations, caller } }: Ui,
  operation: Operation,
  { folder, answer }: {
    readonly folder: string;
    readonly answer: (outcome: Outcome) => Promise<Response>;
  },
): Promise<Response> {
  let outcome = await operations.run(caller, operation, { waitMs: firstWaitMs });
  const { id, total } = outcome.job;
  if (!outcome.isDone && total <= fewFilesMax) {
    outcome = await operations.follow(caller, { id, waitMs: fewFilesWaitMs });
  }
  if (outcome.isDone) return await answer(outcome);
  return seeOther(fileJobHref(folder, id));
}

/**
 * Renders a page that lists why a restore or undo was refused, and asks whether to proceed anyway.
 * @throws `error`, unless it is a conflict that lists such reasons in `obstacles`
 */
export function askToConfirm(
  ui: Ui,
  { error, request, fields, back, isMove = false }: {
    readonly isMove?: boolean;
    readonly error: unknown;
    readonly request: Request;
    readonly fields: URLSearchParams;
    readonly back: string;
  },
): Response {
  const obstacles = hasCode(error, "conflict") ? error.data["obstacles"] : undefined;
  if (!Array.isArray(obstacles)) throw error;
  const [verb, question] = isMove
    ? ["Undo", "Move other people's work too?"] as const
    : ["Restore", "Restore and give more people access?"] as const;
  const view = { verb, question, action: new URL(request.url).pathname, fields, obstacles, back };
  const frame = { ...ui.views.frame(request), here: back };
  return uiResponse(String(ConfirmationPage({ view, frame })), { request, status: 409 });
}
