// The overview's one list of what an admin should do next: the problems that the headline omits,
// and all standing advice. Each step has one button, which leads to its remedy.

import type { Child } from "hono/jsx";
import type { Origins } from "../../../../shared/access/address/origins.ts";
import { isPublicHttps } from "../../../../shared/access/address/reach.ts";
import { capacityDefaultBytes } from "../../../../shared/base/disk_limits.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import {
  type Advice as HealthAdvice,
  adviceLinks,
  isByDesign,
  isFault,
  type Problem,
  wordingOf,
} from "../../../../shared/upkeep/health/problem.ts";
import type { Sign, Tone } from "../../../charts/glyph.ts";
import { Glyph, Section } from "../../base/picture.tsx";
import type { PoolView } from "../../base/pool_view.ts";
import { counted } from "../../base/words.ts";
import { Advice } from "../status/advice.tsx";
import { type Headline, lookOf } from "../status/health.ts";
import { describeAccess } from "../network/network_access.tsx";
import { orderHref } from "../orders/order.tsx";
import {
  AcceptButton,
  acceptForm,
  AffectedFiles,
  Remedies,
  RemedyButton,
} from "../nodes/remedies.tsx";
import { poolSettingForm } from "../settings/setting_forms.ts";
import { dismissBackupForm } from "../backups/backup_specs.ts";
import { ActionButton, buttonForm, Form } from "../../base/form.tsx";
import { type Link, links } from "../../../../shared/upkeep/health/remedy.ts";

/** A node with the default capacity, and the most that its disk could hold. */
export interface SpareSpace {
  readonly id: string;
  readonly name: string;
  readonly possibleBytes: number;
}

export interface NextStepsProps {
  readonly view: PoolView;
  readonly headline: Headline;
  readonly origins?: Origins;
  readonly lacksBackup?: boolean;
  readonly spareSpace?: readonly SpareSpace[];
}

interface Step {
  /** The code of its problem, if it has one. */
  readonly code?: string | undefined;
  readonly look?: { readonly sign: Sign; readonly tone: Tone };
  readonly title: string;
  readonly text?: Child;
  readonly buttons: Child;
}

/** Further steps are folded, unless they are critical. */
const unfoldedMax = 3;
const problemsMax = 12;
const networkPath = "/ui/network";

/** The list, the most urgent step first. */
export function NextSteps(props: NextStepsProps) {
  const { view, headline: { others } } = props;
  // An empty pool has nothing to lose, so its limits are no warnings yet.
  const isNew = view.files === 0 && !others.some(isFault);
  const steps = stepsOf(props).map(({ look, ...step }) =>
    isNew || !look ? step : { ...step, look }
  );
  const critical = others.filter(({ severity }) => severity === "critical");
  const unfolded = isNew ? 1 : Math.max(unfoldedMax, Math.min(problemsMax, critical.length));
  const folded = steps.slice(unfolded);
  return (
    <Section id="steps" title="Next steps" look="next-steps">
      {steps.length === 0
        ? <p class="caption">Nothing needs your attention.</p>
        : <StepList steps={steps.slice(0, unfolded)} />}
      {folded.length > 0 && (
        <details id="more-steps">
          <summary>{folded.length} more</summary>
          <StepList steps={folded} />
        </details>
      )}
    </Section>
  );
}

function StepList({ steps }: { readonly steps: readonly Step[] }) {
  return (
    <ul>
      {steps.map(({ code, look = { sign: "looking", tone: "off" }, title, text, buttons }) => (
        <li data-problem={code}>
          <Glyph {...look} />
          <p>
            <b>{title}</b> {text}
          </p>
          {buttons}
        </li>
      ))}
    </ul>
  );
}

function stepsOf(
  { view, headline, origins, lacksBackup, spareSpace = [] }: NextStepsProps,
): Step[] {
  const { advice = [], accepted } = view.health;
  const problems = headline.others.slice(0, problemsMax);
  const unlisted = headline.others.length - problems.length;
  const design = problems.filter(({ code }) => isByDesign(code));
  const stepOf = (problem: Problem): Step => problemStep(problem, view);
  const isOnOneMachine = headline.isTrial && design.length > 0;
  return [
    ...problems.filter(isFault).map(stepOf),
    ...headline.isTrial ? trialSteps(design, view) : design.map(stepOf),
    ...lacksBackup ? [backupStep()] : [],
    ...advice.map(adviceStep),
    ...origins && !isOnOneMachine ? accessSteps(origins) : [],
    ...spareSpaceSteps(spareSpace),
    ...problems.filter(({ severity }) => severity === "info").map(stepOf),
    ...unlisted > 0 ? [unlistedStep(unlisted)] : [],
    ...accepted.length > 0 ? [acceptedStep(accepted)] : [],
  ];
}

function buttonFor(remedy: Link, dismissal?: Child) {
  return (
    <div class="acts">
      <RemedyButton remedy={remedy} />
      {dismissal}
    </div>
  );
}

