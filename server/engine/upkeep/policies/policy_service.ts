// The orders about policies: list, plan, set and unset. A change first writes the policy, which new
// files follow at once, and then starts the job for the stored ones on this node. If that job or
// its node is lost, the member on duty starts another.

import { jobEnded, type JobSnapshot } from "../../../../shared/upkeep/admin/job.ts";
import { isRefusal, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import {
  assertMembersFor,
  checkedForm,
  type Form,
  formOf,
  formWords,
  isSameForm,
  nodesOfForm,
} from "../../../../shared/upkeep/policies/form.ts";
import {
  type Outlook,
  outlookOf,
  type PlannedPool,
  planOf,
  type PolicyPlan,
  type StoredFiles,
  suggestionFor,
} from "../../../../shared/upkeep/health/policy_plan.ts";
import {
  type ListedPolicy,
  listedPolicy,
  policiesMax,
  type Policy,
  policyFolderOf,
  policyFor,
  type PolicyTable,
} from "../../../../shared/upkeep/policies/policy.ts";
import type { Conversion } from "../../../../shared/upkeep/policies/conversion.ts";
import type { JobParams, Jobs } from "../admin/jobs.ts";
import type { OrderOptions } from "../admin/node_actions.ts";
import { conversionKind } from "./conversion_job.ts";
import { pagesBelow, type WorkPorts } from "./conversion_work.ts";
import type { PolicyStore } from "./policy_store.ts";
import type { KnownPolicies } from "./policy_table.ts";
import { bytesOnDisks } from "../../../../shared/files/space_usage.ts";

export interface PolicyPorts extends Pick<WorkPorts, "catalog" | "converter" | "clock"> {
  readonly self: string;
  readonly policies: Pick<KnownPolicies, "table">;
  readonly store: Pick<PolicyStore, "get" | "set" | "changeIf">;
  /** The `replicas` setting. */
  readonly replicas: () => number;
  /** undefined before this node has joined. */
  readonly pool: () =>
    | PlannedPool & { readonly freeBytes: number; readonly full?: readonly string[] }
    | undefined;
  /** Whether the feature `erasure` is on. */
  readonly hasErasure: () => boolean;
  readonly fresh: () => Promise<boolean>;
  readonly jobs: Pick<Jobs, "start">;
  /** A job of any node. @throws {SkyringError} not_found */
  readonly job: (id: string) => Promise<JobSnapshot>;
  /** Whether a node is dead, stopped, or no member. */
  readonly isGone: (node: string) => boolean;
  /** Wall time in milliseconds. */
  readonly now: () => number;
}

/** The policies of a pool. */
export interface PolicyList {
  /** In the order of their folders. */
  readonly items: readonly ListedPolicy[];
  /** What files get without a policy. */
  readonly usual: Form;
  /** A code that would give a pool of copies much more room. */
  readonly suggestion: ReturnType<typeof suggestionFor>;
}

/** What operators do about policies. Methods throw as those of Pool. */
export interface Policies {
  /** As this node knows them now. */
  known(): PolicyList;
  /** The same after it has asked the others. */
  list(): Promise<PolicyList>;
  /** What the pool would hold and bear in those of the forms that it has the nodes for. */
  outlooks(forms: readonly Form[]): readonly Outlook[];
  /**
   * Sets the policy of a folder, or of the pool for "". Without a form, it unsets it. A dry run has
   * no job. @throws {SkyringError} bad_setting, bad_name, not_found; conflict: too few members, a
   * member of an older release, or a warning without `force`
   */
  change(
    folder: string,
    order: OrderOptions & { readonly form: Form | undefined; readonly signal: AbortSignal },
  ): Promise<{ readonly plan: PolicyPlan; readonly job?: JobSnapshot }>;
}

/** A plan counts files for so long. The job counts them all. */
const countMsMax = 10_000;
/** A plan remembers this many contents, to count each only once. That takes about 15 MB. */
const contentsMax = 100_000;
/** A node that has written a policy starts its job within this time. */
const claimMsMax = 30_000;
/** After a job has failed, another one tries the files that it left. */
const retryMs = 600_000;

/** The orders of one node. */
export function createPolicies(ports: PolicyPorts): Policies {
  const usual = (): Form => ({ need: 1, replicas: ports.replicas() });
  const known = (): PolicyList => {
    const [table, pool] = [ports.policies.table(), ports.pool()];
    const items = [...table.values()].sort((one, other) => one.folder < other.folder ? -1 : 1)
      .map((policy) => listedPolicy(policy, pool?.members.length ?? Infinity));
    // An admin who has set a policy has seen the plan, and needs no suggestion.
    const suggestion = pool && table.size === 0 ? suggestionFor(pool, usual()) : undefined;
    return { items, usual: usual(), suggestion };
  };
  return {
    known,
    list: () => ports.fresh().then(known),

    outlooks(forms) {
      const pool = ports.pool();
      if (pool === undefined) return [];
      return forms.filter((form) =>
        isSameForm(form, usual()) || nodesOfForm(form) <= pool.members.length
      )
        .map((form) => outlookOf(pool, form));
    },

    async change(text, { form, dryRun, force, signal }) {
      const folder = policyFolderOf(text);
      if (form !== undefined) checkedForm(form);
      await ports.fresh();
      const old = await ports.store.get(folder);
      if (form === undefined && old === undefined) {
        throw new SkyringError(
          "not_found",
          `Cannot unset the policy of ${placeOf(folder)}: it has none`,
        );
      }
      const wanted = { ...form ?? usual(), folder, isUnset: form === undefined };
      const isSame = old !== undefined && isSameForm(old, wanted) && old.isUnset === wanted.isUnset;
      const setAt = isSame ? old.setAt : Math.max(ports.now(), (old?.setAt ?? 0) + 1);
      const policy = { ...wanted, setAt, conversion: null };
      const plan = await planFor(ports, { policy, usual: usual(), signal });
      if (dryRun) return { plan };
      if (plan.warnings.length > 0 && !force) throw needsForce(plan);
      const running = isSame ? await jobOf(ports, old) : undefined;
      if (running !== undefined && !jobEnded(running)) return { plan, job: running };
      await ports.store.set(folder, () => ({ ...policy, conversion: conversionHere(ports) }));
      return { plan, job: await startJob(ports, policy) };
    },
  };
}

async function planFor(
  ports: PolicyPorts,
  { policy, usual, signal }: {
    readonly policy: Policy;
    readonly usual: Form;
    readonly signal: AbortSignal;
  },
): Promise<PolicyPlan> {
  const { folder } = policy;
  const [pool, before] = [ports.pool(), ports.policies.table()];
  if (pool === undefined) {
    const text = "Cannot change a policy: this node has not joined a pool yet";
    throw new SkyringError("not_ready", text, { retriable: true });
  }
  // A small pool has as many of its usual copies as it can.
  if (!isSameForm(policy, usual)) assertMembersFor(policy, pool.members.length);
  const after = new Map(before).set(folder, policy);
  if (after.size > Math.max(before.size, policiesMax)) {
    const text =
      `Cannot set another policy: the pool has reached its limit of ${policiesMax} policies. ` +
      "Unset one, or set the policy on a parent folder";
    throw new SkyringError("conflict", text, { data: { limit: policiesMax } });
  }
  const formIn = (table: PolicyTable) => formOf(policyFor(table, folder) ?? usual);
  const { hasFiles, ...stored } = await storedBelow(ports, {
    folder,
    table: after,
    members: pool.members.length,
    signal,
  });
  const { freeBytes, full = [] } = pool;
  return planOf(pool, {
    folder,
    from: formIn(before),
    to: formIn(after),
    stored,
    freeBytes,
    full,
    isUnset: policy.isUnset,
    isEmpty: !hasFiles && stored.files === 0 && stored.isComplete,
  });
}

/** What would be converted below a folder under these policies. */
async function storedBelow(
  ports: PolicyPorts,
  { folder, table, members, signal }: {
    readonly members: number;
    readonly folder: string;
    readonly table: PolicyTable;
    readonly signal: AbortSignal;
  },
): Promise<StoredFiles & { readonly hasFiles: boolean }> {
  const { converter, clock } = ports;
  const sum = { files: 0, bytes: 0, diskBefore: 0, diskAfter: 0, weakened: 0, isComplete: true };
  const [addedBefore, addedAfter] = [createDiskCounter(members), createDiskCounter(members)];
  let hasFiles = false;
  const until = clock.now() + countMsMax;
  const holding = policyFor(table, folder);
  for await (const page of pagesBelow(ports, { folder, signal })) {
    for (const { key: { name }, value } of page) {
      // The mark of an empty folder ends with a slash.
      hasFiles ||= !value.deleted && !name.endsWith("/");
      if (policyFor(table, name) !== holding) continue;
      const rule = { ...converter.ruleFor(name), policy: holding };
      const pending = await converter.pending(name, { value, rule }).catch((error) => {
        if (!isRefusal(error)) throw error;
        sum.isComplete = false;
      });
      for (const { cid, size, from, to } of pending ?? []) {
        sum.files++;
        sum.bytes += size;
        sum.diskBefore += addedBefore({ cid, size }, from);
        sum.diskAfter += addedAfter({ cid, size }, to);
        if (to.replicas < from.replicas) sum.weakened++;
      }
      if (clock.now() > until) return { ...sum, hasFiles, isComplete: false };
    }
  }
  return { ...sum, hasFiles };
}

/** Returns a function for the disk space that a file adds. Identical files share their blocks. */
function createDiskCounter(
  members: number,
): (content: Pick<Conversion, "cid" | "size">, form: Form) => number {
  const counted = new Map<string, number>();
  return ({ cid, size }, form) => {
    const key = `${cid} ${form.need}`;
    const known = counted.get(key) ?? 0;
    const bytes = Math.max(known, bytesOnDisks({ ...form, bytes: size }, members));
    if (known > 0 || counted.size < contentsMax) counted.set(key, bytes);
    return bytes - known;
  };
}

function placeOf(folder: string): string {
  return folder === "" ? "the pool" : folder;
}

function needsForce({ folder, after, warnings }: PolicyPlan): SkyringError {
  const text = `Cannot change ${placeOf(folder)} to ${formWords(after)} without force. ` +
    warnings.join(". ");
  return new SkyringError("conflict", text, { data: { warnings } });
}

function conversionHere({ self, now }: PolicyPorts): Policy["conversion"] {
  return { node: self, since: now(), job: null, isStopped: false };
}

function startJob(ports: PolicyPorts, policy: Policy, more: JobParams = {}): Promise<JobSnapshot> {
  const { folder, setAt } = policy;
  const to = formWords(
    policyFor(new Map(ports.policies.table()).set(folder, policy), folder) ?? policy,
  );
  const place = folder.length > 200 ? `…${folder.slice(-200)}` : placeOf(folder);
  const what = `convert ${place} to ${to}`;
  return ports.jobs.start(conversionKind, { what, params: { folder, setAt, ...more } });
}

/** The job that converts for a policy; undefined if there is none, or its node is gone. */
async function jobOf(ports: PolicyPorts, { conversion }: Policy): Promise<JobSnapshot | undefined> {
  if (!conversion?.job || ports.isGone(conversion.node)) return undefined;
  return await undefinedIf("not_found", ports.job(conversion.job));
}

/** Starts a job here for each conversion that has lost its own, and notes cancelled ones. */
export async function takeOverConversions(ports: PolicyPorts): Promise<void> {
  for (const policy of ports.policies.table().values()) {
    const { conversion, folder } = policy;
    if (conversion === null || conversion.isStopped) continue;
    // A silent node may still run its job.
    const found = await undefinedIf("unavailable", jobOf(ports, policy).then((job) => ({ job })));
    if (found === undefined) continue;
    const { job } = found;
    if (job !== undefined && !jobEnded(job)) continue;
    const isStarting = job === undefined && !ports.isGone(conversion.node) &&
      ports.now() - conversion.since < claimMsMax;
    if (isStarting || job?.state === "failed" && ports.now() - job.updatedAt < retryMs) continue;
    const next = job?.state === "cancelled"
      ? { ...conversion, isStopped: true }
      : conversionHere(ports);
    const test = (now: Policy) =>
      now.conversion?.since === conversion.since && now.conversion.job === conversion.job;
    const claimed = await ports.store.changeIf(folder, { test, change: { conversion: next } });
    if (claimed && !next?.isStopped) await startJob(ports, policy, { isTakenOver: true });
  }
}
