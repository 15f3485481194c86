// The buttons that resolve a problem of the health report. The first one is the remedy.

import * as v from "valibot";
import {
  isAcceptable,
  isCalmChange,
  type NamedNode,
  type Problem,
  wordingOf,
} from "../../../../shared/upkeep/health/problem.ts";
import { Advice } from "../status/advice.tsx";
import { lookOf } from "../status/health.ts";
import { orderHref } from "../orders/order.tsx";
import { Notice } from "../../base/picture.tsx";
import type { PoolView } from "../../base/pool_view.ts";
import { fileHref } from "../../base/words.ts";
import { startHref } from "./start_help.tsx";
import { clusterForm } from "../orders/cluster.tsx";
import { ActionButton, buttonForm, Form } from "../../base/form.tsx";
import type { FormSpec } from "../../base/form_spec.ts";
import { type Link, links } from "../../../../shared/upkeep/health/remedy.ts";
import {
  type ProblemCode,
  problemCodes,
  problemKinds,
} from "../../../../shared/upkeep/health/problem_kinds.ts";

/** Accepts the problems with one code, or asks for all warnings again. */
export const acceptForm = {
  action: "/ui/forms/health/accept",
  subject: [],
  fields: { accepts: v.boolean(), code: v.picklist(["", ...problemCodes.filter(isAcceptable)]) },
} as const satisfies FormSpec;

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
          <b>{problem.message}</b> <Advice text={wordingOf(problem)} hasButtons />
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
  const { code, forget, nodes, remedy } = problem;
  const { group } = problemKinds[code];
  const offline = group === "absence" || group === "outage" ? startable(nodes, view) : [];
  return (
    <div class="acts">
      {offline.length > 0
        ? offline.slice(0, nodeButtonsMax).map((node) => <StartButton node={node} view={view} />)
        : <RemedyButton remedy={remedy?.link ?? links.maintenance} isMain={isAlarm(problem)} />}
      {forget.slice(0, nodeButtonsMax).map(({ id, name }) => (
        <a class="btn btn-bare" href={orderHref(id, "forget")} aria-label={`Forget ${name}…`}>
          {forget.length === 1 ? "Forget…" : `Forget ${name}…`}
        </a>
      ))}
      {isAcceptable(code) && <AcceptButton code={code} />}
    </div>
  );
}

/** A button that leads to the page of a remedy. */
export function RemedyButton(
  { remedy: [label, href], isMain = false }: { readonly remedy: Link; readonly isMain?: boolean },
) {
  return <a class={isMain ? "btn btn-main" : "btn"} href={href}>{label}</a>;
}

/** Dismisses one warning about the pool's design or its removed nodes. */
export function AcceptButton({ code }: { readonly code: ProblemCode }) {
  const label = `Accept this warning: ${problemKinds[code].title}`;
  return (
    <Form {...buttonForm(acceptForm, { accepts: true, code })} look="">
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
    return <RemedyButton remedy={[`Start ${node.name}…`, startHref(node.id)]} />;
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
