// Finds the forms whose files one zone could take with it, only because placement follows capacity.
// Three or more copies are never among them, since placement rule 2 gives those a second zone.

import { evenZoneCopies } from "../../cluster/ring/fair_shares.ts";
import type { Placement } from "../../cluster/ring/placement.ts";
import { separatedCopies } from "../../cluster/ring/spread.ts";
import { type Form, nodesOfForm } from "./form.ts";

/** Whether the loss of one zone would destroy files in this form, but not with zones first. */
export function needsZonesFirst(
  placed: Pick<Placement, "members" | "mostInOneZone">,
  form: Form,
): boolean {
  const { members } = placed;
  if (new Set(members.map(({ zone }) => zone)).size === members.length) return false;
  // A code stores its small files as copies.
  const widths = [
    ...form.need > 1 && nodesOfForm(form) <= members.length ? [nodesOfForm(form)] : [],
    ...form.replicas < separatedCopies ? [form.replicas] : [],
  ];
  return widths.some((width) =>
    evenZoneCopies(members, width) < form.replicas && placed.mostInOneZone(width) >= form.replicas
  );
}
