// The services as one caller has them. Routes are built over these, so a member's routes hold
// nothing that reaches a foreign file, and the orders of an admin go into the audit log.

import { isFileJob } from "../../../shared/upkeep/admin/pool_job.ts";
import { SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { PoolHistory } from "../../../shared/cluster/membership/pool_history.ts";
import { type Caller, may, sees } from "../../../shared/access/people/rights.ts";
import { isStartedWithKey, redactJob } from "../../engine/jobs/bulk/job_ids.ts";
import { formOfFile } from "../../engine/files/file_info.ts";
import type { FileInfo } from "../../engine/files/read_results.ts";
import type { Pool } from "../../engine/files/pool.ts";
import { formOf, formWords } from "../../../shared/upkeep/policies/form.ts";
import type { NodeActions, OrderOptions } from "../../engine/upkeep/admin/node_actions.ts";
import { assertMay, forAdmins, guardedPool } from "../../engine/access/people/guarded_pool.ts";
import { withAudit } from "../../engine/access/people/pending_commands.ts";
import { inEitherForm } from "../http/name_forms.ts";
import type { EventHub, SentEvent } from "./event_hub.ts";
import type { Services } from "./services.ts";
import type { Buckets } from "../../engine/files/buckets/bucket_rules.ts";
import { jobEnded } from "../../../shared/upkeep/admin/job.ts";

/** The services of a node for a user, or for the admin token. */
export function servicesOf(node: Services, caller: Caller): Services {
  const { pool, content } = caller.kind !== "user"
    ? { pool: node.pool, content: undefined }
    : guardedPool(node.pool, caller);
  const setReplicas: Pool["setReplicas"] = (name, ...change) =>
    withAudit(
      { accounts: node.accounts, caller },
      {
        action: "file.copies",
        subject: name,
        detailOf: (info: FileInfo) => formWords(formOf(formOfFile(info))),
      },
      () => pool.setReplicas(name, ...change),
    );
  const common = { ...node, caller, pool: inEitherForm({ ...pool, setReplicas }) };
  if (content === undefined) return { ...common, ...audited(common) };
  return {
    ...common,
    events: fileEvents(node.events, caller),
    history: new PoolHistory(),
    status: () => ({ ...node.status(), workers: [] }),
    offlineBlocks: () => Promise.resolve([]),
    blockMap: () => Promise.resolve(undefined),
    wanted: () => ({ items: [], next: null }),
    holds: (cid) => content.knows(cid) && node.holds(cid),
    async holders(cids: readonly Cid[], options) {
      const known = cids.filter((cid) => content.knows(cid));
      const sought = options?.isQuick ? known : cids;
      const [readable, holders] = await Promise.all([content.among(sought), node.holders(cids)]);
      return cids.map((cid, at) => readable.has(cid) ? holders[at] ?? [] : []);
    },
    buckets: bucketsOf(node.buckets, caller),
    undoFor: (asker) => node.undoFor(asker, (file) => content.note([file])),
    // Visits of links run with the node's services, even if the visitor is signed in.
    links: {
      ...node.links,
      openContent: () => Promise.reject(forAdmins("open content by its CID")),
      readSmallContent: () => Promise.reject(forAdmins("open content by its CID")),
    },
    keys: closed(node.keys, "use the key-value store"),
    sets: closed(node.sets, "use file sets"),
    poolRecords: closed(node.poolRecords, "read a backup"),
    nodeActions: ownJobsOnly(node.nodeActions, caller),
    policies: { ...node.policies, change: () => Promise.reject(forAdmins("change a policy")) },
    voters: { ...node.voters, change: () => Promise.reject(forAdmins("change the voters")) },
    certificates: {
      request: () => Promise.reject(forAdmins("request a certificate")),
      list: () => Promise.reject(forAdmins("list certificates")),
      change: () => Promise.reject(forAdmins("replace a certificate")),
    },
    address: {
      status: () => node.address.status(),
      set: () => Promise.reject(forAdmins("set the pool's address")),
    },
    callNode: () => Promise.reject(forAdmins("manage nodes")),
    revocations: {
      ...node.revocations,
      revoke: () => Promise.reject(forAdmins("revoke a machine")),
    },
    invite: () => Promise.reject(forAdmins("invite a node")),
    changeToken: () => Promise.reject(forAdmins("change the token")),
  };
}

/** A member learns the quota of each folder that they reach, and the size of readable ones. */
function bucketsOf(buckets: Buckets, caller: Caller): Buckets {
  return {
    lockMsMax: buckets.lockMsMax,
    async usedBy(bucket) {
      if (bucket !== caller.name) assertMay(caller, "read", `${bucket}/`);
      return await buckets.usedBy(bucket);
    },
    quotaOf: async (bucket) =>
      sees(caller, `${bucket}/`) ? await buckets.quotaOf(bucket) : undefined,
    trashMsOf: async (name) => sees(caller, name) ? await buckets.trashMsOf(name) : Infinity,
    freshUsage: () => Promise.reject(forAdmins("read the size of a bucket's trash")),
    editFor() {
      throw forAdmins("change the versioning of a bucket");
    },
  };
}

/** A member lists and cancels the jobs that they have started, and manages no node. */
function ownJobsOnly(actions: NodeActions, caller: Caller): NodeActions {
  const unfinished = () => actions.jobsOf(caller);
  const jobs = () => [
    ...actions.jobs().filter((job) => jobEnded(job) && isStartedWithKey(job, caller)),
    ...unfinished(),
  ];
  const missing = () => new SkyringError("not_found", "Cannot find that job");
  return {
    ...closed(actions, "manage nodes"),
    jobs,
    jobsOf: unfinished,
    async job(id) {
      const job = await actions.job(id);
      if (!isFileJob(job)) throw missing();
      return redactJob(job, caller);
    },
    cancel: (id) =>
      jobs().some((job) => job.id === id) ? actions.cancel(id) : Promise.reject(missing()),
  };
}

/** The same methods, which all refuse. */
function closed<Service extends object>(service: Service, what: string): Service {
  const refuse = () => Promise.reject(forAdmins(what));
  return Object.fromEntries(Object.keys(service).map((name) => [name, refuse])) as Service;
}

function fileEvents(hub: EventHub, caller: Caller): EventHub {
  const allows = ({ kind, data }: SentEvent) =>
    kind === "resync" || (kind === "file" && may(caller, "list", JSON.parse(data).name));
  return {
    get stopped() {
      return hub.stopped;
    },
    publish: hub.publish,
    stop: hub.stop,
    subscribe: (lastId, wake) => hub.subscribe(lastId, wake, allows),
    recent: (limit) => hub.recent(limit).filter(allows),
  };
}

function audited(
  services: Services,
): Pick<Services, "nodeActions" | "policies" | "voters" | "invite" | "changeToken"> {
  const { nodeActions: actions, policies, voters, invite, changeToken } = services;
  const by = services.caller.name;
  // A plan that does not fit the pool is refused with these codes.
  const refusals = ["full", "too_few_copies"] as const;
  const ordered = <Result>(
    { verb, node, options, detail = "" }: {
      readonly verb: string;
      readonly node: string;
      readonly options: OrderOptions;
      readonly detail?: string;
    },
    order: () => Promise<Result>,
  ): Promise<Result> => {
    if (options.dryRun) return order();
    const subject = services.nodes().find(({ id }) => id === node)?.name ?? node;
    const words = [detail, options.erase && "with erasure", options.force && "by force"].filter(
      Boolean,
    ).join(", ");
    return withAudit(services, { action: `node.${verb}`, subject, detail: words, refusals }, order);
  };
  const plain = (verb: "leave" | "stop" | "kill") => (node: string, options: OrderOptions) =>
    ordered({ verb, node, options }, () => actions[verb](node, options));
  return {
    invite: () => withAudit(services, { action: "node.invite", subject: "" }, invite),
    changeToken: (token) =>
      withAudit(services, { action: "token.change", subject: "" }, () => changeToken(token)),
    policies: {
      ...policies,
      change(folder, order) {
        const { form, dryRun, force } = order;
        const work = () => policies.change(folder, order);
        const detail = [form && formWords(form), force && "by force"].filter(Boolean).join(", ");
        const action = form === undefined ? "policy.unset" : "policy.set";
        return dryRun
          ? work()
          : withAudit(services, { action, subject: folder, detail, refusals }, work);
      },
    },
    voters: {
      ...voters,
      change(count, order) {
        const work = () => voters.change(count, order);
        const deed = { action: "voters.set", subject: "", detail: String(count) };
        return order.dryRun ? work() : withAudit(services, deed, work);
      },
    },
    nodeActions: {
      ...actions,
      leave: plain("leave"),
      stop: plain("stop"),
      kill: (node, options) => plain("kill")(node, by ? { ...options, by } : options),
      start: (node) =>
        ordered(
          { verb: "start", node, options: { dryRun: false, force: false } },
          () => actions.start(node),
        ),
      forget: (node, options) =>
        ordered({ verb: "forget", node, options }, () => actions.forget(node, options)),
      resize: (node, bytes, options) =>
        ordered(
          { verb: "resize", node, options, detail: formatSize(bytes) },
          () => actions.resize(node, bytes, options),
        ),
    },
  };
}
