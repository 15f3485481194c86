// The body of an answer whose content has a CID. When the node dies, hangs or sends wrong bytes,
// another node continues. If none can, the download waits for nodes that may be restarting.

import { blockApi } from "../../../shared/api/endpoints/block_endpoints.ts";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import type { Cid } from "../../../shared/base/ids.ts";
import { blockBytesMax, gatewayPollMs, gatewayPollTimeoutMs } from "../../../shared/base/limits.ts";
import { digestOf } from "../../../shared/blocks/cid.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { pathFor } from "../../../web/client/api_call.ts";
import { sentToken } from "../../api/http/auth.ts";
import { readSmall } from "../../api/http/requests.ts";
import { hashBlock } from "../../engine/blocks/block_hash.ts";
import { equalInConstantTime } from "../../platform/net/admission/group_keys.ts";
import type { Log } from "../../platform/work/log.ts";
import { within } from "../../platform/work/until_aborted.ts";
import type { KnownNode, NodeSet } from "./node_set.ts";
import { requestHeaders } from "./passed_headers.ts";
import { isRest, type Pin, restHeaders, resumedBytes } from "./resumed_body.ts";
import { ask, type UpstreamAnswer, UpstreamFailure } from "./upstream.ts";

/** How long a download waits for offline nodes. Clients often give up after a minute. */
const outageMsMax = 50_000;
/** A stalled download is retried for at least this many rounds, on this many nodes in each. */
const [roundsMin, nodesPerRoundMax] = [3, 8];

interface Download {
  readonly request: Request;
  readonly nodes: NodeSet;
  readonly log: Log;
}

/** All bytes of the answer, each one checked. Other nodes send what the first does not. */
export function pinnedDownload(
  download: Download,
  first: { readonly answer: UpstreamAnswer; readonly node: KnownNode; readonly pin: Pin },
): AsyncGenerator<Uint8Array> {
  const { request, log } = download;
  const { pin } = first;
  let current = first.node;
  let retry: { readonly at: number; readonly nodes: AsyncGenerator<KnownNode, void> } | undefined;
  return resumedBytes(first.answer, {
    pin,
    signal: request.signal,
    load: (cid) => loadBlock(download, cid),
    onResume: (at, error) => {
      log.warn("gateway_goes_on", {
        path: pin.path,
        at,
        left: current.base,
        why: messageOf(error),
      });
    },
    reopen: async (at) => {
      // Only progress resets the limits, since a node may respond and then send nothing useful.
      if (retry?.at !== at) retry = { at, nodes: nodesToRetry(download, current) };
      for (;;) {
        const next = await retry.nodes.next();
        if (next.done || request.signal.aborted) return undefined;
        current = next.value;
        const answer = await askRest(download, { node: current, pin, at });
        if (answer !== undefined) return answer;
      }
    },
  });
}

/** Yields the nodes from which to resume a download. It waits while any of them is offline. */
async function* nodesToRetry(
  { nodes, request: { signal } }: Download,
  failed: KnownNode,
): AsyncGenerator<KnownNode, void> {
  const deadline = performance.now() + outageMsMax;
  // This stays true when the nodes return, because they still have to reconnect to each other.
  let isOutage = false;
  for (let round = 1; !signal.aborted; round++) {
    yield* nodes.candidates({ spread: true }).filter((node) => round > 1 || node !== failed)
      .take(nodesPerRoundMax);
    if (isOutage) await waitFor(gatewayPollMs, signal);
    else await within(nodes.poll(), gatewayPollTimeoutMs);
    isOutage ||= nodes.all().some((node) => node.state !== "left" && !(node.answers && node.ready));
    if (round >= roundsMin && (!isOutage || performance.now() >= deadline)) return;
  }
}

async function askRest(
  { request, nodes, log }: Download,
  { node, pin, at }: { readonly node: KnownNode; readonly pin: Pin; readonly at: number },
): Promise<UpstreamAnswer | undefined> {
  try {
    const answer = await ask(node, {
      method: "GET",
      path: pin.path,
      headers: { ...credentialsOf(request), ...restHeaders(pin, at) },
      body: { kind: "none" },
      reuses: false,
      until: { headers: "quiet", bytes: () => "quiet" },
      signal: request.signal,
    });
    if (isRest(answer, pin, at)) return answer;
    log.warn("gateway_rest_refused", { node: node.base, status: answer.status });
    answer.body.drop();
  } catch (error) {
    log.warn("gateway_request_failed", { node: node.base, error: messageOf(error) });
    nodes.failed(node);
  }
  return undefined;
}

function credentialsOf(request: Request): Record<string, string> {
  const given = requestHeaders(request.headers);
  // WebDAV sends its key as a password, which no other path accepts.
  const token = sentToken({ url: new URL(request.url), headers: request.headers });
  if (token !== undefined) given["authorization"] = `Bearer ${token}`;
  const names = ["authorization", "cookie", "sec-fetch-site"];
  return Object.fromEntries(Object.entries(given).filter(([name]) => names.includes(name)));
}

/** A block that only the check needs, from any node. @throws {SkyringError} unavailable */
export async function loadBlock(
  { nodes, request, log }: Download,
  cid: Cid,
): Promise<Uint8Array> {
  const tried = new Set<KnownNode>();
  for (let reuses = true;; reuses = false) {
    const node = nodes.choose({ spread: true, except: tried });
    if (node === undefined) {
      throw new SkyringError(
        "unavailable",
        `Cannot verify the download: no node returned block ${cid}`,
      );
    }
    tried.add(node);
    try {
      const answer = await ask(node, {
        method: "GET",
        path: pathFor(blockApi.getBlock, { params: { cid } }),
        headers: { authorization: `Bearer ${nodes.token}` },
        reuses,
        body: { kind: "none" },
        until: { headers: "quiet", bytes: () => "quiet" },
        signal: request.signal,
      });
      const bytes = await readSmall({ body: answer.body }, blockBytesMax);
      const isRight = answer.status === 200 &&
        equalInConstantTime(hashBlock(bytes), digestOf(cid));
      if (isRight) return bytes;
      log.warn("gateway_no_block", { node: node.base, cid, status: answer.status });
    } catch (error) {
      if (request.signal.aborted) throw error;
      if (error instanceof UpstreamFailure && error.isStale) tried.delete(node);
      else log.warn("gateway_request_failed", { node: node.base, error: messageOf(error) });
    }
  }
}
