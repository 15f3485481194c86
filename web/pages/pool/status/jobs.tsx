// The jobs of all nodes with their progress and results, and the events of nodes.

import { formatDuration, formatSize } from "../../../../shared/base/units.ts";
import { jobEnded, type JobSnapshot } from "../../../../shared/upkeep/admin/job.ts";
import { isFileJob } from "../../../../shared/upkeep/admin/pool_job.ts";
import type { Sign, Tone } from "../../../charts/glyph.ts";
import { Advice } from "./advice.tsx";
import { IncidentList } from "./incident_list.tsx";
import { Ago, Details, Glyph, Section } from "../../base/picture.tsx";
import type { PoolView } from "../../base/pool_view.ts";
import { counted, whole } from "../../base/words.ts";
import { ActionButton } from "../../base/form.tsx";
import type { FormSpec } from "../../base/form_spec.ts";

/** Here, the jobs are also those that have ended, the newest first. */
export type JobsView = Pick<PoolView, "now" | "nodes" | "jobs" | "incidents">;

/** Cancels a job of any node. */
export const cancelJobForm = {
  action: "/ui/forms/nodes/cancel-job",
  subject: ["id"],
  fields: {},
} as const satisfies FormSpec;

const jobsMax = 100;
/** Finished jobs beyond these are folded, so that they do not push the rest off the screen. */
const unfoldedJobsMin = 5;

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
  const shown = jobs.toSorted((one, other) => Number(jobEnded(one)) - Number(jobEnded(other)))
    .slice(0, jobsMax).map((job) => <Job job={job} now={now} />);
  const unfolded = Math.max(open, unfoldedJobsMin);
  // The list of recent changes beside this one has the events of files.
  const incidents = view.incidents.filter(({ kind }) => kind !== "files");
  return (
    <>
      <Section
        id="jobs"
        title="Jobs"
        small={`${open === 0 ? "none" : whole(open)} running`}
        look=""
      >
        {jobs.length === 0
          ? <p class="caption">Long operations on folders and nodes appear here.</p>
          : <ul class="jobs">{shown.slice(0, unfolded)}</ul>}
        {shown.length > unfolded && (
          <Details summary={counted(shown.length - unfolded, "earlier job")}>
            <ul class="jobs">{shown.slice(unfolded)}</ul>
          </Details>
        )}
      </Section>
      <Section id="incidents" title="Node events">
        {incidents.length === 0
          ? <p class="caption">This node has seen no node join, leave or fail.</p>
          : <IncidentList {...view} incidents={incidents} limit={100} />}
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
        ></progress>
      )}
      <span class="soft">
        <Advice text={job.error === null ? job.note : `${job.error.detail}.`} />
        {job.blocks.total > 0 && !isFileJob(job) && ` · ${describeBlocks(job)}`}
      </span>
      {job.cancellable && !ended && (
        <ActionButton spec={cancelJobForm} given={{ id: job.id }} look="btn btn-bare">
          Cancel
        </ActionButton>
      )}
    </li>
  );
}

/** A hand-off checks every block of its node, but sends only those that others lack. */
function describeBlocks({ kind, state, blocks, bytes }: JobSnapshot): string {
  const all = counted(blocks.total, "block");
  if (kind === "capacity" && state === "done") return `${all}, ${formatSize(bytes.total)} moved`;
  const verb = kind === "capacity" || kind === "leave" ? " checked" : "";
  return `${whole(blocks.done)} of ${all}${verb}, ` +
    `${formatSize(bytes.done)} of ${formatSize(bytes.total)}`;
}