function problemStep(problem: Problem, view: PoolView): Step {
  const { code, message } = problem;
  // The buttons say all that the advice of a removed node says.
  const text = code !== "node_expelled" && (
    <>
      <Advice text={wordingOf(problem)} hasButtons />
      <AffectedFiles problem={problem} />
    </>
  );
  const buttons = <Remedies problem={problem} view={view} />;
  return { code, look: lookOf(problem), title: message, text, buttons };
}

/** A pool that only this machine can reach is a first trial, so its limits are steps to take. */
function trialSteps(design: readonly Problem[], view: PoolView): Step[] {
  if (design.length === 0) return [];
  const look = { sign: "joining", tone: "wanted" } as const;
  const code = design.find(({ code }) => code === "single_zone")?.code;
  const isEmpty = view.files === 0;
  const oneMachine: Step[] = code === undefined && view.nodes.length > 1 ? [] : [{
    code,
    look,
    title: "Add a second machine.",
    text: `Every copy ${isEmpty ? "will be" : "is"} on this one.`,
    buttons: buttonFor(
      ["Open to my network…", networkPath],
      code && !isEmpty && <AcceptButton code={code} />,
    ),
  }];
  const command = "deno task node";
  const others = design.filter(({ code }) => code !== "single_zone").map((problem): Step => {
    const { length } = view.nodes;
    if (problem.code !== "few_copies" || view.health.room.copies < length) {
      return problemStep(problem, view);
    }
    const step = { code: problem.code, look, title: "Start another node." };
    const text = `Files ${isEmpty ? "will have" : "have"} only ${counted(length, "copy")}.`;
    const accept = !isEmpty && <AcceptButton code={problem.code} />;
    if (view.cluster !== null) {
      return {
        ...step,
        text,
        buttons: buttonFor(["Add a node…", "/ui/cluster?order=add"], accept),
      };
    }
    return {
      ...step,
      text: (
        <>
          {text} Run <code>{command}</code> again.
        </>
      ),
      buttons: (
        <div class="acts">
          <button class="btn" type="button" data-copy={command} hidden>Copy command</button>
          {accept}
        </div>
      ),
    };
  });
  return [...others, ...oneMachine];
}

function backupStep(): Step {
  const dismissal = (
    <ActionButton spec={dismissBackupForm} given={{}} look="btn btn-bare">Dismiss</ActionButton>
  );
  return {
    title: "This pool has no backup.",
    text: "Copies do not survive fire or theft.",
    buttons: buttonFor(["Set up a backup", "/ui/backup"], dismissal),
  };
}

function adviceStep({ code, message, action, graceDays }: HealthAdvice): Step {
  if (graceDays !== undefined) {
    return {
      title: message,
      text: "A longer wait avoids that, but also delays repair after any node fails. Blocks with " +
        "only one copy left are still repaired at once.",
      buttons: (
        <Form
          {...buttonForm(poolSettingForm, { flag: "grace", value: `${graceDays}d` })}
          look="acts"
        >
          <button type="submit" class="btn">
            Wait {counted(graceDays, "day")} for offline nodes
          </button>
        </Form>
      ),
    };
  }
  const remedy = adviceLinks[code] ?? links.maintenance;
  if (remedy === links.address) return { title: message, buttons: buttonFor(remedy) };
  return { title: message, text: <Advice text={action} />, buttons: buttonFor(remedy) };
}

/** Leads to "Network access", until links have a public HTTPS address. */
function accessSteps(origins: Origins): Step[] {
  const { link, device, isConfigured } = origins;
  if (isPublicHttps(link.url) && isConfigured) return [];
  const title = describeAccess(origins);
  const text = link.reach !== "machine" && !device.url.startsWith("https:") &&
    "Without HTTPS, passwords are sent unencrypted, offline files do not reopen, and drives may " +
      "depend on one machine.";
  return [{ title, text, buttons: buttonFor(["Set up network access", networkPath]) }];
}

/** Offers to resize the first of these nodes. The next one follows once that is done. */
function spareSpaceSteps([first, ...others]: readonly SpareSpace[]): Step[] {
  if (first === undefined) return [];
  const more = others.length > 0
    ? ` ${counted(others.length, "other node", "has")} unused space too.`
    : "";
  return [{
    title: `${first.name} could store ${formatSize(first.possibleBytes)},`,
    text: `but is limited to the default of ${formatSize(capacityDefaultBytes)}.${more}`,
    buttons: buttonFor(["Resize…", orderHref(first.id, "resize")]),
  }];
}

function unlistedStep(count: number): Step {
  const buttons = buttonFor(["Show all", "/ui/maintenance"]);
  return { title: `The pool has ${counted(count, "more problem")}.`, buttons };
}

function acceptedStep(accepted: readonly Problem[]): Step {
  return {
    look: { sign: "seeding", tone: "off" },
    title: "You have accepted this:",
    text: accepted.map(({ message }) => message).join(" "),
    buttons: (
      <Form {...buttonForm(acceptForm, { accepts: false, code: "" })} look="acts">
        <button type="submit" class="btn">Warn me again</button>
      </Form>
    ),
  };
}
