// Storage policies: which folders have copies and which an erasure code, what the pool would hold
// in each form, and the plan of a change, which always comes before the change.

import * as v from "valibot";
import type { JobSnapshot } from "../../../../shared/upkeep/admin/job.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { overlaps } from "../../../../shared/base/paths.ts";
import {
  type Form as StorageForm,
  formText,
  formWords,
} from "../../../../shared/upkeep/policies/form.ts";
import type { Outlook, PolicyPlan } from "../../../../shared/upkeep/health/policy_plan.ts";
import type { ListedPolicy } from "../../../../shared/upkeep/policies/policy.ts";
import { Checkbox, FolderField, InputField, refusalAttributes } from "../../base/fields.tsx";
import { Crumbs, Head, Live, Page, type PageProps } from "../../base/frame.tsx";
import type { VotersState } from "../../../../shared/upkeep/policies/writing.ts";
import { VotersSection } from "./voters.tsx";
import { Job } from "../status/jobs.tsx";
import { Section, TextNotice } from "../../base/picture.tsx";
import {
  failWords,
  gainWords,
  missingNodesWords,
  placeWords,
  planRows,
  storedWords,
  zoneWords,
} from "../../../../shared/words/policy_words.ts";
import { Table } from "../../base/table.tsx";
import { capital } from "../../base/words.ts";
import { withZoneNames, type ZonedNode } from "../../../../shared/cluster/membership/zone_names.ts";
import { bindForm, Form } from "../../base/form.tsx";
import type { FormSpec } from "../../base/form_spec.ts";

/** `form` is a number of copies, an erasure code, or "unset". */
export const policyForm = {
  action: "/ui/forms/policies/set",
  subject: ["folder", "form"],
  fields: { force: v.boolean() },
} as const satisfies FormSpec;

const lockRule = "locked versions never get fewer copies than they had";

/** The policies, and the jobs that convert for them. */
export interface PoliciesView {
  readonly now: number;
  readonly items: readonly ListedPolicy[];
  readonly usual: StorageForm;
  readonly jobs: readonly JobSnapshot[];
  /** The folders of the buckets with an object lock. */
  readonly locked: readonly string[];
}

/** What the whole page has besides. */
export interface PoliciesPageView extends PoliciesView {
  /** What the form begins with, and why that has no plan. */
  readonly folder: string;
  readonly form: string;
  readonly refusal?: { readonly field: "folder" | "form"; readonly text: string } | undefined;
  readonly folders: readonly string[];
  /** Common forms that fit this pool. */
  readonly choices: readonly Outlook[];
  /** Undefined before this node has joined a pool. */
  readonly voters: VotersState | undefined;
  readonly nodes: readonly ZonedNode[];
}

/** A change that waits for the operator. Without a form, the policy is unset. */
export interface PlanView extends Pick<PoliciesView, "locked"> {
  readonly plan: PolicyPlan;
  readonly nodes: readonly ZonedNode[];
  readonly form: StorageForm | undefined;
}

/** The address of the page, with a folder in its form. */
export function policiesHref(folder: string): string {
  return `/ui/policies?${new URLSearchParams({ folder })}`;
}

function planHref(folder: string, form: StorageForm | undefined): string {
  const query = { folder, form: form === undefined ? "unset" : formText(form) };
  return `/ui/policies/plan?${new URLSearchParams(query)}`;
}

/** The whole page. */
export function PoliciesPage({ view, frame }: PageProps<PoliciesPageView>) {
  const { folder, refusal, choices, voters, nodes } = view;
  const field = (name: "folder" | "form") => ({
    name,
    value: view[name],
    ...refusal?.field === name && refusalAttributes(refusal.text),
  });
  return (
    <Page view={frame} title="Storage policies" page="policies">
      <Live part="/ui/part/policies">
        <PoliciesPart view={view} />
      </Live>
      <Section id="change" title="Set a policy" small="you can review the plan first">
        <form action="/ui/policies/plan" class="tools">
          <FolderField
            label="Folder or bucket"
            {...field("folder")}
            folders={view.folders}
            placeholder="the whole pool"
            grows
          />
          <InputField
            label="Copies or erasure code"
            {...field("form")}
            required
            pattern="\s*\d\s*(\+\s*\d\s*)?"
            title="A number of copies such as 3, or a code such as 4+2"
            placeholder="3 or 4+2"
            autocomplete="off"
            grows
          />
          <button type="submit" class="btn btn-main">Show the plan</button>
        </form>
      </Section>
      <Section
        id="choices"
        title="Capacity of this pool"
        small="for each storage policy, with the failures that it tolerates"
      >
        <Table
          label="Forms"
          columns={[
            "Stored as",
            ["Holds", "num"],
            ["Nodes that may fail", "wraps"],
            ["Zone that may fail", "wraps"],
          ]}
        >
          {choices.map((one) => (
            <tr>
              <td>
                <a class="nowrap" href={planHref(folder, one)}>{formWords(one)}</a>
                {one.need === 1 && one.cost < one.replicas && ` (only ${one.cost} for now)`}
              </td>
              <td class="num">{formatSize(one.room)}</td>
              <td>{failWords(one)}</td>
              <td>{withZoneNames(zoneWords(one), nodes)}</td>
            </tr>
          ))}
        </Table>
        <p class="caption block-s">
          These figures count used and{" "}
          <a href="/ui/space">free space</a>, without the tenth of each node that is reserved for
          repair. The erasure code K+M splits each block into K+M shards on separate nodes, and any
          K of them can rebuild the block. Files under 1 MiB are stored as M+1 copies. Downloads use
          more CPU time, and repairs more traffic, than with copies.
        </p>
      </Section>
      {voters && <VotersSection state={voters} nodes={nodes} />}
    </Page>
  );
}

