// The backups that have reported to the pool, their runs, and the commands that set one up. There
// is no form for that, because the pool must never get the keys of a backup.

import {
  type BackupCondition,
  type BackupReport,
  conditionOf,
  lastFault,
  type ReportedRun,
  runsAt,
} from "../../../shared/backup/backup_report.ts";
import { formatDuration, formatSize } from "../../../shared/base/units.ts";
import type { Sign, Tone } from "../../charts/glyph.ts";
import { Head, Live, Page, type PageProps } from "../base/frame.tsx";
import { Ago, Command, Glyph, Notice, Section } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { asInstalled, sinceText, whole } from "../base/words.ts";

/** All reports. */
export interface BackupView {
  readonly now: number;
  readonly items: readonly (BackupReport & { readonly id: string })[];
}

/** The worst first. */
const titles: Readonly<Record<BackupCondition, string>> = {
  failed: "A backup has failed.",
  overdue: "A backup is overdue.",
  running: "A backup is running.",
  waiting: "A backup is waiting for its first run.",
  ok: "The last backup succeeded.",
};
const marks: Readonly<Record<ReportedRun["state"], readonly [Sign, Tone]>> = {
  running: ["fetching", "wanted"],
  done: ["seeding", "held"],
  incomplete: ["suspect", "risk"],
  failed: ["dead", "risk"],
};
const access = "--key-file key --id ID --secret-file secret https://HOST/BUCKET/PREFIX";

/** The whole page. */
export function BackupPage({ view, frame }: PageProps<BackupView>) {
  return (
    <Page view={frame} title="Backup" page="backup">
      <Live part="/ui/part/backup">
        <BackupPart view={view} />
      </Live>
      <Section
        look="block backup"
        id="setup"
        title="Set up a backup"
        small="on any computer that can reach this pool"
      >
        <p class="caption">
          The target is a bucket in any S3 store, such as a friend's Skyring. For a disk, specify a
          folder and omit the ID and secret. The first run creates the encryption key. Keep a copy
          of it elsewhere: nobody can read the backup without it.
        </p>
        <Command text={asInstalled(`skyring backup --new-key ${access}`)} />
        <p class="caption">Then schedule it daily, and prune old runs:</p>
        <Command text={`skyring service install backup --every 1d --keep 7d,4w,12mo ${access}`} />
        <p class="caption">To recover the files, even without a pool:</p>
        <Command text={asInstalled(`skyring rescue ${access} --to saved`)} />
      </Section>
    </Page>
  );
}

/** The part that a poll replaces. */
export function BackupPart({ view: { items, now } }: { readonly view: BackupView }) {
  const conditions: readonly string[] = items.map((report) => conditionOf(report, now));
  const [, title] = Object.entries(titles).find(([one]) => conditions.includes(one)) ?? [];
  return (
    <>
      <Head
        title={title ?? "This pool has no backup."}
        says="Copies protect against a failed disk. Only a backup in another place protects against fire, theft or a stolen admin token."
      />
      {items.map((report) => <Backup report={report} now={now} />)}
    </>
  );
}

function Backup({ report, now }: { report: BackupView["items"][number]; now: number }) {
  const { id, target, everyMs, keep, since, hasSucceeded } = report;
  const [runs, fault] = [runsAt(report, now), lastFault(report, now)];
  const plan = everyMs === undefined ? "Runs manually" : `Runs every ${sinceText(everyMs)}`;
  return (
    <Section look="block backup" id={`backup-${id}`} title={<span class="said">{target}</span>}>
      <p>
        {plan}
        {keep !== undefined && `, and keeps ${keep}`}. {hasSucceeded
          ? (
            <>
              The last complete run ended <Ago at={since} now={now} />.
            </>
          )
          : "No run has completed yet."}
      </p>
      {fault !== undefined && (
        <Notice sign="dead" tone="risk">
          <p class="said">{fault.error ?? "The last run failed"}.</p>
        </Notice>
      )}
      {conditionOf(report, now) === "overdue" && (
        <Notice sign="suspect" tone="risk">
          <p>
            It is overdue. Check <code>skyring service status</code> on the computer that runs it.
          </p>
        </Notice>
      )}
      {runs.length > 0 && (
        <Table
          label={`Runs to ${target}`}
          columns={["Begun", "Result", ["Files", "num"], ["Size", "num"], ["New", "num"], [
            "Took",
            "num",
          ]]}
        >
          {runs.map((run) => <Run run={run} now={now} />)}
        </Table>
      )}
      <form method="post" action="/ui/backup/forget">
        <input type="hidden" name="id" value={id} />
        <button type="submit" class="btn">Forget this backup</button>{" "}
        <span class="caption">
          The backup's data is not deleted, and it is listed again after its next run.
        </span>
      </form>
    </Section>
  );
}

function Run({ run, now }: { readonly run: ReportedRun; readonly now: number }) {
  const { state, startedAt, seenAt, files, bytes, newBytes, error } = run;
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
      <td class="num">{state !== "running" && formatDuration(Math.max(0, seenAt - startedAt))}</td>
    </tr>
  );
}
