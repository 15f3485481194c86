// The state of a backup that a node runs: its schedule, its current or last task, and its actions.

import type { CallOutput } from "../../../../shared/upkeep/admin/node_calls.ts";
import { type BackupTask, describeKeep, intervals } from "../../../../shared/backup/backup_plan.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { Ago, Notice, TextNotice, Until } from "../../base/picture.tsx";
import { capital, sizeOf } from "../../base/words.ts";
import { backupTaskForm } from "./backup_specs.ts";
import { buttonForm, Form } from "../../base/form.tsx";

/** The schedule and status of a backup, as reported by the node that runs it. */
export type PlanStatus = CallOutput<"backup.status">["plans"][number];

interface PlanProps {
  readonly plan: PlanStatus;
  readonly now: number;
}

/**
 * Shows a backup's schedule, status and actions. `fault` is an error that is displayed elsewhere on
 * the page, so the panel does not repeat it.
 */
export function PlanPanel(
  { plan, now, nodeName, fault }: PlanProps & { nodeName: string; fault: string | undefined },
) {
  const { id, everyMs, keep, pending, task, nextRunAt, result } = plan;
  const isShown = fault !== undefined && result?.lines[0]?.startsWith(fault);
  return (
    <>
      <p>
        {nodeName} runs this backup {intervals.get(everyMs)}, and keeps {describeKeep(keep)}.{" "}
        {!task && (
          <>
            The next run starts {nextRunAt > now ? <Until at={nextRunAt} now={now} /> : "shortly"}.
          </>
        )}
      </p>
      {pending && (
        <TextNotice sign="suspect" tone="wanted">
          The retention drops to {describeKeep(pending.keep)}{" "}
          <Until at={pending.from} now={now} />. To keep more runs, change the backup's settings.
        </TextNotice>
      )}
      {task
        ? <TaskProgress task={task} progress={plan.progress} />
        : !isShown && <Result plan={plan} now={now} />}
      <Form {...buttonForm(backupTaskForm, { id })} look="acts">
        {task
          ? (
            <button type="submit" class="btn" id={`cancel-${id}`} name="task" value="cancel">
              Cancel
            </button>
          )
          : (
            <>
              <button type="submit" class="btn" name="task" value="run">Back up now</button>
              <button
                type="submit"
                class="btn"
                name="task"
                value="verify"
                title="Reads the whole backup back, repairs any damage, and adds a run"
              >
                Verify
              </button>
            </>
          )}
        <a class="btn" href={`/ui/backup/browse?id=${id}`}>Browse and restore…</a>
        <a class="btn" href={`/ui/backup/edit?id=${id}`}>Settings…</a>
      </Form>
    </>
  );
}

function titleOf(task: BackupTask): string {
  if (task.kind === "restore") return `The restore of ${task.name || "the whole pool"}`;
  return task.kind === "run" ? "The backup" : "The verification";
}

function TaskProgress({ task, progress }: { task: BackupTask; progress: PlanStatus["progress"] }) {
  const { label = "opening the target", done = 0, total = 0 } = progress ?? {};
  // The progress total is only an estimate of the pool's size. Hide the total once the backup has
  // processed that much.
  const hasTotal = total > done;
  return (
    <div class="up is-wanted">
      <b class="said">{titleOf(task)} is running.</b>
      <span class="soft">
        {label}
        {done > 0 && ` · ${hasTotal ? sizeOf(done, total) : formatSize(done)}`}
      </span>
      <progress aria-label={titleOf(task)} {...hasTotal && { max: total, value: done }}></progress>
    </div>
  );
}

/** The last lines of a result need action, so the earlier ones are folded. */
const linesShown = 12;

function Result({ plan: { result }, now }: PlanProps) {
  if (result === undefined) return null;
  const { task, isOk, at, lines } = result;
  // Show no notice for an uneventful run, because the table of runs already has its summary.
  if (isOk && task.kind === "run" && lines.every((line) => /^(backed up|pruned) /.test(line))) {
    return null;
  }
  const paragraphs = lines.map((line) => <p>{isOk ? capital(line) : line}.</p>);
  return (
    <Notice sign={isOk ? "seeding" : "dead"} tone={isOk ? "held" : "risk"}>
      <div class="said">
        <b>
          {titleOf(task)} {isOk ? "succeeded" : "reported errors"} <Ago at={at} now={now} />.
        </b>
        {paragraphs.length > linesShown && (
          <details>
            <summary>Show all {paragraphs.length} lines</summary>
            {paragraphs.slice(0, -linesShown)}
          </details>
        )}
        {paragraphs.slice(-linesShown)}
        {isOk && task.kind === "restore" && task.name === "" && (
          <p>
            If this is a new pool, revoke again any access that you revoked after that run, and log
            in again on each <a href="/ui/computers">computer</a>.
          </p>
        )}
      </div>
    </Notice>
  );
}
