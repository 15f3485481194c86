// The page of an order to a node, before it runs: what will move, what is at risk, and the pool
// before and after. A refusal says what is missing and what to do.

import type { Child, PropsWithChildren } from "hono/jsx";
import type { Losses } from "../../../../shared/api/job_answers.ts";
import { ring } from "../../../charts/ring.ts";
import type { RingArc } from "../../../charts/ring_layout.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import type { MovePlan } from "../../../../shared/upkeep/admin/job.ts";
import { isGone, type NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { Hidden } from "../../base/fields.tsx";
import { Crumbs, type FrameView, Head, Page, type PageProps } from "../../base/frame.tsx";
import { Picture, Refusal, Section, Term, TextNotice } from "../../base/picture.tsx";
import type { RingSummary } from "../../base/pool_view.ts";
import { ResizeEffect } from "./resize_effect.tsx";
import { Deed, orderForm, type OrderKind } from "./order_forms.tsx";
import { LastNodeNotice } from "./last_node.tsx";
import { SizeChoice } from "./size_choice.tsx";
import { agreeing, capital, counted, listed, percent, whole } from "../../base/words.ts";
import {
  endedBackupsWarning,
  forgottenAccessWarning,
  unreadCopiesWarning,
} from "../../../../shared/words/removal_words.ts";
import { ColocationNotice } from "./disk_notices.tsx";
import { bindForm, Form, type FormProps } from "../../base/form.tsx";
import { Advice } from "../status/advice.tsx";
import { describeGain, describeLostCopies } from "../../../../shared/words/plan_words.ts";

export interface OrderView {
  readonly kind: OrderKind;
  readonly node: NodeSnapshot;
  readonly ring: RingSummary | null;
  readonly replicas: number;
  /** Shares of the pool's slots afterwards; null if nothing changes. */
  readonly after: SharesAfter | null;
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
  /** The capacity that the plan is for. */
  readonly bytes: number | null;
  /** The capacities that the node can have, ascending. */
  readonly steps: readonly number[];
  readonly refusal: string | null;
  /** Whether the node would obey if the user takes the risk. */
  readonly canForce: boolean;
}

/** Each node's share of the slots after an order, 0 to 1 by id. */
export interface SharesAfter {
  /** Its share of all copies before the order. */
  readonly before: ReadonlyMap<string, number>;
  /** Its share of all copies afterwards. */
  readonly all: ReadonlyMap<string, number>;
}

type PlanView =
  & Pick<OrderView, "kind" | "node" | "ring" | "replicas" | "after">
  & Partial<Pick<OrderView, "bytes">>;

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
      advice={kind === "resize"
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
      {view.plan?.colocation && (
        <ColocationNotice warning={view.plan.colocation} href={orderHref(node.id, kind)} />
      )}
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

/** What would move, what is at risk, and the pool before and after. */
export function Plan({ view, plan }: { readonly view: PlanView; readonly plan: MovePlan }) {
  const { node, ring: shape } = view;
  const kind = view.kind === "kill" ? "stop" : view.kind;
  // The plan counts members, including those that are offline.
  const offline = (shape?.arcs ?? [])
    .filter(({ id, sign }) => id !== node.id && (sign === "dead" || sign === "stopped")).length;
  const online = Math.max(0, plan.remaining - offline);
  const nodes = counted(online, offline > 0 ? "online node" : "node");
  const shards = online < (plan.codeShards ?? 0) ? `, ${online} of ${plan.codeShards} shards` : "";
  // A stop moves nothing. The plan shows what happens if the node stays away.
  const stops = kind === "stop";
  const needed = stops ? plan.heldBytes : plan.neededBytes;
  const bytes = view.bytes ?? node.capacity;
  const { copiesWanted = view.replicas, gainedBytes = 0 } = plan;
  const due = Math.min(copiesWanted, online);
  return (
    <>
      {shape !== null && kind !== "stop" && <BeforeAfter view={view} shape={shape} />}
      <dl class="kv plan">
        <Term name="Stores now">
          {counted(plan.held, "block")}, {formatSize(plan.heldBytes)}
        </Term>
        <Term name={kind === "stop" ? "Copies to recreate if it stays offline" : "What moves"}>
          {stops
            ? describeRecreation(plan)
            : describeGain(plan) ?? `${counted(plan.blocks, "block")}, ${formatSize(plan.bytes)}`}
        </Term>
        <Term name="Free space on the others" class={needed > plan.freeBytes ? "is-risk tone" : ""}>
          {formatSize(plan.freeBytes)} free, {formatSize(needed)} needed
        </Term>
        <dt>At risk</dt>
        <Risk kind={kind} plan={plan} bytes={bytes} />
        <Term
          name="Afterwards"
          class={kind === "resize" && plan.keptBytes > bytes ? "is-risk tone" : ""}
        >
          {kind === "resize"
            ? `${node.name} uses ${formatSize(plan.keptBytes + gainedBytes)} of ${
              formatSize(bytes)
            }`
            : `${nodes}, ${due} of ${copiesWanted} copies${shards}`}
        </Term>
        <RoomChange plan={plan} />
        {plan.estimated && (
          <Term name="Accuracy">estimated, since an exact count takes too long</Term>
        )}
      </dl>
    </>
  );
}

/** The plan has only the size of all blocks. Surplus copies elsewhere may be trimmed meanwhile. */
export function describeRecreation({ below, held, heldBytes }: MovePlan): string {
  const [copies, size] = [counted(held, "copy"), formatSize(heldBytes)];
  if (below === held) return `${copies}, ${size}`;
  const amount = `${whole(below)} to ${copies}, at most ${size}`;
  return `${amount}; ${counted(held - below, "block", "has")} enough copies elsewhere for now`;
}

function RoomChange({ plan: { roomBytes, roomAfterBytes } }: { readonly plan: MovePlan }) {
  if (roomBytes === undefined || roomAfterBytes === undefined) return null;
  return (
    <Term
      name="Free space for files"
      class={roomAfterBytes < roomBytes / 2 ? "is-wanted tone" : ""}
    >
      {formatSize(roomBytes)} now, {formatSize(roomAfterBytes)} afterwards
    </Term>
  );
}

function Risk({ kind, plan, bytes }: {
  readonly kind: OrderKind;
  readonly plan: MovePlan;
  readonly bytes: number;
}) {
  const { lost, below, keptBytes } = plan;
  if (lost > 0) {
    return <dd class="is-risk tone">{counted(lost, "block")} would have no readable copy</dd>;
  }
  if (below > 0) {
    const few = `${counted(below, "block")} would have fewer copies than they should`;
    return kind === "stop"
      ? <dd class="is-wanted tone">{few} until the node returns or they are repaired</dd>
      : <dd class="is-risk tone">{few}</dd>;
  }
  if (kind === "resize" && keptBytes > bytes) {
    return <dd class="is-risk tone">{formatSize(keptBytes - bytes)} would not fit</dd>;
  }
  const copies = describeLostCopies(plan);
  if (copies !== undefined) {
    return <dd class="is-risk tone">the number of copies falls permanently to {copies}</dd>;
  }
  const why = kind === "leave" ? ": each old copy is kept until its replacement is verified" : "";
  return <dd>nothing{why}</dd>;
}

function BeforeAfter(
  { view, shape }: {
    readonly view: Pick<OrderView, "kind" | "node" | "after">;
    readonly shape: RingSummary;
  },
) {
  const { node, kind, after: shares } = view;
  // These arcs show the shares of all copies, as their captions do.
  const sized = (arc: RingArc, sizes: ReadonlyMap<string, number> | undefined): RingArc => (
    { ...arc, share: sizes?.get(arc.id) ?? arc.share }
  );
  const after = shape.arcs.filter(({ id }) => kind === "resize" || id !== node.id)
    .map((arc) => sized(arc, shares?.all));
  const share = shares?.all.get(node.id);
  const now = shape.arcs.map((arc) => sized(arc, shares?.before)).map((arc): RingArc =>
    arc.id === node.id && kind === "leave" ? { ...arc, sign: "leaving" } : arc
  );
  const owns = (part: number) => `, ${node.name} owns ${percent(part)}`;
  return (
    <NowAndThen
      now={{ arcs: now, more: owns(node.share) }}
      after={{ arcs: after, more: share === undefined ? "" : owns(share) }}
    />
  );
}

/** A ring, and what is said of it besides the number of its nodes. */
interface Side {
  readonly arcs: readonly RingArc[];
  readonly more?: string;
}

/** The ring now and after an order. */
export function NowAndThen({ now, after }: { readonly now: Side; readonly after: Side }) {
  const shown = (label: string, { arcs, more = "" }: Side) => {
    const count = counted(arcs.length, "node");
    return (
      <figure>
        {arcs.length === 0
          ? <p>no node</p>
          : <Picture svg={ring(arcs, { title: `${label}: ${count}`, mini: true })} />}
        <figcaption>
          <b>{label}</b>
          {count}
          {more}
        </figcaption>
      </figure>
    );
  };
  return (
    <div class="then">
      {shown("Now", now)}
      <svg viewBox="0 0 32 12" aria-hidden="true">
        <path d="M0 6h30M25 1.5L30 6L25 10.5" />
      </svg>
      {shown("After", after)}
    </div>
  );
}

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
