// The page that lists the pool's backups and their runs. It covers both backups that nodes run and
// backups made from the command line.

import {
  type BackupCondition,
  type BackupReport,
  conditionOf,
  interruptedError,
  lastFault,
  type ReportedRun,
  runsAt,
} from "../../../../shared/backup/backup_report.ts";
import { recoveryFileName } from "../../../../shared/backup/recovery_key.ts";
import { formatDuration, formatSize } from "../../../../shared/base/units.ts";
import type { Sign, Tone } from "../../../charts/glyph.ts";
import { Head, Live, Page, type PageProps } from "../../base/frame.tsx";
import { Ago, Glyph, Notice, Refusal, Section, TextNotice } from "../../base/picture.tsx";
import { Table } from "../../base/table.tsx";
import { asInstalled, counted, sinceText, whole } from "../../base/words.ts";
import { targetKinds } from "./backup_forms.tsx";
import { PlanPanel, type PlanStatus } from "./backup_status.tsx";
import { forgetBackupForm } from "./backup_specs.ts";
import { buttonForm, Form, FormNotice } from "../../base/form.tsx";

/** All reports. */
export interface BackupView {
  readonly now: number;
  readonly items: readonly ListedBackup[];
  /** Whether a notification URL is configured, on this node or for the whole pool. */
  readonly notifies: boolean;
}

/**
 * A backup as listed on the page. For a backup that a node runs, `plan` has its schedule and
 * status, or `error` explains why they could not be fetched.
 */
interface ListedBackup extends BackupReport {
  readonly id: string;
  readonly nodeName?: string;
  readonly plan?: PlanStatus | undefined;
  readonly error?: string;
}

/** The states of an existing backup that this pool has connected, but not yet run. */
type Recovery = "found" | "restoring" | "restored" | "restoreFailed";

/** The worst first. */
const titles: Readonly<Record<BackupCondition | Recovery | "laterStep" | "orphaned", string>> = {
  orphaned: "A backup has no node to run it.",
  failed: "A backup has failed.",
  overdue: "A backup is overdue.",
  laterStep: "A backup completed, but a later step failed.",
  restoreFailed: "A restore reported errors.",
  restoring: "A restore is running.",
  running: "A backup is running.",
  waiting: "A backup is waiting for its first run.",
  found: "An existing backup is connected, and can be restored.",
  restored: "The restore succeeded.",
  ok: "The last backup succeeded.",
};
const marks: Readonly<Record<ReportedRun["state"] | "interrupted", readonly [Sign, Tone]>> = {
  running: ["fetching", "wanted"],
  done: ["seeding", "held"],
  incomplete: ["suspect", "risk"],
  interrupted: ["paused", "off"],
  failed: ["dead", "risk"],
};

/** The whole page. */
export function BackupPage({ view, frame }: PageProps<BackupView>) {
  return (
    <Page view={frame} title="Backup" page="backup">
      <FormNotice frame={frame} />
      <Live part="/ui/part/backup">
        <BackupPart view={view} />
      </Live>
      <Section
        look="block backup"
        id="setup"
        title={`Set up ${view.items.length > 0 ? "another" : "a"} backup`}
      >
        <div class="acts">
          {Object.entries(targetKinds).map(([kind, name]) => (
            <a class="btn" href={`/ui/backup/new?kind=${kind}`}>To {name}…</a>
          ))}
        </div>
        <p class="caption">
          Backups made with <code>{asInstalled("skyring backup")}</code>{" "}
          on any computer also appear on this page. To recover a lost pool, choose where its backup
          is, and enter the recovery key.
        </p>
      </Section>
    </Page>
  );
}

/** The part that a poll replaces. */
export function BackupPart({ view: { items, now, notifies } }: { readonly view: BackupView }) {
  const conditions: readonly string[] = items.map((report) => {
    if (report.node && !report.plan && !report.error) return "orphaned";
    if (lastFault(report, now)?.state === "done") return "laterStep";
    const condition = conditionOf(report, now);
    if (condition !== "waiting") return condition;
    const { task, result, found } = report.plan ?? {};
    if (task) return task.kind === "restore" ? "restoring" : "running";
    if (result?.task.kind === "restore") return result.isOk ? "restored" : "restoreFailed";
    return found ? "found" : condition;
  });
  const [, title] = Object.entries(titles).find(([one]) => conditions.includes(one)) ?? [];
  return (
    <>
      <Head
        title={title ?? "This pool has no backup."}
        says="Copies protect against a failed disk. Only a backup in another place protects against fire, theft or a stolen admin token."
      />
      {!notifies && items.length > 0 && (
        <TextNotice sign="looking">
          To be alerted when a backup fails or is changed,{" "}
          <a href="/ui/settings#notifications">set up notifications</a>.
        </TextNotice>
      )}
      {items.map((report) => <Backup report={report} now={now} />)}
    </>
  );
}

