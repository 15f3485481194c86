// The owner may accept a pool as it is: fewer nodes than copies, one zone, an expelled node. This
// holds for the members of that moment. Profiles carry it to all nodes, so it needs no majority.

import { sha256Text, toHex } from "../../base/hash.ts";
import type { Acceptance } from "../../cluster/membership/node_report.ts";
import type { MemberFacts, PoolFacts } from "./facts.ts";
import { isByDesign } from "./problem.ts";
import { type ProblemCode, problemCodes } from "./problem_kinds.ts";

interface Pool extends Pick<PoolFacts, "roster" | "acceptance"> {
  readonly members: readonly Pick<MemberFacts, "id" | "zone">[];
}

const markLength = 12;

/**
 * The acceptance that follows the present one. With `isOn` false, it accepts nothing. With a
 * `code`, it adds only that problem to the accepted ones.
 */
export function nextAcceptance(pool: Pool, isOn: boolean, code?: ProblemCode): Acceptance {
  const epoch = isOn ? pool.roster?.epoch ?? 0 : 0;
  const codes = problemCodes.filter(isByDesign)
    .filter((one) => one === code || isProblemAccepted(pool, one));
  const only = { codes, epoch: code === "node_expelled" ? epoch : acceptedEpochOf(pool) };
  return {
    version: (pool.acceptance?.version ?? 0) + 1,
    lineage: pool.roster?.lineage.slice(0, markLength) ?? "",
    epoch,
    members: isOn ? markOf(pool) : "",
    ...isOn && code !== undefined && { only },
  };
}

/**
 * The acceptance that counts now. One for other members ends for good: otherwise it would hide the
 * problems of a pool that grows, and much later shrinks to the same members again.
 */
export function presentAcceptance(pool: Pool): Acceptance | undefined {
  const { acceptance, roster } = pool;
  if (acceptance === undefined || acceptance.members === "" || roster === undefined) {
    return acceptance;
  }
  // A node whose roster is older than the acceptance cannot judge it.
  const isLater = roster.epoch > acceptance.epoch && roster.lineage.startsWith(acceptance.lineage);
  if (!isLater || isPoolAccepted(pool)) return acceptance;
  return { ...acceptance, version: acceptance.version + 1, members: "" };
}

/** The one of two acceptances that counts. Every node chooses the same. */
export function newerAcceptance(
  one: Acceptance | undefined,
  other: Acceptance | undefined,
): Acceptance | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  if (one.version !== other.version) return one.version > other.version ? one : other;
  const textOf = ({ members, lineage, epoch, only }: Acceptance) =>
    `${members} ${lineage} ${epoch}${only ? ` ${only.epoch} ${only.codes}` : ""}`;
  return textOf(one) >= textOf(other) ? one : other;
}

/** Whether the owner has accepted this problem of the pool's design, for the present members. */
export function isProblemAccepted(pool: Pool, code: ProblemCode): boolean {
  return isPoolAccepted(pool) && (pool.acceptance?.only?.codes.includes(code) ?? true);
}

/** Whether the owner has accepted the loss of the nodes that were expelled in this epoch. */
export function isEpochAccepted(pool: Pool, epoch: number): boolean {
  return epoch <= acceptedEpochOf(pool);
}

function acceptedEpochOf({ acceptance, roster }: Pool): number {
  if (acceptance === undefined || roster?.lineage.slice(0, markLength) !== acceptance.lineage) {
    return 0;
  }
  return acceptance.only?.epoch ?? acceptance.epoch;
}

function isPoolAccepted(pool: Pool): boolean {
  return pool.acceptance !== undefined && pool.acceptance.members === markOf(pool);
}

function markOf({ members }: Pool): string {
  const lines = members.map(({ id, zone }) => `${id} ${zone}`).sort();
  return toHex(sha256Text(lines.join("\n"))).slice(0, markLength);
}
