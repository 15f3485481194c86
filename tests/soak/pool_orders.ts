// What an operator orders in a campaign, each with the wait for its end.

import assert from "node:assert/strict";
import { waitFor } from "../../shared/peer/wait.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";

/** Options of `until()` for work that moves files. */
export const patient = { withinMs: 900_000, everyMs: 1_000 };

/** Sends a request such as `POST /api/collect`. @returns its answer, whatever the status */
export async function order(
  node: NodeChild,
  request: string,
  body?: object,
): Promise<{ readonly job?: string; readonly name?: string }> {
  const [method = "", path = ""] = request.split(" ");
  const json = body === undefined
    ? {}
    : { body: JSON.stringify(body), headers: { "content-type": "application/json" } };
  return await (await node.request(path, { method, ...json })).json();
}

/** Starts a job, and waits until it has ended well. @returns its last line */
export async function untilDone(node: NodeChild, request: string, body?: object): Promise<string> {
  const started = await order(node, request, body);
  assert.ok(started.job !== undefined, JSON.stringify(started));
  const ended = await until(`the end of ${request}`, async () => {
    const job = await node.json(`/api/jobs/${started.job}`);
    return ["done", "failed"].includes(job.state) && job;
  }, { ...patient, everyMs: 300 });
  assert.equal(ended.state, "done", JSON.stringify(ended));
  return ended.note;
}

/** Tells a node to leave, and waits until its process has ended. */
export async function leavePool(node: NodeChild): Promise<void> {
  let last = "";
  // A leave is refused while too few others answer.
  await until(`${node.name} to leave`, async () => {
    const { job } = await order(node, `POST /api/nodes/${node.name}/leave`);
    for (let state = "running"; job !== undefined && state !== "failed"; await waitFor(500)) {
      const seen = await node.json(`/api/jobs/${job}`).catch(() => undefined); // it has ended
      if (seen === undefined || seen.state === "done") return true;
      [state, last] = [seen.state, JSON.stringify(seen)];
    }
    return false;
  }, { ...patient, detail: () => last });
  assert.equal(await node.ended(), 0);
  say(`${node.name} has left`);
}

/** Changes the number of voters, and waits until every node has taken over its names. */
export async function setVoters(nodes: readonly NodeChild[], count: 3 | 5): Promise<void> {
  const answer = await order(nodes[0] as NodeChild, "PUT /api/voters", { count });
  for (const node of nodes) {
    await until(`${count} voters at ${node.name}`, async () => {
      const { writing, pending } = await node.json("/api/voters");
      return writing?.voters === count && pending.length === 0;
    }, { detail: () => JSON.stringify(answer) });
  }
}

/** Prints a line with the seconds since the start. */
export function say(line: string): void {
  console.log(`  ${(performance.now() / 1_000).toFixed(0).padStart(4)} s  ${line}`);
}
