// The part of `doctor` that reports, checks or rebuilds a node's file index.

import { healthApi } from "../../../../shared/api/endpoints/health_endpoints.ts";
import type { Finding } from "../../../../shared/upkeep/health/finding.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import type { Command } from "../../../command/command.ts";

const what = "file index";
const pollMs = 250;

/**
 * Reports the state of the node's file index. With --check-index or --rebuild-index, it first runs
 * that operation and waits for it to finish.
 * @throws {SkyringError} if a request to the node fails
 */
export async function aboutIndex(
  { client, args: { flags } }: Command<{ "check-index": true; "rebuild-index": true }>,
): Promise<Finding[]> {
  const [action] = flags.among(["rebuild-index", "check-index"]);
  const start = action === "check-index" ? healthApi.checkFileIndex : healthApi.rebuildFileIndex;
  let status = await callApi(client, action ? start : healthApi.getFileIndex);
  while (action && (status.state === "building" || status.state === "checking")) {
    await waitFor(pollMs);
    status = await callApi(client, healthApi.getFileIndex);
  }
  const { state, problem } = status;
  if (state === "failed") {
    const todo = "check the node's disk and free space, then run `skyring doctor --rebuild-index`";
    return [{ what, state: "bad", found: problem ?? state, todo }];
  }
  if (state === "building") {
    return [{ what, state: "warning", found: "being built; the dashboard may omit some files" }];
  }
  if (action && problem) return [{ what, state: "warning", found: `repaired: ${problem}` }];
  const found = action === "check-index" ? "matches the catalog" : action ? "rebuilt" : state;
  return [{ what, state: "good", found }];
}
