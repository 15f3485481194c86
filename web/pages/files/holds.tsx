// What Space and the trash say about the holds that keep files from being purged.

import { formatSize } from "../../../shared/base/units.ts";
import { changeWords, isUrgent } from "../../../shared/jobs/undo/hold.ts";
import { Checkbox } from "../base/fields.tsx";
import { Notice } from "../base/picture.tsx";
import { counted, exactTime } from "../base/words.ts";
import { holdText, recoveryHref, type ShownHold } from "./times.tsx";

/** The holds that concern a folder. */
export interface HeldView {
  readonly holds: readonly ShownHold[];
  /** The deleted files that they protect, of those that the visitor could otherwise purge. */
  readonly held: { readonly files: number; readonly bytes: number };
}

/** Names each hold, and leads to the page that releases it. It cannot be dismissed. */
export function HeldNotice({ view: { holds, held } }: { readonly view: HeldView }) {
  if (holds.length === 0) return null;
  const trash = held.files === 0
    ? ""
    : ` and ${counted(held.files, "deleted file")} (${formatSize(held.bytes)})`;
  return (
    <div class="outcome" id="holds">
      <Notice sign="looking" tone="wanted">
        <div>
          <p>
            <b>A hold protects earlier versions{trash} after a mass change.</b>{" "}
            They take space until it is released, or until{" "}
            {exactTime(Math.max(...holds.map(({ until }) => until)))}.
          </p>
          <ul class="lines">
            {holds.map((hold) => (
              <li>
                {holdText(hold)}.{" "}
                <a href={recoveryHref(hold)}>
                  {isUrgent(hold) ? "Recover…" : hold.mayAccept ? "Release the hold…" : "Review…"}
                </a>
                {!hold.mayAccept && " Only an admin can release it early."}
              </li>
            ))}
          </ul>
        </div>
      </Notice>
    </div>
  );
}

/** The holds that a purge may release. An alarm needs the review on its own page. */
export function releasable(holds: readonly ShownHold[]): ShownHold[] {
  return holds.filter((hold) => hold.mayAccept && !isUrgent(hold));
}

/** How the field `release` names a hold. */
export function releaseValue({ id, folder }: ShownHold): string {
  return `${id} ${folder}`;
}

/** The boxes of a purge that release holds first. A refusal unticks them. */
export function ReleaseChoices({ holds }: Pick<HeldView, "holds">) {
  return (
    <>
      {releasable(holds).map((hold) => (
        <Checkbox name="release" value={releaseValue(hold)}>
          <span>
            <b>{hold.isOwn ? "That was me" : "Accept the change"}:</b>{" "}
            {changeWords(hold, hold.folder)}. Release the hold, so that these files are deleted too.
          </span>
        </Checkbox>
      ))}
    </>
  );
}
