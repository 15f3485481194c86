// The warning about a disk size that would put too many copies on one machine.

import { formatSize } from "../../../../shared/base/units.ts";
import type { ColocationWarning } from "../../../../shared/upkeep/admin/colocation_warning.ts";
import { TextNotice } from "../../base/picture.tsx";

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
