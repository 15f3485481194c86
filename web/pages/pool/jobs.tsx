// What goes on: long work of all nodes with its progress and result, and what has happened.

import { formatDuration, formatSize } from "../../../shared/base/units.ts";
import { jobEnded, type JobSnapshot } from "../../../shared/upkeep/admin/job.ts";
import { isFileJob } from "../../../shared/upkeep/admin/pool_job.ts";
import type { Sign, Tone } from "../../charts/glyph.ts";
import { Advice } from "./advice.tsx";
import { IncidentList } from "./incident_list.tsx";
import { Head } from "../base/frame.tsx";
import { Ago, Glyph, Section } from "../base/picture.tsx";
import type { PoolView } from "../base/pool_view.ts";
import { counted, whole } from "../base/words.ts";

/** Here, the jobs are also those that have ended, the newest first. */
export type JobsView = Pick<PoolView, "now" | "nodes" | "jobs" | "incidents">;

const marks: Readonly<Record<JobSnapshot["state"], readonly [Sign, Tone]>> = {
  waiting: ["looking", "wanted"],
  running: ["fetching", "wanted"],
  done: ["seeding", "held"],
  failed: ["dead", "risk"],
  cancelled: ["readonly", "off"],
};

/** The part that a poll replaces. */
export function JobsPart({ view }: { readonly view: JobsView }) {
  const { jobs, now } = view;
  const open = jobs.filter((job) => !jobEnded(job)).length;
  return (
    <>
      <Head
        title={open === 0 ? "No jobs are running." : `${counted(open, "job")} running.`}
        says={jobs.length === 0
          ? "Long operations on folders and nodes run as jobs, and are shown here."
          : jobs.length === open
          ? "No other job has finished yet."
          : `${counted(jobs.length - open, "job")} finished, newest first.`}
      />
      {jobs.length > 0 && (
        <ul class="jobs">{jobs.slice(0, 100).map((job) => <Job job={job} now={now} />)}</ul>
      )}
      <Section id="incidents" title="Events">
        <IncidentList {...view} limit={100} />
      </Section>
    </>
  );
}

/** One job with its progress. */
export function Job({ job, now }: { readonly job: JobSnapshot; readonly now: number }) {
  const [sign, tone] = marks[job.state];
  const ended = jobEnded(job);
  const { done, total } = isFileJob(job) ? job.blocks : job.bytes;
  return (
    <li class={`up is-${tone}`} id={`job-${job.id}`}>
      <span class="clip">
        <Glyph sign={sign} tone={tone} /> <b>{job.what}</b> <span class="quiet">{job.state}</span>
      </span>
      <span class="soft">
        {!ended && job.timeLeftMs !== null && `${formatDuration(job.timeLeftMs)} left · `}
        begun <Ago at={job.startedAt} now={now} />
      </span>
      {!ended && (
        <progress
          {...(total > 0 ? { max: String(total), value: String(done) } : {})}
          aria-label={job.what}
        >
        </progress>
      )}
      <span class="soft">
        <Advice text={job.error === null ? job.note : `${job.error.detail}.`} />
        {job.blocks.total > 0 && !isFileJob(job) &&
          ` · ${whole(job.blocks.done)} of ${counted(job.blocks.total, "block")}, ` +
            `${formatSize(done)} of ${formatSize(total)}`}
      </span>
      {job.cancellable && !ended && (
        <form method="post" action="/ui/jobs/cancel">
          <input type="hidden" name="id" value={job.id} />
          <button type="submit" class="btn btn-bare">Cancel</button>
        </form>
      )}
    </li>
  );
}
