// Notices about the sizes of disks: unused space, and copies that share a machine.

import { capacityDefaultBytes } from "../../../shared/base/disk_limits.ts";
import { formatSize } from "../../../shared/base/units.ts";
import type { ColocationWarning } from "../../../shared/upkeep/admin/colocation_warning.ts";
import { Notice, TextNotice } from "../base/picture.tsx";
import { counted } from "../base/words.ts";

/** A node with the default capacity, and the most that its disk could hold. */
export interface SpareSpace {
  readonly id: string;
  readonly name: string;
  readonly possibleBytes: number;
}

/** Offers to resize the first of these nodes. The next one follows once that is done. */
export function SpareSpaceOffer(
  { nodes: [first, ...others] }: { readonly nodes: readonly SpareSpace[] },
) {
  if (first === undefined) return null;
  return (
    <div class="outcome">
      <Notice sign="looking">
        <p>
          <b>{first.name} could store {formatSize(first.possibleBytes)},</b>{" "}
          but is limited to the default of {formatSize(capacityDefaultBytes)}.
          {others.length > 0 && ` ${counted(others.length, "other node", "has")} unused space too.`}
        </p>
        <a class="btn" href={`/ui/node?node=${first.id}&order=resize`}>Resize…</a>
      </Notice>
    </div>
  );
}

/** Warns about a planned size. `href` is the page of that plan, without its `size` parameter. */
export function ColocationNotice(
  { warning: { message, action, safeBytes }, href }: {
    readonly warning: ColocationWarning;
    readonly href: string;
  },
) {
  const size = safeBytes === undefined ? undefined : formatSize(safeBytes);
  return (
    <TextNotice sign="suspect" tone="wanted">
      <b>{message}</b> {action}{" "}
      {size && <a href={`${href}&${new URLSearchParams({ size })}`}>Use {size}</a>}
    </TextNotice>
  );
}
