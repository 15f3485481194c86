// A proposer uses these rules if the voters lack a value that its catalog has, because their disks
// were lost or restored from snapshots (CONSENSUS.md B1, B2, B6).

import { sameBallot } from "./ballot.ts";
import { type Core, rosterOf } from "./consensus_core.ts";
import { majority } from "./roster_change.ts";
import type { Operation } from "./running_operation.ts";
import { showsLess } from "./shown.ts";
import type { Value } from "./value.ts";

/** B1: reports a decided value that a majority of its voters lacks. @throws never */
export function noteForgotten(core: Core, { seen, known, deciders }: Operation): void {
  if (known === undefined) return;
  const lacking = [...seen.values()].filter(({ value }) => showsLess(value, known));
  if (lacking.length >= majority(deciders.length) || lacking.some(({ sole }) => sole)) {
    core.emit({ kind: "forgotten", version: known.version });
  }
}

/**
 * B1: the voters have forgotten their promises too, and so accept a ballot below the catalog's
 * version. Every catalog would ignore a change with such a version.
 * @returns whether the attempt must begin again
 */
export function raiseRoundAbove(operation: Operation, { version: [epoch, round] }: Value): boolean {
  if (operation.ballot?.[0] !== epoch || operation.ballot[1] > round) return false;
  operation.round = round;
  return true;
}

/**
 * B6: no round outbids a version of a later epoch, which the council has forgotten (B4).
 * @returns whether the operation must wait for another roster
 */
export function awaitEpochOf(core: Core, { version: [epoch] }: Value): boolean {
  if (epoch <= (rosterOf(core)?.epoch ?? 0)) return false;
  core.catalogAheadSince ??= core.now;
  return true;
}

/**
 * B2: the catalog's value, with its content if a voter still has that.
 * @returns undefined while it waits for voters, which it then asks
 */
export function recallKnown(core: Core, operation: Operation, known: Value): Value | undefined {
  const { shown, deciders, arriving, key } = operation;
  const whole = [...shown.values()].find((value) =>
    value?.content !== undefined && sameBallot(value.version, known.version)
  );
  if (whole) return whole;
  // A voter that has only just returned still seems dead, and the accept would erase its content.
  const unheard = deciders.filter((id) => !shown.has(id) && !arriving.has(id));
  if (unheard.length === 0 || !operation.needsContent) return known;
  // A voter with a higher promise or a full disk answers no prepare, but still answers a read.
  if (!operation.isRecalling) operation.ask = core.ask();
  operation.isRecalling = true;
  for (const to of unheard) core.send(to, { kind: "get", ask: operation.ask, key });
  return undefined;
}
