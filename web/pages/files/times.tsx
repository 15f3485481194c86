// The control for the time of a folder, with marks for large changes, and the notice of a hold.

import { listed } from "../../../shared/base/words.ts";
import {
  changeWords,
  culpritOf,
  type Hold,
  holdWords,
  isUrgent,
  verdictWords,
} from "../../../shared/jobs/undo/hold.ts";
import type { MassChange } from "../../../shared/jobs/undo/mass_change.ts";
import { Ago, Notice } from "../base/picture.tsx";
import { counted, exactTime, whole } from "../base/words.ts";
import { authorName } from "../../../shared/jobs/undo/authors.ts";
import { isoTime } from "../../../shared/base/times.ts";
import { buttonForm, Form } from "../base/form.tsx";
import { dismissHoldForm } from "./past_forms.ts";

/** What the control shows. Times in ms since the epoch. */
export interface TimesView {
  readonly prefix: string;
  readonly now: number;
  /** The time that is shown; null for the present. */
  readonly at: number | null;
  /** From when on the pool keeps earlier versions. */
  readonly from: number;
  /** The start of the period that was searched for marks. In a busy folder, it is after `from`. */
  readonly markedFrom: number;
  /** The oldest first. */
  readonly marks: readonly (MassChange & { readonly isRoutine: boolean })[];
}

/** A held change as one visitor sees it. */
export interface ShownHold extends Hold {
  readonly mayAccept: boolean;
  /** Whether the visitor made it. */
  readonly isOwn: boolean;
}

const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000];
const ticks = [
  ["1 week", 7 * dayMs],
  ["1 day", dayMs],
  ["1 hour", hourMs],
  ["5 min", 5 * minuteMs],
] as const;

/** The address of a folder as it was. */
export function pastHref(prefix: string, at: number, more: Record<string, string> = {}): string {
  return `/ui/past?${new URLSearchParams({ prefix, at: String(at), ...more })}`;
}

/** The address of the plan to restore a folder. */
export function undoHref(folder: string, at: number): string {
  return `/ui/undo?${new URLSearchParams({ folder, at: String(at) })}`;
}

/** The control on the list of the present. Its marks need a scan, so they load when it opens. */
export function EarlierTimes({ prefix }: { readonly prefix: string }) {
  const query = new URLSearchParams({ prefix });
  return (
    <details
      class="times"
      hx-get={`/ui/part/times?${query}`}
      hx-trigger="toggle once"
      hx-target="#times"
    >
      <summary>Show an earlier time</summary>
      <div id="times">
        <a href={`/ui/past?${query}`}>Choose a time</a>
      </div>
    </details>
  );
}

/** The line of time, a field for any time, and the list of marks. */
export function TimeControl({ view }: { readonly view: TimesView }) {
  const { prefix, now, at, from, marks, markedFrom } = view;
  return (
    <>
      <TimeLine view={view} />
      <form class="tools" action="/ui/past">
        <input type="hidden" name="prefix" value={prefix} />
        <TimeField label="Time" at={at ?? now} />
        <button type="submit" class="btn">Show</button>
      </form>
      {marks.length === 0 && <p class="caption">There have been no mass changes here recently.</p>}
      <ul class="marks">
        {marks.toReversed().map((mark) => (
          <li>
            <a
              href={pastHref(prefix, mark.since - 1)}
              aria-current={at === mark.since - 1 ? "true" : undefined}
            >
              Before {exactTime(mark.since)}
            </a>{" "}
            <span class="soft">
              {markWords(mark, prefix)}, <Ago at={mark.since} now={now} />
            </span>
          </li>
        ))}
      </ul>
      {markedFrom > from && (
        <p class="caption">
          Only the last {counted(Math.round((now - markedFrom) / dayMs), "day")} were checked.{" "}
          <a href={pastHref(prefix, at ?? now, { marks: "all" })}>Find earlier mass changes</a>
        </p>
      )}
    </>
  );
}

/** A field for a time. The page's script converts it to the visitor's time zone. */
export function TimeField({ label, at }: { readonly label: string; readonly at: number }) {
  return (
    <label class="field">
      <span>
        {label}
        <span data-zone>, in UTC</span>
      </span>
      <input
        class="input"
        type="datetime-local"
        name="utc"
        step="1"
        required
        value={isoTime(at).slice(0, 19)}
      />
    </label>
  );
}

