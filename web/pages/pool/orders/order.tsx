// The page of an order to a node, before it runs: what will move, what is at risk, and the pool
// before and after. A refusal says what is missing and what to do.

import type { Child, PropsWithChildren } from "hono/jsx";
import type { Losses } from "../../../../shared/api/job_answers.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import type { MovePlan } from "../../../../shared/upkeep/admin/job.ts";
import { isGone } from "../../../../shared/cluster/membership/status.ts";
import { Hidden } from "../../base/fields.tsx";
import { Crumbs, type FrameView, Head, Page, type PageProps } from "../../base/frame.tsx";
import { Refusal, Section, TextNotice } from "../../base/picture.tsx";
import { ResizeEffect } from "./resize_effect.tsx";
import { Deed, orderForm, type OrderKind } from "./order_forms.tsx";
import { LastNodeNotice } from "./last_node.tsx";
import { SizeChoice } from "./size_choice.tsx";
import { agreeing, capital, counted, listed } from "../../base/words.ts";
import {
  endedBackupsWarning,
  forgottenAccessWarning,
  unreadCopiesWarning,
} from "../../../../shared/words/removal_words.ts";
import { bindForm, Form, type FormProps } from "../../base/form.tsx";
import { Advice } from "../status/advice.tsx";
import { Plan, type PlanView } from "./order_plan.tsx";

export interface OrderView extends PlanView {
  /** The plan; null for forget, and for a resize without a size. */
  readonly plan: MovePlan | null;
  /** What a forget order may lose. */
  readonly mayBeLost: Losses | null;
  /** The targets of the backups that end with the node. */
  readonly endsBackups?: readonly string[] | undefined;
  /** The progress of the check for losses, while it runs. */
  readonly checking?: string;
  /** Whether other nodes would lose each other by this order. */
  readonly cutsOthers?: boolean;
  /** Whether the node can start again by itself after a kill. */
  readonly canRestart?: boolean;
  /** Another node whose dashboard the visitor can probably open. */
  readonly standIn?: { readonly name: string; readonly url: string } | undefined;
  /** The page that stops the node for now: a cluster has its own. */
  readonly stopHref: string;
  /** The new size as the user typed it. */
  readonly size: string;
  readonly bytes: number | null;
  /** The capacities that the node can have, ascending. */
  readonly steps: readonly number[];
  readonly refusal: string | null;
  /** Whether the refusal is due to nodes that do not respond, so that no other choice helps. */
  readonly isOutage?: boolean;
  /** Whether the node would obey if the user takes the risk. */
  readonly canForce: boolean;
}

/** The title, the explanation and the button of an order. */
export interface OrderWords {
  readonly title: string;
  readonly says: string;
  readonly deed: string;
}

/** The dialogue that asks what happened to a machine. Each answer leads to one operation. */
interface MachineQuestion extends Pick<OrderView, "node" | "stopHref"> {
  readonly chosen?: OrderKind;
}

interface OrderFrameProps {
  readonly frame: FrameView;
  readonly words: OrderWords;
  /** The text after "Nodes /". */
  readonly about: string;
  readonly refusal: string | null;
  /** What to do after a refusal. */
  readonly advice?: string;
  readonly question?: MachineQuestion | null;
  readonly form: FormProps;
  /** What decides the plan. It stays while the plan follows. */
  readonly choice?: Child;
  readonly children?: Child;
}

/** The page of an order to a node. @throws never */
export function orderHref(node: string, order: OrderKind): string {
  return `/ui/node?${new URLSearchParams({ node, order })}`;
}

/** The common page of all orders: title, explanation and refusal. */
export function OrderFrame(
  { frame, words, about, refusal, advice, question, form, choice, children }: OrderFrameProps,
) {
  const plan = (
    <Form {...form} look="">
      {choice}
      <div id="plan" aria-live={choice === undefined ? "off" : "polite"}>
        {form.refused === undefined && <Refusal text={refusal} advice={advice} />}
        {children}
      </div>
    </Form>
  );
  if (question) {
    return (
      <MachinePage view={question} frame={frame}>
        <Section id="answer" title={words.title} look="block-s">
          <p class="block-end">{words.says}</p>
          {plan}
        </Section>
      </MachinePage>
    );
  }
  return (
    <Page view={frame} title={words.title} page="nodes" look="order">
      <Head
        above={<Crumbs href="/ui/nodes" group="Nodes" here={`${about} /`} />}
        title={words.title}
        says={words.says}
      />
      {plan}
    </Page>
  );
}

