// The buttons that resolve a problem of the health report. The first one is the remedy.

import * as v from "valibot";
import {
  isAcceptable,
  isCalmChange,
  type NamedNode,
  type Problem,
  type ProblemCode,
} from "../../../../shared/upkeep/health/problem.ts";
import { Advice } from "../status/advice.tsx";
import { lookOf } from "../status/health.ts";
import { orderHref } from "../orders/order.tsx";
import { Notice } from "../../base/picture.tsx";
import type { PoolView } from "../../base/pool_view.ts";
import { fileHref } from "../../base/words.ts";
import { startPath } from "./start_help.tsx";
import { recordsPath } from "../../base/unreadable_notice.tsx";
import { clusterForm } from "../orders/cluster.tsx";
import { ActionButton, buttonForm, Form } from "../../base/form.tsx";
import type { FormSpec } from "../../base/form_spec.ts";

/** Accepts the pool's design as it is, or asks for its warnings again. */
export const acceptForm = {
  action: "/ui/forms/health/accept",
  subject: [],
  fields: { accepts: v.boolean() },
} as const satisfies FormSpec;

/** The label and address of a button. */
export type Remedy = readonly [label: string, href: string];

export const addMachine: Remedy = ["Add a machine…", "/ui/node/add"];
const backups: Remedy = ["Review backups…", "/ui/backup"];
export const capacities: Remedy = ["Review capacities", "/ui/nodes"];
const freeSpace: Remedy = ["Free up space…", "/ui/space"];
export const heal: Remedy = ["Heal…", "/ui/maintenance#heal"];
const jobs: Remedy = ["Show jobs", "/ui/jobs"];
const maintenance: Remedy = ["Review…", "/ui/maintenance"];
const network: Remedy = ["Review access…", "/ui/network"];
const wanted: Remedy = ["Show wanted blocks", "/ui/wanted"];

/** Without an entry, the button opens the affected node, which has its log and settings. */
const remedies: Partial<Record<ProblemCode, Remedy>> = {
  pool_full: freeSpace,
  space_low: freeSpace,
  retention_shortened: freeSpace,
  zone_backlog_growing: wanted,
  copies_missing: wanted,
  blocks_unavailable: heal,
  code_too_wide: addMachine,
  few_copies: addMachine,
  single_zone: addMachine,
  zone_breaks_code: addMachine,
  zone_needed: addMachine,
  single_relay: network,
  numeric_address: network,
  backup_failed: backups,
  backup_overdue: backups,
  record_damaged: ["Review…", recordsPath],
  record_unreadable: ["Review…", recordsPath],
  revocation_open: ["Review…", "/ui/revocation"],
  rename_unfinished: ["Open files", "/ui/files"],
  keys_old_secret: ["Review keys…", "/ui/access"],
  notify_failed: ["Open settings", "/ui/settings"],
  collector_waits: maintenance,
  scrub_overdue: maintenance,
  task_overdue: maintenance,
  version_differs: ["Show nodes", "/ui/nodes"],
  version_refused: ["Show nodes", "/ui/nodes"],
  node_leaving: jobs,
  job_waiting: jobs,
  moving_copies: wanted,
};

const ofOfflineNodes: readonly ProblemCode[] = [
  "no_quorum",
  "blocks_unavailable",
  "names_blocked",
  "node_down",
  "node_stopped",
  "node_expelled",
];
/** More buttons would crowd out the text. The Nodes page has all. */
const nodeButtonsMax = 3;

type Pool = Pick<PoolView, "cluster" | "nodes" | "health">;

interface ProblemProps {
  readonly problem: Problem;
  readonly view: Pool;
}

/** One problem as a notice, on the page that it concerns. */
export function ProblemNotice({ problem, view }: ProblemProps) {
  return (
    <Notice {...lookOf(problem)}>
      <div data-problem={problem.code}>
        <p>
          <b>{problem.message}</b> <Advice text={problem.action} hasButtons />
        </p>
        <Remedies problem={problem} view={view} />
      </div>
    </Notice>
  );
}

