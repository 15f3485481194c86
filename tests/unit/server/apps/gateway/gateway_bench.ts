// Starts a gateway with small nodes, for its tests.

import assert from "node:assert/strict";
import { type GatewayOptions, startGateway } from "../../../../../server/apps/gateway/gateway.ts";
import { challengeHeader, newChallenge } from "../../../../../server/api/http/token_proof.ts";
import { createLog } from "../../../../../server/platform/work/log.ts";
import type { NodeSetOptions } from "../../../../../server/apps/gateway/node_set.ts";
import { freePort } from "../../../../e2e/free_port.ts";
import { testToken } from "../../../../http/token_fetch.ts";
import { type FakeNode, type FakeOptions, startFake } from "./fake_node.ts";
import { ignoreStalls } from "../../../../stalls.ts";

/** A gateway and the nodes behind it. */
export interface Bench {
  readonly base: string;
  readonly port: number;
  readonly linePort: number;
  readonly nodes: readonly FakeNode[];
}

const quiet = createLog({
  format: "text",
  level: "error",
  now: () => 0,
  write: (line) => assert.fail(line),
});

/** Runs `use` with a gateway before small nodes. */
export async function withGateway(
  fakes: readonly FakeOptions[],
  use: (bench: Bench) => Promise<void>,
  options: Partial<GatewayOptions> & Pick<NodeSetOptions, "waits"> = {},
): Promise<void> {
  using _stalls = ignoreStalls();
  const nodes = await Promise.all(fakes.map(startFake));
  // The first requests of a process are slow, and a gateway waits for its nodes for two seconds.
  const challenge = { headers: { [challengeHeader]: newChallenge() } };
  await Promise.all(nodes.map(async ({ base }) => {
    await (await fetch(`${base}/ready`, challenge)).body?.cancel();
  }));
  const port = freePort();
  const linePort = freePort();
  const gateway = await startGateway({
    host: "127.0.0.1",
    port,
    lineHost: "127.0.0.1",
    linePort,
    token: testToken,
    trustNodes: false,
    allowHosts: [],
    lineAuth: false,
    isPublic: false,
    nodes: nodes.map(({ base }) => base),
    log: quiet,
    ...options,
  });
  try {
    await use({ base: gateway.http, port, linePort, nodes });
  } finally {
    await gateway.stop();
    for (const node of nodes) await node.stop();
  }
}

/** Random bytes. */
export function randomBytes(length: number): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(length);
  for (let at = 0; at < length; at += 65_536) {
    crypto.getRandomValues(bytes.subarray(at, Math.min(length, at + 65_536)));
  }
  return bytes;
}

/** Stores a file at nodes, by name. */
export async function store(nodes: readonly FakeNode[], name: string, bytes: Uint8Array) {
  for (const { pool } of nodes) {
    await pool.push(ReadableStream.from([bytes]), { name });
  }
}
