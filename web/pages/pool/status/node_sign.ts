// The sign and the word for a node's state, the same on all pages. Three sources tell it, the most
// reliable first: the cluster that runs its process, liveness, and the node's own last report.
//
// A node that has just started does not call others dead before it had time to hear them.

import { type Sign, signOf } from "../../../charts/glyph.ts";
import { isNamed } from "../../../../shared/cluster/membership/netmap.ts";
import type { Phase } from "../../../../shared/cluster/membership/phase.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { urlComponent } from "../../../../shared/base/well_formed.ts";
import type { ClusterProcess, PoolView } from "../../base/pool_view.ts";
import { capital, sinceText } from "../../base/words.ts";

/** What decides a node's sign besides its row in the netmap. */
export type Seen = Pick<PoolView, "cluster" | "settled">;

/** The process that runs a node, when the page knows one. @throws never */
export function processOf(
  node: NodeSnapshot,
  { cluster }: Pick<PoolView, "cluster">,
): ClusterProcess | undefined {
  return cluster?.processes.find(({ name, port }) =>
    isNamed(node, name) && node.http !== null && node.http.endsWith(`:${port}`)
  );
}

/** Whether the cluster has paused the node's process. @throws never */
export function isPaused(node: NodeSnapshot, seen: Pick<PoolView, "cluster">): boolean {
  return processOf(node, seen)?.state === "paused";
}

/** Whether the node is silent only because this node has just started. @throws never */
export function isAwaited({ state }: NodeSnapshot, { settled }: Seen): boolean {
  return !settled && (state === "dead" || state === "suspect");
}

/** Whether the node answers, as far as this node knows. @throws never */
export function answers(node: NodeSnapshot, seen: Seen): boolean {
  return node.state === "alive" && !isPaused(node, seen);
}

/** Whether somebody must start the node on its machine, because no cluster can. */
export function needsStart(node: NodeSnapshot, seen: Seen): boolean {
  const isOff = node.state === "left" || node.state === "dead" && !isAwaited(node, seen);
  return isOff && node.refused === undefined && processOf(node, seen) === undefined;
}

/** The address of a node's page. Two nodes may have one name; then it has the id. @throws never */
export function nodeHref(
  { id, name }: Pick<NodeSnapshot, "id" | "name">,
  nodes: readonly Pick<NodeSnapshot, "name">[],
): string {
  const isOnly = nodes.filter((other) => other.name === name).length === 1;
  return `/ui/nodes/${urlComponent(isOnly ? name : id)}`;
}

/** The node's sign. @throws never */
export function signIn(node: NodeSnapshot, seen: Seen): Sign {
  if (isPaused(node, seen)) return "paused";
  if (isAwaited(node, seen)) return "looking";
  return signOf(node.state, node.phase.phase);
}

/** The node's state in a word or two; silence comes first. @throws never */
export function phaseWord(node: NodeSnapshot, seen: Seen): string {
  if (isPaused(node, seen)) return "Paused";
  if (isAwaited(node, seen)) return "Not seen yet";
  if (node.state === "suspect") return "Not answering";
  if (node.state === "dead") return "Offline";
  if (node.refused !== undefined) return "Other version";
  if (node.state === "left") return "Stopped";
  return capital(phaseName(node.phase.phase));
}

/** What the dashboard calls a phase. Only tabs "seed" here; JSON and commands keep the phase. */
export function phaseName(phase: Phase): string {
  if (phase === "seeding") return "up to date";
  return phase === "picking blocks" ? "checking blocks" : phase;
}

/** A few words under the node's name in the ring; none while it is up to date. @throws never */
export function ringNote(node: NodeSnapshot, at: Seen & Pick<PoolView, "now">): string {
  if (isPaused(node, at)) return `paused${silence(node, at)}`;
  if (isAwaited(node, at)) return "not seen yet";
  if (node.state === "alive") {
    // One word, because there is no room for more beside a ring on a phone.
    return node.phase.phase === "seeding" ? "" : phaseName(node.phase.phase).replace(/ .*/, "");
  }
  if (node.state === "left") return node.refused === undefined ? "stopped" : "other version";
  return `${node.state === "suspect" ? "silent" : "offline"}${silence(node, at)}`;
}

function silence({ state, lastSeenAt }: NodeSnapshot, { now }: Pick<PoolView, "now">): string {
  return state === "alive" || lastSeenAt === 0 ? "" : ` ${sinceText(now - lastSeenAt)}`;
}