/** The scale is logarithmic, since most questions are about the last hours. */
function TimeLine({ view: { prefix, now, at, from, marks } }: { readonly view: TimesView }) {
  const depth = (time: number) => Math.log1p(Math.max(0, now - time) / minuteMs);
  const x = (time: number) =>
    `${(96 - 94 * Math.min(1, depth(time) / Math.max(1, depth(from)))).toFixed(2)}%`;
  return (
    <svg class="time-line" width="100%" height="60" role="group" aria-label="Times">
      <line x1="2%" x2="96%" y1="32" y2="32" />
      {ticks.filter(([, ms]) => now - ms > from).map(([label, ms]) => (
        <a href={pastHref(prefix, now - ms)} aria-label={`${label} ago`}>
          <line x1={x(now - ms)} x2={x(now - ms)} y1="28" y2="36" />
          <text x={x(now - ms)} y="54">{label}</text>
        </a>
      ))}
      <a href={`/ui/files?${new URLSearchParams({ prefix })}`}>
        <line x1="96%" x2="96%" y1="28" y2="36" />
        <text x="96%" y="54">now</text>
      </a>
      {marks.map((mark) => (
        <a href={pastHref(prefix, mark.since - 1)} aria-label={`Before ${exactTime(mark.since)}`}>
          <title>{markWords(mark, prefix)}</title>
          <line
            class={mark.isRoutine ? "mark" : "mark mark-change"}
            x1={x(mark.since)}
            x2={x(mark.since)}
            y1={String(Math.max(4, 22 - 5 * Math.log10(mark.files)))}
            y2="32"
          />
        </a>
      ))}
      {at !== null && <circle cx={x(at)} cy="32" r="5" />}
    </svg>
  );
}

function markWords(mark: TimesView["marks"][number], prefix: string): string {
  const by = mark.by === null ? "" : ` by ${authorName(mark.by)}`;
  return mark.isRoutine
    ? `an undo or a lifecycle rule changed ${counted(mark.files, "file")}`
    : prefix === ""
    ? `${whole(mark.files)} files were changed${by}`
    : changeWords(mark, prefix) + by;
}

/** Describes a mass change without the ID of the access key that made it. */
export function holdText(hold: Hold): string {
  return holdWords({ ...hold, by: hold.by && authorName(hold.by) });
}

/** The address of the page of a mass change. */
export function recoveryHref(
  { folder, id }: { readonly folder: string; readonly id?: string | undefined },
): string {
  return `/ui/undo?${new URLSearchParams({ folder, ...id && { change: id } })}`;
}

/**
 * Shows the notices about mass changes: one red banner for each key or session with an unresolved
 * ransomware alarm, and one line for each remaining mass change.
 */
export function HoldNotices(
  { holds }: { readonly holds: readonly Hold[] },
) {
  const alarms = holds.filter(isUrgent).toSorted((one, other) =>
    Number(!!one.isRelated) - Number(!!other.isRelated)
  );
  return (
    <>
      {[...Map.groupBy(alarms, culpritOf).values()].map(([hold, ...others]) =>
        hold && (
          <Notice sign="dead" tone="risk">
            <p data-hold={hold.folder}>
              <b>{holdText(hold)}.</b>
              {verdictWords(hold)}
              {others.length > 0 &&
                ` Also affected: ${listed(others.map(({ folder }) => folder))}.`}
              {" The earlier versions are protected by a hold."}
            </p>
            <div class="acts">
              <a class="btn btn-main" href={recoveryHref(hold)}>Recover…</a>
            </div>
          </Notice>
        )
      )}
      {holds.filter((hold) => !isUrgent(hold)).map((hold) => (
        <Form
          {...buttonForm(dismissHoldForm, { folder: hold.folder, change: hold.id })}
          look="hold-line"
          data-hold={hold.folder}
        >
          <a href={recoveryHref(hold)} title={holdText(hold)}>
            {hold.undoneAt !== null && "Undone: "}
            {changeWords(hold, hold.folder)}
            {hold.by && ` by ${authorName(hold.by)}`}
          </a>
          <button type="submit" class="btn btn-bare">Dismiss</button>
        </Form>
      ))}
    </>
  );
}
