// Decides when a pool switches to placement rule 3, which puts zones before capacity. The switch is
// permanent, and a pool of unequal machines holds less afterwards. So a pool switches only if that
// protects files of its default form or of a policy, and only if its data still fit.

import { formatSize } from "../../base/units.ts";
import { listed } from "../../base/words.ts";
import { type Placed, placement } from "../../cluster/ring/placement.ts";
import { type Form, formOf, formText, nodesOfForm } from "../policies/form.ts";
import type { PolicyTable } from "../policies/policy.ts";
import { needsZonesFirst } from "../policies/zone_risk.ts";
import type { PendingSwitch } from "./facts.ts";
import { capacityOf, type Holder, usableShare, withSharedDisks } from "./room.ts";

/** What decides the switch, besides the roster. */
export interface PoolUse {
  readonly forms: readonly Form[];
  /** The roster's members. */
  readonly disks: readonly Holder[];
  /** The bytes on all disks; by default, those on `disks`. */
  readonly storedBytes?: number;
}

/** The distinct forms of the pool's default and its policies. */
export function formsInUse(policies: PolicyTable, replicas: number): Form[] {
  const set = [...policies.values()].filter(({ isUnset }) => !isUnset);
  const usual = set.some(({ folder }) => folder === "") ? [] : [{ need: 1, replicas }];
  return [...new Map([...usual, ...set].map((form) => [formText(form), formOf(form)])).values()];
}

/** The switch that a pool needs; undefined if it has switched, or would gain nothing. */
export function pendingSwitchOf(roster: Placed, use: PoolUse): PendingSwitch | undefined {
  if (roster.placement === 3 || roster.members.length === 0) return undefined;
  const before = placement(roster);
  if (!use.forms.some((form) => needsZonesFirst(before, form))) return undefined;
  const after = placement({ ...roster, placement: 3 });
  const storedBytes = use.storedBytes ?? use.disks.reduce((sum, { used }) => sum + used, 0);
  const disks = new Map(withSharedDisks(use.disks).map((disk) => [disk.id, disk]));
  const shortages = roster.members.flatMap(({ id }) => {
    // Nobody counts the bytes of each form, so all must fit in whichever is worst for this node.
    const gainedShares = use.forms.map(nodesOfForm).map((width) => {
      const share = after.shares(width).get(id) ?? 0;
      return share > (before.shares(width).get(id) ?? 0) ? share : 0;
    });
    const disk = disks.get(id);
    if (disk === undefined) return [];
    const bytes = Math.ceil(Math.max(...gainedShares) * storedBytes / usableShare) -
      capacityOf(disk);
    return bytes > 0 ? [{ name: disk.name, bytes }] : [];
  });
  return { shortages };
}

/** The roster after any switch that the pool would make by itself. */
export function afterSwitch<Roster extends Placed>(roster: Roster, use: PoolUse): Roster {
  const fits = pendingSwitchOf(roster, use)?.shortages.length === 0;
  return fits ? { ...roster, placement: 3 } : roster;
}

/** What the admin must do before the pool switches. */
export function switchAdvice({ shortages }: PendingSwitch): string {
  if (shortages.length === 0) {
    return "The pool spreads them over its machines once all nodes are upgraded and online.";
  }
  const additions = shortages.toSorted((one, other) => one.name < other.name ? -1 : 1)
    .map(({ name, bytes }) => `${formatSize(bytes)} to ${name}`);
  const named = additions.length > 4 ? [...additions.slice(0, 3), "space to others"] : additions;
  return `Add at least ${listed(named)}, start a node on another machine, or delete files. The ` +
    "pool then has enough space to spread them over its machines.";
}
