// The warning that leads from a page to the list of unreadable internal records.

import { Notice } from "./picture.tsx";

/** The address of that list. */
export const recordsPath = "/ui/records";

/** The warning on the page of a bucket, user or group whose record is unreadable. */
export function UnreadableNotice() {
  return (
    <div class="block-end">
      <Notice sign="suspect" tone="wanted">
        <p>
          <b>Some of these settings are unreadable</b>, so changes are refused until you{" "}
          <a href={recordsPath}>reset them</a>.
        </p>
      </Notice>
    </div>
  );
}
