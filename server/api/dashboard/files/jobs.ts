// Operations on many files in the dashboard. A short one is answered with its result, and a long
// one with the page that follows its job.

import { hasCode, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import {
  fileJobHref,
  FileJobPage,
  FileJobPart,
  type FileJobView,
} from "../../../../web/pages/files/job.tsx";
import { parentOf } from "../../../../shared/base/paths.ts";
import type { Operation, Outcome } from "../../../engine/jobs/folders/operations.ts";
import type { App } from "../../app/routes.ts";
import { routeLive, type Ui } from "../base/page_routes.ts";
import { undoFields } from "./undo_offers.ts";
import { jobEnded } from "../../../../shared/upkeep/admin/job.ts";
import type { Pair } from "../../../engine/jobs/bulk/work.ts";
import { capital, counted } from "../../../../web/pages/base/words.ts";
import { attachedRowsMax } from "../../../../web/pages/files/attachments.tsx";
import { cancelFileJobForm } from "../../../../web/pages/files/list_forms.ts";
import { serveForm } from "../base/serve_form.ts";

/** By this time a job is listed, so its page can show it. */
const firstWaitMs = 1_500;
/** So few files take longer only on a busy node. Their result says more than the job's page. */
const [fewFilesMax, fewFilesWaitMs] = [200, 15_000];

const questions = {
  moved: "If you continue:",
  "moved back": "Move other people's work too?",
  restored: "Restore and give more people access?",
} as const;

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
      folder: first ? parentOf(first.from) : folder,
      files: isDone ? job.blocks.done : 0,
    };
    return { folder, job, split, undo: { ...undoFields(offer, form), job: job.id } };
  };
  routeLive(app, ui, { path: "job", access: "member", read, Page: FileJobPage, Part: FileJobPart });
  serveForm(app, {
    ui,
    spec: cancelFileJobForm,
    access: "member",
    // The page says how the job has ended.
    run: ({ subject: { id } }) => cancelJob(ui, id).then(() => ({})),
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
export async function runOrShowJob<Done>(
  { services: { operations, caller } }: Ui,
  operation: Operation,
  { folder, answer }: {
    readonly folder: string;
    readonly answer: (outcome: Outcome) => Done | Promise<Done>;
  },
): Promise<Done | { readonly next: string }> {
  let outcome = await operations.run(caller, operation, { waitMs: firstWaitMs });
  const { id, total } = outcome.job;
  if (!outcome.isDone && total <= fewFilesMax) {
    outcome = await operations.follow(caller, { id, waitMs: fewFilesWaitMs });
  }
  if (outcome.isDone) return await answer(outcome);
  return { next: fileJobHref(folder, id) };
}

/** Turns the obstacles of a move or a restore into a warning that its form can accept. */
export function consentError(error: unknown, verb: keyof typeof questions): unknown {
  const obstacles = hasCode(error, "conflict") ? error.data["obstacles"] : undefined;
  if (!Array.isArray(obstacles)) return error;
  const lines = obstacles.slice(0, attachedRowsMax).map(String);
  const others = obstacles.length - lines.length;
  if (others > 0) lines.push(`and ${counted(others, "other")}`);
  const warning = [
    `Nothing has been ${verb} yet. ${questions[verb]}`,
    ...lines.map((line) => `${capital(line)}.`),
  ].join("\n");
  return new SkyringError("conflict", warning, { data: { needs: "confirmation" } });
}

/** Work whose obstacles become a warning. */
export function askingConsent<Done>(
  verb: keyof typeof questions,
  work: Promise<Done>,
): Promise<Done> {
  return work.catch((error) => Promise.reject(consentError(error, verb)));
}
