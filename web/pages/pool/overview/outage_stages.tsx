// The four stages of an outage side by side, each with a bar: failure, wait, repair and result.

import { isRestart, type LostNode, type Outage } from "../../../../shared/upkeep/health/outage.ts";
import { countdownText, stageWords } from "../../../../shared/upkeep/health/outage_words.ts";
import { bar } from "../../../charts/bar.ts";
import { Picture } from "../../base/picture.tsx";
import { counted, sinceText, whole } from "../../base/words.ts";

interface Stage {
  readonly title: string;
  readonly detail: string;
  readonly href?: string;
  readonly state: "done" | "current" | "later";
  /** The finished part of the current stage, 0 to 1. */
  readonly share?: number;
}

/** How far an outage has come. */
export function OutageStages({ outage }: { readonly outage: Outage }) {
  const node = outage.nodes.findLast(({ state }) => state === "offline") ??
    outage.nodes.findLast(({ wasRemoved, since }) => wasRemoved && since !== undefined) ??
    outage.nodes.at(-1);
  if (node === undefined || isRestart(outage)) return null;
  const stages = [failure(node, outage), wait(node, outage), repair(outage), result(outage)];
  return (
    <ol class="stages" aria-label="Stages of the outage">
      {stages.map(({ title, detail, href, state, share = 0 }) => {
        const held = 1_000 * { done: 1, current: share, later: 0 }[state];
        const wanted = state === "current" ? 1_000 - held : 0;
        return (
          <li aria-current={state === "current" ? "step" : undefined}>
            <span aria-hidden="true">
              <Picture svg={bar({ held, wanted }, { label: title, thin: true })} />
            </span>
            <b>{title}</b> {href === undefined ? detail : <a href={href}>{detail}</a>}
          </li>
        );
      })}
    </ol>
  );
}

function failure({ killedBy, wasStopped, since }: LostNode, { at }: Outage): Stage {
  return {
    title: killedBy !== undefined ? "Killed" : wasStopped ? "Stopped" : "Went offline",
    detail: since === undefined ? "" : `${sinceText(at - since)} ago`,
    state: "done",
  };
}

function wait({ state, since, until, wasRemoved }: LostNode, outage: Outage): Stage {
  if (outage.stage === "waiting") {
    const { repairInMs: leftMs, at } = outage;
    if (leftMs === undefined) {
      return { title: "Wait", detail: "until it returns", state: "current" };
    }
    const waitedMs = at - (since ?? at);
    const detail = leftMs > 0 ? `${countdownText(leftMs)} left` : "ending";
    return { title: "Wait", detail, state: "current", share: waitedMs / (waitedMs + leftMs || 1) };
  }
  if (state === "offline") return { title: "Wait", detail: "until it returns", state: "current" };
  const time = since === undefined || until === undefined ? "" : `${sinceText(until - since)}, `;
  const detail = time + (wasRemoved ? "removed" : "came back");
  return { title: "Waited", detail, state: "done" };
}

function repair(outage: Outage): Stage {
  const { stage, progress } = outage;
  const title = "Repair";
  if (stage === "healed") {
    // A repair can finish before any count has shown its size.
    const uncounted = outage.nodes.some(({ wasRemoved }) => wasRemoved)
      ? "done"
      : "nothing missing";
    const detail = progress ? counted(progress.total, "block") : uncounted;
    return { title, detail, state: "done" };
  }
  const href = "/ui/wanted";
  const state = stage === "repairing" ? "current" : "later";
  if (progress === undefined) {
    return { title, href, state, detail: stage === "repairing" ? "counting" : "wanted blocks" };
  }
  const { total, left } = progress;
  const detail = stage === "repairing" ? `${whole(left)} left` : counted(left, "block");
  return { title, href, state, detail, share: 1 - left / total };
}

function result(outage: Outage): Stage {
  if (outage.stage === "healed") {
    const detail = `${sinceText(outage.at - outage.healedAt)} ago`;
    return { title: stageWords.healed, detail, state: "done" };
  }
  if (outage.stage === "stuck") {
    return { title: stageWords.stuck, detail: "needs an admin", state: "later" };
  }
  return { title: "Recount", detail: "", state: "later" };
}