const answers = [
  ["stop", "It will be back", "Stop the node, for example for maintenance."],
  ["leave", "It works, but is being retired", "The node hands over its blocks and leaves."],
  ["forget", "It is broken", "Forget the node, and recreate its copies."],
] as const;
const whyUnavailable = {
  stop: "The node is already offline. It rejoins when you start it.",
  leave: "Start the node first, so that it can hand over its blocks.",
  forget: "Available once the node is shown as offline.",
} as const;

/** The dialogue for stop, leave and forget. `children` is the plan of the chosen answer. */
export function MachinePage(
  { view, frame, children }: PropsWithChildren<PageProps<MachineQuestion>>,
) {
  const { node, stopHref, chosen } = view;
  const title = `What happened to ${node.name}'s machine?`;
  return (
    <Page view={frame} title={title} page="nodes" look="order">
      <Head above={<Crumbs href="/ui/nodes" group="Nodes" here={node.name} />} title={title} />
      <nav class="answers" aria-label="Answers">
        {answers.map(([kind, answer, effect]) => {
          const isAvailable = kind === chosen || (kind === "forget") === isGone(node.state);
          const href = kind === "stop" ? stopHref : orderHref(node.id, kind);
          return (
            <a
              href={isAvailable ? href : undefined}
              aria-current={kind === chosen ? "page" : undefined}
            >
              <b>{answer}</b> {isAvailable ? effect : whyUnavailable[kind]}
            </a>
          );
        })}
        <a href={`/ui/revoke?node=${node.id}`}>
          <b>It is lost</b> Revoke its access, because it was stolen, sold or thrown away.
        </a>
      </nav>
      {children}
    </Page>
  );
}

/** The whole page. */
export function OrderPage({ view, frame }: PageProps<OrderView>) {
  const { kind, node, refusal, canRestart = false } = view;
  const said = words[kind](node.name);
  const downtime = canRestart ? "900000" : "";
  const shown = { downtime, size: view.size || formatSize(node.capacity) };
  const form = bindForm(frame, orderForm(kind), { subject: { node: node.id }, shown });
  return (
    <OrderFrame
      frame={frame}
      words={said}
      refusal={refusal}
      about={node.name}
      question={kind === "resize" || kind === "kill"
        ? null
        : { node, stopHref: view.stopHref, chosen: kind }}
      form={form.props}
      choice={kind === "resize" ? <SizeChoice {...view} form={form} /> : undefined}
      advice={view.isOutage
        ? "Start the nodes that are offline, or wait until they respond, and then try again."
        : kind === "resize"
        ? `Choose another size${view.plan === null ? "" : ", or add a node"}.`
        : kind === "leave"
        ? "Add a node, or increase the capacity of another node."
        : ""}
    >
      {(kind === "stop" || kind === "kill") && <LastNodeNotice {...view} />}
      {view.cutsOthers && refusal === null && (
        <TextNotice sign="dead" tone="risk">
          <b>{node.name} is the only relay between other nodes.</b>{" "}
          Without it they cannot reach each other, and saving may fail.
        </TextNotice>
      )}
      {form.props.refused === undefined && <EndedBackups targets={view.endsBackups} />}
      {kind !== "resize" && node.id === frame.node.id && <ServesThisPage view={view} />}
      {kind === "resize" && view.plan !== null && refusal === null && (
        <ResizeEffect view={view} plan={view.plan} />
      )}
      {view.plan !== null && <Plan view={view} plan={view.plan} />}
      {view.checking !== undefined && (
        <p
          hx-get={orderHref(node.id, kind)}
          hx-trigger="every 3s"
          hx-target="#plan"
          hx-select="#plan"
          hx-swap="outerHTML"
        >
          Looking for files that need {node.name}: {view.checking}…
        </p>
      )}
      {view.mayBeLost !== null && <Losses lost={view.mayBeLost} />}
      {kind === "resize" && view.plan === null && refusal === null && (
        <p class="soft block-end">Choose another size to see what would move.</p>
      )}
      {kind === "resize" && <Hidden planned={view.size} />}
      <Deed
        form={form}
        canRestart={canRestart}
        kind={kind}
        label={said.deed}
        isPossible={view.canForce && (kind !== "resize" || view.plan !== null)}
        needsForce={needsForce(view)}
        isInCluster={view.stopHref !== orderHref(node.id, "stop")}
      />
    </OrderFrame>
  );
}