function Backup({ report, now }: { report: ListedBackup; now: number }) {
  const { id, target, everyMs, keep, since, hasSucceeded, node, nodeName = "", plan, error } =
    report;
  const [runs, fault] = [runsAt(report, now), lastFault(report, now)];
  const schedule = everyMs === undefined ? "Runs manually" : `Runs every ${sinceText(everyMs)}`;
  const said = [fault?.error, ...plan?.result?.lines ?? []];
  const orphaned = "No node runs this backup any more. Set it up again with its recovery key.";
  return (
    <Section look="block backup" id={`backup-${id}`} title={<span class="said">{target}</span>}>
      <p>
        {!node && `${schedule}${keep ? `, and keeps ${keep}` : ""}. `}
        {hasSucceeded
          ? (
            <>
              The last complete run ended <Ago at={since} now={now} />.
            </>
          )
          : plan?.found
          ? (
            <>
              It had {counted(plan.found.runs, "run")} when it was connected. The latest began{" "}
              <Ago at={plan.found.lastAt} now={now} />.
            </>
          )
          : "No run has completed yet."}
      </p>
      {fault !== undefined && (
        <Notice sign="dead" tone="risk">
          <p class="said">{fault.error ?? "The last run failed"}.</p>
        </Notice>
      )}
      {plan
        ? <PlanPanel plan={plan} now={now} nodeName={nodeName} fault={fault?.error} />
        : node && <Refusal text={error ?? orphaned} />}
      {plan && said.some((line) => line?.includes(" --")) && (
        <p class="caption">
          The flags above belong to <code>{asInstalled("skyring backup")}</code>. Your saved{" "}
          {recoveryFileName} is its key file, and has the commands that open this backup.
        </p>
      )}
      {!node && conditionOf(report, now) === "overdue" && (
        <TextNotice sign="suspect" tone="risk">
          It is overdue. Check <code>skyring service status</code> on the computer that runs it.
        </TextNotice>
      )}
      {runs.length > 0 && <Runs target={target} runs={runs} now={now} />}
      {!plan && (
        <Form {...buttonForm(forgetBackupForm, { id })} look="">
          <button type="submit" class="btn">Forget this backup</button>{" "}
          <span class="caption">
            The backup's data is not deleted, and it is listed again after its next run.
          </span>
        </Form>
      )}
    </Section>
  );
}

function Runs(
  { target, runs, now }: { target: string; runs: readonly ReportedRun[]; now: number },
) {
  return (
    <Table
      label={`Runs to ${target}`}
      columns={[
        "Started",
        "Result",
        ["Files", "num"],
        ["Size", "num"],
        ["New", "num"],
        ["Took", "num hide-s"],
      ]}
    >
      {runs.map((run) => <Run run={run} now={now} />)}
    </Table>
  );
}

function Run({ run, now }: { readonly run: ReportedRun; readonly now: number }) {
  const { startedAt, seenAt, files, bytes, newBytes, error } = run;
  const state = error === interruptedError ? "interrupted" : run.state;
  const hasDuration = state !== "running" && state !== "interrupted" && seenAt > startedAt;
  const [sign, tone] = marks[state];
  return (
    <tr>
      <td class="nowrap">
        <Ago at={startedAt} now={now} />
      </td>
      <td class="nowrap" title={error}>
        <span>
          <Glyph sign={sign} tone={tone} /> {state}
        </span>
      </td>
      <td class="num">{files !== undefined && whole(files)}</td>
      <td class="num">{bytes !== undefined && formatSize(bytes)}</td>
      <td class="num">{newBytes !== undefined && formatSize(newBytes)}</td>
      <td class="num hide-s">
        {hasDuration && formatDuration(seenAt - startedAt)}
      </td>
    </tr>
  );
}
