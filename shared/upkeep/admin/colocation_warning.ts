// Describes blocks that have too many copies on one machine, for health, resize and "Add a disk".

import { formatSize } from "../../base/units.ts";
import { capital, listed, percent } from "../../base/words.ts";
import { withZoneNames } from "../../cluster/membership/zone_names.ts";
import {
  type Colocation,
  type Remedy,
  type SizedNode,
  withRemedy,
  zoneCopiesMax,
} from "../../cluster/ring/colocation.ts";

/** A node, with the bytes of blocks that it stores. */
export interface UsedNode extends SizedNode {
  readonly name: string;
  readonly used: number;
}

/** A warning with its remedy. */
export interface ColocationWarning {
  /** The share of blocks with two or more copies in one zone. */
  readonly share: number;
  readonly message: string;
  readonly action: string;
  /** A capacity for the changed node that is enough to avoid it. */
  readonly safeBytes?: number;
}

interface Pool {
  readonly nodes: readonly UsedNode[];
  readonly replicas: number;
  /** The node that would be added or resized. Without it, the warning describes the present. */
  readonly changed?: string;
}

/** Shrinking is advised only if it leaves the pool at most this full. */
const usedShareMax = 0.8;
const addMachine = "To avoid this, start a node on another machine.";

/** Returns the warning, or undefined if the copies of every block are on different machines. */
export function colocationWarning(
  { share, zones, shrink: smaller, grow }: Colocation,
  pool: Pool,
): ColocationWarning | undefined {
  const { nodes, replicas, changed } = pool;
  const places = withZoneNames(listed(zones.map((zone) => `zone ${zone}`), "or"), nodes);
  const have = changed === undefined ? "have" : "would have";
  const tooMany = zoneCopiesMax(nodes, replicas) + 1;
  const hasFewZones = tooMany > 2;
  if (share === 0) {
    const message = `All blocks ${have} two or more copies in one place, because the pool has ` +
      "fewer machines or zones than copies.";
    return hasFewZones ? { share: 1, message, action: addMachine } : undefined;
  }
  const copies = `${hasFewZones ? tooMany : "two"} or more copies`;
  const shrink = smaller && holdsData(smaller, nodes) ? smaller : undefined;
  const own = [shrink, grow].find((one) => one?.nodes.length === 1 && one.nodes[0] === changed);
  return {
    share: hasFewZones ? 1 : share,
    message: `${capital(percent(share))} of all blocks ${have} ${copies} in one place ` +
      `(${places}), and would lose them together.`,
    action: describeRemedies({ shrink, grow }, pool),
    ...own && { safeBytes: own.bytes },
  };
}

function describeRemedies(
  { shrink, grow }: Pick<Colocation, "shrink" | "grow">,
  { nodes }: Pool,
): string {
  if (new Set(nodes.map(({ zone }) => zone)).size === 1) {
    return addMachine;
  }
  const describe = (verb: string, { nodes: ids, bytes }: Remedy): string => {
    const names = nodes.filter(({ id }) => ids.includes(id)).map(({ name }) => name).sort();
    return `${verb} ${listed(names)} to ${formatSize(bytes)}${ids.length > 1 ? " each" : ""}`;
  };
  const larger = grow ? describe("enlarge", grow) : "add space on other machines";
  return `To avoid this, ${shrink ? `${describe("limit", shrink)}, or ` : ""}${larger}.`;
}

function holdsData(remedy: Remedy, nodes: readonly UsedNode[]): boolean {
  const capacity = withRemedy(nodes, remedy).reduce((sum, node) => sum + node.capacity, 0);
  return nodes.reduce((sum, { used }) => sum + used, 0) <= capacity * usedShareMax;
}
