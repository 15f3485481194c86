// Reads a node's list of the pool's nodes. A loopback address counts only if a node on loopback
// reports it, because on another machine it means that machine.

import * as v from "valibot";
import { fieldsOf, listOf } from "../../../shared/api/fields.ts";
import { nodeAnswer } from "../../../shared/api/node_answers.ts";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";

export const netmapPath = "/api/nodes?limit=1000";

const netmapSchema = listOf(fieldsOf(nodeAnswer, ["id", "name", "http", "state"]));

/** A node as the list has it. */
export interface ListedNode {
  readonly id: string;
  readonly name: string;
  readonly state: string;
}

/** Whether one of the texts is the node's name, its ID or the end of that. */
export function isAmong(node: ListedNode | undefined, texts: readonly string[]): boolean {
  return texts.some((text) => node?.name === text || text.length >= 4 && node?.id.endsWith(text));
}

/** The nodes by origin, from the response of the node at `base`. @throws if it has no list */
export async function readNetmap(
  response: Response,
  base: string,
): Promise<Map<string, ListedNode>> {
  const answer = await response.json();
  if (!response.ok) throw new Error(`it responded with status ${response.status}`);
  const isNear = isLoopback(new URL(base).hostname);
  const listed = new Map<string, ListedNode>();
  for (const { http, ...node } of v.parse(netmapSchema, answer).items) {
    const url = URL.parse(http ?? "");
    if (url !== null && (isNear || !isLoopback(url.hostname))) listed.set(url.origin, node);
  }
  return listed;
}
