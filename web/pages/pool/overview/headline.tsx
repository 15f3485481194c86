// The top of the overview: the state of the pool in one word and one sentence. It is no live
// region, because its figures change with every poll. The header announces the word.

import { isRestart, type Outage } from "../../../../shared/upkeep/health/outage.ts";
import { Glyph } from "../../base/picture.tsx";
import type { PoolView } from "../../base/pool_view.ts";
import { unbroken } from "../../base/unbroken.tsx";
import { UploadButton } from "../../files/drop.tsx";
import { Advice } from "../status/advice.tsx";
import type { Headline } from "../status/health.ts";
import { orderHref } from "../orders/order.tsx";
import { OutageStages } from "./outage_stages.tsx";
import {
  AffectedFiles,
  Remedies,
  RemedyButton,
  startable,
  StartButton,
} from "../nodes/remedies.tsx";
import { links } from "../../../../shared/upkeep/health/remedy.ts";

interface HeadlineProps {
  readonly view: PoolView;
  readonly headline: Headline;
}

/** The headline, with the button that resolves its problem. */
export function PoolHeadline({ view, headline }: HeadlineProps) {
  const { tone, sign, word, sentence, because, problem, covered } = headline;
  const codes = covered.map(({ code }) => code).join(" ");
  return (
    <div class="health" data-problem={codes || undefined} data-word={word}>
      <p class={`sign is-${tone}`}>
        <Glyph sign={sign} tone={tone} />
        {word}
      </p>
      <h1>
        {sentence.split(/(\w+-\d+)/).map((part, index) =>
          // Names such as node-3 stay on one line.
          index % 2 === 0 ? unbroken(part) : <span class="nowrap">{part}</span>
        )}
      </h1>
      <div class="health-why">
        <p>
          <Advice text={because} hasButtons />
          {problem && <AffectedFiles problem={problem} />}
        </p>
        <Buttons view={view} headline={headline} />
      </div>
      {view.outage && (headline.outage || view.outage.stage !== "healed") && (
        <OutageStages outage={view.outage} />
      )}
    </div>
  );
}

function Buttons({ view, headline: { problem, outage } }: HeadlineProps) {
  if (problem) return <Remedies problem={problem} view={view} />;
  const button = outage
    ? outageButton(outage, view)
    : view.files === 0 && <UploadButton>Upload a file</UploadButton>;
  return button ? <div class="acts">{button}</div> : null;
}

function outageButton(outage: Outage, view: PoolView) {
  if (outage.stage === "repairing" || outage.stage === "healed" || isRestart(outage)) return null;
  const obstacle = outage.stage === "stuck" ? outage.obstacle : undefined;
  const full = obstacle?.kind === "full" ? obstacle.nodes[0] : undefined;
  if (full) return <RemedyButton remedy={[`Resize ${full.name}…`, orderHref(full.id, "resize")]} />;
  if (obstacle?.kind === "stalled") return <RemedyButton remedy={links.heal} />;
  const missing = outage.nodes.filter(({ state, isWrittenOff }) =>
    state === "offline" || state === "removed" && obstacle !== undefined && !isWrittenOff
  );
  // A killed node still counts as online for a moment, and its button must not change meanwhile.
  const node = startable(missing, view).at(-1) ??
    missing.find(({ state }) => state === "offline" && view.cluster === null);
  if (node) return <StartButton node={node} view={view} />;
  if (obstacle?.kind === "unreadable") return <RemedyButton remedy={links.heal} />;
  return obstacle ? <RemedyButton remedy={links.addMachine} /> : null;
}
