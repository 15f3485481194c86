// The visitors of a crowd link and the traffic that they have saved, on the link's page.

import { formatSize } from "../../../shared/base/units.ts";
import { percent } from "../../../shared/base/words.ts";
import type { CrowdCounts } from "../../../shared/cluster/membership/node_report.ts";
import { whole } from "../base/words.ts";
import { Term } from "../base/picture.tsx";

/** The part that a poll replaces. `counts` is undefined until a visitor has come. */
export function CrowdCountsPart({ counts }: { readonly counts: CrowdCounts | undefined }) {
  const { visitors = 0, finished = 0, savedBytes = 0, nodeBytes = 0 } = counts ?? {};
  const share = savedBytes === 0 ? "" : ` (${percent(savedBytes / (savedBytes + nodeBytes))})`;
  return (
    <>
      <dl class="kv">
        <Term name="Visitors now">{whole(visitors)}</Term>
        <Term name="Completed downloads">{whole(finished)}</Term>
        <Term name="Traffic saved">{formatSize(savedBytes)}{share}</Term>
        <Term name="Sent by nodes">{formatSize(nodeBytes)}</Term>
      </dl>
      <p>
        As reported by the visitors' browsers since the nodes started. Direct downloads are not
        counted.
      </p>
    </>
  );
}