/** The part that a poll replaces. */
export function PoliciesPart({ view }: { readonly view: PoliciesView }) {
  const { items, usual, jobs, now } = view;
  const pools = items.find(({ folder }) => folder === "");
  const others = items.some((one) => formWords(one) !== formWords(pools ?? usual));
  return (
    <>
      <Head
        title={`Files are stored as ${formWords(pools ?? usual)}${
          others ? ", except in some folders" : ""
        }.`}
        says="A storage policy sets whether files are stored as copies or with an erasure code. It applies to new uploads, and existing files are converted."
      />
      {items.length > 0 && (
        <Table
          label="Policies"
          columns={["For", "Stored as", "Stored files", ["Actions", "num sr"]]}
        >
          {items.map((policy) => <Row policy={policy} hasLocks={hasLocks(policy.folder, view)} />)}
        </Table>
      )}
      {jobs.length > 0 && (
        <ul class="jobs block-s">{jobs.map((job) => <Job job={job} now={now} />)}</ul>
      )}
    </>
  );
}

function hasLocks(folder: string, { locked }: Pick<PoliciesView, "locked">): boolean {
  return locked.some((bucket) => overlaps(folder, bucket));
}

function Row({ policy, hasLocks }: { readonly policy: ListedPolicy; readonly hasLocks: boolean }) {
  const { folder, isUnset, conversion, nodesMissing } = policy;
  return (
    <tr>
      <td class="name clip">
        <a href={`/ui/files?${new URLSearchParams({ prefix: folder })}`} title={folder}>
          {placeWords(folder)}
        </a>
      </td>
      <td class="nowrap">{isUnset ? "unset" : formWords(policy)}</td>
      <td class="soft">
        {nodesMissing !== undefined
          ? missingNodesWords(nodesMissing)
          : conversion === null
          ? `converted${hasLocks ? `, but ${lockRule}` : ""}`
          : conversion.isStopped
          ? <a href={planHref(folder, isUnset ? undefined : policy)}>cancelled; resume…</a>
          : "converting"}
      </td>
      <td class="num">
        {!isUnset && (
          <a
            href={planHref(folder, undefined)}
            aria-label={`Unset the policy of ${placeWords(folder)}`}
          >
            Unset…
          </a>
        )}
      </td>
    </tr>
  );
}

/** The plan of a change, with the button that makes it. */
export function PlanPage({ view: { plan, form, nodes, locked }, frame }: PageProps<PlanView>) {
  const { folder, after, warnings, notes } = plan;
  const named = (text: string): string => withZoneNames(text, nodes);
  const isRisky = warnings.length > 0;
  const subject = { folder, form: form === undefined ? "unset" : formText(form) };
  const { props, box } = bindForm(frame, policyForm, { subject });
  return (
    <Page view={frame} title="Storage policy" page="policies">
      <Head
        above={<Crumbs href="/ui/policies" group="Storage policies" here="plan" />}
        title={`Store ${placeWords(folder)} as ${formWords(after)}?`}
        says={`${storedWords(plan)} Files can be read and written meanwhile.`}
      />
      {warnings.map((text) => (
        <TextNotice sign="dead" tone="risk">
          <b>{named(text)}.</b>
        </TextNotice>
      ))}
      {notes.map((text) => <TextNotice sign="fetching" tone="wanted">{text}.</TextNotice>)}
      {after.replicas < plan.before.replicas && hasLocks(folder, { locked }) && (
        <TextNotice sign="readonly">{capital(lockRule)}.</TextNotice>
      )}
      <div class="block-s">
        <Table label="The plan" columns={[["Fact", "sr"], "Now", "Afterwards"]}>
          {planRows(plan).map((row) => row.map(named)).map(([label = "", now, then]) => (
            <tr>
              <td class="soft">{capital(label)}</td>
              <td>{now}</td>
              <td>{then === now ? then : <b>{then}</b>}</td>
            </tr>
          ))}
        </Table>
        {folder !== "" && (
          <p class="caption block-s">
            The figures assume that all files in the pool are stored this way.
          </p>
        )}
      </div>
      <Form {...props} look="stack block-s">
        {isRisky && <Checkbox {...box("force")} required>I have read the warnings</Checkbox>}
        <div class="acts">
          <button type="submit" class={`btn ${isRisky ? "btn-risk" : "btn-main"}`}>
            {form === undefined ? "Unset the policy" : `Store as ${formWords(form)}`}
          </button>
          <a class="btn" href="/ui/policies">Cancel</a>
        </div>
      </Form>
    </Page>
  );
}

/** Tells of a code that would give the pool much more room. */
export function CodeHint({ gain }: { readonly gain: Pick<PolicyPlan, "before" | "after"> }) {
  return (
    <p>
      {gainWords(gain)} <a href={planHref("", gain.after)}>See the plan</a>
    </p>
  );
}
