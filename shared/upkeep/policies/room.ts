// How many bytes of files fit on some nodes in one form. Nodes fill at the pace that the placement
// gives them. When one is full, stand-ins take its part, until fewer nodes have space than the form
// needs. If zones come first, space counts only while files survive the loss of a zone.

import { fullEndsBelow } from "../../base/limits.ts";
import { listed, percent } from "../../base/words.ts";
import { evenZoneCopies, fairCopies, fairCopiesByZone } from "../../cluster/ring/fair_shares.ts";
import { type Form, nodesOfForm } from "./form.ts";

/** A node that takes blocks. */
export interface NodeRoom {
  readonly name: string;
  /** Its part of all blocks, in any unit. */
  readonly load: number;
  readonly free: number;
  /** Set if the pool puts zones before capacity. */
  readonly zone?: string | undefined;
}

/** What fits, the node that is full last, and the bytes that then stay free on the others. */
export interface Filling {
  readonly bytes: number;
  readonly last: string | undefined;
  readonly stranded: number;
}

/** Why nothing can be stored in a form, if full members are the reason. */
export function whyFull(
  form: Form,
  { members, full }: { readonly members: number; readonly full: readonly string[] },
): string | undefined {
  if (full.length === 0 || members - full.length >= Math.min(members, nodesOfForm(form))) {
    return undefined;
  }
  const named = listed(full.length > 3 ? [...full.slice(0, 3), "others"] : full);
  return `${named} ${full.length === 1 ? "is" : "are"} full. Empty the trash, delete files or ` +
    `add space, until usage is below ${percent(fullEndsBelow)}`;
}

/** Fills the nodes. */
export function fillingOf(given: readonly NodeRoom[], form: Form): Filling {
  const width = nodesOfForm(form);
  const isZonesFirst = given.some(({ zone }) => zone !== undefined);
  const nodes = given.map(({ name, load, free, zone = "" }) => (
    { name, capacity: load + Number.EPSILON, free, zone }
  )).sort((one, other) => one.free - other.free);
  // A zone may also take more than an even spread gives it, as long as files survive its loss.
  const zoneCopiesMax = Math.max(evenZoneCopies(nodes, width), form.replicas - 1);
  let open = nodes.filter(({ free }) => free > 0);
  let last = nodes[0];
  let bytes = 0;
  while (open.length >= width && evenZoneCopies(open, width) <= zoneCopiesMax) {
    const paces = isZonesFirst
      ? fairCopiesByZone(open, width)
      : fairCopies(open.map(({ capacity }) => capacity), width);
    const lasts = open.map((node, index) => node.free / (paces[index] ?? 1));
    const step = Math.min(...lasts);
    last = open[lasts.indexOf(step)];
    for (const [index, node] of open.entries()) node.free -= step * (paces[index] ?? 1);
    open = open.filter((node) => node !== last);
    bytes += step * form.need;
  }
  return { bytes, last: last?.name, stranded: open.reduce((sum, { free }) => sum + free, 0) };
}