/** The files that a problem affects, if it names any. */
export function AffectedFiles({ problem: { code, files } }: Pick<ProblemProps, "problem">) {
  if (files.length === 0 || code === "mass_change") return null;
  return (
    <>
      {" "}Among them: {files.map((name, index) => (
        <>
          {index > 0 && ", "}
          <a href={fileHref(name)}>{name}</a>
        </>
      ))}
    </>
  );
}

/** The buttons of a problem. Forget shows what it would lose before it acts. */
export function Remedies({ problem, view }: ProblemProps) {
  const { code, forget, nodes } = problem;
  const offline = ofOfflineNodes.includes(code) ? startable(nodes, view) : [];
  return (
    <div class="acts">
      {offline.length > 0
        ? offline.slice(0, nodeButtonsMax).map((node) => <StartButton node={node} view={view} />)
        : <RemedyButton remedy={remedyOf(problem, view)} isMain={isAlarm(problem)} />}
      {forget.slice(0, nodeButtonsMax).map(({ id, name }) => (
        <a class="btn btn-bare" href={orderHref(id, "forget")} aria-label={`Forget ${name}…`}>
          {forget.length === 1 ? "Forget…" : `Forget ${name}…`}
        </a>
      ))}
      {isAcceptable(code) && <AcceptButton />}
    </div>
  );
}

/** A button that leads to the page of a remedy. */
export function RemedyButton(
  { remedy: [label, href], isMain = false }: { readonly remedy: Remedy; readonly isMain?: boolean },
) {
  return <a class={isMain ? "btn btn-main" : "btn"} href={href}>{label}</a>;
}

/** Dismisses the warnings about the pool's design and its removed nodes. */
export function AcceptButton() {
  const label = "Accept the pool as it is";
  return (
    <Form {...buttonForm(acceptForm, { accepts: true })} look="">
      <button type="submit" class="btn btn-bare" aria-label={label} title={label}>Accept</button>
    </Form>
  );
}

/** Those of `nodes` that do not run, and that the dashboard still knows. */
export function startable<Node extends NamedNode>(nodes: readonly Node[], view: Pool): Node[] {
  const known = [
    ...view.nodes.filter(({ state }) => state !== "alive"),
    ...view.health.expelled,
    ...view.health.problems.flatMap(({ forget }) => forget),
  ];
  return nodes.filter(({ id, name }) =>
    view.cluster === null ? known.some((node) => node.id === id) : hasEnded(name, view) ||
      !view.cluster.processes.some((one) => one.name === name) &&
        known.some((node) => node.id === id)
  );
}

/** A cluster starts its own process at once. For any other node, a page offers the ways. */
export function StartButton({ node, view }: { readonly node: NamedNode; readonly view: Pool }) {
  if (!hasEnded(node.name, view)) {
    return <RemedyButton remedy={[`Start ${node.name}…`, `${startPath}?node=${node.id}`]} />;
  }
  return (
    <ActionButton spec={clusterForm("start")} given={{ node: node.name }}>
      Start {node.name}
    </ActionButton>
  );
}

function hasEnded(name: string, { cluster }: Pool): boolean {
  return cluster?.processes.some((one) => one.name === name && one.state === "ended") === true;
}

function isAlarm(problem: Problem): boolean {
  return problem.code === "mass_change" && !isCalmChange(problem);
}

function remedyOf(problem: Problem, view: Pool): Remedy {
  const { code, id, files, nodes } = problem;
  const node = view.nodes.find((member) => member.id === nodes[0]?.id);
  if (code === "mass_change") {
    const query = new URLSearchParams({ folder: files[0] ?? "", ...id && { change: id } });
    return [isAlarm(problem) ? "Recover…" : "Review…", `/ui/undo?${query}`];
  }
  if (code === "node_full" && node) return [`Resize ${node.name}…`, orderHref(node.id, "resize")];
  if (code === "single_zone" && nodes.length < view.nodes.length) return capacities;
  // With enough nodes, only the setting keeps files at one copy.
  if (code === "few_copies" && view.health.room.copies < view.nodes.length) {
    return ["Choose copies…", "/ui/policies"];
  }
  return remedies[code] ?? (node ? [`Check ${node.name}`, `/ui/nodes/${node.id}`] : maintenance);
}
