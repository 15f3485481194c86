// The top of the overview: the state of the pool in one word and one sentence.

import { emptyPoolCode } from "../../../shared/upkeep/health/disk_advice.ts";
import { Glyph, TextNotice } from "../base/picture.tsx";
import type { PoolView } from "../base/pool_view.ts";
import { UploadButton } from "../files/drop.tsx";
import { Advice } from "./advice.tsx";
import type { Headline } from "./health.ts";
import { Remedies } from "./problem_list.tsx";

/** The headline, with the buttons that resolve its problem. */
export function PoolHeadline(
  { view, headline }: { readonly view: PoolView; readonly headline: Headline },
) {
  const emptyPool = view.health.advice?.find(({ code }) => code === emptyPoolCode);
  return (
    <div
      class="health"
      role="status"
      aria-live="polite"
      data-problem={headline.problem?.code}
    >
      {emptyPool && (
        <div class="outcome said">
          <TextNotice sign="suspect" tone="wanted">
            <b>{emptyPool.message}</b> {emptyPool.action}
          </TextNotice>
        </div>
      )}
      <p class={`sign is-${headline.tone}`}>
        <Glyph sign={headline.sign} tone={headline.tone} />
        {headline.word}
      </p>
      <h1>
        {headline.sentence.split(/(\w+-\d+)/).map((part, index) =>
          // Names such as node-3 stay on one line.
          index % 2 === 0 ? part : <span class="nowrap">{part}</span>
        )}
      </h1>
      <p>
        <Advice text={headline.because} hasButtons />
      </p>
      {headline.problem && <Remedies problem={headline.problem} cluster={view.cluster} />}
      {!headline.problem && view.files === 0 && (
        <div class="acts">
          <UploadButton>Upload a file</UploadButton>
        </div>
      )}
    </div>
  );
}