const words: Readonly<Record<OrderKind, (name: string) => OrderWords>> = {
  leave: (name) => ({
    title: `Let ${name} leave the pool?`,
    says: `${name} first copies all its blocks to other nodes, then leaves the pool. ` +
      "Meanwhile, every file can be read as before.",
    deed: "Leave the pool",
  }),
  stop: (name) => ({
    title: `Stop ${name}?`,
    says: `${name} stops immediately and remains a member. The other nodes recreate its copies ` +
      "after several days (--away), or when you forget it. You can restart it only on its own " +
      "machine.",
    deed: "Stop it",
  }),
  kill: (name) => ({
    title: `Kill ${name}?`,
    says: `In this failure drill, ${name} exits as if it had crashed. If it stays down beyond ` +
      "the grace period, the other nodes recreate its copies, provided that enough of them remain.",
    deed: "Kill it",
  }),
  resize: (name) => ({
    title: `Resize ${name}?`,
    says: `With more space, ${name} takes blocks from the other nodes. ` +
      "With less, it hands some over. Files stay readable meanwhile.",
    deed: "Resize",
  }),
  forget: (name) => ({
    title: `Forget ${name}?`,
    says: `This removes ${name} from the pool. The other nodes then recreate its copies. ` +
      forgottenAccessWarning(name),
    deed: "Forget it",
  }),
};

function ServesThisPage({ view: { kind, node, standIn } }: { readonly view: OrderView }) {
  return (
    <TextNotice sign="suspect" tone="wanted">
      <b>{node.name} serves this page.</b> Its dashboard stops with it. {standIn && (
        <>
          To watch what follows,{" "}
          <a href={standIn.url + orderHref(node.id, kind)}>continue on {standIn.name}</a>.
        </>
      )}
    </TextNotice>
  );
}

function EndedBackups({ targets }: { readonly targets: OrderView["endsBackups"] }) {
  if (targets === undefined) return null;
  return (
    <TextNotice sign="suspect" tone="risk">{capital(endedBackupsWarning(targets))}.</TextNotice>
  );
}

function Losses({ lost }: { readonly lost: NonNullable<OrderView["mayBeLost"]> }) {
  return (
    <>
      {(lost.blocksLost > 0 || lost.complete && lost.filesUnknown + lost.historiesLost === 0) && (
        <LostBlocks lost={lost} />
      )}
      {!lost.complete && <Refusal text="Some files could not be checked. Try again later." />}
      {lost.historiesLost > 0 && (
        <TextNotice sign="dead" tone="risk">
          <b>
            {counted(lost.historiesLost, "file")} may lose earlier versions or a copy in the trash.
          </b>{" "}
          {firstNames(lost.histories)}
        </TextNotice>
      )}
      {lost.filesUnknown > 0 && (
        <TextNotice sign="dead" tone="risk">
          <b>{counted(lost.filesUnknown, "file")} cannot be checked</b> without a response from{" "}
          {listed(lost.silent)}.
        </TextNotice>
      )}
      {lost.slotsUndecided > 0 && (
        <p>
          For some files, most voters are lost. The files are kept, but changes recorded only on the
          lost nodes are gone.
        </p>
      )}
      {lost.waitsFor.length > 0 && (
        <p>
          Some files cannot change until you start or forget {listed(lost.waitsFor)}, too.
        </p>
      )}
    </>
  );
}

function LostBlocks({ lost }: { readonly lost: NonNullable<OrderView["mayBeLost"]> }) {
  if (lost.blocksLost === 0) {
    return (
      <TextNotice sign="seeding" tone="held">
        <b>No block is lost:</b> every current file is complete on the online nodes.{" "}
        <Advice text={unreadCopiesWarning} />
      </TextNotice>
    );
  }
  return (
    <TextNotice sign="dead" tone="risk">
      <b>
        {counted(lost.blocksLost, "block")} of {counted(lost.filesLost, "file")}{" "}
        {agreeing(lost.blocksLost, "has")} no copy elsewhere.
      </b>{" "}
      {firstNames(lost.files)}
    </TextNotice>
  );
}

function firstNames(names: readonly string[]): string {
  return names.slice(0, 5).join(", ") + (names.length > 5 ? " and more" : "");
}

function needsForce({ kind, plan, mayBeLost, refusal, cutsOthers }: OrderView): boolean {
  const isRisky = (plan !== null && (plan.below > 0 || plan.neededBytes > plan.freeBytes)) ||
    mayBeLost !== null && (!mayBeLost.complete ||
      mayBeLost.blocksLost + mayBeLost.filesUnknown + mayBeLost.historiesLost > 0);
  return cutsOthers || (kind === "kill" ? refusal !== null : isRisky && kind !== "stop");
}
