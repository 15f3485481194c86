// The last hour: a ribbon with a column for each minute, and the ring of a past one.

import { ribbon } from "../../../charts/ribbon.ts";
import { ring } from "../../../charts/ring.ts";
import { Picture } from "../../base/picture.tsx";
import type { CopiesView, PoolView, RingSummary } from "../../base/pool_view.ts";
import { counted } from "../../base/words.ts";

/** The last column of the ribbon, which is the present minute. */
export const lastMinute = 59;

/** The copies of the weakest block of the pool. */
export function centreOf(copies: CopiesView | null, { isCoded = false } = {}): string[] {
  if (copies === null) return ["…", "counting copies"];
  const least = copies.blocks.findIndex((blocks) => blocks > 0);
  if (least < 0) return ["empty", "no blocks yet"];
  if (isCoded) {
    if (least === 0) return ["too few", "for the weakest block"];
    return [`${least - 1} spare`, least === 3 ? "for every block" : "for the weakest block"];
  }
  const words = least === 0 ? "no copy" : counted(least, "copy");
  return [words, least === 3 ? "of every block" : "of the weakest block"];
}

/** The ring at the worst moment of a past minute. */
export function PastRing(
  { ring: shape, ago }: { readonly ring: RingSummary; readonly ago: number },
) {
  const when = `${counted(ago, "minute")} ago`;
  const [least = "", of = ""] = centreOf(shape.copies);
  return (
    <Picture
      svg={ring(shape.arcs, { title: `The ring ${when}`, centre: [least, of, when] })}
    />
  );
}

/** The folded ribbon. `ago` is the minute whose ring is shown; 0 is now. */
export function LastHour({ view, ago }: { readonly view: PoolView; readonly ago: number }) {
  const { minutes, now } = view;
  const known = minutes.flatMap(({ least }) => least ?? []);
  return (
    <details class="details hour" id="hour" open={ago > 0}>
      <summary>
        {ago === 0 ? "Replay the last hour" : `Replaying ${counted(ago, "minute")} ago`}
      </summary>
      {known.length > 0 && (
        <Picture
          svg={ribbon(minutes, {
            now,
            label: "The last hour: every block had at least " +
              `${counted(Math.min(...known), "copy")} at all times`,
          })}
        />
      )}
      {minutes.length > 1 && (
        <input
          class="minute"
          id="minute"
          name="minute"
          type="range"
          min="0"
          max={String(lastMinute)}
          value={String(lastMinute - ago)}
          aria-label="Show the ring at an earlier time"
          aria-valuetext={ago === 0 ? "now" : `${counted(ago, "minute")} ago`}
          hx-get="/ui/part/overview"
          hx-trigger="input throttle:150ms"
          hx-sync="this:queue last"
          hx-target="#live"
          hx-swap="innerMorph"
        />
      )}
      <p class="caption">
        {known.length > 0 &&
          "The last hour: one column per minute, showing the lowest number of copies of any block."}
        {minutes.length > 1
          ? " The slider shows the ring at an earlier time."
          : " This node has only just started."}
      </p>
    </details>
  );
}
